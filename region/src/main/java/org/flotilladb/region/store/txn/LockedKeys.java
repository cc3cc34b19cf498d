package org.flotilladb.region.store.txn;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;

/**
 * The stored keys of all locks of a Region. A search in the data store has to skip the deletion markers of earlier locks,
 * and this set avoids it. A key is added before its lock is visible, and removed after its deletion is. Used by the loop
 * alone.
 */
final class LockedKeys {
    private static final int MAX_KEYS = 512;

    private final TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);

    /** The locks whose deletion is applied, but not visible yet. */
    private final List<byte[]> released = new ArrayList<>();

    private int count;

    private LockedKeys() {}

    /** Reads the locks of a range. Returns null if there are too many. */
    static LockedKeys read(KvReader data, byte[] lower, byte[] upper) {
        LockedKeys found = new LockedKeys();
        try (KvCursor locks = data.cursor(Family.LOCK, lower, upper)) {
            for (boolean more = locks.seek(lower); more; more = locks.next()) {
                if (!found.add(locks.key())) {
                    return null;
                }
            }
        }
        return found;
    }

    /** Returns false if there are too many locks. The set must then no longer be used. */
    boolean add(byte[] key) {
        released.removeIf(each -> Arrays.equals(each, key));
        return !keys.add(key) || ++count <= MAX_KEYS;
    }

    void release(byte[] key) {
        released.add(key);
    }

    /** Called when all applied changes are visible. */
    void visible() {
        for (byte[] key : released) {
            count -= keys.remove(key) ? 1 : 0;
        }
        released.clear();
    }

    /** Whether a lock may exist in {@code [from, end)}; a null end means no bound. */
    boolean anyIn(byte[] from, byte[] end) {
        byte[] next = keys.ceiling(from);
        return next != null && (end == null || Arrays.compareUnsigned(next, end) < 0);
    }
}
