package org.flotilladb.engine.internal.alter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Collects the index entries of many rows, and writes them in key order. A transaction then reaches one Region or few, and its keys
 * are neighbors in the Store. Used by one thread.
 */
final class SortedEntries {
    private static final long MAX_BYTES =
            Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 16);

    /** The headers of an entry and of its two arrays, and its reference. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    private final List<Map.Entry<byte[], byte[]>> entries = new ArrayList<>();
    private long sizeBytes;

    void add(byte[] key, byte[] value) {
        entries.add(Map.entry(key, value));
        sizeBytes += key.length + value.length + ENTRY_OVERHEAD_BYTES;
    }

    boolean isFull() {
        return sizeBytes >= MAX_BYTES;
    }

    int size() {
        return entries.size();
    }

    void sort() {
        entries.sort(Map.Entry.comparingByKey(Arrays::compareUnsigned));
    }

    /** Passes on the entries of one transaction, and returns the position of the next one. */
    int write(BiConsumer<byte[], byte[]> target, int from, int maxKeys) {
        int next = from;
        for (long totalBytes = 0; next < size() && next - from < maxKeys && totalBytes < KeyBatch.MAX_BYTES; next++) {
            byte[] key = entries.get(next).getKey();
            byte[] value = entries.get(next).getValue();
            target.accept(key, value);
            totalBytes += key.length + value.length;
        }
        return next;
    }
}
