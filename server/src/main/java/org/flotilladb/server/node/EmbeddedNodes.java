package org.flotilladb.server.node;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.flotilladb.driver.DirectoryGuests;
import org.flotilladb.driver.EmbeddedNode;
import org.flotilladb.driver.EmbeddedNodeProvider;
import org.flotilladb.driver.NodeConfig;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.storage.rocksdb.DataMemory;
import org.flotilladb.region.storage.rocksdb.DatabaseRepair;
import org.flotilladb.region.storage.rocksdb.RocksInMemory;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.flotilladb.region.store.common.LogSettings;
import org.flotilladb.region.store.common.SplitSettings;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.recovery.RegionCopy;

/**
 * Opens nodes inside this process. Clients call their Stores directly. The driver finds this class by {@code
 * ServiceLoader}. Safe for use by many threads.
 */
public final class EmbeddedNodes implements EmbeddedNodeProvider {
    /** Begins the address of a Store that no other process can reach. */
    static final String FILE_ADDRESS = "file:";

    /** The memory of all Stores of a directory. */
    private static final long CACHE_BYTES = 192L << 20;

    private static final long WRITE_BUFFER_BYTES = 128L << 20;

    /** Short, because the history of a database in memory takes the heap of its application. */
    private static final long MEMORY_RETENTION_MS = 10_000;

    private final IntFunction<LogStore> memoryLogs;

    public EmbeddedNodes() {
        this(node -> new MemoryLogStore());
    }

    /**
     * @param memoryLogs creates the log of a node in memory from its number, which starts at 1; tests use logs that
     *     fail
     */
    EmbeddedNodes(IntFunction<LogStore> memoryLogs) {
        this.memoryLogs = memoryLogs;
    }

    @Override
    public KeySpace openMemory(String name, int nodes, long regionSplitBytes) {
        List<String> addresses = new ArrayList<>();
        for (int i = 1; i <= nodes; i++) {
            addresses.add("memory:" + i);
        }
        EmbeddedDatabase database = new EmbeddedDatabase("flotilla-mem-" + name, null, addresses);
        for (int i = 1; i <= nodes; i++) {
            LogStore logs = database.keep(memoryLogs.apply(i));
            MemoryKvStore data = new MemoryKvStore();
            database.keep(data::discard);
            if (logs instanceof MemoryLogStore inMemory) {
                database.keep(inMemory::discard);
            }
            database.add(inMemory(settings(i, addresses), regionSplitBytes), logs, data, null);
        }
        return database.start();
    }

    /** Opens a Store that leaves no trace, and runs the same code as that of a node. */
    static KeySpace openForWarmUp() {
        List<String> addresses = List.of("warm-up");
        EmbeddedDatabase database = new EmbeddedDatabase("flotilla-warm-up", null, addresses);
        database.serveWarmUp();
        return start(database, () -> {
            RocksInMemory rocks = database.keep(new RocksInMemory());
            LogStore logs = database.keep(rocks.openLogs());
            database.add(embedded(settings(1, addresses), 0), logs, database.keep(rocks.openData()), null);
        });
    }

    private static KeySpace start(EmbeddedDatabase database, Runnable addStores) {
        boolean started = false;
        try {
            addStores.run();
            KeySpace keySpace = database.start();
            started = true;
            return keySpace;
        } finally {
            if (!started) {
                database.close();
            }
        }
    }

    @Override
    public KeySpace openFile(
            Path path,
            int nodes,
            long regionSplitBytes,
            boolean mustExist,
            DirectoryGuests guests,
            int loginTimeoutSeconds)
            throws SQLException {
        SharedDirectory.AsHost asHost = () -> openOwnFile(path, nodes, regionSplitBytes, mustExist, guests);
        return guests == null ? asHost.open() : SharedDirectory.open(path, asHost, loginTimeoutSeconds);
    }

    private static KeySpace openOwnFile(
            Path path, int nodes, long regionSplitBytes, boolean mustExist, DirectoryGuests guests)
            throws SQLException {
        requireRocksDb();
        if (mustExist && !StoreDirectories.hold(path)) {
            throw new SQLException(
                    "There is no database in " + path + ", and IFEXISTS=TRUE does not create one: check the path.",
                    "90146",
                    90146);
        }
        try {
            StoppedDirectories.check(path);
            return openStores(path, StoreDirectories.of(path, nodes), regionSplitBytes, guests);
        } catch (StorageException e) {
            throw new SQLException(
                    e.getMessage(), e.kind() == StorageException.Kind.FULL ? "53100" : "08001", 90020, e);
        }
    }

    @Override
    public EmbeddedNode startNode(NodeConfig config) throws SQLException {
        requireRocksDb();
        return ApplicationNode.start(config);
    }

    /** An application that uses only mem: may exclude the large jar. */
    private static void requireRocksDb() throws SQLException {
        try {
            Class.forName("org.rocksdb.RocksDB", false, EmbeddedNodes.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new SQLException(
                    "A database in a directory needs RocksDB: add org.rocksdb:rocksdbjni to the application.",
                    "08001",
                    e);
        }
    }

    private static KeySpace openStores(
            Path path, List<Path> directories, long regionSplitBytes, DirectoryGuests guests) {
        List<String> addresses =
                directories.stream().map(each -> FILE_ADDRESS + each).toList();
        EmbeddedDatabase database = new EmbeddedDatabase("flotilla-" + path.getFileName(), path, addresses);
        return start(database, () -> {
            for (int i = 1; i <= directories.size(); i++) {
                DataDirectory directory = database.keep(DataDirectory.open(directories.get(i - 1)));
                if (i == 1 && guests != null) {
                    // Before the slow steps, so that the other processes know that their wait is not in vain.
                    database.serve(guests);
                }
                open(database, directory, embedded(settings(i, addresses), regionSplitBytes));
            }
        });
    }

    /** Opens one Store. If this fails, the other Stores may still be a majority. */
    private static void open(EmbeddedDatabase database, DataDirectory directory, StoreSettings settings) {
        database.checkIdentity(directory);
        try {
            LogStore logs = database.keep(new RocksLogStore(directory.logPath()));
            KvStore data = database.keep(DatabaseRepair.open(
                    directory.dataPath(),
                    new DataMemory(CACHE_BYTES, WRITE_BUFFER_BYTES)
                            .share(settings.nodeAddresses().size()),
                    directory::usableBytes,
                    RegionCopy::copy));
            database.add(
                    settings.withDisk(directory::usableBytes, directory.reserveBytes())
                            .withCapacityBytes(directory.capacityBytes()),
                    logs,
                    data,
                    directory);
        } catch (RuntimeException e) {
            if (directory.storeId() == 0) {
                // A new database needs all its Stores.
                throw e;
            }
            database.cannotOpen(settings.ownAddress(), e);
        }
    }

    private static StoreSettings settings(int nodeId, List<String> addresses) {
        return StoreSettings.of(nodeId, addresses, NodeTiming.OF_PROCESS.groups(), true);
    }

    /** Adds the sizes for Stores in the memory of an application. */
    public static StoreSettings inMemory(StoreSettings settings, long regionSplitBytes) {
        return embedded(settings, regionSplitBytes)
                .withPlacement(PlacementSettings.newBuilder()
                        .setRetentionMs(MEMORY_RETENTION_MS)
                        .build());
    }

    /** Adds the sizes for Stores that share the process of an application. */
    private static StoreSettings embedded(StoreSettings settings, long regionSplitBytes) {
        return settings.withSplits(SplitSettings.DEFAULT.withMaxBytes(regionSplitBytes))
                .withLogs(LogSettings.ofMemory(
                        MemoryBudget.logBytes() / settings.nodeAddresses().size()))
                .withBlocks(MemoryBudget.BLOCKS);
    }
}
