package org.flotilladb.region.store.blocks;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.region.runtime.DataCompactor;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.jspecify.annotations.Nullable;

/**
 * A data store with blocks of its newest rows, and bloom filters of its keys. All writes must pass through it. The methods of {@link KvReader} and
 * {@link #snapshot} bypass the blocks, so that checksums and Raft snapshots see what is stored. One thread writes, and any
 * thread reads.
 */
public final class BlockStore implements KvStore {
    final BlockSettings settings;
    final RowCache cache;
    final KeyFilters filters;
    final FailPoints failPoints;

    /** The search for a change passes so many blocks, which takes as long as a few seeks. */
    private static final int MAX_UNCHANGED_BLOCKS = 256;

    private final KvStore stored;
    private final DeletedRuns deletedRuns;

    /** The keys of the finished collections. */
    private final Map<String, KeySpan> collected = new ConcurrentSkipListMap<>();

    /** The number of the last write batch that new storage snapshots are certain to contain. */
    private volatile long visibleBatch;

    /** @param background builds the bloom filters */
    public BlockStore(KvStore stored, BlockSettings settings, Executor background, FailPoints failPoints) {
        this.stored = stored;
        this.settings = settings;
        this.failPoints = failPoints;
        this.cache = new RowCache(settings, !stored.isInMemory(), failPoints);
        this.filters = new KeyFilters(stored, settings, background);
        this.deletedRuns = new DeletedRuns(stored, settings);
        deletedRuns.blocks().forEach(block -> cache.add(List.of(block), 0));
        cache.takeUnrecorded();
    }

    // ---- rows ------------------------------------------------------------------------------------------------------

    /** The rows of this moment. The caller must close them soon. */
    public RowSnapshot rows() {
        // The number comes first: the storage snapshot may be newer than it, but not older.
        long batch = visibleBatch;
        return new RowSnapshot(this, batch, stored.snapshot());
    }

    /**
     * Like {@link MvccCommands#newest}, but the version may be one that garbage collection has removed. For the writing
     * thread. It loads no block: the keys of a large commit would only displace others.
     */
    public @Nullable Pair newest(byte[] key) {
        RowBlock block = cache.at(key);
        if (block == null) {
            return filters.lacks(key, visibleBatch) ? observed(key, null) : seekNewest(key);
        }
        int at = block.find(key);
        BlockRow row = at < 0 ? BlockRow.withoutVersion(key) : block.row(at);
        if (row.commitTs() == 0 && block.horizon.purgedTs() > 0) {
            return MvccCommands.newest(stored, key);
        }
        Pair version = row.newestTs() == 0
                ? null
                : new Pair(MvccKeys.write(key, row.newestTs()), row.lockTs() > 0 ? row.lockVersion() : row.version());
        return observed(key, version);
    }

    /**
     * Returns a span without its first keys, as far as the blocks show that they have neither an exclusive lock nor a new value or deletion
     * above a timestamp; null if that holds for all keys. For the writing thread.
     */
    public @Nullable KeySpan fromFirstChange(KeySpan span, long readTs) {
        KeySpan rest = span;
        for (int passed = 0; passed < MAX_UNCHANGED_BLOCKS && rest.endsAfter(rest.start()); passed++) {
            RowBlock block = cache.at(rest.start());
            if (block == null || block.horizon.purgedTs() > readTs) {
                break;
            }
            byte[] changed = block.firstChanged(rest.start(), readTs);
            if (changed != null) {
                return span.endsAfter(changed) ? new KeySpan(changed, span.end()) : null;
            }
            if (!block.span.endsBefore(span)) {
                return null;
            }
            rest = new KeySpan(block.span.end(), span.end());
        }
        return rest;
    }

    private @Nullable Pair seekNewest(byte[] key) {
        Pair found = MvccCommands.newest(stored, key);
        if (found == null) {
            filters.missed(key);
        }
        return found;
    }

    private @Nullable Pair observed(byte[] key, @Nullable Pair version) {
        if (settings.observer() != null) {
            settings.observer().foundNewest(stored, key, version);
        }
        return version;
    }

    /**
     * Loads a key, so that {@link #newest} need not wait for the disk.
     *
     * @param region the keys that may be read with this one
     */
    public void prefetch(byte[] key, KeySpan region) {
        long batch = visibleBatch;
        if (cache.at(key) != null || filters.lacks(key, batch)) {
            return;
        }
        boolean hasRoom = cache.hasRoom();
        if (hasRoom || cache.missed.missesOften(key)) {
            load(key, hasRoom, region, stored, batch);
        } else {
            cache.addForCommit(noted(key, BlockLoader.loadKey(stored, batch, key)), batch);
        }
    }

    RowBlock load(byte[] key, boolean withNeighbors, KeySpan region, KvReader rows, long batch) {
        RowBlock block = null;
        if (key.length > 0 && withNeighbors) {
            KeySpan missing =
                    cache.gapAround(key, neighbors(key, settings.rows()).within(region));
            block = BlockLoader.load(rows, batch, missing, false, settings.rows());
        }
        if (block == null || !block.span.contains(key)) {
            block = BlockLoader.loadKey(rows, batch, key);
        }
        cache.add(List.of(block), batch);
        return noted(key, block);
    }

    private RowBlock noted(byte[] key, RowBlock loaded) {
        if (loaded.find(key) < 0) {
            filters.missed(key);
        }
        return loaded;
    }

    /**
     * The keys that differ from this one only in their last bits, and those that begin with them. The span is narrow, so that a search
     * cannot pass many deletion markers of other keys.
     *
     * @param count a power of two up to 256
     */
    static KeySpan neighbors(byte[] key, int count) {
        byte[] first = key.clone();
        first[key.length - 1] &= (byte) -count;
        byte[] end = key.clone();
        end[key.length - 1] |= (byte) (count - 1);
        for (int at = key.length - 1; at >= 0; at--) {
            if (++end[at] != 0) {
                return new KeySpan(first, end);
            }
        }
        return new KeySpan(first, KeySpan.of(key).end());
    }

    @Override
    public void tick() {
        stored.tick();
        cache.tick();
        filters.tick();
        changeRuns(batch -> {
            cache.takeUnrecorded().forEach(block -> deletedRuns.record(block, batch));
            deletedRuns.confirm(batch);
        });
    }

    private void changeRuns(Consumer<KvBatch> change) {
        boolean isWritten = false;
        try {
            KvBatch batch = stored.batch();
            change.accept(batch);
            if (!batch.isEmpty()) {
                stored.write(batch);
            }
            isWritten = true;
        } finally {
            if (!isWritten) {
                deletedRuns.writeFailed();
            }
        }
    }

    /** The heap that the blocks take. */
    public long blockBytes() {
        return cache.sizeBytes();
    }

    public long maxBlockBytes() {
        return settings.memory().shareBytes();
    }

    /** The heap that the bloom filters take. */
    public long filterBytes() {
        return filters.sizeBytes();
    }

    // ---- writes ----------------------------------------------------------------------------------------------------

    @Override
    public KvBatch batch() {
        return new RowWrites(stored.batch(), failPoints);
    }

    @Override
    public void write(KvBatch batch) {
        RowWrites writes = (RowWrites) batch;
        if (!writes.changesRows()) {
            stored.write(writes.stored);
            return;
        }
        long number = visibleBatch + 1;
        boolean isWritten = false;
        try {
            // The blocks come first: a reader must find the marks of all changes that its storage snapshot has.
            cache.apply(number, writes);
            if (!failPoints.hit("deleted-run-kept")) {
                deletedRuns.beforeWrite(writes).forEach(cache::noteUnrecorded);
            }
            synchronized (filters) {
                if (!failPoints.hit("filter-key-unseen")) {
                    filters.apply(number, writes);
                }
                stored.write(writes.stored);
            }
            isWritten = true;
        } finally {
            if (!isWritten) {
                cache.forget(number, KeySpan.ALL);
                deletedRuns.writeFailed();
            }
            visibleBatch = number;
        }
    }

    @Override
    public Collection collect(String name) {
        collected.remove(name);
        return new MeasuredCollection(name, stored.collect(name));
    }

    @Override
    public void ingest(String name) {
        long number = visibleBatch + 1;
        KeySpan span = collected.getOrDefault(name, KeySpan.ALL);
        cache.forget(number, span);
        try {
            changeRuns(batch -> deletedRuns.cut(span, batch));
            synchronized (filters) {
                filters.forget(number, span);
                stored.ingest(name);
            }
        } finally {
            visibleBatch = number;
        }
    }

    @Override
    public byte[] fileOf(Family family, Consumer<BiConsumer<byte[], byte[]>> rows) {
        return stored.fileOf(family, rows);
    }

    @Override
    public void stage(String name, Map<Family, ByteBuffer> files) {
        stored.stage(name, files);
    }

    @Override
    public void dropCollection(String name) {
        collected.remove(name);
        stored.dropCollection(name);
    }

    /** Frees the blocks and the filters. The data store stays open. */
    @Override
    public void close() {
        cache.close();
        filters.close();
    }

    /** Notes the keys of its rows, so that the blocks of other Regions stay when it is ingested. */
    private final class MeasuredCollection implements Collection {
        private final String name;
        private final Collection rows;
        private byte @Nullable [] first;
        private byte[] last = BlockRow.NONE;

        MeasuredCollection(String name, Collection rows) {
            this.name = name;
            this.rows = rows;
        }

        @Override
        public void put(Family family, byte[] key, byte[] value) {
            rows.put(family, key, value);
            if (RowWrites.isInBlocks(family)) {
                first = first == null || Arrays.compareUnsigned(key, first) < 0 ? key : first;
                last = Arrays.compareUnsigned(key, last) > 0 ? key : last;
            }
        }

        @Override
        public void finish() {
            rows.finish();
            collected.put(name, first == null ? KeySpan.of(last) : MvccKeys.userKeys(first, last));
        }

        @Override
        public void close() {
            rows.close();
        }
    }

    // ---- the data store --------------------------------------------------------------------------------------------

    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
        return stored.get(family, key);
    }

    @Override
    public @Nullable Pair first(Family family, byte[] key, byte @Nullable [] upper) {
        return stored.first(family, key, upper);
    }

    @Override
    public KvCursor cursor(Family family, byte @Nullable [] lower, byte @Nullable [] upper) {
        return stored.cursor(family, lower, upper);
    }

    @Override
    public KvCursor passing(Family family, byte @Nullable [] lower, byte @Nullable [] upper) {
        return stored.passing(family, lower, upper);
    }

    @Override
    public KvSnapshot snapshot() {
        return stored.snapshot();
    }

    @Override
    public boolean isUnrepaired() {
        return stored.isUnrepaired();
    }

    @Override
    public boolean isInMemory() {
        return stored.isInMemory();
    }

    @Override
    public NativeMemory nativeMemory() {
        return stored.nativeMemory();
    }

    @Override
    public void sync() {
        stored.sync();
    }

    @Override
    public long approximateSizeBytes(byte @Nullable [] start, byte @Nullable [] end) {
        return stored.approximateSizeBytes(start, end);
    }

    @Override
    public long approximateRowBytes(byte @Nullable [] start, byte @Nullable [] end) {
        return stored.approximateRowBytes(start, end);
    }

    @Override
    public DataCompactor compactor() {
        return stored.compactor();
    }

    @Override
    public List<String> collections() {
        return stored.collections();
    }
}
