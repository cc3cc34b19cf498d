package org.flotilladb.region.placement.engine.check;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.region.placement.engine.operator.IdSource;
import org.flotilladb.region.placement.engine.operator.OperatorController;
import org.flotilladb.region.placement.engine.operator.OperatorStep;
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

    /**
     * The Region's peers on Stores where the other Region has none. The leader is the last one, so that a peer that
     * stays can become the leader before.
     */
    private static List<Peer> leaving(RegionView region, RegionView target) {
        List<Peer> leaving = new ArrayList<>();
        for (Peer peer : region.voters()) {
            if (target.voters().stream().noneMatch(other -> other.getStoreId() == peer.getStoreId())) {
                leaving.add(peer.equals(region.leader()) ? leaving.size() : 0, peer);
            }
        }
        return leaving;
    }

    /** Why the Stores of the adjacent Region cannot receive the Region's peers, or null. */
    public String rejects(RegionView region, RegionView target) {
        for (Peer there : leaving(target, region)) {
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
        List<Peer> places = leaving(target, region);
        return places.isEmpty()
                || (moves.maySend(region, false)
                        && places.stream()
                                .allMatch(place -> moves.mayReceive(cluster.store(place.getStoreId()), false)));
    }

    /**
     * The steps that move the peers; empty if no move is necessary, and null if no IDs are available. Both Regions must
     * have the same number of voters and no learners.
     */
    List<OperatorStep> steps(RegionView region, RegionView target) {
        List<Peer> leaving = leaving(region, target);
        List<Peer> places = leaving(target, region);
        if (leaving.isEmpty()) {
            return List.of();
        }
        long firstId = ids.take(leaving.size());
        if (firstId == 0) {
            return null;
        }
        List<OperatorStep> steps = new ArrayList<>();
        for (int i = 0; i < leaving.size(); i++) {
            Peer old = leaving.get(i);
            Peer added = Peer.newBuilder()
                    .setId(firstId + i)
                    .setStoreId(places.get(i).getStoreId())
                    .build();
            steps.add(OperatorStep.ChangePeers.add(added.getId(), added.getStoreId()));
            if (!old.equals(region.leader())) {
                steps.add(OperatorStep.ChangePeers.exchange(added, old));
            } else if (region.peers().size() == 1) {
                steps.add(OperatorStep.ChangePeers.promote(added));
                steps.add(new OperatorStep.TransferLeader(added.getStoreId()));
                steps.add(OperatorStep.ChangePeers.remove(old));
            } else {
                steps.add(new OperatorStep.TransferLeader(nextLeader(target, added.getStoreId())));
                steps.add(OperatorStep.ChangePeers.exchange(added, old));
            }
        }
        return steps;
    }

    /**
     * The Store that receives the leadership: of the adjacent Region's Stores that have a voter by then, the one with
     * the fewest leaders.
     */
    private long nextLeader(RegionView target, long except) {
        long best = 0;
        for (Peer peer : target.peers()) {
            long storeId = peer.getStoreId();
            boolean able = storeId != except && cluster.acceptsLeaders(cluster.store(storeId));
            if (storeId != except
                    && !cluster.isWitness(peer)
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
