package org.flotilladb.console;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.flotilladb.driver.health.ClusterHealth;
import org.flotilladb.driver.health.HealthCheck;
import org.jspecify.annotations.Nullable;

/** Runs the fixed queries of the views, one at a time, and the health check beside them. Safe for use by many threads. */
final class MonitorConnection implements AutoCloseable {
    private static final int MAX_ROWS = 20_000;
    private static final int TIMEOUT_SECONDS = 8;

    /** More than the longest plan. */
    private static final int MAX_CELL_CHARS = 40_000;

    private static final String STATEMENTS =
            "SELECT * EXCEPT (PLAN) FROM FLOTILLA.STATEMENTS ORDER BY %s DESC FETCH FIRST 200 ROWS ONLY";

    /** H2 takes these for names in some places, and for keywords in others. */
    private static final Set<String> CONTEXT_KEYWORDS = Set.of(
            "BOTH", "GROUPS", "ILIKE", "LEADING", "OVER", "PARTITION", "RANGE", "REGEXP", "ROWS", "TOP", "TRAILING");

    private static final Map<String, String> QUERIES = Map.ofEntries(
            Map.entry("instances", "SELECT * FROM FLOTILLA.INSTANCES"),
            Map.entry("stores", "SELECT * FROM FLOTILLA.STORES ORDER BY ADDRESS"),
            Map.entry("regions", "SELECT * FROM FLOTILLA.REGIONS"),
            Map.entry(
                    "replication",
                    "SELECT COUNT(*) AS REGIONS, COUNT(LEADER_STORE) AS LED,"
                            + " COUNT(CASE WHEN DOWN_PEERS <> '' THEN 1 END) AS DEGRADED FROM FLOTILLA.REGIONS"),
            Map.entry(
                    "otherDatabases",
                    "SELECT DATABASE_NAME FROM FLOTILLA.DATABASES WHERE UPPER(DATABASE_NAME) <> UPPER(CURRENT_CATALOG)"),
            Map.entry(
                    "idleHolders",
                    "SELECT * FROM FLOTILLA.SESSIONS WHERE STATE = 'IDLE IN TRANSACTION' AND TRANSACTION_MS >= 2000"
                            + " AND SESSION_ID IN (SELECT HOLDER FROM FLOTILLA.LOCKS) ORDER BY TRANSACTION_MS DESC FETCH FIRST 5 ROWS ONLY"),
            Map.entry(
                    "history",
                    "SELECT SETTING_NAME, SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME LIKE 'safe_point%'"),
            Map.entry("tables", "SELECT * FROM FLOTILLA.TABLES"),
            Map.entry("regionsOfTable", "SELECT REGION_ID FROM FLOTILLA_REGIONS(?)"),
            Map.entry("sessions", "SELECT * FROM FLOTILLA.SESSIONS WHERE IS_CURRENT IS NOT TRUE ORDER BY SESSION_ID"),
            Map.entry(
                    "locks",
                    "SELECT * FROM FLOTILLA.LOCKS ORDER BY CARDINALITY(WAITERS) DESC NULLS LAST FETCH FIRST 200 ROWS ONLY"),
            Map.entry("statements", STATEMENTS.formatted("TOTAL_MS")),
            Map.entry("statementsByMean", STATEMENTS.formatted("MEAN_MS")),
            Map.entry("statementsByLongest", STATEMENTS.formatted("MAX_MS")),
            Map.entry("plans", "SELECT KIND, USER_NAME, PLAN FROM FLOTILLA.STATEMENTS WHERE STATEMENT = ?"),
            Map.entry("jobs", "SELECT * FROM FLOTILLA.JOBS ORDER BY STARTED DESC FETCH FIRST 200 ROWS ONLY"),
            Map.entry("schedules", "SELECT * FROM FLOTILLA.SCHEDULES"),
            Map.entry("subscriptions", "SELECT * FROM FLOTILLA.SUBSCRIPTIONS"),
            Map.entry("backups", "SELECT * FROM FLOTILLA_BACKUP_STATUS()"),
            Map.entry(
                    "columns",
                    "SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, DATA_TYPE FROM INFORMATION_SCHEMA.COLUMNS"
                            + " WHERE UPPER(TABLE_SCHEMA) NOT IN ('INFORMATION_SCHEMA', 'PG_CATALOG')"
                            + " ORDER BY TABLE_SCHEMA, TABLE_NAME, ORDINAL_POSITION"),
            Map.entry("cancel", "SELECT FLOTILLA_CANCEL(?) AS FOUND"),
            Map.entry("terminate", "SELECT FLOTILLA_TERMINATE(?) AS FOUND"),
            Map.entry("cancelJob", "SELECT FLOTILLA_CANCEL_JOB(?) AS FOUND"));

    final String database;
    final String user;
    final String schema;

    private final LoginConnector source;
    private final Semaphore turn = new Semaphore(1, true);
    private volatile Connection connection;

    /** Null for the driver of another database. */
    private volatile @Nullable HealthCheck health;

    private volatile boolean closed;

    MonitorConnection(LoginConnector source) throws SQLException {
        this.source = source;
        connection = source.open();
        try {
            health = healthOf(connection);
            database = Objects.requireNonNullElse(connection.getCatalog(), "");
            user = Objects.requireNonNullElse(connection.getMetaData().getUserName(), "");
            schema = Objects.requireNonNullElse(connection.getSchema(), "");
        } catch (SQLException e) {
            LoginConnector.discard(connection);
            throw e;
        }
    }

    private static @Nullable HealthCheck healthOf(Connection connection) throws SQLException {
        return connection.isWrapperFor(HealthCheck.class) ? connection.unwrap(HealthCheck.class) : null;
    }

    /** Answers also while queries wait for a majority. */
    Map<String, Object> health() {
        HealthCheck check = health;
        if (check == null) {
            return Map.of("problem", "", "nodes", List.of(), "missing", Map.of(), "slow", List.of());
        }
        ClusterHealth found = check.check();
        return Map.of(
                "problem",
                found.problem(),
                "nodes",
                found.nodes(),
                "missing",
                found.missing(),
                "slow",
                found.slow(),
                "onlyCopy",
                found.onlyCopy());
    }

    Map<String, Object> query(String name, String argument) throws SQLException {
        String sql = QUERIES.get(name);
        if (sql == null) {
            throw new RefusedRequest(404, "The console has no such query: load the page again.");
        }
        awaitTurn();
        try {
            return run(sql, argument);
        } catch (SQLException e) {
            if (closed || !LoginConnector.isLost(connection, e)) {
                throw e;
            }
            reconnect();
            return run(sql, argument);
        } finally {
            turn.release();
        }
    }

    private void awaitTurn() {
        try {
            if (turn.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new RefusedRequest(503, "The database does not answer queries: see the overview.");
    }

    private void reconnect() throws SQLException {
        Connection lost = connection;
        connection = source.open();
        health = healthOf(connection);
        LoginConnector.discard(lost);
        if (closed) {
            close();
        }
    }

    private Map<String, Object> run(String sql, String argument) throws SQLException {
        // With AUTOCOMMIT=FALSE in the URL, the views would keep a transaction open.
        connection.setAutoCommit(true);
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setQueryTimeout(TIMEOUT_SECONDS);
            statement.setMaxRows(MAX_ROWS + 1);
            if (sql.contains("?")) {
                statement.setString(1, argument);
            }
            try (ResultSet rows = statement.executeQuery()) {
                Map<String, Object> result = new ResultReader(MAX_ROWS, MAX_CELL_CHARS).read(rows);
                return sql.equals(QUERIES.get("columns")) ? withQuotedNames(result, statement) : result;
            }
        }
    }

    /** Adds the names of a result that SQL must have in quotes. That depends on the keywords, and on the case of the database. */
    private static Map<String, Object> withQuotedNames(Map<String, Object> result, Statement statement)
            throws SQLException {
        Set<String> quoted = new HashSet<>();
        for (Object row : (List<?>) Objects.requireNonNull(result.get("rows"))) {
            for (Object value : (List<?>) row) {
                if (value instanceof String name
                        && (!statement.isSimpleIdentifier(name)
                                || CONTEXT_KEYWORDS.contains(name.toUpperCase(Locale.ROOT)))) {
                    quoted.add(name);
                }
            }
        }
        Map<String, Object> all = new HashMap<>(result);
        all.put("quotedNames", quoted);
        return all;
    }

    @Override
    public void close() {
        closed = true;
        LoginConnector.discard(connection);
    }
}
