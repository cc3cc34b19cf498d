package org.flotilladb.engine.internal.statistics;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.h2.engine.SessionLocal;
import org.h2.result.DefaultRow;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.value.DataType;
import org.h2.value.Value;

/** Some thousand rows of a table in a random order, from which the planner estimates. It decodes a column when it is first needed. Thread-safe. */
public final class TableSample {
    /** Turns the bytes of a row into its values. */
    public interface Decoder {
        Row decode(SessionLocal session, byte[] row);
    }

    /** @param block the same for rows that were read together, because they are neighbors */
    record Picked(byte[] bytes, int block) {}

    private final List<Picked> rows;
    private final double uncountedRows;
    private final Decoder decoder;
    private final Map<Integer, Value[]> columns = new ConcurrentHashMap<>();
    private final Map<Integer, Value[]> sorted = new ConcurrentHashMap<>();
    private final Map<List<Integer>, Double> distinct = new ConcurrentHashMap<>();

    TableSample(List<Picked> rows, double uncountedRows, Decoder decoder) {
        this.rows = rows;
        this.uncountedRows = uncountedRows;
        this.decoder = decoder;
    }

    /** Whether the values of a column are small, and can be compared without running code. */
    public static boolean has(Column column) {
        int type = column.getType().getValueType();
        return column.getColumnId() >= 0
                && !DataType.isLargeObject(type)
                && type != Value.JAVA_OBJECT
                && type != Value.ARRAY
                && type != Value.ROW;
    }

    public int size() {
        return rows.size();
    }

    /** How many more rows the table had than its statistics said. They may lag behind another process. */
    public double uncountedRows() {
        return uncountedRows;
    }

    /** The heap that a row takes. */
    public double rowBytes(SessionLocal session) {
        return rows.stream()
                .limit(32)
                .mapToInt(each -> decoder.decode(session, each.bytes).getMemory())
                .average()
                .orElse(0);
    }

    private Value[] values(SessionLocal session, int column) {
        return columns.computeIfAbsent(column, key -> {
            Value[] values = new Value[rows.size()];
            Arrays.setAll(
                    values, row -> decoder.decode(session, rows.get(row).bytes).getValue(column));
            return values;
        });
    }

    /** Returns the number of rows with a lower value. NULL is the lowest one. */
    public int below(SessionLocal session, Column column, Value value, boolean orEqual) {
        Value[] order = sorted.computeIfAbsent(column.getColumnId(), key -> {
            Value[] values = values(session, key).clone();
            Arrays.sort(values, session);
            return values;
        });
        int low = 0;
        for (int high = order.length; low < high; ) {
            int middle = (low + high) >>> 1;
            if (session.compare(order[middle], value) < (orEqual ? 1 : 0)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /**
     * Estimates the number of combinations of values in the table. Neighbors often have equal values, so a value counts once for each block
     * (Chaudhuri, Das and Srivastava, SIGMOD 2004).
     */
    public double distinct(SessionLocal session, List<Column> named, double presentRows) {
        List<Integer> key =
                named.stream().map(Column::getColumnId).sorted().distinct().toList();
        return distinct.computeIfAbsent(key, ids -> {
            long[] hashes = new long[rows.size()];
            for (int id : ids) {
                Value[] values = values(session, id);
                for (int row = 0; row < hashes.length; row++) {
                    hashes[row] = (hashes[row] + values[row].hashCode()) * 0x9E3779B97F4A7C15L;
                }
            }
            Set<Long> inBlocks = new HashSet<>();
            long[] counted = IntStream.range(0, hashes.length)
                    .filter(row -> inBlocks.add(hashes[row] + rows.get(row).block))
                    .mapToLong(row -> hashes[row])
                    .sorted()
                    .toArray();
            return ColumnSample.distinct(counted, Math.min(1, rows.size() / presentRows));
        });
    }

    public SampledRow cursor(SessionLocal session, int columnCount) {
        return new SampledRow(session, columnCount);
    }

    /** Stands for each row in turn. Not thread-safe. */
    public final class SampledRow extends DefaultRow {
        private final SessionLocal session;
        private final Value[][] used;
        private int row = -1;

        private SampledRow(SessionLocal session, int columnCount) {
            super(new Value[columnCount]);
            this.session = session;
            this.used = new Value[columnCount][];
        }

        public boolean next() {
            return ++row < rows.size();
        }

        @Override
        public Value getValue(int column) {
            if (used[column] == null) {
                used[column] = values(session, column);
            }
            return used[column][row];
        }
    }
}
