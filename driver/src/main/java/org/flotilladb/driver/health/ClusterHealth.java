package org.flotilladb.driver.health;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * @param problem why the database serves no statements, and what to do; empty if it serves
 * @param nodes the addresses of all nodes; empty if the connections are closed
 * @param missing those that do not answer, each with the reason
 * @param slow those that must read at the leader, because they have delayed commits
 * @param failingBackups the number of databases whose backups have the state FAILED
 * @param onlyCopy a warning if one of several nodes has the only copy of data; otherwise empty
 */
public record ClusterHealth(
        String problem,
        List<String> nodes,
        SortedMap<String, String> missing,
        List<String> slow,
        int failingBackups,
        String onlyCopy) {
    /** For a database whose nodes were not asked. */
    public static ClusterHealth without(String problem) {
        return new ClusterHealth(problem, List.of(), new TreeMap<>(), List.of(), 0, "");
    }

    public boolean serves() {
        return problem.isEmpty();
    }
}
