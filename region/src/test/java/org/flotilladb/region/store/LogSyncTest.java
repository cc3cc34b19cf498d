package org.flotilladb.region.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.raft.Entry;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The fsync of the log runs outside the loop. The test runs all tasks itself, on one thread. */
class LogSyncTest {
    private final Tasks tasks = new Tasks();
    private final Tasks syncs = new Tasks();
    private final Disk disk = new Disk();
    private Store store;
    private TransactionClient client;

    @Test
    void commitIsNeitherAnsweredNorVisibleBeforeItsFsync() {
        open(CommitSettings.syncedBy(syncs, 8));
        Transaction writer = client.begin(true);
        Transaction earlier = client.begin(false);
        result(earlier.get(bytes("other")));
        writer.put(bytes("a"), bytes("1"));
        CompletableFuture<Void> commit = writer.commit();
        tasks.runAll();
        assertFalse(commit.isDone());
        assertNull(result(earlier.get(bytes("a"))));

        syncs.runAll();
        result(commit);
        assertArrayEquals(bytes("1"), result(client.begin(true).get(bytes("a"))));
    }

    @Test
    void loopGrantsLocksDuringAnFsync() {
        open(CommitSettings.syncedBy(syncs, 8));
        CompletableFuture<Void> commit = write("a");
        assertNull(result(client.begin(true).lock(bytes("b"), 1000)));
        assertFalse(commit.isDone());
    }

    @Test
    void commitsThatArriveDuringAnFsyncShareTheNextOne() {
        open(CommitSettings.syncedBy(syncs, 8));
        long before = disk.syncCount();
        List<CompletableFuture<Void>> commits = List.of(write("a"), write("b"), write("c"), write("d"));
        syncs.runAll();
        commits.forEach(this::result);
        assertEquals(2, disk.syncCount() - before);
    }

    @Test
    void nextFsyncIsRequestedBeforeTheLastCommitsAreAnswered() {
        open(CommitSettings.syncedBy(syncs, 8));
        CompletableFuture<Integer> requested = write("a").thenApply(done -> syncs.ready.size());
        CompletableFuture<Void> second = write("b");
        syncs.ready.remove().run();
        assertEquals(1, result(requested));
        assertFalse(second.isDone());
    }

    @Test
    void busyStoreWithFewProcessorsSyncsInItsLoopUntilItIsIdle() {
        open(CommitSettings.syncedBy(syncs, 2));
        for (int round = 0; round < 20; round++) {
            List.of("a", "b", "c", "d", "e", "f").forEach(this::write);
            syncs.runAll();
            tasks.runAll();
        }
        result(write("g"));

        tasks.runTimers();
        tasks.runTimers();
        syncs.runAll();
        CompletableFuture<Void> commit = write("h");
        tasks.runAll();
        assertFalse(commit.isDone());
    }

    @Test
    void largeCommitSyncsOutsideTheLoopOfABusyStore() {
        open(CommitSettings.syncedByCallerOr(syncs, 2));
        for (int round = 0; round < 20; round++) {
            List.of("a", "b", "c", "d", "e", "f").forEach(this::write);
            syncs.runAll();
            tasks.runAll();
        }
        Transaction large = client.begin(true);
        for (int i = 0; i < 1000; i++) {
            large.put(bytes("k" + i), bytes("1"));
        }
        CompletableFuture<Void> commit = large.commit();
        tasks.runAll();
        assertFalse(commit.isDone());

        syncs.runAll();
        result(commit);
    }

    @Test
    void busyStoreSyncsOutsideItsLoopWhileTransactionsRequestLocks() {
        open(CommitSettings.syncedBy(syncs, 2));
        List<String> keys = List.of("a", "b", "c", "d", "e", "f");
        for (int round = 0; round < 20; round++) {
            for (String key : keys) {
                Transaction transaction = client.begin(true);
                assertNull(result(transaction.lock(bytes(key + round), 1000)));
                assertNull(result(transaction.lock(bytes(key + key + round), 1000)));
                transaction.put(bytes(key + round), bytes("1"));
                var unused = transaction.commit();
            }
            assertFalse(syncs.ready.isEmpty(), "the loop has run the fsync");
            syncs.runAll();
            tasks.runAll();
        }
    }

    @Test
    void singleCallerRunsItsOwnFsync() {
        open(CommitSettings.syncedByCallerOr(syncs, 2));
        long before = disk.syncCount();
        assertTrue(write("a").isDone());
        assertEquals(1, disk.syncCount() - before);
        assertTrue(syncs.ready.isEmpty());
    }

    @Test
    void loopWaitsForTheDiskWhenAnFsyncDoesNotEnd() {
        open(CommitSettings.syncedBy(syncs, 8));
        CompletableFuture<Void> commit = write("a");
        for (int tick = 0; tick < 10; tick++) {
            tasks.runTimers();
        }
        result(commit);
    }

    @Test
    void failedFsyncStopsTheStoreWithoutAcknowledgment() {
        open(CommitSettings.syncedBy(syncs, 8));
        CompletableFuture<Void> commit = write("a");
        disk.failure = new StorageException(StorageException.Kind.IO, "the disk has failed");
        syncs.runAll();
        tasks.runAll();
        assertSame(disk.failure, store.failure());
        assertTrue(!commit.isDone() || commit.isCompletedExceptionally());
    }

    @Test
    void closingStoreAnswersCommitsThatWaitForTheirFsync() {
        open(CommitSettings.syncedBy(syncs, 8));
        List<CompletableFuture<Void>> commits = List.of(write("a"), write("b"));
        store.close();
        commits.forEach(this::result);
    }

    @ParameterizedTest
    @CsvSource({
        "true, false, 0, true",
        "false, false, 0, false",
        "true, true, 0, false",
        "true, false, 100000000, false"
    })
    void threadOfPeersRunsTheFsyncOfAFollowerWithAFastDisk(
            boolean readsPeers, boolean leads, long lastSyncNs, boolean syncsAtOnce) {
        StoreSettings settings = EmbeddedStore.SETTINGS.withCommits(
                CommitSettings.syncedBy(syncs, 8).withPeerThread(() -> readsPeers));
        SyncTimes times = new SyncTimes(EmbeddedStore.ADDRESS);
        times.add(lastSyncNs);
        EventLoop loop = new EventLoop(tasks, true, () -> {}, failure -> {});
        LogSyncer syncer = new LogSyncer(
                new StoreResources(settings, new SystemClock(), null, disk, null, null, null), loop, times);
        loop.submit(() -> {
            syncer.writeDurably(disk.batch(), 1, true, leads);
            syncer.start(false);
        });
        assertEquals(syncsAtOnce ? 1 : 0, syncer.synced());
        syncs.runAll();
        assertEquals(1, syncer.synced());
    }

    private void open(CommitSettings commits) {
        Clock clock = new SystemClock();
        LocalTransport transport = new LocalTransport(null);
        store = new Store(
                EmbeddedStore.SETTINGS.withCommits(commits),
                clock,
                tasks,
                new SeededRandom(7),
                transport,
                disk,
                new MemoryKvStore(),
                known -> {},
                cause -> {});
        transport.register(EmbeddedStore.ADDRESS, store);
        store.start();
        client = new TransactionClient(
                ClientSettings.of(List.of(EmbeddedStore.ADDRESS)),
                new ClientEnvironment(clock, tasks, new SeededRandom(8), transport, store));
        CompletableFuture<Void> first = write("first");
        for (int round = 0; round < 100 && !first.isDone(); round++) {
            syncs.runAll();
            tasks.runTimers();
        }
        syncs.runAll();
        result(first);
        assertNotNull(result(client.begin(true).get(bytes("first"))));
    }

    private CompletableFuture<Void> write(String key) {
        Transaction transaction = client.begin(true);
        transaction.put(bytes(key), bytes("1"));
        return transaction.commit();
    }

    private <T> T result(CompletableFuture<T> future) {
        tasks.runAll();
        assertTrue(future.isDone(), "the request has no response");
        return future.join();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static final class Tasks implements Scheduler {
        private final ArrayDeque<Runnable> ready = new ArrayDeque<>();
        private final ArrayDeque<Runnable> timers = new ArrayDeque<>();

        @Override
        public void execute(Runnable task) {
            ready.add(task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            timers.add(task);
            return () -> timers.remove(task);
        }

        void runAll() {
            while (!ready.isEmpty()) {
                ready.remove().run();
            }
        }

        void runTimers() {
            ready.addAll(timers);
            timers.clear();
            runAll();
        }
    }

    private static final class Disk implements LogStore {
        private final LogStore logs = new MemoryLogStore();
        private StorageException failure;

        @Override
        public void write(LogBatch batch, boolean sync) {
            if (sync && failure != null) {
                throw failure;
            }
            logs.write(batch, sync);
        }

        @Override
        public List<Long> groups() {
            return logs.groups();
        }

        @Override
        public GroupState load(long groupId) {
            return logs.load(groupId);
        }

        @Override
        public List<Entry> entries(long groupId, long low, long highExclusive, long maxSizeBytes) {
            return logs.entries(groupId, low, highExclusive, maxSizeBytes);
        }

        @Override
        public long sizeBytes(long groupId, long low, long highExclusive) {
            return logs.sizeBytes(groupId, low, highExclusive);
        }

        @Override
        public LogBatch batch() {
            return logs.batch();
        }

        @Override
        public boolean giveRoomBack() {
            return false;
        }

        @Override
        public long syncCount() {
            return logs.syncCount();
        }

        @Override
        public void close() {}
    }
}
