package org.flotilladb.region.store.blocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.base.Optimization;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The bloom filters of one Store, for the spans in which missing keys are looked up. They do not overlap. Thread-safe:
 * lookups take no lock. The writer holds the monitor from {@link #apply} or {@link #forget} until the data store has the
 * change, so each key reaches a new filter by its scan or by {@code apply}.
 */
final class KeyFilters {
    private static final Logger LOG = LoggerFactory.getLogger(KeyFilters.class);

    /** A scan passes about so many versions in the time of one seek. */
    private static final int VERSIONS_PER_SEEK = 32;

    private static final int BLOCKS_PER_FILTER = 64;
    private static final int SHARE_OF_BLOCK_MEMORY = 4;

    /** A filter is given up if more keys are written to its span during the scan. */
    private static final int MAX_WRITTEN_KEYS = 1 << 14;

    private final ConcurrentNavigableMap<byte[], KeyFilter> byStart =
            new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    private final KvReader stored;
    private final BlockMemory memory;
    private final Executor background;
    private final int filterVersions;

    /** The versions that scans may pass. So the filters never cost much more than the seeks that they could have saved. */
    private final AtomicInteger credit;

    private final AtomicBoolean isBuilding = new AtomicBoolean();

    /** The span that the running scan may cover; null if there is none, or its result is of no use. */
    private @Nullable KeySpan scanned;

    private final List<byte[]> writtenDuringScan = new ArrayList<>();
    private long lastBatch;
    private int ticks;
    private boolean closed;

    /** Further scans would probably fail at the same rows, so they wait until rows are replaced. */
    private boolean hasMetDamage;

    private volatile long sizeBytes;

    KeyFilters(KvReader stored, BlockSettings settings, Executor background) {
        this.stored = stored;
        this.memory = settings.memory();
        this.background = background;
        this.filterVersions = BLOCKS_PER_FILTER * settings.rows();
        this.credit = new AtomicInteger(-filterVersions);
    }

    /** Whether a key has no version in a storage snapshot. That must be older than this call, and contain the write batch. */
    boolean lacks(byte[] key, long batch) {
        KeyFilter filter = Optimization.KEY_FILTERS.isOff() ? null : at(key);
        if (filter == null || batch < filter.batch || filter.mayContain(KeyFilter.hash(key))) {
            return false;
        }
        if (!filter.isUsed) {
            filter.isUsed = true;
        }
        return true;
    }

    private @Nullable KeyFilter at(byte[] key) {
        Map.Entry<byte[], KeyFilter> entry = byStart.floorEntry(key);
        return entry != null && entry.getValue().span.endsAfter(key) ? entry.getValue() : null;
    }

    /** Notes that a seek has not found a key. After enough of them, the keys around it get a filter. */
    void missed(byte[] key) {
        if (hasRoom()
                && !Optimization.KEY_FILTERS.isOff()
                && at(key) == null
                && credit.updateAndGet(before -> Math.min(before + VERSIONS_PER_SEEK, filterVersions)) > 0
                && isBuilding.compareAndSet(false, true)) {
            background.execute(() -> build(key));
        }
    }

    private boolean hasRoom() {
        return sizeBytes < memory.shareBytes() / SHARE_OF_BLOCK_MEMORY;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    // ---- scans -----------------------------------------------------------------------------------------------------

    private void build(byte[] key) {
        List<byte[]> keys = new ArrayList<>();
        KeySpan covered = null;
        try {
            KeySpan gap = begin(key);
            covered = gap == null ? null : scan(key, gap, keys);
        } catch (StorageException e) {
            // The reads that need these rows report the error.
            LOG.debug("Cannot build a bloom filter: {}", e.getMessage());
            synchronized (this) {
                hasMetDamage = true;
            }
        } finally {
            credit.addAndGet(-(covered == null ? filterVersions : VERSIONS_PER_SEEK + keys.size()));
            finish(covered, keys);
        }
    }

    private synchronized @Nullable KeySpan begin(byte[] key) {
        if (!closed && !hasMetDamage && at(key) == null) {
            Map.Entry<byte[], KeyFilter> before = byStart.floorEntry(key);
            byte[] start = before == null
                    ? KeySpan.ALL.start()
                    : before.getValue().span.end();
            scanned = new KeySpan(start, byStart.higherKey(key));
        }
        return scanned;
    }

    /** Adds the key of each version on both sides of a key. Returns the span of which it has found all keys. */
    private KeySpan scan(byte[] key, KeySpan gap, List<byte[]> keys) {
        byte[] lower = MvccKeys.lowerBound(gap.start());
        try (KvCursor versions = stored.cursor(Family.WRITE, lower, MvccKeys.upperBound(gap.end()))) {
            boolean more = versions.seekBefore(MvccKeys.prefix(key));
            for (; more && keys.size() < filterVersions / 2; more = versions.previous()) {
                keys.add(MvccKeys.userKey(versions.key()));
            }
            byte[] start = more ? keys.get(keys.size() - 1) : gap.start();
            for (more = versions.seek(MvccKeys.prefix(key));
                    more && keys.size() < filterVersions;
                    more = versions.next()) {
                keys.add(MvccKeys.userKey(versions.key()));
            }
            return new KeySpan(
                    start, more ? KeySpan.of(keys.get(keys.size() - 1)).end() : gap.end());
        }
    }

    private synchronized void finish(@Nullable KeySpan covered, List<byte[]> keys) {
        boolean isValid = scanned != null;
        scanned = null;
        isBuilding.set(false);
        if (covered != null && isValid) {
            writtenDuringScan.stream().filter(covered::contains).forEach(keys::add);
            KeyFilter filter = new KeyFilter(covered, lastBatch, Math.max(2 * keys.size(), filterVersions / 4));
            keys.forEach(key -> filter.add(KeyFilter.hash(key)));
            byStart.put(covered.start(), filter);
            resize(filter.heapBytes());
        }
        writtenDuringScan.clear();
    }

    // ---- changes ---------------------------------------------------------------------------------------------------

    /** Applies a write batch. The data store must not have it yet. */
    synchronized void apply(long batch, RowWrites writes) {
        lastBatch = batch;
        writes.replaced().forEach(span -> forget(batch, span));
        if (scanned != null || sizeBytes > 0) {
            writes.versionKeys().forEach(this::add);
        }
    }

    private void add(byte[] key) {
        KeyFilter filter = at(key);
        if (filter != null) {
            filter.add(KeyFilter.hash(key));
            if (filter.isFull()) {
                remove(filter);
            }
        } else if (scanned != null && scanned.contains(key)) {
            writtenDuringScan.add(key);
            scanned = writtenDuringScan.size() > MAX_WRITTEN_KEYS ? null : scanned;
        }
    }

    /** Removes the filters of a span whose rows a write batch changes in an unknown way. */
    synchronized void forget(long batch, KeySpan span) {
        lastBatch = batch;
        scanned = null;
        hasMetDamage = false;
        KeyFilter first = at(span.start());
        byStart.tailMap(first == null ? span.start() : first.span.start()).values().stream()
                .takeWhile(filter -> span.endsAfter(filter.span.start()))
                .toList()
                .forEach(this::remove);
    }

    /** Evicts the filters that were not used for a minute, if there is no room for others. */
    synchronized void tick() {
        if (++ticks % RowCache.IDLE_TICKS == 0 && !hasRoom()) {
            for (KeyFilter filter : byStart.values()) {
                if (!filter.isUsed) {
                    remove(filter);
                }
                filter.isUsed = false;
            }
        }
    }

    private void remove(KeyFilter filter) {
        byStart.remove(filter.span.start());
        resize(-filter.heapBytes());
    }

    private void resize(long addedBytes) {
        long before = sizeBytes;
        sizeBytes = before + addedBytes;
    }

    synchronized void close() {
        closed = true;
        forget(lastBatch, KeySpan.ALL);
    }
}
