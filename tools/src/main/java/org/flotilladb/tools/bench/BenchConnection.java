package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;

/** The connection of one client. It prepares a statement for each use, as Hibernate and JdbcTemplate do, or once. Used by one thread. */
final class BenchConnection {
    private final Connection connection;
    private final boolean preparesOnce;
    private final Map<String, PreparedStatement> prepared = new HashMap<>();

    BenchConnection(Connection connection, boolean preparesOnce) {
        this.connection = connection;
        this.preparesOnce = preparesOnce;
    }

    /** The result is valid until the next call with this text. */
    PreparedStatement prepare(String sql) throws SQLException {
        PreparedStatement statement = prepared.get(sql);
        if (statement == null || !preparesOnce) {
            if (statement != null) {
                statement.close();
            }
            statement = connection.prepareStatement(sql);
            prepared.put(sql, statement);
        }
        return statement;
    }

    void setAutoCommit(boolean autoCommit) throws SQLException {
        connection.setAutoCommit(autoCommit);
    }

    void commit() throws SQLException {
        connection.commit();
    }

    void rollback() throws SQLException {
        connection.rollback();
    }
}
