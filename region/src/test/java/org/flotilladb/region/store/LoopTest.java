package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.MessageGroup;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.EventLoop;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Failures in the loop are reported, and inputs that still wait are processed. */
class LoopTest {
    private final ArrayDeque<Runnable> scheduled = new ArrayDeque<>();
    private final List<String> done = new ArrayList<>();
    private final List<RuntimeException> failures = new ArrayList<>();
    private final Scheduler scheduler = new Scheduler() {
        @Override
        public void execute(Runnable task) {
            scheduled.add(task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            throw new IllegalStateException("the test schedules no delayed tasks");
        }
    };

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loopReportsUnexpectedExceptionAndRunsRemainingInputs(boolean callerRuns) {
        EventLoop loop = loop(callerRuns);
        RuntimeException unexpected = new IllegalStateException("unexpected");
        Runnable failing = () -> {
            loop.submit(() -> done.add("next"));
            throw unexpected;
        };
        assertSame(unexpected, assertThrows(IllegalStateException.class, () -> {
            loop.submit(failing);
            runScheduled();
        }));
        assertEquals(List.of(unexpected), failures);
        runScheduled();
        assertEquals(List.of("next", "round"), done);
        assertEquals(0, loop.queued());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void responsesLeaveAfterTheRoundEvenIfOneFails(boolean callerRuns) {
        EventLoop loop = loop(callerRuns);
        OutOfMemoryError full = new OutOfMemoryError();
        Runnable answering = () -> {
            loop.respond(() -> {
                throw full;
            });
            loop.respond(() -> done.add("response"));
        };
        assertSame(full, assertThrows(OutOfMemoryError.class, () -> {
            loop.submit(answering);
            runScheduled();
        }));
        assertEquals(List.of("round", "response"), done);
    }

    @Test
    void inputsOfAGroupShareARound() {
        EventLoop loop = loop(true);
        MessageGroup.run(() -> {
            loop.submit(() -> done.add("first"));
            loop.submit(() -> done.add("second"));
            return done.add("end of the group");
        });
        assertEquals(List.of("end of the group", "first", "second", "round"), done);
    }

    private void runScheduled() {
        while (!scheduled.isEmpty()) {
            scheduled.poll().run();
        }
    }

    private EventLoop loop(boolean callerRuns) {
        return new EventLoop(scheduler, callerRuns, () -> done.add("round"), failures::add);
    }

    @Test
    void loopReportsOutOfMemoryErrorWithoutAllocation() {
        EventLoop loop = loop(true);
        OutOfMemoryError none = new OutOfMemoryError() {
            private static final long serialVersionUID = 1L;

            @Override
            public String toString() {
                throw this;
            }
        };
        assertSame(
                none,
                assertThrows(
                        OutOfMemoryError.class,
                        () -> loop.submit(() -> {
                            throw none;
                        })));
        assertEquals(1, failures.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loopReportsStorageExceptionAndContinuesBatch(boolean callerRuns) {
        EventLoop loop = loop(callerRuns);
        StorageException broken = new StorageException(StorageException.Kind.IO, "broken", null);
        loop.submit(() -> {
            loop.submit(() -> done.add("next"));
            throw broken;
        });
        runScheduled();
        assertEquals(List.of(broken), failures);
        assertEquals(List.of("next", "round"), done);
    }
}
