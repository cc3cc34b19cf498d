package org.flotilladb.region.store.blocks;

import java.util.concurrent.atomic.AtomicLongArray;
import org.flotilladb.region.store.mvcc.KeySpan;

/**
 * A bloom filter of the keys of a span that have a version. All bits of a key are in one word, so a lookup costs one cache
 * miss. One thread at a time adds keys, and any thread reads.
 */
final class KeyFilter {
    /** A full filter takes about 3 % of the missing keys for present ones. */
    private static final int KEYS_PER_WORD = 6;

    private static final int BITS_PER_KEY = 4;
    private static final int BIT_NUMBER_BITS = 6;
    private static final int OVERHEAD_BYTES = 200;

    final KeySpan span;

    /** An earlier storage snapshot may have keys that were collected before the filter was built. */
    final long batch;

    /** Whether the filter has saved a seek since the last eviction. Races only change which filters stay. */
    boolean isUsed = true;

    private final AtomicLongArray words;
    private int keys;

    KeyFilter(KeySpan span, long batch, int maxKeys) {
        this.span = span;
        this.batch = batch;
        this.words = new AtomicLongArray(maxKeys / KEYS_PER_WORD + 1);
    }

    /** FNV-1a, mixed once more. Arrays.hashCode has few values for keys that differ in their last bytes. */
    static long hash(byte[] key) {
        long hash = 0xcbf29ce484222325L;
        for (byte each : key) {
            hash = (hash ^ (each & 0xff)) * 0x100000001b3L;
        }
        hash = (hash ^ (hash >>> 32)) * 0x9e3779b97f4a7c15L;
        return hash ^ (hash >>> 32);
    }

    void add(long hash) {
        if (!mayContain(hash)) {
            words.set(word(hash), words.get(word(hash)) | bits(hash));
            keys++;
        }
    }

    boolean mayContain(long hash) {
        long bits = bits(hash);
        return (words.get(word(hash)) & bits) == bits;
    }

    private int word(long hash) {
        return (int) (((hash >>> Integer.SIZE) * words.length()) >>> Integer.SIZE);
    }

    private static long bits(long hash) {
        long bits = 0;
        for (int i = 0; i < BITS_PER_KEY; i++) {
            bits |= 1L << (hash >>> (i * BIT_NUMBER_BITS));
        }
        return bits;
    }

    boolean isFull() {
        return keys > KEYS_PER_WORD * words.length();
    }

    long heapBytes() {
        return OVERHEAD_BYTES + 2L * span.start().length + (long) Long.BYTES * words.length();
    }
}
