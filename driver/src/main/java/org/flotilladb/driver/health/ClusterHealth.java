package org.flotilladb.driver.health;

import java.util.List;
import java.util.SortedMap;

/**
 * @param problem why the database serves no statements, and what to do; empty if it serves
 * @param nodes the addresses of all nodes
 * @param missing those that do not answer, each with the reason
 */
public record ClusterHealth(String problem, List<String> nodes, SortedMap<String, String> missing) {
    public boolean serves() {
        return problem.isEmpty();
    }
}
