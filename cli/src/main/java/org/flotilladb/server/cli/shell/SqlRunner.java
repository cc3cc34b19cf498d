package org.flotilladb.server.cli.shell;

import java.io.IOException;
import java.io.PrintStream;
import java.io.Reader;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.Locale;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;

/**
 * Runs statements on one connection and prints their results. Used by one thread; {@link #cancel} may be called by any
 * thread.
 */
public final class SqlRunner {

    private final Connection connection;
    private final PrintStream out;
    private final PrintStream err;
    private final boolean interactive;
    private volatile Statement running;
    /**
     * Whether the user has cancelled the current script. Rows are still printed after the database has completed their
     * statement, so the printer checks it too.
     */
    private volatile boolean cancelled;

    /**
     * @param interactive whether to print aligned tables, and after each statement its result and duration; otherwise
     *     only rows with tabs
     */
    public SqlRunner(Connection connection, PrintStream out, PrintStream err, boolean interactive) {
        this.connection = connection;
        this.out = out;
        this.err = err;
        this.interactive = interactive;
    }

    /**
     * Runs the statements of a script in order and stops at the first error.
     *
     * @param source the name in error messages, before the line number; null for none
     * @return whether all statements succeeded
     */
    public boolean runScript(Reader script, String source) throws IOException {
        cancelled = false;
        StatementSplitter statements = new StatementSplitter(script);
        InsertBatch inserts = new InsertBatch(connection, source, this::run, this::printInserted, err);
        try {
            for (StatementSplitter.Statement next = statements.next(inserts::flush);
                    next != null;
                    next = statements.next(inserts::flush)) {
                if (out.checkError()) {
                    if (inserts.flush()) {
                        err.println("Error: standard output was closed; the statements from line " + next.line()
                                + " on were not run");
                    }
                    return false;
                }
                // The interactive shell shows the result of each statement as it runs, and can cancel it.
                boolean batched = (source != null || !interactive) && InsertBatch.accepts(next.sql());
                boolean succeeded = batched
                        ? inserts.add(next)
                        : inserts.flush() && run(next.sql(), InsertBatch.where(source, next.line()));
                if (!succeeded) {
                    return false;
                }
            }
        } catch (IOException | CliException e) {
            if (!inserts.flush()) {
                return false;
            }
            throw e;
        }
        return inserts.flush();
    }

    /** Whether the connection may have uncommitted changes. */
    public boolean inTransaction() {
        try {
            return !connection.getAutoCommit();
        } catch (SQLException e) {
            // A closed connection has no transaction.
            return false;
        }
    }

    /**
     * Runs a statement and prints its result or error. Returns false if the statement failed or was cancelled.
     *
     * @param where the text before an error message
     */
    public boolean run(String sql, String where) {
        long startNs = System.nanoTime();
        try (Statement statement = connection.createStatement()) {
            running = statement;
            boolean rows = statement.execute(sql);
            if (rows) {
                try (ResultSet result = statement.getResultSet()) {
                    long count = (interactive ? RowPrinter.TABLE : RowPrinter.TABS).print(result, out, () -> cancelled);
                    printSummary(cancelled ? "Cancelled" : count == 1 ? "1 row" : count + " rows", startNs);
                }
            } else {
                long count = statement.getLargeUpdateCount();
                printSummary(count <= 0 ? "Done" : count == 1 ? "1 row changed" : count + " rows changed", startNs);
            }
            printWarnings(statement);
            return !cancelled;
        } catch (SQLException e) {
            out.flush();
            // After Ctrl-C the terminal shows ^C, so the message starts on a new line.
            err.println((cancelled ? "\n" : "") + "Error: " + where + ErrorFormatter.of(e));
            return false;
        } finally {
            running = null;
        }
    }

    /** Cancels the running statement, the output of its rows, and the rest of the script. */
    public void cancel() {
        cancelled = true;
        Statement statement = running;
        if (statement != null) {
            try {
                statement.cancel();
            } catch (SQLException e) {
                err.println("Error: the statement could not be cancelled: " + ErrorFormatter.of(e));
            }
        }
    }

    private void printInserted(long rowCount, long startNs) {
        printSummary(rowCount == 1 ? "1 row changed" : rowCount + " rows changed", startNs);
    }

    private void printSummary(String what, long startNs) {
        if (interactive) {
            double ms = (System.nanoTime() - startNs) / 1e6;
            out.println("(" + what + ", " + String.format(Locale.ROOT, ms < 100 ? "%.1f ms" : "%.0f ms", ms) + ")");
        }
    }

    private void printWarnings(Statement statement) throws SQLException {
        for (SQLWarning w = statement.getWarnings(); w != null; w = w.getNextWarning()) {
            err.println("Warning: " + ErrorFormatter.of(w));
        }
    }
}
