package org.flotilladb.sqltests.scripts;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import org.flotilladb.sqltests.scripts.ScriptResult.Mismatch;
import org.flotilladb.sqltests.scripts.SqlScript.Directive;
import org.flotilladb.sqltests.scripts.SqlScript.ParameterRun;
import org.flotilladb.sqltests.scripts.SqlScript.SqlStep;

/**
 * Runs a script on a connection that it opens and closes. Used by one thread; any thread may call {@link #abandon}.
 */
public final class ScriptSession implements AutoCloseable {

    /** Opens a connection to the script's database. */
    @FunctionalInterface
    public interface Opener {
        Connection open() throws SQLException;
    }

    private final Opener opener;
    private volatile Connection connection;
    private volatile boolean abandoned;

    public ScriptSession(Opener opener) throws SQLException {
        this.opener = opener;
        this.connection = opener.open();
    }

    /** Runs all steps, also after failures, and records them in {@code result}. */
    public void run(SqlScript script, ScriptResult result) throws SQLException {
        int index = 0;
        for (SqlScript.Step step : script.steps()) {
            if (abandoned) {
                return;
            }
            if (step instanceof Directive directive) {
                follow(directive);
            } else if (step instanceof SqlStep sql) {
                result.note(index++, check(sql));
            }
        }
    }

    private void follow(Directive directive) throws SQLException {
        switch (directive.text()) {
            // The new connection is opened first, because a database in memory exists while a connection is open.
            case "@reconnect" -> {
                try (Connection old = connection) {
                    Connection next = opener.open();
                    next.setAutoCommit(old.getAutoCommit());
                    connection = next;
                }
            }
            case "@autocommit on" -> connection.setAutoCommit(true);
            case "@autocommit off" -> connection.setAutoCommit(false);
            // These directives only control random reconnects, which this runner does not make.
            case "@reconnect on", "@reconnect off" -> {}
            default -> throw new IllegalArgumentException("line " + directive.line() + ": unknown " + directive.text());
        }
    }

    /** Returns null if the result is the expected one. */
    private Mismatch check(SqlStep step) {
        if (step.runs().isEmpty()) {
            return compare(step, step.expected(), execute(step.sql()));
        }
        long changed = 0;
        Mismatch first = null;
        try (PreparedStatement statement = connection.prepareStatement(step.sql())) {
            for (ParameterRun run : step.runs()) {
                StatementOutcome outcome = execute(statement, run);
                if (outcome instanceof StatementOutcome.Update update) {
                    changed += update.count();
                } else {
                    Mismatch mismatch = compare(step, run.expected(), outcome);
                    first = first == null ? mismatch : first;
                }
            }
        } catch (SQLException e) {
            return compare(step, step.expected(), failure(e));
        }
        return first != null ? first : compare(step, step.expected(), new StatementOutcome.Update(changed));
    }

    private static Mismatch compare(SqlStep step, List<String> expected, StatementOutcome outcome) {
        boolean plan = step.sql().toUpperCase(Locale.ROOT).startsWith("EXPLAIN");
        boolean expectsRows = expected.isEmpty() || !expected.get(0).startsWith("> exception ");
        if (plan && expectsRows && outcome instanceof StatementOutcome.Rows) {
            return null;
        }
        String got = outcome.differenceFrom(expected);
        return got == null ? null : new Mismatch(step.line(), step.sql(), String.join("\n", expected), got);
    }

    private StatementOutcome execute(String sql) {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            return execute(statement);
        } catch (SQLException e) {
            return failure(e);
        }
    }

    private static StatementOutcome execute(PreparedStatement statement, ParameterRun run) {
        try {
            int index = 0;
            for (String value : values(run.values())) {
                statement.setString(++index, value);
            }
            return execute(statement);
        } catch (SQLException e) {
            return failure(e);
        }
    }

    private static StatementOutcome execute(PreparedStatement statement) throws SQLException {
        if (statement.execute()) {
            try (ResultSet rows = statement.getResultSet()) {
                return StatementOutcome.Rows.read(rows);
            }
        }
        return new StatementOutcome.Update(statement.getLargeUpdateCount());
    }

    private static StatementOutcome failure(SQLException e) {
        return new StatementOutcome.Failure(e.getErrorCode(), e.getMessage());
    }

    /** Splits values at commas and removes white space outside of double quotes. {@code null} is a null value. */
    static List<String> values(String line) {
        List<String> values = new java.util.ArrayList<>();
        StringBuilder value = new StringBuilder();
        boolean quoted = false;
        for (char c : (line + ",").toCharArray()) {
            if (c == '"') {
                quoted = !quoted;
            } else if (c == ',' && !quoted) {
                String text = value.toString();
                values.add(text.equalsIgnoreCase("null") ? null : text);
                value.setLength(0);
            } else if (quoted || c > ' ') {
                value.append(c);
            }
        }
        if (line.endsWith(",")) {
            values.remove(values.size() - 1);
        }
        return values;
    }

    /** Stops the script after its current statement, which may never end. */
    public void abandon() {
        abandoned = true;
        try {
            connection.abort(Runnable::run);
        } catch (SQLException e) {
            // The thread may remain blocked in its statement. No other thread waits for it.
        }
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
