package org.flotilladb.region.client.buffer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An index from each key to its newest record in a {@link WriteLog}, in key order. It stores positions in sorted
 * leaves of up to 512 entries, which costs about ten bytes per key. Not thread-safe.
 */
final class SortedKeyIndex {
    private static final int FIRST_LEAF = 8;
    private static final int LEAF = 512;

    /** A place is the number of a leaf times this, plus a slot. */
    private static final int PLACES = 2 * LEAF;

    private static final class Leaf {
        long[] positions = new long[FIRST_LEAF];
        int size;
    }

    private final WriteLog log;
    private final List<Leaf> leaves = new ArrayList<>();
    private int size;
    /** Incremented when a key is added or removed. */
    private int changes;

    /** The place of the last key that was searched, or the one after the last key that was put. Any value is safe. */
    private int guess;

    SortedKeyIndex(WriteLog log) {
        this.log = log;
    }

    int size() {
        return size;
    }

    /** The key's newest record, or {@link WriteLog#NO_RECORD}. */
    long find(byte[] key) {
        if (size == 0) {
            return WriteLog.NO_RECORD;
        }
        int place = locate(key);
        Leaf leaf = leaves.get(place / PLACES);
        return holds(leaf, place % PLACES, key) ? leaf.positions[place % PLACES] : WriteLog.NO_RECORD;
    }

    /** A write asks for its key several times, and a load writes ascending keys, so the guess is usually right. */
    private int locate(byte[] key) {
        int place = guess;
        if (!isPlaceOf(key, place / PLACES, place % PLACES)) {
            int number = leafOf(key);
            place = number * PLACES + slotOf(leaves.get(number), key);
            guess = place;
        }
        return place;
    }

    private boolean isPlaceOf(byte[] key, int number, int slot) {
        Leaf leaf = number < leaves.size() ? leaves.get(number) : null;
        if (leaf == null || slot == 0 || slot > leaf.size || log.compareKey(leaf.positions[slot - 1], key) >= 0) {
            return false;
        }
        return slot < leaf.size
                ? log.compareKey(leaf.positions[slot], key) >= 0
                : number == leaves.size() - 1 || log.compareKey(leaves.get(number + 1).positions[0], key) > 0;
    }

    private boolean holds(Leaf leaf, int slot, byte[] key) {
        return slot < leaf.size && log.compareKey(leaf.positions[slot], key) == 0;
    }

    /** The last leaf whose first key is at or below the key, otherwise the first leaf. */
    private int leafOf(byte[] key) {
        int low = 0;
        int high = leaves.size() - 1;
        while (low < high) {
            int middle = low + high + 1 >>> 1;
            if (log.compareKey(leaves.get(middle).positions[0], key) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The first slot whose key is at or above the key; the leaf's size if there is none. */
    private int slotOf(Leaf leaf, byte[] key) {
        int low = 0;
        int high = leaf.size;
        while (low < high) {
            int middle = low + high >>> 1;
            if (log.compareKey(leaf.positions[middle], key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Sets the newest record of a key. */
    void put(byte[] key, long position) {
        if (leaves.isEmpty()) {
            leaves.add(new Leaf());
        }
        int place = locate(key);
        int number = place / PLACES;
        Leaf leaf = leaves.get(number);
        int slot = place % PLACES;
        guess = place + 1;
        if (holds(leaf, slot, key)) {
            leaf.positions[slot] = position;
            return;
        }
        if (leaf.size == LEAF) {
            // Keys added in ascending order fill each leaf completely.
            int kept = slot == LEAF && number == leaves.size() - 1 ? LEAF : LEAF / 2;
            Leaf next = new Leaf();
            next.positions = new long[LEAF];
            next.size = LEAF - kept;
            System.arraycopy(leaf.positions, kept, next.positions, 0, next.size);
            leaf.size = kept;
            leaves.add(number + 1, next);
            if (slot > kept || kept == LEAF) {
                leaf = next;
                slot -= kept;
            }
        } else if (leaf.size == leaf.positions.length) {
            leaf.positions = Arrays.copyOf(leaf.positions, Math.min(LEAF, leaf.size * 4));
        }
        System.arraycopy(leaf.positions, slot, leaf.positions, slot + 1, leaf.size - slot);
        leaf.positions[slot] = position;
        leaf.size++;
        size++;
        changes++;
    }

    void remove(byte[] key) {
        int number = leafOf(key);
        Leaf leaf = leaves.get(number);
        int slot = slotOf(leaf, key);
        leaf.size--;
        System.arraycopy(leaf.positions, slot + 1, leaf.positions, slot, leaf.size - slot);
        if (leaf.size == 0) {
            leaves.remove(number);
        }
        size--;
        changes++;
    }

    void clear() {
        leaves.clear();
        size = 0;
        changes++;
    }

    /** Iterates over the keys, ascending or descending. Keys may be added and removed during the iteration. */
    final class Iteration {
        private final boolean down;
        /**
         * The last key reached. Ascending, the next key is above it, or equal before the first step; descending, the
         * next key is below it. Null means above all keys.
         */
        private byte[] from;

        private boolean started;
        private boolean ended;
        private int leaf;
        private int slot;
        private int seen = changes - 1;

        /**
         * @param from the start, inclusive for an ascending walk and exclusive for a descending one; null for a
         *     descending walk means above all keys
         */
        Iteration(byte[] from, boolean down) {
            this.from = from;
            this.down = down;
        }

        /**
         * The newest record of the next key, or {@link WriteLog#NO_RECORD} after the last key, from then on
         * permanently.
         */
        long next() {
            if (ended || size == 0) {
                ended = true;
                return WriteLog.NO_RECORD;
            }
            if (seen != changes) {
                seek();
            } else {
                slot += down ? -1 : 1;
            }
            if (slot < 0 && leaf > 0) {
                leaf--;
                slot = leaves.get(leaf).size - 1;
            } else if (slot >= leaves.get(leaf).size && leaf + 1 < leaves.size()) {
                leaf++;
                slot = 0;
            }
            ended = slot < 0 || slot >= leaves.get(leaf).size;
            if (ended) {
                return WriteLog.NO_RECORD;
            }
            long position = leaves.get(leaf).positions[slot];
            from = log.key(position);
            started = true;
            return position;
        }

        /** The key that was reached last. */
        byte[] key() {
            return from;
        }

        private void seek() {
            seen = changes;
            if (from == null) {
                leaf = leaves.size() - 1;
                slot = leaves.get(leaf).size - 1;
                return;
            }
            leaf = leafOf(from);
            slot = slotOf(leaves.get(leaf), from);
            if (down) {
                slot--;
            } else if (started && holds(leaves.get(leaf), slot, from)) {
                slot++;
            }
        }
    }
}
