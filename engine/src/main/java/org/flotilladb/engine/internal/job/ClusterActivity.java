package org.flotilladb.engine.internal.job;

import java.util.List;
import java.util.Set;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;

/**
 * How much the nodes of a cluster have served since they started.
 *
 * @param statements commits, and reads without a timestamp. They include the commits of jobs
 * @param otherReads reads at a timestamp, which include those of jobs
 */
record ClusterActivity(long statements, long otherReads) {

    private static final Set<String> STATEMENTS = Set.of(
            "one_phase_commits", "two_phase_commits", "reads_newest_leader", "reads_newest_replica", "reads_stale");
    private static final Set<String> OTHER_READS = Set.of("reads_closed", "reads_timestamp");

    static ClusterActivity of(List<NodeCounter> status) {
        return new ClusterActivity(sum(status, STATEMENTS), sum(status, OTHER_READS));
    }

    private static long sum(List<NodeCounter> status, Set<String> names) {
        return status.stream()
                .filter(counter -> names.contains(counter.name()))
                .mapToLong(counter -> Long.parseLong(counter.value()))
                .sum();
    }

    /** The sums fall when a node stops or restarts. */
    ClusterActivity since(ClusterActivity earlier) {
        return new ClusterActivity(
                Math.max(0, statements - earlier.statements), Math.max(0, otherReads - earlier.otherReads));
    }
}
