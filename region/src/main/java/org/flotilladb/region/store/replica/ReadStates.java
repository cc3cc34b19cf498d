package org.flotilladb.region.store.replica;

import java.util.Arrays;
import org.flotilladb.region.store.mvcc.KeySpan;

/**
 * Publishes the {@link ReadState} of all replicas of a Store as one immutable value. A statement finds its Regions while
 * it runs, and needs the state that each one had when the statement took its storage snapshot.
 *
 * <p>The loop changes the states. Any thread reads them.
 */
public final class ReadStates {
    private volatile View view = View.EMPTY;

    /** The states at one moment. Each change creates a new object. */
    public static final class View {
        public static final View EMPTY = new View(null);

        private final Node root;

        private View(Node root) {
            this.root = root;
        }

        public boolean isEmpty() {
            return root == null;
        }

        /** The state of the Region that contains a key, or null. */
        public ReadState at(byte[] key) {
            ReadState found = lastStart(key, true);
            return found != null && found.keys().endsAfter(key) ? found : null;
        }

        /** The state of the Region in which a scan of a span begins, or null. */
        public ReadState first(KeySpan span, boolean reverse) {
            if (!reverse) {
                return at(span.start());
            }
            ReadState found = lastStart(span.end(), false);
            return found != null && !found.keys().endsBefore(span) ? found : null;
        }

        private ReadState lastStart(byte[] bound, boolean inclusive) {
            ReadState found = null;
            for (Node node = root; node != null; ) {
                int order = bound == null ? 1 : node.order(bound);
                if (order > 0 || (order == 0 && inclusive)) {
                    found = node.state;
                    node = node.right;
                } else {
                    node = node.left;
                }
            }
            return found;
        }
    }

    /** A node of a treap, ordered by the start keys. A change copies one path, so it is cheap with many Regions. */
    private record Node(ReadState state, Node left, Node right) {
        int order(byte[] key) {
            return Arrays.compareUnsigned(key, state.keys().start());
        }

        /** Scatters the ids, which often ascend with the keys. */
        long priority() {
            return state.region().getId() * 0x9E3779B97F4A7C15L;
        }
    }

    public View view() {
        return view;
    }

    /** Replaces the state of a replica. Null stands for a replica whose rows must not be read. */
    void replace(ReadState before, ReadState now) {
        Node root = view.root;
        if (before != null && (now == null || now.keys() != before.keys())) {
            root = remove(root, before);
        }
        view = new View(now == null ? root : put(root, now));
    }

    private static Node put(Node node, ReadState state) {
        if (node == null) {
            return new Node(state, null, null);
        }
        int order = node.order(state.keys().start());
        if (order == 0) {
            return new Node(state, node.left, node.right);
        }
        Node child = put(order < 0 ? node.left : node.right, state);
        if (child.priority() <= node.priority()) {
            return order < 0 ? new Node(node.state, child, node.right) : new Node(node.state, node.left, child);
        }
        return order < 0
                ? new Node(child.state, child.left, new Node(node.state, child.right, node.right))
                : new Node(child.state, new Node(node.state, node.left, child.left), child.right);
    }

    private static Node remove(Node node, ReadState state) {
        if (node == null) {
            return null;
        }
        int order = node.order(state.keys().start());
        if (order == 0) {
            return node.state.peer() == state.peer() ? join(node.left, node.right) : node;
        }
        return order < 0
                ? new Node(node.state, remove(node.left, state), node.right)
                : new Node(node.state, node.left, remove(node.right, state));
    }

    private static Node join(Node left, Node right) {
        if (left == null || right == null) {
            return left == null ? right : left;
        }
        return left.priority() > right.priority()
                ? new Node(left.state, left.left, join(left.right, right))
                : new Node(right.state, join(left, right.left), right.right);
    }
}
