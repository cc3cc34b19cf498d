package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.Random;
import org.flotilladb.region.runtime.ChangeBatch;
import org.flotilladb.region.runtime.KvStore.Family;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

class WriteBatchesTest {
    @ParameterizedTest
    @ValueSource(ints = {0, 127, 128, 20_000, 3 << 20})
    void batchEqualsThatOfRocksDb(int valueBytes, @TempDir Path folder) throws RocksDBException {
        NativeLibrary.load();
        byte[] key = new byte[1 + valueBytes % 300];
        byte[] value = new byte[valueBytes];
        new Random(valueBytes).nextBytes(value);
        byte[] end = {1};
        try (RocksDB db = RocksDB.open(folder.toString());
                ColumnFamilyHandle locks = db.createColumnFamily(new ColumnFamilyDescriptor(new byte[] {'l'}));
                ColumnFamilyHandle writes = db.createColumnFamily(new ColumnFamilyDescriptor(new byte[] {'w'}));
                WriteBatch expected = new WriteBatch()) {
            ChangeBatch changes = new ChangeBatch();
            changes.put(Family.WRITE, key, value);
            expected.put(writes, key, value);
            changes.delete(Family.LOCK, key);
            expected.delete(locks, key);
            changes.deleteRange(Family.WRITE, new byte[0], end);
            expected.deleteRange(writes, new byte[0], end);
            try (WriteBatch built =
                    new WriteBatches(new ColumnFamilyHandle[] {locks, writes}).of(changes.changes(), valueBytes)) {
                assertArrayEquals(expected.data(), built.data());
                assertTrue(built.hasPut() && built.hasDelete() && built.hasDeleteRange());
            }
        }
    }
}
