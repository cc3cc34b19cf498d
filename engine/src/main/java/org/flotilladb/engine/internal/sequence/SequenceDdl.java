package org.flotilladb.engine.internal.sequence;

import java.util.concurrent.ThreadLocalRandom;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.schema.Sequence;

/** Keeps the records and blocks of sequences in step with the DDL statements of their mirror. Safe for many threads. */
public final class SequenceDdl {
    private final MirrorContext mirror;
    private final SequenceBlocks blocks;
    private final HeldBlocks held;
    private final BlockSupply supply;

    SequenceDdl(SequenceBlocks blocks, BlockSupply supply) {
        this.mirror = supply.mirror();
        this.blocks = blocks;
        this.held = supply.held();
        this.supply = supply;
    }

    /** Called when a DDL statement creates or restarts a sequence. */
    public void created(SessionLocal session, int id, String sql) {
        synchronized (blocks) {
            held.forget(id);
            supply.sizes().generations.remove(id);
            Sequence sequence = blocks.byId(id);
            if (sequence == null) {
                return;
            }
            SessionState state = mirror.state(session);
            KeyTransaction transaction = state.transaction(session);
            long generation = ThreadLocalRandom.current().nextLong();
            long position = SequenceBlock.position(sql);
            if (SequenceBlocks.exhausted(sequence)) {
                held.hold(new SequenceBlock(sequence, position, generation));
                transaction.put(
                        supply.records().key(id), SequenceBlock.stored(SequenceBlock.last(sequence), true, generation));
            } else {
                held.leave(id, position);
                transaction.put(supply.records().key(id), SequenceBlock.stored(position, false, generation));
            }
            held.created(id, state.schemaChange());
            state.wrote(session);
        }
    }

    /**
     * Called when a DDL statement has changed a sequence. If it does not restart the sequence, the block remains valid.
     */
    public void altered(SessionLocal session, int id, String sql) {
        synchronized (blocks) {
            SequenceBlock block = held.block(id);
            long position = SequenceBlock.position(sql);
            boolean unknown = block == null
                    ? !Long.valueOf(position).equals(held.position(id))
                    : !block.holds(position) && position != block.end && !SequenceBlocks.exhausted(block.sequence);
            // H2 takes values for the rows of a new table, and does not report each of them.
            boolean filled = held.isCreatedBy(id, mirror.state(session).schemaChange());
            if (H2CallContext.restartsSequences() || (unknown && (filled || H2CallContext.altersSequence()))) {
                created(session, id, sql);
            } else if (block != null && block.isBefore(position)) {
                blocks.positionMoved(session, id);
            } else if (H2CallContext.altersSequence()) {
                // The values of the allocator may no longer fit the definition.
                supply.ordered().drain(id);
            }
        }
    }

    public void dropped(SessionLocal session, int id) {
        synchronized (blocks) {
            held.forget(id);
            mirror.state(session).transaction(session).delete(supply.records().key(id));
            mirror.state(session).wrote(session);
        }
    }

    /**
     * Called when a function or trigger is created. It can take values without a turn, and the blocks may be too small
     * for that. Returns all of them. The DDL statement runs alone.
     */
    public void userCodeCreated() {
        synchronized (blocks) {
            for (SequenceBlock block : held.all().values()) {
                Sequence sequence = block.sequence;
                long at = sequence.getBaseValue();
                if (!sequence.getBelongsToTable()
                        && !SequenceSizes.isSmall(sequence)
                        && !SequenceBlocks.exhausted(sequence)
                        && !held.wasCreated(sequence.getId())) {
                    if (block.holds(at)) {
                        supply.returnValues(at, block);
                    }
                    held.leave(sequence.getId(), at);
                    SequenceBlock.reportNext(sequence);
                }
            }
        }
    }
}
