package org.flotilladb.region.store.host;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RunThreads;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.consistency.ReplicaHealth;
import org.flotilladb.region.store.consistency.StoreReplicas;
import org.flotilladb.region.store.mvcc.VersionPruner;
import org.flotilladb.region.store.replica.DiskSpaceGuard;
import org.flotilladb.region.store.replica.PeerHost;
import org.flotilladb.region.store.replica.PeersByKey;
import org.flotilladb.region.store.replica.ReadStates;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.txn.LockAuthority;
import org.flotilladb.region.store.txn.LockMemory;
import org.flotilladb.region.store.txn.WaitForGraph;
import org.jspecify.annotations.Nullable;

/**
 * The Region peers of a Store. Opens them, creates them after a split, passes time to them, and deletes them after
 * their removal. Used by the loop alone.
 */
public final class ReplicaRegistry implements StoreReplicas, PeerHost {
    /** The copies of stored locks get an eighth of the memory that the blocks have. */
    private static final int BLOCK_BYTES_PER_LOCK_BYTE = 8;

    private static final int REGIONS_AHEAD = 32;

    /** Receives changes of the Regions that this Store leads. */
    public interface Watcher {
        /** A Region has changed, or this Store has started to serve it. */
        void changed(RegionPeer peer);

        /** A Region was split. */
        void split(RegionPeer old, List<RegionPeer> created);
    }

    private final StoreResources resources;
    private final PlacementConnection cluster;
    private final PeersByKey byKey;
    private final RoundWork round;
    private final DiskSpaceGuard disk;
    private final RegionPeer.Shared shared;
    private final RandomSource random;
    private final LogMemory logMemory;
    private final OutgoingSnapshots outgoing;
    private final IncomingSnapshots incoming;
    private final ReplicaHealth health;
    private final MergeCoordinator merges;
    private final ActivePeers active;
    private final ElectionQueue elections;
    private final HibernationManager hibernation;
    private final SlowStores slowStores;
    private final Supplier<Watcher> watcher;

    private final TreeMap<Long, RegionPeer> peers = new TreeMap<>();
    /** Regions that a split has created, and whose peers on this Store campaign at the next tick. */
    private final List<Long> splitCampaigns = new ArrayList<>();
    /** Regions with commands that wait for a lease. */
    private final TreeSet<Long> awaitingLease = new TreeSet<>();

    /** Peers whose writes without a log entry have no response yet. */
    private final ArrayDeque<RegionPeer> unanswered = new ArrayDeque<>();

    public ReplicaRegistry(
            StoreResources resources,
            RandomSource random,
            PlacementConnection cluster,
            PeersByKey byKey,
            OutgoingSnapshots outgoing,
            IncomingSnapshots incoming,
            ReplicaHealth health,
            LockAuthority lockAuthority,
            RunThreads runThreads,
            RoundWork round,
            LongSupplier syncNs,
            Supplier<Watcher> watcher) {
        this.watcher = watcher;
        this.resources = resources;
        this.cluster = cluster;
        this.byKey = byKey;
        this.round = round;
        this.outgoing = outgoing;
        this.incoming = incoming;
        this.health = health;
        StoreSettings settings = resources.settings();
        this.active = new ActivePeers(resources.counters());
        this.elections = new ElectionQueue(resources, peers, this::touch);
        this.hibernation = new HibernationManager(
                settings.groups(),
                peers,
                this::touch,
                elections,
                cluster::otherStoreIds,
                round.outbox::sendHeartbeat,
                resources.failPoints());
        this.slowStores = new SlowStores(resources, cluster, hibernation::isUnresponsive, syncNs);
        this.disk = new DiskSpaceGuard(settings, cluster::addressOf, hibernation::isUnresponsive);
        this.random = random;
        this.logMemory = new LogMemory(settings.logs().maxMemoryBytes());
        this.merges = new MergeCoordinator(this, cluster, round.outbox, round.installer, resources);
        CommitSettings commits = settings.commits();
        VersionPruner pruner = commits.skipsLog() ? new VersionPruner(resources.data(), commits.oldestReadTs()) : null;
        long lastWaitId = random.fork("lock waits").nextLong() >>> 8;
        WaitForGraph lockWaits =
                new WaitForGraph(cluster::lockWaits, resources.counters(), resources.failPoints(), lastWaitId);
        LockMemory lockMemory =
                new LockMemory(() -> settings.blocks().memory().shareBytes() / BLOCK_BYTES_PER_LOCK_BYTE);
        this.shared = new RegionPeer.Shared(
                cluster,
                hibernation::isUnresponsive,
                merges,
                health,
                disk,
                new ReadStates(),
                lockWaits,
                lockMemory,
                lockAuthority,
                runThreads,
                pruner);
    }

    public WaitForGraph lockWaits() {
        return shared.lockWaits();
    }

    public MergeCoordinator merges() {
        return merges;
    }

    public OutgoingSnapshots outgoing() {
        return outgoing;
    }

    public DiskSpaceGuard disk() {
        return disk;
    }

    public HibernationManager hibernation() {
        return hibernation;
    }

    public SlowStores slowStores() {
        return slowStores;
    }

    @Override
    public boolean withholdsLeases(long storeId) {
        return slowStores.withholdsLeases(storeId);
    }

    public ReplicaHealth health() {
        return health;
    }

    // ---- lookup ----------------------------------------------------------------------------------------------------

    @Override
    public @Nullable RegionPeer get(long regionId) {
        return peers.get(regionId);
    }

    /** The peer of a Region that has just reported an event. */
    RegionPeer existing(long regionId) {
        return Objects.requireNonNull(peers.get(regionId));
    }

    /** All peers, by ascending Region id. */
    public Collection<RegionPeer> all() {
        return peers.values();
    }

    @Override
    public Collection<RegionPeer> after(long regionId) {
        return peers.tailMap(regionId, false).values();
    }

    /** The peers that receive ticks. */
    public Collection<RegionPeer> active() {
        return active.all();
    }

    @Override
    public boolean hasRegion(long regionId) {
        return peers.containsKey(regionId) || health.corrupt().get(regionId) != null;
    }

    /** The tombstone of a removed peer, or null. */
    @Nullable
    Tombstone tombstone(long regionId) {
        return RegionData.tombstone(resources.data(), regionId);
    }

    /** The peers of other Regions whose ranges overlap with this one. */
    List<RegionPeer> overlapping(Region region) {
        List<RegionPeer> found = new ArrayList<>();
        for (RegionPeer other : peers.values()) {
            if (other.region().getId() != region.getId()
                    && other.isInitialized()
                    && !other.removed()
                    && RegionData.overlap(other.region(), region)) {
                found.add(other);
            }
        }
        return found;
    }

    @Override
    public void locate(ByteString key, Consumer<Region> callback) {
        cluster.locate(key, callback);
    }

    @Override
    public boolean isTargetRemoved(Region source) {
        return merges.isTargetRemoved(source);
    }

    /** The state of all peers, for tests and status displays. */
    public List<PeerView> views() {
        List<PeerView> views = new ArrayList<>();
        for (RegionPeer peer : peers.values()) {
            if (peer.group() == null) {
                // The log could not be opened, and the Store has stopped.
                continue;
            }
            views.add(PeerView.of(
                    peer.group(),
                    peer.isInitialized() ? peer.region() : null,
                    peer.serving(),
                    List.copyOf(health.corruptPeers(peer.region().getId()))));
        }
        return views;
    }

    // ---- open and create -------------------------------------------------------------------------------------------

    /**
     * Opens the peers that the data store holds. Creates the peer of the first Region if it belongs here and is
     * missing.
     */
    void open(ClusterInit init) {
        Region first = init.getFirstRegion();
        for (Region region : RegionData.regions(resources.data())) {
            long own = ownPeer(region);
            if (!health.corrupt().loadQuarantined(region, own)) {
                add(region, own, region.getId() != first.getId());
            }
        }
        deleteRemovedLogs();
        Peer here = RegionPeers.onStore(first, cluster.storeId());
        boolean isMissing = here != null && !hasRegion(first.getId()) && tombstone(first.getId()) == null;
        if (isMissing) {
            KvBatch batch = resources.data().batch();
            batch.put(Family.META, RegionData.regionKey(first.getId()), first.toByteArray());
            resources.data().write(batch);
            add(first, here.getId(), false);
        }
    }

    private long ownPeer(Region region) {
        Peer own = RegionPeers.onStore(region, cluster.storeId());
        if (own == null) {
            throw new IllegalStateException(
                    "Region " + region.getId() + " has no peer on Store " + Long.toHexString(cluster.storeId()));
        }
        return own.getId();
    }

    /** Deletes logs that a crash left: the Store had written a tombstone, but had not deleted the log yet. */
    private void deleteRemovedLogs() {
        List<Long> left = new ArrayList<>();
        for (long group : resources.logs().groups()) {
            if (group != PlacementGroup.GROUP_ID && !peers.containsKey(group) && tombstone(group) != null) {
                left.add(group);
            }
        }
        if (!left.isEmpty()) {
            round.leaving.deleteLogs(left);
        }
    }

    /** The states that the peers publish for reads of the newest versions. Any thread. */
    public ReadStates readStates() {
        return shared.readStates();
    }

    RegionPeer add(Region region, long peerId, boolean afterSplit) {
        RegionPeer peer = new RegionPeer(region, peerId, resources, this, shared);
        peers.put(region.getId(), peer);
        peer.start(afterSplit, random.nextLong(), logMemory, index -> outgoing.get(peer, index));
        if (peer.isInitialized()) {
            byKey.add(peer);
            merges.changed(peer);
        }
        round.touch.accept(peer.group());
        return peer;
    }

    /** Continues with the record of a Raft snapshot. */
    void installed(RegionPeer peer, Region region) {
        byKey.remove(peer);
        peer.installed(region);
        merges.changed(peer);
        health.checks().replaced(region.getId());
        byKey.add(peer);
        resources.counters().count(StoreCounter.SNAPSHOTS_INSTALLED);
    }

    @Override
    public boolean isCreatedBySplit(Region created) {
        long own = ownPeer(created);
        Tombstone tombstone = tombstone(created.getId());
        if (tombstone != null && tombstone.getPeerId() >= own) {
            return false;
        }
        RegionPeer present = peers.get(created.getId());
        if (present != null && present.isInitialized()) {
            throw new RaftInvariantException("Region " + created.getId() + " exists before the split that creates it");
        }
        return present == null || present.peerId() <= own;
    }

    @Override
    public void split(long regionId, List<Region> created, boolean wasLeader) {
        RegionPeer old = existing(regionId);
        if (!created.isEmpty()
                && old.region().getPeersCount() > 1
                && !resources.failPoints().hit("split-not-durable")) {
            // The new groups acknowledge entries that depend on these records. A Raft snapshot of the old Region cannot
            // restore the records.
            resources.data().sync();
        }
        List<RegionPeer> added = new ArrayList<>(created.size());
        for (Region region : created) {
            // Replaces an uninitialized peer that a message has created. Its vote stays in the log.
            incoming.cancel(region.getId());
            added.add(add(region, ownPeer(region), true));
            if (wasLeader) {
                splitCampaigns.add(region.getId());
            }
        }
        if (wasLeader) {
            old.group().node().announceCommit();
            round.touch.accept(old.group());
        }
        watcher.get().split(old, added);
    }

    // ---- work for the current round --------------------------------------------------------------------------------

    @Override
    public void touch(RegionPeer peer) {
        round.touch.accept(peer.group());
    }

    /** Includes the peer in the next ticks: its group takes part in the current round. */
    public void touched(RaftGroup group) {
        RegionPeer peer = peers.get(group.groupId());
        if (peer != null) {
            active.touched(peer);
        }
    }

    /**
     * Releases the replica leases of this Store before it stops: otherwise writes of other leaders wait until they
     * expire.
     */
    public void releaseReplicaLeases() {
        for (RegionPeer peer : peers.values()) {
            if (peer.group() != null && peer.reads().release(resources.leases().nowNs())) {
                touch(peer);
            }
        }
    }

    @Override
    public void report(long regionId) {
        // The timestamp of a new leader may arrive after its peer was closed.
        if (peers.containsKey(regionId)) {
            watcher.get().changed(peers.get(regionId));
        }
    }

    @Override
    public void awaitsLease(long regionId) {
        awaitingLease.add(regionId);
    }

    @Override
    public void wroteWithoutLog(long regionId) {
        unanswered.add(existing(regionId));
    }

    /** A peer takes part in the round only if its commands have left work for Raft. Locks and reads leave none. */
    public void executed(RegionPeer peer) {
        if (peer.group().hasReady()) {
            touch(peer);
        } else {
            touched(peer.group());
        }
    }

    @Override
    public void executed(long regionId) {
        if (peers.containsKey(regionId)) {
            executed(existing(regionId));
        }
    }

    /** Answers the writes that needed no log entry. The commands that have waited for their keys may add more. */
    public void answerUnlogged() {
        for (RegionPeer peer = unanswered.poll(); peer != null; peer = unanswered.poll()) {
            peer.proposals().answerFinished();
            executed(peer);
        }
        if (shared.pruner() != null && shared.pruner().isDue()) {
            shared.pruner().prune();
        }
    }

    /** Executes the commands whose leader has got its lease since. Returns false if there are none. */
    public boolean resumeWaiting() {
        if (awaitingLease.isEmpty()) {
            return false;
        }
        boolean resumed = false;
        for (long regionId : List.copyOf(awaitingLease)) {
            RegionPeer peer = peers.get(regionId);
            if (peer == null || !peer.awaitsLease()) {
                awaitingLease.remove(regionId);
            } else if (peer.resume()) {
                touch(peer);
                resumed = true;
            }
        }
        return resumed;
    }

    // ---- elections and wake-ups ------------------------------------------------------------------------------------

    @Override
    public boolean mayCampaign(long regionId) {
        return elections.mayCampaign(existing(regionId));
    }

    @Override
    public void demanded(long regionId) {
        elections.demanded(regionId);
    }

    /** A hibernated peer ignores a vote request in favor of its leader. It must not if it knows that leader to be lost. */
    void beforeVoteRequest(RaftGroup group) {
        if (elections.contains(group.groupId()) && !resources.failPoints().hit("waiting-voter-not-woken")) {
            group.wake(resources.leases().nowNs());
        }
    }

    /**
     * Wakes the next Regions of a scan that comes from another Region and finds this one without a lease. It would otherwise wait for a
     * round of heartbeats, or for an election, in each of them.
     */
    public void wakeAhead(RegionPeer peer, ScanRequest scan) {
        Region region = peer.region();
        boolean hasCrossed = scan.getReverse()
                ? scan.getEnd().equals(region.getEnd())
                : scan.getStart().equals(region.getStart());
        if (hasCrossed && !peer.leaseHolds() && !resources.failPoints().hit("scan-wakes-nothing-ahead")) {
            byKey.after(region, scan).limit(REGIONS_AHEAD).forEach(next -> {
                next.wake();
                executed(next);
            });
        }
    }

    // ---- removal ---------------------------------------------------------------------------------------------------

    @Override
    public void hide(RegionPeer peer) {
        byKey.remove(peer);
        outgoing.drop(peer.region().getId());
    }

    @Override
    public void drop(RegionPeer peer, String reason) {
        incoming.cancel(peer.region().getId());
        peers.remove(peer.region().getId(), peer);
        active.remove(peer);
        peer.close(reason);
    }

    @Override
    public void removed(long regionId) {
        removed(existing(regionId));
    }

    /** Ends all use of a peer after its tombstone is visible. Its log is deleted at the end of the round. */
    void removed(RegionPeer peer) {
        byKey.remove(peer);
        incoming.cancel(peer.region().getId());
        merges.changed(peer);
        health.checks().replaced(peer.region().getId());
        long id = peer.region().getId();
        round.leaving.add(id, () -> drop(peer, "Region " + id + " was removed from this Store"));
    }

    /** Updates the local readers after a merge has extended a Region at its start or end. */
    void moved(RegionPeer peer, Region before) {
        byKey.moved(before.getStart().toByteArray(), peer);
    }

    // ---- time ------------------------------------------------------------------------------------------------------

    void tick(long nowNs) {
        // One tick after the split the other peers have applied it too, and can vote.
        for (Long regionId : splitCampaigns) {
            RegionPeer peer = peers.get(regionId);
            if (peer != null) {
                peer.group().node().campaignAfterSplit(nowNs);
            }
        }
        splitCampaigns.clear();
        if (shared.pruner() != null) {
            shared.pruner().prune();
        }
        merges.tick();
        incoming.tick();
        outgoing.tick(this);
        health.tick();
        slowStores.tick(nowNs, active.all());
        active.tick(nowNs, this::touch);
        // The ticks of the peers have renewed the waits for locks that have changed hands.
        shared.lockWaits().tick();
        shared.lockAuthority().tick();
        resources
                .counters()
                .set(
                        StoreCounter.LAG_ENTRIES,
                        active().stream()
                                .mapToLong(peer -> peer.group().lagEntries())
                                .max()
                                .orElse(0));
        StoreSettings settings = resources.settings();
        hibernation.tick(nowNs, peer -> peer.compact(settings.logs().keepAtRest(), settings.members()));
        elections.tick();
    }

    public void close(String reason) {
        for (RegionPeer peer : peers.values()) {
            peer.close(reason);
        }
        incoming.close();
        outgoing.close();
        health.close(reason);
    }
}
