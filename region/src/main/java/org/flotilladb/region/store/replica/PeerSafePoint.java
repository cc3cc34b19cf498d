package org.flotilladb.region.store.replica;

import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.maintenance.SafePointPropagator;
import org.flotilladb.region.store.mvcc.VersionPruner;

/**
 * The safe point of a Region: rejects requests below it, and tracks its progress on the leader for
 * {@link SafePointPropagator}. Used by the loop, except for {@link #allowsRead}.
 *
 * <p>The safe point is part of the Region's record, so splits, merges and Raft snapshots transfer it. The record in
 * memory changes before the effects of the same batch are visible. Therefore a reader that takes a storage snapshot
 * first, and then checks the record, finds the safe point of that snapshot or a later one.
 */
public final class PeerSafePoint {
    private final Supplier<Region> record;
    private final VersionPruner pruner;
    private final FailPoints failPoints;
    /**
     * The safe point that this leader has proposed. It applies immediately, because later proposals come after it in
     * the log.
     */
    private long proposed;

    private long proposedClosed;

    /** The progress of MVCC garbage collection. */
    public final SafePointProgress progress = new SafePointProgress();

    public final GarbageSpans garbage = new GarbageSpans();

    /** @param pruner null unless the Store removes versions before the safe point */
    PeerSafePoint(Supplier<Region> record, VersionPruner pruner, FailPoints failPoints) {
        this.pruner = pruner;
        this.record = record;
        this.failPoints = failPoints;
    }

    // ---- rejected requests -----------------------------------------------------------------------------------------

    /** Whether a storage snapshot that was taken before this call may be read at that timestamp. Any thread. */
    public boolean allowsRead(long readTs) {
        return (readTs > record.get().getSafePoint() && !isPruned(readTs)) || failPoints.hit("read-below-safe-point");
    }

    private boolean isPruned(long readTs) {
        return pruner != null && !pruner.allowsRead(readTs);
    }

    /** Whether the rows of a range that was dropped at that timestamp may be deleted. */
    public boolean allowsRemoval(long dropTs) {
        return record.get().getClosedSafePoint() >= dropTs || failPoints.hit("range-removed-before-closed");
    }

    /** The error for a request below the safe point, or null. */
    RegionResponse rejection(RegionRequest request) {
        Region region = record.get();
        long safePoint = Math.max(region.getSafePoint(), proposed);
        if (safePoint == 0 && pruner == null) {
            return null;
        }
        long closed = Math.max(region.getClosedSafePoint(), proposedClosed);
        return switch (request.getCommandCase()) {
            case GET -> checkRead(request.getGet().getReadTs(), safePoint);
            case BATCH_GET -> checkRead(request.getBatchGet().getReadTs(), safePoint);
            case SCAN -> checkRead(request.getScan().getReadTs(), safePoint);
            case CHANGES ->
                checkRead(
                        failPoints.hit("changes-below-safe-point")
                                ? request.getChanges().getReadTs()
                                : request.getChanges().getAfterTs(),
                        safePoint);
            case PREWRITE -> checkStart(request.getPrewrite().getStartTs(), safePoint);
            case LOCK_KEYS ->
                checkStart(
                        Math.max(
                                request.getLockKeys().getStartTs(),
                                request.getLockKeys().getRenewedTs()),
                        safePoint);
            case RAISE_FENCE ->
                request.getRaiseFence().getRenewedPlanTs() == 0
                        ? null
                        : checkStart(request.getRaiseFence().getRenewedPlanTs(), safePoint);
            case VALIDATE -> checkStart(request.getValidate().getStartTs(), safePoint);
            case COMMIT -> checkEnd(request.getCommit().getStartTs(), closed);
            case ROLLBACK -> checkEnd(request.getRollback().getStartTs(), closed);
            case RESOLVE_LOCK -> checkEnd(request.getResolveLock().getStartTs(), closed);
            case CHECK_STATUS -> checkEnd(request.getCheckStatus().getStartTs(), closed);
            default -> null;
        };
    }

    private RegionResponse checkRead(long readTs, long safePoint) {
        return (readTs > safePoint && !isPruned(readTs)) || failPoints.hit("read-below-safe-point")
                ? null
                : RegionErrors.tooOld(safePoint, false);
    }

    private static RegionResponse checkStart(long startTs, long safePoint) {
        return startTs > safePoint ? null : RegionErrors.tooOld(safePoint, false);
    }

    private RegionResponse checkEnd(long startTs, long closed) {
        return startTs > closed || failPoints.hit("closed-outcome-answered") ? null : RegionErrors.tooOld(closed, true);
    }

    // ---- the Region's record ---------------------------------------------------------------------------------------

    /** Whether an entry raises the safe point, or closes it. */
    static boolean isMove(RegionEntry entry) {
        return entry.getSafePoint() > 0 || entry.getClosedSafePoint() > 0;
    }

    /** Records the safe point of an entry that this leader proposes. */
    public void proposes(RegionEntry.Builder entry) {
        proposed = Math.max(proposed, Math.max(entry.getSafePoint(), entry.getClosedSafePoint()));
        proposedClosed = Math.max(proposedClosed, entry.getClosedSafePoint());
    }

    /** The record after such an entry. */
    static Region moved(Region region, RegionEntry entry) {
        long closed = Math.max(region.getClosedSafePoint(), entry.getClosedSafePoint());
        return region.toBuilder()
                .setSafePoint(Math.max(Math.max(region.getSafePoint(), entry.getSafePoint()), closed))
                .setClosedSafePoint(closed)
                .build();
    }

    /** The Regions after a split, with the safe point of the old one. */
    static List<Region> afterSplit(Region old, List<Region> parts, FailPoints failPoints) {
        if (failPoints.hit("safe-point-lost-by-split")) {
            return parts;
        }
        return parts.stream().map(part -> larger(part, old)).toList();
    }

    /**
     * The Region after a merge, with the higher safe point of the two. It is also valid for the part that had the lower
     * one.
     */
    static Region afterMerge(Region merged, Region source, FailPoints failPoints) {
        return failPoints.hit("safe-point-lost-by-merge") ? merged : larger(merged, source);
    }

    /** The Region of a Raft snapshot, with its safe point. */
    Region afterSnapshot(Region region) {
        return failPoints.hit("safe-point-lost-by-snapshot")
                ? region.toBuilder().clearSafePoint().clearClosedSafePoint().build()
                : region;
    }

    private static Region larger(Region region, Region other) {
        return region.toBuilder()
                .setSafePoint(Math.max(region.getSafePoint(), other.getSafePoint()))
                .setClosedSafePoint(Math.max(region.getClosedSafePoint(), other.getClosedSafePoint()))
                .build();
    }
}
