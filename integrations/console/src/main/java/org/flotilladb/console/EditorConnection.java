package org.flotilladb.console;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.flotilladb.engine.SqlScanner;
import org.jspecify.annotations.Nullable;

/** The connection of the editor in one browser tab. It runs one script at a time, which other threads may cancel. */
final class EditorConnection implements AutoCloseable {
    static final int MAX_ROWS = 1000;
    static final int MAX_STATEMENTS = 100;
    private static final int TITLE_CHARS = 200;

    private final LoginConnector source;
    private volatile @Nullable Connection connection;
    private volatile @Nullable Statement current;
    private volatile boolean cancelled;
    private boolean running;
    private boolean closed;
    private long usedNs = System.nanoTime();

    EditorConnection(LoginConnector source) {
        this.source = source;
    }

    /**
     * Runs the statements until one fails.
     *
     * @param inTransaction whether the page shows an open transaction. A new connection must not commit the rest of it
     */
    Map<String, Object> run(String script, boolean inTransaction) throws SQLException {
        List<String> statements = split(script);
        begin();
        try {
            Connection open = connection;
            if (open == null || open.isClosed()) {
                open = source.open();
                connection = open;
                if (inTransaction) {
                    return Map.of("results", List.of(rolledBack()), "inTransaction", false);
                }
            }
            List<Map<String, Object>> results = runAll(open, statements);
            return Map.of("results", results, "inTransaction", !open.isClosed() && !open.getAutoCommit());
        } finally {
            end();
        }
    }

    private static Map<String, Object> rolledBack() {
        return ResultReader.failure(new SQLException(
                "The connection was idle for too long or was ended, and its transaction is rolled back. Nothing has run: begin the transaction again.",
                "08003"));
    }

    private static List<String> split(String script) {
        SqlScanner.unclosed(script, 1).ifPresent(problem -> {
            throw new RefusedRequest(400, "Nothing has run, because " + problem + ".");
        });
        String code = SqlScanner.code(script) + ";";
        List<String> statements = new ArrayList<>();
        for (int start = 0, end; start < code.length(); start = end + 1) {
            end = code.indexOf(';', start);
            if (!code.substring(start, end).isBlank()) {
                statements.add(script.substring(start, end).strip());
            }
        }
        if (statements.size() > MAX_STATEMENTS) {
            throw new RefusedRequest(
                    413, "The editor runs at most " + MAX_STATEMENTS + " statements at a time: use ./flotilla shell.");
        }
        return statements;
    }

    private List<Map<String, Object>> runAll(Connection open, List<String> statements) throws SQLException {
        List<Map<String, Object>> results = new ArrayList<>();
        ResultReader reader = new ResultReader(MAX_ROWS);
        for (String sql : statements) {
            Map<String, Object> result = new HashMap<>();
            results.add(result);
            result.put("sql", sql.substring(0, Math.min(sql.length(), TITLE_CHARS)));
            long startNs = System.nanoTime();
            try {
                result.putAll(execute(open, sql, reader));
                result.put("durationUs", TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNs));
            } catch (SQLException e) {
                result.putAll(ResultReader.failure(e));
                if (LoginConnector.isLost(open, e)) {
                    LoginConnector.discard(open);
                }
                break;
            }
        }
        return results;
    }

    private Map<String, Object> execute(Connection open, String sql, ResultReader reader) throws SQLException {
        try (Statement statement = open.createStatement()) {
            current = statement;
            if (cancelled) {
                throw new SQLException("The statement was cancelled before it began.", "57014");
            }
            statement.setMaxRows(MAX_ROWS + 1);
            if (!statement.execute(sql)) {
                return Map.of("count", statement.getLargeUpdateCount());
            }
            try (ResultSet rows = statement.getResultSet()) {
                return reader.read(rows);
            }
        }
    }

    private synchronized void begin() {
        if (running || closed) {
            throw new RefusedRequest(409, "The editor of this tab is busy: cancel its statement, or try again.");
        }
        running = true;
        cancelled = false;
    }

    private void end() {
        synchronized (this) {
            running = false;
            current = null;
            usedNs = System.nanoTime();
            if (!closed) {
                return;
            }
        }
        LoginConnector.discard(connection);
    }

    synchronized long idleNs(long nowNs) {
        return running ? 0 : nowNs - usedNs;
    }

    void cancel() {
        cancelled = true;
        Statement statement = current;
        try {
            if (statement != null) {
                statement.cancel();
            }
        } catch (SQLException e) {
            // The statement has ended.
        }
    }

    /** Does not wait for a running script. Its thread then closes the connection. */
    @Override
    public void close() {
        boolean wasRunning;
        synchronized (this) {
            closed = true;
            wasRunning = running;
        }
        if (wasRunning) {
            cancel();
        } else {
            LoginConnector.discard(connection);
        }
    }
}
