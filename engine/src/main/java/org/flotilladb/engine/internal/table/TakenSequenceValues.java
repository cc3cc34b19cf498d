package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.h2.expression.SequenceValue;
import org.h2.result.Row;
import org.h2.schema.Sequence;
import org.h2.table.Column;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * The sequence values that the current statement has taken, if no other thread could take values at the same time. H2
 * would not use up all of them if a statement fails at one of its rows, or runs again. In these cases the sequence goes
 * back, unless another session has taken a value since. Used by the thread of the session.
 */
public final class TakenSequenceValues {
    /** The position of the sequence before the first value and after the last one. */
    private record Range(Sequence sequence, long from, long to) {}

    /** The values of a sequence that the statement has received from the allocator of the cluster, and has not used so far. */
    public static final class Received {
        /** The statement has received all values from this one to {@link #end}. */
        public long first;

        public long next;
        public long end;
        public long generation;
        public long ticket;

        /** How many values the last request has asked for. */
        public int count;
    }

    private final Map<Sequence, Received> received = new HashMap<>();
    private int batchItems = 1;
    private final SessionMirror mirror;
    private final List<Range> ranges = new ArrayList<>(1);

    TakenSequenceValues(SessionMirror mirror) {
        this.mirror = mirror;
    }

    /** Called at the beginning of a statement. */
    void clear() {
        received.clear();
        ranges.clear();
    }

    public Map<Sequence, Received> received() {
        return received;
    }

    /** Returns how often the current statement runs. */
    public int batchItems() {
        return batchItems;
    }

    public void setBatchItems(int items) {
        batchItems = items;
    }

    public void add(Sequence sequence, long from, long to) {
        if (from == to) {
            return;
        }
        for (int i = 0; i < ranges.size(); i++) {
            Range known = ranges.get(i);
            if (known.sequence == sequence) {
                // If other sessions have taken values in between, those before cannot be returned.
                ranges.set(i, new Range(sequence, known.to == from ? known.from : from, to));
                return;
            }
        }
        ranges.add(new Range(sequence, from, to));
    }

    /** Returns all values, because the statement was undone and runs again. */
    public void takeBack() {
        for (Range range : ranges) {
            mirror.takeBackValues(range.sequence, range.from, range.to, received.get(range.sequence));
        }
        ranges.clear();
    }

    /** Returns the values for the rows after the one that fails. H2 would not have taken them. */
    void failsAt(Column[] columns, Row row) {
        for (Column column : columns) {
            Sequence identity = sequenceOf(column);
            Value value = identity == null ? null : row.getValue(column.getColumnId());
            if (value == null || value == ValueNull.INSTANCE) {
                continue;
            }
            long next = value.getLong() + identity.getIncrement();
            for (int i = 0; i < ranges.size(); i++) {
                Range range = ranges.get(i);
                if (range.sequence == identity
                        && isWithin(range, next)
                        && mirror.takeBackValues(identity, next, range.to, received.get(identity))) {
                    ranges.set(i, new Range(identity, range.from, next));
                }
            }
        }
    }

    /** Returns whether the statement has taken this value of a column from its sequence. */
    boolean hasTaken(Column column, long value) {
        Sequence sequence = sequenceOf(column);
        return ranges.stream()
                .anyMatch(range -> range.sequence == sequence
                        && !isAfter(sequence, range.from, value)
                        && isAfter(sequence, range.to, value));
    }

    /** Returns the sequence whose values a column stores unchanged, or null. */
    private static Sequence sequenceOf(Column column) {
        return column.getSequence() == null
                        && KeyCodec.isWhole(column.getType().getValueType())
                        && column.getEffectiveDefaultExpression() instanceof SequenceValue next
                ? H2Expressions.sequence(next)
                : column.getSequence();
    }

    private static boolean isWithin(Range range, long next) {
        return isAfter(range.sequence, next, range.from) && isAfter(range.sequence, range.to, next);
    }

    /** Returns whether a sequence gives {@code value} after {@code other}. */
    public static boolean isAfter(Sequence sequence, long value, long other) {
        return sequence.getIncrement() > 0 ? value > other : value < other;
    }
}
