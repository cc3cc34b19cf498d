package org.flotilladb.region.store.blocks;

import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A write that concerns the blocks: a new version of a key, or a change of its exclusive lock.
 *
 * @param batch the number of the write batch
 * @param version null for a change of the lock
 * @param locks whether the key receives a lock, and does not lose it
 */
record RowChange(long batch, byte[] key, long commitTs, byte @Nullable [] version, boolean locks) {
    static final Comparator<RowChange> BY_KEY = (one, other) -> Arrays.compareUnsigned(one.key, other.key);

    private static final int OVERHEAD_BYTES = 80;

    int heapBytes() {
        return OVERHEAD_BYTES + key.length + (version == null ? 0 : version.length);
    }
}
