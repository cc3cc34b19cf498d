package org.flotilladb.region.store.blocks;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.flotilladb.region.store.mvcc.KeySpan;

/**
 * The changes of the last write batches. A reader loads a block from its snapshot, so the {@link RowCache} must add what was written
 * since. Needs the lock of the cache.
 */
final class RecentChanges {
    private static final int CACHE_SHARE = 16;
    private static final long MAX_BYTES = 1 << 20;

    private final ArrayDeque<RowChange> changes = new ArrayDeque<>();
    private long sizeBytes;

    /** All changes after this batch are here. */
    private long completeAfter;

    boolean hasAllAfter(long batch) {
        return batch >= completeAfter;
    }

    /** Notes that a change of this batch is not here. */
    void lose(long batch) {
        completeAfter = Math.max(completeAfter, batch);
    }

    void add(List<RowChange> written, long cacheBytes) {
        long maxBytes = Math.min(MAX_BYTES, cacheBytes / CACHE_SHARE);
        for (RowChange change : written) {
            changes.add(change);
            sizeBytes += change.heapBytes();
            while (sizeBytes > maxBytes) {
                RowChange oldest = changes.remove();
                sizeBytes -= oldest.heapBytes();
                lose(oldest.batch());
            }
        }
    }

    /** The changes of a span after a batch, by key and then in their order. */
    List<RowChange> after(long batch, KeySpan span) {
        List<RowChange> found = new ArrayList<>();
        for (Iterator<RowChange> newestFirst = changes.descendingIterator(); newestFirst.hasNext(); ) {
            RowChange change = newestFirst.next();
            if (change.batch() <= batch) {
                break;
            }
            if (span.contains(change.key())) {
                found.add(change);
            }
        }
        Collections.reverse(found);
        found.sort(RowChange.BY_KEY);
        return found;
    }

    /** Frees the memory. The caller must {@link #lose} a later batch before it adds a block. */
    void clear() {
        changes.clear();
        sizeBytes = 0;
    }
}
