package org.flotilladb.region.placement.engine;

import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Moves leaders away from a Store that is being drained or restarted, and from one with a slow disk: each commit of a Region waits for the
 * disk of its leader, while a slow follower delays none.
 */
public final class LeaderCheck implements RegionCheck {
    private final ClusterView cluster;
    private final PeerMovePlanner moves;

    public LeaderCheck(ClusterView cluster, PeerMovePlanner moves) {
        this.cluster = cluster;
        this.moves = moves;
    }

    @Override
    public Plan check(RegionView region) {
        StoreView store = cluster.store(region.leaderStoreId());
        if (store == null || region.joint()) {
            return null;
        }
        boolean isUp = store.state() == StoreState.STORE_UP;
        if (isUp && !store.last().getDiskSlow()) {
            return null;
        }
        Peer next = moves.nextLeader(region, store.id());
        if (next == null || (isUp && !cluster.attractsLeaders(cluster.store(next.getStoreId())))) {
            return null;
        }
        return new Plan(
                Kind.EVICT,
                store.name() + (isUp ? " has a slow disk" : " must not have leaders"),
                List.of(new OperatorStep.TransferLeader(next.getStoreId())));
    }
}
