package org.flotilladb.region.placement.engine;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Prepares a merge: it moves a Region's peers, one after the other, to the Stores of the adjacent Region. The adjacent
 * Region is not moved in the meantime, see {@link OperatorController#isMergeTarget}.
 */
public final class PeerColocator {
    private final ClusterView cluster;
    private final OperatorController operators;
    private final PeerMovePlanner moves;
    private final IdSource ids;

    public PeerColocator(ClusterView cluster, OperatorController operators, PeerMovePlanner moves, IdSource ids) {
        this.cluster = cluster;
        this.operators = operators;
        this.moves = moves;
        this.ids = ids;
    }

    /** The Region's peers on Stores where the other Region has none. */
    private static List<Peer> alone(RegionView region, RegionView other) {
        return region.peers().stream()
                .filter(peer -> other.peerOn(peer.getStoreId()) == null)
                .toList();
    }

    /** Why the Stores of the adjacent Region cannot receive the Region's peers, or null. */
    public String rejects(RegionView region, RegionView target) {
        if (region.voters().size() != target.voters().size()) {
            return region + " and " + target + " have different numbers of voters: try again later";
        }
        for (Peer there : alone(target, region)) {
            StoreView store = cluster.store(there.getStoreId());
            if (store == null || !cluster.acceptsPeers(store)) {
                return region + " needs a peer on each Store of " + target + ", and Store "
                        + Long.toHexString(there.getStoreId()) + " accepts no peers at the moment";
            }
        }
        return null;
    }

    /** Whether the moves are within the limits of the Stores. */
    boolean fits(RegionView region, RegionView target) {
        List<Peer> places = alone(target, region);
        return places.isEmpty()
                || (moves.maySend(region, false)
                        && places.stream()
                                .allMatch(place -> moves.mayReceive(cluster.store(place.getStoreId()), false)));
    }

    /**
     * The steps that give the Region a peer on each Store of the target, and on no other. The roles may differ, since
     * those of the target remain. Empty if no step is necessary, and null if no IDs are available.
     */
    List<OperatorStep> steps(RegionView region, RegionView target) {
        List<Peer> places = alone(target, region);
        long nextId = places.isEmpty() ? 0 : ids.take(places.size());
        if (nextId == 0 && !places.isEmpty()) {
            return null;
        }
        List<OperatorStep> steps = new ArrayList<>();
        List<Peer> leavingVoters = new ArrayList<>();
        for (Peer old : alone(region, target)) {
            if (old.getRole() == PeerRole.LEARNER) {
                steps.add(OperatorStep.ChangePeers.remove(old));
            } else {
                // The leader is the last one, so that a peer that stays can become the leader before.
                leavingVoters.add(old.equals(region.leader()) ? leavingVoters.size() : 0, old);
            }
        }
        List<Long> votingStoreIds = new ArrayList<>();
        region.voters().stream()
                .filter(voter -> !leavingVoters.contains(voter))
                .forEach(voter -> votingStoreIds.add(voter.getStoreId()));
        for (Peer there : target.peers()) {
            Peer own = region.peerOn(there.getStoreId());
            if (own == null) {
                own = Peer.newBuilder()
                        .setId(nextId++)
                        .setStoreId(there.getStoreId())
                        .build();
                steps.add(OperatorStep.ChangePeers.add(own.getId(), own.getStoreId()));
            }
            if (there.getRole() == PeerRole.VOTER
                    && !votingStoreIds.contains(there.getStoreId())
                    && !leavingVoters.isEmpty()) {
                steps.addAll(replace(region, leavingVoters.remove(0), own, votingStoreIds));
                votingStoreIds.add(there.getStoreId());
            }
        }
        return steps;
    }

    /** @param votingStoreIds the Stores with a voter that stays */
    private List<OperatorStep> replace(RegionView region, Peer old, Peer learner, List<Long> votingStoreIds) {
        if (!old.equals(region.leader())) {
            return List.of(OperatorStep.ChangePeers.exchange(learner, old));
        }
        if (votingStoreIds.isEmpty()) {
            return List.of(
                    OperatorStep.ChangePeers.promote(learner),
                    new OperatorStep.TransferLeader(learner.getStoreId()),
                    OperatorStep.ChangePeers.remove(old));
        }
        return List.of(
                new OperatorStep.TransferLeader(nextLeader(votingStoreIds)),
                OperatorStep.ChangePeers.exchange(learner, old));
    }

    /** The Store that receives the leadership: of those with rows, the one with the fewest leaders. */
    private long nextLeader(List<Long> storeIds) {
        long best = 0;
        for (long storeId : storeIds) {
            boolean able = cluster.acceptsLeaders(cluster.store(storeId));
            if (!cluster.store(storeId).isWitness()
                    && (best == 0
                            || (able
                                    && operators.outlook().leaders(storeId)
                                            < operators.outlook().leaders(best)))) {
                best = storeId;
            }
        }
        return best;
    }
}
