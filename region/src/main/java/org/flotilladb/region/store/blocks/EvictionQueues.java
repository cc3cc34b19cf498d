package org.flotilladb.region.store.blocks;

import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Selects the blocks that leave the {@link RowCache}, and counts the memory of the others. Needs the lock of the cache.
 *
 * <p>A new block is on probation, and is evicted first unless a read uses it. So blocks that are read once do not displace
 * the others. See Yang et al., "FIFO queues are all you need for cache eviction" (2023).
 */
final class EvictionQueues {
    private static final int PROBATION_SHARE = 8;
    private static final int MAX_VISITED_SLOTS = 1024;

    private final SlotQueue probation = new SlotQueue();
    private final SlotQueue proven = new SlotQueue();
    private final Consumer<BlockSlot> evict;

    /** @param evict must {@link #remove} the slot */
    EvictionQueues(Consumer<BlockSlot> evict) {
        this.evict = evict;
    }

    long sizeBytes() {
        return probation.sizeBytes + proven.sizeBytes;
    }

    void add(BlockSlot slot, boolean isProven) {
        (isProven ? proven : probation).add(slot);
    }

    void replaceBlock(BlockSlot slot, RowBlock next) {
        Objects.requireNonNull(slot.queue).sizeBytes += next.heapBytes() - slot.block.heapBytes();
        slot.block = next;
    }

    void remove(BlockSlot slot) {
        Objects.requireNonNull(slot.queue).remove(slot);
    }

    void evictAbove(long maxBytes) {
        // Readers may mark blocks as fast as this loop clears the marks.
        int secondChances = MAX_VISITED_SLOTS;
        while (sizeBytes() > maxBytes) {
            boolean fromProbation = proven.oldest == null || probation.sizeBytes > maxBytes / PROBATION_SHARE;
            BlockSlot slot = Objects.requireNonNull(fromProbation ? probation.oldest : proven.oldest);
            if (slot.isUsed && !slot.isForCommit && (fromProbation || secondChances-- > 0)) {
                remove(slot);
                slot.isUsed = false;
                proven.add(slot);
            } else {
                evict.accept(slot);
            }
        }
    }

    /** Evicts some of the blocks that were not read for {@link RowCache#IDLE_TICKS}. */
    void evictIdle(int tick) {
        evictIdle(probation, tick);
        evictIdle(proven, tick);
    }

    private void evictIdle(SlotQueue queue, int tick) {
        for (int i = 0; i < MAX_VISITED_SLOTS && queue.oldest != null; i++) {
            BlockSlot slot = queue.oldest;
            if (tick - slot.usedTick > RowCache.IDLE_TICKS) {
                evict.accept(slot);
            } else if (queue == proven || slot.isUsed) {
                queue.remove(slot);
                proven.add(slot);
            } else {
                break;
            }
        }
    }

    /** Slots in the order of their arrival. */
    static final class SlotQueue {
        @Nullable
        BlockSlot oldest;

        private @Nullable BlockSlot newest;
        long sizeBytes;

        void add(BlockSlot slot) {
            slot.queue = this;
            slot.older = newest;
            if (newest == null) {
                oldest = slot;
            } else {
                newest.newer = slot;
            }
            newest = slot;
            sizeBytes += slot.block.heapBytes();
        }

        void remove(BlockSlot slot) {
            if (slot.older == null) {
                oldest = slot.newer;
            } else {
                slot.older.newer = slot.newer;
            }
            if (slot.newer == null) {
                newest = slot.older;
            } else {
                slot.newer.older = slot.older;
            }
            slot.queue = null;
            slot.older = null;
            slot.newer = null;
            sizeBytes -= slot.block.heapBytes();
        }
    }
}
