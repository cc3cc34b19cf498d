package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.server.cli.common.BackgroundTask;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.common.ProgressBar;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.transfer.format.RowFile;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.flotilladb.server.cli.transfer.types.FileSurvey;
import org.flotilladb.server.cli.transfer.types.NotationOptions;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.TableName;

/** Imports one CSV or JSON file into one table. Used by one thread, which others help to read and to commit. */
public final class FileImport implements AutoCloseable {
    private final RowFile file;
    private final ImportOptions options;
    private final BackgroundTask<FileSurvey> surveyTask;

    private final ProgressBar bar = ProgressBar.onStandardError();

    /** Set when the caller prints nothing more, so that the survey may show its progress. */
    private volatile boolean awaitsSurvey;

    private Connection connection;
    private PrintStream report;
    private BooleanSupplier cancelled;
    private TableName table;
    private volatile boolean tableExists;
    private FileSurvey survey;
    private ImportOrder order;

    /** Null before the first row. */
    private RowLoader loader;

    private boolean hasStaleIdentity;

    /** Begins to read the file, so that the caller can open the database in the meantime. */
    public FileImport(RowFile file, NotationOptions notations, ImportOptions options) throws IOException {
        if (options.table == null && file.source().name().equals("-")) {
            throw new UsageException("standard input has no name for the table; add --table NAME");
        }
        if (options.errors != null
                && Files.exists(options.errors)
                && Files.isSameFile(options.errors, file.source().path())) {
            throw new UsageException("--errors names the file to import; give it another name");
        }
        if (options.acceptsLosses) {
            throw new UsageException(
                    "--accept-losses is for H2 databases; --errors and --skip-column omit rows and columns of a file");
        }
        this.file = file;
        this.options = options;
        this.surveyTask = new BackgroundTask<>(() -> new FileSurvey(file, notations, () -> !tableExists, rows -> {
            if (awaitsSurvey) {
                bar.rows("Checking the file", rows, 0);
            }
        }));
    }

    /** Returns whether the import is complete: no row is rejected, and identity columns continue after the rows. */
    public boolean run(Connection target, PrintStream reportStream, BooleanSupplier isCancelled)
            throws IOException, SQLException {
        report = reportStream;
        cancelled = isCancelled;
        connection = target;
        table = options.table == null
                ? TableName.ofFile(connection, Path.of(file.source().name()))
                : TableName.parse(connection, options.table);
        tableExists = table.exists(connection);
        awaitsSurvey = true;
        try (bar) {
            survey = surveyTask.result();
        }
        SourceRow malformed = survey.firstMalformed();
        if (malformed != null && options.errors == null) {
            throw new CliException("line " + malformed.line() + ": " + malformed.problem() + "; correct it, or "
                    + RowLoader.COLLECT_ADVICE + ". Nothing was imported.");
        }
        if (survey.rows() == 0 && tableExists && survey.names().isEmpty()) {
            report.println("The file has no rows, so nothing was imported.");
            return true;
        }
        if (survey.rows() == 0 && !tableExists) {
            throw new CliException("the file has no rows (" + file.description() + "). If its header is a row, add"
                    + " --no-header. Nothing was imported.");
        }
        ImportPlan plan = new ImportPlan(connection, table, !tableExists, survey, options);
        plan.print(report);
        if (options.dryRun) {
            report.println("Nothing was imported (--dry-run).");
            return true;
        }
        order = new ImportOrder(connection, table, survey, plan, this::showSorted);
        try (ImportJob job = new ImportJob(connection, file.source(), " into " + table, this::beginsWith)) {
            decideOnUnfinishedJob(job, plan);
            loadOrExplain(job, plan);
            ImportCheckpoint end = job.committed();
            report.println("Imported " + ImportJob.rows(end.importedRows()) + " into "
                    + table.written(new SqlNames(connection)) + ".");
            if (end.rejectedRows() > 0) {
                System.err.println("flotilla: rejected " + ImportJob.rows(end.rejectedRows()) + "; see "
                        + (options.errors == null ? "the error file of the earlier run" : options.errors));
            }
            return end.rejectedRows() == 0 && !hasStaleIdentity;
        }
    }

    private void showSorted(long rows) {
        if (cancelled.getAsBoolean()) {
            throw new CliException("the import was interrupted");
        }
        bar.rows("Sorting the file", rows, survey.rows());
    }

    private boolean beginsWith(ImportCheckpoint checkpoint) throws IOException, SQLException {
        try (bar) {
            return checkpoint.readRows() > 0 && order.beginsWith(checkpoint);
        }
    }

    /** To continue in a table that was dropped or emptied would lose the first rows of the file. */
    private void decideOnUnfinishedJob(ImportJob job, ImportPlan plan) throws SQLException {
        long importedRows = job.committed().importedRows();
        long tableRows = importedRows == 0 || plan.createsTable() ? 0 : table.countRows(connection);
        if (options.restart || tableRows == 0) {
            job.discard();
        } else if (tableRows < importedRows) {
            throw cannotContinue(job, "the table has only " + ImportJob.rows(tableRows));
        }
    }

    private CliException cannotContinue(ImportJob job, String cause) {
        return new CliException("the unfinished job " + job.id() + " has imported "
                + ImportJob.rows(job.committed().importedRows()) + " of this file, but " + cause
                + "; remove its rows from " + table + ", and add --restart");
    }

    private void loadOrExplain(ImportJob job, ImportPlan plan) throws IOException, SQLException {
        try (ErrorFile errors = options.errors == null
                ? null
                : new ErrorFile(options.errors, survey.names(), job.committed().errorFileBytes())) {
            if (plan.createsTable()) {
                execute(plan.createSql());
            }
            List<TableColumn> columns = plan.createsTable() ? TableColumn.of(connection, table) : plan.columns();
            load(job, plan, columns, new RowLoader.Errors(errors, options.maxErrors));
        }
    }

    private void load(ImportJob job, ImportPlan plan, List<TableColumn> columns, RowLoader.Errors errors)
            throws IOException, SQLException {
        try (bar) {
            order.choose(job.committed());
        }
        RowLoader.Passes passes = () -> new ConvertedRows(order.open(), plan, columns);
        try (ConvertedRows reader = passes.open()) {
            if (!reader.skipTo(job.committed())) {
                throw cannotContinue(job, "these rows of the file have changed");
            }
            job.start();
            if (job.committed().readRows() > 0) {
                report.println("Continuing job " + job.id() + " after "
                        + ImportJob.rows(job.committed().readRows()) + ".");
            }
            try {
                job.showsProgress(table, survey.rows());
                job.progress(table, survey.rows());
                loader = new RowLoader(connection, job, table, columns, errors, passes);
                loader.load(reader, cancelled);
                for (TableColumn column : columns) {
                    if (column.isIdentity()) {
                        advanceIdentity(column);
                    }
                }
                job.finish();
            } catch (CliException | SQLException | KeySpaceException | IOException | UncheckedIOException e) {
                throw stopped(job, plan, e);
            }
        }
    }

    /** Leaves the job unfinished if rows may be committed, so that the same command continues after them. */
    private CliException stopped(ImportJob job, ImportPlan plan, Exception cause) throws SQLException {
        String message = ImportJob.whyStopped(cause);
        long importedRows = job.committed().importedRows();
        if (ImportJob.isCancellation(cause)) {
            return new CliException(message + ". " + table + " keeps " + ImportJob.rows(importedRows) + ".", cause);
        }
        boolean isRefused = cause instanceof SQLException sql
                && !String.valueOf(sql.getSQLState()).startsWith("08");
        if (importedRows == 0 && ((loader != null && loader.hasStoppedAtRow()) || isRefused)) {
            job.fail(message);
            if (plan.createsTable() && table.countRows(connection) == 0) {
                execute("DROP TABLE " + table.sql());
            }
            return new CliException(message + ". Nothing was imported.", cause);
        }
        return new CliException(
                message + ". The import has committed " + ImportJob.rows(importedRows)
                        + ", and the same command continues it.",
                cause);
    }

    /** Otherwise the next INSERT would generate a value that the file has used. */
    private void advanceIdentity(TableColumn column) throws SQLException {
        String name = SqlNames.quoted(column.name());
        String sql = "SELECT (SELECT MIN(" + name + ") FROM " + table.sql() + "), (SELECT MAX(" + name + ") FROM "
                + table.sql() + "), IDENTITY_BASE, IDENTITY_INCREMENT FROM INFORMATION_SCHEMA.COLUMNS"
                + " WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? AND COLUMN_NAME = ?";
        BigDecimal next;
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            query.setString(1, table.schema());
            query.setString(2, table.name());
            query.setString(3, column.name());
            try (ResultSet row = query.executeQuery()) {
                row.next();
                BigDecimal base = row.getBigDecimal(3);
                BigDecimal increment = row.getBigDecimal(4);
                BigDecimal last = row.getBigDecimal(increment.signum() > 0 ? 2 : 1);
                if (last == null || base == null || base.subtract(last).signum() == increment.signum()) {
                    return;
                }
                next = last.add(increment);
            }
        }
        String restart =
                "ALTER TABLE " + table.sql() + " ALTER COLUMN " + name + " RESTART WITH " + next.toPlainString();
        try {
            execute(restart);
        } catch (SQLException e) {
            hasStaleIdentity = true;
            System.err.println("flotilla: the identity column may repeat imported values, because this statement has"
                    + " failed: " + restart + ": " + ErrorFormatter.of(e));
        }
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    @Override
    public void close() {
        surveyTask.close();
        if (order != null) {
            order.close();
        }
    }
}
