package org.flotilladb.region.store.blocks;

import org.jspecify.annotations.Nullable;

/** The place of a block in the {@link RowCache}. Readers call {@link #use}; all else needs the lock of the cache. */
final class BlockSlot {
    /** The scan that has loaded a block returns to it for its next page or row. That is no sign of further reads. */
    private static final int FIRST_USE_LOADS = 4;

    private static final int FIRST_USE_TICKS = 2;

    private final int addedTick;
    private final int addedLoad;

    volatile RowBlock block;

    /** Not volatile: a lost update only changes which block is evicted. */
    boolean isUsed;

    int usedTick;

    /** Whether the block ends with the next version of its key. */
    boolean isForCommit;

    EvictionQueues.@Nullable SlotQueue queue;

    @Nullable
    BlockSlot older;

    @Nullable
    BlockSlot newer;

    BlockSlot(RowBlock block, int tick, int load) {
        this.addedTick = tick;
        this.addedLoad = load;
        this.block = block;
        this.usedTick = tick;
    }

    /** The same for all blocks of this slot. */
    byte[] start() {
        return block.span.start();
    }

    /** Writes only what changes, so that the readers of one block do not slow each other down. */
    void use(int tick, int load) {
        if ((!isUsed || usedTick != tick)
                && (load - addedLoad >= FIRST_USE_LOADS || tick - addedTick >= FIRST_USE_TICKS)) {
            isUsed = true;
            usedTick = tick;
        }
    }
}
