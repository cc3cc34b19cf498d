package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReusedIteratorTest {
    private static final int KEYS = 20_000;

    @TempDir
    private Path folder;

    /** Some keys are longer than the bound of a reused iterator. */
    private static byte[] key(int number) {
        return ByteBuffer.allocate(4 + (number % 50 == 0 ? 300 : number % 7))
                .putInt(number)
                .array();
    }

    @Test
    void eachReadOfASnapshotHasItsOwnBound() {
        Random random = new Random(1);
        NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        try (KvStore store = new RocksKvStore(folder.resolve("data"), DataMemory.ofCache(8 << 20))) {
            for (int round = 0; round < 4; round++) {
                change(store, rows, random);
                if (round % 2 == 0) {
                    store.compactor().plan(true);
                    while (store.compactor().compactPart()) {
                        // Each call does a part.
                    }
                }
                NavigableMap<byte[], byte[]> seen = new TreeMap<>(rows);
                try (KvSnapshot snapshot = store.snapshot()) {
                    compare(snapshot, seen, new Random(round));
                    change(store, rows, random);
                    store.tick();
                    IntStream.range(0, 4).parallel().forEach(seed -> compare(snapshot, seen, new Random(seed)));
                }
            }
        }
    }

    @Test
    void snapshotHasItsLocksWhileTheirFamilyEmptiesAndFills() {
        Random random = new Random(Long.getLong("flotilla.seed", 1));
        byte[] key = key(1);
        ArrayDeque<Map.Entry<KvSnapshot, Boolean>> open = new ArrayDeque<>();
        try (KvStore store = new RocksKvStore(folder.resolve("data"), DataMemory.ofCache(8 << 20))) {
            boolean isLocked = false;
            for (int step = 0; step < 3000; step++) {
                KvBatch batch = store.batch();
                switch (random.nextInt(40)) {
                    case 0, 1 -> {
                        batch.put(Family.LOCK, key, key);
                        isLocked = true;
                    }
                    case 2, 3, 4, 5 -> {
                        batch.delete(Family.LOCK, key);
                        isLocked = false;
                    }
                    case 6 -> {
                        byte[] file = store.fileOf(Family.LOCK, rows -> rows.accept(key, key));
                        store.stage("locks", Map.of(Family.LOCK, ByteBuffer.wrap(file)));
                        batch.ingest("locks");
                        isLocked = true;
                    }
                    default -> IntStream.range(0, random.nextInt(30)).forEach(tick -> store.tick());
                }
                store.write(batch);
                open.add(Map.entry(store.snapshot(), isLocked));
                for (Map.Entry<KvSnapshot, Boolean> each : open) {
                    assertEquals(each.getValue(), each.getKey().get(Family.LOCK, key) != null, "step " + step);
                    assertEquals(each.getValue(), each.getKey().first(Family.LOCK, key(0), key(2)) != null);
                }
                if (open.size() > 3) {
                    open.remove().getKey().close();
                }
            }
            open.forEach(each -> each.getKey().close());
        }
    }

    private static void change(KvStore store, NavigableMap<byte[], byte[]> rows, Random random) {
        KvBatch batch = store.batch();
        for (int i = 0; i < KEYS / 4; i++) {
            int number = random.nextInt(KEYS);
            if (i % 500 == 0) {
                batch.deleteRange(Family.WRITE, key(number), key(number + 200));
                rows.subMap(key(number), key(number + 200)).clear();
            } else if (i % 3 == 0) {
                batch.delete(Family.WRITE, key(number));
                rows.remove(key(number));
            } else {
                byte[] value = new byte[random.nextInt(400)];
                random.nextBytes(value);
                batch.put(Family.WRITE, key(number), value);
                rows.put(key(number), value);
            }
        }
        store.write(batch);
    }

    /** Mixes jumps with steps to near keys in both directions, for which RocksDB keeps its current block. */
    private static void compare(KvSnapshot snapshot, NavigableMap<byte[], byte[]> rows, Random random) {
        for (int i = 0, number = 0; i < 3000; i++) {
            number = i % 100 == 0 ? random.nextInt(KEYS) : Math.max(0, number + random.nextInt(16) - 4);
            byte[] upper = key(number + 1 + random.nextInt(i % 10 == 0 ? 400 : 3));
            Map.Entry<byte[], byte[]> expected =
                    rows.subMap(key(number), true, upper, false).firstEntry();
            Pair found = snapshot.first(Family.WRITE, key(number), upper);
            if (expected == null) {
                assertNull(found);
            } else {
                assertArrayEquals(expected.getKey(), found.key());
                assertArrayEquals(expected.getValue(), found.value());
            }
            try (KvCursor scan = snapshot.ascending(Family.WRITE, key(number), upper)) {
                boolean more = scan.seek(key(number));
                for (byte[] key : rows.subMap(key(number), upper).keySet()) {
                    assertArrayEquals(key, more ? scan.key() : null);
                    more = scan.next();
                }
                assertFalse(more);
            }
        }
    }
}
