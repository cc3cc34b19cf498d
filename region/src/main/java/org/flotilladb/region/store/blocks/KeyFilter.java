package org.flotilladb.region.store.blocks;

import org.flotilladb.region.runtime.KeyBloomFilter;
import org.flotilladb.region.store.mvcc.KeySpan;

/** The keys of a span that have a version. One thread at a time adds keys, and any thread reads. */
final class KeyFilter extends KeyBloomFilter {
    private static final int OVERHEAD_BYTES = 200;

    final KeySpan span;

    /** An earlier storage snapshot may have keys that were collected before the filter was built. */
    final long batch;

    /** Whether the filter has saved a seek since the last eviction. Races only change which filters stay. */
    boolean isUsed = true;

    KeyFilter(KeySpan span, long batch, int maxKeys) {
        super(maxKeys);
        this.span = span;
        this.batch = batch;
    }

    long heapBytes() {
        return OVERHEAD_BYTES + 2L * span.start().length + sizeBytes();
    }
}
