package org.flotilladb.region.placement.engine;

import java.util.Comparator;
import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Adds the learners that applications need for local reads, and a standby for each Region with ephemeral voters or too few Stores. Removes all other
 * learners that no operator uses. Runs after {@link HandOverCheck} and {@link ReplicaCheck}, which may promote them.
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
        Plan plan = addStandby(region);
        return plan == null ? addLearner(region) : plan;
    }

    private boolean stays(RegionView region, StoreView store) {
        if (store == null) {
            return false;
        }
        if (cluster.isUnresponsive(store)
                && (!store.hasHeartbeat() || region.learners().size() >= MAX_LEARNERS)) {
            return false;
        }
        // A new leader learns from the first heartbeat whether a Store belongs to an application.
        return !store.hasHeartbeat()
                || demand.keepsLearner(region, store)
                || (mayStandBy(store) && store == standby(region))
                || (cluster.maySucceed(store) && region.voters().stream().anyMatch(this::isLeaving));
    }

    private boolean isLeaving(Peer peer) {
        return cluster.handsOver(peer) && cluster.store(peer.getStoreId()).isLeaving();
    }

    /** The Store of the first learner that could take over a vote, or null. */
    private StoreView standby(RegionView region) {
        return region.learners().stream()
                .map(learner -> cluster.store(learner.getStoreId()))
                .filter(store -> store != null
                        && store.state() == StoreState.STORE_UP
                        && !store.isWitness()
                        && !cluster.isFull(store)
                        && !cluster.isUnresponsive(store))
                .findFirst()
                .orElse(null);
    }

    private boolean mayStandBy(StoreView store) {
        return store.isEphemeral() || cluster.waitsForStores();
    }

    /**
     * An ephemeral Store may get only seconds for its end. That is enough to exchange roles, but not to copy its Regions. With two
     * Stores a Region has one voter, and the standby is the only other copy.
     */
    private Plan addStandby(RegionView region) {
        boolean isNeeded = region.voters().stream()
                .map(voter -> cluster.store(voter.getStoreId()))
                .anyMatch(store -> store != null && store.isEphemeral());
        if (!(isNeeded || cluster.waitsForStores()) || standby(region) != null) {
            return null;
        }
        List<OperatorStep> steps = cluster.stores().stream()
                .filter(store -> mayStandBy(store) && !store.isWitness() && cluster.maySucceed(store))
                .filter(store -> region.peerOn(store.id()) == null && mayAdd(region, store))
                .min(Comparator.comparingInt(store -> operators.outlook().regions(store.id())))
                .map(moves::addLearner)
                .orElse(null);
        String reason = isNeeded ? "its ephemeral voters may end at any time" : "it has only one voter";
        return steps == null ? null : new Plan(Kind.STANDBY, reason, steps);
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
