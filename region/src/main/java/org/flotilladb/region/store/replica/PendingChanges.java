package org.flotilladb.region.store.replica;

import java.util.function.Supplier;
import org.flotilladb.proto.Region;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.runtime.FailPoints;

/**
 * The changes of a Region's epoch that have begun on this peer and are not complete. They exclude each other, and limit
 * what the peer may serve. Used by the loop alone.
 */
final class PendingChanges {
    private final Supplier<Region> region;
    private final FailPoints failPoints;

    /** The log index of a proposed split that is not applied yet, or 0. */
    long splitAtIndex;

    /** The same for a change of the membership. */
    long changeAtIndex;

    Lease frozenLease = Lease.NONE;

    /** Whether the source's preparation is proposed, but not applied yet. */
    boolean preparing;

    /** The log index of a proposed rollback that is not applied yet, or 0. */
    long rollbackAtIndex;

    /** The same for a commit or refusal, on the target. */
    long mergeAtIndex;

    /** The target's record before the merges of this round, or null without a merge. */
    Region targetBefore;

    PendingChanges(Supplier<Region> region, FailPoints failPoints) {
        this.region = region;
        this.failPoints = failPoints;
    }

    /** Forgets the proposals after the loss of leadership or the installation of a Raft snapshot. */
    void reset() {
        splitAtIndex = 0;
        changeAtIndex = 0;
        preparing = false;
        rollbackAtIndex = 0;
        mergeAtIndex = 0;
    }

    /** The part of the lease that this leader may use. It is not renewed while a split is pending. */
    Lease usableLease(Lease lease) {
        return splitAtIndex > 0 && !failPoints.hit("lease-renewed-in-split") ? lease.min(frozenLease) : lease;
    }

    /** Why the epoch cannot be changed now: another change is in progress. Null if it can. */
    String changeInProgress(AdjacentRegions neighbors) {
        String itself = ownChangeInProgress();
        if (itself != null) {
            return itself;
        }
        Region source = neighbors.sourceOf(region.get().getId());
        return source == null
                ? null
                : "Region " + source.getId() + " is being merged into Region "
                        + region.get().getId();
    }

    /** The same, without merges of adjacent Regions into this one. */
    String ownChangeInProgress() {
        long regionId = region.get().getId();
        if (splitAtIndex > 0) {
            return "Region " + regionId + " is being split";
        }
        if (changeAtIndex > 0 || GroupMembership.isJoint(region.get())) {
            return "the membership of Region " + regionId + " is being changed";
        }
        return mergeInProgress();
    }

    /** Whether a split or merge is proposed or prepared. The entries after it have no effect. */
    boolean changesRange() {
        return splitAtIndex > 0 || mergeAtIndex > 0 || keepsLog();
    }

    /** Renews the lease again after the entry of a split was applied. */
    void splitApplied(long index) {
        if (index >= splitAtIndex) {
            splitAtIndex = 0;
        }
    }

    /** Allows further changes after the one at that index was applied. */
    void membersChanged(long index) {
        if (index >= changeAtIndex) {
            changeAtIndex = 0;
        }
    }

    /** Allows further changes: the Raft library has replaced the proposed one by an empty entry. */
    void changeDropped() {
        changeAtIndex = 0;
    }

    /** Whether the source must not serve: from the proposal of the preparation until a rollback is applied. */
    boolean stopsServing() {
        return keepsLog() && !failPoints.hit("merging-source-serves");
    }

    /** Whether the source's log must not be truncated. Peers of the target may need its last entries. */
    boolean keepsLog() {
        return preparing || region.get().hasMerging();
    }

    /** Whether the record already includes the range of a source whose rows are not visible yet. */
    boolean hasInvisibleRows() {
        return targetBefore != null;
    }

    /** Why a merge prevents another change of the epoch. Null if none does. */
    String mergeInProgress() {
        long regionId = region.get().getId();
        if (region.get().hasMerging()) {
            return "Region " + regionId + " is being merged into Region "
                    + region.get().getMerging().getTarget().getId() + ", which has not decided yet";
        }
        if (preparing) {
            return "Region " + regionId + " is being merged into another one";
        }
        return mergeAtIndex > 0 ? "another Region is being merged into Region " + regionId : null;
    }
}
