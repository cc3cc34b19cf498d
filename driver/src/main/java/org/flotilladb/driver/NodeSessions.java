package org.flotilladb.driver;

import com.google.protobuf.ByteString;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.driver.UrlSetting.Scope;
import org.flotilladb.driver.cluster.ClusterNetwork;
import org.flotilladb.driver.jdbc.FlotillaConnection;
import org.flotilladb.driver.keyspace.ClusterKeySpaces;
import org.flotilladb.driver.session.RemoteSqlSession;
import org.flotilladb.driver.session.SessionCluster;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.proto.OpenSession;
import org.h2.util.DateTimeUtils;

/**
 * The connections of this process whose sessions run at nodes. Those with the same URL and credentials share their network connections,
 * until the last of them closes. Safe for use by many threads.
 */
final class NodeSessions {

    /** A key has several entries while connections are open whose login has ended. */
    private static final List<Shared> OPEN = new ArrayList<>();

    private static final class Shared {
        private final String key;

        /** Guarded by the lock of the list. */
        private int users;

        /** Whether the nodes have refused the keys to this user. */
        private volatile boolean isOnlyWay;

        /** Written under the lock of this object. */
        private volatile SessionCluster cluster;

        Shared(String key) {
            this.key = key;
        }
    }

    private NodeSessions() {}

    /** Whether an open connection has found that these credentials permit no SQL in the client. */
    static boolean isOnlyWay(String key) {
        synchronized (OPEN) {
            return entries(key).anyMatch(shared -> shared.isOnlyWay && !hasEnded(shared));
        }
    }

    private static Stream<Shared> entries(String key) {
        return OPEN.stream().filter(shared -> shared.key.equals(key));
    }

    private static boolean hasEnded(Shared shared) {
        return shared.cluster != null && shared.cluster.hasLoginEnded();
    }

    static Connection connect(String key, JdbcUrl url, int loginTimeoutSeconds) throws SQLException {
        Shared shared;
        SessionCluster former;
        synchronized (OPEN) {
            shared = entries(key).filter(known -> !hasEnded(known)).findAny().orElseGet(() -> new Shared(key));
            former = entries(key)
                    .filter(NodeSessions::hasEnded)
                    .findAny()
                    .map(ended -> ended.cluster)
                    .orElse(null);
            if (shared.users++ == 0) {
                OPEN.add(shared);
            }
        }
        try {
            return connect(shared, former, url, loginTimeoutSeconds);
        } catch (SQLException | RuntimeException e) {
            release(shared);
            if (hasEnded(shared)) {
                // The user was dropped after the other connections were opened, and may exist again.
                return connect(key, url, loginTimeoutSeconds);
            }
            throw e;
        }
    }

    private static Connection connect(Shared shared, SessionCluster former, JdbcUrl url, int loginTimeoutSeconds)
            throws SQLException {
        long timeoutMs = url.number(UrlSetting.OPERATION_TIMEOUT_MS);
        long firstTimeoutMs = ClusterNetwork.firstTimeoutMs(timeoutMs, loginTimeoutSeconds);
        synchronized (shared) {
            if (shared.cluster == null) {
                shared.cluster =
                        new SessionCluster(url.advertisedHosts(), ConnectionSecurity.of(url), firstTimeoutMs, former);
            }
        }
        shared.isOnlyWay |= !url.settings().containsKey(UrlSetting.SQL_AT);
        RemoteSqlSession session = new RemoteSqlSession(shared.cluster, login(url), firstTimeoutMs, timeoutMs);
        if (!url.text(UrlSetting.INIT).isBlank() && !session.opened().getAllowsJava()) {
            session.close();
            throw ClusterSettings.javaNotAllowed(OpenDatabases.INIT_FEATURE);
        }
        String warning = session.opened().getWarning();
        return new FlotillaConnection(
                session,
                url.plain(),
                warning.isEmpty() ? null : new SQLWarning(warning, "01000"),
                () -> {},
                shared.cluster::health,
                () -> false,
                () -> release(shared));
    }

    private static OpenSession login(JdbcUrl url) throws SQLException {
        String user = ConnectionSecurity.user(url);
        OpenSession.Builder login = OpenSession.newBuilder()
                .setDatabase(url.name())
                .setUser(user)
                .setClient(ClusterKeySpaces.thisProcess())
                .putSettings(
                        UrlSetting.TIME_ZONE.key(), DateTimeUtils.getTimeZone().getId())
                .putAllSettings(UrlSettings.of(url.settings(), Scope.DATABASE))
                .putAllSettings(UrlSettings.of(url.settings(), Scope.SESSION));
        if (url.settings().containsKey(UrlSetting.AS_OF)) {
            // The session may continue at another node.
            login.putSettings(UrlSetting.AS_OF.key(), SqlDatabases.fixedMoment(url.text(UrlSetting.AS_OF)));
        }
        if (!ConnectionSecurity.isByCertificate(url)) {
            login.setPasswordHash(ByteString.copyFrom(DatabaseUsers.passwordHash(user, url.text(UrlSetting.PASSWORD))));
        }
        return login.build();
    }

    private static void release(Shared shared) {
        synchronized (OPEN) {
            if (--shared.users > 0) {
                return;
            }
            OPEN.remove(shared);
        }
        if (shared.cluster != null) {
            shared.cluster.close();
        }
    }
}
