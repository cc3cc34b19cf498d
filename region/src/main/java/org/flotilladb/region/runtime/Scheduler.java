package org.flotilladb.region.runtime;

import java.util.function.BooleanSupplier;

/**
 * Runs tasks asynchronously. Tasks must not block. The simulator implements it with one queue in the order of simulated
 * time.
 */
public interface Scheduler {
    /** Runs a task soon, but never within this call. */
    void execute(Runnable task);

    /** Runs a task once after a delay. The handle cancels the task if it has not started. */
    Cancellable schedule(long delayNs, Runnable task);

    /** Runs a task after each period, until it returns false. A failure of one run does not end that. */
    default void repeat(long periodNs, BooleanSupplier task) {
        schedule(periodNs, () -> {
            boolean goesOn = true;
            try {
                goesOn = task.getAsBoolean();
            } finally {
                if (goesOn) {
                    repeat(periodNs, task);
                }
            }
        });
    }

    /** Resumes a part after each Error or full heap in the process, until this scheduler closes. Does not keep the part alive. */
    default void afterMishaps(Resumable part) {}

    /** A part with timers or requests of which any may be lost. */
    interface Resumable {
        /** Starts them again. It must do no harm if nothing was lost, and runs again if it throws. */
        void resume();
    }

    /** A handle that cancels a task. */
    @FunctionalInterface
    interface Cancellable {
        void cancel();
    }
}
