package org.flotilladb.region.storage.memory;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A persistent B+ tree from byte strings to byte strings. A published root never changes, so a snapshot is a root. An
 * edit copies the nodes that it changes, marks the copies as its own, and changes those in place until it ends. The
 * technique is path copying: Driscoll, Sarnak, Sleator and Tarjan, "Making Data Structures Persistent" (1989).
 */
final class OrderedTree {
    static final int MAX = 48;

    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    /** A leaf (children is null) or an inner node, where keys[i] is the smallest key in children[i + 1]. */
    static final class Node {
        long edit;
        int size;
        byte[][] keys;
        byte[][] values;
        Node[] children;

        /** The length of a prefix that all keys of this node have. */
        private int prefixLength;

        /** The last four bytes of that prefix, which tell most nodes apart. */
        private int prefixEnd;
        /** The four bytes after the prefix of each key. A search compares them, and so avoids a cache miss for each key. */
        private int[] heads;

        /** Whether {@code keys} and {@code heads} also belong to the node that this one is a copy of. */
        private boolean sharesKeys;

        boolean leaf() {
            return children == null;
        }

        private int keyCount() {
            return leaf() ? size : size - 1;
        }

        private void ownKeys() {
            if (sharesKeys) {
                sharesKeys = false;
                keys = keys.clone();
                heads = heads.clone();
            }
        }

        /** Computes the prefix and all heads again. */
        private void indexKeys() {
            int count = keyCount();
            if (count > 0) {
                int differsAt = Arrays.mismatch(keys[0], keys[count - 1]);
                prefixLength = differsAt < 0 ? keys[0].length : differsAt;
                prefixEnd = prefixEnd(keys[0]);
            }
            for (int i = 0; i < count; i++) {
                heads[i] = head(keys[i], prefixLength);
            }
        }

        private int prefixEnd(byte[] key) {
            return prefixLength < Integer.BYTES ? 0 : head(key, prefixLength - Integer.BYTES);
        }

        private int countHeadsBelow(int head) {
            int count = keyCount();
            int below = 0;
            while (below < count && heads[below] < head) {
                below++;
            }
            return below;
        }

        /** Inserts a key. {@code size} counts it already. */
        private void insertKey(int at, byte[] key) {
            ownKeys();
            int others = keyCount() - 1;
            // A key between two others has their prefix.
            boolean hasPrefix = others > 0 && ((at > 0 && at < others) || comparePrefix(key, 0) == 0);
            System.arraycopy(keys, at, keys, at + 1, others - at);
            keys[at] = key;
            if (hasPrefix) {
                System.arraycopy(heads, at, heads, at + 1, others - at);
                heads[at] = head(key, prefixLength);
            } else {
                indexKeys();
            }
        }

        /** Removes a key. {@code size} still counts it. */
        private void removeKey(int at) {
            ownKeys();
            int last = keyCount() - 1;
            System.arraycopy(keys, at + 1, keys, at, last - at);
            System.arraycopy(heads, at + 1, heads, at, last - at);
            keys[last] = null;
        }

        private int comparePrefix(byte[] key, int at) {
            // Prefixes are short, and Arrays.compareUnsigned needs longer to begin than this loop to end.
            byte[] other = keys[at];
            int common = Math.min(key.length, prefixLength);
            for (int i = 0; i < common; i++) {
                if (key[i] != other[i]) {
                    return Byte.compareUnsigned(key[i], other[i]);
                }
            }
            return common - prefixLength;
        }

        /** The number of keys below {@code key}, or at or below it. */
        private int countBelow(byte[] key, boolean orEqual) {
            int count = keyCount();
            if (count == 0) {
                return 0;
            }
            int head = head(key, prefixLength);
            int low = countHeadsBelow(head);
            // Every key has the prefix. The caller reads this key of a leaf next, and all searches read that of an
            // inner node.
            int order = comparePrefix(key, leaf() ? Math.min(low, count - 1) : 0);
            if (order != 0) {
                return order < 0 ? 0 : count;
            }
            int high = low;
            while (high < count && heads[high] == head) {
                high++;
            }
            while (low < high) {
                int middle = (low + high) >>> 1;
                order = Arrays.compareUnsigned(keys[middle], key);
                if (order < 0 || (orEqual && order == 0)) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }
    }

    private OrderedTree() {}

    /** Four bytes of a key, padded with zeros, as a number whose signed order is the order of the bytes. */
    private static int head(byte[] key, int from) {
        if (from + Integer.BYTES <= key.length) {
            return (int) INTS.get(key, from) ^ Integer.MIN_VALUE;
        }
        int head = 0;
        for (int i = from; i < from + Integer.BYTES; i++) {
            head = head << Byte.SIZE | (i < key.length ? key[i] & 0xff : 0);
        }
        return head ^ Integer.MIN_VALUE;
    }

    private static Node emptyNode(long edit) {
        Node node = new Node();
        node.edit = edit;
        node.keys = new byte[MAX][];
        node.heads = new int[MAX];
        return node;
    }

    static Node emptyLeaf(long edit) {
        Node node = emptyNode(edit);
        node.values = new byte[MAX][];
        return node;
    }

    private static Node emptyInner(long edit) {
        Node node = emptyNode(edit);
        node.children = new Node[MAX];
        return node;
    }

    /** The index of the first key at or above {@code key} in a leaf. */
    static int lowerBound(Node leaf, byte[] key) {
        return leaf.countBelow(key, false);
    }

    /** False if a key is certainly not between the first and the last key of a leaf. Reads none of its keys. */
    static boolean maySurround(Node leaf, byte[] key) {
        int head = head(key, leaf.prefixLength);
        return leaf.size > 0
                && leaf.prefixEnd == leaf.prefixEnd(key)
                && leaf.heads[0] <= head
                && head <= leaf.heads[leaf.size - 1];
    }

    /** The likely result of {@link #lowerBound}. Reads no key of the leaf. */
    static int guessPosition(Node leaf, byte[] key) {
        return leaf.countHeadsBelow(head(key, leaf.prefixLength));
    }

    /** Reads each cache line of the heads of a node. */
    static int touch(Node node) {
        return node.heads[0] + node.heads[MAX / 3] + node.heads[2 * MAX / 3] + node.heads[MAX - 1];
    }

    /** The index of the child of an inner node that may contain {@code key}. {@code size} is the number of children. */
    static int childIndex(Node inner, byte[] key) {
        return inner.countBelow(key, true);
    }

    static byte[] get(Node root, byte[] key) {
        Node node = root;
        while (!node.leaf()) {
            node = node.children[childIndex(node, key)];
        }
        int at = lowerBound(node, key);
        return at < node.size && Arrays.equals(node.keys[at], key) ? node.values[at] : null;
    }

    /** Estimates the size of the keys and values in a range; a null bound means no bound. Reads only a few nodes. */
    static long estimateBytes(Node node, byte[] from, byte[] to) {
        if (node.leaf()) {
            int last = to == null ? node.size : lowerBound(node, to);
            long bytes = 0;
            for (int i = from == null ? 0 : lowerBound(node, from); i < last; i++) {
                bytes += node.keys[i].length + node.values[i].length;
            }
            return bytes;
        }
        int first = from == null ? 0 : childIndex(node, from);
        int last = to == null ? node.size - 1 : childIndex(node, to);
        if (first >= last) {
            return estimateBytes(node.children[first], from, to);
        }
        int between = last - first - 1;
        // Assumes that all children in between have the same size as one of them.
        long each = between == 0 ? 0 : estimateBytes(node.children[(first + last) / 2], null, null);
        return estimateBytes(node.children[first], from, null)
                + between * each
                + estimateBytes(node.children[last], null, to);
    }

    /** Puts a key. Returns the new root. */
    static Node put(Node root, byte[] key, byte[] value, long edit) {
        Node own = own(root, edit);
        Node right = insert(own, key, value, edit);
        if (right == null) {
            return own;
        }
        Node top = emptyInner(edit);
        top.children[0] = own;
        top.children[1] = right;
        top.size = 2;
        top.insertKey(0, smallest(right));
        return top;
    }

    /** Removes a key. Returns the new root. */
    static Node remove(Node root, byte[] key, long edit) {
        Node own = own(root, edit);
        delete(own, key, edit);
        while (!own.leaf() && own.size == 1) {
            own = own.children[0];
        }
        return own.size == 0 ? emptyLeaf(edit) : own;
    }

    private static Node own(Node node, long edit) {
        if (node.edit == edit) {
            return node;
        }
        Node copy = new Node();
        copy.edit = edit;
        copy.size = node.size;
        copy.keys = node.keys;
        copy.heads = node.heads;
        copy.prefixLength = node.prefixLength;
        copy.prefixEnd = node.prefixEnd;
        copy.sharesKeys = true;
        if (node.leaf()) {
            copy.values = node.values.clone();
        } else {
            copy.children = node.children.clone();
        }
        return copy;
    }

    private static Node insert(Node node, byte[] key, byte[] value, long edit) {
        if (node.leaf()) {
            int at = lowerBound(node, key);
            if (at < node.size && Arrays.equals(node.keys[at], key)) {
                node.values[at] = value;
                return null;
            }
            Node right = null;
            Node target = node;
            if (node.size == MAX) {
                // Ascending inserts fill the leaves completely.
                int cut = at == MAX ? MAX - 1 : MAX / 2;
                right = splitLeaf(node, cut, edit);
                if (at > cut || (at == cut && at == MAX - 1)) {
                    target = right;
                    at = lowerBound(right, key);
                }
            }

            System.arraycopy(target.values, at, target.values, at + 1, target.size - at);

            target.values[at] = value;
            target.size++;
            target.insertKey(at, key);
            return right;
        }
        int index = childIndex(node, key);
        Node child = own(node.children[index], edit);
        node.children[index] = child;
        Node extra = insert(child, key, value, edit);
        if (extra == null) {
            return null;
        }
        Node right = null;
        Node target = node;
        int at = index + 1;
        if (node.size == MAX) {
            int cut = at == MAX ? MAX - 1 : MAX / 2;
            right = splitInner(node, cut, edit);
            if (at > cut) {
                target = right;
                at -= cut;
            }
        }
        System.arraycopy(target.children, at, target.children, at + 1, target.size - at);

        target.children[at] = extra;
        target.size++;
        target.insertKey(at - 1, smallest(extra));
        return right;
    }

    private static Node splitLeaf(Node node, int cut, long edit) {
        node.ownKeys();
        Node right = emptyLeaf(edit);
        right.size = node.size - cut;
        System.arraycopy(node.keys, cut, right.keys, 0, right.size);
        System.arraycopy(node.values, cut, right.values, 0, right.size);
        Arrays.fill(node.keys, cut, node.size, null);
        Arrays.fill(node.values, cut, node.size, null);
        node.size = cut;
        node.indexKeys();
        right.indexKeys();
        return right;
    }

    private static Node splitInner(Node node, int cut, long edit) {
        node.ownKeys();
        Node right = emptyInner(edit);
        right.size = node.size - cut;
        System.arraycopy(node.children, cut, right.children, 0, right.size);
        System.arraycopy(node.keys, cut, right.keys, 0, right.size - 1);
        Arrays.fill(node.children, cut, node.size, null);
        Arrays.fill(node.keys, cut - 1, node.size - 1, null);
        node.size = cut;
        node.indexKeys();
        right.indexKeys();
        return right;
    }

    private static byte[] smallest(Node node) {
        Node at = node;
        while (!at.leaf()) {
            at = at.children[0];
        }
        return at.keys[0];
    }

    /** Deletes from a node that the edit owns. If the node becomes empty, its parent removes it. */
    private static void delete(Node node, byte[] key, long edit) {
        if (node.leaf()) {
            int at = lowerBound(node, key);
            if (at == node.size || !Arrays.equals(node.keys[at], key)) {
                return;
            }
            node.removeKey(at);
            System.arraycopy(node.values, at + 1, node.values, at, node.size - at - 1);
            node.size--;

            node.values[node.size] = null;
            return;
        }
        int index = childIndex(node, key);
        Node child = own(node.children[index], edit);
        node.children[index] = child;
        delete(child, key, edit);
        if (child.size > 0) {
            return;
        }
        System.arraycopy(node.children, index + 1, node.children, index, node.size - index - 1);

        if (node.size > 1) {
            node.removeKey(Math.max(0, index - 1));
        }
        node.size--;
        node.children[node.size] = null;
    }
}
