package org.flotilladb.region.client.buffer;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * The keys in {@code [start, end)}, in the order of a scan.
 *
 * @param end null for no upper bound
 */
record ScanBounds(byte[] start, byte[] end, boolean reverse) {
    static final ScanBounds ALL = new ScanBounds(new byte[0], null, false);

    /** The bound at which the scan begins; null for above all keys. */
    byte[] from() {
        return reverse ? end : start;
    }

    boolean endsBefore(byte[] key) {
        return reverse ? Arrays.compareUnsigned(key, start) < 0 : end != null && Arrays.compareUnsigned(key, end) >= 0;
    }

    /** What is left when the scan has returned a key. */
    ScanBounds after(byte[] key) {
        return reverse
                ? new ScanBounds(start, key, true)
                : new ScanBounds(Arrays.copyOf(key, key.length + 1), end, false);
    }

    /** Counts the elements of a sorted list that are below a bound, or all for null. */
    static <T> int countBelow(List<T> sorted, Function<T, byte[]> keyOf, byte[] bound) {
        int low = bound == null ? sorted.size() : 0;
        int high = sorted.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(keyOf.apply(sorted.get(middle)), bound) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
