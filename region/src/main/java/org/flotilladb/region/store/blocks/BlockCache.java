package org.flotilladb.region.store.blocks;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.blocks.BlockSlot.SlotQueue;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.KeyTree;
import org.jspecify.annotations.Nullable;

/**
 * The blocks of one Store. They do not overlap, and each has all changes up to the write batch that is being written.
 * Thread-safe: lookups take no lock.
 *
 * <p>A new block is on probation, and is evicted first unless a read uses it. So blocks that are read once do not displace
 * the others. See Yang et al., "FIFO queues are all you need for cache eviction" (2023).
 */
final class BlockCache {
    private static final int PROBATION_SHARE = 8;
    private static final int ROOM_SHARE = 64;
    private static final int HISTORY_SHARE = 16;
    private static final long MAX_HISTORY_BYTES = 1 << 20;

    /** About a minute. A block that was not read for so long makes room for large scans. */
    static final int IDLE_TICKS = 600;

    private static final int SLOTS_PER_TICK = 1024;

    /** One load replaces so many blocks of single keys at most. */
    private static final int MAX_REPLACED = 256;

    private static final int MISSED_KEYS_BITS = 14;

    /**
     * A key is worth an eviction if it was missing so often a short time before. Once would also happen by chance, and single keys
     * would then replace the blocks, in which a row takes a quarter of the memory. One less than a power of two.
     */
    private static final int MIN_EARLIER_MISSES = 3;

    /** A block of neighbors costs about as much as so many seeks. */
    private static final int MIN_MISSED_NEIGHBORS = 7;

    private final BlockSettings settings;
    private final boolean keepsLiveRows;
    private final FailPoints failPoints;
    /** By the start of their blocks. One thread at a time changes them. */
    private volatile KeyTree<BlockSlot> slots = new KeyTree<>();

    private final SlotQueue probation = new SlotQueue();
    private final SlotQueue proven = new SlotQueue();

    /** All changes after {@link #historyFrom}. A block that a reader has loaded may lack some of them. */
    private final ArrayDeque<RowChange> history = new ArrayDeque<>();

    /** The first keys of the blocks whose long runs of deleted keys are not recorded yet. */
    private final TreeSet<byte[]> unrecorded = new TreeSet<>(Arrays::compareUnsigned);

    private long historyBytes;
    private long historyFrom;

    /** Whether a reader has offered a block. Otherwise writes cost nothing. */
    private boolean isInUse;
    /** Whether the history was too short for the last load. */
    private boolean awaitsLoad;

    /**
     * The hashes of keys that were missing while there was no room, with a count in their last bits.
     * Races only change which keys are loaded.
     */
    private int @Nullable [] missedKeys;

    /** The last key that was missing, and how many of its neighbors were missing just before. Races have the same effect. */
    private byte[] lastMissed = BlockRow.NONE;

    private int missedNeighbors;

    private boolean closed;
    private volatile long sizeBytes;
    private volatile boolean lacksRoom;
    private volatile int ticks;
    private volatile int loads;

    /** @param keepsLiveRows false if the data store finds them as fast. Then only blocks with many deleted keys are kept */
    BlockCache(BlockSettings settings, boolean keepsLiveRows, FailPoints failPoints) {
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

    /** Notes that a key is missing. Returns whether it is worth an eviction. */
    boolean missesOften(byte[] key) {
        int[] hashes = missedKeys;
        if (hashes == null) {
            hashes = new int[1 << MISSED_KEYS_BITS];
            missedKeys = hashes;
        }
        int hash = (int) KeyFilter.hash(key);
        int at = hash * 0x9e3779b9 >>> (Integer.SIZE - MISSED_KEYS_BITS);
        int earlier = ((hashes[at] ^ hash) & ~MIN_EARLIER_MISSES) == 0 ? hashes[at] & MIN_EARLIER_MISSES : 0;
        hashes[at] = (hash & ~MIN_EARLIER_MISSES) | Math.min(earlier + 1, MIN_EARLIER_MISSES);
        return earlier == MIN_EARLIER_MISSES;
    }

    /** Notes that a key is missing. Returns whether a reader passes its table in key order, as a join or a MERGE often does. */
    boolean missesInOrder(byte[] key) {
        byte[] before = lastMissed;
        lastMissed = key;
        int last = key.length - 1;
        boolean follows = last >= 0
                && before.length == key.length
                && Arrays.mismatch(before, key) == last
                && key[last] == (byte) (before[last] + 1);
        missedNeighbors = follows ? missedNeighbors + 1 : 0;
        return missedNeighbors >= MIN_MISSED_NEIGHBORS;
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
        awaitsLoad = batch < historyFrom;
        if (closed || awaitsLoad) {
            return;
        }
        KeySpan span = new KeySpan(
                blocks.get(0).span.start(), blocks.get(blocks.size() - 1).span.end());
        List<RowChange> missed = changesSince(batch, span);
        removeOverlapping(span);
        int before = loads;
        loads = before + 1;
        int from = 0;
        for (RowBlock block : blocks) {
            int to = endWithin(missed, from, block.span);
            block.after(missed.subList(from, to)).split(settings).forEach(this::insert);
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

    private List<RowChange> changesSince(long batch, KeySpan span) {
        List<RowChange> found = new ArrayList<>();
        for (Iterator<RowChange> changes = history.descendingIterator(); changes.hasNext(); ) {
            RowChange change = changes.next();
            if (change.batch() <= batch) {
                break;
            }
            if (span.contains(change.key()) && !failPoints.hit("block-added-without-history")) {
                found.add(change);
            }
        }
        Collections.reverse(found);
        found.sort(RowChange.BY_KEY);
        return found;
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
            historyFrom = batch;
            return;
        }
        writes.replaced().forEach(span -> forget(batch, span));
        List<RowChange> changes = writes.changes(batch, failPoints);
        changes.sort(RowChange.BY_KEY);
        remember(changes);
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
        Objects.requireNonNull(slot.queue).sizeBytes += parts.get(0).heapBytes() - slot.block.heapBytes();
        slot.block = parts.get(0);
        parts.subList(1, parts.size()).forEach(this::insert);
    }

    private void remember(List<RowChange> changes) {
        long maxBytes = Math.min(MAX_HISTORY_BYTES, settings.memory().shareBytes() / HISTORY_SHARE);
        for (RowChange change : changes) {
            history.add(change);
            historyBytes += change.heapBytes();
            while (historyBytes > maxBytes) {
                RowChange oldest = history.remove();
                historyBytes -= oldest.heapBytes();
                historyFrom = Math.max(historyFrom, oldest.batch());
            }
        }
    }

    /** Removes the blocks of a span whose rows a write batch changes in an unknown way. */
    synchronized void forget(long batch, KeySpan span) {
        historyFrom = batch;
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
        (block.horizon.purgedKeys() > settings.rows() ? proven : probation).add(slot);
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
        Objects.requireNonNull(slot.queue).remove(slot);
    }

    // ---- eviction --------------------------------------------------------------------------------------------------

    private void evict() {
        long maxBytes = settings.memory().shareBytes();
        // Readers may mark blocks as fast as this loop clears the marks.
        int secondChances = SLOTS_PER_TICK;
        while (probation.sizeBytes + proven.sizeBytes > maxBytes) {
            boolean fromProbation = proven.oldest == null || probation.sizeBytes > maxBytes / PROBATION_SHARE;
            BlockSlot slot = Objects.requireNonNull(fromProbation ? probation.oldest : proven.oldest);
            if (slot.isUsed && !slot.isForCommit && (fromProbation || secondChances-- > 0)) {
                prove(slot);
            } else {
                remove(slot);
            }
        }
        sizeBytes = probation.sizeBytes + proven.sizeBytes;
    }

    private void prove(BlockSlot slot) {
        Objects.requireNonNull(slot.queue).remove(slot);
        slot.isUsed = false;
        proven.add(slot);
    }

    /** Evicts idle blocks if others need their room, and follows the share of this Store. */
    synchronized void tick() {
        int before = ticks;
        ticks = before + 1;
        if (lacksRoom) {
            lacksRoom = false;
            evictIdle(probation);
            evictIdle(proven);
        }
        evict();
    }

    private void evictIdle(SlotQueue queue) {
        for (int i = 0; i < SLOTS_PER_TICK && queue.oldest != null; i++) {
            BlockSlot slot = queue.oldest;
            if (ticks - slot.usedTick > IDLE_TICKS) {
                remove(slot);
            } else if (queue == proven || slot.isUsed) {
                queue.remove(slot);
                proven.add(slot);
            } else {
                break;
            }
        }
    }

    private void endUse() {
        if (isInUse) {
            settings.memory().leave();
        }
        isInUse = false;
        history.clear();
        historyBytes = 0;
    }

    synchronized void close() {
        endUse();
        closed = true;
        removeOverlapping(KeySpan.ALL);
        sizeBytes = 0;
    }
}
