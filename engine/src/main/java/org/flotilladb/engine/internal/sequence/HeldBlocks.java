package org.flotilladb.engine.internal.sequence;

import java.util.HashMap;
import java.util.Map;
import org.flotilladb.engine.internal.catalog.SchemaChange;

/** What a mirror has of each sequence: a block of its own, or else the position that it last knew. Guarded by {@link SequenceBlocks}. */
final class HeldBlocks {
    private final Map<Integer, SequenceBlock> blocks = new HashMap<>();
    /** The next values of sequences without a block. They do not belong to this process so far. */
    private final Map<Integer, Long> positions = new HashMap<>();
    /** The sequences that an uncommitted DDL statement has created or restarted. */
    private final Map<Integer, SchemaChange> creating = new HashMap<>();

    /** Null if the sequence has no block. */
    SequenceBlock block(int id) {
        return blocks.get(id);
    }

    /** A copy, by the ids of the sequences. */
    Map<Integer, SequenceBlock> all() {
        return new HashMap<>(blocks);
    }

    /** Null if the sequence has a block, or nothing is known of it. */
    Long position(int id) {
        return positions.get(id);
    }

    void hold(SequenceBlock block) {
        positions.remove(block.sequence.getId());
        blocks.put(block.sequence.getId(), block);
    }

    /** Holds a block, and sets H2's sequence to its start. */
    void begin(SequenceBlock block) {
        hold(block);
        block.moveTo();
    }

    void leave(int id, long position) {
        blocks.remove(id);
        positions.put(id, position);
    }

    /** Notes where the next block begins. An empty one is held, because no process can take a value of it. */
    void expect(SequenceBlock next) {
        if (next.empty()) {
            hold(next);
        } else {
            leave(next.sequence.getId(), next.start);
        }
    }

    void forget(int id) {
        blocks.remove(id);
        positions.remove(id);
    }

    void dropped(int id) {
        forget(id);
        creating.remove(id);
    }

    void created(int id, SchemaChange by) {
        creating.put(id, by);
    }

    boolean wasCreated(int id) {
        return creating.containsKey(id);
    }

    /** @param change null outside of a DDL statement */
    boolean isCreatedBy(int id, SchemaChange change) {
        return change != null && creating.get(id) == change;
    }
}
