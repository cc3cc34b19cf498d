package org.flotilladb.region.runtime;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A set of keys that may also claim some others. All bits of a key are in one word, so a lookup costs one cache miss. One thread at a
 * time adds keys, and any thread reads.
 */
public class KeyBloomFilter {
    /** A full filter takes about 3 % of the missing keys for present ones. */
    private static final int KEYS_PER_WORD = 6;

    private static final int BITS_PER_KEY = 4;
    private static final int BIT_NUMBER_BITS = 6;

    private final AtomicLongArray words;
    private long keys;

    public KeyBloomFilter(long maxKeys) {
        this.words = new AtomicLongArray(Math.toIntExact(maxKeys / KEYS_PER_WORD + 1));
    }

    /** FNV-1a, mixed once more. Arrays.hashCode has few values for keys that differ in their last bytes. */
    public static long hash(byte[] key) {
        long hash = 0xcbf29ce484222325L;
        for (byte each : key) {
            hash = (hash ^ (each & 0xff)) * 0x100000001b3L;
        }
        hash = (hash ^ (hash >>> 32)) * 0x9e3779b97f4a7c15L;
        return hash ^ (hash >>> 32);
    }

    public final void add(long hash) {
        if (!mayContain(hash)) {
            words.set(word(hash), words.get(word(hash)) | bits(hash));
            keys++;
        }
    }

    public final boolean mayContain(long hash) {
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

    public final boolean isFull() {
        return keys > (long) KEYS_PER_WORD * words.length();
    }

    public final long sizeBytes() {
        return (long) Long.BYTES * words.length();
    }
}
