package org.flotilladb.region.store.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.junit.jupiter.api.Test;

class RegionReadCacheTest {
    private static final int MAX_COLLECTIONS = 10;
    private static final byte[] KEY = {1};

    private final VersionCache versions = new VersionCache(16);

    /** TRUNCATE of a large table ends the cache of its Region, often while the last writes are not visible yet. */
    @Test
    void endedCacheIsFreedWhileItsVersionsAreCached() {
        WeakReference<RegionReadCache> ended = new WeakReference<>(cacheWithVersion());
        for (int i = 0; i < MAX_COLLECTIONS && ended.get() != null; i++) {
            System.gc();
        }
        byte[] prefix = MvccKeys.prefix(KEY);
        assertNotNull(versions.at(prefix, prefix.length));
        assertNull(ended.get());
    }

    @Test
    void prefetchMarksOnlyRunsWithoutVersionsAsNew() {
        MemoryKvStore data = new MemoryKvStore();
        var batch = data.batch();
        batch.put(Family.WRITE, MvccKeys.write(new byte[] {2, 19}, 2), WriteRecord.put(1, KEY));
        data.write(batch);
        RegionReadCache cache = new RegionReadCache(
                data, new VersionCache(1 << 16), new StoppedClock(), FailPoints.OFF, Region.getDefaultInstance(), 0);

        BitSet areNew = cache.prefetchNewKeys(IntStream.range(0, 60)
                .mapToObj(i -> new LatchedKey(new byte[] {(byte) (1 + i / 20), (byte) (i % 20)}, false))
                .toList());

        assertEquals(
                IntStream.range(0, 60).filter(i -> i / 20 != 1).boxed().toList(),
                areNew.stream().boxed().toList());
        assertTrue(cache.isNew(MvccKeys.write(new byte[] {1, 19}, 3)));
        assertFalse(cache.isNew(MvccKeys.write(new byte[] {2, 19}, 3)));
        assertTrue(cache.isNew(MvccKeys.write(new byte[] {3, 0}, 3)));
    }

    private RegionReadCache cacheWithVersion() {
        RegionReadCache cache = new RegionReadCache(
                new MemoryKvStore(), versions, new StoppedClock(), FailPoints.OFF, Region.getDefaultInstance(), 0);
        cache.apply(Family.WRITE, MvccKeys.write(KEY, 2), WriteRecord.put(1, KEY));
        cache.visible();
        return cache;
    }

    private static final class StoppedClock implements Clock {
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public long wallMs() {
            return 0;
        }
    }
}
