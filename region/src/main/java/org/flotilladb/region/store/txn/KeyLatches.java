package org.flotilladb.region.store.txn;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.zip.CRC32C;

/**
 * Latches on the keys of proposed entries, held from the checks until the effects of the entry are visible. The loop
 * acquires and releases them; local readers check them on their own threads.
 */
public final class KeyLatches {
    /** The commit timestamp of an entry that no read has to wait for. */
    static final long INVISIBLE = Long.MAX_VALUE;

    /** A hash table never shrinks, so it is replaced once it has had a proposal with more keys. */
    private static final int KEPT_TABLE_KEYS = 64;

    /** The hold of one proposal, shared by all its keys. */
    static final class Hold {
        final long startTs;
        final boolean concernsReads;
        /** The commit timestamp of a one-phase commit; 0 until it is chosen, so that every read waits. */
        volatile long commitTs;

        Hold(long startTs, long commitTs) {
            this.startTs = startTs;
            this.commitTs = commitTs;
            this.concernsReads = commitTs != INVISIBLE;
        }
    }

    /** Has either an exclusive hold, or the start timestamps of the transactions that share it. */
    private record Latch(Hold exclusive, List<Long> sharers) {}

    private record Span(byte[] last, Hold hold) {}

    /** Comparable, so that keys with one hash code cost no linear search. */
    private static final class Key implements Comparable<Key> {
        private final byte[] bytes;

        Key(byte[] bytes) {
            this.bytes = bytes;
        }

        /** {@link Arrays#hashCode} would give eight consecutive row keys one code. */
        @Override
        public int hashCode() {
            CRC32C checksum = new CRC32C();
            checksum.update(bytes);
            return (int) checksum.getValue();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && Arrays.equals(bytes, key.bytes);
        }

        @Override
        public int compareTo(Key other) {
            return Arrays.compareUnsigned(bytes, other.bytes);
        }
    }

    /** All latches. Only the loop uses them. */
    private Map<Key, Latch> held = new LinkedHashMap<>();

    /** The latches for which a read may have to wait. Only they need an order, which the many of a large commit do not pay for. */
    private final ConcurrentSkipListMap<byte[], Hold> forReads = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    /** The latches of sorted runs, by their first keys. They overlap no other latch. */
    private final ConcurrentSkipListMap<byte[], Span> spans = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    private Latch find(byte[] key) {
        Span span = spanWith(key);
        if (span != null) {
            return new Latch(span.hold, List.of());
        }
        return held.isEmpty() ? null : held.get(new Key(key));
    }

    private Span spanWith(byte[] key) {
        Map.Entry<byte[], Span> below = spans.isEmpty() ? null : spans.floorEntry(key);
        return below != null && Arrays.compareUnsigned(key, below.getValue().last) <= 0 ? below.getValue() : null;
    }

    /** The lowest latched key from this one on, or null. It passes all latches, so it suits only large commits. */
    byte[] firstFrom(byte[] start) {
        byte[] first = spanWith(start) != null ? start : spans.higherKey(start);
        for (Key key : held.keySet()) {
            if (Arrays.compareUnsigned(key.bytes, start) >= 0
                    && (first == null || Arrays.compareUnsigned(key.bytes, first) < 0)) {
                first = key.bytes;
            }
        }
        return first;
    }

    /** Whether an entry that needs the key, exclusively or shared, must wait. */
    boolean blocks(byte[] key, boolean shared) {
        Latch latch = find(key);
        return latch != null && (latch.exclusive != null || !shared);
    }

    /**
     * Whether an entry must wait for this latch. A transaction shares none with itself: a repeated request must find the effect of
     * the first one.
     */
    boolean blocks(LatchedKey wanted) {
        Latch latch = find(wanted.key());
        return latch != null
                && (latch.exclusive != null || !wanted.shared() || latch.sharers.contains(wanted.sharedBy()));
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
        keys.forEach(key -> acquire(key, hold));
    }

    private void acquire(LatchedKey key, Hold hold) {
        if (key.last() != null) {
            spans.put(key.key(), new Span(key.last(), hold));
            return;
        }
        Latch latch = held.computeIfAbsent(
                new Key(key.key()),
                free -> key.shared() ? new Latch(null, new ArrayList<>(1)) : new Latch(hold, List.of()));
        if (latch.exclusive != (key.shared() ? null : hold)) {
            throw new IllegalStateException(
                    "the key is already latched; requested by the transaction with start_ts " + hold.startTs);
        }
        if (key.shared()) {
            latch.sharers.add(key.sharedBy());
        } else if (hold.concernsReads) {
            forReads.put(key.key(), hold);
        }
    }

    void release(List<LatchedKey> keys) {
        for (LatchedKey key : keys) {
            if (key.last() != null) {
                spans.remove(key.key());
            } else {
                release(new Key(key.key()), key.sharedBy());
            }
        }
        if (keys.size() > KEPT_TABLE_KEYS && held.isEmpty()) {
            held = new LinkedHashMap<>();
        }
    }

    private void release(Key key, long sharedBy) {
        if (sharedBy == 0) {
            Latch ended = held.remove(key);
            if (ended != null && ended.exclusive != null && ended.exclusive.concernsReads) {
                forReads.remove(key.bytes);
            }
            return;
        }
        Latch latch = held.get(key);
        if (latch != null
                && latch.exclusive == null
                && latch.sharers.remove((Long) sharedBy)
                && latch.sharers.isEmpty()) {
            held.remove(key);
        }
    }

    /**
     * Whether a read at this timestamp must wait for an entry on the key. Any thread. The caller must raise max_ts
     * first.
     */
    public boolean hides(byte[] key, long readTs) {
        Span span = spanWith(key);
        Hold hold = span != null ? span.hold : forReads.isEmpty() ? null : forReads.get(key);
        return hold != null && hold.commitTs <= readTs;
    }

    /** A key in {@code [start, end)} for which a read at this timestamp must wait, or null. Any thread. */
    public byte[] firstHiding(byte[] start, byte[] end, long readTs) {
        return firstHiding(start, end, readTs, 0);
    }

    /**
     * Like {@link #firstHiding(byte[], byte[], long)}, but ignores latches of the transaction with this start
     * timestamp.
     */
    public byte[] firstHiding(byte[] start, byte[] end, long readTs, long ownStartTs) {
        byte[] bound = end == null || end.length == 0 ? null : end;
        if (!forReads.isEmpty()) {
            for (var entry : (bound == null ? forReads.tailMap(start) : forReads.subMap(start, bound)).entrySet()) {
                if (entry.getValue().commitTs <= readTs && entry.getValue().startTs != ownStartTs) {
                    return entry.getKey();
                }
            }
        }
        if (!spans.isEmpty()) {
            for (var entry : (bound == null ? spans : spans.headMap(bound)).entrySet()) {
                Span span = entry.getValue();
                if (Arrays.compareUnsigned(start, span.last) <= 0
                        && span.hold.commitTs <= readTs
                        && span.hold.startTs != ownStartTs) {
                    return Arrays.compareUnsigned(start, entry.getKey()) > 0 ? start : entry.getKey();
                }
            }
        }
        return null;
    }

    void clear() {
        held = new LinkedHashMap<>();
        forReads.clear();
        spans.clear();
    }
}
