package org.flotilladb.driver;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.flotilladb.base.threads.Timers;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.driver.cluster.CancellableWait;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.CallerThread;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.netty.NettyThreads;

/**
 * The entry point of this package for {@code Driver}, {@code FlotillaDataSource} and the command line: opens
 * connections and reads URLs. Safe for use by many threads.
 */
public final class DatabaseAccess {
    private static final int MAX_SETTING_CHARS = 4096;
    private static final long MAX_CLOSE_MS = 5000;

    private DatabaseAccess() {}

    /**
     * Opens a connection.
     *
     * @param properties user, password and settings; may be null
     */
    public static Connection connect(String url, Properties properties) throws SQLException {
        return OpenDatabases.connect(JdbcUrl.parse(url, properties), DriverManager.getLoginTimeout());
    }

    /**
     * Opens a connection for a DataSource.
     *
     * @param nodes the nodes that the DataSource uses; the node of a {@code node:} URL is added
     * @param loginTimeoutSeconds the login timeout of the DataSource; 0: none
     */
    public static Connection connect(String url, Properties properties, DataSourceNodes nodes, int loginTimeoutSeconds)
            throws SQLException {
        JdbcUrl parsed = JdbcUrl.parse(url, properties);
        if (parsed.kind() == JdbcUrl.Kind.NODE) {
            nodes.begin(parsed.path());
        }
        return OpenDatabases.connect(parsed, loginTimeoutSeconds);
    }

    /** Whether the node of a {@code node:} URL is ready; empty for other URLs. */
    public static Optional<Boolean> isNodeReady(String url, Properties properties) throws SQLException {
        JdbcUrl parsed = JdbcUrl.parse(url, properties);
        try (CallerThread caller = CallerThread.enter()) {
            return parsed.kind() == JdbcUrl.Kind.NODE
                    ? Optional.of(OpenNodes.isReady(parsed.path()))
                    : Optional.empty();
        }
    }

    /** Ends all that outlives its connections. A container deregisters the drivers of an application that it has stopped. */
    public static void driverDeregistered() {
        try (CallerThread caller = CallerThread.enter()) {
            OpenDatabases.endUnused();
            Timers.endWhenIdle();
            NettyThreads.awaitSharedThread();
        }
    }

    /**
     * Checks the settings that a client has sent for its session at a node, because H2 runs them as statements.
     *
     * @param ofDatabase whether to return those of the database, or those of the session
     */
    public static Map<String, String> checkedSettings(Map<String, String> sent, boolean ofDatabase)
            throws SQLException {
        Map<UrlSetting, String> settings = new EnumMap<>(UrlSetting.class);
        for (Map.Entry<String, String> each : sent.entrySet()) {
            UrlSetting setting = UrlSettings.find(each.getKey());
            String value = setting.checked(each.getValue());
            if (value.length() > MAX_SETTING_CHARS
                    || (setting != UrlSetting.DEFAULT_ESCAPE && (value.contains("(") || value.contains(";")))) {
                throw UrlSettings.error("In a session at a node, the setting " + setting.key()
                        + " must be short, and without parentheses and semicolons: use a SET statement.");
            }
            settings.put(setting, value);
        }
        return UrlSettings.of(settings, ofDatabase ? UrlSetting.Scope.DATABASE : UrlSetting.Scope.SESSION);
    }

    /** The directory in which a connection would create an empty database without a warning, if there is one. */
    public static Optional<Path> newDirectory(String url, Properties properties) {
        try {
            JdbcUrl parsed = JdbcUrl.parse(url, properties);
            boolean creates = !parsed.flag(UrlSetting.IFEXISTS)
                    && DatabaseRestores.source(parsed.settings()) == null
                    && UrlSettings.NODE_LISTS.stream().noneMatch(parsed.settings()::containsKey);
            return Optional.ofNullable(parsed.path()).filter(path -> creates && PathMistakes.isUnused(path));
        } catch (SQLException e) {
            // The URL is that of another product, or the connection reports its error.
            return Optional.empty();
        }
    }

    /** Whether the URL begins with {@code jdbc:flotilla:}. It may still be invalid. */
    public static boolean accepts(String url) {
        return url.startsWith(JdbcUrl.PREFIX);
    }

    /** Returns the name of the database of a URL. That of a directory is the last part of its path. */
    public static String databaseName(String url, Properties properties) throws SQLException {
        return JdbcUrl.parse(url, properties).name();
    }

    /** Returns the addresses {@code HOST:PORT} in the URL of a cluster; empty for other URLs. */
    public static List<String> hosts(String url) throws SQLException {
        return accepts(url) ? JdbcUrl.parse(url, null).advertisedHosts() : List.of();
    }

    /**
     * Returns the URL of an in-memory database with this name. It keeps the settings of the given URL that also apply
     * to a new database in memory.
     */
    public static String inMemory(String url, String name) throws SQLException {
        return inMemory(url, name, true);
    }

    /** Creates the database of {@link #inMemory} with the schema that the URL names, and returns its first connection. */
    public static Connection createInMemory(String url, String name) throws SQLException {
        Connection first = connect(inMemory(url, name, false), null);
        String schema = JdbcUrl.settings(url).get(UrlSetting.SCHEMA);
        if (schema != null) {
            try (Statement statement = first.createStatement()) {
                // H2 reads the setting as SQL, too.
                statement.execute("CREATE SCHEMA IF NOT EXISTS " + schema);
            } catch (SQLException e) {
                first.close();
                throw e;
            }
        }
        return first;
    }

    private static String inMemory(String url, String name, boolean keepsSchema) throws SQLException {
        StringBuilder result = new StringBuilder(JdbcUrl.PREFIX + JdbcUrl.Kind.MEMORY.form + name);
        JdbcUrl.settings(url).forEach((setting, value) -> {
            if (setting != UrlSetting.IFEXISTS
                    && (keepsSchema || setting != UrlSetting.SCHEMA)
                    && setting.scope().fits(JdbcUrl.Kind.MEMORY.form)) {
                result.append(';')
                        .append(setting.key())
                        .append('=')
                        .append(setting == UrlSetting.INIT ? value.replace(";", "\\;") : value);
            }
        });
        return result.toString();
    }

    /** Returns the key of a setting in its normal form. */
    public static String settingKey(String key) {
        return setting(key).key();
    }

    /** Returns the value of a setting in a URL. It is the default if the URL lacks the setting, is null or is invalid. */
    public static String setting(String url, String key) {
        UrlSetting setting = setting(key);
        try {
            return JdbcUrl.settings(url == null ? "" : url).getOrDefault(setting, setting.defaultValue());
        } catch (SQLException e) {
            // Frameworks read properties to show them. A connection reports the error.
            return setting.defaultValue();
        }
    }

    private static UrlSetting setting(String key) {
        try {
            return UrlSettings.find(key);
        } catch (SQLException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Returns the settings for this form of URL, or all settings if the URL is null or incomplete. */
    public static DriverPropertyInfo[] propertyInfo(String url, Properties properties) {
        try {
            JdbcUrl parsed = JdbcUrl.parse(url, properties);
            return UrlSettings.propertyInfo(parsed.settings(), parsed.kind().form);
        } catch (SQLException e) {
            // Tools call this method while the user still enters the URL.
            return UrlSettings.propertyInfo(Map.of(), null);
        }
    }

    /**
     * Returns how many requests this process has repeated because a Region had split, moved or lost its leader; 0 if the
     * database is not open.
     */
    public static long retries(String url) throws SQLException {
        KeySpace keySpace = OpenDatabases.keySpace(JdbcUrl.parse(url, null));
        return keySpace instanceof RegionKeySpace regions ? regions.client().retries() : 0;
    }

    /**
     * Returns how connections to the nodes of a URL are encrypted, and their user.
     *
     * @throws SQLException if a certificate is missing or invalid
     */
    public static ClientSecurity security(String url, Properties properties) throws SQLException {
        return ConnectionSecurity.of(JdbcUrl.parse(url, properties));
    }

    /** Closing stores statistics and returns values of sequences. Neither is worth a long wait for a cluster that is gone. */
    public static void closeInTime(List<SqlDatabase> databases) {
        CancellableWait requests = new CancellableWait();
        Workers.Task limit = Timers.after(MAX_CLOSE_MS, () -> requests.breakOff("The database was closed"));
        requests.enter();
        try {
            databases.forEach(SqlDatabase::close);
        } finally {
            requests.leave();
            limit.cancel();
        }
    }
}
