package org.flotilladb.engine.internal.alter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Collects the index entries of many rows, and writes them in key order. A transaction then reaches one Region or few, and its keys
 * are neighbors in the Store. Used by one thread.
 */
final class SortedEntries {
    private static final long MAX_BYTES =
            Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 16);

    /** The headers of two arrays and a record, and the reference to it. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    @SuppressWarnings("ArrayRecordComponent")
    private record Entry(byte[] key, byte[] value) {}

    private final List<Entry> entries = new ArrayList<>();
    private long sizeBytes;

    void add(byte[] key, byte[] value) {
        entries.add(new Entry(key, value));
        sizeBytes += key.length + value.length + ENTRY_OVERHEAD_BYTES;
    }

    boolean isFull() {
        return sizeBytes >= MAX_BYTES;
    }

    int size() {
        return entries.size();
    }

    void sort() {
        entries.sort((one, other) -> Arrays.compareUnsigned(one.key, other.key));
    }

    /** Buffers the entries of one transaction, and returns the position of the next one. */
    int write(KeyTransaction transaction, int from, int maxKeys) {
        int next = from;
        for (long totalBytes = 0;
                next < entries.size() && next - from < maxKeys && totalBytes < KeyBatch.MAX_BYTES;
                next++) {
            Entry entry = entries.get(next);
            transaction.put(entry.key, entry.value);
            totalBytes += entry.key.length + entry.value.length;
        }
        return next;
    }
}
