package org.flotilladb.server.node;

import java.util.function.Consumer;
import org.flotilladb.engine.factory.RowPrograms;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.region.client.routing.RelayingTransport;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.storage.rocksdb.DatabaseRepair;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.recovery.LogLossRecovery;
import org.flotilladb.region.store.recovery.RegionCopy;
import org.flotilladb.server.node.monitor.ProcessorMonitor;

/** The two databases of a node's directory, and the threads that work on them. */
final class NodeStorage {
    final DataDirectory directory;
    final LogStore logs;
    final KvStore data;
    final DiskQuota disk;

    /** Runs the loop of the Store, and the timers of the node. */
    final ThreadScheduler scheduler;

    /** Runs long reads, which would delay the other connections of a network thread. */
    final ThreadScheduler scans;

    private final NodeLimits limits;
    private final NodeParts parts;
    private final ThreadScheduler background;
    private final ThreadScheduler compactions;
    private final ThreadScheduler runWriters;
    private final ThreadScheduler syncs;

    NodeStorage(DataDirectory directory, boolean acceptsLostLog, NodeLimits limits, NodeParts parts) {
        this.directory = directory;
        this.limits = limits;
        this.parts = parts;
        logs = parts.keep(
                acceptsLostLog ? RocksLogStore.openLost(directory.logPath()) : new RocksLogStore(directory.logPath()));
        data = parts.keep(
                DatabaseRepair.open(directory.dataPath(), limits.data(), directory::usableBytes, RegionCopy::copy));
        if (acceptsLostLog) {
            LogLossRecovery.accept(logs, data);
        }
        disk = new DiskQuota(directory, limits.diskBytes());
        scheduler = parts.scheduler("flotilla-store", 1);
        background = parts.scheduler("flotilla-background", 1);
        compactions = parts.scheduler("flotilla-compaction", 1);
        runWriters = parts.scheduler("flotilla-runs", limits.networkThreads());
        syncs = parts.scheduler("flotilla-sync", CommitSettings.SYNC_THREADS);
        scans = parts.scheduler("flotilla-scan", limits.networkThreads());
    }

    /** Creates the Store, which does not run yet. */
    Store openStore(
            StoreSettings settings,
            NettyThreads threads,
            MessageTransport transport,
            Consumer<KnownCluster> identity,
            Consumer<String> fatal) {
        Store store = new Store(
                settings.withCommits(CommitSettings.syncedBy(
                                        syncs, Runtime.getRuntime().availableProcessors())
                                .withPeerThread(threads::readsPeers))
                        .withBackground(background)
                        .withCompactions(compactions)
                        .withRunWriters(runWriters)
                        .withProcessorPercent(parts.keep(new ProcessorMonitor(background))::percent)
                        .withRowPrograms(RowPrograms::of)
                        .withFoundingByAll()
                        .withBlocks(limits.blocks())
                        .withLogs(limits.logs())
                        .withDisk(disk::usableBytes, disk.reserveBytes())
                        .withCapacityBytes(disk.capacityBytes()),
                new SystemClock(),
                scheduler,
                SeededRandom.fromSystem(),
                new RelayingTransport(transport, new SystemClock()),
                logs,
                data,
                identity,
                cause -> fatal.accept("The node stops: " + cause.getMessage()));
        parts.keep(store::closeAndWait);
        parts.expectProgress("The loop of the Store", store::ticks);
        return store;
    }
}
