package org.flotilladb.server.node.session;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.NewDatabases;
import org.flotilladb.driver.keyspace.KeyScope;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.engine.MovableSession;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.OpenSession;
import org.flotilladb.server.node.access.AuditLog;
import org.flotilladb.server.node.access.UserRights;
import org.jspecify.annotations.Nullable;

/** The databases that this node has open for sessions. Sessions with the same rights to keys and the same settings share one. Thread-safe. */
final class HostedDatabases implements AutoCloseable {

    /** Each has a catalog on the heap. */
    private static final long MAX_DATABASES = Math.max(8, SessionLimits.HEAP_BYTES >> 23);

    private static final long IDLE_NS = 60_000_000_000L;
    private static final String IF_EXISTS = "IFEXISTS";

    private record DatabaseKey(String name, long scope, Map<String, String> settings) {}

    private static final class Hosted {
        /** Guarded by the lock of the map. */
        private int users;

        private long unusedSinceNs;
        private volatile boolean hasUsers;

        /** Written under the lock of this object. */
        private volatile @Nullable SqlDatabase database;
    }

    /**
     * A session that has logged in.
     *
     * @param release must run once, after the session was closed
     */
    record Admitted(
            MovableSession session,
            RegionKeySpace keySpace,
            TokenCipher tokens,
            boolean allowsJava,
            String warning,
            Runnable release) {}

    private final Supplier<KeySpace> cluster;
    private final TemporarySpace temporarySpace;
    private final Map<DatabaseKey, Hosted> open = new HashMap<>();
    private volatile byte @Nullable [] secret;

    HostedDatabases(Supplier<KeySpace> cluster, long temporaryBytes) {
        this.cluster = cluster;
        this.temporarySpace = new TemporarySpace(
                temporaryBytes, "--max-temporary-bytes of the node, if its disk has twice that room");
    }

    /** @param rights null unless a user has logged in */
    Admitted admit(OpenSession request, @Nullable UserRights rights) throws SQLException {
        RegionKeySpace all = (RegionKeySpace) cluster.get();
        all.client().memory().limit(SessionLimits.HEAP_BYTES / 8, SessionLimits.HEAP_BYTES / 6);
        all.client().memory().spillTo(temporarySpace);
        KeyScope scope = rights == null ? KeyScope.ALL : rights.scope();
        String name = rights == null || scope.number() == 0
                ? request.getDatabase()
                : rights.identity().database();
        String user = rights == null ? request.getUser() : rights.identity().user();
        boolean isNew = request.getLogin().isEmpty();
        byte[] hash = request.getPasswordHash().isEmpty()
                        && (rights == null || rights.identity().byCertificate())
                ? null
                : request.getPasswordHash().toByteArray();
        Map<String, String> ofSession = DatabaseAccess.checkedSettings(request.getSettingsMap(), false);
        Map<String, String> ofDatabase = new TreeMap<>(DatabaseAccess.checkedSettings(request.getSettingsMap(), true));
        boolean mustExist = "TRUE".equals(ofDatabase.remove(IF_EXISTS)) || !isNew;
        TokenCipher tokens = new TokenCipher(secret(all), name, user);
        RegionKeySpace keySpace = all.forSessions(scope, AuditLog::write);

        DatabaseKey key = new DatabaseKey(name, scope.number(), ofDatabase);
        Hosted hosted = enter(key);
        try {
            String warning = null;
            SqlDatabase database;
            synchronized (hosted) {
                if (hosted.database == null) {
                    List<String> names = SqlDatabases.names(keySpace);
                    if (!isNew && !names.contains(name)) {
                        throw new SQLException(
                                "The database " + name + " was dropped: open another connection.", "08003");
                    }
                    warning = NewDatabases.olderDatabasesWarning(name, names, false);
                    Map<String, String> settings = new TreeMap<>(ofDatabase);
                    settings.put(IF_EXISTS, String.valueOf(mustExist));
                    hosted.database = SqlDatabases.open(keySpace, name, settings);
                    hosted.database.keepStatistics();
                    if (rights != null && isNew) {
                        NewDatabases.createMainIfMissing(
                                keySpace, name, user, names, main -> main.connectByHash(user, hash, Map.of()));
                    }
                }
                database = hosted.database;
            }
            // A port for other programs has the secret of the node, and must not make one of them the first
            // administrator.
            if (mustExist && isNew && rights == null && !hosted.hasUsers) {
                hosted.hasUsers = !DatabaseUsers.read(keySpace, name, null).isEmpty();
                if (!hosted.hasUsers) {
                    throw new SQLException(
                            "The database " + name + " has no user yet: create it with a connection without IFEXISTS.",
                            "3D000",
                            90146);
                }
            }
            boolean allowsJava = ClusterSettings.allowsJava(all);
            MovableSession session = isNew
                    ? database.connectByHash(user, hash, ofSession)
                    : database.resume(tokens.login(request.getLogin()), ofSession);
            return new Admitted(
                    session, keySpace, tokens, allowsJava, warning == null ? "" : warning, () -> release(key, hosted));
        } catch (SQLException | RuntimeException e) {
            boolean isReplaced = isReplaced(hosted);
            release(key, hosted);
            if (isReplaced && scope.number() == 0) {
                return admit(request, rights);
            }
            throw e;
        }
    }

    private byte[] secret(KeySpace keySpace) {
        byte[] known = secret;
        if (known == null) {
            known = DatabaseUsers.loginSecret(keySpace);
            secret = known;
        }
        return known;
    }

    private static boolean isReplaced(Hosted hosted) {
        SqlDatabase database = hosted.database;
        return database != null && database.isReplaced();
    }

    private Hosted enter(DatabaseKey key) throws SQLException {
        if (isFullFor(key)) {
            closeUnused(0);
        }
        synchronized (open) {
            if (isFullFor(key)) {
                throw new SQLException(
                        "This node runs sessions for " + MAX_DATABASES
                                + " databases or sets of their settings, which is its limit: give it a larger heap.",
                        "53300");
            }
            Hosted hosted = open.computeIfAbsent(key, absent -> new Hosted());
            hosted.users++;
            return hosted;
        }
    }

    private boolean isFullFor(DatabaseKey key) {
        synchronized (open) {
            return open.size() >= MAX_DATABASES && !open.containsKey(key);
        }
    }

    private void release(DatabaseKey key, Hosted hosted) {
        boolean ends;
        synchronized (open) {
            hosted.unusedSinceNs = System.nanoTime();
            if (isReplaced(hosted)) {
                open.remove(key, hosted);
            }
            ends = --hosted.users == 0 && open.get(key) != hosted;
        }
        if (ends) {
            close(List.of(hosted));
        }
    }

    void closeIdle() {
        closeUnused(IDLE_NS);
    }

    private void closeUnused(long idleNs) {
        List<Hosted> unused = new ArrayList<>();
        synchronized (open) {
            open.values()
                    .removeIf(hosted -> hosted.users == 0
                            && System.nanoTime() - hosted.unusedSinceNs >= idleNs
                            && unused.add(hosted));
        }
        close(unused);
    }

    private static void close(List<Hosted> unused) {
        List<SqlDatabase> databases = unused.stream()
                .map(hosted -> hosted.database)
                .filter(Objects::nonNull)
                .toList();
        if (!databases.isEmpty()) {
            DatabaseAccess.closeInTime(databases);
        }
    }

    boolean isEmpty() {
        synchronized (open) {
            return open.isEmpty();
        }
    }

    /** A database that still has sessions closes with the last of them. */
    @Override
    public void close() {
        closeUnused(0);
        synchronized (open) {
            open.clear();
        }
    }
}
