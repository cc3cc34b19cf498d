package org.flotilladb.engine;

import java.sql.SQLException;
import java.util.Map;

/** One database of the key space, opened in this process. Thread-safe. */
public interface SqlDatabase extends AutoCloseable {
    /**
     * Opens a session for a user of this database or an administrator of the database main, as the newest catalogs have them. It
     * continues after a change of the password. The first session of a new database makes its user the administrator, with this password.
     *
     * @param settings the session settings of the URL, with keys in upper case
     */
    SqlSession connect(String user, char[] password, Map<String, String> settings) throws SQLException;

    /** Opens a session without a password. The cluster has verified the certificate of the user. */
    default SqlSession connectAuthenticated(String user, Map<String, String> settings) throws SQLException {
        return connectByHash(user, null, settings);
    }

    /** @param passwordHash H2's hash of the user name in upper case and the password; null as for {@link #connectAuthenticated} */
    MovableSession connectByHash(String user, byte[] passwordHash, Map<String, String> settings) throws SQLException;

    /** Opens a session for the {@link MovableSession#login} of an earlier one, unless its user or its database was dropped. */
    MovableSession resume(byte[] login, Map<String, String> settings) throws SQLException;

    String name();

    /**
     * Describes a setting of a further URL that does not hold in this open database, or returns null. Called after a session was opened.
     *
     * @param settings the settings of the URL that hold for a whole database, with keys in upper case
     */
    String conflictWith(Map<String, String> settings);

    /** Whether a session has found that the database was dropped, or replaced by a restore. It must then be closed and opened again. */
    boolean isReplaced();

    /**
     * The number of seconds for which the database stays open after its last connection, as set by the last {@code SET
     * DB_CLOSE_DELAY}; -1 for no limit; null if it has not changed since the last call. Called by one thread at a time.
     */
    Integer changedCloseDelay();

    /**
     * Starts the background job that maintains the planner's statistics while the database is in use. It stores how
     * many rows this process has written, loads the statistics that other processes have stored, and analyzes tables
     * that have changed.
     */
    void keepStatistics();

    /** Closes all sessions and the mirrors of the catalog. The key space stays open. */
    @Override
    void close();
}
