package org.flotilladb.server.cli.dump;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.flotilladb.engine.JobInserts.Insert;
import org.flotilladb.engine.JobInserts.RefusedRow;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpValue;
import org.flotilladb.server.cli.transfer.load.BackgroundTask;
import org.flotilladb.server.cli.transfer.load.ImportJob;
import org.flotilladb.server.cli.transfer.table.TableName;

/** Collects the rows of a dump in batches. A second thread commits one batch while the next one is read. Used by one thread. */
final class RowInserter implements AutoCloseable {
    private static final String DUPLICATE_KEY = "23505";

    private final DumpSchema schema;
    private final SchemaWriter writer;
    /** Null if the target is a database of plain H2. */
    private final ImportJob job;

    private final Map<DumpTable, Integer> maxRows = new HashMap<>();
    /** The tables whose identity columns have been moved past their rows since the last explicit value. */
    private final Set<DumpTable> advanced = new HashSet<>();

    private Batch batch;
    private long sizeBytes;
    private Batch sent;
    private BackgroundTask<List<RefusedRow>> commit;

    private record Batch(RowShape shape, List<Object[]> rows, List<Long> lines) {}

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

    RowInserter(DumpSchema schema, SchemaWriter writer, ImportJob job) {
        this.job = job;
        this.schema = schema;
        this.writer = writer;
    }

    void add(DumpTable table, Rules rules, List<DumpColumn> columns, List<DumpValue> row, long line)
            throws IOException {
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
        if (batch != null && !next.equals(batch.shape)) {
            send();
        }
        if (batch == null) {
            batch = new Batch(next, new ArrayList<>(), new ArrayList<>());
        }
        batch.rows.add(parameters.toArray());
        batch.lines.add(line);
        sizeBytes += rowBytes;
        if (batch.rows.size() >= maxRows(table) || sizeBytes >= ImportJob.MAX_BATCH_BYTES) {
            send();
        }
    }

    private int maxRows(DumpTable table) throws IOException {
        if (!maxRows.containsKey(table)) {
            awaitCommit();
            try {
                maxRows.put(
                        table,
                        job == null ? 1 : job.maxBatchRows(new TableName(table.name.schema(), table.name.name())));
            } catch (SQLException e) {
                throw TargetDatabase.failure(e, table.line);
            }
        }
        return maxRows.get(table);
    }

    private boolean asksForNumber(DumpValue value, Rules rules) {
        return value.kind() == DumpValue.Kind.NULL
                ? schema.dialect != DumpDialect.POSTGRESQL
                : rules.numbersZero() && "0".equals(value.text());
    }

    /** Prepares a table for rows that take their number from its identity column. */
    void advance(DumpTable table) throws IOException {
        if (advanced.add(table)) {
            flush();
            writer.advanceIdentities(table);
        }
    }

    private static Insert insert(RowShape shape) {
        DumpTable table = shape.table();
        if (shape.columns().isEmpty()) {
            return new Insert("INSERT INTO " + table.name.sql() + " ()", "()");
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
        return new Insert(
                (merges ? "MERGE INTO " : "INSERT INTO ")
                        + table.name.sql()
                        + names.stream().map(SqlNames::quoted).collect(Collectors.joining(", ", " (", ")"))
                        + (overrides && !merges ? " OVERRIDING SYSTEM VALUE" : ""),
                "(" + String.join(", ", values) + ")");
    }

    /** Commits all rows. The caller may use the connection afterwards. */
    void flush() throws IOException {
        send();
        awaitCommit();
    }

    private void send() throws IOException {
        if (batch != null) {
            awaitCommit();
            Batch full = batch;
            sent = full;
            commit = new BackgroundTask<>(() -> commit(full));
            batch = null;
            sizeBytes = 0;
        }
    }

    private void awaitCommit() throws IOException {
        if (commit == null) {
            return;
        }
        BackgroundTask<List<RefusedRow>> running = commit;
        commit = null;
        List<RefusedRow> skipped = running.result();
        DumpTable table = sent.shape.table();
        table.loadedRowCount += sent.rows.size() - skipped.size();
        skipped.forEach(row -> schema.report.leftOut(
                sent.lines.get(row.index()), "a row of " + table.name + " whose key exists, as the dump requests"));
    }

    /** Runs on the second thread. Returns the duplicates that the dump asks to skip, and throws any other error. */
    private List<RefusedRow> commit(Batch full) {
        List<RefusedRow> skipped = new ArrayList<>();
        Consumer<List<RefusedRow>> check = refused -> {
            for (RefusedRow row : refused) {
                if (!full.shape.rules().skipsDuplicates()
                        || !DUPLICATE_KEY.equals(row.cause().getSQLState())) {
                    throw TargetDatabase.failure(row.cause(), full.lines.get(row.index()));
                }
            }
            skipped.clear();
            skipped.addAll(refused);
        };
        try {
            if (job == null) {
                check.accept(schema.target.insert(insert(full.shape).sql(1), full.rows.get(0)));
            } else {
                job.insert(insert(full.shape), full.rows, check);
            }
        } catch (SQLException e) {
            throw TargetDatabase.failure(e, full.lines.get(0));
        } catch (KeySpaceException e) {
            throw new DumpException(full.lines.get(0), e.getMessage());
        }
        return skipped;
    }

    /** Waits for the second thread, so that the caller may use the connection after an error. */
    @Override
    public void close() throws IOException {
        awaitCommit();
    }
}
