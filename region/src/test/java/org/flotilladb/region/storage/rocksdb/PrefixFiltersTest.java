package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

class PrefixFiltersTest {
    private final Random random = new Random(Long.getLong("flotilla.seed", 1));
    private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);

    @TempDir
    private Path folder;

    /** Shorter than the prefix, as long, or longer. Each file lacks most prefixes. */
    private byte[] randomKey() {
        byte[] key = new byte[PrefixFilters.PREFIX_BYTES - 2 + random.nextInt(6)];
        for (int i = 5; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(4) - 1);
        }
        return key;
    }

    @Test
    void filtersHideNoKeyInFilesOfAnyKind() throws RocksDBException {
        writeAsEarlierRelease();
        // Each opening turns the write buffer of the last one into a file.
        for (int opening = 0; opening < 3; opening++) {
            try (KvStore store = new RocksKvStore(folder.resolve("data"), DataMemory.ofCache(8 << 20))) {
                change(store);
                compare(store);
                try (KvSnapshot snapshot = store.snapshot()) {
                    compare(snapshot);
                }
                if (opening == 2) {
                    ingest(store);
                    compare(store);
                }
            }
        }
    }

    /** With a filter of whole keys. */
    private void writeAsEarlierRelease() throws RocksDBException {
        NativeLibrary.load();
        byte[] name = ("flotilla-" + Family.WRITE).getBytes(StandardCharsets.US_ASCII);
        try (Cache cache = DataMemory.newCache(1 << 20);
                BloomFilter bloom = new BloomFilter(10);
                ColumnFamilyOptions columns = new ColumnFamilyOptions()
                        .setTableFormatConfig(DataMemory.tablesIn(cache).setFilterPolicy(bloom));
                FlushOptions flush = new FlushOptions();
                RocksDB db = RocksDB.open(folder.resolve("data").toString());
                ColumnFamilyHandle family = db.createColumnFamily(new ColumnFamilyDescriptor(name, columns))) {
            for (int i = 0; i < 1000; i++) {
                byte[] key = randomKey();
                keys.add(key);
                db.put(family, key, key);
            }
            db.flush(flush, family);
        }
    }

    private void change(KvStore store) {
        KvBatch batch = store.batch();
        for (int i = 0; i < 1000; i++) {
            byte[] key = randomKey();
            if (i % 100 == 0) {
                byte[] end = after(key, PrefixFilters.PREFIX_BYTES - 3);
                batch.deleteRange(Family.WRITE, key, end);
                keys.subSet(key, end).clear();
            } else if (i % 4 == 0) {
                batch.delete(Family.WRITE, key);
                keys.remove(key);
            } else {
                batch.put(Family.WRITE, key, key);
                keys.add(key);
            }
        }
        store.write(batch);
    }

    private void ingest(KvStore store) {
        NavigableSet<byte[]> added = new TreeSet<>(Arrays::compareUnsigned);
        while (added.size() < 500) {
            added.add(randomKey());
        }
        try (KvStore.Collection rows = store.collect("rows")) {
            added.forEach(key -> rows.put(Family.WRITE, key, key));
            rows.finish();
        }
        store.ingest("rows");
        keys.addAll(added);
    }

    /** Above all keys that begin with some bytes of this one, and no further than that. */
    private static byte[] after(byte[] key, int length) {
        byte[] end = Arrays.copyOf(key, length + 8);
        Arrays.fill(end, Math.min(length, key.length), end.length, (byte) 0xff);
        return end;
    }

    private void compare(KvReader reader) {
        for (int i = 0; i < 2000; i++) {
            byte[] key = randomKey();
            byte[] upper = after(key, PrefixFilters.PREFIX_BYTES - 2 + random.nextInt(4));
            List<byte[]> expected = List.copyOf(keys.subSet(key, upper));
            Pair found = reader.first(Family.WRITE, key, upper);
            assertArrayEquals(expected.isEmpty() ? null : expected.get(0), found == null ? null : found.key());
            assertArrayEquals(keys.contains(key) ? key : null, reader.get(Family.WRITE, key));
            List<byte[]> scanned = new ArrayList<>();
            try (KvCursor cursor = reader.cursor(Family.WRITE, key, upper)) {
                boolean reverse = i % 2 == 0;
                for (boolean more = reverse ? cursor.seekBefore(null) : cursor.seek(key);
                        more;
                        more = reverse ? cursor.previous() : cursor.next()) {
                    scanned.add(reverse ? 0 : scanned.size(), cursor.key());
                }
            }
            assertArrayEquals(expected.toArray(), scanned.toArray());
        }
    }

    @Test
    void seekReadsNoFileThatLacksItsKey() throws RocksDBException {
        try (KvStore store = new RocksKvStore(folder.resolve("data"), DataMemory.ofCache(8 << 20))) {
            change(store);
        }
        // The counters belong to the thread, so any database can switch them on.
        try (KvStore store = new RocksKvStore(folder.resolve("data"), DataMemory.ofCache(8 << 20));
                RocksDB other = RocksDB.open(folder.resolve("other").toString())) {
            byte[] missing = Arrays.copyOf(keys.higher(keys.first()), PrefixFilters.PREFIX_BYTES);
            missing[PrefixFilters.PREFIX_BYTES - 1] = 77;
            other.setPerfLevel(PerfLevel.ENABLE_COUNT);
            other.getPerfContext().reset();
            assertNull(store.first(Family.WRITE, missing, after(missing, missing.length)));
            assertTrue(other.getPerfContext().getBloomSstMissCount() > 0);
            assertEquals(0, other.getPerfContext().getBloomSstHitCount());
            other.setPerfLevel(PerfLevel.DISABLE);
        }
    }
}
