package org.flotilladb.region.storage.rocksdb;

import java.util.Arrays;
import java.util.function.Function;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.StorageException;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** A position in a family of RocksDB. The subclass says what becomes of the iterator at the end. Used by one thread at a time. */
abstract class RocksCursor implements KvCursor {
    private static final int BUFFER_BYTES = 256;

    /** To fill an array and copy it is faster than to allocate one in native code. */
    private final byte[] buffer = new byte[BUFFER_BYTES];

    private final RocksIterator iterator;
    private final byte[] lower;
    private final byte[] upper;
    private final Function<RocksDBException, StorageException> unreadable;
    private byte[] key;
    boolean hasFailed;

    /** @param iterator has the upper bound, and also the lower one if it may move backward */
    RocksCursor(
            RocksIterator iterator,
            byte[] lower,
            byte[] upper,
            Function<RocksDBException, StorageException> unreadable) {
        this.iterator = iterator;
        this.lower = lower;
        this.upper = upper;
        this.unreadable = unreadable;
    }

    private boolean valid() {
        if (!iterator.isValid()) {
            key = null;
            try {
                iterator.status();
            } catch (RocksDBException e) {
                hasFailed = true;
                throw unreadable.apply(e);
            }
            return false;
        }
        int length = iterator.key(buffer);
        key = length <= buffer.length ? Arrays.copyOf(buffer, length) : iterator.key();
        return true;
    }

    @Override
    public boolean seek(byte[] target) {
        iterator.seek(lower != null && Arrays.compareUnsigned(target, lower) < 0 ? lower : target);
        return valid();
    }

    @Override
    public boolean seekBefore(byte[] target) {
        byte[] before = target == null || (upper != null && Arrays.compareUnsigned(target, upper) > 0) ? upper : target;
        if (before == null || before == upper) {
            iterator.seekToLast();
            return valid();
        }
        iterator.seekForPrev(before);
        if (iterator.isValid() && Arrays.equals(iterator.key(), before)) {
            iterator.prev();
        }
        return valid();
    }

    @Override
    public boolean next() {
        iterator.next();
        return valid();
    }

    @Override
    public boolean previous() {
        iterator.prev();
        return valid();
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte[] value() {
        int length = iterator.value(buffer);
        return length <= buffer.length ? Arrays.copyOf(buffer, length) : iterator.value();
    }
}
