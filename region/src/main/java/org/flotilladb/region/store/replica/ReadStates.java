package org.flotilladb.region.store.replica;

import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.KeyTree;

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
        public static final View EMPTY = new View(new KeyTree<>());

        /** By their start keys. */
        private final KeyTree<ReadState> states;

        private View(KeyTree<ReadState> states) {
            this.states = states;
        }

        public boolean isEmpty() {
            return states.isEmpty();
        }

        /** The state of the Region that contains a key, or null. */
        public ReadState at(byte[] key) {
            ReadState found = states.below(key, true);
            return found != null && found.keys().endsAfter(key) ? found : null;
        }

        /** The state of the Region in which a scan of a span begins, or null. */
        public ReadState first(KeySpan span, boolean reverse) {
            if (!reverse) {
                return at(span.start());
            }
            ReadState found = states.below(span.end(), false);
            return found != null && !found.keys().endsBefore(span) ? found : null;
        }
    }

    public View view() {
        return view;
    }

    /** Replaces the state of a replica. Null stands for a replica whose rows must not be read. */
    void replace(ReadState before, ReadState now) {
        KeyTree<ReadState> states = view.states;
        if (before != null && (now == null || now.keys() != before.keys())) {
            // The Region of another replica may have taken this start.
            ReadState present = states.below(before.keys().start(), true);
            states = present != null && present.peer() == before.peer()
                    ? states.without(before.keys().start())
                    : states;
        }
        view = new View(now == null ? states : states.with(now.keys().start(), now));
    }
}
