package org.flotilladb.engine.internal.sequence;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.flotilladb.engine.internal.table.TakenSequenceValues.Received;
import org.h2.command.dml.Insert;
import org.h2.engine.SessionLocal;
import org.h2.schema.Sequence;

/**
 * Requests the values of one statement from the allocator: all at once if their number is known, otherwise in growing portions. No later
 * statement uses them, because other processes may have received higher ones by then. Safe for many threads.
 */
final class StatementValues {
    private static final int GROWTH = 4;

    private final OrderedValues ordered;
    private final SequenceRecords records;
    private final Map<Integer, Long> generations;

    StatementValues(OrderedValues ordered, SequenceRecords records, Map<Integer, Long> generations) {
        this.ordered = ordered;
        this.records = records;
        this.generations = generations;
    }

    /** See {@link OrderedValues#take}. */
    SequenceBlock take(Sequence sequence, long count, Long atLeast) {
        int id = sequence.getId();
        Long known = generations.get(id);
        SequenceBlock block = ordered.take(
                sequence, known != null ? known : storedGeneration(sequence), Math.toIntExact(count), atLeast);
        generations.put(id, block != null ? block.generation : storedGeneration(sequence));
        return block;
    }

    private long storedGeneration(Sequence sequence) {
        return SequenceBlock.storedGeneration(records.read(List.of(sequence)).get(0));
    }

    /**
     * Returns the unused values of the statement, at least one. Returns null if the allocator cannot serve the sequence.
     *
     * @param atLeast the lowest acceptable value, or null
     */
    Received receive(SessionLocal session, TakenSequenceValues statement, Sequence sequence, Long atLeast) {
        Received values = statement.received().computeIfAbsent(sequence, unused -> new Received());
        if (atLeast != null && TakenSequenceValues.isAfter(sequence, atLeast, values.next)) {
            values.next = TakenSequenceValues.isAfter(sequence, atLeast, values.end) ? values.end : atLeast;
        }
        if (!TakenSequenceValues.isAfter(sequence, values.end, values.next)) {
            long wanted = Math.max((long) values.count * GROWTH, (long) statement.batchItems() * rows(session));
            SequenceBlock block = take(sequence, Math.min(wanted, SequenceDemand.MAX_VALUES), atLeast);
            if (block == null) {
                statement.received().remove(sequence);
                return null;
            }
            add(values, block, (int) Math.min(wanted, SequenceDemand.MAX_VALUES));
        }
        return values;
    }

    /** See {@link OrderedValues#takeEarly}. */
    Supplier<Received> requestEarly(Sequence sequence, int count) {
        Long generation = generations.get(sequence.getId());
        Supplier<SequenceBlock> response =
                generation == null ? () -> null : ordered.takeEarly(sequence, generation, count);
        return () -> {
            SequenceBlock block = response.get();
            return block == null ? null : add(new Received(), block, count);
        };
    }

    private static Received add(Received values, SequenceBlock block, int count) {
        values.count = count;
        values.first = values.ticket != 0 && values.end == block.start ? values.first : block.start;
        values.next = block.start;
        values.end = block.end;
        values.generation = block.generation;
        values.ticket = block.ticket;
        return values;
    }

    private static int rows(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        return running != null && running.statement() instanceof Insert insert
                ? Math.max(1, H2Statements.valueRows(insert).size())
                : 1;
    }

    /** Gives the unused values back. They leave a gap if another statement has taken later ones. */
    void giveBack(Sequence sequence, Received values) {
        if (values.next != values.end) {
            values.ticket = ordered.giveBack(sequence.getId(), values.ticket, values.next);
            values.end = values.next;
        }
    }
}
