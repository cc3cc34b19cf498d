package org.flotilladb.server.cli.shell;

import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.List;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.shell.output.ResultDisplay;

/** Runs single statements and shows their results. Used by one thread. */
public final class SqlRunner {
    private final ShellConnection database;
    private final ResultDisplay display;
    private final CancelSignal cancel;

    public SqlRunner(ShellConnection database, ResultDisplay display, CancelSignal cancel) {
        this.database = database;
        this.display = display;
        this.cancel = cancel;
    }

    /**
     * Runs a statement and prints its result or error. Returns false if the statement failed or was cancelled.
     *
     * @param where the text before an error message
     */
    public boolean run(String sql, String where) {
        return run(sql, where, 1);
    }

    /** @param line the number of the line on which the statement begins */
    boolean run(String sql, String where, int line) {
        long startNs = System.nanoTime();
        try (Statement statement = cancel.watch(database.connection().createStatement())) {
            boolean hasRows = statement.execute(sql);
            // The output is not measured, because it may wait for the user of a pager.
            long elapsedNs = System.nanoTime() - startNs;
            if (hasRows) {
                showRows(sql, statement, elapsedNs);
            } else {
                long count = statement.getLargeUpdateCount();
                display.summary(count <= 0 ? "Done" : changed(count), elapsedNs);
            }
            for (SQLWarning w = statement.getWarnings(); w != null; w = w.getNextWarning()) {
                display.warning(ErrorFormatter.of(w));
            }
            return !cancel.isRaised();
        } catch (SQLException e) {
            display.error(where, e, sql, line);
        } catch (IOException | CliException e) {
            display.error(where + ErrorFormatter.of(e));
        }
        return false;
    }

    private void showRows(String sql, Statement statement, long elapsedNs) throws SQLException, IOException {
        List<SqlToken> head = SqlToken.head(sql, 2);
        try (ResultSet rows = statement.getResultSet()) {
            if (head.get(0).is("EXPLAIN")) {
                display.showPlan(rows, head.get(1).is("ANALYZE"), elapsedNs);
            } else {
                display.showRows(rows, elapsedNs);
            }
        }
    }

    static String changed(long rowCount) {
        return rowCount == 1 ? "1 row changed" : rowCount + " rows changed";
    }
}
