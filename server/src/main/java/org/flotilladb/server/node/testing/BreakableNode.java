package org.flotilladb.server.node.testing;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.flotilladb.driver.cluster.NodeStatusRows;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.server.node.ProcessStatus;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A Store with threads of its own, whose log and rows in memory outlast a stop, as a disk would. Thread-safe. */
final class BreakableNode {
    private static final Logger LOG = LoggerFactory.getLogger(BreakableNode.class);

    private final StoreSettings settings;
    private final BreakableNetwork network;
    private final LogStore logs = new MemoryLogStore(this::awaitDisk);
    private final KvStore data = new MemoryKvStore();
    private final Object disk = new Object();

    /** Guarded by {@link #disk}. */
    private long syncNs;

    private List<ThreadScheduler> threads = List.of();
    private volatile @Nullable Store store;

    BreakableNode(StoreSettings settings, BreakableNetwork network) {
        this.settings = settings;
        this.network = network;
    }

    String address() {
        return settings.ownAddress();
    }

    synchronized void start() {
        if (store != null) {
            return;
        }
        ThreadScheduler loop = new ThreadScheduler("flotilla-" + address(), 1);
        ThreadScheduler background = new ThreadScheduler("flotilla-" + address() + "-background", 1);
        ThreadScheduler syncs = new ThreadScheduler("flotilla-" + address() + "-sync", 1);
        threads = List.of(loop, background, syncs);
        Store started = new Store(
                settings.withBackground(background)
                        .withCommits(CommitSettings.syncedBy(
                                syncs, Runtime.getRuntime().availableProcessors())),
                new SystemClock(),
                loop,
                SeededRandom.fromSystem(),
                network.from(address()),
                logs,
                data,
                known -> {},
                cause -> LOG.error("The node {} has stopped", address(), cause));
        store = started;
        network.attach(address(), started);
        started.start();
    }

    /** The node hands over nothing, so the others learn of its end as they do after a crash. */
    synchronized void stop() {
        Store running = store;
        if (running != null) {
            store = null;
            network.detach(address());
            setSyncTime(0);
            running.closeAndWait();
            threads.forEach(ThreadScheduler::close);
        }
    }

    void setSyncTime(long durationNs) {
        synchronized (disk) {
            syncNs = durationNs;
            disk.notifyAll();
        }
    }

    private void awaitDisk() {
        long beganNs = System.nanoTime();
        synchronized (disk) {
            try {
                for (long leftNs = syncNs; leftNs > 0; leftNs = syncNs - (System.nanoTime() - beganNs)) {
                    TimeUnit.NANOSECONDS.timedWait(disk, leftNs);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    List<NodeCounter> status() {
        Store running = store;
        return running == null
                ? List.of(new NodeCounter(address(), "stopped", "the test has stopped it"))
                : NodeStatusRows.of(address(), ProcessStatus.of(running));
    }
}
