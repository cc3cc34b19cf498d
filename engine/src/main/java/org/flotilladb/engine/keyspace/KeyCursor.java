package org.flotilladb.engine.keyspace;

import java.util.Arrays;

/** A cursor over the rows of a scan. Starts before the first row. */
public interface KeyCursor {
    /** Moves to the next row. Returns false at the end. */
    boolean next();

    /** Moves to the next row whose key is not below the given one, for an ascending scan. The rows in between may stay unread. */
    default boolean nextFrom(byte[] key) {
        while (next()) {
            if (Arrays.compareUnsigned(key(), key) >= 0) {
                return true;
            }
        }
        return false;
    }

    /** Passes some rows of an ascending scan, if possible without reading them. Returns their number, or 0 at the end. */
    default int skip() {
        return next() ? 1 : 0;
    }

    /** The key of the current row. */
    byte[] key();

    /** The value of the current row. */
    byte[] value();
}
