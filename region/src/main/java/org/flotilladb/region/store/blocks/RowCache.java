package org.flotilladb.region.store.blocks;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.KeyTree;
import org.jspecify.annotations.Nullable;

/**
 * The rows that one Store keeps in memory, in blocks. Thread-safe: lookups take no lock, and changes take the lock of this object.
 *
 * <ul>
 * <li>Blocks do not overlap.
 * <li>Each block has all changes up to the write batch that is being written. A loaded block first receives the {@link RecentChanges}
 *     that it lacks, or is not added.
 * <li>After each change the blocks fit the memory of this Store: {@link EvictionQueues} selects those that leave.
 * </ul>
 */
final class RowCache {
    private static final int ROOM_SHARE = 64;

    /** About a minute. A block that was not read for so long makes room for large scans. */
    static final int IDLE_TICKS = 600;

    /** One load replaces so many blocks of single keys at most. */
    private static final int MAX_REPLACED = 256;

    final MissedKeys missed = new MissedKeys();

    private final BlockSettings settings;
    private final boolean keepsLiveRows;
    private final FailPoints failPoints;
    /** By the start of their blocks. One thread at a time changes them. */
    private volatile KeyTree<BlockSlot> slots = new KeyTree<>();

    private final EvictionQueues queues = new EvictionQueues(this::remove);
    private final RecentChanges history = new RecentChanges();

    /** The first keys of the blocks whose long runs of deleted keys are not recorded yet. */
    private final TreeSet<byte[]> unrecorded = new TreeSet<>(Arrays::compareUnsigned);

    /** Whether a reader has offered a block. Otherwise writes cost nothing. */
    private boolean isInUse;
    /** Whether the history was too short for the last load. */
    private boolean awaitsLoad;

    private boolean closed;
    private volatile long sizeBytes;
    private volatile boolean lacksRoom;
    private volatile int ticks;
    private volatile int loads;

    /** @param keepsLiveRows false if the data store finds them as fast. Then only blocks with many deleted keys are kept */
    RowCache(BlockSettings settings, boolean keepsLiveRows, FailPoints failPoints) {
        this.keepsLiveRows = keepsLiveRows;
        this.settings = settings;
        this.failPoints = failPoints;
    }

    // ---- lookups ---------------------------------------------------------------------------------------------------

    /** The block that contains a key. */
    @Nullable
    RowBlock at(byte[] key) {
        BlockSlot slot = slots.below(key, true);
        RowBlock block = slot == null ? null : slot.block;
        if (slot == null || block == null || !block.span.endsAfter(key)) {
            return null;
        }
        slot.use(ticks, loads);
        return block;
    }

    /** The block that contains the last keys of a span. */
    @Nullable
    RowBlock atEnd(KeySpan span) {
        BlockSlot slot = slots.below(span.end(), false);
        RowBlock block = slot == null ? null : slot.block;
        if (slot == null || block == null || block.span.endsBefore(span)) {
            return null;
        }
        slot.use(ticks, loads);
        return block;
    }

    /** Passes the blocks that start in a span to a visitor, in their order, until it returns false. */
    void visit(KeySpan span, Predicate<RowBlock> visitor) {
        int tick = ticks;
        int load = loads;
        slots.visit(span, slot -> {
            slot.use(tick, load);
            return visitor.test(slot.block);
        });
    }

    /**
     * The first part of a span, in the order of a scan, up to the next block. Blocks of single keys do not count: it is
     * cheaper to read them again than to seek behind each of them. Never empty.
     */
    KeySpan gap(KeySpan span, boolean reverse) {
        int passed = 0;
        for (BlockSlot slot = reverse ? slots.below(span.end(), false) : slots.above(span.start());
                slot != null;
                slot = reverse ? slots.below(slot.start(), false) : slots.above(slot.start())) {
            RowBlock block = slot.block;
            if (reverse ? !block.span.endsAfter(span.start()) : !span.endsAfter(block.span.start())) {
                break;
            }
            if (block.storedKeys() > 1 || ++passed > MAX_REPLACED) {
                // Another thread may have added a block at the end of the span.
                return !reverse
                        ? new KeySpan(span.start(), block.span.start())
                        : block.span.endsBefore(span) ? new KeySpan(block.span.end(), span.end()) : span;
            }
        }
        return span;
    }

    /** The part of a span between the blocks on both sides of a missing key. */
    KeySpan gapAround(byte[] key, KeySpan span) {
        KeySpan before = gap(new KeySpan(span.start(), KeySpan.of(key).end()), true);
        return new KeySpan(
                before.start(), gap(new KeySpan(key, span.end()), false).end());
    }

    /** Whether more blocks fit without an eviction. If not, the next tick looks for idle ones. */
    boolean hasRoom() {
        long maxBytes = settings.memory().shareBytes();
        boolean hasRoom = sizeBytes < maxBytes - maxBytes / ROOM_SHARE;
        if (!hasRoom && !lacksRoom) {
            lacksRoom = true;
        }
        return hasRoom;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    // ---- changes ---------------------------------------------------------------------------------------------------

    /**
     * Adds blocks in place of those that they overlap, unless the history is too short for them.
     *
     * @param blocks adjacent ones, in ascending order
     * @param batch the blocks contain all changes up to this write batch
     */
    synchronized void add(List<RowBlock> blocks, long batch) {
        if (!isInUse && !closed) {
            isInUse = true;
            settings.memory().join();
        }
        awaitsLoad = !history.hasAllAfter(batch);
        if (closed || awaitsLoad) {
            return;
        }
        KeySpan span = new KeySpan(
                blocks.get(0).span.start(), blocks.get(blocks.size() - 1).span.end());
        List<RowChange> lacking =
                failPoints.hit("block-added-without-history") ? List.of() : history.after(batch, span);
        removeOverlapping(span);
        int before = loads;
        loads = before + 1;
        int from = 0;
        for (RowBlock block : blocks) {
            int to = endWithin(lacking, from, block.span);
            block.after(lacking.subList(from, to)).split(settings).forEach(this::insert);
            from = to;
        }
        evict();
    }

    /** Adds the block of one key until a commit has written it, so that it displaces no block that is read. */
    synchronized void addForCommit(RowBlock block, long batch) {
        add(List.of(block), batch);
        BlockSlot slot = slots.below(block.span.start(), true);
        if (slot != null && slot.block == block) {
            slot.isForCommit = true;
        }
    }

    private static int endWithin(List<RowChange> sorted, int from, KeySpan span) {
        int to = from;
        while (to < sorted.size() && span.endsAfter(sorted.get(to).key())) {
            to++;
        }
        return to;
    }

    /** Applies a write batch. The data store must not have it yet. */
    synchronized void apply(long batch, RowWrites writes) {
        if (sizeBytes == 0 && !keepsLiveRows && !awaitsLoad) {
            endUse();
        }
        if (!isInUse) {
            history.lose(batch);
            return;
        }
        writes.replaced().forEach(span -> forget(batch, span));
        List<RowChange> changes = writes.changes(batch);
        changes.sort(RowChange.BY_KEY);
        history.add(changes, settings.memory().shareBytes());
        for (int from = 0, to; from < changes.size(); from = to) {
            BlockSlot slot = slots.below(changes.get(from).key(), true);
            to = slot == null ? from : endWithin(changes, from, slot.block.span);
            if (slot != null && to > from) {
                change(slot, changes.subList(from, to));
            } else {
                BlockSlot next = slots.above(changes.get(from).key());
                to = next == null ? changes.size() : endWithin(changes, from, new KeySpan(BlockRow.NONE, next.start()));
            }
        }
        evict();
    }

    private void change(BlockSlot slot, List<RowChange> changes) {
        RowBlock next = slot.block.after(changes);
        // Only the commit that inserts or deletes this key has needed it, such as that of an index entry.
        boolean wasForCommit = next.storedKeys() == 1 && slot.block.liveRows * next.liveRows == 0 && !slot.isUsed;
        boolean isCommitted = slot.isForCommit && changes.stream().anyMatch(change -> change.version() != null);
        if (wasForCommit || isCommitted || !keeps(next)) {
            remove(slot);
            return;
        }
        List<RowBlock> parts = next.split(settings);
        queues.replaceBlock(slot, parts.get(0));
        parts.subList(1, parts.size()).forEach(this::insert);
    }

    /** Removes the blocks of a span whose rows a write batch changes in an unknown way. */
    synchronized void forget(long batch, KeySpan span) {
        history.lose(batch);
        if (!failPoints.hit("block-of-removed-range-kept")) {
            removeOverlapping(span);
        }
        evict();
    }

    private void removeOverlapping(KeySpan span) {
        for (BlockSlot slot = slots.below(span.end(), false);
                slot != null && slot.block.span.endsAfter(span.start());
                slot = slots.below(slot.start(), false)) {
            remove(slot);
        }
    }

    private boolean keeps(RowBlock block) {
        return keepsLiveRows || 2L * block.liveRows <= block.storedKeys();
    }

    private void insert(RowBlock block) {
        if (!keeps(block)) {
            return;
        }
        BlockSlot slot = new BlockSlot(block, ticks, loads);
        // First, because a reader may run out of heap here, and the Store continues then.
        slots = slots.with(slot.start(), slot);
        // To load a merged block again takes much longer than its size suggests.
        queues.add(slot, block.horizon.purgedKeys() > settings.rows());
        noteUnrecorded(slot);
    }

    private void noteUnrecorded(@Nullable BlockSlot slot) {
        if (keepsLiveRows && slot != null && slot.block.horizon.purgedKeys() >= settings.longRunKeys()) {
            unrecorded.add(slot.start());
        }
    }

    /** Notes that the record of the run with this key has lost a part. */
    synchronized void noteUnrecorded(byte[] key) {
        noteUnrecorded(slots.below(key, true));
    }

    /** Returns the blocks for {@link DeletedRuns} since the last call. */
    synchronized List<RowBlock> takeUnrecorded() {
        List<RowBlock> blocks = unrecorded.stream()
                .map(start -> Objects.requireNonNull(slots.below(start, true)).block)
                .toList();
        unrecorded.clear();
        return blocks;
    }

    private void remove(BlockSlot slot) {
        slots = slots.without(slot.start());
        unrecorded.remove(slot.start());
        queues.remove(slot);
    }

    // ---- eviction --------------------------------------------------------------------------------------------------

    private void evict() {
        queues.evictAbove(settings.memory().shareBytes());
        sizeBytes = queues.sizeBytes();
    }

    /** Evicts idle blocks if others need their room, and follows the share of this Store. */
    synchronized void tick() {
        int before = ticks;
        ticks = before + 1;
        if (lacksRoom) {
            lacksRoom = false;
            queues.evictIdle(ticks);
        }
        evict();
    }

    private void endUse() {
        if (isInUse) {
            settings.memory().leave();
        }
        isInUse = false;
        history.clear();
    }

    synchronized void close() {
        endUse();
        closed = true;
        removeOverlapping(KeySpan.ALL);
        sizeBytes = 0;
    }
}
