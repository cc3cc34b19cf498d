package org.flotilladb.tools.history.lists;

import java.util.Arrays;

/**
 * A directed graph with typed edges, stored in arrays. A node is the position of an operation in the history. Immutable.
 */
final class DependencyGraph {

    /** The edge types are bits, so that a set of types is an int. */
    static final int WW = 1;

    static final int WR = 2;
    static final int RW = 4;
    static final int PROCESS = 8;
    static final int REAL_TIME = 16;

    private final int[] starts;
    private final int[] targets;
    private final byte[] types;
    private final int[] keys;

    private DependencyGraph(int[] starts, int[] targets, byte[] types, int[] keys) {
        this.starts = starts;
        this.targets = targets;
        this.types = types;
        this.keys = keys;
    }

    int nodes() {
        return starts.length - 1;
    }

    /** The first edge of a node. Its edges have the numbers from here to before the first edge of the next node. */
    int firstEdge(int node) {
        return starts[node];
    }

    int target(int edge) {
        return targets[edge];
    }

    int type(int edge) {
        return types[edge];
    }

    /** The list of a ww, wr or rw edge. Other edges have no list. */
    int key(int edge) {
        return keys[edge];
    }

    /** Collects edges in any order, and sorts them by node. */
    static final class Builder {
        private final int nodes;
        private int[] from = new int[1024];
        private int[] to = new int[1024];
        private byte[] types = new byte[1024];
        private int[] keys = new int[1024];
        private int size;

        Builder(int nodes) {
            this.nodes = nodes;
        }

        /** Adds an edge. Ignores an edge from a node to itself. */
        void add(int source, int target, int type, int key) {
            if (source == target) {
                return;
            }
            if (size == from.length) {
                from = Arrays.copyOf(from, size * 2);
                to = Arrays.copyOf(to, size * 2);
                types = Arrays.copyOf(types, size * 2);
                keys = Arrays.copyOf(keys, size * 2);
            }
            from[size] = source;
            to[size] = target;
            types[size] = (byte) type;
            keys[size++] = key;
        }

        DependencyGraph build() {
            int[] starts = new int[nodes + 1];
            for (int i = 0; i < size; i++) {
                starts[from[i] + 1]++;
            }
            for (int i = 0; i < nodes; i++) {
                starts[i + 1] += starts[i];
            }
            int[] next = Arrays.copyOf(starts, nodes);
            int[] targets = new int[size];
            byte[] sortedTypes = new byte[size];
            int[] sortedKeys = new int[size];
            for (int i = 0; i < size; i++) {
                int place = next[from[i]]++;
                targets[place] = to[i];
                sortedTypes[place] = types[i];
                sortedKeys[place] = keys[i];
            }
            return new DependencyGraph(starts, targets, sortedTypes, sortedKeys);
        }
    }
}
