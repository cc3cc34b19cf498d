package org.flotilladb.region.store.replica;

import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.raft.RawNode;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StoreInvariants;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreResources;

/**
 * The facts about one replica that all its parts read: the Region's record, the Raft group, and whether it serves. It calls
 * none of these parts. Used by the loop alone, except for the record and the ids.
 */
final class ReplicaState {
    final PendingChanges changes;
    final PeerLivenessTracker liveness;
    final RegionLoad load;
    private final long peerId;
    private final ClusterDirectory cluster;
    private final LongPredicate isUnresponsive;
    private final LongConsumer onDemand;
    private final LeaseClock leases;
    private final boolean isWitness;
    private volatile Region region;
    private RaftGroup group;

    /** The term in which this leader serves, or 0. Only {@link ServingState} changes it and the next three. */
    long serveTerm;
    /** The last entry of this leader whose commit relies on the locks of other transactions, or 0. */
    long guardedIndex;

    boolean removed;
    boolean quarantined;
    boolean closed;

    ReplicaState(
            Region region,
            long peerId,
            ClusterDirectory cluster,
            LongPredicate isUnresponsive,
            LongConsumer onDemand,
            StoreResources store) {
        this.onDemand = onDemand;
        this.peerId = peerId;
        this.cluster = cluster;
        this.isUnresponsive = isUnresponsive;
        this.region = region;
        this.leases = store.leases();
        this.isWitness = cluster.isWitness(cluster.storeId());
        this.changes = new PendingChanges(this::region, store.failPoints());
        this.liveness = new PeerLivenessTracker(store.clock().nanoTime());
        this.load = new RegionLoad(store.clock().nanoTime());
    }

    void opened(RaftGroup opened) {
        group = opened;
    }

    RaftGroup group() {
        return group;
    }

    RawNode node() {
        return group.node();
    }

    Region region() {
        return region;
    }

    long regionId() {
        return region.getId();
    }

    long peerId() {
        return peerId;
    }

    long storeId() {
        return cluster.storeId();
    }

    long nowNs() {
        return leases.nowNs();
    }

    boolean isWitness() {
        return isWitness;
    }

    boolean serving() {
        return serveTerm != 0 && !quarantined && serveTerm == node().term() && node().isLeader();
    }

    /** Wakes the group for a client. */
    void wake() {
        group.wake(nowNs());
        if (!node().isLeader()) {
            onDemand.accept(regionId());
        }
    }

    void setRegion(Region next) {
        region = next;
    }

    /** Replaces the Region's record, also in the data store. */
    void updateRecord(Region next, KvBatch batch) {
        StoreInvariants.check(next.getId() == region.getId(), "the record belongs to another Region");
        StoreInvariants.check(
                next.getEpoch().getRangeVersion() >= region.getEpoch().getRangeVersion(), "the range goes back");
        StoreInvariants.check(
                next.getClosedSafePoint() <= next.getSafePoint(), "a safe point is closed before it is set");
        batch.put(Family.META, RegionData.regionKey(next.getId()), next.toByteArray());
        region = next;
    }

    /** Whether this replica may serve reads if it has a lease. */
    boolean mayServeReads() {
        return group != null
                && region.getPeersCount() > 0
                && !removed
                && !quarantined
                && !closed
                && !isWitness
                && !changes.stopsServing()
                && !changes.hasInvisibleRows();
    }

    /** The error that names the current leader, if this peer knows it. */
    RegionResponse notLeaderError() {
        long leader = group.node().isLeader() ? 0 : group.node().leader();
        for (Peer peer : region.getPeersList()) {
            if (peer.getId() == leader) {
                return RegionErrors.notLeader(
                        region.getId(), leader, peer.getStoreId(), cluster.addressOf(peer.getStoreId()));
            }
        }
        return RegionErrors.notLeader(region.getId(), 0, 0, null);
    }

    /** Whether a peer is on an unresponsive Store. The group may hibernate without it. */
    boolean isUnreachable(long id) {
        return isUnresponsive.test(liveness.storeOf(region, id));
    }
}
