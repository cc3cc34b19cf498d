package org.flotilladb.region.store.replica;

import java.util.List;
import org.flotilladb.proto.DownPeer;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.ProposalDroppedException;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.LogLimit;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.MemberSettings;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.mvcc.DroppedRangeIndex;
import org.flotilladb.region.store.txn.PendingCommand;
import org.flotilladb.region.store.txn.RegionLeader;
import org.flotilladb.region.store.txn.RegionTransactions;

/**
 * One replica of one Region: its Raft group, the Region's record, and the parts that serve requests.
 * {@link EntryApplier} applies the log, {@link ServingState} decides whether the peer serves.
 *
 * <p>The Store's loop calls everything, except for the methods that say "any thread" and the lookups in
 * {@link #txn}: local readers use these on their own threads.
 */
public final class RegionPeer implements RegionLeader {
    private final StoreContext store;
    private final long peerId;
    private final long createdNs;

    public final CommandAdmission admission;
    public final PendingProposals proposals;
    public final ConfigChangeProposer configChanges;
    public final PeerMergeState mergeState;
    public final PeerSafePoint safePoint;
    public final DroppedRangeIndex droppedRanges = new DroppedRangeIndex();
    public final RegionTransactions txn;
    public final PeerLivenessTracker liveness;
    public final PeerHibernation hibernation = new PeerHibernation(this);
    public final ReplicaReads reads;
    public final ServingState servingState;
    public final WitnessRules witness;
    final EntryApplier applier;
    private final RegionLoad load;

    /** Null before the first report. */
    private ReportedState reported;

    private RaftGroup group;
    private volatile Region region;
    private boolean removed;
    private boolean quarantined;
    private boolean closed;

    /** @param region has only an id if the peer is uninitialized: then a Raft snapshot brings the rest */
    public RegionPeer(StoreContext store, Region region, long peerId) {
        this.store = store;
        this.region = region;
        this.peerId = peerId;
        this.witness = new WitnessRules(this, store);
        this.proposals = new PendingProposals(this, store);
        this.configChanges = new ConfigChangeProposer(this, store);
        this.mergeState = new PeerMergeState(this, store);
        this.safePoint = new PeerSafePoint(this, store.pruner(), store.failPoints());
        this.txn =
                new RegionTransactions(this, store.resources(), store::freshTimestamp, store.lockWaits(), this::handle);
        this.admission = new CommandAdmission(this, store);
        this.reads = new ReplicaReads(this, store);
        this.servingState = new ServingState(this, store);
        this.applier = new EntryApplier(this, store);
        this.createdNs = store.clock().nanoTime();
        this.liveness = new PeerLivenessTracker(createdNs);
        this.load = new RegionLoad(createdNs);
    }

    /** Opens the Raft group. Called once, after the constructor. */
    public void start(boolean afterSplit) {
        group = new RaftGroup(
                region.getId(),
                peerId,
                new RaftGroup.Start(
                        GroupMembership.confState(region),
                        GroupMembership.isGrown(region),
                        RaftGroup.readApplied(store.data(), region.getId()),
                        afterSplit),
                store.groupSettings(),
                store.nextSeed(),
                store.logs(),
                store.logMemory(),
                applier,
                index -> store.snapshotOf(this, index),
                store.leases());
        reads.opened(group.applied());
    }

    /** Closes the peer when the Store stops or the peer has left it. Commands that wait get an error. */
    public void close(String reason) {
        closed = true;
        proposals.close(reason);
        admission.rejectAll(RegionErrors.notReady(reason));
        reads.stop();
        txn.rejectWaiting(RegionErrors.notReady(reason));
    }

    // ---- the replica -----------------------------------------------------------------------------------------------

    public long peerId() {
        return peerId;
    }

    /** Whether the peer knows its range and its members. An uninitialized peer waits for a Raft snapshot. */
    public boolean isInitialized() {
        return region.getPeersCount() > 0;
    }

    public RaftGroup group() {
        return group;
    }

    /** The Region as of the last applied entry. Any thread. */
    @Override
    public Region region() {
        return region;
    }

    /** Any thread. */
    public boolean contains(byte[] key) {
        return RegionData.contains(region, key);
    }

    public boolean removed() {
        return removed;
    }

    /** Whether the peer is excluded from its group, or soon will be, because its data is damaged. */
    public boolean isQuarantined() {
        return quarantined;
    }

    /** Stops serving permanently, because the data is damaged. Commands that wait are redirected to other peers. */
    public void quarantine() {
        quarantined = true;
        stopServing();
    }

    public RegionLoad load() {
        return load;
    }

    // ---- changes of the record -------------------------------------------------------------------------------------

    /** Replaces the Region's record. */
    void updateRecord(Region next, KvBatch batch) {
        batch.put(Family.META, RegionData.regionKey(next.getId()), next.toByteArray());
        region = next;
    }

    /** Applies a change of membership. The change may remove this peer. */
    void changeMembers(Region next, Entry entry, KvBatch batch) {
        if (GroupMembership.peer(next, peerId) == null) {
            remove(next, entry.index(), entry.term(), batch);
            region = next;
        } else {
            updateRecord(next, batch);
        }
        liveness.changed(next, store.clock().nanoTime());
    }

    /**
     * Replaces the peer's data by a tombstone.
     *
     * @param without the Region without this peer
     * @param index of the entry that removed the peer, or 0 if it is unknown
     */
    public void remove(Region without, long index, long term, KvBatch batch) {
        removed = true;
        // Reads end before the data is deleted.
        stopServing();
        store.writeTombstone(this, without, index, term, batch);
    }

    /**
     * Ends this peer, because its Region was merged into another one. The rows stay: they belong to the other Region.
     */
    public void endAfterMerge() {
        removed = true;
        stopServing();
    }

    /** Ends all reads before a Raft snapshot replaces the rows. */
    public void beforeRowsReplaced() {
        reads.stop();
    }

    /** Continues with the data of a Raft snapshot. */
    public void installed(Region now) {
        region = safePoint.afterSnapshot(now);
        configChanges.reset();
        mergeState.reset();
        safePoint.progress.forget();
        store.adjacentRegions().changed(this);
        liveness.changed(now, store.clock().nanoTime());
        load.becomes(RegionLoad.Size.NONE, false);
        publish();
    }

    // ---- serving ---------------------------------------------------------------------------------------------------

    /** Checks a command and executes it. The command gets a response, becomes a proposal, or waits. */
    public void handle(PendingCommand command) {
        admission.handle(command);
    }

    /**
     * Publishes the state of the peer to local readers, and reacts to a change of the leader. Called after every round.
     */
    public void leadershipChanged() {
        if (removed || quarantined) {
            return;
        }
        reads.visible(group.applied());
        store.counters().waitedForLeaseHolders(group.node().takeLeaseHolderWaitNs());
        servingState.leadershipChanged();
    }

    @Override
    public boolean serving() {
        long serveTerm = servingState.serveTerm();
        return serveTerm != 0
                && !quarantined
                && serveTerm == group.node().term()
                && group.node().isLeader();
    }

    /** The term in which this leader serves, or 0. */
    long serveTerm() {
        return servingState.serveTerm();
    }

    /** Whether this replica may serve reads if it has a lease. */
    boolean mayServeReads() {
        return !removed
                && !quarantined
                && !closed
                && !witness.isHere()
                && !mergeState.stopsServing()
                && !mergeState.hasInvisibleRows();
    }

    /** Ends serving after the loss of leadership. Commands that wait are redirected to the new leader. */
    void stopServing() {
        servingState.stop();
        configChanges.reset();
        mergeState.reset();
        txn.stop();
        proposals.abandon("leadership of Region " + region.getId() + " was lost");
        admission.rejectAll(notLeaderError());
        txn.rejectWaiting(notLeaderError());
    }

    /** The error that names the current leader, if this peer knows it. */
    public RegionResponse notLeaderError() {
        long leader = group.node().isLeader() ? 0 : group.node().leader();
        for (Peer peer : region.getPeersList()) {
            if (peer.getId() == leader) {
                return RegionErrors.notLeader(
                        region.getId(), leader, peer.getStoreId(), store.addressOf(peer.getStoreId()));
            }
        }
        return RegionErrors.notLeader(region.getId(), 0, 0, null);
    }

    /** Publishes the lease and the range to local readers. */
    void publish() {
        reads.publish();
    }

    /** Reads the clock, and returns whether this peer is certain to be the leader. */
    @Override
    public boolean leaseHolds() {
        ReadState state = reads.state();
        return (state != null && state.leads() && store.leases().holds(state.lease()))
                || store.failPoints().hit("lease-kept");
    }

    // ---- time ------------------------------------------------------------------------------------------------------

    @Override
    public void wake() {
        group.wake(store.leases().nowNs());
    }

    public void tick(long nowNs) {
        group.tick(nowNs);
        witness.tick(nowNs);
        admission.expire(nowNs);
        reads.tick(nowNs);
        txn.tick(nowNs);
        servingState.retryTimestamp();
    }

    /** Whether the peer has a timeout to check: hibernated peers without one get no ticks. */
    public boolean needsTicks() {
        return !group.isResting()
                || servingState.isStarting()
                || admission.awaitsLease()
                || reads.needsTicks()
                || txn.needsTicks()
                || group.wantsTruncation();
    }

    // ---- other peers -----------------------------------------------------------------------------------------------

    /** The Store of the leader that this peer follows, or 0. */
    public long leaderStore() {
        long leader = group.node().leader();
        return leader == 0 || leader == peerId ? 0 : liveness.storeOf(region, leader);
    }

    /** Whether a peer is on an unresponsive Store. The group may hibernate without it. */
    boolean isUnreachable(long id) {
        return store.isUnresponsive(liveness.storeOf(region, id));
    }

    private List<Long> laggingPeers() {
        return region.getPeersCount() > 1 ? group.behind(ConfigChangeProposer.MAX_PROMOTION_LAG) : List.of();
    }

    private List<DownPeer> downPeers(long downAfterNs) {
        // The peers of a hibernated group send nothing.
        return group.node().isResting()
                ? List.of()
                : liveness.down(region, peerId, store.clock().nanoTime(), downAfterNs);
    }

    /** Whether the leader finds a peer that has not caught up or is down. */
    public boolean isUnhealthy(long downAfterNs) {
        return !laggingPeers().isEmpty() || !downPeers(downAfterNs).isEmpty();
    }

    /** Whether an uninitialized peer has waited for its Region longer than a split takes to arrive. */
    public boolean isStuckUninitialized() {
        return !isInitialized()
                && store.clock().nanoTime() - createdNs
                        > 2
                                * store.groupSettings().electionTicks()
                                * store.groupSettings().tickNs();
    }

    /** Whether the peer has received no message for the down time. Returns true once in that time. */
    public boolean isForgotten(long nowNs, MemberSettings members) {
        return liveness.isForgotten(nowNs, members.peerDownNs());
    }

    // ---- reports to the Placement Driver ---------------------------------------------------------------------------

    /** The heartbeat of the Region, which its leader sends. */
    public RegionHeartbeat.Builder heartbeat(long downAfterNs) {
        RegionHeartbeat.Builder report = RegionHeartbeat.newBuilder()
                .setRegion(region)
                .setLeaderStoreId(store.storeId())
                .setTerm(group.node().term())
                .addAllPendingPeers(laggingPeers())
                .addAllDownPeers(downPeers(downAfterNs))
                .addAllCorruptPeers(store.health().corruptPeers(region.getId()))
                .setDifferAt(store.health().differAt(region.getId()));
        load.report(report);
        return report;
    }

    public ReportedState reported() {
        return reported;
    }

    public void setReported(ReportedState now) {
        reported = now;
    }

    // ---- proposals without a client --------------------------------------------------------------------------------

    /** Proposes to truncate the log, if that frees enough of it. */
    public void compact(LogLimit keep, MemberSettings members) {
        long nowNs = store.clock().nanoTime();
        // A peer that lacks more bytes than the Region has gets a Raft snapshot instead: that is shorter.
        long maxBehindBytes = load.isMeasured() ? Math.max(load.size().bytes(), keep.bytes()) : Long.MAX_VALUE;
        // If this leader fails, a witness can send the log to the other peers, but no Raft snapshot.
        boolean hasWitness = witness.isInRegion();
        long index = group.compactIndex(
                keep,
                new LogLimit(
                        members.logMaxEntriesBehind(),
                        Math.max(maxBehindBytes, hasWitness ? WitnessRules.KEPT_LOG_BYTES : 0)),
                id -> id == peerId
                        || (hasWitness && witness.hasRows(id))
                        || liveness.unheardNs(id, nowNs) <= members.peerDownNs());
        if (index > 0 && serving() && !mergeState.keepsLog()) {
            try {
                group.propose(
                        RegionEntry.newBuilder().setCompactIndex(index).build().toByteArray());
            } catch (ProposalDroppedException e) {
                // The next call proposes it again.
            }
        }
    }

    /**
     * Proposes that all replicas compute a checksum of the same state.
     *
     * @return the index of the entry, or 0 if the group accepts no proposal now
     */
    public long proposeCheck() {
        RegionEntry entry = RegionEntry.newBuilder()
                .setEpoch(region.getEpoch())
                .setComputeChecksum(true)
                .build();
        if (!serving() || store.writeRejection(region, entry.getSerializedSize(), true) != null) {
            return 0;
        }
        try {
            group.propose(entry.toByteArray());
            return group.node().lastIndex();
        } catch (ProposalDroppedException e) {
            return 0;
        }
    }
}
