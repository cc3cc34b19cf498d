package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.h2.expression.SequenceValue;
import org.h2.schema.Sequence;
import org.h2.table.Column;

/**
 * The sequence values that the current statement has taken, if no other thread could take values at the same time. H2
 * would not use up all of them if a statement fails at one of its rows, or runs again. In these cases the sequence goes
 * back, unless another session has taken a value since. Used by the thread of the session.
 */
public final class TakenSequenceValues {
    /** The position of the sequence before the first value and after the last one. */
    record Range(Sequence sequence, long from, long to) {
        boolean holds(long value) {
            return !isAfter(sequence, from, value) && isAfter(sequence, to, value);
        }
    }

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

    /** Returns the values that the statement has taken so far. */
    List<Range> soFar() {
        return List.copyOf(ranges);
    }

    /**
     * Returns the values for the rows after the one that fails. H2 would not have taken them.
     *
     * @param kept the result of {@link #soFar} at the row that fails
     */
    void failsAt(List<Range> kept) {
        ranges.replaceAll(range -> {
            long next = kept.stream()
                    .filter(each -> each.sequence == range.sequence)
                    .mapToLong(Range::to)
                    .findFirst()
                    .orElse(range.from);
            return range.holds(next)
                            && mirror.takeBackValues(range.sequence, next, range.to, received.get(range.sequence))
                    ? new Range(range.sequence, range.from, next)
                    : range;
        });
    }

    /** Returns whether the statement has taken this value of a column from its sequence. */
    boolean hasTaken(Column column, long value) {
        Sequence sequence = sequenceOf(column);
        return ranges.stream().anyMatch(range -> range.sequence == sequence && range.holds(value));
    }

    /** Returns the sequence whose values a column stores unchanged, or null. */
    private static Sequence sequenceOf(Column column) {
        return column.getSequence() == null
                        && KeyCodec.isWhole(column.getType().getValueType())
                        && column.getEffectiveDefaultExpression() != null
                        && column.getEffectiveDefaultExpression().getNonAliasExpression() instanceof SequenceValue next
                ? H2Expressions.sequence(next)
                : column.getSequence();
    }

    /** Returns whether a sequence gives {@code value} after {@code other}. */
    public static boolean isAfter(Sequence sequence, long value, long other) {
        return sequence.getIncrement() > 0 ? value > other : value < other;
    }
}
