package org.flotilladb.base;

import org.jspecify.annotations.Nullable;

/**
 * Reduces the rows of one scan request to a result, such as a sum. The engine defines the programs and their results; for a Store
 * both are bytes. The time for a row and the size of the result must be bounded. Used by one thread.
 */
public interface RowProgram {
    /** Takes the next visible row, in ascending key order. Returns false if the result is full and the request must end. */
    boolean add(byte[] key, byte[] value);

    /** A key below which the program needs no further rows, or null. */
    default byte @Nullable [] nextKey() {
        return null;
    }

    /** How many rows the program will probably take before it jumps to a {@link #nextKey}. At least 1. */
    default int pageRows() {
        return Integer.MAX_VALUE;
    }

    /** Whether the result depends only on the number of the following rows. They may then go to {@link #addCount}. */
    default boolean needsOnlyCount() {
        return false;
    }

    default void addCount(int rows) {
        throw new UnsupportedOperationException("the program needs its rows");
    }

    /** Whether the condition of the program may hold for a row. It changes no result. */
    default boolean matches(byte[] key, byte[] value) {
        return true;
    }

    byte[] result();

    /** Creates a program from the bytes of a request. Thread-safe. */
    @FunctionalInterface
    interface Loader {
        /** @throws IllegalArgumentException if the bytes are no valid program */
        RowProgram load(byte[] program);
    }
}
