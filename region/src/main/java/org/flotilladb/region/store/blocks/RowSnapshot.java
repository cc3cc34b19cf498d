package org.flotilladb.region.store.blocks;

import java.util.Arrays;
import java.util.List;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.jspecify.annotations.Nullable;

/**
 * Reads one storage snapshot, with the results of {@link MvccReader}. A row comes from its block if it has no lock, and has
 * changed neither after the storage snapshot nor after the timestamp of the read. Not thread-safe.
 */
public final class RowSnapshot implements AutoCloseable {
    final BlockStore store;

    /** The storage snapshot contains this write batch, and perhaps later ones. */
    final long batch;

    final KvSnapshot stored;

    /** The block of the last key. Rows that a query reads in turn were often inserted in turn. */
    private @Nullable RowBlock last;

    RowSnapshot(BlockStore store, long batch, KvSnapshot stored) {
        this.store = store;
        this.batch = batch;
        this.stored = stored;
    }

    /**
     * See {@link MvccReader#get(org.flotilladb.region.runtime.KvReader, byte[], long, long[])}.
     *
     * @param region the keys that may be read with this one
     */
    public Read get(byte[] key, KeySpan region, long readTs, long[] bypass) {
        if (store.isInMemory()) {
            return MvccReader.get(stored, key, readTs, bypass);
        }
        RowBlock block = last != null && last.span.contains(key) ? last : store.cache.at(key);
        if (block == null) {
            if (store.filters.lacks(key, batch) && stored.get(Family.LOCK, MvccKeys.prefix(key)) == null) {
                return observed(key, readTs, bypass, Read.ABSENT);
            }
            boolean wantsNeighbors = store.cache.hasRoom() || store.cache.missed.missesInOrder(key);
            if (!wantsNeighbors && !store.cache.missed.missesOften(key)) {
                return seek(key, readTs, bypass);
            }
            block = store.load(key, wantsNeighbors, region, stored, batch);
        }
        last = block;
        int row = block.find(key);
        if (!serves(block, readTs) || (row >= 0 && !isCurrent(block, row, readTs))) {
            return MvccReader.get(stored, key, readTs, bypass);
        }
        Read read = row >= 0 && block.hasValue(row) ? new Read(value(block, row, key), null) : Read.ABSENT;
        return observed(key, readTs, bypass, read);
    }

    /** Announces the keys of the next calls of {@link #get}. */
    public void prefetch(List<byte[]> keys) {
        if (store.isInMemory()) {
            byte[][] prefixes = new byte[keys.size()][];
            Arrays.setAll(prefixes, i -> MvccKeys.prefix(keys.get(i)));
            stored.prefetchVersions(prefixes);
        }
    }

    /** Reads a key that is not worth an eviction. */
    private Read seek(byte[] key, long readTs, long[] bypass) {
        Read read = MvccReader.get(stored, key, readTs, bypass);
        if (read.value() == null) {
            store.filters.missed(key);
        }
        return read;
    }

    private Read observed(byte[] key, long readTs, long[] bypass, Read read) {
        if (store.settings.observer() != null) {
            store.settings.observer().read(stored, key, readTs, bypass, read);
        }
        return read;
    }

    /** See {@link MvccReader#scan}. The page may end at another key. Loads no key outside of the span. */
    public Page scan(KeySpan span, boolean reverse, int limit, int maxBytes, long readTs, long[] bypass) {
        return scan(span, span, reverse, limit, maxBytes, readTs, bypass);
    }

    /** @param region the keys that may be read with those of the span */
    public Page scan(
            KeySpan span, KeySpan region, boolean reverse, int limit, int maxBytes, long readTs, long[] bypass) {
        Page page = new BlockScan(this, span, reverse, limit, maxBytes, readTs, bypass).run(region);
        if (store.settings.observer() != null) {
            store.settings.observer().scanned(stored, span, reverse, readTs, bypass, page);
        }
        return page;
    }

    boolean serves(RowBlock block, long readTs) {
        return block.serves(batch, readTs) || store.failPoints.hit("block-horizon-unseen");
    }

    boolean isCurrent(RowBlock block, int row, long readTs) {
        return block.isCurrent(row, batch, readTs)
                || (store.failPoints.hit("block-row-of-later-batch") && block.isCurrent(row, Long.MAX_VALUE, readTs));
    }

    byte[] value(RowBlock block, int row, byte[] key) {
        byte[] value = block.inlineValue(row);
        return value != null ? value : MvccReader.valueOf(stored, key, block.version(row));
    }

    @Override
    public void close() {
        stored.close();
    }
}
