package org.flotilladb.server.cli.dump;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.engine.BatchWriter;
import org.flotilladb.engine.JobInserts.Insert;
import org.flotilladb.engine.JobInserts.RefusedRow;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpValue;
import org.flotilladb.server.cli.transfer.load.ImportJob;
import org.flotilladb.server.cli.transfer.types.TableName;

/** Converts the rows of a dump, and passes them to a {@link BatchWriter}. Used by one thread. */
final class RowInserter implements AutoCloseable {
    private static final String DUPLICATE_KEY = "23505";

    private final DumpSchema schema;
    private final SchemaWriter writer;
    /** Null if the target is a database of plain H2. */
    private final ImportJob job;

    private final Map<DumpTable, Integer> keysPerRow = new HashMap<>();
    /** The tables whose identity columns have been moved past their rows since the last explicit value. */
    private final Set<DumpTable> advanced = new HashSet<>();

    private final BatchWriter<Row> batches = new BatchWriter<>(this::commit, this::commitsRun);
    private RowShape shape;

    @SuppressWarnings("ArrayRecordComponent")
    private record Row(RowShape shape, Object[] parameters, long line) {}

    /**
     * How one statement of the dump inserts its rows.
     *
     * @param numbersZero whether 0 in an identity column stands for its next number
     */
    record Rules(boolean replaces, boolean skipsDuplicates, boolean numbersZero) {}

    /**
     * The rows of a batch have the same shape.
     *
     * @param values for each column a question mark, an expression, or null if the rows omit it
     */
    private record RowShape(DumpTable table, Rules rules, List<DumpColumn> columns, List<String> values) {}

    RowInserter(DumpSchema schema, SchemaWriter writer, ImportJob job) {
        this.job = job;
        this.schema = schema;
        this.writer = writer;
    }

    void add(DumpTable table, Rules rules, List<DumpColumn> columns, List<DumpValue> row, long line)
            throws SQLException {
        RowShape next = new RowShape(table, rules, columns, new ArrayList<>(row.size()));
        List<Object> parameters = new ArrayList<>(row.size());
        boolean hasIdentity = false;
        long rowBytes = 0;
        for (int i = 0; i < row.size(); i++) {
            DumpColumn column = columns.get(i);
            DumpValue value = row.get(i);
            boolean numbered = column.identity != null && asksForNumber(value, rules);
            if (column.computed || numbered || value.kind() == DumpValue.Kind.DEFAULT) {
                next.values().add(null);
                continue;
            }
            hasIdentity |= column.identity != null;
            rowBytes += value.sizeBytes();
            if (value.kind() == DumpValue.Kind.EXPRESSION) {
                next.values().add(ExpressionTranslator.translateToRun(value.expression(), schema));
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
        if (!next.equals(shape)) {
            batches.endBatch();
            shape = next;
        }
        batches.add(new Row(shape, parameters.toArray(), line), keysPerRow(table), rowBytes);
    }

    private int keysPerRow(DumpTable table) throws SQLException {
        if (!keysPerRow.containsKey(table)) {
            flush();
            try {
                keysPerRow.put(
                        table, job == null ? 1 : job.keysPerRow(new TableName(table.name.schema(), table.name.name())));
            } catch (SQLException e) {
                throw TargetDatabase.failure(e, table.line);
            }
        }
        return keysPerRow.get(table);
    }

    private boolean asksForNumber(DumpValue value, Rules rules) {
        return value.kind() == DumpValue.Kind.NULL
                ? schema.dialect != DumpDialect.POSTGRESQL
                : rules.numbersZero() && "0".equals(value.text());
    }

    /** Prepares a table for rows that take their number from its identity column. */
    void advance(DumpTable table) throws SQLException {
        if (advanced.add(table)) {
            flush();
            writer.advanceIdentities(table);
        }
    }

    private static Insert insert(RowShape shape) {
        DumpTable table = shape.table();
        List<String> names = new ArrayList<>();
        List<String> values = new ArrayList<>();
        boolean overrides = false;
        for (int i = 0; i < shape.values().size(); i++) {
            if (shape.values().get(i) != null) {
                names.add(shape.columns().get(i).name);
                values.add(shape.values().get(i));
                overrides |= "ALWAYS".equals(shape.columns().get(i).identity);
            }
        }
        if (names.isEmpty()) {
            return new Insert("INSERT INTO " + table.name.sql() + " ()", "()");
        }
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
        return new Insert(
                (merges ? "MERGE INTO " : "INSERT INTO ")
                        + table.name.sql()
                        + names.stream().map(SqlNames::quoted).collect(Collectors.joining(", ", " (", ")"))
                        + (overrides && !merges ? " OVERRIDING SYSTEM VALUE" : ""),
                "(" + String.join(", ", values) + ")");
    }

    /** Commits all rows. The caller may use the connection afterwards. */
    void flush() throws SQLException {
        batches.flush();
    }

    /** Runs on the thread of the writer, like the next method. */
    private boolean commitsRun(List<Row> rows) {
        RowShape common = rows.getFirst().shape();
        try {
            boolean isCommitted = job != null
                    && job.insertRun(
                            insert(common), rows.stream().map(Row::parameters).toList());
            common.table().loadedRowCount += isCommitted ? rows.size() : 0;
            return isCommitted;
        } catch (SQLException e) {
            throw TargetDatabase.failure(e, rows.getFirst().line());
        } catch (KeySpaceException e) {
            throw new DumpException(rows.getFirst().line(), e.getMessage());
        }
    }

    private void commit(List<Row> batch) {
        RowShape common = batch.get(0).shape();
        Insert insert = insert(common);
        List<Row> skipped = new ArrayList<>();
        long line = batch.get(0).line();
        try {
            if (job == null) {
                for (Row row : batch) {
                    line = row.line();
                    skipped.addAll(duplicates(List.of(row), schema.target.insert(insert.sql(1), row.parameters())));
                }
            } else {
                job.insert(insert, batch.stream().map(Row::parameters).toList(), refused -> {
                    skipped.clear();
                    skipped.addAll(duplicates(batch, refused));
                });
            }
        } catch (SQLException e) {
            throw TargetDatabase.failure(e, line);
        } catch (KeySpaceException e) {
            throw new DumpException(line, e.getMessage());
        }
        common.table().loadedRowCount += batch.size() - skipped.size();
        skipped.forEach(row -> schema.report.leftOut(
                row.line(), "a row of " + common.table().name + " whose key exists, as the dump requests"));
    }

    /** Returns the duplicates that the dump asks to skip, and throws for any other refused row. */
    private static List<Row> duplicates(List<Row> batch, List<RefusedRow> refused) {
        List<Row> duplicates = new ArrayList<>();
        for (RefusedRow each : refused) {
            Row row = batch.get(each.index());
            if (!row.shape().rules().skipsDuplicates()
                    || !DUPLICATE_KEY.equals(each.cause().getSQLState())) {
                throw TargetDatabase.failure(each.cause(), row.line());
            }
            duplicates.add(row);
        }
        return duplicates;
    }

    /** Waits for the running transaction, so that the caller may use the connection after an error. */
    @Override
    public void close() {
        batches.close();
    }
}
