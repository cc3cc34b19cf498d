package org.flotilladb.driver;

import java.io.File;
import java.sql.SQLException;
import java.util.Map;
import java.util.Properties;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.keyspace.KeySpace;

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

    /** Like {@link #restore}, for a database that goes back to a state of its own backups. */
    public static String replace(
            VerifiedBackup backup, String url, Properties properties, int threads, BackupListener listener)
            throws SQLException {
        return onTarget(JdbcUrl.parse(url, properties), target -> {
            backup.replace(target, threads, listener);
            return target.database();
        });
    }

    /** Removes what an interrupted restore has written. Returns false if there is no such restore. */
    public static boolean discard(String url, Properties properties) throws SQLException {
        return onTarget(JdbcUrl.parse(url, properties), StoredBackups::discardRestore);
    }

    /** Returns null if the settings name no backups. */
    static RestoreSource source(Map<UrlSetting, String> settings) throws SQLException {
        String home = settings.getOrDefault(UrlSetting.BACKUPS, "");
        String location = home.isEmpty() ? settings.getOrDefault(UrlSetting.RESTORE_FROM, "") : home;
        if (location.isEmpty()) {
            return null;
        }
        if (PathMistakes.in(home) != null) {
            throw UrlSettings.error("The setting BACKUPS " + PathMistakes.in(home) + ".");
        }
        RestoreSource.Mode mode = "TRUE".equals(settings.get(UrlSetting.COPY))
                ? RestoreSource.Mode.COPY
                : home.isEmpty() ? RestoreSource.Mode.EITHER : RestoreSource.Mode.HOME;
        // The slash tells a place from a file.
        boolean isPlace = !home.isEmpty() || location.endsWith("/") || location.endsWith(File.separator);
        return new RestoreSource(
                StoredBackups.absolute(location) + (isPlace ? "/" : ""),
                mode,
                "TRUE".equals(settings.get(UrlSetting.RESTORE_REQUIRED)));
    }

    /** Restores the database if it does not exist, and sets its schedule as the URL says. Returns a warning, or null. */
    static String start(JdbcUrl url, RestoreSource source, KeySpace keySpace, String name) throws SQLException {
        if (source.mode() == RestoreSource.Mode.HOME
                && source.location()
                        .replace(File.separatorChar, '/')
                        .startsWith(url.path().toString().replace(File.separatorChar, '/') + "/")) {
            throw UrlSettings.error(
                    "BACKUPS lies in the data directory, and would be lost with it: choose another location.");
        }
        if (url.flag(UrlSetting.IFEXISTS) && !SqlDatabases.names(keySpace).contains(name)) {
            return null;
        }
        return StoredBackups.start(
                source,
                new RestoreTarget(keySpace, name, ConnectionSecurity.user(url), url.text(UrlSetting.PASSWORD), false));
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
        try (KeySpace keySpace = OpenDatabases.openKeySpace(login, null, 0)) {
            String name = OpenDatabases.name(url, SqlDatabases.names(keySpace));
            // Nodes check the logins of remote clients only.
            boolean administersCluster = ConnectionSecurity.isEncrypted(url) && name.equals(JdbcUrl.DEFAULT_DATABASE);
            return work.run(new RestoreTarget(
                    keySpace, name, ConnectionSecurity.user(url), url.text(UrlSetting.PASSWORD), administersCluster));
        }
    }
}
