package org.flotilladb.region.simulated;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * The clock and the scheduler of one incarnation of a simulated process. The monotonic clock has its own origin and
 * rate. After a crash, no task of the process runs.
 */
public final class SimNode implements Clock, Scheduler {
    private final SimTime time;
    private final long startNs;
    private final long originNs;
    private final double rate;
    private long wallOffsetMs;
    private boolean dead;
    private boolean dying;
    private long pausedUntilNs;
    private long suspendedNs;
    private long suspendedFromNs;
    private long suspendedUntilNs;
    private Runnable afterTask = () -> {};
    private Runnable onPowerLoss = () -> {};
    private long sendsUntilDeath = Long.MAX_VALUE;

    /**
     * @param originNs the first value of {@link #nanoTime()}
     * @param rate nanoseconds of this clock for each true nanosecond, for example 0.97 to 1.03
     * @param wallOffsetMs the error of the wall clock
     */
    public SimNode(SimTime time, long originNs, double rate, long wallOffsetMs) {
        this.time = time;

        this.startNs = time.nowNs();
        this.originNs = originNs;
        this.rate = rate;
        this.wallOffsetMs = wallOffsetMs;
    }

    /** Sets a callback that runs after each task while the process is alive. */
    public void afterEachTask(Runnable callback) {
        afterTask = callback;
    }

    /** Sets a callback for a power failure in the middle of a task. The process is already dead when it runs. */
    public void onPowerLoss(Runnable listener) {
        onPowerLoss = listener;
    }

    /** The process crashes when it is about to send a message after {@code sends} more ones. */
    public void dieAfterSends(long sends) {
        sendsUntilDeath = sends;
    }

    /** Counts a message. Returns false if the process is dead. */
    boolean maySend() {
        if (dead) {
            return false;
        }
        if (sendsUntilDeath != Long.MAX_VALUE && sendsUntilDeath-- <= 0) {
            throw die("send");
        }
        return true;
    }

    /** Simulates a power failure in the middle of a task. The caller must throw the result. */
    public SimCrash die(String where) {
        dead = true;
        dying = true;
        return new SimCrash(where);
    }

    /** Ends this incarnation. */
    public void crash() {
        dead = true;
    }

    public boolean dead() {
        return dead;
    }

    /** Pauses the process. All overdue tasks run afterwards. */
    public void pause(long forNs) {
        pausedUntilNs = Math.max(pausedUntilNs, time.nowNs() + forNs);
    }

    /** Suspends the machine: no task runs, its monotonic clock stops, and no message reaches it. */
    public void suspend(long forNs) {
        if (!suspended()) {
            suspendedNs += suspendedUntilNs - suspendedFromNs;
            suspendedFromNs = time.nowNs();
            suspendedUntilNs = time.nowNs();
        }
        suspendedUntilNs = Math.max(suspendedUntilNs, time.nowNs() + forNs);
        pause(forNs);
    }

    /** Whether the machine is suspended at the moment. */
    public boolean suspended() {
        return time.nowNs() < suspendedUntilNs;
    }

    /** The true virtual time until which the process is paused. */
    public long pausedUntilNs() {
        return pausedUntilNs;
    }

    /** Changes the wall clock by this value. */
    public void jumpWallMs(long byMs) {
        wallOffsetMs += byMs;
    }

    @Override
    public long nanoTime() {
        long now = time.nowNs();
        long asleepNs = suspendedNs + Math.min(now, suspendedUntilNs) - suspendedFromNs;
        return originNs + (long) ((now - startNs - asleepNs) * rate);
    }

    @Override
    public long wallMs() {
        return 1_700_000_000_000L + time.nowNs() / 1_000_000L + wallOffsetMs;
    }

    @Override
    public void execute(Runnable task) {
        schedule(0, task);
    }

    @Override
    public Cancellable schedule(long delayNs, Runnable task) {
        if (dead) {
            return () -> {};
        }
        Timer timer = new Timer(nanoTime() + Math.max(0, delayNs), task);
        timer.arm((long) (Math.max(0, delayNs) / rate));
        return () -> Objects.requireNonNull(timer.armed).cancel();
    }

    /** Completes in this process after the time, unless it dies. */
    public CompletableFuture<Void> sleep(long forNs) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        schedule(forNs, () -> over.complete(null));
        return over;
    }

    /** A timer on the monotonic clock, which may have been stopped in the meantime. */
    private final class Timer {
        private final long dueNs;
        private final Runnable task;
        private @Nullable Cancellable armed;

        Timer(long dueNs, Runnable task) {
            this.dueNs = dueNs;
            this.task = task;
        }

        void arm(long trueNs) {
            armed = time.schedule(trueNs, () -> run(this::fire));
        }

        private void fire() {
            // The conversions in both directions are rounded.
            long leftNs = dueNs - nanoTime() - 2;
            if (leftNs > 0) {
                arm((long) (leftNs / rate) + 1);
            } else {
                task.run();
            }
        }
    }

    /** Runs a task in this process immediately, or after a pause. Does nothing if the process is dead. */
    public void run(Runnable task) {
        if (dead) {
            return;
        }
        if (pausedUntilNs > time.nowNs()) {
            time.schedule(pausedUntilNs - time.nowNs(), () -> run(task));
            return;
        }
        try {
            task.run();
        } catch (SimCrash crash) {
            // {@link #die} has recorded the crash: other code may have caught the exception before.
        }
        if (dying) {
            dying = false;
            onPowerLoss.run();
        } else if (!dead) {
            afterTask.run();
        }
    }
}
