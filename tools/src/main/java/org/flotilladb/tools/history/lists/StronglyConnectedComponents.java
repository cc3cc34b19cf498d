package org.flotilladb.tools.history.lists;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Finds the strongly connected components that have more than one state, with Tarjan's algorithm (1972). It uses no recursion, because a
 * path through a long history would overflow the stack.
 */
final class StronglyConnectedComponents {

    private final EdgeFilter filter;
    private final DependencyGraph graph;
    private final int[] index;
    private final int[] low;
    private final boolean[] onStack;
    private final int[] stack;
    private int stackSize;
    private final int[] path;
    private final int[] nextEdge;
    private int pathSize;
    private int counter;
    private final List<int[]> found = new ArrayList<>();

    private StronglyConnectedComponents(DependencyGraph graph, EdgeFilter filter) {
        int states = graph.nodes() * 2;
        this.graph = graph;
        this.filter = filter;
        this.index = new int[states];
        this.low = new int[states];
        this.onStack = new boolean[states];
        this.stack = new int[states];
        this.path = new int[states];
        this.nextEdge = new int[states];
    }

    /** The components of the states that are reachable through the edges of the filter. */
    static List<int[]> find(DependencyGraph graph, EdgeFilter filter) {
        StronglyConnectedComponents components = new StronglyConnectedComponents(graph, filter);
        for (int node = 0; node < graph.nodes(); node++) {
            if (components.index[node * 2] == 0) {
                components.search(node * 2);
            }
        }
        return components.found;
    }

    private void search(int root) {
        enter(root);
        while (pathSize > 0) {
            int state = path[pathSize - 1];
            int edge = nextEdge[state];
            if (edge < graph.firstEdge(state / 2 + 1)) {
                nextEdge[state]++;
                int next = filter.follow(graph, state, edge);
                if (next >= 0 && index[next] == 0) {
                    enter(next);
                } else if (next >= 0 && onStack[next]) {
                    low[state] = Math.min(low[state], index[next]);
                }
            } else {
                leave(state);
            }
        }
    }

    private void enter(int state) {
        index[state] = low[state] = ++counter;
        nextEdge[state] = graph.firstEdge(state / 2);
        onStack[state] = true;
        stack[stackSize++] = state;
        path[pathSize++] = state;
    }

    private void leave(int state) {
        pathSize--;
        if (pathSize > 0) {
            int parent = path[pathSize - 1];
            low[parent] = Math.min(low[parent], low[state]);
        }
        if (low[state] == index[state]) {
            int begin = stackSize;
            int member;
            do {
                member = stack[--begin];
                onStack[member] = false;
            } while (member != state);
            if (stackSize - begin > 1) {
                found.add(Arrays.copyOfRange(stack, begin, stackSize));
            }
            stackSize = begin;
        }
    }
}
