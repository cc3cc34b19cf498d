package org.flotilladb.tools.history.lists;

/**
 * Selects the paths through the graph: those over edges of certain types, optionally without two rw in a row. To exclude two rw in a row,
 * the search runs over states instead of nodes. The state is {@code node * 2 + 1} if the last edge was an rw, else {@code node * 2}. A
 * cycle of states is then a cycle of the required form, and the search remains linear. Snapshot isolation is the absence of such cycles
 * (Cerone and Gotsman, Analysing Snapshot Isolation, 2018).
 */
record EdgeFilter(int types, boolean withoutTwoRwInARow) {

    /** The state to which an edge leads from this one, or -1 if the filter excludes the edge. */
    int follow(DependencyGraph graph, int state, int edge) {
        int type = graph.type(edge);
        if ((type & types) == 0) {
            return -1;
        }
        int next = graph.target(edge) * 2;
        if (!withoutTwoRwInARow || type != DependencyGraph.RW) {
            return next;
        }
        return (state & 1) == 1 ? -1 : next + 1;
    }
}
