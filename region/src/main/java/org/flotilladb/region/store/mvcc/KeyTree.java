package org.flotilladb.region.store.mvcc;

import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map from keys to values: a B+ tree whose changes copy one path. A lookup has a tenth of the cache misses of a skip list.
 */
public final class KeyTree<V> {
    private static final int MAX_ITEMS = 32;
    private static final Node EMPTY = new Node(new byte[0][], new Object[0], new byte[0], new long[0]);

    private final Node root;

    public KeyTree() {
        this(EMPTY);
    }

    private KeyTree(Node root) {
        this.root = root;
    }

    /** Immutable. Nodes that become small are not joined. */
    private static final class Node {
        /** The first key of each item. */
        final byte[][] keys;

        /** Values or nodes. */
        final Object[] items;

        /** What all keys start with, and the next eight bytes of each. */
        final byte[] prefix;

        final long[] heads;

        Node(byte[][] keys, Object[] items, byte[] prefix, long[] heads) {
            this.keys = keys;
            this.items = items;
            this.prefix = prefix;
            this.heads = heads;
        }

        static Node of(byte[][] keys, Object[] items) {
            byte[] prefix = Arrays.copyOf(keys[0], prefixLength(keys));
            long[] heads = new long[keys.length];
            Arrays.setAll(heads, i -> head(keys[i], prefix.length));
            return new Node(keys, items, prefix, heads);
        }

        private static int prefixLength(byte[][] keys) {
            return Math.max(0, Arrays.mismatch(keys[0], keys[keys.length - 1]));
        }

        private static long head(byte[] key, int from) {
            long head = 0;
            for (int i = from, shift = Long.SIZE; i < key.length && shift > 0; i++) {
                shift -= Byte.SIZE;
                head |= (key[i] & 0xffL) << shift;
            }
            return head ^ Long.MIN_VALUE;
        }

        /** The number of keys below a key, or at or below it. Null is above all keys. */
        int countBelow(byte @Nullable [] key, boolean orEqual) {
            if (key == null) {
                return heads.length;
            }
            for (int i = 0; i < prefix.length; i++) {
                if (i == key.length || key[i] != prefix[i]) {
                    return i == key.length || Byte.compareUnsigned(key[i], prefix[i]) < 0 ? 0 : heads.length;
                }
            }
            long head = head(key, prefix.length);
            int low = 0;
            int high = heads.length;
            while (low < high) {
                int middle = (low + high) >>> 1;
                int order = heads[middle] != head
                        ? Long.compare(heads[middle], head)
                        : Arrays.compareUnsigned(keys[middle], key);
                if (order < 0 || (orEqual && order == 0)) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }

        /**
         * Replaces some items. Returns no node if none is left, and two if they are too many.
         *
         * @param key that of an added value
         */
        Node[] splice(int at, int removed, Object[] added, byte[] key) {
            int count = items.length - removed + added.length;
            if (count == 0) {
                return new Node[0];
            }
            int tail = items.length - at - removed;
            byte[][] nextKeys = Arrays.copyOf(keys, count);
            Object[] nextItems = Arrays.copyOf(items, count);
            long[] nextHeads = Arrays.copyOf(heads, count);
            System.arraycopy(keys, at + removed, nextKeys, count - tail, tail);
            System.arraycopy(items, at + removed, nextItems, count - tail, tail);
            System.arraycopy(heads, at + removed, nextHeads, count - tail, tail);
            for (int i = 0; i < added.length; i++) {
                nextKeys[at + i] = added[i] instanceof Node node ? node.keys[0] : key;
                nextItems[at + i] = added[i];
                nextHeads[at + i] = head(nextKeys[at + i], prefix.length);
            }
            if (count > MAX_ITEMS) {
                return new Node[] {part(nextKeys, nextItems, 0, count / 2), part(nextKeys, nextItems, count / 2, count)
                };
            }
            boolean keepsPrefix = count > added.length && prefixLength(nextKeys) == prefix.length;
            return new Node[] {keepsPrefix ? new Node(nextKeys, nextItems, prefix, nextHeads) : of(nextKeys, nextItems)
            };
        }

        private static Node part(byte[][] keys, Object[] items, int from, int to) {
            return of(Arrays.copyOfRange(keys, from, to), Arrays.copyOfRange(items, from, to));
        }
    }

    public boolean isEmpty() {
        return root == EMPTY;
    }

    /** The value of the last key below this one, or at it. Null is above all keys. */
    public @Nullable V below(byte @Nullable [] key, boolean orEqual) {
        Object item = root;
        while (item instanceof Node node) {
            int count = node.countBelow(key, orEqual);
            item = count == 0 ? null : node.items[count - 1];
        }
        return value(item);
    }

    /** The value of the first key above this one. */
    public @Nullable V above(byte[] key) {
        Object next = null;
        for (Object item = root; item instanceof Node node; ) {
            int count = node.countBelow(key, true);
            next = count < node.items.length ? node.items[count] : next;
            item = count == 0 ? null : node.items[count - 1];
        }
        while (next instanceof Node node) {
            next = node.items[0];
        }
        return value(next);
    }

    @SuppressWarnings("unchecked")
    private V value(Object item) {
        return (V) item;
    }

    /** Passes the values of the keys in a span to a visitor, in their order, until it returns false. */
    public void visit(KeySpan span, Predicate<V> visitor) {
        visit(root, span.start(), span.end(), visitor);
    }

    /** @param start null if the whole node lies above it; likewise the end */
    private boolean visit(Node node, byte @Nullable [] start, byte @Nullable [] end, Predicate<V> visitor) {
        boolean isLeaf = node == EMPTY || !(node.items[0] instanceof Node);
        int first = start == null
                ? 0
                : isLeaf ? node.countBelow(start, false) : Math.max(0, node.countBelow(start, true) - 1);
        int last = node.countBelow(end, false) - 1;
        for (int at = first; at <= last; at++) {
            Object item = node.items[at];
            boolean continues = isLeaf
                    ? visitor.test(value(item))
                    : visit((Node) item, at == first ? start : null, at == last ? end : null, visitor);
            if (!continues) {
                return false;
            }
        }
        return true;
    }

    /** Adds a key, or replaces its value. */
    public KeyTree<V> with(byte[] key, V value) {
        return changed(key, new Object[] {value});
    }

    public KeyTree<V> without(byte[] key) {
        return changed(key, EMPTY.items);
    }

    private KeyTree<V> changed(byte[] key, Object[] values) {
        Node[] nodes = change(root, key, values);
        Node top = nodes.length == 0 ? EMPTY : nodes.length == 1 ? nodes[0] : EMPTY.splice(0, 0, nodes, key)[0];
        while (top.items.length == 1 && top.items[0] instanceof Node only) {
            top = only;
        }
        return new KeyTree<>(top);
    }

    private static Node[] change(Node node, byte[] key, Object[] values) {
        int count = node.countBelow(key, true);
        int at = Math.max(0, count - 1);
        if (node != EMPTY && node.items[at] instanceof Node child) {
            return node.splice(at, 1, change(child, key, values), key);
        }
        return count > 0 && Arrays.equals(node.keys[at], key)
                ? node.splice(at, 1, values, key)
                : node.splice(count, 0, values, key);
    }
}
