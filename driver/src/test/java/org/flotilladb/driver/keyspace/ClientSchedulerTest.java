package org.flotilladb.driver.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.driver.cluster.ClientScheduler;
import org.flotilladb.region.runtime.Scheduler;
import org.junit.jupiter.api.Test;

class ClientSchedulerTest {
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

    private final Scheduler scheduler = new ClientScheduler(new Scheduler() {
        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            tasks.add(task);
            return () -> tasks.remove(task);
        }
    });

    private void runAll() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void taskWithoutMemoryIsRepeated() {
        AtomicInteger runs = new AtomicInteger();
        scheduler.schedule(1, () -> {
            if (runs.incrementAndGet() < 4) {
                throw new OutOfMemoryError("in a test");
            }
        });
        runAll();
        assertEquals(4, runs.get());
    }

    @Test
    void taskFailsAfterMaximumRuns() {
        AtomicInteger runs = new AtomicInteger();
        scheduler.execute(() -> {
            runs.incrementAndGet();
            throw new OutOfMemoryError("in a test");
        });
        assertThrows(OutOfMemoryError.class, this::runAll);
        assertEquals(10, runs.get());
    }
}
