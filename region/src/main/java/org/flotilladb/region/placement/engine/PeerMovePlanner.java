package org.flotilladb.region.placement.engine;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Peer;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/** Selects the Stores for new peers, and creates the steps that move peers there. */
public final class PeerMovePlanner {
    private final ClusterView cluster;
    private final OperatorController operators;
    private final IdSource ids;

    public PeerMovePlanner(ClusterView cluster, OperatorController operators, IdSource ids) {
        this.cluster = cluster;
        this.operators = operators;
        this.ids = ids;
    }

    /**
     * The best Store for another peer of a Region. Returns null if there is none, or if the Stores have reached their
     * limit of concurrent moves.
     *
     * @param leaving the peer that the new one replaces, or null
     * @param urgent whether the move is a repair, which has a higher limit
     */
    StoreView target(RegionView region, Peer leaving, boolean urgent) {
        if (!maySend(region, urgent)) {
            return null;
        }
        int bestShared = Integer.MAX_VALUE;
        StoreView best = null;
        for (StoreView store : cluster.stores()) {
            if (!cluster.acceptsPeers(store) || !cluster.mayVote(region, store, leaving)) {
                continue;
            }
            int shared = LabelSpread.shared(cluster, region, store, leaving);
            if (shared < bestShared) {
                bestShared = shared;
                best = null;
            }
            if (shared == bestShared
                    && mayReceive(store, urgent)
                    && (best == null || receivesBefore(region, store, best))) {
                best = store;
            }
        }
        return best;
    }

    /** Prefers a Store with rows to a witness, then one that has the Region already, then the one with fewer peers. */
    private boolean receivesBefore(RegionView region, StoreView a, StoreView b) {
        if (a.isWitness() != b.isWitness()) {
            return b.isWitness();
        }
        boolean hasRegion = region.peerOn(a.id()) != null;
        if (hasRegion != (region.peerOn(b.id()) != null)) {
            return hasRegion;
        }
        return operators.outlook().regions(a.id()) < operators.outlook().regions(b.id());
    }

    boolean mayReceive(StoreView store, boolean urgent) {
        return operators.outlook().receiving(store.id()) < limit(urgent);
    }

    boolean maySend(RegionView region, boolean urgent) {
        return operators.outlook().sending(region.leaderStoreId()) < limit(urgent);
    }

    /** Repairs have a higher limit, so that balancing cannot delay them. */
    private int limit(boolean urgent) {
        return cluster.policy().movesPerStore() * (urgent ? 2 : 1);
    }

    /**
     * A learner that is not needed for another purpose and may stay on its Store; or null. It has caught up, or still receives
     * the copy that a former leader of the Placement Driver has ordered.
     */
    Peer spareLearner(RegionView region) {
        for (Peer learner : region.learners()) {
            if ((cluster.isLive(region, learner)
                            || (cluster.isReceiving(learner.getStoreId()) && !region.corrupt(learner)))
                    && !cluster.isWitness(learner)
                    && !cluster.isReadReplica(learner)
                    && cluster.acceptsPeers(cluster.store(learner.getStoreId()))) {
                return learner;
            }
        }
        return null;
    }

    /**
     * The voter that should become the leader instead of the peer on {@code except}: one on a warm Store with a fast disk and the
     * most leaders, or the fewest while leaders are spread. Null if there is none.
     */
    Peer nextLeader(RegionView region, long except) {
        Peer best = null;
        for (Peer peer : region.voters()) {
            if (peer.getStoreId() == except
                    || !cluster.acceptsLeaders(cluster.store(peer.getStoreId()))
                    || !cluster.isLive(region, peer)) {
                continue;
            }
            if (best == null || leadsBetter(peer.getStoreId(), best.getStoreId())) {
                best = peer;
            }
        }
        return best;
    }

    private boolean leadsBetter(long storeId, long otherId) {
        boolean attracts = cluster.attractsLeaders(cluster.store(storeId));
        int more = operators.outlook().leaders(storeId) - operators.outlook().leaders(otherId);
        boolean fitsBetter = cluster.areLeadersSpread() ? more < 0 : more > 0;
        return attracts == cluster.attractsLeaders(cluster.store(otherId)) ? fitsBetter : attracts;
    }

    /** The steps that add a voter, or null if no IDs are available. */
    List<OperatorStep> add(RegionView region, StoreView to) {
        Peer learner = region.peerOn(to.id());
        if (learner != null) {
            return List.of(OperatorStep.ChangePeers.promote(learner));
        }
        long id = ids.take(1);
        if (id == 0) {
            return null;
        }
        Peer added = Peer.newBuilder().setId(id).setStoreId(to.id()).build();
        return List.of(OperatorStep.ChangePeers.add(id, to.id()), OperatorStep.ChangePeers.promote(added));
    }

    /** The step that adds a learner, or null if no IDs are available. */
    List<OperatorStep> addLearner(StoreView to) {
        long id = ids.take(1);
        return id == 0 ? null : List.of(OperatorStep.ChangePeers.add(id, to.id()));
    }

    /** The steps that replace a peer with one on another Store, or null if no IDs are available. */
    public List<OperatorStep> replace(RegionView region, Peer old, StoreView to) {
        Peer learner = region.peerOn(to.id());
        if (learner != null) {
            return exchange(region, old, learner);
        }
        long id = ids.take(1);
        if (id == 0) {
            return null;
        }
        List<OperatorStep> steps = new ArrayList<>();
        if (cluster.fails("old-peer-removed-first")) {
            return List.of(
                    OperatorStep.ChangePeers.remove(old),
                    OperatorStep.ChangePeers.add(id, to.id()),
                    OperatorStep.ChangePeers.promote(
                            Peer.newBuilder().setId(id).setStoreId(to.id()).build()));
        }
        steps.add(OperatorStep.ChangePeers.add(id, to.id()));
        steps.addAll(exchange(
                region, old, Peer.newBuilder().setId(id).setStoreId(to.id()).build()));
        return steps;
    }

    /**
     * The steps that promote an existing learner and remove the old voter. A leader is removed only after a leader
     * transfer.
     */
    List<OperatorStep> exchange(RegionView region, Peer old, Peer learner) {
        return exchange(region, old, learner, OperatorStep.ChangePeers.remove(old));
    }

    /** @param withdrawal the change that takes the vote from the old voter */
    List<OperatorStep> exchange(RegionView region, Peer old, Peer learner, OperatorStep.ChangePeers withdrawal) {
        OperatorStep.ChangePeers promotion = OperatorStep.ChangePeers.promote(learner);
        if (!old.equals(region.leader())) {
            return List.of(promotion.and(withdrawal));
        }
        Peer next = nextLeader(region, old.getStoreId());
        if (next != null) {
            return List.of(new OperatorStep.TransferLeader(next.getStoreId()), promotion.and(withdrawal));
        }
        return List.of(promotion, new OperatorStep.TransferLeader(learner.getStoreId()), withdrawal);
    }

    /**
     * The steps that remove a peer without a replacement, or null if it is the leader and no other peer can take over.
     */
    List<OperatorStep> remove(RegionView region, Peer peer) {
        if (!peer.equals(region.leader())) {
            return List.of(OperatorStep.ChangePeers.remove(peer));
        }
        Peer next = nextLeader(region, peer.getStoreId());
        return next == null
                ? null
                : List.of(new OperatorStep.TransferLeader(next.getStoreId()), OperatorStep.ChangePeers.remove(peer));
    }
}
