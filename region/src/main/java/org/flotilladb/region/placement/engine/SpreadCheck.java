package org.flotilladb.region.placement.engine;

import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/** Moves a peer that shares a zone or a host with another one, if another Store would improve this. */
public final class SpreadCheck implements RegionCheck {
    private final ClusterView cluster;
    private final OperatorController operators;
    private final PeerMovePlanner moves;

    public SpreadCheck(ClusterView cluster, OperatorController operators, PeerMovePlanner moves) {
        this.cluster = cluster;
        this.operators = operators;
        this.moves = moves;
    }

    @Override
    public Plan check(RegionView region) {
        if (!cluster.policy().balance() || !operators.freeForBalance(region.id())) {
            return null;
        }
        Peer moved = null;
        StoreView to = null;
        int most = 0;
        for (Peer peer : region.voters()) {
            StoreView from = cluster.store(peer.getStoreId());
            int shared = from == null ? 0 : LabelSpread.shared(cluster, region, from, peer);
            if (shared == 0 || !cluster.isSettled(region)) {
                continue;
            }
            StoreView target = moves.target(region, peer, false);
            int less = target == null ? 0 : shared - LabelSpread.shared(cluster, region, target, peer);
            // If several moves are equally good, prefers a follower: a leader must be transferred first.
            if (less > most || (less == most && less > 0 && moved.equals(region.leader()))) {
                most = less;
                moved = peer;
                to = target;
            }
        }
        if (moved == null) {
            return null;
        }
        List<OperatorStep> steps = moves.replace(region, moved, to);
        return steps == null
                ? null
                : new Plan(
                        Kind.SPREAD,
                        cluster.store(moved.getStoreId()).name() + " shares a zone or a host with another peer, "
                                + to.name() + " shares fewer",
                        steps);
    }
}
