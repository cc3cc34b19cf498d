package org.flotilladb.base.threads;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RepairTest {
    private final ThreadFaults faults = new ThreadFaults();
    private final List<String> closed = new ArrayList<>();
    private final Parts parts = new Parts();

    @AfterEach
    void close() {
        faults.close();
    }

    @Test
    void stepRunsUntilItSucceedsAlthoughItsThreadsFail() {
        AtomicInteger runs = new AtomicInteger();
        CompletableFuture<Integer> done = new CompletableFuture<>();
        faults.arm(FaultPoint.SCHEDULING, "flotilla-repair", 1);
        faults.arm(FaultPoint.TASK, "flotilla-repair", 1);
        faults.arm(FaultPoint.TASK, "flotilla-supervisor", 1);
        new Repair("test", () -> {
                    if (runs.incrementAndGet() < 2) {
                        throw new OutOfMemoryError("of a test");
                    }
                    done.complete(runs.get());
                })
                .request();
        assertEquals(2, done.join());
    }

    @Test
    void conditionStartsTheStep() {
        CompletableFuture<String> done = new CompletableFuture<>();
        try (Repair unused =
                new Repair("test", () -> done.complete(Thread.currentThread().getName())).when(() -> !done.isDone())) {
            assertEquals("flotilla-repair", done.join());
        }
    }

    @Test
    void partWithoutMemoryIsClosedLaterAndBeforeThoseBelowIt() {
        CompletableFuture<List<String>> order = new CompletableFuture<>();
        parts.keep(() -> order.complete(closed));
        parts.keep(() -> closed.add("directory"));
        parts.keep(() -> {
            closed.add("store");
            if (closed.size() == 1) {
                throw new OutOfMemoryError("of a test");
            }
        });
        assertThrows(OutOfMemoryError.class, parts::close);
        assertEquals(List.of("store", "store", "directory"), order.join());
    }

    @Test
    void otherFailureKeepsNoPartOpen() {
        parts.keep(() -> closed.add("first"));
        parts.keep(() -> {
            throw new NoSuchMethodError("stuck");
        });
        parts.keep(() -> {
            throw new IllegalStateException("stuck as well");
        });
        parts.keep(() -> closed.add("last"));
        IllegalStateException failure = assertThrows(IllegalStateException.class, parts::close);
        assertTrue(failure.getMessage().contains("stuck as well"), failure.getMessage());
        assertEquals(1, failure.getSuppressed().length);
        parts.close();
        assertEquals(List.of("last", "first"), closed);
    }

    /** Its initializer fails as it would with a full heap. */
    private static final class Uninitialized {
        static final int VALUE = fail();

        private static int fail() {
            throw new OutOfMemoryError("of a test");
        }
    }

    @Test
    void classThatHasFailedToInitializeNeedsANewJvmUnlessItIsTheApplications() {
        Mishaps.checkClass(new NoClassDefFoundError("Could not initialize class com.example.Prices"));
        assertNull(Mishaps.needOfNewJvm());
        assertThrows(OutOfMemoryError.class, () -> closed.add("" + Uninitialized.VALUE));
        Mishaps.note(assertThrows(NoClassDefFoundError.class, () -> closed.add("" + Uninitialized.VALUE)));
        assertTrue(Mishaps.needOfNewJvm().matches(".*Uninitialized.*restart the process."), Mishaps.needOfNewJvm());
    }

    @Test
    void workThatAdvancesIsNotLostUntilItStalls() {
        Error error = new OutOfMemoryError("of a test");
        long beganNs = System.nanoTime() - TimeUnit.MINUTES.toNanos(10);
        Mishaps.note(error);
        assertNull(Mishaps.lossSince(beganNs, System.nanoTime()));
        assertEquals(error, Mishaps.lossSince(beganNs, beganNs + TimeUnit.MINUTES.toNanos(9)));
    }
}
