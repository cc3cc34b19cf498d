package org.flotilladb.region.store.host;

import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.MergeTransitions;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * Decides how long a Region's record names the Regions that were merged into it: until no Store has a peer of them.
 *
 * <p>A source peer that has not heard of its merge needs these names. If the target's record names its Region, the
 * merge was committed. If a later record does not, the merge cannot be committed any more. When a record names many
 * Regions, its leader asks all Stores about the older half. Used by the loop alone.
 */
public final class MergedRegionTracker {
    private static final long REQUEST_EVERY_NS = 1_000_000_000L;

    private final ReplicaRegistry regions;
    private final PlacementConnection cluster;
    private final int maxNamed;
    private final TreeMap<Long, Survey> pending = new TreeMap<>();
    private final RaftOutbox notices;

    /** The Stores that were asked, and their responses. */
    private static final class Survey {
        /** The Region with the names in question. Its range version identifies the request. */
        private final Region target;

        private final TreeSet<Long> storesWithout = new TreeSet<>();
        private long requestedNs;

        Survey(Region target, long askedNs) {
            this.target = target;
            this.requestedNs = askedNs;
        }

        long version() {
            return target.getEpoch().getRangeVersion();
        }
    }

    MergedRegionTracker(ReplicaRegistry regions, PlacementConnection cluster, RaftOutbox notices, int maxNamed) {
        this.notices = notices;
        this.regions = regions;
        this.cluster = cluster;
        this.maxNamed = maxNamed;
    }

    /** Whether the target's record has space for the source and for the Regions that the source names. */
    boolean canRecordMerge(Region source, Region target) {
        return source.getMergedCount() + target.getMergedCount() < maxNamed;
    }

    // ---- on the leader of the target -------------------------------------------------------------------------------

    /** Starts or continues a request if the record of a Region names many others. */
    public void check(RegionPeer target, long nowNs) {
        Region region = target.region();
        int old = region.getMergedCount() - maxNamed / 2;
        if (old <= 0 || target.keepsLog()) {
            pending.remove(region.getId());
            return;
        }
        long upToVersion = region.getMerged(old - 1).getRangeVersion();
        Survey survey = pending.get(region.getId());
        if (survey == null || survey.version() != region.getEpoch().getRangeVersion()) {
            pending.keySet()
                    .removeIf(id ->
                            regions.get(id) == null || !regions.existing(id).serving());
            survey = new Survey(
                    MergeTransitions.naming(region, each -> each.getRangeVersion() <= upToVersion),
                    nowNs - REQUEST_EVERY_NS);
            pending.put(region.getId(), survey);
        }
        List<Long> others = cluster.otherStoreIds();
        others.removeAll(survey.storesWithout);
        if (others.isEmpty() && areAllRemoved(survey.target)) {
            pending.remove(region.getId());
            forget(target, upToVersion);
        } else if (nowNs - survey.requestedNs >= REQUEST_EVERY_NS) {
            survey.requestedNs = nowNs;
            for (long storeId : others) {
                notices.requestMergedPeers(target, survey.target, storeId);
            }
        }
    }

    /**
     * Proposes to remove the old names. If another Region was merged since, the range version has changed and the entry
     * has no effect.
     */
    private void forget(RegionPeer target, long upToVersion) {
        target.proposals().propose(response -> {}, RegionEntry.newBuilder().setForgetMerged(upToVersion), null);
        regions.touch(target);
    }

    /** Handles the response of a Store that has no peers of the named Regions. */
    public void confirmed(GroupMessage wire) {
        Survey survey = pending.get(wire.getGroupId());
        if (survey != null && survey.version() == wire.getNoneLeft()) {
            survey.storesWithout.add(wire.getFromStore());
        }
    }

    // ---- on the other Stores ---------------------------------------------------------------------------------------

    /**
     * Handles the request of a leader: removes the peers of the named Regions where possible, and confirms if there are
     * none.
     */
    public void checkMerged(GroupMessage wire) {
        regions.merges().removeMergedPeers(wire.getNames());
        if (areAllRemoved(wire.getNames())) {
            notices.confirmNoMergedPeers(wire);
        }
    }

    /** A removed peer counts as present until its removal is durable. */
    private boolean areAllRemoved(Region target) {
        return target.getMergedList().stream().noneMatch(each -> regions.hasRegion(each.getRegionId()));
    }
}
