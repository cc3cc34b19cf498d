package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.ToLongBiFunction;
import java.util.stream.IntStream;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.storage.rocksdb.GarbageRanges.Garbage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksCompactorTest {
    private static final int ROWS = 64;
    private static final int ROW_BYTES = 64 << 10;

    @TempDir
    private Path folder;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }

    private KvStore filledStore() {
        KvStore store = new RocksKvStore(folder.resolve("data"), DataMemory.ofCache(8 << 20));
        KvBatch batch = store.batch();
        byte[] value = new byte[ROW_BYTES];
        new Random(1).nextBytes(value);
        for (int i = 0; i < ROWS; i++) {
            batch.put(Family.DEFAULT, key(i), value);
        }
        store.write(batch);
        assertTrue(compact(store, true));
        assertTrue(sizeBytes() > ROWS * ROW_BYTES);
        return store;
    }

    private static boolean compact(KvStore store, boolean all) {
        boolean planned = store.compactor().plan(all);
        while (store.compactor().compactPart()) {
            // Each call does a part.
        }
        return planned;
    }

    private long sizeBytes() {
        return Arrays.stream(folder.resolve("data").toFile().listFiles())
                .mapToLong(File::length)
                .sum();
    }

    @Test
    void deletedRangeReturnsItsSpaceAfterOlderSnapshotsHaveClosed() {
        try (KvStore store = filledStore()) {
            try (KvSnapshot older = store.snapshot()) {
                KvBatch batch = store.batch();
                batch.deleteRange(Family.WRITE, key(1), key(ROWS));
                batch.deleteRange(Family.DEFAULT, key(1), key(ROWS));
                store.write(batch);
                assertFalse(compact(store, false));
                assertEquals(ROW_BYTES, older.get(Family.DEFAULT, key(1)).length);
            }
            assertTrue(store.compactor().hasGarbage());
            assertTrue(compact(store, false));
            assertTrue(sizeBytes() < ROWS * ROW_BYTES / 4);
            assertEquals(ROW_BYTES, store.get(Family.DEFAULT, key(0)).length);
            assertFalse(store.compactor().hasGarbage());
        }
    }

    @Test
    void readsOfSingleKeysKeepReplacedFilesOnlyUntilTheNextTick() {
        try (KvStore store = filledStore()) {
            KvBatch batch = store.batch();
            for (int i = 0; i < ROWS; i++) {
                batch.put(Family.WRITE, key(i), store.get(Family.DEFAULT, key(i)));
            }
            store.write(batch);
            assertTrue(compact(store, true));
            long beforeBytes = sizeBytes();
            try (KvSnapshot snapshot = store.snapshot()) {
                for (int i = 0; i < ROWS; i++) {
                    assertEquals(
                            ROW_BYTES,
                            snapshot.first(Family.WRITE, key(i), key(i + 1)).value().length);
                }
            }
            assertTrue(compact(store, true));
            assertTrue(sizeBytes() > beforeBytes + ROWS * ROW_BYTES / 2);
            store.tick();
            assertTrue(sizeBytes() < beforeBytes + ROWS * ROW_BYTES / 2);
        }
    }

    @Test
    void pauseOfTheWritesFreesTheirBuffersAndTheirLog() {
        try (KvStore store = new RocksKvStore(folder.resolve("data"), DataMemory.ofCache(8 << 20))) {
            for (int tick = 0; tick < 200; tick++) {
                KvBatch batch = store.batch();
                batch.put(Family.WRITE, key(tick), new byte[ROW_BYTES]);
                store.write(batch);
                store.tick();
                assertFalse(store.compactor().hasGarbage());
            }
            assertTrue(store.nativeMemory().writeBufferBytes() > 200 * ROW_BYTES);
            IntStream.range(0, 100).forEach(tick -> store.tick());
            assertTrue(store.compactor().hasGarbage());
            assertTrue(compact(store, false));
            assertTrue(store.nativeMemory().writeBufferBytes() < 50 * ROW_BYTES);
            assertEquals(ROW_BYTES, store.get(Family.WRITE, key(199)).length);
            IntStream.range(0, 200).forEach(tick -> store.tick());
            assertFalse(store.compactor().hasGarbage());
        }
        assertTrue(sizeBytes() < 50 * ROW_BYTES);
    }

    @Test
    void onlyRangesWithMuchGarbageAreWorthCompaction() {
        GarbageRanges ranges = new GarbageRanges();
        // Each key has a megabyte.
        ToLongBiFunction<byte[], byte[]> stored = (first, last) ->
                (ByteBuffer.wrap(last).getInt() - ByteBuffer.wrap(first).getInt() + 1L) << 20;
        for (int i = 0; i < 3000; i++) {
            ranges.add(new Garbage(key(i), key(i), 1 << 20));
        }
        assertEquals(
                List.of(3000L << 20),
                ranges.takeWorthwhile(stored, 0).stream()
                        .map(Garbage::sizeBytes)
                        .toList());
        ranges.add(new Garbage(key(0), key(999), 10 << 20));
        ranges.add(new Garbage(key(5000), key(5000), 1 << 20));
        assertEquals(List.of(), ranges.takeWorthwhile(stored, 0));
        ranges.add(new Garbage(key(5001), key(5001), 1 << 20));
        assertEquals(1, ranges.takeWorthwhile(stored, 0).size(), "small ranges add up");
    }
}
