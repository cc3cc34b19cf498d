package org.flotilladb.engine.internal.job;

import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Alternates the work of a job with pauses. It compares the throughput of other clients during the work with that during
 * the pauses, and chooses the share of the work so that they lose about {@link #ALLOWED_LOSS} in total. Without other
 * clients, the pauses only serve to notice them. Used by one thread at a time.
 */
final class JobThrottle {

    /** The promise is 20 %. The rest is for work that a job causes later, such as compactions. */
    static final double ALLOWED_LOSS = 0.1;

    private static final long BUSY_SLICE_NS = 100_000_000L;
    private static final long IDLE_SLICE_NS = 2_000_000_000L;
    private static final long MIN_PAUSE_NS = 50_000_000L;

    /** Shorter than the time after which a job that makes no progress looks interrupted. */
    private static final long MAX_PAUSE_NS = 5_000_000_000L;

    /** Below this rate, the activity may be leases and statistics. */
    private static final double MIN_LOAD_PER_SECOND = 100;

    /** The weight of the newest measurement of the loss. */
    private static final double SMOOTHING = 0.25;

    private final LongSupplier nanoTime;
    private final LongConsumer sleepNs;
    private final Supplier<ClusterActivity> activity;

    private volatile long sliceStartNs;
    private volatile long sliceNs = BUSY_SLICE_NS;

    /** Null in the first slice, so that a short job makes no request. */
    private ClusterActivity atSliceStart;

    private boolean hasLoad;

    /** The share of their throughput that other clients lose while the job works. */
    private double loss = 1;

    JobThrottle(LongSupplier nanoTime, LongConsumer sleepNs, Supplier<ClusterActivity> activity) {
        this.nanoTime = nanoTime;
        this.sleepNs = sleepNs;
        this.activity = activity;
        this.sliceStartNs = nanoTime.getAsLong();
    }

    /** Any thread. */
    boolean isPauseDue() {
        return nanoTime.getAsLong() - sliceStartNs >= sliceNs;
    }

    /** @param steps the number of steps since the last pause; none is running */
    void pause(long steps) {
        ClusterActivity before = activity.get();
        long pauseStartNs = nanoTime.getAsLong();
        long workNs = pauseStartNs - sliceStartNs;
        long wantedNs = hasLoad ? (long) (workNs * (loss / ALLOWED_LOSS - 1)) : 0;
        sleepNs.accept(Math.max(MIN_PAUSE_NS, Math.min(MAX_PAUSE_NS, wantedNs)));
        ClusterActivity after = activity.get();
        long endNs = nanoTime.getAsLong();

        ClusterActivity inPause = after.since(before);
        double pauseSeconds = (endNs - pauseStartNs) / 1e9;
        hasLoad = (inPause.statements() + inPause.otherReads()) / pauseSeconds >= MIN_LOAD_PER_SECOND;
        if (hasLoad && atSliceStart != null) {
            double inPauseRate = inPause.statements() / pauseSeconds;
            double inWorkRate = Math.max(0, before.since(atSliceStart).statements() - steps) / (workNs / 1e9);
            // Reads at a timestamp cannot be told from those of the job, so a load of mainly such reads loses all.
            boolean isMeasurable = inPauseRate >= MIN_LOAD_PER_SECOND;
            double measured = isMeasurable ? 1 - inWorkRate / inPauseRate : 1;
            loss = Math.max(0, loss + SMOOTHING * (measured - loss));
        }
        atSliceStart = after;
        sliceNs = hasLoad ? BUSY_SLICE_NS : IDLE_SLICE_NS;
        sliceStartNs = endNs;
    }
}
