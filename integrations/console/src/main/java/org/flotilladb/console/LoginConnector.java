package org.flotilladb.console;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** Opens connections for one login. */
interface LoginConnector {
    Connection open() throws SQLException;

    /** Whether the connection cannot be used after this failure. */
    static boolean isLost(Connection connection, SQLException failure) throws SQLException {
        return "08003".equals(failure.getSQLState()) || connection.isClosed();
    }

    static void discard(@Nullable Connection connection) {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException e) {
            // The database rolls back the transaction of a lost connection itself.
        }
    }
}
