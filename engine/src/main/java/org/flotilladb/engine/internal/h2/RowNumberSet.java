package org.flotilladb.engine.internal.h2;

import java.util.HashMap;
import java.util.Map;

/** A set of row numbers, with one bit for each of 64 consecutive ones. Used by one thread. */
final class RowNumberSet {
    private static final int ENTRY_BYTES = 80;

    private final Map<Long, Long> words = new HashMap<>();

    void add(long number) {
        words.merge(number >> 6, 1L << number, (a, b) -> a | b);
    }

    boolean contains(long number) {
        return (words.getOrDefault(number >> 6, 0L) & (1L << number)) != 0;
    }

    long sizeBytes() {
        return (long) words.size() * ENTRY_BYTES;
    }
}
