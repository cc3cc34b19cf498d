package org.flotilladb.region.store.lifecycle;

import java.util.List;
import java.util.function.LongConsumer;
import org.flotilladb.proto.LockWaitsRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.VersionPruner;
import org.flotilladb.region.store.replica.AdjacentRegions;
import org.flotilladb.region.store.replica.ConsistencyChecker;
import org.flotilladb.region.store.replica.ReadStates;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.replica.StoreContext;
import org.flotilladb.region.store.txn.WaitForGraph;

/** Gives the peers of a Store access to its resources and to its other peers. Used by the loop alone. */
final class PeerContext implements StoreContext {
    private final StoreResources resources;
    private final ReplicaRegistry regions;
    private final PlacementConnection cluster;
    private final RandomSource random;
    private final LogMemory logMemory;
    private final ReadStates readStates = new ReadStates();
    private final WaitForGraph lockWaits;
    private final VersionPruner pruner;

    PeerContext(StoreResources resources, ReplicaRegistry regions, PlacementConnection cluster, RandomSource random) {
        this.resources = resources;
        this.regions = regions;
        this.cluster = cluster;
        this.random = random;
        this.logMemory = new LogMemory(resources.settings().logs().maxMemoryBytes());
        CommitSettings commits = resources.settings().commits();
        this.pruner = commits.skipsLog() ? new VersionPruner(resources.data(), commits.oldestReadTs()) : null;
        this.lockWaits = new WaitForGraph(
                this::reportLockWaits,
                resources.counters(),
                resources.failPoints(),
                random.fork("lock waits").nextLong() >>> 8);
    }

    private void reportLockWaits(LockWaitsRequest.Builder waits) {
        cluster.lockWaits(waits, lockWaits::receive);
    }

    // ---- resources -------------------------------------------------------------------------------------------------

    @Override
    public Clock clock() {
        return resources.clock();
    }

    @Override
    public LeaseClock leases() {
        return resources.leases();
    }

    @Override
    public ReadStates readStates() {
        return readStates;
    }

    @Override
    public BlockStore data() {
        return resources.data();
    }

    @Override
    public LogStore logs() {
        return resources.logs();
    }

    @Override
    public VersionPruner pruner() {
        return pruner;
    }

    @Override
    public void wroteWithoutLog(RegionPeer peer) {
        regions.wroteWithoutLog(peer);
    }

    @Override
    public LogMemory logMemory() {
        return logMemory;
    }

    @Override
    public GroupSettings groupSettings() {
        return resources.settings().groups();
    }

    @Override
    public StoreCounters counters() {
        return resources.counters();
    }

    @Override
    public FailPoints failPoints() {
        return resources.failPoints();
    }

    @Override
    public long nextSeed() {
        return random.nextLong();
    }

    @Override
    public WaitForGraph lockWaits() {
        return lockWaits;
    }

    @Override
    public StoreResources resources() {
        return resources;
    }

    // ---- the cluster -----------------------------------------------------------------------------------------------

    @Override
    public long storeId() {
        return cluster.storeId();
    }

    @Override
    public String addressOf(long otherStoreId) {
        return cluster.addressOf(otherStoreId);
    }

    @Override
    public boolean isWitness(long storeId) {
        return cluster.isWitness(storeId);
    }

    @Override
    public boolean isUnresponsive(long otherStoreId) {
        return regions.hibernation().isUnresponsive(otherStoreId);
    }

    @Override
    public void freshTimestamp(LongConsumer callback) {
        cluster.freshTimestamp(callback);
    }

    @Override
    public String writeRejection(Region region, long bytes, boolean bringsRows) {
        return regions.disk().writeRejection(region, bytes, bringsRows);
    }

    @Override
    public boolean hasRoomForGarbageCollection() {
        return regions.disk().hasRoomForGarbageCollection();
    }

    // ---- the peers of the Store ------------------------------------------------------------------------------------

    @Override
    public boolean hasRegion(long regionId) {
        return regions.hasRegion(regionId);
    }

    @Override
    public AdjacentRegions adjacentRegions() {
        return regions.merges();
    }

    @Override
    public ConsistencyChecker health() {
        return regions.health();
    }

    @Override
    public Snapshot snapshotOf(RegionPeer peer, long minIndex) {
        return peer.witness.isHere() ? null : regions.outgoing().get(peer, minIndex);
    }

    @Override
    public void awaitsLease(RegionPeer peer) {
        regions.awaitsLease(peer);
    }

    @Override
    public void report(RegionPeer peer) {
        regions.report(peer);
    }

    @Override
    public boolean isCreatedBySplit(Region created) {
        return regions.isCreatedBySplit(created);
    }

    @Override
    public void split(RegionPeer old, List<Region> created, boolean wasLeader) {
        regions.split(old, created, wasLeader);
    }

    @Override
    public void writeTombstone(RegionPeer peer, Region without, long index, long term, KvBatch batch) {
        Tombstone.Builder tombstone = Tombstone.newBuilder()
                .setPeerId(peer.peerId())
                .setConfVersion(without.getEpoch().getConfVersion())
                .setIndex(index)
                .setTerm(term);
        if (without.getPeersCount() > 0) {
            // Without peers only the epoch of the Region is known.
            tombstone.setRegion(without);
        }
        RegionData.remove(batch, peer.region(), tombstone.build(), failPoints());
    }

    @Override
    public void removed(RegionPeer peer) {
        regions.removed(peer);
    }
}
