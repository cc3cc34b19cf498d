package org.flotilladb.region.store.common;

import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.flotilladb.base.threads.HeapReserve;
import org.flotilladb.base.threads.Latch;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.proto.Headroom;
import org.flotilladb.proto.MessageGroup;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;

/**
 * Runs inputs in batches, each followed by a round. A submitting thread may run the loop itself when it is free, so
 * that an embedded commit needs no thread switch; inputs that arrive in the meantime go to the scheduler. A submitter
 * is blocked for one batch, one round and one task of {@link #leaveToCaller} at most. The loop never runs recursively, nor
 * on a thread without {@link Headroom}.
 */
public final class EventLoop {
    private static final int MAX_BATCH = 4096;
    private static final int MAX_SPINS = 200;
    private static final int MAX_YIELDS = 8;

    /** Whether a thread is sending responses. It then runs no loop, which would delay the others and deepen its stack. */
    private static final ThreadLocal<boolean[]> DELIVERS = ThreadLocal.withInitial(() -> new boolean[1]);

    private static final RuntimeException NO_MEMORY =
            new IllegalStateException("out of memory", new OutOfMemoryError());

    private final Scheduler scheduler;
    private final boolean callerRuns;
    private final Runnable round;
    private final Consumer<RuntimeException> failed;
    private final ConcurrentLinkedQueue<Runnable> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger queued = new AtomicInteger();
    /** The thread that runs the loop, or null. */
    private final AtomicReference<Thread> runner = new AtomicReference<>();

    private final AtomicBoolean woken = new AtomicBoolean();
    private final MessageGroup.Destination together = this::submitAll;
    private volatile boolean closed;
    private volatile boolean excludesCallers;
    private boolean needsRound;
    private boolean callerTakesTask;
    private Runnable callerTask;
    private int yields;
    private Response firstResponse;
    private Response lastResponse;

    private static final class Response {
        private final Runnable send;
        private Response next;

        Response(Runnable send) {
            this.send = send;
        }
    }

    /** @param failed is notified when an input fails: the storage, an invariant, or an unexpected exception */
    public EventLoop(Scheduler scheduler, boolean callerRuns, Runnable round, Consumer<RuntimeException> failed) {
        this.scheduler = scheduler;
        this.callerRuns = callerRuns;
        this.round = round;
        this.failed = failed;
    }

    /** Sets whether only the scheduler runs the loop for now. Its batches are then larger. */
    public void excludeCallers(boolean excludes) {
        if (excludes != excludesCallers) {
            excludesCallers = excludes;
        }
    }

    /**
     * Lets submitting threads wait longer for the loop, because no round waits for a disk. If the loop stays occupied, its
     * thread has lost the processor. Must be called before the first input.
     */
    public void expectShortRounds() {
        yields = MAX_YIELDS;
    }

    /** The number of inputs that wait. */
    public int queued() {
        return queued.get();
    }

    /**
     * Adds an input. It may run within this call, and so may a task of {@link #leaveToCaller}. The inputs of a {@link MessageGroup}
     * are added at its end.
     */
    public void submit(Runnable input) {
        if (!MessageGroup.add(together, input)) {
            submit(input, true);
        }
    }

    private void submitAll(List<Runnable> inputs) {
        int last = inputs.size() - 1;
        for (int i = 0; i < last; i++) {
            enqueue(inputs.get(i));
        }
        submit(inputs.get(last), true);
    }

    /** Adds the result of a task of {@link #leaveToCaller}. The thread receives no further task, so that its call ends. */
    public void submitResult(Runnable input) {
        submit(input, false);
    }

    private void submit(Runnable input, boolean takesTask) {
        if (callerRuns && !excludesCallers && !DELIVERS.get()[0] && Headroom.LOOP.isAvailable() && acquire()) {
            runAsCaller(input, takesTask);
            return;
        }
        enqueue(input);
        if (runner.get() == null) {
            // A running loop checks the queue again after it has been released.
            wake();
        }
    }

    private void enqueue(Runnable input) {
        queue.add(input);
        queued.incrementAndGet();
    }

    /** Most rounds take a few microseconds. To wait for such a round is cheaper than two thread switches. */
    private boolean acquire() {
        Thread caller = Thread.currentThread();
        for (int spins = 1; spins < MAX_SPINS * (1 + yields); spins++) {
            Thread other = runner.get();
            if (other == null && runner.compareAndSet(null, caller)) {
                return true;
            }
            if (other == caller) {
                return false;
            }
            if (spins % MAX_SPINS == 0) {
                Thread.yield();
            } else {
                Thread.onSpinWait();
            }
        }
        return false;
    }

    private void runAsCaller(Runnable input, boolean takesTask) {
        Runnable task;
        callerTakesTask = takesTask;
        try {
            enqueue(input);
            runBatch();
        } finally {
            task = callerTask;
            callerTask = null;
            callerTakesTask = false;
            release(true);
        }
        if (task != null) {
            task.run();
        }
    }

    /** @param leaves whether this thread runs no further batch */
    private void release(boolean leaves) {
        Response first = firstResponse;
        firstResponse = null;
        lastResponse = null;
        runner.set(null);
        if (leaves && !queue.isEmpty()) {
            wake();
        }
        Throwable failure = first == null ? null : deliver(first);
        if (failure != null) {
            if (!queue.isEmpty()) {
                wake();
            }
            // The lost response may be that of the caller, which would otherwise wait for it without a timeout.
            if (failure instanceof Error error) {
                Mishaps.note(error);
                throw error;
            }
            throw (RuntimeException) failure;
        }
    }

    /** Returns the first failure, or null. The other clients still receive their responses. */
    private static Throwable deliver(Response first) {
        Throwable failure = null;
        boolean[] delivers = DELIVERS.get();
        boolean before = delivers[0];
        delivers[0] = true;
        try {
            for (Response each = first; each != null; each = each.next) {
                try {
                    each.send.run();
                } catch (RuntimeException | Error e) {
                    failure = failure == null ? e : failure;
                }
            }
        } finally {
            delivers[0] = before;
        }
        return failure;
    }

    /**
     * Sends a response. In the loop, it leaves with the others of its batch after the loop is released: a woken client often
     * takes the processor of this thread, and would then find the loop occupied.
     */
    public void respond(Runnable send) {
        if (runner.get() != Thread.currentThread()) {
            send.run();
            return;
        }
        Response response = new Response(send);
        if (lastResponse == null) {
            firstResponse = response;
        } else {
            lastResponse.next = response;
        }
        lastResponse = response;
    }

    /**
     * Lets the submitting thread that runs the loop now run a slow task after it has released the loop. Must be called in
     * the loop.
     *
     * @return false if there is no such thread
     */
    public boolean leaveToCaller(Runnable task) {
        if (!callerTakesTask) {
            return false;
        }
        callerTakesTask = false;
        callerTask = task;
        return true;
    }

    private void wake() {
        if (!closed && woken.compareAndSet(false, true)) {
            try {
                scheduler.execute(this::drain);
            } catch (Error e) {
                // The next input must try again.
                woken.set(false);
                throw e;
            }
        }
    }

    private void drain() {
        woken.set(false);
        while (!queue.isEmpty()) {
            HeapReserve.await();
            if (!runner.compareAndSet(null, Thread.currentThread())) {
                return;
            }
            boolean ended = false;
            try {
                runBatch();
                ended = true;
            } finally {
                // After a failure the remaining inputs must still run: they report to their callers that the Store has
                // stopped.
                release(!ended);
            }
        }
    }

    /** Declares that the running input has left no work. A batch of such inputs ends without a round. */
    public void omitRound() {
        needsRound = false;
    }

    private void runBatch() {
        boolean hasWork = false;
        for (int i = 0; i < MAX_BATCH; i++) {
            Runnable input = queue.poll();
            if (input == null) {
                break;
            }
            queued.decrementAndGet();
            needsRound = true;
            try {
                input.run();
            } catch (StorageException | RaftInvariantException e) {
                failed.accept(e);
            } catch (RuntimeException e) {
                // An unexpected exception may leave state half changed: the Store must stop.
                failed.accept(e);
                throw e;
            } catch (Error e) {
                throw stopped(e);
            }
            hasWork |= needsRound;
        }
        if (!hasWork) {
            return;
        }
        try {
            round.run();
        } catch (Error e) {
            throw stopped(e);
        }
    }

    /**
     * Handles errors such as OutOfMemoryError. They may occur anywhere and leave state half changed, so the Store must
     * stop.
     */
    private Error stopped(Error e) {
        RuntimeException cause = NO_MEMORY;
        try {
            cause = new IllegalStateException("the Store cannot continue after " + e, e);
        } catch (OutOfMemoryError again) {
            // NO_MEMORY was allocated in advance.
        }
        failed.accept(cause);
        Mishaps.note(e);
        return e;
    }

    /** Drops waiting inputs. A running batch ends normally. */
    public void close() {
        closed = true;
        queue.clear();
    }

    /** Waits up to ten seconds until the tasks that were submitted before have run, even if the thread is interrupted. Returns whether they have. */
    public boolean awaitIdle() {
        Latch done = new Latch();
        submit(done::release);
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
        return done.isReleased();
    }
}
