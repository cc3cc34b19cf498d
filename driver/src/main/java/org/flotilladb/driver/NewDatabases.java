package org.flotilladb.driver;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.flotilladb.driver.jdbc.DriverVersion;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.factory.InitialAdministrator;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a client or a node does when a connection may have created its database. Stateless. */
public final class NewDatabases {

    private static final Logger LOG = LoggerFactory.getLogger(NewDatabases.class);

    /** The largest number of databases that a warning lists. */
    private static final int MAX_LISTED = 10;

    private NewDatabases() {}

    /** Opens a session with the credentials of the connection. */
    public interface FirstLogin {
        SqlSession open(SqlDatabase database) throws SQLException;
    }

    /**
     * The initial administrator of a cluster with certificates may begin with another database. Its account belongs in main nevertheless.
     * Otherwise that database would keep the initial password. A user of that database with the same name may not create main.
     *
     * @param names of the databases before this one was opened
     */
    public static void createMainIfMissing(
            KeySpace keySpace, String name, String user, List<String> names, FirstLogin login) throws SQLException {
        if (!name.equals(DatabaseUsers.MAIN)
                && user.equals(DatabaseUsers.INITIAL_ADMIN)
                && DatabaseUsers.read(keySpace, name, null).find(DatabaseUsers.INITIAL_ADMIN) == null
                // A server with --backups creates main without a user.
                && (!names.contains(DatabaseUsers.MAIN)
                        || DatabaseUsers.read(keySpace, DatabaseUsers.MAIN, null)
                                .isEmpty())) {
            try (SqlDatabase main = SqlDatabases.open(keySpace, DatabaseUsers.MAIN, Map.of())) {
                login.open(main).close();
            }
        }
    }

    /** Such an application needs no login itself, but nobody else could log in as its user. */
    static boolean isAnonymousWithCertificates(JdbcUrl url) {
        return url.kind() == JdbcUrl.Kind.NODE
                && !url.text(UrlSetting.CERTS).isEmpty()
                && ConnectionSecurity.user(url).isEmpty();
    }

    /** An application with a node needs no login, so its own credentials become those of the administrator. The variable must agree. */
    static void applyInitialPassword(JdbcUrl url, KeySpace keySpace, String name) throws SQLException {
        String password = System.getenv(DatabaseUsers.PASSWORD_VARIABLE);
        if (url.kind() != JdbcUrl.Kind.NODE || password == null || password.isBlank()) {
            return;
        }
        boolean agrees = ConnectionSecurity.user(url).equals(DatabaseUsers.INITIAL_ADMIN)
                && password.trim().equals(url.text(UrlSetting.PASSWORD));
        boolean hasCertificates = !url.text(UrlSetting.CERTS).isEmpty();
        boolean isMain = name.equals(DatabaseUsers.MAIN);
        if (hasCertificates && (!isMain || isAnonymousWithCertificates(url))) {
            // The first login of the administrator applies it.
            return;
        }
        DatabaseUsers main = agrees && !isMain
                ? InitialAdministrator.create(keySpace, password.trim())
                : DatabaseUsers.read(keySpace, DatabaseUsers.MAIN, null);
        if (main.isEmpty() && !agrees) {
            throw UrlSettings.error(DatabaseUsers.PASSWORD_VARIABLE
                    + " would have no effect, because the user of this application becomes the administrator: connect as "
                    + DatabaseUsers.INITIAL_ADMIN + " with that password, or remove the variable.");
        }
        if (!hasCertificates && main.hasAdministratorWithoutPassword()) {
            throw UrlSettings.error(InitialAdministrator.WITHOUT_EFFECT);
        }
    }

    /**
     * Returns a warning that lists older databases, or null: the user may have wanted one of these instead of a new database, or may have
     * renamed the directory.
     */
    public static String olderDatabasesWarning(String name, List<String> names, boolean isDirectory) {
        boolean isNew = !names.contains(name);
        String older = names.stream()
                .takeWhile(each -> !each.equals(name))
                .limit(MAX_LISTED)
                .collect(Collectors.joining(", "));
        if (older.isEmpty() || (!isNew && !isDirectory)) {
            return null;
        }
        return isNew
                ? "The database " + name + " is new and empty; older databases: " + older + "."
                : "The database " + name + " was opened because it has the name of the directory. To open an older"
                        + " database, rename the directory to its name: " + older + ".";
    }

    /** Says which data the application has got, and how safe they are. A client of a cluster starts nothing. */
    static void logStart(JdbcUrl url, String name, KeySpace keySpace) {
        if (url.kind() == JdbcUrl.Kind.CLUSTER || !LOG.isInfoEnabled()) {
            return;
        }
        LOG.info(
                "Flotilla {} has opened the database {} in {}{}",
                DriverVersion.VERSION,
                name,
                url.path() == null ? "memory" : url.path(),
                keySpace.isCluster() ? "; nodes that may fail: " + nodesThatMayFail(keySpace.clusterAdmin()) : "");
    }

    private static String nodesThatMayFail(ClusterAdmin cluster) {
        try {
            long members = cluster.stores().stream()
                    .filter(ClusterAdmin.StoreLine::placement)
                    .count();
            return Long.toString(
                    (Math.min(members, Long.parseLong(cluster.settings().get("replicas"))) - 1) / 2);
        } catch (KeySpaceException e) {
            return "unknown";
        }
    }
}
