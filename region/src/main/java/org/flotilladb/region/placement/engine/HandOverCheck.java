package org.flotilladb.region.placement.engine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.flotilladb.proto.HandOverState;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.region.placement.engine.OperatorStep.ChangePeers;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Takes the votes from Stores whose process ends. A Store with a permanent directory exchanges its role with a learner, if there is one. An
 * ephemeral Store gives up all peers, and the Region shrinks if no Store can take one. See docs/internals/membership.md.
 */
public final class HandOverCheck implements RegionCheck {
    private final ClusterView cluster;
    private final PeerMovePlanner moves;
    private final ReadDemand demand;

    public HandOverCheck(ClusterView cluster, PeerMovePlanner moves, ReadDemand demand) {
        this.cluster = cluster;
        this.moves = moves;
        this.demand = demand;
    }

    @Override
    public Plan check(RegionView region) {
        if (region.leader() == null || region.joint() || !cluster.hasQuorum(region)) {
            return null;
        }
        for (Peer peer : region.peers()) {
            if (cluster.handsOver(peer)) {
                StoreView store = cluster.store(peer.getStoreId());
                List<OperatorStep> steps = store.isEphemeral() ? leave(region, peer) : stepDown(region, peer);
                if (steps != null) {
                    return new Plan(Kind.HAND_OVER, store.name() + (store.isEnding() ? " ends" : " is gone"), steps);
                }
            }
        }
        return null;
    }

    /** The peer stays a learner, so that the Store needs no copy of the Region after a restart. */
    private List<OperatorStep> stepDown(RegionView region, Peer peer) {
        if (peer.getRole() == PeerRole.LEARNER) {
            return null;
        }
        return hasExtraVoter(region)
                ? shrink(region, peer, ChangePeers.demote(peer))
                : exchange(region, peer, ChangePeers.demote(peer));
    }

    /** An exchange with the leader promotes the learner first. */
    private boolean hasExtraVoter(RegionView region) {
        return region.voters().size() == cluster.wantedVoters() + 1;
    }

    private List<OperatorStep> leave(RegionView region, Peer peer) {
        ChangePeers removal = ChangePeers.remove(peer);
        if (peer.getRole() == PeerRole.LEARNER) {
            return List.of(removal);
        }
        if (region.voters().size() > cluster.policy().replicas()
                || cluster.stores().stream().noneMatch(store -> mayTakeOver(region, store, peer))) {
            return shrink(region, peer, removal);
        }
        if (region.learners().stream()
                .anyMatch(learner -> mayTakeOver(region, cluster.store(learner.getStoreId()), peer))) {
            return exchange(region, peer, removal);
        }
        StoreView target = moves.target(region, peer, true);
        return target == null || region.peerOn(target.id()) != null ? null : moves.addLearner(target);
    }

    /** Whether the Store could get the vote of a peer, now or after it has received the Region. */
    private boolean mayTakeOver(RegionView region, StoreView store, Peer from) {
        if (!cluster.maySucceed(store)) {
            return false;
        }
        Peer present = region.peerOn(store.id());
        List<Peer> others = without(region.voters(), from);
        return (present == null || present.getRole() == PeerRole.LEARNER)
                && (!store.isWitness() || cluster.spareWitnesses(others) > 0);
    }

    private List<OperatorStep> exchange(RegionView region, Peer peer, ChangePeers withdrawal) {
        Peer successor = region.learners().stream()
                .filter(learner -> {
                    StoreView store = cluster.store(learner.getStoreId());
                    return mayTakeOver(region, store, peer) && cluster.isConfirmed(store) && region.isCaughtUp(learner);
                })
                .min(Comparator.comparingInt(
                        learner -> LabelSpread.shared(cluster, region, cluster.store(learner.getStoreId()), peer)))
                .orElse(null);
        if (successor == null) {
            return null;
        }
        List<Peer> voters = without(region.voters(), peer);
        voters.add(successor);
        return cluster.hasConfirmedQuorum(voters) ? moves.exchange(region, peer, successor, withdrawal) : null;
    }

    /** {@link LeaderCheck} moves the leader away first. */
    private List<OperatorStep> shrink(RegionView region, Peer peer, ChangePeers withdrawal) {
        List<Peer> voters = without(region.voters(), peer);
        ChangePeers change = withdrawal;
        for (Peer other : List.copyOf(voters)) {
            if (cluster.isWitness(other) && cluster.spareWitnesses(voters) < 0) {
                voters.remove(other);
                change = change.and(ChangePeers.remove(other));
            }
        }
        boolean anyStays = voters.stream().anyMatch(other -> !cluster.handsOver(other) && !cluster.isWitness(other));
        return anyStays && !peer.equals(region.leader()) && cluster.hasConfirmedQuorum(voters) ? List.of(change) : null;
    }

    private static List<Peer> without(List<Peer> peers, Peer one) {
        List<Peer> others = new ArrayList<>(peers);
        others.remove(one);
        return others;
    }

    /**
     * Tells a Store that ends whether it must wait.
     *
     * @param members of the Placement Driver
     */
    public HandOverState state(StoreView store, Region members) {
        boolean isMember = members.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == store.id());
        if (!store.isEphemeral()) {
            boolean waits = !cluster.regions().complete()
                    || cluster.regions().regionsOn(store.id()).stream()
                            .anyMatch(id -> expectsSuccessor(cluster.regions().get(id), store))
                    || (isMember && !cluster.hasVotes(store) && expectsSuccessor(members));
            return waits ? HandOverState.HAND_OVER_RUNNING : HandOverState.HAND_OVER_DONE;
        }
        if (!isMember && cluster.regions().complete() && cluster.regions().regionCount(store.id()) == 0) {
            return HandOverState.HAND_OVER_DONE;
        }
        boolean anyStays = cluster.stores().stream()
                .anyMatch(other -> cluster.isInService(other)
                        && !other.isEnding()
                        && !other.isWitness()
                        && !cluster.isUnresponsive(other));
        return anyStays ? HandOverState.HAND_OVER_RUNNING : HandOverState.HAND_OVER_NO_SUCCESSOR;
    }

    /** A Store that has just joined gets its learners within moments. */
    private boolean expectsSuccessor(RegionView region, StoreView store) {
        Peer peer = region.peerOn(store.id());
        if (peer.getRole() == PeerRole.LEARNER) {
            return false;
        }
        return region.joint()
                || (hasExtraVoter(region) && !region.voters().stream().allMatch(cluster::handsOver))
                || cluster.stores().stream()
                        .anyMatch(other -> mayTakeOver(region, other, peer)
                                && (region.peerOn(other.id()) != null
                                        || !other.hasHeartbeat()
                                        || demand.wantsLearner(region, other)));
    }

    /** The state of the Placement Driver is small, so each Store without a vote can take one. */
    private boolean expectsSuccessor(Region members) {
        List<Long> voters = members.getPeersList().stream()
                .filter(peer -> peer.getRole() == PeerRole.VOTER)
                .map(Peer::getStoreId)
                .toList();
        return voters.size() % 2 == 0
                || cluster.stores().stream()
                        .anyMatch(other -> cluster.maySucceed(other) && !voters.contains(other.id()));
    }
}
