package org.flotilladb.region.store.txn;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.StorageException;

/**
 * Reads the stored locks of a Region from a copy on the heap. A search in the data store has to skip the deletion markers of
 * earlier locks, so it answers only while the locks do not fit, or a change is not visible yet. Used by the loop alone.
 */
final class StoredLocks {
    private static final int ENTRY_OVERHEAD_BYTES = 80;
    private static final int MIN_ADJACENT_KEYS = 64;
    private static final long MIN_LOAD_INTERVAL_NS = 1_000_000_000L;

    /** So the attempts to load too many locks take about a thousandth of the loop's time. */
    private static final long LOAD_INTERVAL_PER_LOCK_NS = 1_000_000L;

    private final KvReader data;
    private final Clock clock;
    private final LockMemory memory;
    private final byte[] lower;
    private final byte[] upper;

    /** The changes that are applied, but not visible yet. A deletion has no value. */
    private final List<Pair> pending = new ArrayList<>();

    /** Null before the first use, and while the locks do not fit. */
    private TreeMap<byte[], byte[]> copy;

    private long sizeBytes;
    private long nextLoadNs;

    StoredLocks(KvReader data, Clock clock, LockMemory memory, byte[] lower, byte[] upper) {
        this.data = data;
        this.clock = clock;
        this.memory = memory;
        this.lower = lower;
        this.upper = upper;
        this.nextLoadNs = clock.nanoTime();
    }

    byte[] get(byte[] key) {
        return hasCurrentCopy() ? copy.get(key) : data.get(Family.LOCK, key);
    }

    /**
     * The values of ascending keys, with null for some or all of those that the caller should {@link #get}. While the locks of a large
     * commit do not fit the copy, its parts find theirs one after the other in the data store.
     */
    byte[][] readAdjacent(List<byte[]> keys) {
        byte[][] values = new byte[keys.size()][];
        if (copy != null || keys.size() < MIN_ADJACENT_KEYS) {
            return values;
        }
        byte[] last = keys.get(keys.size() - 1);
        try (KvCursor locks = data.cursor(Family.LOCK, keys.get(0), Arrays.copyOf(last, last.length + 1))) {
            boolean more = locks.seek(keys.get(0));
            for (int i = 0; i < values.length && more; i++) {
                more = Arrays.compareUnsigned(locks.key(), keys.get(i)) >= 0 || locks.seek(keys.get(i));
                if (more && Arrays.equals(locks.key(), keys.get(i))) {
                    values[i] = locks.value();
                    more = locks.next();
                }
            }
        }
        return values;
    }

    /** The first lock in {@code [from, end)}, or null. A null end means no bound. */
    Pair first(byte[] from, byte[] end) {
        if (!hasCurrentCopy()) {
            return data.first(Family.LOCK, from, end);
        }
        Map.Entry<byte[], byte[]> next = copy.ceilingEntry(from);
        return next == null || (end != null && Arrays.compareUnsigned(next.getKey(), end) >= 0)
                ? null
                : new Pair(next.getKey(), next.getValue());
    }

    /** Passes the locks of {@code [from, end)} in their order, until the visitor returns false. A null end means no bound. */
    void visit(byte[] from, byte[] end, Predicate<Pair> visitor) {
        if (hasCurrentCopy()) {
            Pair next = first(from, end);
            while (next != null && visitor.test(next)) {
                next = first(Arrays.copyOf(next.key(), next.key().length + 1), end);
            }
            return;
        }
        try (KvCursor locks = data.cursor(Family.LOCK, from, end)) {
            boolean more = locks.seek(from);
            while (more && visitor.test(new Pair(locks.key(), locks.value()))) {
                more = locks.next();
            }
        }
    }

    /**
     * Whether {@code [from, end)} is known to have no lock.
     *
     * @param searches whether the answer is worth a search in the data store
     */
    boolean isFree(byte[] from, byte[] end, boolean searches) {
        return (searches || hasCurrentCopy()) && first(from, end) == null;
    }

    /** Records a change that is applied, and not visible yet. A null value deletes the lock. */
    void apply(byte[] key, byte[] value) {
        pending.add(new Pair(key, value));
    }

    /** Like {@link #apply}, for unknown changes. */
    void applyUnknown() {
        drop();
        // No copy is loaded while a change is pending.
        apply(lower, null);
    }

    /** Must be called when all applied changes are visible. */
    void visible() {
        for (int i = 0; i < pending.size() && copy != null; i++) {
            change(pending.get(i).key(), pending.get(i).value());
        }
        pending.clear();
    }

    /** Returns the memory of the copy. */
    void drop() {
        memory.resize(sizeBytes, 0);
        sizeBytes = 0;
        copy = null;
    }

    private boolean hasCurrentCopy() {
        if (!pending.isEmpty()) {
            return false;
        }
        if (copy == null && clock.nanoTime() - nextLoadNs >= 0) {
            load();
        }
        return copy != null;
    }

    private void load() {
        nextLoadNs = clock.nanoTime() + MIN_LOAD_INTERVAL_NS;
        copy = new TreeMap<>(Arrays::compareUnsigned);
        boolean isComplete = false;
        try (KvCursor locks = data.cursor(Family.LOCK, lower, upper)) {
            for (boolean more = locks.seek(lower); more && copy != null; more = locks.next()) {
                change(locks.key(), locks.value());
            }
            isComplete = true;
        } catch (StorageException e) {
            // Only a command that needs the unreadable locks has to fail.
        } finally {
            if (!isComplete) {
                drop();
            }
        }
    }

    private void change(byte[] key, byte[] value) {
        byte[] before = value == null ? copy.remove(key) : copy.put(key, value);
        long beforeBytes = sizeBytes;
        sizeBytes += bytes(key, value) - bytes(key, before);
        if (!memory.resize(beforeBytes, sizeBytes)) {
            nextLoadNs = clock.nanoTime() + MIN_LOAD_INTERVAL_NS + copy.size() * LOAD_INTERVAL_PER_LOCK_NS;
            drop();
        }
    }

    private static long bytes(byte[] key, byte[] value) {
        return value == null ? 0 : (long) ENTRY_OVERHEAD_BYTES + key.length + value.length;
    }
}
