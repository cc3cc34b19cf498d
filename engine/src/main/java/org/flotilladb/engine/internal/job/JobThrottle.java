package org.flotilladb.engine.internal.job;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Alternates the work of a job with pauses. It compares the throughput of other clients during the work with that during
 * the pauses, and chooses the share of the work so that they lose about {@link #ALLOWED_LOSS} in total. It does not pause while
 * the job explains the activity of the cluster. Used by one thread at a time.
 */
final class JobThrottle {

    /** The promise is 20 %. The rest is for work that a job causes later, such as compactions. */
    static final double ALLOWED_LOSS = 0.1;

    private static final long CHECK_EVERY_NS = 50_000_000L;
    private static final long BUSY_SLICE_NS = 100_000_000L;
    private static final long IDLE_SLICE_NS = 2_000_000_000L;
    private static final long MIN_PAUSE_NS = 50_000_000L;
    private static final long MAX_AFTERMATH_NS = 500_000_000L;

    /** After a slow step, the job still continues soon. */
    private static final long MAX_PAUSE_NS = 5_000_000_000L;

    /** Below this rate, the activity may be leases and statistics. */
    private static final double MIN_LOAD_PER_SECOND = 50;

    /** A load that the job slows down may show only this rate, so it is worth a pause that measures it. */
    private static final double MIN_SLOWED_LOAD_PER_SECOND = 20;

    /** The renewal of a lease and a page that was requested ahead also occur in a pause. */
    private static final int STRAY_EVENTS = 4;

    /** Most steps need fewer: some pages, and the record of the job. */
    private static final int USUAL_READS_PER_STEP = 8;

    /** A load may miss one short pause, for example during a garbage collection. */
    private static final int QUIET_PAUSES = 2;

    /** With each slice, earlier measurements keep this share of their weight. */
    private static final double DECAY = 0.9;

    /** A load with more reads at timestamps for each statement is measured by these reads. */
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
    private final SmoothedRate readsInWork = new SmoothedRate();
    private final SmoothedRate readsInPauses = new SmoothedRate();

    /** The number of further pauses without activity after which the load has ended. */
    private int loadCredit;

    /** So many reads at timestamps count as those of the job. */
    private long readsPerStep = USUAL_READS_PER_STEP;

    JobThrottle(LongSupplier nanoTime, LongConsumer sleepNs, Supplier<ClusterActivity> activity) {
        this.nanoTime = nanoTime;
        this.sleepNs = sleepNs;
        this.activity = activity;
        this.sliceStartNs = nanoTime.getAsLong();
    }

    /** @param checkRunning throws to end the pause, also if the thread is interrupted */
    static void sleep(long durationNs, Runnable checkRunning) {
        long endNs = System.nanoTime() + durationNs;
        for (long leftNs = durationNs; leftNs > 0; leftNs = endNs - System.nanoTime()) {
            checkRunning.run();
            LockSupport.parkNanos(Math.min(leftNs, CHECK_EVERY_NS));
        }
    }

    /** Any thread. */
    boolean isPauseDue() {
        return nanoTime.getAsLong() - sliceStartNs >= sliceNs;
    }

    /** Ends a slice, in which the job has had so many steps and commits. No step is running. */
    void pause(long steps, long commits) {
        ClusterActivity before = activity.get();
        long workNs = nanoTime.getAsLong() - sliceStartNs;
        if (atSliceStart == null) {
            beginSlice(before, BUSY_SLICE_NS);
            return;
        }
        ClusterActivity inWork = before.since(atSliceStart);
        ClusterActivity own = new ClusterActivity(commits, steps * readsPerStep);
        ClusterActivity ofOthers = inWork.since(own);
        long ampleReadsPerStep = Math.max(USUAL_READS_PER_STEP, 2 * inWork.otherReads() / Math.max(1, steps));
        if (loadCredit == 0 && !reaches(ofOthers, MIN_SLOWED_LOAD_PER_SECOND, workNs)) {
            readsPerStep = Math.min(readsPerStep, ampleReadsPerStep);
            beginSlice(before, IDLE_SLICE_NS);
            return;
        }
        long stepNs = workNs / Math.max(1, steps);
        if (stepNs > MIN_PAUSE_NS) {
            // Other threads prepare the next step, and the followers store the last one. A pause would measure that as
            // no loss.
            sleepNs.accept(Math.min(stepNs, MAX_AFTERMATH_NS));
            before = activity.get();
            workNs = nanoTime.getAsLong() - sliceStartNs;
            ofOthers = before.since(atSliceStart).since(own);
        }
        long wantedNs = loadCredit > 0 ? (long) (workNs * pausePerWork()) : 0;
        sleepNs.accept(Math.max(MIN_PAUSE_NS, Math.min(MAX_PAUSE_NS, wantedNs)));
        ClusterActivity after = activity.get();
        long pauseNs = nanoTime.getAsLong() - sliceStartNs - workNs;

        ClusterActivity inPause = after.since(before);
        loadCredit = reaches(inPause, MIN_LOAD_PER_SECOND, pauseNs) ? QUIET_PAUSES : Math.max(0, loadCredit - 1);
        if (loadCredit == 0) {
            readsPerStep = ampleReadsPerStep;
            beginSlice(after, IDLE_SLICE_NS);
            return;
        }
        statementsInWork.add(ofOthers.statements(), workNs);
        readsInWork.add(ofOthers.otherReads(), workNs);
        statementsInPauses.add(inPause.statements(), pauseNs);
        readsInPauses.add(inPause.otherReads(), pauseNs);
        // The slices grow until the shortest pause is no longer than the load needs.
        double fittingNs = pausePerWork() > 0 ? MIN_PAUSE_NS / pausePerWork() : IDLE_SLICE_NS;
        beginSlice(after, (long) Math.max(BUSY_SLICE_NS, Math.min(fittingNs, Math.min(2 * sliceNs, IDLE_SLICE_NS))));
    }

    private static boolean reaches(ClusterActivity events, double perSecond, long durationNs) {
        long count = events.statements() + events.otherReads();
        return (count - STRAY_EVENTS) * 1e9 / durationNs >= perSecond;
    }

    private void beginSlice(ClusterActivity now, long durationNs) {
        atSliceStart = now;
        sliceNs = durationNs;
        sliceStartNs = nanoTime.getAsLong();
    }

    /** Not positive if other clients lose no more than they may, also without pauses. */
    private double pausePerWork() {
        double kept = statementsInPauses.perSecond() * MAX_READS_PER_STATEMENT < readsInPauses.perSecond()
                ? readsInWork.perSecond() / readsInPauses.perSecond()
                : statementsInWork.perSecond() / statementsInPauses.perSecond();
        return (1 - kept) / ALLOWED_LOSS - 1;
    }
}
