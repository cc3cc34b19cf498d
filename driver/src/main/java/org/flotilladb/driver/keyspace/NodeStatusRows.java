package org.flotilladb.driver.keyspace;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
import org.flotilladb.engine.keyspace.RemoteReadReason;
import org.flotilladb.proto.NodeStatusResponse;

/** Converts the status of a node into the rows of {@code FLOTILLA_STATUS()}. */
public final class NodeStatusRows {
    private NodeStatusRows() {}

    public static List<NodeCounter> of(String node, NodeStatusResponse status) {
        List<NodeCounter> lines = new ArrayList<>();
        lines.add(new NodeCounter(node, "version", status.getVersion()));
        lines.add(new NodeCounter(node, "pid", Long.toString(status.getPid())));
        lines.add(new NodeCounter(node, "store_id", Long.toHexString(status.getStoreId())));
        addProblems(lines, node, status);
        lines.add(new NodeCounter(node, "regions", Long.toString(status.getRegions())));
        lines.add(new NodeCounter(node, "leaders", Long.toString(status.getLeaders())));
        lines.add(new NodeCounter(node, "syncs", Long.toString(status.getLogSyncs())));
        lines.add(new NodeCounter(node, "sync_us", Long.toString(status.getLogSyncUs())));
        lines.add(new NodeCounter(node, "log_entries", Long.toString(status.getLogEntries())));
        lines.add(new NodeCounter(node, "messages_sent", Long.toString(status.getMessagesSent())));
        lines.add(new NodeCounter(node, "requests", Long.toString(status.getRequests())));
        lines.add(new NodeCounter(node, "one_phase_commits", Long.toString(status.getOnePhaseCommits())));
        lines.add(new NodeCounter(node, "two_phase_commits", Long.toString(status.getTwoPhaseCommits())));
        lines.add(new NodeCounter(node, "old_versions_removed", Long.toString(status.getOldVersionsRemoved())));
        lines.add(new NodeCounter(node, "dropped_ranges_removed", Long.toString(status.getDroppedRangesRemoved())));
        lines.add(new NodeCounter(node, "reads_newest_leader", Long.toString(status.getNewestReadsAtLeaders())));
        lines.add(new NodeCounter(node, "reads_newest_replica", Long.toString(status.getNewestReadsAtReplicas())));
        lines.add(new NodeCounter(
                node, "reads_newest_several_regions", Long.toString(status.getNewestReadsOfSeveralRegions())));
        lines.add(new NodeCounter(node, "reads_stale", Long.toString(status.getStaleReads())));
        lines.add(new NodeCounter(node, "reads_closed", Long.toString(status.getClosedReads())));
        lines.add(new NodeCounter(node, "reads_timestamp", Long.toString(status.getTimestampReads())));
        for (RemoteReadReason reason : RemoteReadReason.values()) {
            String name = reason.counterName();
            lines.add(new NodeCounter(node, name, Long.toString(status.getRemoteQueriesOrDefault(name, 0))));
        }
        lines.add(new NodeCounter(node, "lease_holder_wait_ms", Long.toString(status.getLeaseHolderWaitMs())));
        lines.add(new NodeCounter(node, "transactions_waiting", Long.toString(status.getTransactionsWaiting())));
        lines.add(new NodeCounter(node, "sessions", Long.toString(status.getSessions())));
        lines.add(new NodeCounter(node, "session_requests", Long.toString(status.getSessionRequests())));
        lines.add(new NodeCounter(node, "row_blocks_bytes", Long.toString(status.getRowBlocksBytes())));
        lines.add(new NodeCounter(node, "process_cpu_ms", Long.toString(status.getProcessCpuMs())));
        lines.add(new NodeCounter(node, "compiler_ms", Long.toString(status.getCompilerMs())));
        lines.add(new NodeCounter(node, "heap_used_bytes", Long.toString(status.getHeapUsedBytes())));
        return lines;
    }

    /** Adds the rows that only a node with a problem has. */
    private static void addProblems(List<NodeCounter> lines, String node, NodeStatusResponse status) {
        if (!status.getWaitsFor().isEmpty()) {
            lines.add(new NodeCounter(node, "waits_for", status.getWaitsFor()));
        }
        if (NodeReports.isCutOff(status)) {
            lines.add(new NodeCounter(node, "without_majority_ms", Long.toString(status.getPlacementSilentMs())));
        }
        if (!status.getSecurityWarning().isEmpty()) {
            lines.add(new NodeCounter(node, "security", status.getSecurityWarning()));
        }
        if (status.getMissingNodesCount() > 0) {
            lines.add(new NodeCounter(node, "missing_nodes", String.join(" and ", status.getMissingNodesList())));
        }
    }
}
