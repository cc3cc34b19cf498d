package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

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
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

class VersionSeekTest {
    /** The files of commit c5a80720 have bloom filters of prefixes with this length. */
    private static final int PREFIX_BYTES = 11;

    private final Random random = new Random(Long.getLong("flotilla.seed", 1));
    private final NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);

    @TempDir
    private Path folder;

    /** Shorter than the prefix, as long, or longer. Each file lacks most prefixes. */
    private byte[] randomKey() {
        byte[] key = new byte[PREFIX_BYTES - 2 + random.nextInt(6)];
        for (int i = 5; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(4) - 1);
        }
        return key;
    }

    @Test
    void seekFindsEachKeyInFilesOfAnyKind() throws RocksDBException {
        writeWithPrefixFilter();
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

    private void writeWithPrefixFilter() throws RocksDBException {
        NativeLibrary.load();
        byte[] name = ("flotilla-" + Family.WRITE).getBytes(StandardCharsets.US_ASCII);
        try (Cache cache = DataMemory.newCache(1 << 20);
                BloomFilter bloom = new BloomFilter(10);
                ColumnFamilyOptions columns = new ColumnFamilyOptions()
                        .setTableFormatConfig(DataMemory.tablesIn(cache)
                                .setFilterPolicy(bloom)
                                .setWholeKeyFiltering(false))
                        .useCappedPrefixExtractor(PREFIX_BYTES);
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
                byte[] end = after(key, PREFIX_BYTES - 3);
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
            byte[] upper = after(key, PREFIX_BYTES - 2 + random.nextInt(4));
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
}
