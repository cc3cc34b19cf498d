package org.flotilladb.driver.cluster;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.driver.metrics.FlotillaMetric;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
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
        status.getBackupPlacesList().forEach(place -> lines.add(new NodeCounter(node, ScheduleHost.PLACE_ROW, place)));
        for (FlotillaMetric metric : FlotillaMetric.ALL) {
            for (FlotillaMetric.MetricSeries series : metric.series()) {
                long value = series.reader().applyAsLong(status);
                if (value != FlotillaMetric.ABSENT) {
                    lines.add(new NodeCounter(node, series.key(), Long.toString(value)));
                }
            }
        }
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
        if (!status.getOnlyCopy().isEmpty()) {
            lines.add(new NodeCounter(node, "only_copy", status.getOnlyCopy()));
        }
        if (status.getMissingNodesCount() > 0) {
            lines.add(new NodeCounter(node, "missing_nodes", String.join(" and ", status.getMissingNodesList())));
        }
    }
}
