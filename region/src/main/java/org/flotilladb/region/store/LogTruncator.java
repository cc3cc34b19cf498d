package org.flotilladb.region.store;

import java.util.List;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.store.cluster.PlacementHost;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.lifecycle.ReplicaRegistry;
import org.flotilladb.region.store.replica.RegionPeer;

/**
 * Deletes old entries from the beginning of the Raft logs of a Store. A leader proposes the new first index,
 * so that it keeps what slow peers still need. Each peer deletes the entries when it has applied this proposal. Used by the loop only.
 */
final class LogTruncator {
    private final StoreResources resources;
    private final PlacementHost placement;
    private final ReplicaRegistry regions;

    LogTruncator(StoreResources resources, PlacementHost placement, ReplicaRegistry regions) {
        this.resources = resources;
        this.placement = placement;
        this.regions = regions;
    }

    /** Proposes new first indexes for the groups that are led here, and deletes the entries before the applied ones. */
    void truncate() {
        StoreSettings settings = resources.settings();
        boolean wanted = placement.compact(resources.leases().nowNs());
        for (RegionPeer peer : List.copyOf(regions.active())) {
            peer.compact(settings.logs().keep(), settings.members());
            wanted |= peer.group().wantsTruncation();
        }
        if (!wanted) {
            return;
        }
        // The effects of the deleted entries must be durable in the data store.
        if (!resources.failPoints().hit("compacted-before-durable")) {
            resources.data().sync();
        }
        LogBatch batch = resources.logs().batch();
        placement.truncate(batch);
        for (RegionPeer peer : regions.active()) {
            peer.group().truncate(peer.group().applied(), batch);
        }
        if (!batch.isEmpty()) {
            // Without an fsync: after a crash the entries are deleted again.
            resources.logs().write(batch, false);
        }
    }
}
