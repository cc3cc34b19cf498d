package org.flotilladb.region.storage.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.region.runtime.ChangeBatch;
import org.flotilladb.region.runtime.ChangeBatch.Change;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.memory.OrderedTree.Node;

/**
 * Data in memory, for databases without a disk. Each family has a persistent tree, and a write publishes all trees
 * together. A snapshot is an array of roots, so readers never wait and never block the writer.
 */
public final class MemoryKvStore implements KvStore {
    private static final Family[] FAMILIES = Family.values();

    private volatile Node[] roots;
    private long edits;
    private final TreeMap<String, ChangeBatch> collections = new TreeMap<>();

    public MemoryKvStore() {
        Node[] first = new Node[FAMILIES.length];
        for (int i = 0; i < first.length; i++) {
            first[i] = OrderedTree.emptyLeaf(0);
        }
        roots = first;
    }

    /** Frees the rows, to which a closed connection may still lead. Later calls fail. */
    public synchronized void discard() {
        roots = null;
        collections.clear();
    }

    private Node[] roots() {
        Node[] now = roots;
        if (now == null) {
            throw new StorageException(StorageException.Kind.IO, "The database in memory is closed.");
        }
        return now;
    }

    @Override
    public byte[] get(Family family, byte[] key) {
        return OrderedTree.get(roots()[family.ordinal()], key);
    }

    @Override
    public Pair first(Family family, byte[] key, byte[] upper) {
        return new Snapshot(roots()).first(family, key, upper);
    }

    @Override
    public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
        return new TreeCursor(roots()[family.ordinal()], lower, upper);
    }

    @Override
    public KvSnapshot snapshot() {
        return new Snapshot(roots());
    }

    @Override
    public boolean isInMemory() {
        return true;
    }

    @Override
    public KvBatch batch() {
        return new ChangeBatch();
    }

    @Override
    public synchronized void write(KvBatch batch) {
        long edit = ++edits;
        Node[] next = roots().clone();
        for (String name : ((ChangeBatch) batch).collections()) {
            apply(collection(name), next, edit);
            dropCollection(name);
        }
        apply((ChangeBatch) batch, next, edit);
        roots = next;
    }

    private static void apply(ChangeBatch batch, Node[] next, long edit) {
        for (Change change : batch.changes()) {
            int family = change.family().ordinal();
            if (change.end() != null) {
                next[family] = removeRange(next[family], change.key(), change.end(), edit);
            } else if (change.value() == null) {
                next[family] = OrderedTree.remove(next[family], change.key(), edit);
            } else {
                next[family] = OrderedTree.put(next[family], change.key(), change.value(), edit);
            }
        }
    }

    private static Node removeRange(Node root, byte[] start, byte[] end, long edit) {
        List<byte[]> keys = new ArrayList<>();
        try (TreeCursor cursor = new TreeCursor(root, start, end)) {
            for (boolean more = cursor.seek(start); more; more = cursor.next()) {
                keys.add(cursor.key());
            }
        }
        Node result = root;
        for (byte[] key : keys) {
            result = OrderedTree.remove(result, key, edit);
        }
        return result;
    }

    @Override
    public void sync() {}

    @Override
    public long approximateSizeBytes(byte[] start, byte[] end) {
        Node[] now = roots();
        return OrderedTree.estimateBytes(now[Family.WRITE.ordinal()], start, end)
                + OrderedTree.estimateBytes(now[Family.DEFAULT.ordinal()], start, end);
    }

    @Override
    public synchronized Collection collect(String name) {
        ChangeBatch rows = new ChangeBatch();
        collections.put(name, rows);
        return new Collection() {
            @Override
            public void put(Family family, byte[] key, byte[] value) {
                rows.put(family, key, value);
            }

            @Override
            public void finish() {}

            @Override
            public void close() {}
        };
    }

    @Override
    public synchronized void ingest(String name) {
        write(collection(name));
    }

    private ChangeBatch collection(String name) {
        ChangeBatch rows = collections.get(name);
        if (rows == null) {
            throw new StorageException(StorageException.Kind.CORRUPT, "unknown collection " + name);
        }
        return rows;
    }

    @Override
    public synchronized void dropCollection(String name) {
        collections.remove(name);
    }

    @Override
    public synchronized List<String> collections() {
        return List.copyOf(collections.keySet());
    }

    @Override
    public void close() {}

    private static Pair pairBelow(Node leaf, int at, byte[] upper) {
        byte[] found = leaf.keys[at];
        return upper != null && Arrays.compareUnsigned(found, upper) >= 0 ? null : new Pair(found, leaf.values[at]);
    }

    /** Reads bytes of a key and its value. They are scattered over the heap, and their cache misses overlap if nothing lies between. */
    private static int touch(Node leaf, int at) {
        byte[] value = leaf.values[at];
        return leaf.keys[at].length + (value.length == 0 ? 0 : value[value.length / 2] + value[value.length - 1]);
    }

    private static final class Snapshot implements KvSnapshot {
        private final Node[] roots;
        /** The leaf of the last version that was found. Rows that a query reads in turn were often inserted in turn. */
        private Node versionsLeaf;

        /** The first search of a statement is for the version of the catalog, which is far from its rows. */
        private boolean hasSearched;
        /** The leaves of the keys that were announced. */
        private Node[] expectedLeaves = {};

        private int nextExpected;
        /** Keeps the compiler from removing the reads of {@link #touch}. */
        @SuppressWarnings("UnusedVariable")
        private int touched;

        Snapshot(Node[] roots) {
            this.roots = roots;
        }

        @Override
        public byte[] get(Family family, byte[] key) {
            return OrderedTree.get(roots[family.ordinal()], key);
        }

        @Override
        public Pair first(Family family, byte[] key, byte[] upper) {
            if (family == Family.WRITE && nextExpected < expectedLeaves.length) {
                versionsLeaf = expectedLeaves[nextExpected++];
            }
            Node near = family == Family.WRITE ? versionsLeaf : null;
            int at = near == null || !OrderedTree.maySurround(near, key) ? 0 : OrderedTree.lowerBound(near, key);
            return at > 0 && at < near.size ? pairBelow(near, at, upper) : search(family, key, upper);
        }

        /** Each loop has one cache miss for each key, and the processor waits for them together. */
        @Override
        public void prefetchVersions(byte[][] keys) {
            Node[] leaves = new Node[keys.length];
            Arrays.fill(leaves, roots[Family.WRITE.ordinal()]);
            int sum = 0;
            while (keys.length > 0 && !leaves[0].leaf()) {
                for (int i = 0; i < keys.length; i++) {
                    leaves[i] = leaves[i].children[OrderedTree.childIndex(leaves[i], keys[i])];
                }
                for (Node node : leaves) {
                    sum += OrderedTree.touch(node);
                }
            }
            int[] at = new int[keys.length];
            for (int i = 0; i < keys.length; i++) {
                at[i] = OrderedTree.guessPosition(leaves[i], keys[i]);
            }
            for (int i = 0; i < keys.length; i++) {
                sum += at[i] < leaves[i].size ? touch(leaves[i], at[i]) : 0;
            }
            touched = sum;
            expectedLeaves = leaves;
            nextExpected = 0;
        }

        private Pair search(Family family, byte[] key, byte[] upper) {
            Node node = roots[family.ordinal()];
            Node nextAbove = null;
            while (!node.leaf()) {
                int index = OrderedTree.childIndex(node, key);
                if (index + 1 < node.size) {
                    nextAbove = node.children[index + 1];
                }
                node = node.children[index];
            }
            int at = OrderedTree.lowerBound(node, key);
            if (at == node.size) {
                if (nextAbove == null) {
                    return null;
                }
                node = nextAbove;
                while (!node.leaf()) {
                    node = node.children[0];
                }
                at = 0;
            }
            if (family == Family.WRITE) {
                versionsLeaf = hasSearched ? node : null;
                hasSearched = true;
            }
            return pairBelow(node, at, upper);
        }

        @Override
        public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
            return new TreeCursor(roots[family.ordinal()], lower, upper);
        }

        @Override
        public void close() {}
    }

    /** A path from the root to an entry of a leaf. */
    private static final class TreeCursor implements KvCursor {
        private static final int MAX_DEPTH = 16;
        private static final int FIRST_TOUCH_STEP = 4;
        private static final int TOUCHED_ENTRIES = 16;

        private final Node[] path = new Node[MAX_DEPTH];
        private final int[] index = new int[MAX_DEPTH];
        private final Node root;
        private final byte[] lower;
        private final byte[] upper;
        private int depth;

        /** The leaf of the last step, and the number of its keys that are below the upper bound. */
        private Node steppedLeaf;

        private int keysInBounds;

        private int steps;

        /** Keeps the compiler from removing the reads of {@link #touchAhead}. */
        @SuppressWarnings("UnusedVariable")
        private int touched;

        TreeCursor(Node root, byte[] lower, byte[] upper) {
            this.root = root;
            this.lower = lower;
            this.upper = upper;
        }

        private void touchAhead(Node leaf, int from) {
            int sum = 0;
            for (int i = from; i < Math.min(keysInBounds, from + TOUCHED_ENTRIES); i++) {
                sum += touch(leaf, i);
            }
            touched = sum;
        }

        private void descend(byte[] key) {
            steps = 0;
            Node node = root;
            depth = 0;
            while (!node.leaf()) {
                path[depth] = node;
                index[depth] = OrderedTree.childIndex(node, key);
                node = node.children[index[depth]];
                depth++;
            }
            path[depth] = node;
            index[depth] = OrderedTree.lowerBound(node, key);
        }

        @Override
        public boolean seek(byte[] key) {
            byte[] from = lower != null && Arrays.compareUnsigned(key, lower) < 0 ? lower : key;
            descend(from);
            if (index[depth] == path[depth].size) {
                return nextLeaf() && inBounds();
            }
            return inBounds();
        }

        @Override
        public boolean seekBefore(byte[] key) {
            byte[] before = key == null || (upper != null && Arrays.compareUnsigned(key, upper) > 0) ? upper : key;
            if (before == null) {
                Node node = root;
                depth = 0;
                while (!node.leaf()) {
                    path[depth] = node;
                    index[depth] = node.size - 1;
                    node = node.children[node.size - 1];
                    depth++;
                }
                path[depth] = node;
                index[depth] = node.size;
            } else {
                descend(before);
            }
            return previous();
        }

        @Override
        public boolean next() {
            Node leaf = path[depth];
            if (++index[depth] >= leaf.size) {
                steps = FIRST_TOUCH_STEP - 1;
                return nextLeaf() && inBounds();
            }
            if (leaf != steppedLeaf) {
                steppedLeaf = leaf;
                keysInBounds = upper == null ? leaf.size : OrderedTree.lowerBound(leaf, upper);
            }
            if (++steps % TOUCHED_ENTRIES == FIRST_TOUCH_STEP) {
                touchAhead(leaf, index[depth]);
            }
            return index[depth] < keysInBounds;
        }

        @Override
        public boolean previous() {
            index[depth]--;
            if (index[depth] < 0 && !previousLeaf()) {
                return false;
            }
            return inBounds();
        }

        private boolean nextLeaf() {
            int level = depth - 1;
            while (level >= 0 && index[level] + 1 >= path[level].size) {
                level--;
            }
            if (level < 0) {
                return false;
            }
            index[level]++;
            Node node = path[level].children[index[level]];
            while (!node.leaf()) {
                level++;
                path[level] = node;
                index[level] = 0;
                node = node.children[0];
            }
            depth = level + 1;
            path[depth] = node;
            index[depth] = 0;
            return node.size > 0;
        }

        private boolean previousLeaf() {
            int level = depth - 1;
            while (level >= 0 && index[level] == 0) {
                level--;
            }
            if (level < 0) {
                return false;
            }
            index[level]--;
            Node node = path[level].children[index[level]];
            while (!node.leaf()) {
                level++;
                path[level] = node;
                index[level] = node.size - 1;
                node = node.children[node.size - 1];
            }
            depth = level + 1;
            path[depth] = node;
            index[depth] = node.size - 1;
            return node.size > 0;
        }

        private boolean inBounds() {
            if (path[depth].size == 0) {
                return false;
            }
            byte[] key = path[depth].keys[index[depth]];
            return (upper == null || Arrays.compareUnsigned(key, upper) < 0)
                    && (lower == null || Arrays.compareUnsigned(key, lower) >= 0);
        }

        @Override
        public byte[] key() {
            return path[depth].keys[index[depth]];
        }

        @Override
        public byte[] value() {
            return path[depth].values[index[depth]];
        }

        @Override
        public void close() {}
    }
}
