package org.flotilladb.region.placement.engine;

import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/**
 * Keeps the right number of voters, and removes quarantined peers and peers from Stores that are gone or being drained.
 */
public final class ReplicaCheck implements RegionCheck {
    private final ClusterView cluster;
    private final OperatorController operators;
    private final PeerMovePlanner moves;

    public ReplicaCheck(ClusterView cluster, OperatorController operators, PeerMovePlanner moves) {
        this.cluster = cluster;
        this.operators = operators;
        this.moves = moves;
    }

    @Override
    public Plan check(RegionView region) {
        if (region.leader() == null || region.joint() || !cluster.hasQuorum(region)) {
            return null;
        }
        Plan plan = gone(region);
        if (plan == null) {
            plan = corrupt(region);
        }
        if (plan == null) {
            plan = tooFew(region);
        }
        if (plan == null) {
            plan = tooManyWitnesses(region);
        }
        if (plan == null) {
            plan = tooMany(region);
        }
        return plan == null ? drained(region) : plan;
    }

    private Plan gone(RegionView region) {
        for (Peer peer : region.peers()) {
            if (cluster.isGone(peer.getStoreId())) {
                Plan plan = leave(region, peer, Kind.REPLACE, "its peer on " + name(peer) + " is gone");
                if (plan != null) {
                    return plan;
                }
            }
        }
        return null;
    }

    /**
     * A quarantined peer does not vote, so it may be removed before its replacement exists. This is necessary if every
     * Store has a peer: the replacement must be on the same Store.
     */
    private Plan corrupt(RegionView region) {
        for (Peer peer : region.peers()) {
            if (region.corrupt(peer)) {
                String reason = "its peer on " + name(peer) + " is corrupt";
                Plan plan = leave(region, peer, Kind.REPLACE, reason);
                return plan != null || hasReplacement(region)
                        ? plan
                        : plan(Kind.REPLACE, reason, moves.remove(region, peer));
            }
        }
        return null;
    }

    /** Whether there is a learner, which may soon be caught up and replace the peer. */
    private boolean hasReplacement(RegionView region) {
        return region.learners().stream()
                .anyMatch(peer -> !region.corrupt(peer)
                        && (!cluster.isReadReplica(peer) || cluster.acceptsPeers(cluster.store(peer.getStoreId()))));
    }

    private Plan drained(RegionView region) {
        for (Peer peer : region.peers()) {
            StoreView store = cluster.store(peer.getStoreId());
            if (store != null && store.state() == StoreState.STORE_DRAINING && !store.isLeaving()) {
                Plan plan = leave(region, peer, Kind.DRAIN, name(peer) + " is being drained");
                if (plan != null) {
                    return plan;
                }
            }
        }
        return null;
    }

    /** The operator that removes a peer from its Store permanently, with a replacement if the Region needs one. */
    private Plan leave(RegionView region, Peer peer, Kind kind, String reason) {
        if (peer.getRole() == PeerRole.LEARNER
                || region.voters().size() > cluster.policy().replicas()) {
            return plan(kind, reason, moves.remove(region, peer));
        }
        Peer spare = moves.spareLearner(region);
        if (spare != null) {
            return plan(kind, reason, moves.exchange(region, peer, spare));
        }
        StoreView target = moves.target(region, peer, true);
        return target == null ? null : plan(kind, reason, moves.replace(region, peer, target));
    }

    private Plan tooFew(RegionView region) {
        int voters = region.voters().size();
        if (voters >= cluster.wantedVoters()) {
            return null;
        }
        String reason = "it has " + voters + " of " + cluster.wantedVoters() + " voters";
        Peer spare = moves.spareLearner(region);
        if (spare != null) {
            return plan(Kind.ADD, reason, List.of(OperatorStep.ChangePeers.promote(spare)));
        }
        StoreView target = moves.target(region, null, true);
        return target == null ? null : plan(Kind.ADD, reason, moves.add(region, target));
    }

    private Plan tooManyWitnesses(RegionView region) {
        if (cluster.spareWitnesses(region.voters()) >= 0) {
            return null;
        }
        Peer witness =
                region.voters().stream().filter(cluster::isWitness).findFirst().orElseThrow();
        return leave(region, witness, Kind.REMOVE, "too few of its voters have rows");
    }

    private Plan tooMany(RegionView region) {
        int voters = region.voters().size();
        if (voters <= cluster.policy().replicas()) {
            return null;
        }
        Peer worst = null;
        for (Peer peer : region.voters()) {
            if (worst == null || leavesBefore(region, peer, worst)) {
                worst = peer;
            }
        }
        return plan(
                Kind.REMOVE,
                "it has " + voters + " voters instead of " + cluster.policy().replicas(),
                moves.remove(region, worst));
    }

    /**
     * The order in which extra voters are removed: first those that do not respond, then those on drained Stores, then
     * those that share the most labels, then witnesses, then followers before the leader, then those on the Stores with the most peers.
     */
    private boolean leavesBefore(RegionView region, Peer a, Peer b) {
        int order = Boolean.compare(cluster.isLive(region, a), cluster.isLive(region, b));
        StoreView storeA = cluster.store(a.getStoreId());
        StoreView storeB = cluster.store(b.getStoreId());
        if (order != 0 || storeA == null || storeB == null) {
            return order < 0;
        }
        order = Boolean.compare(cluster.mayHavePeers(storeA), cluster.mayHavePeers(storeB));
        if (order == 0) {
            order = Integer.compare(
                    LabelSpread.shared(cluster, region, storeB, b), LabelSpread.shared(cluster, region, storeA, a));
        }
        if (order == 0) {
            order = Boolean.compare(storeB.isWitness(), storeA.isWitness());
        }
        if (order == 0) {
            order = Boolean.compare(a.equals(region.leader()), b.equals(region.leader()));
        }
        if (order == 0) {
            order = Integer.compare(
                    operators.outlook().regions(storeB.id()),
                    operators.outlook().regions(storeA.id()));
        }
        return order < 0;
    }

    private String name(Peer peer) {
        StoreView store = cluster.store(peer.getStoreId());
        return store == null ? "Store " + Long.toHexString(peer.getStoreId()) : store.name();
    }

    private static Plan plan(Kind kind, String reason, List<OperatorStep> steps) {
        return steps == null ? null : new Plan(kind, reason, steps);
    }
}
