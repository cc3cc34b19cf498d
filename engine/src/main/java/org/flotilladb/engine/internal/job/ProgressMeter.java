package org.flotilladb.engine.internal.job;

import java.util.function.LongSupplier;

/** Estimates the remaining time of a job's phase from its speed in this process. Thread-safe. */
final class ProgressMeter {

    private final LongSupplier nanoTime;
    private String phase = "starting";
    private long done;
    private long total;
    private long doneAtStart;
    private long startNs;

    ProgressMeter(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    synchronized void set(String newPhase, long newDone, long newTotal) {
        if (!newPhase.equals(phase)) {
            phase = newPhase;
            doneAtStart = newDone;
            startNs = nanoTime.getAsLong();
        }
        done = newDone;
        total = newTotal == 0 ? 0 : Math.max(newTotal, newDone);
    }

    synchronized JobProgress now() {
        double elapsedMs = (nanoTime.getAsLong() - startNs) / 1e6;
        long remainingMs = total > done && done > doneAtStart
                ? (long) Math.ceil(elapsedMs * (total - done) / (done - doneAtStart))
                : 0;
        return new JobProgress(
                ProcessHandle.current().pid(), phase, done, total, remainingMs, System.currentTimeMillis());
    }
}
