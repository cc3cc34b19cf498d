package org.flotilladb.engine.internal.statistics;

import java.util.concurrent.TimeUnit;
import org.flotilladb.base.threads.Workers;

/**
 * Runs a job on its own thread, which exists only while a run is due. The pause after each run is many times as long as
 * the run, so the job uses only a small share of one processor. Thread-safe.
 */
public final class BackgroundJob implements AutoCloseable {
    private static final long MIN_PAUSE_NS = 1_000_000_000L;
    private static final long PAUSE_FACTOR = 20;
    private static final long MAX_CLOSE_NS = 5_000_000_000L;
    /** {@link Work#run} returns this value if no further run is due. */
    public static final long NEVER = -1;

    /** One run. It should return early when the job {@link #isClosed is closed}. */
    public interface Work {
        /** Returns the number of nanoseconds until the next run, or {@link #NEVER}. Must not throw. */
        long run();
    }

    private final String name;
    private final Work work;
    private Workers thread;
    /** The number of completed runs. */
    private long runs;

    private boolean isDue;
    private long dueNs;
    private long earliestNs = System.nanoTime();
    private volatile boolean closed;

    public BackgroundJob(String name, Work work) {
        this.name = name;
        this.work = work;
    }

    /** Requests a run after this delay, or earlier if one is already due. Returns immediately. */
    public synchronized void request(long delayNs) {
        if (closed) {
            return;
        }
        long atNs = System.nanoTime() + delayNs;
        if (atNs - earliestNs < 0) {
            atNs = earliestNs;
        }
        if (isDue && dueNs - atNs <= 0) {
            return;
        }
        isDue = true;
        dueNs = atNs;
        if (thread != null) {
            notifyAll();
            return;
        }
        try {
            thread = Workers.loop(name, this::run);
        } catch (OutOfMemoryError e) {
            // The process cannot create more threads now. The caller is a user's statement, which must not fail because
            // of this.
            isDue = false;
        }
    }

    /** After a failure the next request starts the work again. */
    private void run() {
        while (awaitDue()) {
            long beganNs = System.nanoTime();
            long again = work.run();
            long tookNs = System.nanoTime() - beganNs;
            synchronized (this) {
                earliestNs = System.nanoTime() + Math.max(MIN_PAUSE_NS, PAUSE_FACTOR * tookNs);
                runs++;
                notifyAll();
            }
            if (again != NEVER) {
                request(again);
            }
        }
    }

    /** Waits for the next run. Returns false when the thread ends. */
    private synchronized boolean awaitDue() {
        while (isDue && !closed) {
            long leftNs = dueNs - System.nanoTime();
            if (leftNs <= 0) {
                isDue = false;
                return true;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, leftNs);
            } catch (InterruptedException e) {
                break;
            }
        }
        endThread();
        return false;
    }

    private synchronized void endThread() {
        thread = null;
        isDue = false;
        notifyAll();
    }

    public boolean isClosed() {
        return closed;
    }

    /** Ends the thread. Waits for a run that is in progress, but not longer than five seconds. */
    @Override
    public synchronized void close() {
        closed = true;
        notifyAll();
        long deadlineNs = System.nanoTime() + MAX_CLOSE_NS;
        boolean isInTime = true;
        while (thread != null && isInTime) {
            isInTime = waitUntil(deadlineNs);
        }
    }

    /** Requests a run and waits until the next one has ended, but not longer than {@code maxNs}. */
    public synchronized void runAndWait(long maxNs) {
        request(0);
        long before = runs;
        long deadlineNs = System.nanoTime() + maxNs;
        boolean isInTime = true;
        while (thread != null && runs == before && isInTime) {
            isInTime = waitUntil(deadlineNs);
        }
    }

    /** Waits for a change. Returns false after the deadline or an interrupt. */
    private synchronized boolean waitUntil(long deadlineNs) {
        long leftNs = deadlineNs - System.nanoTime();
        if (leftNs <= 0) {
            return false;
        }
        try {
            TimeUnit.NANOSECONDS.timedWait(this, leftNs);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
