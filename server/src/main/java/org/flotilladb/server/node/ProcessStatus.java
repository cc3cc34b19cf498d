package org.flotilladb.server.node;

import org.flotilladb.base.JitCompilers;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import org.flotilladb.driver.jdbc.DriverVersion;
import org.flotilladb.driver.metrics.FlotillaMetric;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.region.store.Store;

/** Builds the status of a node and its process. */
public final class ProcessStatus {
    private ProcessStatus() {}

    public static NodeStatusResponse of(Store store) {
        long[] regions = store.regionsAndLeaders();
        long cpuMs = 0;
        if (ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean system) {
            cpuMs = system.getProcessCpuTime() / 1_000_000L;
        }
        Runtime runtime = Runtime.getRuntime();
        return NodeStatusResponse.newBuilder()
                .setStoreId(store.storeId())
                .setProcessCpuMs(cpuMs)
                .setCompilerMs(JitCompilers.totalMs())
                .setPid(ProcessHandle.current().pid())
                .setRegions(regions[0])
                .setLeaders(regions[1])
                .setLogSyncs(store.logSyncs())
                .setLogSyncUs(store.logSyncNs() / 1000)
                .setOnePhaseCommits(store.counters().onePhaseCommits())
                .setTwoPhaseCommits(store.counters().twoPhaseCommits())
                .setLogEntries(store.counters().proposals())
                .setMessagesSent(store.counters().messagesSent())
                .setRequests(store.counters().requests())
                .setOldVersionsRemoved(store.counters().oldVersionsRemoved())
                .setDroppedRangesRemoved(store.counters().droppedRangesRemoved())
                .setNewestReadsAtLeaders(store.counters().newestReadsAtLeaders())
                .setNewestReadsAtReplicas(store.counters().newestReadsAtReplicas())
                .setNewestReadsOfSeveralRegions(store.counters().newestReadsOfSeveralRegions())
                .setStaleReads(store.counters().staleReads())
                .setClosedReads(store.counters().closedReads())
                .setTimestampReads(store.counters().timestampReads())
                .putAllRemoteQueries(store.counters().remoteQueries())
                .setLeaseHolderWaitMs(store.counters().leaseHolderWaitMs())
                .setTransactionsWaiting(store.counters().waiting())
                .setHeapUsedBytes(runtime.totalMemory() - runtime.freeMemory())
                .setRowBlocksBytes(store.blockBytes())
                .putAllCounters(FlotillaMetric.ofProcess())
                .putCounters("heap_max_bytes", runtime.maxMemory())
                .putCounters("lock_waits", store.counters().lockWaits())
                .putCounters("deadlocks", store.counters().deadlocks())
                .putCounters("replication_lag_entries", store.counters().lagEntries())
                .setVersion(DriverVersion.VERSION)
                .setPlacementSilentMs(store.placementSilentMs())
                .build();
    }

}
