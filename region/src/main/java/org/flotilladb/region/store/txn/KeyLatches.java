package org.flotilladb.region.store.txn;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Latches on the keys of proposed entries, held from the checks until the effects of the entry are visible. The loop
 * acquires and releases them; local readers check them on their own threads.
 */
public final class KeyLatches {
    /** The commit timestamp of an entry that no read has to wait for. */
    static final long INVISIBLE = Long.MAX_VALUE;

    /** The hold of one proposal, shared by all its keys. */
    static final class Hold {
        final long startTs;
        /** The commit timestamp of a one-phase commit; 0 until it is chosen, so that every read waits. */
        volatile long commitTs;

        Hold(long startTs, long commitTs) {
            this.startTs = startTs;
            this.commitTs = commitTs;
        }
    }

    private record Latch(Hold exclusive, int shared) {
        boolean hides(long readTs, long ownStartTs) {
            return exclusive != null && exclusive.commitTs <= readTs && exclusive.startTs != ownStartTs;
        }
    }

    private final ConcurrentSkipListMap<byte[], Latch> held = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    private Latch find(byte[] key) {
        return held.isEmpty() ? null : held.get(key);
    }

    /** Whether an entry that needs the key, exclusively or shared, must wait. */
    boolean blocks(byte[] key, boolean shared) {
        Latch latch = find(key);
        return latch != null && (latch.exclusive != null || !shared);
    }

    /** Whether an entry of this transaction has the key exclusively. */
    boolean isHeldBy(byte[] key, long startTs) {
        Latch latch = find(key);
        return latch != null && latch.exclusive != null && latch.exclusive.startTs == startTs;
    }

    boolean holds(byte[] key) {
        return find(key) != null;
    }

    void acquire(List<LatchedKey> keys, Hold hold) {
        keys.forEach(key -> acquire(key.key(), hold, key.shared()));
    }

    private void acquire(byte[] key, Hold hold, boolean shared) {
        Latch latch = held.putIfAbsent(key, shared ? new Latch(null, 1) : new Latch(hold, 0));
        if (latch == null || latch.exclusive == hold) {
            return;
        }
        if (!shared || latch.exclusive != null) {
            throw new IllegalStateException(
                    "the key is already latched; requested by the transaction with start_ts " + hold.startTs);
        }
        held.put(key, new Latch(null, latch.shared + 1));
    }

    void release(List<LatchedKey> keys) {
        keys.forEach(key -> release(key.key(), key.shared()));
    }

    private void release(byte[] key, boolean shared) {
        if (!shared) {
            held.remove(key);
            return;
        }
        Latch latch = held.get(key);
        if (latch != null && latch.exclusive == null) {
            if (latch.shared <= 1) {
                held.remove(key);
            } else {
                held.put(key, new Latch(null, latch.shared - 1));
            }
        }
    }

    /**
     * Whether a read at this timestamp must wait for an entry on the key. Any thread. The caller must raise max_ts
     * first.
     */
    public boolean hides(byte[] key, long readTs) {
        Latch latch = find(key);
        return latch != null && latch.exclusive != null && latch.exclusive.commitTs <= readTs;
    }

    /** The first key in {@code [start, end)} for which a read at this timestamp must wait, or null. Any thread. */
    public byte[] firstHiding(byte[] start, byte[] end, long readTs) {
        return firstHiding(start, end, readTs, 0);
    }

    /**
     * Like {@link #firstHiding(byte[], byte[], long)}, but ignores latches of the transaction with this start
     * timestamp.
     */
    public byte[] firstHiding(byte[] start, byte[] end, long readTs, long ownStartTs) {
        byte[] bound = end == null || end.length == 0 ? null : end;
        if (!held.isEmpty()) {
            for (var entry : (bound == null ? held.tailMap(start) : held.subMap(start, bound)).entrySet()) {
                if (entry.getValue().hides(readTs, ownStartTs)) {
                    return entry.getKey();
                }
            }
        }
        return null;
    }

    void clear() {
        held.clear();
    }
}
