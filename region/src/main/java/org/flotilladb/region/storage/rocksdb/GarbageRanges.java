package org.flotilladb.region.storage.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongBiFunction;

/** The key ranges in which rows were deleted, and the choice of those that are worth a compaction. Thread-safe. */
final class GarbageRanges {
    private static final int MAX_RANGES = 1024;
    /** A compaction rewrites at most so many bytes for each one that it frees. */
    private static final int MAX_COST = 8;

    private static final long MIN_GARBAGE_BYTES = 2L << 20;

    /** Both keys are included. */
    record Garbage(byte[] first, byte[] last, long sizeBytes) {
        Garbage plus(Garbage other) {
            return new Garbage(
                    Arrays.compareUnsigned(first, other.first) < 0 ? first : other.first,
                    Arrays.compareUnsigned(last, other.last) > 0 ? last : other.last,
                    sizeBytes + other.sizeBytes);
        }
    }

    /** By first key; they do not overlap. */
    private final TreeMap<byte[], Garbage> ranges = new TreeMap<>(Arrays::compareUnsigned);

    synchronized void add(Garbage added) {
        Garbage joined = added;
        boolean isFull = ranges.size() >= MAX_RANGES;
        for (Map.Entry<byte[], Garbage> before = ranges.floorEntry(joined.last);
                before != null && (isFull || Arrays.compareUnsigned(before.getValue().last, joined.first) >= 0);
                before = ranges.floorEntry(joined.last)) {
            joined = joined.plus(ranges.remove(before.getKey()));
            isFull = false;
        }
        ranges.put(joined.first, joined);
        if (ranges.size() > MAX_RANGES) {
            // The new range is the first one.
            add(ranges.pollFirstEntry().getValue().plus(ranges.pollFirstEntry().getValue()));
        }
    }

    private synchronized List<Garbage> takeAll() {
        List<Garbage> all = List.copyOf(ranges.values());
        ranges.clear();
        return all;
    }

    /**
     * Removes and returns the ranges that are worth a compaction. Small ones stay, because they may grow. Those with a small
     * share of garbage are left to the compactions that later writes cause.
     *
     * @param storedBytes the size of the rows between two keys, deleted or not
     * @param marginBytes what a compaction rewrites beside its range, because it takes whole files
     */
    List<Garbage> takeWorthwhile(ToLongBiFunction<byte[], byte[]> storedBytes, long marginBytes) {
        List<Garbage> dense = new ArrayList<>();
        for (Garbage range : takeAll()) {
            if (range.sizeBytes * MAX_COST < storedBytes.applyAsLong(range.first, range.last)) {
                continue;
            }
            Garbage both = dense.isEmpty() ? null : dense.get(dense.size() - 1).plus(range);
            if (both != null && both.sizeBytes * MAX_COST >= storedBytes.applyAsLong(both.first, both.last)) {
                dense.set(dense.size() - 1, both);
            } else {
                dense.add(range);
            }
        }
        List<Garbage> chosen = new ArrayList<>();
        for (Garbage range : dense) {
            if (range.sizeBytes >= Math.max(MIN_GARBAGE_BYTES, marginBytes / MAX_COST)) {
                chosen.add(range);
            } else {
                add(range);
            }
        }
        return chosen;
    }
}
