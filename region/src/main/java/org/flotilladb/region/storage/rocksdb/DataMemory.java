package org.flotilladb.region.storage.rocksdb;

import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;

/**
 * Limits for the memory outside of the Java heap that {@link RocksKvStore} uses. Immutable.
 *
 * @param totalBytes the size of the block cache, which is charged with the blocks of rows, indexes and filters, and
 *     with the write buffers
 * @param writeBufferBytes the size of all write buffers at which RocksDB writes one of them to a file
 */
public record DataMemory(long totalBytes, long writeBufferBytes) {
    /** More would not save much work of compactions, and a restart reads their content from the write-ahead log. */
    private static final long MAX_WRITE_BUFFER_BYTES = 256L << 20;

    /** RocksDB's default of up to 64 shards leaves each too small for a large block. */
    private static final long MIN_SHARD_BYTES = 4L << 20;

    private static final int MAX_SHARDS = 64;
    /** The share of the cache in which rows cannot evict the blocks of indexes and filters. */
    private static final double INDEX_SHARE = 0.5;

    /** Gives up to half of the memory to the write buffers. */
    public static DataMemory of(long totalBytes) {
        return new DataMemory(totalBytes, Math.min(totalBytes / 2, MAX_WRITE_BUFFER_BYTES));
    }

    /** Has room for a cache of this size beside write buffers of the largest size. */
    public static DataMemory ofCache(long cacheBytes) {
        return new DataMemory(cacheBytes + MAX_WRITE_BUFFER_BYTES, MAX_WRITE_BUFFER_BYTES);
    }

    /** Divides the memory equally, for a process with several Stores. */
    public DataMemory share(int databases) {
        return new DataMemory(totalBytes / databases, writeBufferBytes / databases);
    }

    static Cache newCache(long sizeBytes) {
        long shards = Math.max(1, Math.min(sizeBytes / MIN_SHARD_BYTES, MAX_SHARDS));
        return new LRUCache(sizeBytes, Long.numberOfTrailingZeros(Long.highestOneBit(shards)), false, INDEX_SHARE);
    }

    /**
     * By default RocksDB keeps the index and filter of each file in memory beside the cache, so they grow with the data.
     * In the cache they need partitions: otherwise a miss would read megabytes.
     */
    static BlockBasedTableConfig tablesIn(Cache cache) {
        return new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setCacheIndexAndFilterBlocks(true)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinL0FilterAndIndexBlocksInCache(true)
                .setPinTopLevelIndexAndFilter(true)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true);
    }
}
