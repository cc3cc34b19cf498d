package org.flotilladb.region.storage.rocksdb;

import java.nio.ByteBuffer;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DirectSlice;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * An iterator for many reads of single keys. A new iterator for each would cost about half as much as its seek. RocksDB reads the upper
 * bound through a pointer, and checks it again at each seek. Used by one thread at a time.
 */
final class VersionSeeker implements AutoCloseable {
    static final int MAX_BOUND_BYTES = 256;

    private final ByteBuffer boundBytes = ByteBuffer.allocateDirect(MAX_BOUND_BYTES);
    private final DirectSlice bound = new DirectSlice(boundBytes, 0);
    private final ReadOptions options;
    private final RocksIterator iterator;

    VersionSeeker(RocksDB db, ColumnFamilyHandle family, ReadOptions snapshotOptions) {
        options = new ReadOptions(snapshotOptions).setIterateUpperBound(bound);
        iterator = db.newIterator(family, options);
    }

    /** The first row in {@code [key, upper)}, or null. */
    Pair first(byte[] key, byte[] upper) throws RocksDBException {
        boundBytes.put(0, upper);
        bound.setLength(upper.length);
        iterator.seek(key);
        if (iterator.isValid()) {
            return new Pair(iterator.key(), iterator.value());
        }
        iterator.status();
        return null;
    }

    @Override
    public void close() {
        iterator.close();
        options.close();
        bound.close();
    }
}
