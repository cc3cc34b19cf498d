package org.flotilladb.region.storage.rocksdb;

import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.MS;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.ROWS;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.files;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.flip;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.key;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.rows;
import static org.flotilladb.region.storage.rocksdb.StoresOnDisk.value;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.CheckSettings;
import org.flotilladb.region.store.common.PeerView;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real files of which some are damaged, until the Store is repaired. */
@Timeout(300)
@Tag("heavy")
class RepairedStoresTest {
    private static final byte[] NOTE = "note".getBytes(StandardCharsets.UTF_8);

    @TempDir
    Path directory;

    private static boolean isWhole(StoresOnDisk life, int node) {
        return life.stores.get(node - 1).corruptRegions().isEmpty()
                && life.peer(node) != null
                && life.peer(node).peerId() != node
                && life.isCaughtUp(node);
    }

    @Test
    void replicaIsRebuiltOnStoreWithDamagedFile() throws IOException {
        StoresOnDisk.fill(directory, 3);
        for (double share = 0.1; share < 0.8; share += 0.2) {
            flip(files(StoresOnDisk.data(directory, 2), ".sst").get(0), share);
        }
        StoresOnDisk life = new StoresOnDisk(directory, 3);
        Store damaged = life.stores.get(1);
        life.await("the replica is rebuilt", () -> damaged.failure() != null || isWhole(life, 2));
        assertNull(damaged.failure());
        assertEquals(rows(life.stores.get(life.leader() - 1).data()), rows(damaged.data()));
        assertEquals(0, life.refused());
        // The old file is no longer used and is deleted.
        long peer = life.peer(2).peerId();
        life.run(30_000);
        life.write();
        assertNull(damaged.failure());
        assertEquals(peer, life.peer(2).peerId());
        life.close();
        StoresOnDisk again = new StoresOnDisk(directory, 3);
        assertFalse(DatabaseRepair.isNoted(StoresOnDisk.data(directory, 2)));
        again.await("all replicas are caught up", () -> again.isCaughtUp(2));
        assertEquals(peer, again.peer(2).peerId());
        assertEquals(0, again.refused());
        again.close();
    }

    /** Three nodes. The compaction of the first one has found damage among the first rows and stopped the Store. */
    private StoresOnDisk stopFirst() throws IOException {
        StoresOnDisk first = new StoresOnDisk(directory, 3);
        first.write();
        first.ended(first.client.split(key(ROWS / 2))).join();
        first.close();
        for (int i = 0; i < 3; i++) {
            StoresOnDisk more = new StoresOnDisk(directory, 3, CheckSettings.ON_DEMAND);
            more.write();
            more.close();
        }
        flip(files(StoresOnDisk.data(directory, 1), ".sst").get(0), 0.2);
        StoresOnDisk life = new StoresOnDisk(directory, 3, CheckSettings.ON_DEMAND);
        while (life.stores.get(0).failure() == null) {
            life.run(100);
            LockSupport.parkNanos(MS);
        }
        return life;
    }

    private static PeerView peer(StoresOnDisk life, byte[] key) {
        return life.stores.get(0).peers().stream()
                .filter(peer -> peer.region() != null && contains(peer, key))
                .findAny()
                .orElse(null);
    }

    private static boolean contains(PeerView peer, byte[] key) {
        byte[] start = peer.region().getStart().toByteArray();
        byte[] end = peer.region().getEnd().toByteArray();
        return Arrays.compareUnsigned(start, key) <= 0 && (end.length == 0 || Arrays.compareUnsigned(key, end) < 0);
    }

    @Test
    void storeWithFailedCompactionKeepsReadableRowsAndReceivesOthers() throws IOException {
        StoresOnDisk stopped = stopFirst();
        long whole = peer(stopped, key(ROWS - 1)).peerId();
        assertTrue(DatabaseRepair.isNoted(StoresOnDisk.data(directory, 1)));
        stopped.write();
        stopped.close();

        StoresOnDisk unrepaired = new StoresOnDisk(directory, 3, CheckSettings.ON_DEMAND);
        assertTrue(DatabaseRepair.isNoted(StoresOnDisk.data(directory, 1)), "no other replica is known to be sound");
        unrepaired.await("the damage is found", unrepaired.stores.get(0)::hasDamage);
        unrepaired.await(
                "the replica is removed", () -> !unrepaired.stores.get(0).hasDamage());
        // The time after which a node restarts.
        unrepaired.run(5000);
        assertNull(peer(unrepaired, key(0)));
        unrepaired.close();

        StoresOnDisk life = new StoresOnDisk(directory, 3);
        assertFalse(DatabaseRepair.isNoted(StoresOnDisk.data(directory, 1)));
        Store healed = life.stores.get(0);
        life.await("the damaged Region is rebuilt", () -> healed.failure() != null || isWhole(life, 1));
        assertNull(healed.failure());
        assertEquals(whole, peer(life, key(ROWS - 1)).peerId(), "a Region that could be read was not kept");
        life.await(
                "all replicas are caught up",
                () -> rows(healed.data()).equals(rows(life.stores.get(1).data())));
        life.write();
        assertEquals(0, life.refused());
        life.close();
    }

    @Test
    void storesThatAllMisreadTheirFilesLoseNothing() throws IOException {
        StoresOnDisk.fill(directory, 3);
        List<Path> misread = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            misread.add(files(StoresOnDisk.data(directory, node), ".sst").get(0));
            flip(misread.getLast(), 0.4);
        }
        for (int start = 0; start < 3; start++) {
            StoresOnDisk life = new StoresOnDisk(directory, 3);
            life.run(60_000);
            life.stores.forEach(store -> assertTrue(store.hasDamage()));
            life.close();
        }
        for (Path file : misread) {
            flip(file, 0.4);
        }
        StoresOnDisk sound = new StoresOnDisk(directory, 3);
        assertEquals(0, sound.refused());
        for (int node = 1; node <= 3; node++) {
            assertTrue(sound.usesOriginalReplica(node));
            assertFalse(DatabaseRepair.isNoted(StoresOnDisk.data(directory, node)));
        }
        sound.close();
    }

    // ---- one database ----------------------------------------------------------------------------------------------

    /** A database whose compaction has found damage. */
    private Path damagedDatabase() throws IOException {
        Path data = StoresOnDisk.data(directory, 1);
        for (int i = 0; i < 4; i++) {
            try (RocksKvStore store = new RocksKvStore(data, DataMemory.ofCache(1 << 20))) {
                KvBatch batch = store.batch();
                for (int row = i; row < ROWS; row += 4) {
                    batch.put(Family.WRITE, key(row), value(row));
                }
                if (i == 3) {
                    // The compaction below may fail before its first write.
                    batch.put(Family.META, NOTE, NOTE);
                }
                store.write(batch);
            }
            if (i == 2) {
                new RocksKvStore(data, DataMemory.ofCache(1 << 20)).close();
                flip(files(data, ".sst").get(0), 0.4);
            }
        }
        try (RocksKvStore compacting = new RocksKvStore(data, DataMemory.ofCache(1 << 20))) {
            assertThrows(StorageException.class, () -> {
                while (true) {
                    write(compacting);
                    LockSupport.parkNanos(MS);
                }
            });
        }
        assertTrue(DatabaseRepair.isNoted(data));
        return data;
    }

    private static void write(KvStore store) {
        KvBatch batch = store.batch();
        batch.put(Family.META, NOTE, NOTE);
        store.write(batch);
        store.sync();
    }

    private static void copyReadable(KvReader from, KvStore to) {
        KvBatch batch = to.batch();
        for (int row = 0; row < ROWS; row++) {
            try {
                batch.put(Family.WRITE, key(row), from.get(Family.WRITE, key(row)));
            } catch (StorageException e) {
                assertEquals(StorageException.Kind.DAMAGED_ROWS, e.kind(), e.getMessage());
            }
        }
        to.write(batch);
    }

    private static int readable(KvReader store) {
        int found = 0;
        for (int row = 0; row < ROWS; row++) {
            try {
                byte[] value = store.get(Family.WRITE, key(row));
                if (value != null) {
                    assertArrayEquals(value(row), value);
                    found++;
                }
            } catch (StorageException e) {
                assertEquals(StorageException.Kind.DAMAGED_ROWS, e.kind(), e.getMessage());
            }
        }
        return found;
    }

    @Test
    void repairWaitsForFreeSpace() throws IOException {
        Path data = damagedDatabase();
        int found;
        try (KvStore store =
                DatabaseRepair.open(data, DataMemory.ofCache(1 << 20), () -> 1000, RepairedStoresTest::copyReadable)) {
            found = readable(store);
            assertTrue(found > ROWS / 2 && found < ROWS, found + " rows");
            for (int i = 0; i < 200; i++) {
                // A compaction would fail to read these rows.
                write(store);
                LockSupport.parkNanos(MS);
            }
        }
        assertTrue(DatabaseRepair.isNoted(data));
        try (KvStore store = DatabaseRepair.open(
                data, DataMemory.ofCache(1 << 20), () -> Long.MAX_VALUE, RepairedStoresTest::copyReadable)) {
            assertFalse(DatabaseRepair.isNoted(data));
            assertEquals(found, readable(store));
            assertNull(store.get(Family.META, NOTE), "this is not the copy");
        }
    }

    @Test
    void failedRepairIsRepeatedAtNextStart() throws IOException {
        Path data = damagedDatabase();
        try (KvStore store =
                DatabaseRepair.open(data, DataMemory.ofCache(1 << 20), () -> Long.MAX_VALUE, (from, to) -> {
                    copyReadable(from, to);
                    throw new StorageException(StorageException.Kind.DAMAGED_ROWS, "no other node has these rows");
                })) {
            assertTrue(readable(store) > ROWS / 2);
            write(store);
        }
        assertTrue(DatabaseRepair.isNoted(data));
        assertFalse(Files.exists(data.resolveSibling("data.copying")));
        // Another node has the rows now.
        try (KvStore store = DatabaseRepair.open(
                data, DataMemory.ofCache(1 << 20), () -> Long.MAX_VALUE, RepairedStoresTest::copyReadable)) {
            assertFalse(DatabaseRepair.isNoted(data));
            assertTrue(readable(store) > ROWS / 2);
        }
    }

    private static final class Crash extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    @Test
    void crashDuringRepairLeavesOldOrNewDatabase() throws IOException {
        Path data = damagedDatabase();
        Path state = directory.resolve("state");
        // During the copy: the files are in the state that a crash leaves.
        assertThrows(
                Crash.class,
                () -> DatabaseRepair.open(data, DataMemory.ofCache(1 << 20), () -> Long.MAX_VALUE, (from, to) -> {
                    write(to);
                    from.get(Family.META, NOTE);
                    StoresOnDisk.copy(data.getParent(), state);
                    throw new Crash();
                }));
        Path old = state.resolve("data");
        assertTrue(Files.exists(state.resolve("data.copying")));
        int found;
        try (KvStore store =
                DatabaseRepair.open(old, DataMemory.ofCache(1 << 20), () -> 0, RepairedStoresTest::copyReadable)) {
            found = readable(store);
            assertArrayEquals(NOTE, store.get(Family.META, NOTE));
        }
        // After the copy is complete and a part of the old database is deleted.
        DatabaseRepair.open(old, DataMemory.ofCache(1 << 20), () -> Long.MAX_VALUE, RepairedStoresTest::copyReadable)
                .close();
        Files.move(old, state.resolve("data.copied"));
        StoresOnDisk.copy(data, old);
        Files.delete(old.resolve("CURRENT"));
        assertNotEquals(0, files(old, ".sst").size());
        try (KvStore store = DatabaseRepair.open(old, DataMemory.ofCache(1 << 20), () -> Long.MAX_VALUE, (from, to) -> {
            throw new AssertionError("copied twice");
        })) {
            assertEquals(found, readable(store));
            assertNull(store.get(Family.META, NOTE));
        }
        assertFalse(Files.exists(state.resolve("data.copied")));
    }
}
