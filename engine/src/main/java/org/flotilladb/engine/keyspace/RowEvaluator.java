package org.flotilladb.engine.keyspace;

/** One run of a program of {@link KeyTransaction#evaluate} over consecutive rows. Not thread-safe. */
public interface RowEvaluator {
    /** Takes the next row. Returns false if the result is full; the following rows then need a new run. */
    boolean add(byte[] key, byte[] value);

    /** The encoded result for the rows so far. */
    byte[] result();
}
