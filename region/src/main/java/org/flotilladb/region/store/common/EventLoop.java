package org.flotilladb.region.store.common;

import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;

/**
 * Runs inputs in batches, each followed by a round. A submitting thread may run the loop itself when it is free, so
 * that an embedded commit needs no thread switch; inputs that arrive in the meantime go to the scheduler. A submitter
 * is blocked for one batch and round at most. The loop never runs recursively.
 */
public final class EventLoop {
    private static final int MAX_BATCH = 4096;
    private static final RuntimeException NO_MEMORY = new IllegalStateException("out of memory");

    private final Scheduler scheduler;
    private final boolean callerRuns;
    private final Runnable round;
    private final Consumer<RuntimeException> failed;
    private final ConcurrentLinkedQueue<Runnable> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queued = new AtomicInteger();
    private final AtomicBoolean running = new AtomicBoolean();
    private final AtomicBoolean woken = new AtomicBoolean();
    private volatile boolean closed;

    /** @param failed is notified when an input fails: the storage, an invariant, or an unexpected exception */
    public EventLoop(Scheduler scheduler, boolean callerRuns, Runnable round, Consumer<RuntimeException> failed) {
        this.scheduler = scheduler;
        this.callerRuns = callerRuns;
        this.round = round;
        this.failed = failed;
    }

    /** The number of inputs that wait. */
    public int queued() {
        return queued.get();
    }

    /** Adds an input. It may run within this call. */
    public void submit(Runnable input) {
        queued.incrementAndGet();
        queue.add(input);
        if (callerRuns && running.compareAndSet(false, true)) {
            try {
                runBatch();
            } finally {
                running.set(false);
                if (!queue.isEmpty()) {
                    wake();
                }
            }
        } else if (!running.get()) {
            // A running loop checks the queue again after it has released the flag.
            wake();
        }
    }

    private void wake() {
        if (!closed && woken.compareAndSet(false, true)) {
            scheduler.execute(this::drain);
        }
    }

    private void drain() {
        woken.set(false);
        while (!queue.isEmpty()) {
            if (!running.compareAndSet(false, true)) {
                return;
            }
            boolean ended = false;
            try {
                runBatch();
                ended = true;
            } finally {
                running.set(false);
                if (!ended && !queue.isEmpty()) {
                    // The remaining inputs must still run: they report to their callers that the Store has stopped.
                    wake();
                }
            }
        }
    }

    private void runBatch() {
        for (int i = 0; i < MAX_BATCH; i++) {
            Runnable input = queue.poll();
            if (input == null) {
                break;
            }
            queued.decrementAndGet();
            try {
                input.run();
            } catch (StorageException | RaftInvariantException e) {
                failed.accept(e);
            } catch (RuntimeException e) {
                // An unexpected exception may leave state half changed: the Store must stop.
                failed.accept(e);
                throw e;
            } catch (VirtualMachineError e) {
                throw stopped(e);
            }
        }
        try {
            round.run();
        } catch (VirtualMachineError e) {
            throw stopped(e);
        }
    }

    /**
     * Handles errors such as OutOfMemoryError. They may occur anywhere and leave state half changed, so the Store must
     * stop.
     */
    private VirtualMachineError stopped(VirtualMachineError e) {
        RuntimeException cause = NO_MEMORY;
        try {
            cause = new IllegalStateException("the Store cannot continue after " + e, e);
        } catch (OutOfMemoryError again) {
            // NO_MEMORY was allocated in advance.
        }
        failed.accept(cause);
        return e;
    }

    /** Drops waiting inputs. A running batch ends normally. */
    public void close() {
        closed = true;
        queue.clear();
    }

    /** Waits up to ten seconds until the tasks that were submitted before have run, even if the thread is interrupted. */
    public void awaitIdle() {
        CountDownLatch done = new CountDownLatch(1);
        submit(done::countDown);
        boolean interrupted = false;
        boolean waited = false;
        while (!waited) {
            try {
                done.await(10, TimeUnit.SECONDS);
                waited = true;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
