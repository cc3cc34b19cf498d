package org.flotilladb.region.client;

import java.util.Arrays;
import java.util.TreeMap;

/**
 * The stored values of rows that FOR UPDATE has locked, so that a later write of such a row need not ask for it again. See "Writes of selected
 * rows" in docs/internals/transactions.md. Thread-safe.
 */
final class SelectedRows {
    private static final int MAX_BYTES = 256 << 10;
    private static final int ROW_OVERHEAD_BYTES = 80;

    private final TreeMap<byte[], byte[]> values = new TreeMap<>(Arrays::compareUnsigned);
    private long sizeBytes;

    /** Ignores a row for which there is no room. */
    synchronized void add(byte[] key, byte[] value) {
        if (sizeBytes + sizeOf(key, value) <= MAX_BYTES && values.putIfAbsent(key, value) == null) {
            sizeBytes += sizeOf(key, value);
        }
    }

    /** Removes a row. Returns its value, or null. */
    synchronized byte[] take(byte[] key) {
        byte[] value = values.remove(key);
        sizeBytes -= value == null ? 0 : sizeOf(key, value);
        return value;
    }

    private static long sizeOf(byte[] key, byte[] value) {
        return (long) key.length + value.length + ROW_OVERHEAD_BYTES;
    }
}
