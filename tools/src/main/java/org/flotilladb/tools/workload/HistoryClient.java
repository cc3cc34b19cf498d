package org.flotilladb.tools.workload;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The connection of a client and its prepared statements. Used by one thread. */
final class HistoryClient implements AutoCloseable {

    private static final int TEXTS = 16;

    private final Connection connection;
    private final Map<String, PreparedStatement> statements = new HashMap<>();

    HistoryClient(Connection connection) {
        this.connection = connection;
    }

    Connection connection() {
        return connection;
    }

    /**
     * Returns one of several texts of a query. A session remembers for each text whether the query met a lock, and then
     * reads at a timestamp for up to 100 executions. With only one text, few reads would use the lease of the local
     * replica.
     */
    static String textFor(int key, String query) {
        return query + " /* " + key % TEXTS + " */";
    }

    /** Runs an update and returns its update count. The parameters are integers or strings. */
    int update(String sql, Object... parameters) throws SQLException {
        return prepare(sql, parameters).executeUpdate();
    }

    /** Returns the first column of all rows as strings. */
    List<String> query(String sql, Object... parameters) throws SQLException {
        List<String> values = new ArrayList<>();
        try (ResultSet rows = prepare(sql, parameters).executeQuery()) {
            while (rows.next()) {
                values.add(rows.getString(1));
            }
        }
        return values;
    }

    /** Returns the first column of all rows as numbers. */
    int[] numbers(String sql, Object... parameters) throws SQLException {
        return query(sql, parameters).stream().mapToInt(Integer::parseInt).toArray();
    }

    private PreparedStatement prepare(String sql, Object... parameters) throws SQLException {
        PreparedStatement statement = statements.get(sql);
        if (statement == null) {
            statement = connection.prepareStatement(sql);
            statements.put(sql, statement);
        }
        for (int i = 0; i < parameters.length; i++) {
            statement.setObject(i + 1, parameters[i]);
        }
        return statement;
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (SQLException e) {
            // The connection is not used again.
        }
    }
}
