package org.flotilladb.server.node;

import java.lang.management.ManagementFactory;
import org.flotilladb.base.JitCompilers;
import org.flotilladb.driver.jdbc.DriverVersion;
import org.flotilladb.driver.metrics.FlotillaMetric;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.region.runtime.KvStore.NativeMemory;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;

/** Builds the status of a node and its process. */
public final class ProcessStatus {
    private ProcessStatus() {}

    public static NodeStatusResponse of(Store store) {
        long[] regions = store.regionsAndLeaders();
        StoreCounters counters = store.counters();
        long cpuMs = 0;
        if (ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean system) {
            cpuMs = system.getProcessCpuTime() / 1_000_000L;
        }
        Runtime runtime = Runtime.getRuntime();
        BlockStore blocks = store.data();
        NativeMemory outsideHeap = blocks.nativeMemory();
        return NodeStatusResponse.newBuilder()
                .setStoreId(store.storeId())
                .setProcessCpuMs(cpuMs)
                .setCompilerMs(JitCompilers.totalMs())
                .setPid(ProcessHandle.current().pid())
                .setRegions(regions[0])
                .setLeaders(regions[1])
                .setLogSyncs(store.logSyncs())
                .setLogSyncUs(store.logSyncNs() / 1000)
                .setOnePhaseCommits(counters.get(StoreCounter.ONE_PHASE_COMMITS))
                .setTwoPhaseCommits(counters.get(StoreCounter.TWO_PHASE_COMMITS))
                .setLogEntries(counters.get(StoreCounter.PROPOSALS))
                .setMessagesSent(counters.get(StoreCounter.MESSAGES_SENT))
                .setRequests(counters.get(StoreCounter.REQUESTS))
                .setOldVersionsRemoved(counters.get(StoreCounter.OLD_VERSIONS_REMOVED))
                .setDroppedRangesRemoved(counters.get(StoreCounter.DROPPED_RANGES_REMOVED))
                .setNewestReadsAtLeaders(counters.get(StoreCounter.NEWEST_READS_AT_LEADERS))
                .setNewestReadsAtReplicas(counters.get(StoreCounter.NEWEST_READS_AT_REPLICAS))
                .setNewestReadsOfSeveralRegions(counters.get(StoreCounter.NEWEST_READS_OF_SEVERAL_REGIONS))
                .setStaleReads(counters.get(StoreCounter.STALE_READS))
                .setClosedReads(counters.get(StoreCounter.CLOSED_READS))
                .setTimestampReads(counters.get(StoreCounter.TIMESTAMP_READS))
                .putAllRemoteQueries(counters.remoteQueries())
                .setLeaseHolderWaitMs(counters.get(StoreCounter.LEASE_HOLDER_WAIT_NS) / 1_000_000L)
                .setTransactionsWaiting(counters.get(StoreCounter.WAITING))
                .setHeapUsedBytes(runtime.totalMemory() - runtime.freeMemory())
                .setRowBlocksBytes(blocks.blockBytes())
                .putAllCounters(FlotillaMetric.ofProcess())
                .putCounters("row_blocks_max_bytes", blocks.maxBlockBytes())
                .putCounters("key_filters_bytes", blocks.filterBytes())
                .putCounters("file_cache_bytes", outsideHeap.cacheBytes())
                .putCounters("write_buffers_bytes", outsideHeap.writeBufferBytes())
                .putCounters("heap_max_bytes", runtime.maxMemory())
                .putCounters("lock_waits", counters.get(StoreCounter.LOCK_WAITS))
                .putCounters("deadlocks", counters.get(StoreCounter.DEADLOCKS))
                .putCounters("replication_lag_entries", counters.get(StoreCounter.LAG_ENTRIES))
                .putCounters("leases_suspended", counters.get(StoreCounter.LEASES_SUSPENDED))
                .setVersion(DriverVersion.VERSION)
                .setPlacementSilentMs(store.placementSilentMs())
                .build();
    }
}
