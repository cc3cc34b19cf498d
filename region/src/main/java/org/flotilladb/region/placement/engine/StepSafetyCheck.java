package org.flotilladb.region.placement.engine;

import java.util.List;
import java.util.TreeMap;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Validates a step immediately before the leader receives it: the Region must remain available after the step, as far
 * as the engine knows.
 */
public final class StepSafetyCheck {
    private StepSafetyCheck() {}

    /** Why the step is unsafe at the moment, or null. */
    static String rejects(ClusterView cluster, RegionView region, OperatorStep step) {
        if (cluster.fails("no-look-before-a-change")) {
            return null;
        }
        if (step instanceof OperatorStep.TransferLeader transfer) {
            StoreView store = cluster.store(transfer.storeId());
            return cluster.acceptsLeaders(store)
                    ? null
                    : "the Store that should become the leader accepts no leaders at the moment";
        }
        if (step instanceof OperatorStep.Merge merge) {
            RegionView target = cluster.regions().get(merge.targetId());
            return target == null ? "the adjacent Region no longer exists" : rejectsMergeNow(cluster, region, target);
        }
        return step instanceof OperatorStep.ChangePeers change ? rejects(cluster, region, change) : null;
    }

    private static String rejects(ClusterView cluster, RegionView region, OperatorStep.ChangePeers step) {
        if (!cluster.hasQuorum(region)) {
            return "no majority of the voters responds";
        }
        TreeMap<Long, Peer> voters = new TreeMap<>();
        region.voters().forEach(peer -> voters.put(peer.getId(), peer));
        int before = voters.size();
        for (PeerChange change : step.changes()) {
            Peer peer = region.peer(change.getPeer().getId());
            switch (OperatorStep.ChangePeers.demotes(change) ? PeerChangeKind.REMOVE : change.getKind()) {
                case ADD_LEARNER -> {
                    StoreView store = cluster.store(change.getPeer().getStoreId());
                    if (store == null || !cluster.acceptsPeers(store)) {
                        return "the Store that should receive a peer accepts none at the moment";
                    }
                }
                case PROMOTE -> {
                    if (peer != null && peer.getRole() == PeerRole.LEARNER && !cluster.isLive(region, peer)) {
                        return "the learner that should become a voter is not caught up";
                    }
                    voters.put(change.getPeer().getId(), peer == null ? change.getPeer() : peer);
                }
                default -> voters.remove(change.getPeer().getId());
            }
        }
        boolean mayShrink = onlyCorruptLeave(region, step)
                || region.voters().stream()
                        .anyMatch(peer -> cluster.handsOver(peer) && !voters.containsKey(peer.getId()));
        if (voters.size() < before && voters.size() < cluster.policy().replicas() && !mayShrink) {
            return "the Region now needs more voters";
        }
        // While a single voter is being replaced, there is one more than configured.
        if (voters.size() > before && voters.size() > cluster.policy().replicas() + 1) {
            return "the Region now needs fewer voters";
        }
        if (cluster.spareWitnesses(voters.values()) < Math.min(0, cluster.spareWitnesses(region.voters()))
                && !onlyCorruptLeave(region, step)) {
            return "too few of the voters would have rows";
        }
        int live = 0;
        for (Peer peer : voters.values()) {
            // A quarantined peer is never live.
            live += cluster.isLive(region, peer) ? 1 : 0;
        }
        return live >= ClusterView.quorum(voters.size())
                ? null
                : "only " + live + " of the remaining " + voters.size() + " voters respond";
    }

    /** Whether the step removes only quarantined peers. These do not vote, so the majority stays as safe as before. */
    private static boolean onlyCorruptLeave(RegionView region, OperatorStep.ChangePeers step) {
        for (PeerChange change : step.changes()) {
            Peer peer = region.peer(change.getPeer().getId());
            if (change.getKind() == PeerChangeKind.REMOVE && (peer == null || !region.corrupt(peer))) {
                return false;
            }
        }
        return true;
    }

    /** Why the two adjacent Regions cannot be merged now, or null. Their peers may be on different Stores. */
    public static String rejectsMerge(ClusterView cluster, RegionView region, RegionView target) {
        for (RegionView each : List.of(region, target)) {
            if (!cluster.isSettled(each)
                    || each.region().hasMerging()
                    || !each.learners().stream().allMatch(learner -> cluster.isLive(each, learner))) {
                return each
                        + " changes its members, is being merged, or has peers that are not caught up: try again later";
            }
        }
        return null;
    }

    /** Like {@link #rejectsMerge}, immediately before the merge: the peers of both must be on the same Stores. */
    private static String rejectsMergeNow(ClusterView cluster, RegionView region, RegionView target) {
        if (!cluster.regions().areAdjacent(region, target)) {
            return region + " and " + target + " are no longer adjacent";
        }
        return region.hasSameStores(target)
                ? rejectsMerge(cluster, region, target)
                : region + " and " + target + " are no longer on the same Stores";
    }
}
