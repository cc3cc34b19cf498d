package org.flotilladb.engine.keyspace;

/** One run of a program of {@link KeyTransaction#evaluate} over consecutive rows. Not thread-safe. */
public interface RowEvaluator {
    /** Takes the next row. Returns false if the result is full; the following rows then need a new run. */
    boolean add(byte[] key, byte[] value);

    /** A key below which the program needs no further rows, or null. */
    default byte[] nextKey() {
        return null;
    }

    /** How many rows the program will probably take before it jumps to a {@link #nextKey}. */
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

    /** The encoded result for the rows so far. */
    byte[] result();
}
