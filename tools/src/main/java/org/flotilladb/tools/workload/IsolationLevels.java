package org.flotilladb.tools.workload;

import java.sql.Connection;
import java.sql.SQLException;
import org.flotilladb.tools.history.ConsistencyLevel;

/** Sets the isolation level of a connection. */
final class IsolationLevels {

    /** The number that H2 and Flotilla use for snapshot isolation. JDBC has none. */
    private static final int SNAPSHOT = 6;

    private IsolationLevels() {}

    /** Sets the level. Throws if the database does not support it. */
    static void set(Connection connection, ConsistencyLevel level) throws SQLException {
        int number = switch (level) {
            case READ_COMMITTED -> Connection.TRANSACTION_READ_COMMITTED;
            case REPEATABLE_READ -> Connection.TRANSACTION_REPEATABLE_READ;
            case SNAPSHOT -> SNAPSHOT;
            case SERIALIZABLE -> Connection.TRANSACTION_SERIALIZABLE;
        };
        try {
            connection.setTransactionIsolation(number);
        } catch (SQLException e) {
            throw new SQLException(
                    "the database rejects the isolation level " + level.label() + ": " + e.getMessage(),
                    e.getSQLState(),
                    e);
        }
        if (connection.getTransactionIsolation() != number) {
            throw new SQLException("the database uses another isolation level than " + level.label()
                    + ": JDBC's number " + connection.getTransactionIsolation());
        }
    }
}
