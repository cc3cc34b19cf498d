package org.flotilladb.region.runtime;

import java.util.function.Consumer;
import org.flotilladb.region.runtime.KvStore.Family;

/**
 * Reads the newest state of a {@link KvStore} or a snapshot of it. Callers must not change returned arrays. If the disk
 * has lost rows, a read that reaches them throws a {@link StorageException} of kind DAMAGED_ROWS.
 */
public interface KvReader {
    /** The value, or null. */
    byte[] get(Family family, byte[] key);

    /**
     * A cursor over {@code [lower, upper)} of one family; a null {@code upper} means no upper bound. The cursor has no
     * position yet, and the caller must close it.
     */
    KvCursor cursor(Family family, byte[] lower, byte[] upper);

    /** Like {@link #cursor}, but cheaper, for a caller that only seeks and moves forward. */
    default KvCursor ascending(Family family, byte[] lower, byte[] upper) {
        return cursor(family, lower, upper);
    }

    /**
     * Like {@link #ascending}, for a pass over many rows. It evicts nothing from a cache: the rows that are read often would have to go,
     * and the memory of the process would fragment.
     */
    default KvCursor passing(Family family, byte[] lower, byte[] upper) {
        return cursor(family, lower, upper);
    }

    /** Calls the visitor with a cursor at each entry of {@code [lower, upper)}. */
    default void forEach(Family family, byte[] lower, byte[] upper, Consumer<KvCursor> visitor) {
        try (KvCursor cursor = cursor(family, lower, upper)) {
            for (boolean more = cursor.seek(lower); more; more = cursor.next()) {
                visitor.accept(cursor);
            }
        }
    }

    /** The first entry at or after {@code key} and below {@code upper}, or null. Cheaper than a cursor. */
    Pair first(Family family, byte[] key, byte[] upper);

    /** A key and its value. */
    record Pair(byte[] key, byte[] value) {}

    /** A position in a family. */
    interface KvCursor extends AutoCloseable {
        /** Has no rows. */
        KvCursor EMPTY = new EmptyCursor();

        /** Moves to the first key at or after {@code key}. */
        boolean seek(byte[] key);

        /** Moves to the last key below {@code key}; null moves to the last key. */
        boolean seekBefore(byte[] key);

        boolean next();

        boolean previous();

        byte[] key();

        byte[] value();

        @Override
        void close();
    }
}
