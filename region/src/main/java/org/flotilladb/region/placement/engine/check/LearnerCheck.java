package org.flotilladb.region.placement.engine.check;

import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.region.placement.engine.operator.OperatorController;
import org.flotilladb.region.placement.engine.operator.OperatorStep;
import org.flotilladb.region.placement.engine.operator.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Adds the learners that applications need for local reads, and removes all others that no operator uses. Runs after
 * {@link ReplicaCheck}, which may promote them.
 */
public final class LearnerCheck implements RegionCheck {
    /** The leader sends each entry to each learner, and commits wait for those that serve reads. */
    private static final int MAX_LEARNERS = 8;

    private final ClusterView cluster;
    private final OperatorController operators;
    private final PeerMovePlanner moves;
    private final ReadDemand demand;

    public LearnerCheck(ClusterView cluster, OperatorController operators, PeerMovePlanner moves, ReadDemand demand) {
        this.cluster = cluster;
        this.operators = operators;
        this.moves = moves;
        this.demand = demand;
    }

    @Override
    public Plan check(RegionView region) {
        if (region.leader() == null || region.joint() || !cluster.hasQuorum(region)) {
            return null;
        }
        for (Peer learner : region.learners()) {
            StoreView store = cluster.store(learner.getStoreId());
            if (!stays(region, store) && !cluster.fails("useless-learner-stays")) {
                String name = store == null ? "Store " + Long.toHexString(learner.getStoreId()) : store.name();
                return new Plan(
                        Kind.REMOVE,
                        "it does not need its learner on " + name,
                        List.of(OperatorStep.ChangePeers.remove(learner)));
            }
        }
        return addLearner(region);
    }

    private boolean stays(RegionView region, StoreView store) {
        if (store == null) {
            return false;
        }
        // A new leader learns from the first heartbeat whether a Store belongs to an application.
        return store.hasHeartbeat() ? demand.keepsLearner(region, store) : !cluster.isUnresponsive(store);
    }

    private Plan addLearner(RegionView region) {
        for (StoreView store : cluster.stores()) {
            if (region.peerOn(store.id()) == null && demand.wantsLearner(region, store) && mayAdd(region, store)) {
                List<OperatorStep> steps = moves.addLearner(store);
                return steps == null
                        ? null
                        : new Plan(Kind.READ_REPLICA, "the application of " + store.name() + " reads locally", steps);
            }
        }
        return null;
    }

    private boolean mayAdd(RegionView region, StoreView store) {
        return region.learners().size() < MAX_LEARNERS
                && !region.region().hasMerging()
                && !operators.isMergeTarget(region.id())
                && cluster.acceptsPeers(store)
                && moves.maySend(region, false)
                && moves.mayReceive(store, false);
    }
}
