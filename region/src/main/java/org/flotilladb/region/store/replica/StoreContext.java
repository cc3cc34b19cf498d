package org.flotilladb.region.store.replica;

import java.util.List;
import java.util.function.LongConsumer;
import org.flotilladb.proto.Region;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.VersionPruner;
import org.flotilladb.region.store.txn.WaitForGraph;

/** What the peers of Regions need from their Store. Called by the loop alone. */
public interface StoreContext {
    Clock clock();

    LeaseClock leases();

    BlockStore data();

    /** The states that the peers publish for reads outside the loop. */
    ReadStates readStates();

    LogStore logs();

    /** Null unless this Store writes rows without log entries. */
    VersionPruner pruner();

    /** Registers a peer that has written rows without a log entry. See {@link PendingProposals#answerFinished}. */
    void wroteWithoutLog(RegionPeer peer);

    LogMemory logMemory();

    GroupSettings groupSettings();

    long storeId();

    long nextSeed();

    String addressOf(long storeId);

    /** Whether the peers of a Store have no rows. The result may be outdated for other Stores than this one. */
    boolean isWitness(long storeId);

    /** Whether this Store has a peer of the Region, possibly a quarantined one. */
    boolean hasRegion(long regionId);

    /**
     * Why a leader must reject a write of that size, or null: the disk of this Store is full, or those of too many
     * other peers are. This measures the free space again before the disk can be full.
     *
     * @param bringsRows whether the write adds rows. Other writes may use half of the reserve: they release locks that
     *     block readers, or free space
     */
    String writeRejection(Region region, long bytes, boolean bringsRows);

    /** Whether the disk takes entries that remove versions, although it may reject all other writes. */
    default boolean hasRoomForGarbageCollection() {
        return true;
    }

    /** Requests a timestamp from the Placement Driver. The callback runs in the loop, or never. */
    void freshTimestamp(LongConsumer callback);

    /** Registers a peer whose commands wait for a lease. See {@link CommandAdmission#resume}. */
    void awaitsLease(RegionPeer peer);

    /** Whether another Store has sent no message recently. */
    boolean isUnresponsive(long storeId);

    /** Reports a Region to the Placement Driver: its leader has started to serve, or its record has changed. */
    void report(RegionPeer peer);

    /** Creates the peers of new Regions after a split, when its effects are visible. */
    void split(RegionPeer peer, List<Region> created, boolean wasLeader);

    /**
     * Whether the split that is being applied creates this Region's peer on this Store. It does not if the peer was
     * already removed or replaced.
     */
    boolean isCreatedBySplit(Region created);

    /**
     * A Raft snapshot of the current Region at that index or a higher one. Returns null if there is none; it is created
     * soon.
     */
    Snapshot snapshotOf(RegionPeer peer, long minIndex);

    /**
     * Replaces the data of a removed peer by a tombstone, in the batch.
     *
     * @param without the Region without this peer
     * @param index of the entry that removed the peer, or 0 if it is unknown
     */
    void writeTombstone(RegionPeer peer, Region without, long index, long term, KvBatch batch);

    /** Closes a removed peer when the tombstone is visible. */
    void removed(RegionPeer peer);

    /** The wait-for graph of this Store's leaders. */
    WaitForGraph lockWaits();

    /** The other Regions of this Store, for merges. */
    AdjacentRegions adjacentRegions();

    /** Compares replicas and quarantines damaged ones. */
    ConsistencyChecker health();

    StoreResources resources();

    StoreCounters counters();

    FailPoints failPoints();
}
