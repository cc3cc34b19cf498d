package org.flotilladb.server.node;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.threads.Parts;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.storage.rocksdb.DatabaseRepair;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.flotilladb.region.store.recovery.MajorityRecovery;
import org.flotilladb.region.store.recovery.RegionCopy;
import org.flotilladb.region.store.recovery.SurvivingStore;

/**
 * Opens the data directories of stopped nodes to recover their cluster after the loss of a majority. The directories are
 * locked until {@link #close}. Not thread-safe.
 */
public final class DirectoryRecovery implements AutoCloseable {
    private final Parts opened = new Parts();
    private final List<DataDirectory> directories = new ArrayList<>();
    private final List<SurvivingStore> stores = new ArrayList<>();

    /** @throws StorageException if a directory is in use or contains no Store of a cluster */
    public DirectoryRecovery(List<Path> paths) {
        boolean complete = false;
        try {
            paths.forEach(this::open);
            complete = true;
        } finally {
            if (!complete) {
                close();
            }
        }
    }

    private void open(Path path) {
        if (!StoreDirectories.hold(path) || StoreDirectories.haveSeveralStores(path)) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "The directory " + path + " does not belong to a node: name the --data directories of the surviving"
                            + " nodes.");
        }
        DataDirectory directory = opened.keep(DataDirectory.open(path));
        LogStore logs = opened.keep(new RocksLogStore(directory.logPath()));
        KvStore data = opened.keep(DatabaseRepair.open(
                directory.dataPath(), MemoryBudget.serverData(), directory::usableBytes, RegionCopy::copy));
        directories.add(directory);
        stores.add(new SurvivingStore(
                path.toString(),
                logs,
                data,
                new SurvivingStore.Environment(
                        new SystemClock(), SeededRandom.fromSystem(), new LocalTransport(null))));
    }

    /** Returns the addresses of the other nodes, which would be lost. Changes nothing. */
    public List<String> check() {
        return MajorityRecovery.check(stores);
    }

    /** Recovers the cluster. Durable on return. */
    public MajorityRecovery.Result recover() {
        long clusterId = SeededRandom.fromSystem().nextLong() | 1;
        MajorityRecovery.Result result = MajorityRecovery.recover(stores, clusterId);
        directories.forEach(directory -> directory.changeCluster(clusterId));
        return result;
    }

    @Override
    public void close() {
        opened.close();
    }
}
