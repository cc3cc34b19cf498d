package org.flotilladb.engine.keyspace;

/**
 * A cursor over a range in ascending order. Each position is either the result of a program for some consecutive rows, or one row that the
 * program has not seen.
 */
public interface ResultCursor extends KeyCursor {
    /** The result at this position. If it is null, {@link #key} and {@link #value} return a row. */
    byte[] result();
}
