package org.flotilladb.region.store.blocks;

import org.jspecify.annotations.Nullable;

/**
 * The sizes of the blocks of rows.
 *
 * @param rows the rows of a new block, a power of two up to 256. Writes let a block grow to twice as many
 * @param sizeBytes the same for its size.
 * @param observer null outside of tests
 */
public record BlockSettings(
        BlockMemory memory,
        int rows,
        int sizeBytes,
        @Nullable BlockObserver observer) {
    public BlockSettings {
        if (Integer.bitCount(rows) != 1 || rows > 256) {
            throw new IllegalArgumentException("the rows of a block must be a power of two up to 256: " + rows);
        }
    }

    public static BlockSettings of(BlockMemory memory) {
        return new BlockSettings(memory, 64, 8 << 10, null);
    }

    /** From this length on, a run of deleted keys is worth a record: a scan of it takes milliseconds. */
    long longRunKeys() {
        return (long) rows * rows / 4;
    }

    boolean fitOneBlock(long rowCount, long bytes) {
        return rowCount <= rows && bytes <= sizeBytes;
    }
}
