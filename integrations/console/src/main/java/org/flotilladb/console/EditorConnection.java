package org.flotilladb.console;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlToken;
import org.jspecify.annotations.Nullable;

/** The connection of the editor in one browser tab. It runs one script at a time, which other threads may cancel. */
final class EditorConnection implements AutoCloseable {
    static final int MAX_ROWS = 1000;
    static final int MAX_STATEMENTS = 100;
    private static final int TITLE_CHARS = 200;

    private static final Set<String> CHANGE_ROWS = Set.of("INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE", "WITH");

    /** Like those, these leave nothing in their connection, unless they name a variable or a temporary table. */
    private static final Set<String> KEEP_SETTINGS = Set.of(
            "(",
            "SELECT",
            "TABLE",
            "VALUES",
            "EXPLAIN",
            "SHOW",
            "CALL",
            "CREATE",
            "ALTER",
            "DROP",
            "TRUNCATE",
            "GRANT",
            "REVOKE",
            "BEGIN",
            "COMMIT",
            "ROLLBACK",
            "USE");

    private static final Set<String> TEMPORARY = Set.of("TEMP", "TEMPORARY");

    private final LoginConnector source;
    private volatile String session = "";

    /** Only the running script uses these two. */
    private String schema = "";

    private boolean hasSettings;
    private volatile @Nullable Connection connection;
    private volatile @Nullable Statement current;
    private volatile boolean cancelled;
    private boolean running;
    private boolean closed;
    private long usedNs = System.nanoTime();

    EditorConnection(LoginConnector source) {
        this.source = source;
    }

    /** Runs the statements until one fails. Runs none if the connection is not in the state that the page shows. */
    Map<String, Object> run(String script, EditorState shown) throws SQLException {
        List<String> statements = split(script);
        begin();
        try {
            Connection open = connection;
            if (open == null || open.isClosed()) {
                open = connect(shown.schema());
            }
            String change = change(open, shown);
            List<Map<String, Object>> results = change.isEmpty()
                    ? runAll(open, statements)
                    : List.of(ResultReader.failure(new SQLException("Nothing has run, because " + change, "08003")));
            boolean isOpen = !open.isClosed();
            boolean inTransaction = isOpen && !open.getAutoCommit();
            return Map.of(
                    "results", results,
                    "session", isOpen && (hasSettings || inTransaction) ? session : "",
                    "schema", schema,
                    "inTransaction", inTransaction);
        } finally {
            end();
        }
    }

    private Connection connect(String wantedSchema) throws SQLException {
        Connection open = source.open();
        connection = open;
        session = RequestGuard.newSecret();
        hasSettings = false;
        try {
            if (!wantedSchema.isEmpty()) {
                open.setSchema(wantedSchema);
            }
        } catch (SQLException e) {
            // The schema may have been dropped. The comparison with the page then refuses the script.
        }
        schema = open.getSchema();
        return open;
    }

    /** Returns an empty text if the page shows the state of the connection. */
    private String change(Connection open, EditorState shown) throws SQLException {
        if (!shown.session().isEmpty() && !shown.session().equals(session)) {
            return "the former connection was idle for too long, or was ended. "
                    + (shown.inTransaction() ? "Its transaction is rolled back, and its " : "Its ")
                    + "variables, settings and temporary tables are gone. The new one is in the schema " + schema
                    + ": repeat what your statements depend on, and run them again.";
        } else if (!shown.schema().isEmpty() && !shown.schema().equals(schema)) {
            return "the schema is now " + schema + ", and no longer " + shown.schema() + ".";
        }
        // The answer to a COMMIT may have been lost.
        return shown.inTransaction() && open.getAutoCommit() ? "the transaction has ended meanwhile." : "";
    }

    boolean hasSession(String id) {
        return session.equals(id);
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
        ResultReader reader = new ResultReader(MAX_ROWS, ResultReader.MAX_CELL_CHARS);
        for (String sql : statements) {
            Map<String, Object> result = new HashMap<>();
            results.add(result);
            result.put("sql", sql.substring(0, Math.min(sql.length(), TITLE_CHARS)));
            boolean wasInTransaction = false;
            try {
                wasInTransaction = !open.getAutoCommit();
                long startNs = System.nanoTime();
                result.putAll(execute(open, sql, reader));
                result.put("durationUs", TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNs));
                hasSettings |= !keepsSettings(sql);
                schema = open.getSchema();
            } catch (SQLException e) {
                result.putAll(ResultReader.failure(e));
                if (LoginConnector.isLost(open, e)) {
                    LoginConnector.discard(open);
                    result.put(
                            "notice",
                            "The connection has ended, with its transaction, variables, settings and temporary tables.");
                } else if (wasInTransaction && open.getAutoCommit()) {
                    result.put(
                            "notice",
                            "The transaction has ended with this error, so each further statement commits at once.");
                }
                break;
            }
        }
        return results;
    }

    /** A new connection gets the schema from the page. */
    private static boolean keepsSettings(String sql) {
        List<SqlToken> tokens = SqlToken.code(sql);
        SqlToken first = SqlToken.at(tokens, 0);
        return (first.isIn(CHANGE_ROWS)
                        || first.isIn(KEEP_SETTINGS)
                        || (first.is("SET") && SqlToken.at(tokens, 1).is("SCHEMA")))
                && tokens.stream().noneMatch(token -> token.is("@") || token.isIn(TEMPORARY));
    }

    private Map<String, Object> execute(Connection open, String sql, ResultReader reader) throws SQLException {
        try (Statement statement = open.createStatement()) {
            current = statement;
            if (cancelled) {
                throw new SQLException("The statement was cancelled before it began.", "57014");
            }
            statement.setMaxRows(MAX_ROWS + 1);
            if (!statement.execute(sql)) {
                // JDBC also counts 0 rows for a statement that has none to change.
                long count = statement.getLargeUpdateCount();
                return count > 0 || SqlToken.code(sql, 0).isIn(CHANGE_ROWS) ? Map.of("count", count) : Map.of();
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
