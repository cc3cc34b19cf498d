package org.flotilladb.region.store.replica;

import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.flotilladb.proto.DownPeer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.LogLimit;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.MemberSettings;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RunThreads;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.DroppedRangeIndex;
import org.flotilladb.region.store.mvcc.VersionPruner;
import org.flotilladb.region.store.txn.CommandExecutor;
import org.flotilladb.region.store.txn.LockAuthority;
import org.flotilladb.region.store.txn.LockCopies;
import org.flotilladb.region.store.txn.LockMemory;
import org.flotilladb.region.store.txn.PeerFences;
import org.flotilladb.region.store.txn.PendingCommand;
import org.flotilladb.region.store.txn.RegionLeader;
import org.flotilladb.region.store.txn.RegionTransactions;
import org.flotilladb.region.store.txn.WaitForGraph;

/**
 * One replica of one Region, as the rest of the Store sees it. The constructor builds its parts from the bottom up, and
 * each part receives only earlier ones. The Store's loop calls everything, except for the methods that say "any thread".
 */
public final class RegionPeer implements HostedPeer, RegionLeader {
    /**
     * What the peers of a Store share. Only the constructor of a peer reads this.
     *
     * @param isUnresponsive whether another Store has sent no message recently
     * @param pruner null unless this Store writes rows without log entries
     */
    public record Shared(
            ClusterDirectory cluster,
            LongPredicate isUnresponsive,
            AdjacentRegions neighbors,
            ConsistencyChecker health,
            DiskSpaceGuard disk,
            ReadStates readStates,
            WaitForGraph lockWaits,
            LockMemory lockMemory,
            LockAuthority lockAuthority,
            RunThreads runThreads,
            VersionPruner pruner) {}

    /** Applying an entry takes about as long as copying rows of this size. */
    private static final long ROW_BYTES_PER_ENTRY = 512;
    /** A peer that is down may never return, so the log that is kept for it is only a part of the Region's size. */
    private static final int DOWN_PEER_PART = 4;

    private static final long MAX_KEPT_LOG_BYTES = 512L << 20;

    private final StoreResources store;
    private final PeerHost host;
    private final ConsistencyChecker health;
    private final long createdNs;
    private final DroppedRangeIndex droppedRanges = new DroppedRangeIndex();
    private final ReplicaState replica;
    private final WitnessRules witness;
    private final PeerHibernation hibernation;
    private final PeerSafePoint safePoint;
    private final RegionTransactions txn;
    private final ReplicaReads reads;
    private final PendingProposals proposals;
    private final LockCopies lockCopies;
    private final PeerMergeState merges;
    private final CommandAdmission admission;
    private final ServingState servingState;
    private final StagedFiles files;
    private final EntryApplier applier;

    /** Null before the first report. */
    private ReportedState reported;

    /** @param region has only an id if the peer is uninitialized: then a Raft snapshot brings the rest */
    public RegionPeer(Region region, long peerId, StoreResources store, PeerHost host, Shared shared) {
        this.store = store;
        this.host = host;
        health = shared.health;
        createdNs = store.clock().nanoTime();
        replica = new ReplicaState(region, peerId, shared.cluster, shared.isUnresponsive, host::demanded, store);
        witness = new WitnessRules(replica, shared.cluster);
        hibernation = new PeerHibernation(replica);
        safePoint = new PeerSafePoint(replica::region, shared.pruner, store.failPoints());
        txn = new RegionTransactions(
                this,
                store,
                shared.cluster::freshTimestamp,
                shared.lockWaits,
                shared.lockMemory,
                shared.lockAuthority,
                shared.runThreads,
                this::handle);
        reads = new ReplicaReads(replica, txn, safePoint, shared.readStates, store);
        RowApplier rows = new RowApplier(replica.load, txn, safePoint.garbage, droppedRanges, shared.pruner, store);
        proposals = new PendingProposals(replica, txn, rows, shared.disk, host, store);
        lockCopies = new LockCopies(txn, proposals, store);
        merges = new PeerMergeState(replica, proposals, reads, txn, lockCopies, shared.neighbors, health, host, store);
        ConfigChangeProposer changes = new ConfigChangeProposer(
                replica, proposals, reads, lockCopies, shared.cluster, shared.neighbors, health, host);
        CommandExecutor commands = new CommandExecutor(txn, proposals, lockCopies, safePoint::allowsRemoval, store);
        admission = new CommandAdmission(replica, reads, safePoint, commands, changes, merges, health, host, store);
        servingState = new ServingState(replica, reads, txn, proposals, admission, shared.cluster, host, store);
        files = new StagedFiles(store.data(), shared.runThreads, this::executed);
        applier = new EntryApplier(replica, servingState, proposals, rows, files, merges, txn, health, host, store);
    }

    public long createdNs() {
        return createdNs;
    }

    /** When this peer last began to serve as the leader. */
    public long servesSinceNs() {
        return servingState.sinceNs();
    }

    /** Opens the Raft group. Called once, after the constructor. */
    public void start(boolean afterSplit, long seed, LogMemory memory, LongFunction<Snapshot> snapshots) {
        Region region = region();
        long applied = RaftGroup.readApplied(store.data(), region.getId());
        replica.opened(new RaftGroup(
                region.getId(),
                peerId(),
                new RaftGroup.Start(
                        GroupMembership.confState(region), GroupMembership.isGrown(region), applied, afterSplit),
                store.settings().groups(),
                seed,
                store.logs(),
                memory,
                applier,
                witness.isHere() ? index -> null : snapshots,
                store.leases()));
        reads.opened(applied);
    }

    /** Closes the peer when the Store stops or the peer has left it. Commands that wait get an error. */
    public void close(String reason) {
        servingState.close(reason);
        files.discard();
    }

    // ---- the replica -----------------------------------------------------------------------------------------------

    @Override
    public long peerId() {
        return replica.peerId();
    }

    @Override
    public boolean isInitialized() {
        return region().getPeersCount() > 0;
    }

    @Override
    public RaftGroup group() {
        return replica.group();
    }

    /** The Region as of the last applied entry. Any thread. */
    @Override
    public Region region() {
        return replica.region();
    }

    /** Any thread. */
    public boolean contains(byte[] key) {
        return RegionData.contains(region(), key);
    }

    @Override
    public boolean removed() {
        return replica.removed;
    }

    /** Whether the peer is excluded from its group, or soon will be, because its data is damaged. */
    public boolean isQuarantined() {
        return replica.quarantined;
    }

    /** Stops serving permanently, because the data is damaged. Commands that wait are redirected to other peers. */
    public void quarantine() {
        servingState.quarantine();
    }

    @Override
    public PeerLivenessTracker liveness() {
        return replica.liveness;
    }

    public WitnessRules witness() {
        return witness;
    }

    public PeerHibernation hibernation() {
        return hibernation;
    }

    public PeerSafePoint safePoint() {
        return safePoint;
    }

    public DroppedRangeIndex droppedRanges() {
        return droppedRanges;
    }

    public ReplicaReads reads() {
        return reads;
    }

    public PendingProposals proposals() {
        return proposals;
    }

    public RegionLoad load() {
        return replica.load;
    }

    // ---- changes of the record -------------------------------------------------------------------------------------

    @Override
    public void remove(Region without, long index, long term, KvBatch batch) {
        servingState.remove(without, index, term, batch);
    }

    /**
     * Ends this peer, because its Region was merged into another one. The rows stay: they belong to the other Region.
     */
    public void endAfterMerge() {
        servingState.end();
    }

    /** Ends all reads before a Raft snapshot replaces the rows. */
    public void beforeRowsReplaced() {
        reads.stop();
    }

    /** Continues with the data of a Raft snapshot. */
    public void installed(Region now) {
        replica.setRegion(safePoint.afterSnapshot(now));
        replica.changes.reset();
        safePoint.garbage.forget();
        liveness().changed(now, store.clock().nanoTime());
        load().becomes(RegionLoad.Size.NONE, false);
        reads.publish();
    }

    // ---- serving ---------------------------------------------------------------------------------------------------

    /** Checks a command and executes it. The command gets a response, becomes a proposal, or waits. */
    public void handle(PendingCommand command) {
        admission.handle(command);
    }

    @Override
    public void execute(RegionRequest.Builder request) {
        request.getContextBuilder()
                .setRegionId(region().getId())
                .setEpoch(region().getEpoch())
                .setPeerId(peerId());
        handle(new PendingCommand(request.build(), response -> {}, store.clock().nanoTime()));
        executed();
    }

    @Override
    public void executed() {
        host.executed(region().getId());
    }

    public RegionResponse notLeaderError() {
        return replica.notLeaderError();
    }

    public boolean awaitsLease() {
        return admission.awaitsLease();
    }

    /** Executes the commands that wait for a lease, if it is valid now. Returns whether it is. */
    public boolean resume() {
        return admission.resume();
    }

    @Override
    public void publish() {
        reads.publish();
    }

    @Override
    public void leadershipChanged() {
        servingState.leadershipChanged();
    }

    @Override
    public boolean serving() {
        return replica.serving();
    }

    /** Reads the clock, and returns whether this peer is certain to be the leader. */
    @Override
    public boolean leaseHolds() {
        return reads.leaseHolds();
    }

    @Override
    public boolean hasLeaseHolders() {
        return replica.node().hasLeaseHolders();
    }

    // ---- time ------------------------------------------------------------------------------------------------------

    @Override
    public void wake() {
        replica.wake();
    }

    public void tick(long nowNs) {
        group().tick(nowNs);
        witness.tick(nowNs);
        admission.expire(nowNs);
        reads.tick(nowNs);
        txn.tick(nowNs);
        servingState.retryTimestamp();
    }

    /** Whether the peer has a timeout to check: hibernated peers without one get no ticks. */
    public boolean needsTicks() {
        return !group().isResting()
                || servingState.isStarting()
                || admission.awaitsLease()
                || reads.needsTicks()
                || txn.needsTicks()
                || group().wantsTruncation();
    }

    // ---- other peers -----------------------------------------------------------------------------------------------

    @Override
    public boolean canServe(long otherPeerId) {
        return witness.hasRows(otherPeerId);
    }

    @Override
    public boolean prepareTransfer() {
        return lockCopies.copyAll();
    }

    /** The Store of the leader that this peer follows, or 0. */
    public long leaderStore() {
        long leader = group().node().leader();
        return leader == 0 || leader == peerId() ? 0 : liveness().storeOf(region(), leader);
    }

    private List<Long> laggingPeers() {
        return region().getPeersCount() > 1 ? group().behind(ConfigChangeProposer.MAX_PROMOTION_LAG) : List.of();
    }

    private List<DownPeer> downPeers(long downAfterNs) {
        // The peers of a hibernated group send nothing.
        return group().node().isHibernated()
                ? List.of()
                : liveness().down(region(), peerId(), store.clock().nanoTime(), downAfterNs);
    }

    /** Whether the leader finds a peer that has not caught up or is down. */
    public boolean isUnhealthy(long downAfterNs) {
        return !laggingPeers().isEmpty() || !downPeers(downAfterNs).isEmpty();
    }

    /** Whether an uninitialized peer has waited for its Region longer than a split takes to arrive. */
    public boolean isStuckUninitialized() {
        GroupSettings groups = store.settings().groups();
        return !isInitialized() && store.clock().nanoTime() - createdNs > 2 * groups.electionTicks() * groups.tickNs();
    }

    // ---- reports to the Placement Driver ---------------------------------------------------------------------------

    /** The heartbeat of the Region, which its leader sends. */
    public RegionHeartbeat.Builder heartbeat(long downAfterNs) {
        RegionHeartbeat.Builder report = RegionHeartbeat.newBuilder()
                .setRegion(PeerFences.withoutFences(region()))
                .setLeaderStoreId(replica.storeId())
                .setTerm(group().node().term())
                .addAllPendingPeers(laggingPeers())
                .addAllDownPeers(downPeers(downAfterNs))
                .addAllCorruptPeers(health.corruptPeers(region().getId()))
                .setDifferAt(health.differAt(region().getId()));
        load().report(report);
        return report;
    }

    public ReportedState reported() {
        return reported;
    }

    public void setReported(ReportedState now) {
        reported = now;
    }

    // ---- proposals without a client --------------------------------------------------------------------------------

    @Override
    public void compact(LogLimit keep, MemberSettings members) {
        long nowNs = store.clock().nanoTime();
        // A peer that lacks more bytes than the Region has gets a Raft snapshot instead: that is shorter.
        long sizeBytes = load().isMeasured() ? load().size().bytes() : Long.MAX_VALUE;
        // If this leader fails, a witness can send the log to the other peers, but no Raft snapshot.
        boolean hasWitness = witness.isInRegion();
        long keptBytes = Math.max(Math.max(sizeBytes, keep.bytes()), hasWitness ? WitnessRules.KEPT_LOG_BYTES : 0);
        LongPredicate inReach = id -> id == peerId()
                || (hasWitness && witness.hasRows(id))
                || liveness().unheardNs(id, nowNs) <= members.peerDownNs();
        // The snapshot of a large Region takes long, and the receiver needs all entries of that time.
        long keptEntries = Math.max(members.logMaxEntriesBehind(), sizeBytes / ROW_BYTES_PER_ENTRY);
        LogLimit ofSlowPeer = new LogLimit(keptEntries, Math.min(keptBytes, MAX_KEPT_LOG_BYTES));
        LogLimit ofDownPeer = new LogLimit(keptEntries, Math.min(sizeBytes / DOWN_PEER_PART, MAX_KEPT_LOG_BYTES));
        long index = Math.min(
                group().compactIndex(keep, ofSlowPeer, inReach), group().compactIndex(keep, ofDownPeer, id -> true));
        if (index > 0 && serving() && !keepsLog()) {
            proposals.append(RegionEntry.newBuilder().setCompactIndex(index).build());
        }
    }

    /** Whether the Region is the source of a merge, whose target may need its last entries. */
    public boolean keepsLog() {
        return replica.changes.keepsLog();
    }

    /** Proposes a rollback of the merge. The caller has proof that it cannot be committed any more. */
    public void rollBackMerge() {
        merges.rollBack();
    }
}
