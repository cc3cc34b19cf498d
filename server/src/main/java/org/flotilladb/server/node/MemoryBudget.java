package org.flotilladb.server.node;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.storage.rocksdb.DataMemory;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.flotilladb.region.store.blocks.BlockMemory;
import org.flotilladb.region.store.blocks.BlockSettings;
import org.flotilladb.server.node.join.NodeStartException;

/** Sizes of the caches of a Store, as shares of the heap of this process or of the memory of its machine. */
final class MemoryBudget {
    /** The application and the sessions need most of a heap of this size. */
    private static final long SMALL_HEAP_BYTES = 256L << 20;

    private static final long MIN_ROW_CACHE_BYTES = 1L << 20;

    /** The row cache that the Stores of this process share, unless they have a size of their own. */
    static final BlockSettings BLOCKS =
            BlockSettings.of(new BlockMemory(rowCacheBytes(Runtime.getRuntime().maxMemory())));

    private static final int LOG_SHARE = 16;

    private static final int BLOCK_CACHE_SHARE = 16;
    private static final long MIN_BLOCK_CACHE_BYTES = 128L << 20;
    /** Compiled code, classes, stacks, network buffers, the collector's tables, and the work of RocksDB's threads. */
    private static final long JVM_BYTES = 320L << 20;

    private static final long MIN_DATA_BYTES = 30L << 20;

    private MemoryBudget() {}

    /** An eighth of a small heap, and a quarter of what a larger one has beyond it. */
    static long rowCacheBytes(long heapBytes) {
        return (heapBytes + Math.max(0, heapBytes - SMALL_HEAP_BYTES)) / 8;
    }

    /**
     * @param setting the name of the size, for the message
     * @param sizeBytes 0 for the default
     * @throws NodeStartException if the size does not suit the heap
     */
    static BlockSettings rowCache(String setting, long sizeBytes) {
        long maxBytes = Runtime.getRuntime().maxMemory() / 2;
        if (sizeBytes != 0 && (sizeBytes < MIN_ROW_CACHE_BYTES || sizeBytes > maxBytes)) {
            throw new NodeStartException(setting + " must be from " + MIN_ROW_CACHE_BYTES + " to " + maxBytes
                    + ", which is half of the heap (-Xmx), or 0 for the default; it is " + sizeBytes + ".");
        }
        return sizeBytes == 0 ? BLOCKS : BlockSettings.of(new BlockMemory(sizeBytes));
    }

    /** The default of a server in this machine or container. It takes this memory only as its cache fills. */
    static DataMemory serverData() {
        long machineBytes = ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : 0;
        return serverData(machineBytes, Runtime.getRuntime().maxMemory());
    }

    /**
     * A cache of a 16th of the machine and the write buffers, or as much as the heap and the JVM leave.
     *
     * @param machineBytes 0 if it is unknown
     */
    static DataMemory serverData(long machineBytes, long heapBytes) {
        DataMemory wanted = DataMemory.ofCache(Math.max(MIN_BLOCK_CACHE_BYTES, machineBytes / BLOCK_CACHE_SHARE));
        long leftBytes = machineBytes - heapBytes - JVM_BYTES - RocksLogStore.MEMORY_BYTES;
        return machineBytes == 0 || wanted.totalBytes() <= leftBytes
                ? wanted
                : DataMemory.of(Math.max(MIN_DATA_BYTES, leftBytes));
    }

    /** The memory for the newest entries of all Raft logs in this process: at most a 16th of the heap. */
    static long logBytes() {
        return Math.min(LogMemory.DEFAULT_MAX_BYTES, Runtime.getRuntime().maxMemory() / LOG_SHARE);
    }
}
