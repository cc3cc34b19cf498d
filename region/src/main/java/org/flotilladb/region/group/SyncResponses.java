package org.flotilladb.region.group;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.raft.Message;

/**
 * The messages of one Raft group that wait for an fsync of the log, such as acknowledgments and votes. They leave in their
 * original order. Only the Store's event loop uses this class.
 */
final class SyncResponses {
    private record Waiting(long batch, List<Message> messages) {}

    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(2);

    /** The last log batch of this group that needs an fsync. */
    private long lastBatch;

    /** Records that the group has written to a batch that needs an fsync. All later messages wait for it. */
    void wrote(long batch) {
        lastBatch = batch;
    }

    void add(List<Message> messages) {
        if (!messages.isEmpty()) {
            waiting.add(new Waiting(lastBatch, messages));
        }
    }

    /** Passes on the messages that depend only on batches up to this one. */
    void release(long syncedBatch, Consumer<Message> to) {
        while (!waiting.isEmpty() && waiting.peek().batch <= syncedBatch) {
            waiting.poll().messages.forEach(to);
        }
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }
}
