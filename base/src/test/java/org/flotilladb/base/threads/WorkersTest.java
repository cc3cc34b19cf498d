package org.flotilladb.base.threads;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WorkersTest {
    private final ThreadFaults faults = new ThreadFaults();
    private final Workers workers = new Workers("test", 1);

    @AfterEach
    void close() {
        workers.close();
        faults.close();
    }

    @Test
    void queueReturnsTheRemainingTasksInTheOrderOfTheirTimes() {
        Random random = new Random(Long.getLong("flotilla.seed", 1));
        // Closed workers only create the tasks.
        workers.close();
        TaskQueue queue = new TaskQueue();
        List<Workers.Task> expected = new ArrayList<>();
        for (int step = 0; step < 5000; step++) {
            if (expected.isEmpty() || random.nextInt(5) < 3) {
                Workers.Task task = workers.schedule(0, () -> {});
                task.dueNs = random.nextInt(50);
                queue.reserve(1);
                queue.add(task);
                expected.add(task);
                expected.sort(Comparator.comparingLong(each -> each.dueNs));
            } else {
                queue.remove(expected.remove(random.nextBoolean() ? 0 : random.nextInt(expected.size())));
            }
            assertSame(expected.isEmpty() ? null : expected.get(0), queue.first());
        }
    }

    @Test
    void earlyTimerOvertakesALateOne() {
        Workers.Task late = workers.schedule(TimeUnit.DAYS.toNanos(1), () -> {});
        assertEquals(1, workers.call(() -> 1).join());
        CompletableFuture<Integer> early = new CompletableFuture<>();
        workers.schedule(1_000_000, () -> early.complete(2));
        assertEquals(2, early.join());
        late.cancel();
        assertEquals(0, workers.waiting());
    }

    @Test
    void eachTaskGetsAThreadUpToTheLimit() {
        try (Workers many = new Workers("test", 8).endingAfter(100_000)) {
            CyclicBarrier all = new CyclicBarrier(8);
            for (int round = 0; round < 300; round++) {
                Stream.generate(() -> many.call(all::await)).limit(8).toList().forEach(CompletableFuture::join);
            }
            many.awaitEnd(Integer.MAX_VALUE);
            assertEquals(0, many.waiting());
        }
    }

    @Test
    void repeatedTaskGoesOnAfterErrorsInItAndInItsHandler() throws InterruptedException {
        List<Error> reported = Collections.synchronizedList(new ArrayList<>());
        workers.onError(reported::add);
        faults.arm(FaultPoint.TASK, "test", 2);
        faults.arm(FaultPoint.HANDLER, "test", 2);
        CountDownLatch runs = new CountDownLatch(3);
        workers.repeat(0, () -> {
            runs.countDown();
            return runs.getCount() > 0 ? 0 : Workers.STOP;
        });
        runs.await();
        assertEquals(2, reported.size());
    }

    @Test
    void futureFailsAlthoughItsHandlerLacksMemory() {
        faults.arm(FaultPoint.TASK, "test", 1);
        faults.arm(FaultPoint.HANDLER, "test", 2);
        long before = Mishaps.errors();
        assertInstanceOf(
                OutOfMemoryError.class,
                assertThrows(CompletionException.class, workers.call(() -> 1)::join)
                        .getCause());
        assertTrue(Mishaps.errors() > before);
    }

    @Test
    void closeFailsTheWaitingCallsAndInterruptsTheRunningOne() throws InterruptedException {
        CountDownLatch running = new CountDownLatch(1);
        CompletableFuture<?> first = workers.call(() -> {
            running.countDown();
            return new CompletableFuture<>().get();
        });
        CompletableFuture<?> second = workers.call(() -> 2);
        running.await();
        workers.close();
        assertInstanceOf(
                InterruptedException.class,
                assertThrows(CompletionException.class, first::join).getCause());
        for (CompletableFuture<?> late : List.of(second, workers.call(() -> 3))) {
            assertInstanceOf(
                    RejectedExecutionException.class,
                    assertThrows(CompletionException.class, late::join).getCause());
        }
    }

    @Test
    void loopRunsAgainUntilItReturns() {
        AtomicInteger runs = new AtomicInteger();
        Workers.loop("test", () -> {
                    if (runs.incrementAndGet() < 3) {
                        throw new StackOverflowError("of a test");
                    }
                })
                .awaitEnd(Integer.MAX_VALUE);
        assertEquals(3, runs.get());
    }
}
