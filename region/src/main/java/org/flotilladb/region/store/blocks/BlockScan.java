package org.flotilladb.region.store.blocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.jspecify.annotations.Nullable;

/** Reads one page of a {@link RowSnapshot}. It loads the blocks that are missing, and merges those of deleted rows. */
final class BlockScan {
    /** A load of more blocks belongs to a large scan, and evicts nothing. */
    private static final int MAX_SMALL_LOAD_BLOCKS = 4;

    /** Each load of a page has twice the keys of the one before, up to so many blocks. */
    private static final int MAX_GROWN_LOAD_BLOCKS = 16;

    /** A scan that needs no blocks for its rows loads them after so many blocks of deleted keys. */
    private static final int MAX_DELETED_BLOCKS = 2;

    /** For more rows of one block, a scan of the storage snapshot is cheaper than a seek for each. */
    private static final int MAX_SEEKS = 3;

    private static final int MAX_FIRST_CAPACITY = 256;

    private static final int MAX_COUNTED_ROWS = 1 << 20;

    /** The size of the rows that a count reads one by one. */
    private static final int COUNT_PAGE_BYTES = 1 << 20;

    private static final Pair COUNTED_ROW = new Pair(BlockRow.NONE, BlockRow.NONE);

    private final RowSnapshot snapshot;
    private final RowCache cache;
    private final BlockSettings settings;
    private final boolean reverse;
    private final int limit;
    private final int maxBytes;
    private final boolean onlyCounts;
    private final boolean isBulk;
    private final long readTs;
    private final long[] bypass;

    /** The keys that are not read yet; null when the page is complete. */
    private @Nullable KeySpan rest;

    private List<Pair> rows = List.of();

    /** The rows of whole blocks, which are not among {@link #rows}. */
    private int counted;

    private long bytes;
    private int keysPassed;
    private byte @Nullable [] resumeKey;
    private @Nullable LockInfo locked;

    private boolean hasMetDeleted;
    private int lastLoadKeys;

    /** Whether the first missing keys of the page were often missing before; null until a load lacks room. */
    private @Nullable Boolean isRepeated;

    /** The blocks with few live rows that the scan has passed, in its order. */
    private final List<RowBlock> sparse = new ArrayList<>();

    BlockScan(
            RowSnapshot snapshot, KeySpan span, boolean reverse, int limit, int maxBytes, long readTs, long[] bypass) {
        this.snapshot = snapshot;
        this.cache = snapshot.store.cache;
        this.settings = snapshot.store.settings;
        this.rest = span.endsAfter(span.start()) ? span : null;
        this.reverse = reverse;
        this.limit = limit;
        this.onlyCounts = maxBytes == LocalReads.ONLY_COUNT;
        this.maxBytes = onlyCounts ? COUNT_PAGE_BYTES : maxBytes;
        this.isBulk = maxBytes == LocalReads.BULK_BYTES;
        this.readTs = readTs;
        this.bypass = bypass;
    }

    /** @param region the keys that may be loaded */
    Page run(KeySpan region) {
        boolean mayWiden = !reverse && !isBulk && !snapshot.store.isInMemory();
        while (rest != null) {
            if (onlyCounts && countBlocks(rest)) {
                continue;
            }
            RowBlock block = reverse ? cache.atEnd(rest) : cache.at(rest.start());
            if (block != null) {
                read(block, rest);
            } else if (mayWiden) {
                mayWiden = false;
                loadNeighbors(rest, region);
            } else {
                KeySpan gap = cache.gap(rest, reverse);
                if (loads(gap)) {
                    load(gap);
                } else {
                    readWithoutBlocks(gap);
                }
            }
        }
        mergeSparse();
        return counted == 0
                ? new Page(rows, resumeKey, locked)
                : new Page(Collections.nCopies(counted + rows.size(), COUNTED_ROW), resumeKey, null);
    }

    /** Adds up the whole blocks with which a span begins. Returns false if there is none. */
    private boolean countBlocks(KeySpan span) {
        BlockCount count = new BlockCount(span.start());
        cache.visit(span, count);
        RowBlock last = count.last;
        if (last == null) {
            return false;
        }
        // The others end where a block starts, so inside the span.
        boolean isWhole = !span.endsBefore(last.span);
        byte[] end = isWhole ? last.span.end() : last.span.start();
        if (Arrays.equals(end, span.start())) {
            return false;
        }
        counted += count.liveRows - (isWhole ? 0 : last.liveRows);
        pass(new KeySpan(span.start(), end));
        return true;
    }

    /** Accepts adjacent blocks whose rows are all current. */
    private final class BlockCount implements Predicate<RowBlock> {
        private byte @Nullable [] nextStart;
        private @Nullable RowBlock last;
        private int liveRows;

        BlockCount(byte[] start) {
            nextStart = start;
        }

        @Override
        public boolean test(RowBlock block) {
            if (!Arrays.equals(block.span.start(), nextStart) || !block.isAllCurrent(snapshot.batch, readTs)) {
                return false;
            }
            last = block;
            liveRows += block.liveRows;
            nextStart = block.span.end();
            return counted + liveRows < MAX_COUNTED_ROWS;
        }
    }

    /**
     * The entries of an index for one value are few, and a block of their own would take as much memory as they do. So they are loaded
     * with those of the adjacent values.
     */
    private void loadNeighbors(KeySpan span, KeySpan region) {
        if (span.start().length == 0 || !cache.hasRoom()) {
            return;
        }
        int values = Math.max(2, settings.rows() / MAX_SMALL_LOAD_BLOCKS);
        KeySpan near = BlockStore.neighbors(span.start(), values).within(region);
        if (!near.endsBefore(span) && (span.startsAfter(near) || span.endsBefore(near))) {
            KeySpan missing = cache.gapAround(span.start(), near);
            int maxKeys = MAX_SMALL_LOAD_BLOCKS * settings.rows();
            RowBlock loaded = BlockLoader.load(snapshot.stored, snapshot.batch, missing, false, maxKeys);
            cache.add(List.of(loaded), snapshot.batch);
        }
    }

    /** A descending scan of the data store needs a seek for each row, so it is faster through blocks that are not kept. */
    private boolean loads(KeySpan gap) {
        return hasMetDeleted || (!snapshot.store.isInMemory() && (reverse || (!isBulk && keeps(gap, limit))));
    }

    private boolean keeps(KeySpan gap, int loadedKeys) {
        if (cache.hasRoom()) {
            return true;
        }
        if (loadedKeys > MAX_SMALL_LOAD_BLOCKS * settings.rows()) {
            return false;
        }
        if (isRepeated == null) {
            isRepeated = cache.missed.missesOften(reverse && gap.end() != null ? gap.end() : gap.start());
        }
        return isRepeated || hasMetDeleted;
    }

    private void load(KeySpan gap) {
        int grownKeys = Math.min(2 * lastLoadKeys, MAX_GROWN_LOAD_BLOCKS * settings.rows());
        lastLoadKeys =
                Math.max(Math.max(settings.rows(), grownKeys), Math.min(limit - rows.size(), MvccReader.MAX_KEYS));
        RowBlock loaded = BlockLoader.load(snapshot.stored, snapshot.batch, gap, reverse, lastLoadKeys);
        boolean isKept = keeps(gap, lastLoadKeys);
        List<RowBlock> blocks =
                isKept || loaded.liveRows < loaded.size() / 2 ? loaded.split(settings) : List.of(loaded);
        if (isKept) {
            cache.add(blocks, snapshot.batch);
        }
        for (int i = 0; i < blocks.size() && rest != null; i++) {
            read(blocks.get(reverse ? blocks.size() - 1 - i : i), rest);
        }
    }

    private void readWithoutBlocks(KeySpan gap) {
        Page page = scanStored(gap, MAX_DELETED_BLOCKS * settings.rows());
        hasMetDeleted = page.rows().isEmpty() && page.resumeKey() != null && page.locked() == null;
        if (!hasMetDeleted) {
            take(page, gap);
        }
    }

    /** Reads the first keys of a span from their block. */
    private void read(RowBlock block, KeySpan span) {
        if (!snapshot.serves(block, readTs)) {
            readStored(span.within(block.span));
            return;
        }
        if (settings.fitOneBlock(2L * block.liveRows, 2L * block.liveBytes)) {
            sparse.add(block);
        }
        int from = block.countBelow(span.start());
        int to = block.countBelow(span.end());
        int seeks = 0;
        for (int i = 0; i < to - from; i++) {
            int row = reverse ? to - 1 - i : from + i;
            boolean isCurrent = snapshot.isCurrent(block, row, readTs);
            if (isCurrent && !block.hasValue(row)) {
                continue;
            }
            byte[] key = block.key(row);
            if (isFull()) {
                endBefore(key, null);
                return;
            }
            if (isCurrent) {
                add(key, snapshot.value(block, row, key));
            } else if (++seeks > MAX_SEEKS && block.horizon.purgedKeys() == 0) {
                KeySpan left =
                        reverse ? new KeySpan(span.start(), KeySpan.of(key).end()) : new KeySpan(key, span.end());
                readStored(left.within(block.span));
                return;
            } else if (!seek(key)) {
                return;
            }
        }
        keysPassed += Math.max(1, to - from);
        pass(block.span);
    }

    /** Reads a key from the storage snapshot. Returns false if its lock ends the page. */
    private boolean seek(byte[] key) {
        Read read = MvccReader.get(snapshot.stored, key, readTs, bypass);
        if (read.locked() != null) {
            endBefore(key, read.locked());
        } else if (read.value() != null) {
            add(key, read.value());
        }
        return read.locked() == null;
    }

    private void readStored(KeySpan part) {
        keysPassed += settings.rows();
        take(scanStored(part, MvccReader.MAX_KEYS), part);
    }

    private Page scanStored(KeySpan part, int maxDeletedKeys) {
        return MvccReader.scan(
                snapshot.stored,
                part,
                reverse,
                new MvccReader.PageLimits(limit - rows.size(), (int) (maxBytes - bytes), maxDeletedKeys),
                readTs,
                bypass);
    }

    private void take(Page page, KeySpan part) {
        if (rows.isEmpty() && (page.resumeKey() != null || part == rest)) {
            rows = page.rows();
        } else {
            page.rows().forEach(row -> add(row.key(), row.value()));
        }
        if (page.resumeKey() == null) {
            pass(part);
        } else {
            end(page.resumeKey(), page.locked());
        }
    }

    private void add(byte[] key, byte[] value) {
        if (rows.isEmpty()) {
            rows = new ArrayList<>(Math.min(limit, MAX_FIRST_CAPACITY));
        }
        rows.add(new Pair(key, value));
        bytes += key.length + value.length;
    }

    private boolean isFull() {
        return rows.size() >= limit || bytes >= maxBytes || counted >= MAX_COUNTED_ROWS;
    }

    /** Continues after keys that are read. */
    private void pass(KeySpan part) {
        if (rest == null || !(reverse ? part.startsAfter(rest) : part.endsBefore(rest))) {
            rest = null;
        } else if (isFull() || keysPassed >= MvccReader.MAX_KEYS) {
            end(reverse ? part.start() : part.end(), null);
        } else {
            rest = reverse ? new KeySpan(rest.start(), part.start()) : new KeySpan(part.end(), rest.end());
        }
    }

    private void endBefore(byte[] key, @Nullable LockInfo lock) {
        end(reverse ? KeySpan.of(key).end() : key, lock);
    }

    private void end(byte[] resume, @Nullable LockInfo lock) {
        rest = null;
        resumeKey = resume;
        locked = rows.isEmpty() ? lock : null;
    }

    /**
     * Merges the sparse blocks, so that the next scan passes n deleted keys in about log n steps. A merged block serves no
     * reader from before its last deletion. So it has at most as many keys as follow it in the scan: the poll of a queue
     * that has missed the last n deletions reads about 2n keys from its storage snapshot, and not all.
     */
    private void mergeSparse() {
        long followingKeys = 0;
        for (int to = sparse.size(), from; to > 0; to = from) {
            long keys = 0;
            long liveRows = 0;
            long liveBytes = 0;
            for (from = to; from > 0; from--) {
                RowBlock block = sparse.get(from - 1);
                liveRows += block.liveRows;
                liveBytes += block.liveBytes;
                long blockKeys = Math.max(1, block.storedKeys());
                if (from < to
                        && (keys + blockKeys > followingKeys
                                || !settings.fitOneBlock(2 * liveRows, 2 * liveBytes)
                                || !areAdjacent(block, sparse.get(from)))) {
                    break;
                }
                keys += blockKeys;
            }
            if (to - from > 1) {
                List<RowBlock> blocks = new ArrayList<>(sparse.subList(from, to));
                if (reverse) {
                    Collections.reverse(blocks);
                }
                cache.add(List.of(RowBlock.merge(blocks)), snapshot.batch);
            }
            followingKeys += keys;
        }
    }

    private boolean areAdjacent(RowBlock block, RowBlock next) {
        return reverse
                ? Arrays.equals(next.span.end(), block.span.start())
                : Arrays.equals(block.span.end(), next.span.start());
    }
}
