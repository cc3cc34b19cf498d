package org.flotilladb.region.storage.rocksdb;

import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.MS;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.ROWS;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.bytes;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.copy;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.files;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.flip;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.key;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.rows;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.value;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.region.client.routing.AdminClient;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.CheckSettings;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Real files with a changed byte. Reads of their rows fail or are served by another replica, and never return wrong
 * data.
 */
@Tag("heavy")
class DamagedFilesTest {
    @TempDir
    Path directory;

    private Path data(int node) {
        return StoresOnDisk.data(directory, node);
    }

    private void fill(int nodes) {
        StoresOnDisk.fill(directory, nodes);
    }

    @Test
    void onlyReplicaWithDamagedRowRejectsReadWithReason() throws IOException {
        fill(1);
        flip(files(data(1), ".sst").get(0), 0.4);
        StoresOnDisk life = new StoresOnDisk(directory, 1);
        assertTrue(life.refused() > 0, "the flipped byte was in no row that was read");
        assertTrue(
                life.stores.get(0).failure() instanceof StorageException lost
                        && lost.kind() == StorageException.Kind.DAMAGED_ROWS
                        && lost.getMessage().contains("restore this directory"),
                () -> "" + life.stores.get(0).failure());
        life.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void otherReplicaServesDamagedRow(int node) throws IOException {
        fill(3);
        for (double share = 0.1; share < 0.8; share += 0.2) {
            flip(files(data(node), ".sst").get(0), share);
        }
        StoresOnDisk life = new StoresOnDisk(directory, 3);
        assertEquals(0, life.refused());
        // Followers detect the damage themselves.
        life.run(60_000);
        assertEquals(0, life.refused());
        assertFalse(life.usesOriginalReplica(node), "the damage was not noticed");
        life.close();
    }

    @Test
    void snapshotContainsNoDamagedBlocks() throws IOException {
        fill(4);
        // Replicas are not compared here, so the damage is detected when the snapshot is sent.
        StoresOnDisk before = new StoresOnDisk(directory, 4, CheckSettings.ON_DEMAND);
        before.await("the Region is led", () -> before.leader() != 0);
        int damaged = before.leader();
        before.close();
        // Not one of the first rows, which a new leader reads.
        flip(files(data(damaged), ".sst").get(0), 0.7);
        StoresOnDisk life = new StoresOnDisk(directory, 4, CheckSettings.ON_DEMAND);
        life.await("the Region is led", () -> life.leader() != 0);
        AdminClient steering = life.client.placement().steering();
        life.await("the damaged replica leads", () -> {
            // The Placement Driver does not know the location of the Region until it receives a heartbeat.
            life.ended(steering.moveLeader(1, life.stores.get(damaged - 1).storeId()));
            return life.leader() == damaged;
        });
        assertTrue(life.usesOriginalReplica(damaged), "the damage was detected before the snapshot");
        int free = node(life, false, damaged);
        int follower = node(life, true, damaged);
        life.ended(steering.movePeer(
                        1,
                        life.stores.get(follower - 1).storeId(),
                        life.stores.get(free - 1).storeId()))
                .join();
        life.await("the damaged replica is quarantined", () -> !life.usesOriginalReplica(damaged));
        life.await("another one has sent it all", () -> life.leader() != damaged && life.isCaughtUp(free));
        assertEquals(
                rows(life.stores.get(life.leader() - 1).data()),
                rows(life.stores.get(free - 1).data()));
        assertEquals(0, life.refused());
        life.close();
    }

    private static int node(StoresOnDisk life, boolean withPeer, int other) {
        return IntStream.rangeClosed(1, 4)
                .filter(node -> node != other && withPeer == (life.peer(node) != null))
                .findFirst()
                .orElseThrow();
    }

    /** RocksDB rejects writes until it is opened again. It has no option to skip the damaged rows. */
    @Test
    @Timeout(300)
    void compactionOfDamagedBlockStopsWrites() throws IOException {
        int files = 4;
        for (int file = 0; file < files - 1; file++) {
            writeEachNth(file, files);
        }
        // The last writes are flushed to a file when the database is opened again.
        new RocksKvStore(data(1), DataMemory.ofCache(1 << 20)).close();
        flip(files(data(1), ".sst").get(0), 0.4);
        writeEachNth(files - 1, files);
        for (int opened = 0; opened < 2; opened++) {
            StorageException failure = failureOfCompaction();
            assertEquals(StorageException.Kind.CORRUPT, failure.kind(), failure.getMessage());
            assertTrue(failure.getMessage().contains("the readable rows are then available"), failure.getMessage());
        }
        int lost = 0;
        try (RocksKvStore again = new RocksKvStore(data(1), DataMemory.ofCache(1 << 20))) {
            for (int row = 0; row < ROWS; row++) {
                try {
                    assertArrayEquals(value(row), again.get(KvStore.Family.WRITE, key(row)));
                } catch (StorageException e) {
                    assertEquals(StorageException.Kind.DAMAGED_ROWS, e.kind(), e.getMessage());
                    lost++;
                }
            }
        }
        assertTrue(lost > 0 && lost < ROWS / files, lost + " rows are lost");
    }

    /** The compaction runs in a thread of the database, and the next write fails. */
    private StorageException failureOfCompaction() {
        try (RocksKvStore compacting = new RocksKvStore(data(1), DataMemory.ofCache(1 << 20))) {
            while (true) {
                KvStore.KvBatch batch = compacting.batch();
                batch.put(KvStore.Family.META, bytes("m"), bytes("m"));
                compacting.write(batch);
                LockSupport.parkNanos(MS);
            }
        } catch (StorageException e) {
            return e;
        }
    }

    private void writeEachNth(int first, int step) {
        try (RocksKvStore data = new RocksKvStore(data(1), DataMemory.ofCache(1 << 20))) {
            KvStore.KvBatch batch = data.batch();
            for (int row = first; row < ROWS; row += step) {
                batch.put(KvStore.Family.WRITE, key(row), value(row));
            }
            data.write(batch);
            data.sync();
        }
    }

    @Test
    @Timeout(300)
    void clusterContinuesWithoutNodeWithFailedCompaction() throws IOException {
        for (int i = 0; i < 3; i++) {
            fill(3);
        }
        StoresOnDisk last = new StoresOnDisk(directory, 3);
        last.write();
        last.close();
        for (double share = 0.1; share < 0.8; share += 0.2) {
            flip(files(data(1), ".sst").get(0), share);
        }
        // Opening the database flushes the last writes to another file, and then there are enough files for a
        // compaction.
        StoresOnDisk life = new StoresOnDisk(directory, 3, CheckSettings.ON_DEMAND);
        Store damaged = life.stores.get(0);
        while (damaged.failure() == null && !Thread.currentThread().isInterrupted()) {
            // The Placement Driver periodically writes timestamps, and the compaction runs in its own thread.
            life.run(100);
            LockSupport.parkNanos(MS);
        }
        assertTrue(
                damaged.failure() instanceof StorageException stopped
                        && stopped.kind() == StorageException.Kind.CORRUPT
                        && stopped.getMessage().contains("the readable rows are then available"),
                () -> "" + damaged.failure());
        life.write();
        assertEquals(0, life.refused());
        life.close();
    }

    @Test
    void leaderThatFindsDamageWhileMeasuringIsReplaced() throws IOException {
        fill(3);
        int leader = 1;
        flip(files(data(leader), ".sst").get(0), 0.02);
        StoresOnDisk life = new StoresOnDisk(directory, 3, CheckSettings.ON_DEMAND);
        life.await("the damage is found", () -> {
            life.moveLeaderTo(leader);
            return !life.usesOriginalReplica(leader);
        });
        assertNull(life.stores.get(leader - 1).failure(), "other nodes have the lost rows, so the Store continues");
        assertEquals(0, life.refused());
        life.close();
    }

    @Test
    void changedByteInTableFileNeverChangesReads() throws IOException {
        fill(1);
        Path file = files(data(1), ".sst").get(0);
        byte[] whole = Files.readAllBytes(file);
        int refused = 0;
        for (int i = 0; i < 20; i++) {
            Files.write(file, whole);
            flip(file, i / 20.0);
            try (RocksKvStore data = new RocksKvStore(data(1), DataMemory.ofCache(1 << 20))) {
                refused += readsAll(data) ? 0 : 1;
            } catch (StorageException e) {
                // The database cannot be opened at all.
                refused++;
                assertEquals(StorageException.Kind.CORRUPT, e.kind(), e.getMessage());
            }
        }
        assertTrue(refused > 10, "only " + refused + " of 20 changes were noticed");
    }

    /** Whether all rows exist. Reads of missing ones must fail. */
    private static boolean readsAll(KvStore data) {
        int rows = 0;
        try (KvStore.KvSnapshot view = data.snapshot();
                KvStore.KvCursor cursor = view.cursor(KvStore.Family.WRITE, new byte[0], null)) {
            for (boolean more = cursor.seek(new byte[0]); more; more = cursor.next()) {
                rows++;
            }
        } catch (StorageException e) {
            assertEquals(StorageException.Kind.DAMAGED_ROWS, e.kind(), e.getMessage());
            return false;
        }
        assertEquals(ROWS, rows);
        return true;
    }

    /** No synced entry may disappear without an error. */
    @Test
    void logWithChangedSyncedByteIsRejected() throws IOException {
        Path log = directory.resolve("log");
        RocksLogStore store = new RocksLogStore(log);
        for (long index = 1; index <= 50; index++) {
            LogBatch batch = store.batch();
            batch.append(3, List.of(new Entry(EntryType.NORMAL, 1, index, new byte[200])));
            store.write(batch, true);
        }
        long last = store.load(3).lastIndex();
        store.close();
        Path file = files(log, ".log").get(0);
        byte[] whole = Files.readAllBytes(file);
        int used = 50 * 200;
        int noticed = 0;
        Path kept = directory.resolve("kept");
        copy(directory, kept);
        for (int at = 100; at < used; at += used / 10) {
            Path copy = directory.resolve("copy-" + at);
            copy(kept, copy);
            byte[] changed = whole.clone();
            changed[at] ^= 1;
            Files.write(copy.resolve("log").resolve(file.getFileName()), changed);
            try {
                RocksLogStore again = new RocksLogStore(copy.resolve("log"));
                assertEquals(last, again.load(3).lastIndex());
                assertEquals(50, again.entries(3, 1, 51, Long.MAX_VALUE).size());
                again.close();
            } catch (StorageException e) {
                noticed++;
                assertTrue(
                        e.kind() == StorageException.Kind.REFUSED || e.kind() == StorageException.Kind.CORRUPT,
                        e.getMessage());
            }
        }
        assertTrue(noticed > 5, "only " + noticed + " changes were noticed");
    }
}
