package org.flotilladb.server.cli.dump;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiPredicate;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ProgressBar;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpFile;
import org.flotilladb.server.cli.dump.syntax.DumpReader;
import org.flotilladb.server.cli.dump.syntax.DumpReader.DumpStatement;
import org.flotilladb.server.cli.dump.syntax.DumpValue;
import org.flotilladb.server.cli.dump.syntax.TokenCursor;
import org.flotilladb.server.cli.transfer.format.SourceFile;
import org.flotilladb.server.cli.transfer.load.ImportJob;

/**
 * Loads one dump. The load is not one transaction: after an error, the tables keep the rows of the earlier batches. Used
 * by one thread.
 */
public final class DumpLoader {
    private static final int PROGRESS_ROWS = 1000;

    private final DumpFile dump;
    private final SourceFile source;
    private final DumpSchema schema;
    private final SchemaWriter writer;
    private final ViewWriter views;
    private final BiPredicate<String, String> queries;
    private final PrintStream err;
    /** By the numbers of the statements. The first reading finds them, because a statement may say so after its rows. */
    private final BitSet skipsDuplicates = new BitSet();

    private final ProgressBar bar = ProgressBar.onStandardError();
    private long surveyedRows;
    private long insertedRows;
    private String searchPath;

    /**
     * @param queries runs a query of the dump and prints its result or error. Its arguments are the SQL and the place
     *     for a message. It returns whether the query succeeded
     * @param err receives the report and errors
     */
    public DumpLoader(DumpFile dump, Connection connection, BiPredicate<String, String> queries, PrintStream err)
            throws SQLException {
        this.dump = dump;
        this.source = dump.source();
        this.queries = queries;
        this.err = err;
        schema = new DumpSchema(dump.dialect(), new TargetDatabase(connection));
        views = new ViewWriter(schema);
        writer = new SchemaWriter(schema, schema.target, schema.report);
    }

    /**
     * Loads the dump and prints the report. Prints the error and returns false if the load has failed.
     *
     * @param acceptsLosses otherwise a dump with a {@link LoadReport loss} changes nothing
     */
    public boolean load(boolean acceptsLosses) throws IOException, SQLException {
        String state = "Nothing was loaded.";
        try (bar) {
            survey();
            writer.settle();
            if (!acceptsLosses && reportsLosses()) {
                return false;
            }
            state = "The load is incomplete. Drop its tables, or use a new database, before you load the dump again.";
            writer.dropObjects();
            writer.beforeRows();
            if (loadRowsAsJob()) {
                bar.following(() -> {
                    writer.afterRows();
                    views.create(Long.MAX_VALUE);
                    views.runEach();
                });
                schema.report.print(source.name(), schema.storedTables(), err);
                return true;
            }
        } catch (DumpException e) {
            err.println("Error: " + where(e.line()) + e.getMessage());
        }
        err.println(state);
        return false;
    }

    /** Lists all losses before the first change. If the rehearsal has missed one, that one ends the load. */
    private boolean reportsLosses() throws SQLException {
        LoadReport foreseen = Rehearsal.run(schema);
        schema.report.forbidLosses();
        if (foreseen.hasLosses()) {
            bar.close();
            err.println(
                    "Error: " + source.name() + " has values, unique rules or foreign keys that the load would lose:");
            foreseen.printLosses(err);
            err.println("Nothing was loaded. Correct the dump, or add --accept-losses to load it without them.");
        }
        return foreseen.hasLosses();
    }

    private String where(long line) {
        return source.name() + ", line " + line + ": ";
    }

    /** The first reading. */
    private void survey() throws IOException {
        SchemaParser parser = new SchemaParser(schema);
        try (InputStream in = source.open()) {
            DumpReader reader = begin(in);
            DumpStatement statement = next(reader);
            if (statement == null && isEmpty()) {
                throw new DumpException(1, "the dump is empty; check the command that created it");
            }
            for (; statement != null; statement = next(reader)) {
                if (statement.hasRows()) {
                    surveyRows(statement, reader);
                } else if (!SchemaParser.usesData(statement)) {
                    parser.read(statement);
                } else {
                    surveyStatement(statement);
                }
            }
        }
    }

    private void surveyStatement(DumpStatement statement) {
        TokenCursor in = statement.cursor();
        ExpressionTranslator.reportDoubt(statement.tokens(), schema, statement.line(), !isQuery(in));
        if (in.at("INSERT")) {
            // Its rows may leave any column to the default.
            schema.table(InsertTarget.of(statement, schema).name(), statement.line())
                    .root()
                    .rowCount++;
        }
    }

    private static boolean isQuery(TokenCursor in) {
        return in.at("SELECT") || in.at("WITH") || in.at("VALUES");
    }

    private boolean isEmpty() throws IOException {
        try (InputStream in = source.open()) {
            return in.read() < 0;
        }
    }

    private DumpReader begin(InputStream in) throws IOException {
        searchPath = "";
        schema.use("");
        return dump.reader(in);
    }

    /** Returns the next statement, and follows the changes of the current schema. */
    private DumpStatement next(DumpReader reader) throws IOException {
        DumpStatement statement = reader.next();
        while (statement != null && statement.cursor().at("USE")) {
            schema.use(statement.cursor().peek(1).text());
            statement = reader.next();
        }
        schema.timeZone = reader.timeZone();
        if (!reader.searchPath().equals(searchPath)) {
            searchPath = reader.searchPath();
            schema.use(searchPath);
        }
        return statement;
    }

    private void surveyRows(DumpStatement statement, DumpReader reader) throws IOException {
        InsertTarget target = InsertTarget.of(statement, schema);
        List<DumpColumn> columns = null;
        for (List<DumpValue> row = reader.nextRow(); row != null; row = reader.nextRow()) {
            if (target.isInternal(schema.dialect)) {
                internalRow(target, row, reader.rowLine());
                continue;
            }
            DumpTable table = schema.table(target.name(), statement.line());
            if (columns == null || columns.size() != row.size()) {
                columns = target.columns(table, row.size(), reader.rowLine(), schema.dialect);
            }
            for (int i = 0; i < row.size(); i++) {
                columns.get(i).observe(row.get(i), reader.rowLine());
                if (row.get(i).kind() == DumpValue.Kind.EXPRESSION) {
                    ExpressionTranslator.reportDoubt(row.get(i).expression(), schema, reader.rowLine(), true);
                }
            }
            table.root().rowCount++;
            if (++surveyedRows % PROGRESS_ROWS == 0) {
                bar.rows("Reading", surveyedRows, 0);
            }
        }
        skipsDuplicates.set(Math.toIntExact(statement.number()), target.ignores() || reader.endsWithIgnore());
    }

    /** SQLite dumps its counters and its virtual tables as rows. Its other tables are statistics. */
    private void internalRow(InsertTarget target, List<DumpValue> row, long line) {
        String kind = target.name().name();
        if (row.size() < 2 || row.get(0).text() == null || row.get(1).text() == null) {
            return;
        }
        String second = row.get(1).text();
        if (kind.equalsIgnoreCase("sqlite_sequence") && second.matches("\\d{1,19}")) {
            ObjectName name = new ObjectName(
                    target.name().schema(), schema.target.fold(row.get(0).text()));
            DumpTable table = schema.findTable(name, line);
            if (table != null) {
                BigInteger next = new BigInteger(second).add(BigInteger.ONE);
                table.columns.values().forEach(column -> column.nextValue = next);
            }
        } else if (kind.matches("(?i)sqlite_(master|schema)")) {
            schema.report.leftOut(
                    line, "the virtual table " + second + "; the tables " + second + "_... have its data");
        }
    }

    private boolean loadRowsAsJob() throws IOException, SQLException {
        Connection connection = schema.target.connection();
        if (!connection.isWrapperFor(JobInserts.class)) {
            return loadRows(null);
        }
        try (ImportJob job = ImportJob.withoutCheckpoints(connection, source)) {
            boolean isComplete = false;
            try {
                isComplete = loadRows(job);
            } finally {
                if (!isComplete) {
                    job.fail("The load of the dump has ended with an error.");
                }
            }
            if (isComplete) {
                job.finish();
            }
            return isComplete;
        } catch (KeySpaceException e) {
            throw new CliException(e.getMessage(), e);
        }
    }

    /** The second reading. Returns false if a query has failed. */
    private boolean loadRows(ImportJob job) throws IOException, SQLException {
        // The rows of a table may come before their parents. The setting holds only in this process.
        List<DumpTable> existing = schema.storedTables().stream()
                .filter(table -> table.existsInTarget() && table.rowCount > 0)
                .toList();
        existing.forEach(table -> integrity(table, "FALSE"));
        try (InputStream in = source.open();
                RowInserter inserter = new RowInserter(schema, writer, job)) {
            DumpReader reader = begin(in);
            for (DumpStatement statement = next(reader); statement != null; statement = next(reader)) {
                if (statement.hasRows()) {
                    useTimeZone(inserter, statement.line());
                    insertRows(statement, reader, inserter);
                } else if (SchemaParser.usesData(statement) && !run(statement, inserter)) {
                    return false;
                }
            }
            inserter.flush();
        } finally {
            existing.forEach(table -> integrity(table, "TRUE NOCHECK"));
        }
        existing.forEach(table -> integrity(table, "TRUE CHECK"));
        return true;
    }

    private void integrity(DumpTable table, String setting) {
        schema.target.require("ALTER TABLE " + table.name.sql() + " SET REFERENTIAL_INTEGRITY " + setting, table.line);
    }

    private void useTimeZone(RowInserter inserter, long line) throws SQLException {
        if (!schema.timeZone.equals(schema.target.timeZone())) {
            inserter.flush();
            schema.target.useTimeZone(schema.timeZone, line);
        }
    }

    private void insertRows(DumpStatement statement, DumpReader reader, RowInserter inserter)
            throws IOException, SQLException {
        InsertTarget target = InsertTarget.of(statement, schema);
        DumpTable table = schema.tables.get(target.name());
        if (table == null || table.statementNumber > statement.number()) {
            // The table belongs to SQLite itself, or the dump drops it later.
            return;
        }
        RowInserter.Rules rules = new RowInserter.Rules(
                target.replaces(), skipsDuplicates.get(Math.toIntExact(statement.number())), reader.numbersZero());
        List<DumpColumn> columns = null;
        for (List<DumpValue> row = reader.nextRow(); row != null; row = reader.nextRow()) {
            if (columns == null || columns.size() != row.size()) {
                columns = target.columns(table, row.size(), reader.rowLine(), schema.dialect);
            }
            inserter.add(table.root(), rules, columns, row, reader.rowLine());
            if (++insertedRows % PROGRESS_ROWS == 0) {
                bar.rows("Loading", insertedRows, surveyedRows);
            }
        }
    }

    /** Runs a statement that a person has added to the dump. Returns false if it is a query and has failed. */
    private boolean run(DumpStatement statement, RowInserter inserter) throws SQLException {
        long line = statement.line();
        inserter.flush();
        TokenCursor in = statement.cursor();
        DumpTable filled = in.at("INSERT")
                ? schema.table(InsertTarget.of(statement, schema).name(), line)
                : null;
        if (filled != null) {
            inserter.advance(filled);
        }
        String sql = ExpressionTranslator.translateToRun(statement.tokens(), schema);
        if (in.at("TRUNCATE") && !in.at("TRUNCATE", "TABLE")) {
            sql = "TRUNCATE TABLE" + sql.substring("TRUNCATE".length());
        }
        views.create(line);
        schema.target.require("SET SCHEMA " + SqlNames.quoted(schema.currentSchema()), line);
        if (isQuery(in)) {
            bar.close();
            return queries.test(sql, where(line));
        }
        long count = schema.target.require(sql, line);
        if (filled != null) {
            filled.loadedRowCount += count;
        }
        return true;
    }
}
