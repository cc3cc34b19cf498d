package org.flotilladb.region.store.txn;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.ManualClock;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.junit.jupiter.api.Test;

class StoredLocksTest {
    private static final byte[] KEY = {1, 0};
    private static final byte[] OTHER_KEY = {2, 0};
    private static final byte[] SMALL = {7};
    private static final int SHARED_BYTES = 100_000;
    private static final byte[] LARGE = new byte[(int) LockMemory.OWN_BYTES + SHARED_BYTES * 2 / 3];
    private static final long MINUTE_NS = 60_000_000_000L;

    private final KvStore data = new MemoryKvStore();
    private final ManualClock clock = new ManualClock();
    private final LockMemory memory = new LockMemory(() -> SHARED_BYTES);
    private final StoredLocks locks = region(1);
    private final StoredLocks otherRegion = region(2);
    private int lookups;
    private RuntimeException cursorFailure;

    @Test
    void locksAreReadFromTheCopy() {
        write(locks, KEY, SMALL);
        assertArrayEquals(SMALL, locks.get(KEY));
        assertArrayEquals(KEY, locks.first(new byte[] {1}, null).key());
        assertNull(locks.first(new byte[] {1}, KEY));
        write(locks, KEY, null);
        assertNull(locks.get(KEY));
        assertEquals(0, lookups);
    }

    @Test
    void regionsShareTheMemoryForLargeCopies() {
        write(locks, KEY, LARGE);
        write(otherRegion, OTHER_KEY, LARGE);
        assertArrayEquals(LARGE, locks.get(KEY));
        assertEquals(0, lookups);
        assertArrayEquals(LARGE, otherRegion.get(OTHER_KEY));
        assertEquals(1, lookups);

        locks.drop();
        clock.advance(MINUTE_NS);
        assertArrayEquals(LARGE, otherRegion.get(OTHER_KEY));
        assertEquals(1, lookups);
    }

    @Test
    void adjacentLocksAreReadWithoutLookupsAndOthersAreSkipped() {
        List<byte[]> keys = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            keys.add(new byte[] {1, (byte) (2 * i)});
            write(locks, new byte[] {1, (byte) (2 * i + (i % 3 == 0 ? 1 : 0))}, new byte[] {(byte) i});
        }
        byte[][] values = locks.readAdjacent(keys);
        for (int i = 0; i < values.length; i++) {
            assertArrayEquals(i % 3 == 0 ? null : new byte[] {(byte) i}, values[i]);
        }
        assertEquals(0, lookups);
    }

    @Test
    void failedLoadLeavesNoCopy() {
        write(locks, KEY, SMALL);
        cursorFailure = new IllegalStateException("no cursor");
        assertThrows(IllegalStateException.class, () -> locks.get(KEY));
        assertArrayEquals(SMALL, locks.get(KEY));

        clock.advance(MINUTE_NS);
        cursorFailure = new StorageException(StorageException.Kind.DAMAGED_ROWS, "another lock is damaged");
        assertArrayEquals(SMALL, locks.get(KEY));
    }

    @Test
    void locksEqualThoseOfTheDataStoreAtEachStep() {
        Random random = new Random(20261229);
        for (int round = 0; round < 2000; round++) {
            KvBatch batch = data.batch();
            for (int changes = random.nextInt(4); changes > 0; changes--) {
                byte[] value = random.nextBoolean() ? null : new byte[random.nextInt(SHARED_BYTES / 2)];
                apply(locks, batch, new byte[] {1, (byte) random.nextInt(12)}, value);
                assertLikeDataStore(random);
            }
            data.write(batch);
            assertLikeDataStore(random);
            locks.visible();
            assertLikeDataStore(random);
            clock.advance(random.nextInt(300_000_000));
        }
    }

    private void assertLikeDataStore(Random random) {
        byte[] from = {1, (byte) random.nextInt(12)};
        byte[] end = {1, (byte) (from[1] + 1 + random.nextInt(3))};
        assertArrayEquals(data.get(Family.LOCK, from), locks.get(from));
        assertArrayEquals(keyOf(data.first(Family.LOCK, from, end)), keyOf(locks.first(from, end)));
    }

    private static byte[] keyOf(Pair pair) {
        return pair == null ? null : pair.key();
    }

    private void write(StoredLocks region, byte[] key, byte[] value) {
        KvBatch batch = data.batch();
        apply(region, batch, key, value);
        data.write(batch);
        region.visible();
    }

    private static void apply(StoredLocks region, KvBatch batch, byte[] key, byte[] value) {
        region.apply(key, value);
        if (value == null) {
            batch.delete(Family.LOCK, key);
        } else {
            batch.put(Family.LOCK, key, value);
        }
    }

    private StoredLocks region(int prefix) {
        KvReader counting = new KvReader() {
            @Override
            public byte[] get(Family family, byte[] key) {
                lookups++;
                return data.get(family, key);
            }

            @Override
            public Pair first(Family family, byte[] key, byte[] upper) {
                lookups++;
                return data.first(family, key, upper);
            }

            @Override
            public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
                if (cursorFailure != null) {
                    throw cursorFailure;
                }
                return data.cursor(family, lower, upper);
            }
        };
        return new StoredLocks(counting, clock, memory, new byte[] {(byte) prefix}, new byte[] {(byte) (prefix + 1)});
    }
}
