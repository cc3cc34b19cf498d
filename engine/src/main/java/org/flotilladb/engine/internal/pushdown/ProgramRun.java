package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.base.RowProgram;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Runs a program over consecutive rows. {@link ProgramResult} decodes the result.
 *
 * <p>A row never causes an error here. If an expression fails or the row is invalid, the result contains the whole row, and H2 decides.
 * Not thread-safe.
 */
public final class ProgramRun implements RowProgram {
    /** The result is full at this size. It may exceed it by what one row adds. */
    private static final int MAX_RESULT_BYTES = 1 << 20;
    /** A larger row is not grouped, because each key and each MIN or MAX of a program may copy it. */
    private static final int MAX_GROUPED_ROW_BYTES = 16 << 10;
    /** The estimated memory of a returned row or a partial aggregate, without keys and values. */
    private static final int OVERHEAD_BYTES = 64;

    /** @param others the aggregates of the later rows of the group; empty if there can be none */
    private record Returned(byte[] key, byte[] row, PartialAggregate[] others) {}

    private final ScanProgram program;
    private final RowAggregate[] aggregates;
    private final RowColumns columns;

    /** The positions of the returned columns; null for all. */
    private final BitSet projected;

    private final boolean countsAllRows;
    /** Null unless the program has an order. */
    private final BestRows<Returned> best;

    /** Those of the present row. Where one is null, the next array has it. */
    private final Value[] arguments;

    private final RowColumns.SmallDecimal[] smallArguments;
    private final RowExpression[] groupBy;
    private final RowWriter groupKey = new RowWriter();
    private final List<Returned> returned = new ArrayList<>();
    private final Map<ByteBuffer, PartialAggregate[]> groups = new HashMap<>();
    /** The group of the last row, which saves the look-up for queries without GROUP BY. */
    private PartialAggregate[] lastGroup;

    private long sizeBytes;
    private long magnitude;

    ProgramRun(ScanProgram program) {
        this.program = program;
        this.columns =
                program.entries() == null ? new RowColumns(program.layout()) : new EntryColumns(program.entries());
        this.projected = program.columns() == null
                ? null
                : program.columns().stream()
                        .map(program.layout()::position)
                        .collect(BitSet::new, BitSet::set, BitSet::or);
        this.best =
                program.order() == null ? null : new BestRows<>(program.order().count(), program.order());
        this.aggregates = program.aggregates().toArray(new RowAggregate[0]);
        this.countsAllRows = program.filter().isAlwaysTrue()
                && program.groupBy().isEmpty()
                && program.aggregates().stream()
                        .allMatch(each -> each.kind() == RowAggregate.Kind.COUNT
                                && each.argument().isAlwaysTrue());
        this.arguments = new Value[aggregates.length];
        this.smallArguments = new RowColumns.SmallDecimal[aggregates.length];
        Arrays.setAll(smallArguments, i -> new RowColumns.SmallDecimal());
        this.groupBy = program.groupBy().toArray(new RowExpression[0]);
    }

    /** @throws IllegalArgumentException if the bytes are no valid program */
    public static RowProgram of(byte[] program) {
        try {
            return program[0] == PrefixRun.FORMAT
                    ? new PrefixRun(program)
                    : new ProgramRun(ScanProgram.decode(program));
        } catch (UnsupportedProgramException e) {
            throw new IllegalArgumentException("it has " + e.getMessage(), e);
        } catch (RuntimeException e) {
            throw new IllegalArgumentException("it ends early or has an invalid value", e);
        }
    }

    @Override
    public boolean add(byte[] key, byte[] row) {
        try {
            columns.moveTo(key, row);
            if (program.filter().evaluate(columns).isTrue()) {
                if (program.isGrouped()) {
                    addToGroup(key, row);
                } else if (best != null) {
                    addToBest(key, row);
                } else {
                    addRow(key, project(row), 0);
                }
            }
        } catch (RuntimeException | StackOverflowError e) {
            // Arrays in a row may be nested to any depth. Later rows begin new groups, so H2 receives all values in key
            // order.
            addRow(key, row, 0);
            groups.clear();
            lastGroup = null;
        }
        return sizeBytes + (best == null ? 0 : best.sizeBytes()) < MAX_RESULT_BYTES;
    }

    @Override
    public boolean matches(byte[] key, byte[] row) {
        try {
            columns.moveTo(key, row);
            return program.filter().evaluate(columns).isTrue();
        } catch (RuntimeException | StackOverflowError e) {
            // H2 decides.
            return true;
        }
    }

    @Override
    public boolean needsOnlyCount() {
        return countsAllRows && lastGroup != null;
    }

    @Override
    public void addCount(int rows) {
        for (PartialAggregate count : lastGroup) {
            count.addCount(rows);
        }
    }

    private void addToBest(byte[] key, byte[] row) {
        require(row.length <= MAX_GROUPED_ROW_BYTES, "a row that is too large");
        Value[] keys = program.order().evaluate(columns);
        if (best.admits(keys)) {
            Returned kept = new Returned(key, project(row), new PartialAggregate[0]);
            long keptBytes = key.length + kept.row.length + OVERHEAD_BYTES;
            for (Value each : keys) {
                keptBytes += each.getMemory();
            }
            best.add(keys, kept, keptBytes);
        }
    }

    /** Changes nothing if it throws. */
    private void addToGroup(byte[] key, byte[] row) {
        require(key.length + row.length <= MAX_GROUPED_ROW_BYTES || !copiesValues(), "a row that is too large");
        for (int i = 0; i < aggregates.length; i++) {
            arguments[i] = aggregates[i].evaluate(columns, smallArguments[i]);
        }
        groupKey.clear();
        for (RowExpression each : groupBy) {
            each.copy(columns, groupKey);
        }
        PartialAggregate[] group = lastGroup != null && groupBy.length == 0 ? lastGroup : groups.get(groupKey.view());
        if (group == null) {
            group = addRow(key, project(row), aggregates.length);
            groups.put(ByteBuffer.wrap(groupKey.toBytes()), group);
            sizeBytes += groupKey.size();
        } else {
            addArguments(group);
        }
        lastGroup = group;
    }

    private boolean copiesValues() {
        return !program.groupBy().isEmpty()
                || program.aggregates().stream()
                        .anyMatch(each ->
                                each.argument().type() == Value.VARCHAR && each.kind() != RowAggregate.Kind.COUNT);
    }

    private void addArguments(PartialAggregate[] group) {
        for (int i = 0; i < group.length; i++) {
            Value value = arguments[i];
            if (value == null) {
                group[i].add(smallArguments[i]);
                continue;
            }
            sizeBytes += group[i].add(value);
            if (aggregates[i].kind() == RowAggregate.Kind.SUM
                    && value != ValueNull.INSTANCE
                    && ProgramValues.isSmallInteger(value.getValueType())) {
                magnitude += Math.abs(value.getLong());
            }
        }
    }

    private byte[] project(byte[] row) {
        return projected == null ? row : columns.project(projected);
    }

    private PartialAggregate[] addRow(byte[] key, byte[] row, int aggregateCount) {
        PartialAggregate[] others = new PartialAggregate[aggregateCount];
        for (int i = 0; i < aggregateCount; i++) {
            others[i] = new PartialAggregate(aggregates[i].kind());
        }
        returned.add(new Returned(key, row, others));
        sizeBytes += key.length + row.length + (1L + aggregateCount) * OVERHEAD_BYTES;
        return others;
    }

    int returnedCount() {
        return returned.size();
    }

    @Override
    public byte[] result() {
        RowWriter out = new RowWriter();
        out.number(magnitude);
        List<Returned> all = new ArrayList<>(returned);
        if (best != null) {
            best.sorted().forEach(each -> all.add(each.row()));
        }
        out.number(all.size());
        for (Returned each : all) {
            out.block(each.key());
            out.block(each.row());
            out.number(each.others().length);
            for (PartialAggregate partial : each.others()) {
                partial.encode(out);
            }
        }
        return out.toBytes();
    }
}
