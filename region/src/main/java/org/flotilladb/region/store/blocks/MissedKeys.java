package org.flotilladb.region.store.blocks;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Decides which missing keys a full {@link RowCache} loads. Readers use it without a lock: a race only changes which keys are loaded. */
final class MissedKeys {
    private static final int MISSED_KEYS_BITS = 14;

    /**
     * A key is worth an eviction if it was missing so often a short time before. Once would also happen by chance, and single keys
     * would then replace the blocks, in which a row takes a quarter of the memory. One less than a power of two.
     */
    private static final int MIN_EARLIER_MISSES = 3;

    /** A block of neighbors costs about as much as so many seeks. */
    private static final int MIN_MISSED_NEIGHBORS = 7;

    /** The hashes of keys that were missing while there was no room, with a count in their last bits. */
    private int @Nullable [] missedKeys;

    /** The last key that was missing, and how many of its neighbors were missing just before. */
    private byte[] lastMissed = BlockRow.NONE;

    private int missedNeighbors;

    /** Notes that a key is missing. Returns whether it is worth an eviction. */
    boolean missesOften(byte[] key) {
        int[] hashes = missedKeys;
        if (hashes == null) {
            hashes = new int[1 << MISSED_KEYS_BITS];
            missedKeys = hashes;
        }
        int hash = (int) KeyFilter.hash(key);
        int at = hash * 0x9e3779b9 >>> (Integer.SIZE - MISSED_KEYS_BITS);
        int earlier = ((hashes[at] ^ hash) & ~MIN_EARLIER_MISSES) == 0 ? hashes[at] & MIN_EARLIER_MISSES : 0;
        hashes[at] = (hash & ~MIN_EARLIER_MISSES) | Math.min(earlier + 1, MIN_EARLIER_MISSES);
        return earlier == MIN_EARLIER_MISSES;
    }

    /** Notes that a key is missing. Returns whether a reader passes its table in key order, as a join or a MERGE often does. */
    boolean missesInOrder(byte[] key) {
        byte[] before = lastMissed;
        lastMissed = key;
        int last = key.length - 1;
        boolean follows = last >= 0
                && before.length == key.length
                && Arrays.mismatch(before, key) == last
                && key[last] == (byte) (before[last] + 1);
        missedNeighbors = follows ? missedNeighbors + 1 : 0;
        return missedNeighbors >= MIN_MISSED_NEIGHBORS;
    }
}
