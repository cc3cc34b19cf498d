package org.flotilladb.region.store.replica;

import org.flotilladb.proto.Region;
import org.flotilladb.region.store.maintenance.SafePointPropagator;
import org.flotilladb.region.store.mvcc.VersionCollector;
import org.flotilladb.region.store.mvcc.VersionCollector.Deletions;

/**
 * The progress of garbage collection in one Region that this Store leads, maintained by {@link SafePointPropagator}. Used by
 * the loop only.
 */
public final class SafePointProgress {
    /** A Region is scanned again when one eighth of its versions may be obsolete. */
    private static final int OBSOLETE_PART = 8;
    /** A Region with fewer versions than this is scanned as soon as any of them is obsolete. */
    private static final long SMALL_KEYS = 4096;
    /** After a day a Region is scanned even if few versions are obsolete, so that deleted rows do not stay on disk. */
    private static final long MAX_SCAN_INTERVAL_NS = 86_400_000_000_000L;

    /** Deleted rows of this size are worth a scan of any Region. */
    private static final long WORTH_SCAN_BYTES = 16L << 20;
    /** The estimate of that size may be wrong each time, so such scans have this distance. */
    private static final long MIN_SCAN_INTERVAL_NS = 20_000_000_000L;
    /** Deleted rows of this size are worth an earlier move of the safe point. */
    private static final long WORTH_MOVE_BYTES = 1L << 20;

    private boolean busy;
    private long lookAgainNs;
    private long resolvedAt;
    private long resolvedRange;
    private long sweptAt;
    private long sweptRange;
    private long sweptNs;
    /**
     * The number of versions that the last scan kept and that will become obsolete later; and the number of changes
     * when it began.
     */
    private long left;

    private long changesBefore;
    private Deletions leftDeletions = Deletions.NONE;
    private long deletionsBefore;
    private long changesAtBegin;
    private long deletionsAtBegin;

    /** Whether a step is running for this Region, or its next step is not due yet. */
    public boolean rests(long nowNs) {
        return busy || nowNs < lookAgainNs;
    }

    public void begins() {
        busy = true;
    }

    /** @param againNs the earliest time of the next step */
    public void ended(long againNs) {
        busy = false;
        lookAgainNs = againNs;
    }

    /** Whether the Region, with its present range, has no lock at or below the safe point. */
    public boolean isResolved(Region region, long safePoint) {
        return resolvedAt == safePoint && resolvedRange == region.getEpoch().getRangeVersion();
    }

    public void resolved(Region region, long safePoint) {
        resolvedAt = safePoint;
        resolvedRange = region.getEpoch().getRangeVersion();
    }

    /** Discards the result of the last scan, because the Region's rows have been replaced. */
    public void forget() {
        sweptRange = 0;
    }

    /**
     * Whether to scan the Region for obsolete versions. A new leader does not know when the last scan was, and starts
     * one.
     */
    public boolean wantsSweep(Region region, RegionLoad load, long nowNs) {
        if (sweptRange != region.getEpoch().getRangeVersion()) {
            return region.getClosedSafePoint() > 0;
        }
        long obsolete = left + load.changes() - changesBefore;
        long deletedBytes = load.bytesOfRows(leftDeletions.count() + load.deletions() - deletionsBefore);
        return region.getClosedSafePoint() > sweptAt
                && obsolete > 0
                && (load.size().keys() < SMALL_KEYS
                        || obsolete >= load.size().keys() / OBSOLETE_PART
                        || nowNs - sweptNs
                                > (deletedBytes < WORTH_SCAN_BYTES ? MAX_SCAN_INTERVAL_NS : MIN_SCAN_INTERVAL_NS));
    }

    /** Whether the Region, with its present range, has no obsolete version at or below the safe point. */
    public boolean isSwept(Region region, long safePoint) {
        return sweptAt >= safePoint && sweptRange == region.getEpoch().getRangeVersion();
    }

    /** The lowest safe point above this one that starts to free many deleted rows, or {@link Long#MAX_VALUE}. */
    public long wantedAfter(long safePoint, RegionLoad load) {
        return leftDeletions.lastTs() > safePoint && load.bytesOfRows(leftDeletions.count()) >= WORTH_MOVE_BYTES
                ? Math.max(leftDeletions.firstTs(), safePoint + 1)
                : Long.MAX_VALUE;
    }

    /** Notes the counters at the start of a scan. They apply when the scan is complete. */
    public void sweepBegins(RegionLoad load) {
        changesAtBegin = load.changes();
        deletionsAtBegin = load.deletions();
    }

    /** Records that all obsolete versions up to the Region's closed safe point have been removed. */
    public void swept(Region region, VersionCollector scan, long nowNs) {
        sweptAt = region.getClosedSafePoint();
        sweptRange = region.getEpoch().getRangeVersion();
        left = scan.left();
        leftDeletions = scan.deletions();
        changesBefore = changesAtBegin;
        deletionsBefore = deletionsAtBegin;
        sweptNs = nowNs;
    }
}
