package org.flotilladb.server.node;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.storage.rocksdb.DataMemory;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.flotilladb.region.store.blocks.BlockMemory;
import org.flotilladb.region.store.blocks.BlockSettings;

/** Sizes of the caches of a Store, as shares of the heap of this process or of the memory of its machine. */
final class MemoryBudget {
    /** The newest rows of all Stores in this process take at most an eighth of the heap together. */
    static final BlockSettings BLOCKS =
            BlockSettings.of(new BlockMemory(Runtime.getRuntime().maxMemory() / 8));

    private static final int LOG_SHARE = 16;

    private static final int BLOCK_CACHE_SHARE = 16;
    private static final long MIN_BLOCK_CACHE_BYTES = 128L << 20;
    /** Compiled code, classes, stacks, network buffers, the collector's tables, and the work of RocksDB's threads. */
    private static final long JVM_BYTES = 250L << 20;

    private static final long MIN_DATA_BYTES = 30L << 20;

    private MemoryBudget() {}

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
