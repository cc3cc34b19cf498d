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

    /** After a slow step, the job still continues soon. */
    private static final long MAX_PAUSE_NS = 5_000_000_000L;

    /** Below this rate, the activity may be leases and statistics. */
    private static final double MIN_LOAD_PER_SECOND = 100;

    /** A load may miss one short pause, for example during a garbage collection. */
    private static final int QUIET_PAUSES = 2;

    /** With each slice, earlier measurements keep this share of their weight. */
    private static final double DECAY = 0.9;

    /** A load with more reads at timestamps for each statement cannot be measured, because the job reads, too. */
    private static final int MAX_READS_PER_STATEMENT = 10;

    /** Events per second. A single slice is too short for that. */
    private static final class SmoothedRate {
        private double events;
        private double seconds;

        void add(long newEvents, long durationNs) {
            events = DECAY * events + newEvents;
            seconds = DECAY * seconds + durationNs / 1e9;
        }

        double perSecond() {
            return seconds == 0 ? 0 : events / seconds;
        }
    }

    private final LongSupplier nanoTime;
    private final LongConsumer sleepNs;
    private final Supplier<ClusterActivity> activity;

    private volatile long sliceStartNs;
    private volatile long sliceNs = BUSY_SLICE_NS;

    /** Null in the first slice, so that a short job makes no request. */
    private ClusterActivity atSliceStart;

    private final SmoothedRate statementsInWork = new SmoothedRate();
    private final SmoothedRate statementsInPauses = new SmoothedRate();
    private final SmoothedRate readsInPauses = new SmoothedRate();

    /** The number of further pauses without activity after which the load has ended. */
    private int loadCredit;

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
        long wantedNs = loadCredit > 0 ? (long) (workNs * (loss() / ALLOWED_LOSS - 1)) : 0;
        sleepNs.accept(Math.max(MIN_PAUSE_NS, Math.min(MAX_PAUSE_NS, wantedNs)));
        ClusterActivity after = activity.get();
        long endNs = nanoTime.getAsLong();

        ClusterActivity inPause = after.since(before);
        long pauseNs = endNs - pauseStartNs;
        boolean isActive = (inPause.statements() + inPause.otherReads()) * 1e9 / pauseNs >= MIN_LOAD_PER_SECOND;
        if (loadCredit > 0) {
            statementsInWork.add(Math.max(0, before.since(atSliceStart).statements() - steps), workNs);
            statementsInPauses.add(inPause.statements(), pauseNs);
            readsInPauses.add(inPause.otherReads(), pauseNs);
        }
        loadCredit = isActive ? QUIET_PAUSES : Math.max(0, loadCredit - 1);
        atSliceStart = after;
        sliceNs = loadCredit > 0 ? BUSY_SLICE_NS : IDLE_SLICE_NS;
        sliceStartNs = endNs;
    }

    /** Returns the share of their throughput that other clients lose while the job works. */
    private double loss() {
        double undisturbed = statementsInPauses.perSecond();
        return undisturbed * MAX_READS_PER_STATEMENT <= readsInPauses.perSecond()
                ? 1
                : 1 - statementsInWork.perSecond() / undisturbed;
    }
}
