package org.flotilladb.engine.internal.statistics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** The thread of a background job exists only while a run is due. */
class BackgroundJobTest {
    private static final long LONG_NS = TimeUnit.MINUTES.toNanos(5);

    private final AtomicInteger runs = new AtomicInteger();
    private final AtomicReference<Thread> thread = new AtomicReference<>();

    @Test
    void threadEndsAfterRequestedRun() throws InterruptedException {
        try (BackgroundJob job = new BackgroundJob("test", () -> run(BackgroundJob.NEVER))) {
            job.runAndWait(LONG_NS);
            assertEquals(1, runs.get());
            thread.get().join();
        }
    }

    private long run(long again) {
        thread.set(Thread.currentThread());
        runs.incrementAndGet();
        return again;
    }

    @Test
    void closeEndsThreadThatWaitsForNextRun() throws InterruptedException {
        BackgroundJob job = new BackgroundJob("test", () -> run(LONG_NS));
        job.runAndWait(LONG_NS);
        assertTrue(thread.get().isAlive());
        job.close();
        thread.get().join();
        job.request(0);
        assertEquals(1, runs.get());
    }

    @Test
    void runDetectsClosedJob() throws InterruptedException {
        CountDownLatch began = new CountDownLatch(1);
        AtomicReference<BackgroundJob> self = new AtomicReference<>();
        BackgroundJob job = new BackgroundJob("test", () -> {
            began.countDown();
            while (!self.get().isClosed()) {
                Thread.onSpinWait();
            }
            return run(0);
        });
        self.set(job);
        job.request(0);
        began.await();
        assertFalse(job.isClosed());
        job.close();
        assertEquals(1, runs.get());
        thread.get().join();
    }
}
