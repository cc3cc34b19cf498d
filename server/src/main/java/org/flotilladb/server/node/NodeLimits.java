package org.flotilladb.server.node;

import java.util.OptionalLong;
import org.flotilladb.region.storage.rocksdb.DataMemory;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.flotilladb.region.store.blocks.BlockSettings;
import org.flotilladb.region.store.common.LogSettings;
import org.flotilladb.server.node.join.NodeStartException;

/**
 * The memory, disk space and threads that a node may use.
 *
 * @param data memory outside the heap for the block cache and write buffers
 * @param blocks the row cache on the heap
 * @param logBytes memory on the heap for the newest entries of the Raft logs
 * @param diskBytes the largest size of the data directory; 0: the size of the disk
 * @param networkThreads event loops for connections
 */
record NodeLimits(DataMemory data, BlockSettings blocks, long logBytes, long diskBytes, int networkThreads) {
    private static final long MIN_MEMORY_BYTES = 64L << 20;
    private static final long MIN_DISK_BYTES = 1L << 30;
    private static final int MAX_THREADS = 64;

    /**
     * Returns the limits of a server process.
     *
     * @param cacheBytes the size of the block cache; empty for a size that suits the machine
     * @param rowCacheBytes 0 for a size that suits the heap
     * @throws NodeStartException if the row cache does not suit it
     */
    static NodeLimits ofServer(OptionalLong cacheBytes, long rowCacheBytes) {
        DataMemory data = MemoryBudget.serverData();
        if (cacheBytes.isPresent()) {
            data = new DataMemory(cacheBytes.getAsLong() + data.writeBufferBytes(), data.writeBufferBytes());
        }
        return new NodeLimits(
                data, MemoryBudget.rowCache("--row-cache-bytes", rowCacheBytes), MemoryBudget.logBytes(), 0, 2);
    }

    /**
     * Returns the limits for a node inside an application.
     *
     * @param memoryBytes all memory outside the heap
     * @throws NodeStartException if a limit is out of its range
     */
    static NodeLimits ofApplication(long memoryBytes, long rowCacheBytes, long diskBytes, long networkThreads) {
        if (memoryBytes < MIN_MEMORY_BYTES) {
            throw new NodeStartException(
                    "MAX_MEMORY_BYTES must be " + MIN_MEMORY_BYTES + " or more, it is " + memoryBytes + ".");
        }
        if (diskBytes != 0 && diskBytes < MIN_DISK_BYTES) {
            throw new NodeStartException("MAX_DISK_BYTES must be " + MIN_DISK_BYTES
                    + " or more, or 0 for the whole disk; it is " + diskBytes + ".");
        }
        if (networkThreads < 1 || networkThreads > MAX_THREADS) {
            throw new NodeStartException(
                    "NETWORK_THREADS must be from 1 to " + MAX_THREADS + ", it is " + networkThreads + ".");
        }
        return new NodeLimits(
                DataMemory.of(memoryBytes - RocksLogStore.MEMORY_BYTES),
                MemoryBudget.rowCache("ROW_CACHE_BYTES", rowCacheBytes),
                MemoryBudget.logBytes(),
                diskBytes,
                (int) networkThreads);
    }

    LogSettings logs() {
        return LogSettings.ofMemory(logBytes);
    }
}
