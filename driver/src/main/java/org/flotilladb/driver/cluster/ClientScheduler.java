package org.flotilladb.driver.cluster;

import org.flotilladb.region.runtime.Scheduler;

/**
 * The scheduler of a client. It repeats a task that runs out of memory, because the task may be the next attempt of a
 * request for which a statement waits. Tasks of a client must permit a second run.
 */
public final class ClientScheduler implements Scheduler {
    private static final int MAX_RUNS = 10;
    private static final long PAUSE_NS = 500_000_000L;

    private final Scheduler scheduler;

    public ClientScheduler(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    @Override
    public void execute(Runnable task) {
        scheduler.execute(() -> run(task, MAX_RUNS));
    }

    @Override
    public Cancellable schedule(long delayNs, Runnable task) {
        return scheduler.schedule(delayNs, () -> run(task, MAX_RUNS));
    }

    private void run(Runnable task, int runsLeft) {
        try {
            task.run();
        } catch (Error e) {
            if (runsLeft <= 1 || !(e instanceof VirtualMachineError)) {
                BlockingCalls.failWaiting(e);
                throw e;
            }
            scheduler.schedule(PAUSE_NS, () -> run(task, runsLeft - 1));
        }
    }
}
