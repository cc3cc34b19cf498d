package org.flotilladb.tools.history.lists;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/** Finds a short cycle in a strongly connected component, by a breadth-first search from some of its states. */
final class ShortestCycle {

    /** The limits of one search: the number of start states, and of edges in total. */
    private static final int MOST_BEGINNINGS = 64;

    private static final long MOST_EDGES = 5_000_000;

    private final DependencyGraph graph;
    private final EdgeFilter filter;
    private final int[] members;
    /** For each member, the edge and the member from which it was first reached; -1 if it was not reached. */
    private final int[] reachedBy;

    private final int[] reachedFrom;
    private final Map<Integer, Integer> places = new HashMap<>();
    private long edgesLeft = MOST_EDGES;
    private int[] best;

    private ShortestCycle(DependencyGraph graph, EdgeFilter filter, int[] component) {
        this.graph = graph;
        this.filter = filter;
        this.members = component.clone();
        Arrays.sort(members);
        this.reachedBy = new int[members.length];
        this.reachedFrom = new int[members.length];
        for (int i = 0; i < members.length; i++) {
            places.put(members[i], i);
        }
    }

    /** The cycle as an array: an edge, the node where it begins, the next edge, its node, and so on. */
    static int[] in(DependencyGraph graph, EdgeFilter filter, int[] component) {
        ShortestCycle search = new ShortestCycle(graph, filter, component);
        int step = Math.max(1, component.length / MOST_BEGINNINGS);
        for (int i = 0; i < component.length; i += step) {
            // The first search has no limit. It always finds a cycle, because the component is strongly connected.
            if (search.best != null && search.edgesLeft < 0) {
                break;
            }
            search.from(i);
        }
        return search.best;
    }

    private void from(int start) {
        Arrays.fill(reachedBy, -1);
        int[] queue = new int[members.length];
        int head = 0;
        int tail = 0;
        queue[tail++] = start;
        while (head < tail) {
            int place = queue[head++];
            int node = members[place] / 2;
            for (int edge = graph.firstEdge(node); edge < graph.firstEdge(node + 1); edge++) {
                edgesLeft--;
                Integer next = places.get(filter.follow(graph, members[place], edge));
                if (next != null && next == start) {
                    offer(start, place, edge);
                    return;
                }
                if (next != null && reachedBy[next] < 0) {
                    reachedBy[next] = edge;
                    reachedFrom[next] = place;
                    queue[tail++] = next;
                }
            }
        }
    }

    private void offer(int start, int last, int closing) {
        int length = 1;
        for (int place = last; place != start; place = reachedFrom[place]) {
            length++;
        }
        if (best != null && best.length <= length * 2) {
            return;
        }
        best = new int[length * 2];
        int edge = closing;
        int place = last;
        for (int i = length - 1; i >= 0; i--) {
            best[i * 2] = edge;
            best[i * 2 + 1] = members[place] / 2;
            edge = reachedBy[place];
            place = reachedFrom[place];
        }
    }
}
