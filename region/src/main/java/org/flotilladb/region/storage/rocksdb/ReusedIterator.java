package org.flotilladb.region.storage.rocksdb;

import java.nio.ByteBuffer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DirectSlice;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksIterator;

/**
 * An iterator for many reads of single keys and for ascending scans. A new iterator for each would cost about half as much as its seek.
 * RocksDB reads the upper bound through a pointer, and checks it again at each seek. Used by one thread at a time.
 */
final class ReusedIterator implements AutoCloseable {
    private static final int MAX_BOUND_BYTES = 256;

    private final ByteBuffer boundBytes = ByteBuffer.allocateDirect(MAX_BOUND_BYTES);
    private final DirectSlice bound = new DirectSlice(boundBytes, 0);
    private final ReadOptions options;
    private final RocksIterator iterator;

    ReusedIterator(RocksDB db, ColumnFamilyHandle family, ReadOptions snapshotOptions) {
        options = new ReadOptions(snapshotOptions).setIterateUpperBound(bound);
        iterator = db.newIterator(family, options);
    }

    static boolean takes(byte[] upper) {
        return upper != null && upper.length <= MAX_BOUND_BYTES;
    }

    /** Returns the iterator, whose next call must be a seek. */
    RocksIterator below(byte[] upper) {
        boundBytes.put(0, upper);
        bound.setLength(upper.length);
        return iterator;
    }

    @Override
    public void close() {
        iterator.close();
        options.close();
        bound.close();
    }
}
