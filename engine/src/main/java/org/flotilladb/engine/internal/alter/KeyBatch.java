package org.flotilladb.engine.internal.alter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.ToLongBiFunction;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** The keys and values that one transaction of a job processes. Immutable. */
final class KeyBatch {

    /** With the record of the job they fit one request. */
    static final int MAX_KEYS = 4000;

    static final long MAX_BYTES = 1 << 20;

    private final List<byte[]> keys = new ArrayList<>();
    private final List<byte[]> values = new ArrayList<>();
    private final byte[] next;

    /**
     * Reads the first keys of a range.
     *
     * @param sizeBytes estimates the memory that a key and its value cause
     */
    KeyBatch(KeyTransaction reader, byte[] start, byte[] end, int maxKeys, ToLongBiFunction<byte[], byte[]> sizeBytes) {
        boolean hasMore = Arrays.compareUnsigned(start, end) < 0;
        KeyCursor cursor = hasMore ? reader.scan(start, end, false, maxKeys) : null;
        for (long totalBytes = 0; hasMore && keys.size() < maxKeys && totalBytes < MAX_BYTES; ) {
            hasMore = cursor.next();
            if (hasMore) {
                keys.add(cursor.key());
                values.add(cursor.value());
                totalBytes += sizeBytes.applyAsLong(cursor.key(), cursor.value());
            }
        }
        this.next = hasMore ? successor(keys.get(keys.size() - 1)) : null;
    }

    static KeyBatch ofRows(KeyTransaction reader, byte[] start, byte[] end, int maxKeys) {
        return new KeyBatch(reader, start, end, maxKeys, (key, value) -> value.length);
    }

    private static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /** Returns the highest key with a prefix, or null. */
    private static byte[] lastKey(KeyTransaction reader, byte[] prefix) {
        KeyCursor last = reader.scan(prefix, KeyBytes.after(prefix), true, 1);
        return last.next() ? last.key() : null;
    }

    /** Returns the end of the keys with a prefix that exist now. A pass to the end of the prefix might never catch up. */
    static byte[] presentEnd(KeyTransaction reader, byte[] prefix) {
        byte[] last = lastKey(reader, prefix);
        return last == null ? prefix : successor(last);
    }

    int size() {
        return keys.size();
    }

    /** Returns where the next batch starts, or null at the end of the range. */
    byte[] next() {
        return next;
    }

    void forEach(BiConsumer<byte[], byte[]> action) {
        for (int i = 0; i < keys.size(); i++) {
            action.accept(keys.get(i), values.get(i));
        }
    }
}
