package org.flotilladb;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.Changes.Batch;
import org.flotilladb.Changes.Change;
import org.flotilladb.engine.ChangeOffset;

/** Divides changes in commit order into batches that fit the heap, between two positions if possible. Used by one thread. */
final class ChangeBatches<E extends Exception> {
    static final int MAX_CHANGES = 10_000;
    private static final long MAX_CHARS = 8_000_000;

    interface Receiver<E extends Exception> {
        /** @param offsets that of the listener after each change */
        void accept(Batch batch, List<ChangeOffset> offsets) throws E;
    }

    private final int maxChanges;
    private final Receiver<E> receiver;
    private final List<Change> changes = new ArrayList<>();
    private final List<ChangeOffset> offsets = new ArrayList<>();
    private long chars;

    /** The last position of which all changes were added, and how many of the waiting changes belong to it or to earlier ones. */
    private String complete;

    private int completeCount;

    ChangeBatches(ChangeOffset from, int maxChanges, Receiver<E> receiver) {
        this.complete = from.position();
        this.maxChanges = maxChanges;
        this.receiver = receiver;
    }

    void add(Change change, ChangeOffset offset) throws E {
        String last = changes.isEmpty()
                ? change.position()
                : changes.get(changes.size() - 1).position();
        if (!last.equals(change.position())) {
            endPosition(new ChangeOffset(last, ""));
        }
        if (changes.size() >= maxChanges || chars >= MAX_CHARS) {
            pass(completeCount > 0 ? completeCount : changes.size());
        }
        changes.add(change);
        offsets.add(offset);
        chars += chars(change);
    }

    /** @param end the offset after all changes */
    void finish(ChangeOffset end) throws E {
        if (!changes.isEmpty()) {
            endPosition(end);
            pass(changes.size());
        }
    }

    private void endPosition(ChangeOffset offset) {
        offsets.set(offsets.size() - 1, offset);
        complete = offset.position();
        completeCount = changes.size();
    }

    private void pass(int count) throws E {
        ChangeOffset last = offsets.get(count - 1);
        Batch batch = last.isStarting()
                ? new Batch(changes.subList(0, count), last.shown(), false)
                : new Batch(changes.subList(0, count), complete, completeCount > 0);
        receiver.accept(batch, offsets.subList(0, count));
        changes.subList(0, count).clear();
        offsets.subList(0, count).clear();
        completeCount = 0;
        chars = changes.stream().mapToLong(ChangeBatches::chars).sum();
    }

    private static long chars(Change change) {
        return (change.oldRow() == null ? 0L : change.oldRow().length())
                + (change.newRow() == null ? 0L : change.newRow().length());
    }
}
