package org.flotilladb.engine.factory;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.h2.StoredUser;
import org.flotilladb.engine.keyspace.KeySpace;

/** Makes sure that {@link DatabaseUsers#INITIAL_ADMIN} can log in to a cluster, whoever has connected first. Stateless. */
public final class InitialAdministrator {
    /** The error for an initial password beside {@link DatabaseUsers#hasAdministratorWithoutPassword}. */
    public static final String WITHOUT_EFFECT = "The initial password (" + DatabaseUsers.PASSWORD_VARIABLE
            + ") would have no effect, because the database main has an administrator without a password: start without it,"
            + " and run ALTER USER ... SET PASSWORD.";

    private InitialAdministrator() {}

    /** Opens a session with the credentials of an administrator. */
    public interface Login {
        SqlSession open() throws SQLException;
    }

    /** For an application without a user, which has opened main. Adds the administrator, unless main has one with a name. */
    public static void addIfMissing(KeySpace keySpace, Login anonymous) throws SQLException {
        DatabaseUsers before = DatabaseUsers.read(keySpace, DatabaseUsers.MAIN, null);
        if (before.isEmpty() || before.lacksNamedAdministrator()) {
            try (SqlSession session = anonymous.open()) {
                if (DatabaseUsers.read(keySpace, DatabaseUsers.MAIN, null).lacksNamedAdministrator()) {
                    run(
                            session,
                            "CREATE USER IF NOT EXISTS " + DatabaseUsers.INITIAL_ADMIN + " "
                                    + StoredUser.unsetPassword() + " ADMIN");
                }
            }
        }
    }

    /** Creates main with the administrator, unless it has users. Returns the users that it has then. */
    public static DatabaseUsers create(KeySpace keySpace, String password) throws SQLException {
        DatabaseUsers users = DatabaseUsers.read(keySpace, DatabaseUsers.MAIN, null);
        DatabaseUsers.User admin = users.find(DatabaseUsers.INITIAL_ADMIN);
        if (users.isEmpty()) {
            try (SqlDatabase main = SqlDatabases.open(keySpace, DatabaseUsers.MAIN, Map.of())) {
                main.connect(DatabaseUsers.INITIAL_ADMIN, password.toCharArray(), Map.of())
                        .close();
            }
        } else if (admin != null && admin.awaitsPassword()) {
            setPassword(keySpace, password);
        }
        return DatabaseUsers.read(keySpace, DatabaseUsers.MAIN, users);
    }

    /** Gives the administrator the password that a node was started with, if it {@link DatabaseUsers.User#awaitsPassword}. */
    public static void setPassword(KeySpace keySpace, String password) throws SQLException {
        try (SqlDatabase main = SqlDatabases.open(keySpace, DatabaseUsers.MAIN, Map.of());
                SqlSession session = main.connectAuthenticated(DatabaseUsers.INITIAL_ADMIN, Map.of())) {
            DatabaseUsers.User admin =
                    DatabaseUsers.read(keySpace, DatabaseUsers.MAIN, null).find(DatabaseUsers.INITIAL_ADMIN);
            if (admin != null && admin.awaitsPassword()) {
                // The text of a statement may reach the log and the statistics.
                run(
                        session,
                        "ALTER USER " + DatabaseUsers.INITIAL_ADMIN + " SET "
                                + StoredUser.saltedPassword(
                                        DatabaseUsers.passwordHash(DatabaseUsers.INITIAL_ADMIN, password)));
            }
        }
    }

    private static void run(SqlSession session, String sql) throws SQLException {
        session.execute(sql, connection -> {
            try (Statement statement = connection.createStatement()) {
                return statement.execute(sql);
            }
        });
    }
}
