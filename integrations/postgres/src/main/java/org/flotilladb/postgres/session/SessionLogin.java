package org.flotilladb.postgres.session;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import org.flotilladb.postgres.wire.PgException;

/**
 * A client whose password the database has accepted.
 *
 * @param settings those of its first message
 * @param runsAtNode whether a node runs its SQL. Otherwise this process does, where an administrator could read files and run code
 */
public record SessionLogin(Connection connection, String database, Map<String, String> settings, boolean runsAtNode) {
    /** Called before each statement, because a user can become an administrator at any time. */
    public void checkRights() throws SQLException {
        if (runsAtNode) {
            return;
        }
        try (PreparedStatement query = connection.prepareStatement(
                        "SELECT IS_ADMIN FROM INFORMATION_SCHEMA.USERS WHERE USER_NAME = CURRENT_USER");
                ResultSet user = query.executeQuery()) {
            if (!user.next() || user.getBoolean(1)) {
                throw PgException.fatal(
                        "28000",
                        "this port admits no administrators, because they could read the files of its machine: create a user without ADMIN");
            }
        }
    }
}
