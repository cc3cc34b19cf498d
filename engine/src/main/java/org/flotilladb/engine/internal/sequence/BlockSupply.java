package org.flotilladb.engine.internal.sequence;

import java.math.BigInteger;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.schema.Sequence;

/** Takes blocks from the allocator or from the record of a sequence, and returns values there. Guarded by {@link SequenceBlocks}. */
record BlockSupply(
        MirrorContext mirror,
        HeldBlocks held,
        SequenceRecords records,
        SequenceSizes sizes,
        OrderedValues ordered,
        StatementValues statementValues) {
    /** A DDL statement runs alone, and H2 takes the values for its rows without turns. */
    boolean isOrdered(SessionLocal session, Sequence sequence) {
        return sizes.isOrdered(sequence)
                && !SequenceBlocks.exhausted(sequence)
                && !mirror.state(session).pass().runsExclusively();
    }

    /**
     * Takes the next block. Returns an empty one if no value is left.
     *
     * @param from the lowest start of the block, or null for the end of the last block
     */
    SequenceBlock next(SessionLocal session, Sequence sequence, Long from) {
        int id = sequence.getId();
        SessionState state = mirror.state(session);
        long wanted = sizes.wanted(session, sequence);
        if (held.isCreatedBy(id, state.schemaChange())) {
            // Only this transaction can read the record of the new sequence.
            KeyTransaction transaction = state.transaction(session);
            SequenceBlock block = next(session, sequence, from, wanted, transaction);
            state.wrote(session);
            return block;
        }
        SequenceBlock allocated = isOrdered(session, sequence) ? statementValues.take(sequence, wanted, from) : null;
        if (allocated != null) {
            return allocated;
        }
        // The allocator must neither keep lower values than this block nor receive any before it is reserved.
        boolean drains = sizes.isOrdered(sequence);
        if (drains) {
            ordered.drain(id);
        }
        SequenceBlock[] taken = new SequenceBlock[1];
        mirror.transactions().run(own -> {
            taken[0] = next(session, sequence, from, wanted, own);
            return 0;
        });
        if (drains) {
            ordered.drain(id);
        }
        return taken[0];
    }

    private SequenceBlock next(
            SessionLocal session, Sequence sequence, Long from, long wanted, KeyTransaction transaction) {
        byte[] key = records.key(sequence.getId());
        byte[] stored = transaction.get(key);
        SequenceBlock where = SequenceBlock.after(stored, sequence, BigInteger.ONE);
        long start = where.start;
        if (where.empty()) {
            return where;
        }
        if (from != null && TakenSequenceValues.isAfter(sequence, from, start)) {
            start = from;
        }
        SequenceBlock block = SequenceBlock.of(
                sequence, start, sizes.size(session, sequence, start, wanted), SequenceBlock.storedGeneration(stored));
        transaction.put(key, block.stored());
        return block;
    }

    /** See {@link SequenceRecords#returnValues}. */
    boolean returnValues(long from, SequenceBlock block) {
        if (block.ticket == 0) {
            return !block.isOfTurn && records.returnValues(block.sequence.getId(), from, block);
        }
        // The response may be lost, so the values are gone in any case.
        block.ticket = ordered.giveBack(block.sequence.getId(), block.ticket, from);
        return true;
    }
}
