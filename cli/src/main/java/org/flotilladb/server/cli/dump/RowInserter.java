package org.flotilladb.server.cli.dump;

import java.sql.BatchUpdateException;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpValue;

/** Inserts the rows of a dump in batches. Each batch is one transaction. Used by one thread. */
final class RowInserter implements AutoCloseable {
    private static final int MAX_BATCH_ROWS = 1000;
    private static final long MAX_BATCH_BYTES = 2L << 20;
    private static final String DUPLICATE_KEY = "23505";

    private final DumpSchema schema;
    private final SchemaWriter writer;
    private final long[] lines = new long[MAX_BATCH_ROWS];
    /** The tables whose identity columns have been moved past their rows since the last explicit value. */
    private final Set<DumpTable> advanced = new HashSet<>();

    private RowShape shape;
    private PreparedStatement statement;
    private int rowCount;
    private long sizeBytes;

    /**
     * How one statement of the dump inserts its rows.
     *
     * @param numbersZero whether 0 in an identity column stands for its next number
     */
    record Rules(boolean replaces, boolean skipsDuplicates, boolean numbersZero) {}

    /**
     * The rows of a batch have the same shape.
     *
     * @param values a question mark or an expression for each column
     */
    private record RowShape(DumpTable table, Rules rules, List<DumpColumn> columns, List<String> values) {}

    RowInserter(DumpSchema schema, SchemaWriter writer) {
        this.schema = schema;
        this.writer = writer;
    }

    void add(DumpTable table, Rules rules, List<DumpColumn> columns, List<DumpValue> row, long line) {
        RowShape next = new RowShape(table, rules, new ArrayList<>(row.size()), new ArrayList<>(row.size()));
        List<Object> parameters = new ArrayList<>(row.size());
        boolean hasIdentity = false;
        long rowBytes = 0;
        for (int i = 0; i < row.size(); i++) {
            DumpColumn column = columns.get(i);
            DumpValue value = row.get(i);
            boolean numbered = column.identity != null && asksForNumber(value, rules);
            if (column.computed || numbered || value.kind() == DumpValue.Kind.DEFAULT) {
                continue;
            }
            hasIdentity |= column.identity != null;
            rowBytes += value.sizeBytes();
            next.columns().add(column);
            if (value.kind() == DumpValue.Kind.EXPRESSION) {
                next.values().add(ExpressionTranslator.translateToRun(value.expression(), schema, line));
            } else {
                next.values().add("?");
                parameters.add(column.convert(value, line));
            }
        }
        if (hasIdentity) {
            advanced.remove(table);
        } else {
            advance(table);
        }
        try {
            if (!next.equals(shape)) {
                flush();
                close();
                statement = schema.target.connection().prepareStatement(sql(next));
                shape = next;
            }
            for (int i = 0; i < parameters.size(); i++) {
                statement.setObject(i + 1, parameters.get(i));
            }
            statement.addBatch();
        } catch (SQLException e) {
            throw TargetDatabase.failure(e, line);
        }
        lines[rowCount++] = line;
        sizeBytes += rowBytes;
        if (rowCount == MAX_BATCH_ROWS || sizeBytes >= MAX_BATCH_BYTES) {
            flush();
        }
    }

    private boolean asksForNumber(DumpValue value, Rules rules) {
        return value.kind() == DumpValue.Kind.NULL
                ? schema.dialect != DumpDialect.POSTGRESQL
                : rules.numbersZero() && "0".equals(value.text());
    }

    /** Prepares a table for rows that take their number from its identity column. */
    void advance(DumpTable table) {
        if (advanced.add(table)) {
            flush();
            writer.advanceIdentities(table);
        }
    }

    private static String sql(RowShape shape) {
        DumpTable table = shape.table();
        if (shape.columns().isEmpty()) {
            return "INSERT INTO " + table.name.sql() + " DEFAULT VALUES";
        }
        List<String> names = new ArrayList<>();
        shape.columns().forEach(column -> names.add(column.name));
        List<String> values = new ArrayList<>(shape.values());
        boolean merges = shape.rules().replaces()
                && (table.primaryKey() == null
                        ? table.hasExistingKey
                        : names.containsAll(table.primaryKey().columns()));
        if (merges) {
            // REPLACE keeps no value of the old row.
            for (DumpColumn column : table.columns.values()) {
                if (!column.computed && column.identity == null && !names.contains(column.name)) {
                    names.add(column.name);
                    values.add("DEFAULT");
                }
            }
        }
        boolean overrides = shape.columns().stream().anyMatch(column -> "ALWAYS".equals(column.identity));
        return (merges ? "MERGE INTO " : "INSERT INTO ") + table.name.sql()
                + names.stream().map(SqlNames::quoted).collect(Collectors.joining(", ", " (", ")"))
                + (overrides && !merges ? " OVERRIDING SYSTEM VALUE" : "")
                + " VALUES (" + String.join(", ", values) + ")";
    }

    void flush() {
        if (rowCount == 0) {
            return;
        }
        int count = rowCount;
        rowCount = 0;
        sizeBytes = 0;
        try {
            statement.executeBatch();
            shape.table().loadedRowCount += count;
        } catch (BatchUpdateException e) {
            skipDuplicates(e, count);
        } catch (SQLException e) {
            throw TargetDatabase.failure(e, lines[0]);
        }
    }

    /** Throws the first error of a batch, unless the dump asks to ignore it. The batch has continued after errors. */
    private void skipDuplicates(BatchUpdateException failure, int count) {
        DumpTable table = shape.table();
        int[] counts = Arrays.copyOf(failure.getUpdateCounts(), count);
        Arrays.fill(counts, failure.getUpdateCounts().length, count, Statement.EXECUTE_FAILED);
        SQLException error = failure.getNextException();
        for (int i = 0; i < count; i++) {
            if (counts[i] != Statement.EXECUTE_FAILED) {
                table.loadedRowCount++;
            } else if (shape.rules().skipsDuplicates() && error != null && DUPLICATE_KEY.equals(error.getSQLState())) {
                schema.report.leftOut(lines[i], "a row of " + table.name + " whose key exists, as the dump requests");
                error = error.getNextException();
            } else {
                throw TargetDatabase.failure(error == null ? failure : error, lines[i]);
            }
        }
    }

    @Override
    public void close() throws SQLException {
        if (statement != null) {
            statement.close();
        }
    }
}
