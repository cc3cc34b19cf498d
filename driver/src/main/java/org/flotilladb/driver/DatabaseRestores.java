package org.flotilladb.driver;

import java.sql.SQLException;
import java.util.Properties;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.keyspace.KeySpace;
import org.slf4j.LoggerFactory;

/**
 * Restores backups into the database of a URL. It opens only the key space, because a connection would create the database. Safe for use by
 * many threads.
 */
public final class DatabaseRestores {
    private DatabaseRestores() {}

    @FunctionalInterface
    private interface Work<T> {
        T run(RestoreTarget target) throws SQLException;
    }

    /**
     * Restores a backup, and returns the name of the database.
     *
     * @param properties user, password and settings; may be null
     * @param threads the number of concurrent transactions
     */
    public static String restore(
            VerifiedBackup backup, String url, Properties properties, int threads, BackupListener listener)
            throws SQLException {
        return onTarget(JdbcUrl.parse(url, properties), target -> {
            backup.restore(target, threads, listener);
            return target.database();
        });
    }

    /** Removes what an interrupted restore has written. Returns false if there is no such restore. */
    public static boolean discard(String url, Properties properties) throws SQLException {
        return onTarget(JdbcUrl.parse(url, properties), StoredBackups::discardRestore);
    }

    static boolean fillsNewDatabase(JdbcUrl url) {
        return !url.text(UrlSetting.RESTORE_FROM).isEmpty() && !url.flag(UrlSetting.IFEXISTS);
    }

    /** Restores a database that does not exist from RESTORE_FROM. Returns a warning if it lacks the data of a backup, otherwise null. */
    static String fill(JdbcUrl url, KeySpace keySpace, String name, boolean exists) throws SQLException {
        String source = url.text(UrlSetting.RESTORE_FROM);
        RestoreTarget target =
                new RestoreTarget(keySpace, name, ConnectionSecurity.user(url), url.text(UrlSetting.PASSWORD), false);
        boolean isRequired = url.flag(UrlSetting.RESTORE_REQUIRED);
        String warning = exists || StoredBackups.restoreIfMissing(source, isRequired, target)
                ? StoredBackups.checkRestored(source, isRequired, target)
                : "The database " + name + " is new and empty, because there is no backup in "
                        + StoredBackups.absolute(source) + ".";
        if (warning != null) {
            // A connection pool discards the warnings of its connections.
            LoggerFactory.getLogger(DatabaseRestores.class).warn("{}", warning);
        }
        return warning;
    }

    private static <T> T onTarget(JdbcUrl url, Work<T> work) throws SQLException {
        if (url.kind() == JdbcUrl.Kind.MEMORY) {
            throw UrlSettings.error("A database in memory would end with the restore: use a file: URL.");
        }
        if (url.kind() != JdbcUrl.Kind.NODE) {
            return onKeySpace(url, work);
        }
        OpenDatabases.installShutdownHook();
        OpenNodes.enter(url.path());
        try {
            return onKeySpace(url, work);
        } finally {
            OpenNodes.leave(url.path());
        }
    }

    private static <T> T onKeySpace(JdbcUrl url, Work<T> work) throws SQLException {
        // Only a login at the database of the cluster's administrators may allocate the number of a database.
        JdbcUrl login = ConnectionSecurity.isEncrypted(url)
                ? new JdbcUrl(url.kind(), JdbcUrl.DEFAULT_DATABASE, url.path(), url.hosts(), url.settings())
                : url;
        try (KeySpace keySpace = OpenDatabases.openKeySpace(login, 0)) {
            String name = OpenDatabases.name(url, SqlDatabases.names(keySpace));
            // Nodes check the logins of remote clients only.
            boolean administersCluster = ConnectionSecurity.isEncrypted(url) && name.equals(JdbcUrl.DEFAULT_DATABASE);
            return work.run(new RestoreTarget(
                    keySpace, name, ConnectionSecurity.user(url), url.text(UrlSetting.PASSWORD), administersCluster));
        }
    }
}
