package org.flotilladb.region.store;

import java.nio.file.Path;
import java.util.List;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.storage.rocksdb.DataMemory;
import org.flotilladb.region.storage.rocksdb.RocksKvStore;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.flotilladb.region.store.common.StoreSettings;

/** An embedded database for tests: one Store and a client in the test process. */
final class EmbeddedStore implements AutoCloseable {
    static final String ADDRESS = "local:1";
    static final StoreSettings SETTINGS = StoreSettings.of(1, List.of(ADDRESS), GroupSettings.DEFAULT, true);

    final ThreadScheduler scheduler = new ThreadScheduler("test", 1);
    final LocalTransport transport = new LocalTransport(null);
    final LogStore logs;
    final KvStore data;
    final Store store;
    final TransactionClient client;

    private EmbeddedStore(LogStore logs, KvStore data, StoreSettings settings) {
        this.logs = logs;
        this.data = data;
        SystemClock clock = new SystemClock();
        store = new Store(
                settings, clock, scheduler, new SeededRandom(7), transport, logs, data, init -> {}, cause -> {});
        transport.register(settings.ownAddress(), store);
        store.start();
        client = new TransactionClient(
                ClientSettings.of(List.of(settings.ownAddress())),
                new ClientEnvironment(clock, scheduler, new SeededRandom(8), transport, store));
    }

    static EmbeddedStore open(String kind, Path directory) {
        return open(kind, directory, SETTINGS);
    }

    /** @param kind {@code memory} or {@code rocksdb} */
    static EmbeddedStore open(String kind, Path directory, StoreSettings settings) {
        return kind.equals("memory")
                ? new EmbeddedStore(new MemoryLogStore(), new MemoryKvStore(), settings)
                : new EmbeddedStore(
                        new RocksLogStore(directory.resolve("log")),
                        new RocksKvStore(directory.resolve("data"), DataMemory.ofCache(8 << 20)),
                        settings);
    }

    @Override
    public void close() {
        store.closeAndWait();
        scheduler.close();
        logs.close();
        data.close();
    }
}
