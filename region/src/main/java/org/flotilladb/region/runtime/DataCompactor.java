package org.flotilladb.region.runtime;

/**
 * Returns the disk space of deleted rows of a {@link KvStore}. It learns of deleted ranges by itself. The writing thread
 * notes garbage, and one other thread at a time compacts. The defaults suit a store that frees space immediately.
 */
public interface DataCompactor {
    DataCompactor NONE = new DataCompactor() {};

    /** Notes that rows of this size are deleted between two keys. */
    default void noteGarbage(byte[] firstKey, byte[] lastKey, long sizeBytes) {}

    /** Whether {@link #plan} may find work. Does not block. */
    default boolean hasGarbage() {
        return false;
    }

    /**
     * Chooses the files to compact, and returns whether there are any.
     *
     * @param all whether to choose all files, instead of those with much garbage
     */
    default boolean plan(boolean all) {
        return false;
    }

    /**
     * Compacts a part of the chosen files, which may take seconds. Returns whether there is more to do.
     *
     * @throws StorageException FULL if the disk lacks the space for it; the garbage is then chosen again later
     */
    default boolean compactPart() {
        return false;
    }
}
