package org.flotilladb.driver;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.base.threads.HeapReserve;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Parts;
import org.flotilladb.base.threads.Repair;
import org.flotilladb.base.threads.Timers;
import org.flotilladb.driver.UrlSetting.Scope;
import org.flotilladb.driver.cluster.KeysRefusedException;
import org.flotilladb.driver.jdbc.FlotillaConnection;
import org.flotilladb.driver.jdbc.SqlErrors;
import org.flotilladb.driver.keyspace.ClusterKeySpaces;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.driver.metrics.MetricSource;
import org.flotilladb.driver.metrics.MetricSources;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.factory.InitialAdministrator;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.proto.CallerThread;
import org.flotilladb.region.client.lock.LockGuards;

/**
 * The open databases of this process. Connections with the same URL share a database. It closes with its last
 * connection, or later with DB_CLOSE_DELAY. Safe for use by many threads.
 */
final class OpenDatabases {
    static final String INIT_FEATURE = "INIT in a URL";

    private static final Map<String, Open> OPEN = new HashMap<>();
    private static final ProcessEnd PROCESS_END =
            new ProcessEnd(OpenNodes::handOverAll, OpenDatabases::closeAll, OpenNodes::stopAll);

    private static boolean ended;
    private static final String LOCK_TIMED_OUT = "HYT00";
    private static final long MAX_CATALOG_WAIT_NS = 20_000_000_000L;
    /** DDL statements need this memory. */
    private static final long MIN_TRANSACTION_BYTES = 1_000_000;

    static {
        // Netty would leave a listener in the JVM's flight recorder, and so keep the classes of an undeployed
        // application. In the one jar, this property has another name, and does not reach the application's own Netty.
        System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
    }

    /**
     * An open database. Its lock is held while the database is opened or closed. A closed database is removed from the
     * map.
     */
    private static final class Open implements DirectoryGuests {
        private final String key;
        /** The directory of the node that the database uses, or null. */
        private final Path node;
        /** The number of connections, also of guests, and of threads that open one. Guarded by the lock of the map. */
        private int users;
        /** Volatile, so that counters and guests need no lock of the database. */
        private volatile KeySpace keySpace;

        /** The users that have a session. Increases under the lock of the database. */
        private final AtomicInteger sessions = new AtomicInteger();

        private SqlDatabase database;

        /** Of the last opening. They may still be closing. */
        private Parts parts = new Parts();

        /** The one whose settings the database has. */
        private JdbcUrl url;

        /** Whether an Error has stopped the database, and it is not open again yet. */
        private volatile boolean isInterrupted;

        /** Other instances, backups and schedules need the database also while the application opens no connection. */
        private final Repair reopening = new Repair("open a stopped database again", () -> reopen(this));

        /** What the last URL with such settings has said about backups, or null. */
        private RestoreSource source;

        /** Those of a closed key space whose connections may still be open, until the next key space has them; or null. */
        private LockGuards formerGuards;

        private long closeDelaySeconds;
        /** Whether the database closes with its last connection whatever its delay, because the driver was deregistered. */
        private volatile boolean endsUnused;

        /** The thread that opens the database now, or null. */
        private volatile Thread opener;
        /** Increases when the last connection closes, so that only the newest timer closes the database. */
        private long idleCount;

        Open(String key, Path node) {
            this.key = key;
            this.node = node;
        }

        @Override
        public boolean areWelcome() {
            return keySpace != null;
        }

        @Override
        public Runnable enter() {
            synchronized (OPEN) {
                users++;
            }
            // The caller is a thread of the database, and cannot wait for its end.
            AtomicBoolean hasLeft = new AtomicBoolean();
            return new Repair("end the visit of a guest", () -> {
                if (!hasLeft.getAndSet(true)) {
                    released(this);
                }
            })::request;
        }

        private boolean needsReopening() {
            KeySpace running = keySpace;
            return isInterrupted
                    || (running != null && !running.isInMemory() && Mishaps.errorOf(running.failure()) != null);
        }
    }

    private OpenDatabases() {}

    /** @param loginTimeoutSeconds the longest time to wait for a cluster; 0: the default */
    static Connection connect(JdbcUrl url, int loginTimeoutSeconds) throws SQLException {
        String key = key(url);
        Connection connection;
        try (CallerThread caller = CallerThread.enter()) {
            ServiceFiles.check();
            connection = url.kind() == JdbcUrl.Kind.NODE
                    ? connectToNode(key, url)
                    : connectToOthers(key, url, loginTimeoutSeconds);
        } catch (RuntimeException | NoClassDefFoundError e) {
            throw SqlErrors.ofLogin(e);
        }
        ProvidedDatabase provided = ProvidedDatabase.of(key);
        if (provided != null) {
            provided.add(connection);
        }
        String init = url.text(UrlSetting.INIT);
        if (!init.isBlank()) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(init);
                if (!connection.getAutoCommit()) {
                    connection.commit();
                }
            } catch (SQLException e) {
                connection.close();
                throw e;
            }
        }
        return connection;
    }

    /** The login tells whether a user may run SQL in the client. */
    private static Connection connectToOthers(String key, JdbcUrl url, int loginTimeoutSeconds) throws SQLException {
        String place = url.text(UrlSetting.SQL_AT);
        // Without the secret, the login of a network connection determines the user of its sessions.
        String ofUser = url.kind() == JdbcUrl.Kind.CLUSTER && !ConnectionSecurity.isEncrypted(url)
                ? key + ";" + ConnectionSecurity.credentials(url)
                : key;
        if (place.equals("CLIENT") || (place.isEmpty() && !NodeSessions.isOnlyWay(ofUser))) {
            try {
                return connect(key, url, loginTimeoutSeconds, () -> {});
            } catch (KeysRefusedException e) {
                if (!place.isEmpty()) {
                    throw e;
                }
            }
        }
        return NodeSessions.connect(ofUser, url, loginTimeoutSeconds);
    }

    private static Connection connectToNode(String key, JdbcUrl url) throws SQLException {
        OpenNodes.enter(url.path());
        boolean connected = false;
        try {
            Connection connection = connect(key, url, 0, () -> OpenNodes.leave(url.path()));
            connected = true;
            return connection;
        } finally {
            if (!connected) {
                OpenNodes.leave(url.path());
            }
        }
    }

    /**
     * Only connections with the same credentials share the network connections to a cluster that requires a login. The nodes check the first
     * of them, and the database checks for each one that its user and password are still valid. With another address map, the same
     * addresses may be those of another cluster.
     */
    private static String key(JdbcUrl url) {
        String map = url.text(UrlSetting.ADDRESS_MAP);
        String key = map.isEmpty() ? url.plain() : url.plain() + ";" + map;
        if (ConnectionSecurity.isEncrypted(url)) {
            return key + ";" + ConnectionSecurity.credentials(url);
        }
        String secret = url.kind() == JdbcUrl.Kind.CLUSTER ? url.text(UrlSetting.SECRET_FILE) : "";
        return secret.isEmpty() ? key : key + ";" + secret;
    }

    /** @param onClose runs after the connection was closed */
    private static Connection connect(String key, JdbcUrl url, int loginTimeoutSeconds, Runnable onClose)
            throws SQLException {
        Open open;
        synchronized (OPEN) {
            open = OPEN.computeIfAbsent(
                    key, absent -> new Open(key, url.kind() == JdbcUrl.Kind.NODE ? url.path() : null));
            open.users++;
        }
        boolean connected = false;
        boolean hasSession = false;
        try {
            // Outside the lock, so that the timeouts of several threads do not add up.
            if (keySpace(key) instanceof RegionKeySpace shared && !shared.isOfThisProcess()) {
                ClusterKeySpaces.awaitMajority(shared, loginTimeoutSeconds);
            }
            String openingWarning = null;
            SqlSession session;
            KeySpace keySpace;
            synchronized (open) {
                closeIfStopped(open, url);
                session = open.database == null ? null : sessionUnlessReplaced(open, url);
                if (session == null) {
                    if (!open.isInterrupted) {
                        // Other processes rely on a node, so the node and its databases stay open without connections.
                        open.closeDelaySeconds = url.kind() == JdbcUrl.Kind.NODE ? -1 : 0;
                    }
                    openingWarning = open(open, url, loginTimeoutSeconds);
                    session = session(open.database, url, UrlSettings.of(url.settings(), Scope.SESSION));
                } else {
                    openingWarning = followBackups(open, url, session);
                }
                open.sessions.incrementAndGet();
                hasSession = true;
                keySpace = open.keySpace;
                // Only now, because the first login of a new database commits.
                if (open.formerGuards != null && keySpace instanceof RegionKeySpace regions) {
                    regions.client().inherit(open.formerGuards);
                    open.formerGuards = null;
                }
                followCatalog(open);
                // These settings apply only after a successful login.
                if (url.settings().containsKey(UrlSetting.DB_CLOSE_DELAY)) {
                    open.closeDelaySeconds = url.number(UrlSetting.DB_CLOSE_DELAY);
                }
            }
            checkInit(url, keySpace, session);
            String warning = Stream.of(keySpace.warning(), openingWarning)
                    .filter(Objects::nonNull)
                    .collect(Collectors.joining(" "));
            Connection connection = new FlotillaConnection(
                    session,
                    url.plain(),
                    warning.isEmpty() ? null : new SQLWarning(warning, "01000"),
                    () -> requestTimestamp(keySpace),
                    keySpace instanceof RegionKeySpace regions ? regions::health : null,
                    () -> keySpace.isInMemory() && hasOneUser(open),
                    () -> {
                        open.sessions.decrementAndGet();
                        try {
                            released(open);
                        } finally {
                            onClose.run();
                        }
                    });
            connected = true;
            return connection;
        } finally {
            if (!connected) {
                open.sessions.addAndGet(hasSession ? -1 : 0);
                released(open);
            }
        }
    }

    /** The URL that has opened the database may have lacked BACKUPS, as that of a tool for migrations. Returns a warning, or null. */
    private static String followBackups(Open open, JdbcUrl url, SqlSession session) throws SQLException {
        try {
            RestoreSource source = DatabaseRestores.source(url.settings());
            if (source == null || source.equals(open.source)) {
                return null;
            }
            if (url.kind() == JdbcUrl.Kind.NODE) {
                OpenNodes.opened(url);
            }
            String warning = DatabaseRestores.start(url, source, keySpace(open.key), open.database.name());
            open.source = source;
            return warning;
        } catch (SQLException | RuntimeException e) {
            session.close();
            throw e;
        }
    }

    private static void checkInit(JdbcUrl url, KeySpace keySpace, SqlSession session) throws SQLException {
        try {
            if (!url.text(UrlSetting.INIT).isBlank()) {
                ClusterSettings.checkJavaAllowed(keySpace, INIT_FEATURE);
            }
        } catch (SQLException e) {
            session.close();
            throw e;
        }
    }

    /**
     * Closes a database in a directory whose Stores have stopped, so that the next connection opens the directory
     * again. A database in memory stays closed, because it would be empty; it reports why it has stopped. Also
     * closes a database that was dropped or replaced. The caller holds the lock of the database.
     */
    private static void closeIfStopped(Open open, JdbcUrl url) {
        KeySpace keySpace = keySpace(open.key);
        boolean hasStopped = url.kind() != JdbcUrl.Kind.MEMORY && keySpace != null && keySpace.failure() != null;
        if (hasStopped || (open.database != null && open.database.isReplaced())) {
            close(open);
        }
    }

    /** Opens a further session. Closes the database and returns null if the login finds it dropped or replaced, or has ended. */
    private static SqlSession sessionUnlessReplaced(Open open, JdbcUrl url) throws SQLException {
        if (url.kind() == JdbcUrl.Kind.NODE) {
            OpenNodes.check(url);
        } else if (url.flag(UrlSetting.AUTO_SERVER)
                && keySpace(open.key) instanceof RegionKeySpace regions
                && !regions.isSharedDirectory()) {
            throw UrlSettings.error(
                    "This process has opened " + url.path() + " without AUTO_SERVER: give all its URLs the setting.");
        }
        try {
            return sessionWithSettings(open, url);
        } catch (SQLException e) {
            if (!open.database.isReplaced()
                    && (url.kind() == JdbcUrl.Kind.MEMORY || keySpace(open.key).failure() == null)) {
                throw e;
            }
            close(open);
            return null;
        }
    }

    /** Opens a further session in which all settings of the URL hold. The caller holds the lock of the database. */
    private static SqlSession sessionWithSettings(Open open, JdbcUrl url) throws SQLException {
        Map<String, String> ofDatabase = UrlSettings.of(url.settings(), Scope.DATABASE);
        Map<String, String> ofSession = UrlSettings.of(url.settings(), Scope.SESSION);
        // The login comes first, so that a wrong password neither learns nor changes a setting.
        SqlSession session = session(open.database, url, ofSession);
        String conflict = open.database.conflictWith(ofDatabase);
        if (conflict == null) {
            return session;
        }
        session.close();
        if (open.sessions.get() > 0) {
            throw UrlSettings.error("The URL has " + conflict + ". The setting holds for all connections of a process:"
                    + " give all URLs the same value, or close the other connections first.");
        }
        SqlDatabase next = SqlDatabases.open(keySpace(open.key), open.database.name(), ofDatabase);
        open.database.close();
        open.database = next;
        open.url = url;
        next.keepStatistics();
        return session(next, url, ofSession);
    }

    /** Makes sure that the databases are closed when the process ends. Throws if that has happened. */
    static void installShutdownHook() throws SQLException {
        synchronized (OPEN) {
            if (ended) {
                throw new SQLException("The process is shutting down and opens no databases.", "08001");
            }
            PROCESS_END.watch();
        }
    }

    /** Called after a node has stopped. */
    static void nodeStopped() {
        synchronized (OPEN) {
            removeShutdownHookIfUnused();
        }
    }

    /** Removes the shutdown hook if nothing is open. The caller holds the lock of the map. */
    private static void removeShutdownHookIfUnused() {
        if (OPEN.isEmpty() && !OpenNodes.anyRuns()) {
            PROCESS_END.unwatch();
        }
    }

    /**
     * Opens a session. If several processes create a database at the same time, all except the first wait for a lock on
     * the catalog.
     */
    private static SqlSession session(SqlDatabase database, JdbcUrl url, Map<String, String> settings)
            throws SQLException {
        long startNs = System.nanoTime();
        while (true) {
            try {
                if (ConnectionSecurity.isByCertificate(url)) {
                    return database.connectAuthenticated(ConnectionSecurity.user(url), settings);
                }
                return database.connect(
                        url.text(UrlSetting.USER), url.text(UrlSetting.PASSWORD).toCharArray(), settings);
            } catch (SQLException e) {
                if (FailureKind.UNAVAILABLE.sqlState().equals(e.getSQLState())) {
                    throw new SQLException(e.getMessage(), "08001", 90067, e);
                }
                boolean locked = LOCK_TIMED_OUT.equals(e.getSQLState());
                if (!locked || System.nanoTime() - startNs > MAX_CATALOG_WAIT_NS) {
                    throw e;
                }
            }
        }
    }

    /** Requests a timestamp in another transaction. Only a majority of the nodes can give one. */
    private static void requestTimestamp(KeySpace keySpace) {
        KeyTransaction own = keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, 0));
        try {
            own.start();
        } finally {
            own.rollback();
        }
    }

    /** Opens a database again that an Error has stopped, unless a connection has done that, or it was closed. */
    private static void reopen(Open open) throws SQLException {
        if (open.node != null) {
            OpenNodes.enter(open.node);
        }
        try {
            synchronized (open) {
                if (open.needsReopening()) {
                    close(open);
                    if (open.isInterrupted) {
                        open(open, open.url, 0);
                    }
                }
            }
        } finally {
            if (open.node != null) {
                OpenNodes.leave(open.node);
            }
        }
    }

    /** Opens the database. Returns a warning if it may not be the one that the user wants, or null. The caller holds its lock. */
    private static String open(Open open, JdbcUrl url, int loginTimeoutSeconds) throws SQLException {
        installShutdownHook();
        if (!HeapReserve.isAvailable()) {
            throw new SQLException(
                    "The Java heap is full, so the database was not opened: try again, or increase the heap (-Xmx).",
                    "08001",
                    90108);
        }
        open.parts.close();
        open.parts = new Parts();
        open.opener = Thread.currentThread();
        String warning;
        try {
            warning = openParts(open, url, loginTimeoutSeconds);
        } finally {
            open.opener = null;
            if (open.keySpace == null) {
                close(open);
            }
        }
        open.url = url;
        open.reopening.when(open::needsReopening);
        if (open.isInterrupted) {
            open.isInterrupted = false;
            Mishaps.restarted("The database " + url.plain());
        }
        NewDatabases.logStart(url, open.database.name(), open.keySpace);
        return warning;
    }

    private static String openParts(Open open, JdbcUrl url, int loginTimeoutSeconds) throws SQLException {
        final long transactionBytes = transactionBytes(url);
        if (url.kind() == JdbcUrl.Kind.MEMORY || url.kind() == JdbcUrl.Kind.FILE) {
            SqlDatabases.preload();
        } else {
            // Only a node or a client has the long paths of the network, whose compilation takes minutes.
            open.parts.keep(InliningLimit.addSoon());
        }
        KeySpace keySpace =
                open.parts.keep(openKeySpace(url, url.flag(UrlSetting.AUTO_SERVER) ? open : null, loginTimeoutSeconds));
        if (keySpace instanceof RegionKeySpace regions) {
            // The rest of the heap is for everything else in this process.
            long allTransactionsBytes =
                    Math.max(transactionBytes, Runtime.getRuntime().maxMemory() / 2);
            regions.client().memory().limit(transactionBytes, allTransactionsBytes);
            regions.client().memory().spillTo(temporarySpace(url));
            if (url.flag(UrlSetting.SEQUENCE_BLOCKS)) {
                regions.takeSequenceBlocks();
            }
        }
        // A key space in memory has only one database.
        List<String> names = url.kind() == JdbcUrl.Kind.MEMORY ? List.of() : SqlDatabases.names(keySpace);
        String name = name(url, names);
        if (url.kind() == JdbcUrl.Kind.NODE) {
            OpenNodes.checkDefaultName(url, names);
        }
        open.source = DatabaseRestores.source(url.settings());
        if (keySpace.isOfThisProcess() && !names.isEmpty()) {
            StoredBackups.reopen(keySpace);
        }
        String openingWarning = open.source != null
                ? DatabaseRestores.start(url, open.source, keySpace, name)
                : NewDatabases.olderDatabasesWarning(name, names, url.kind() == JdbcUrl.Kind.FILE);
        NewDatabases.applyInitialPassword(url, keySpace, name);
        open.database = SqlDatabases.open(keySpace, name, UrlSettings.of(url.settings(), Scope.DATABASE));
        if (ConnectionSecurity.isEncrypted(url)) {
            NewDatabases.createMainIfMissing(
                    keySpace, name, ConnectionSecurity.user(url), names, main -> session(main, url, Map.of()));
        } else if (NewDatabases.isAnonymousWithCertificates(url) && name.equals(DatabaseUsers.MAIN)) {
            InitialAdministrator.addIfMissing(keySpace, () -> session(open.database, url, Map.of()));
        }
        open.database.keepStatistics();
        // A node follows the schedules itself.
        if (keySpace.isOfThisProcess()) {
            BackupSchedules backups = open.parts.keep(StoredBackups.followSchedules(() -> keySpace));
            open.parts.keep(() -> {
                if (keySpace.failure() == null) {
                    backups.storeChanges(() -> true);
                }
            });
            if (keySpace instanceof RegionKeySpace regions) {
                regions.reportBackupsOf(backups::failingCount);
            }
        } else if (url.kind() == JdbcUrl.Kind.NODE) {
            OpenNodes.opened(url);
        }
        open.parts.keep(EarlyClasses.initializeSoon(url.kind()));
        open.parts.keep(MetricSources.add(MetricSource.PROCESS)::run);
        open.keySpace = keySpace;
        return openingWarning;
    }

    /** @param guests null if this process must be the only one in a directory */
    static KeySpace openKeySpace(JdbcUrl url, DirectoryGuests guests, int loginTimeoutSeconds) throws SQLException {
        return switch (url.kind()) {
            case MEMORY -> {
                ProvidedDatabase provided = ProvidedDatabase.of(key(url));
                yield provided != null
                        ? provided.keySpace()
                        : EmbeddedNodeLoader.find().openMemory(url.name(), nodes(url), regionSplitBytes(url));
            }
            case FILE -> {
                int nodes = url.settings().containsKey(UrlSetting.NODES) ? nodes(url) : 0;
                boolean mustExist = url.flag(UrlSetting.IFEXISTS);
                yield EmbeddedNodeLoader.find()
                        .openFile(url.path(), nodes, regionSplitBytes(url), mustExist, guests, loginTimeoutSeconds);
            }
            case CLUSTER ->
                ClusterKeySpaces.connect(
                        url.advertisedHosts(),
                        ConnectionSecurity.of(url),
                        url.number(UrlSetting.OPERATION_TIMEOUT_MS),
                        loginTimeoutSeconds);
            case NODE -> OpenNodes.connect(url);
        };
    }

    /** Closes a database now, whatever its DB_CLOSE_DELAY is, or with its last connection. */
    static void endUnused(String key) {
        Open open;
        synchronized (OPEN) {
            open = OPEN.get(key);
        }
        if (open != null) {
            endUnused(open);
        }
    }

    private static void endUnused(Open open) {
        open.endsUnused = true;
        if (open.opener == null) {
            synchronized (open) {
                closeIfUnused(open);
            }
        }
    }

    private static long transactionBytes(JdbcUrl url) throws SQLException {
        long bytes = url.number(UrlSetting.MAX_TRANSACTION_BYTES);
        if (bytes != 0 && bytes < MIN_TRANSACTION_BYTES) {
            throw UrlSettings.error("The setting " + UrlSetting.MAX_TRANSACTION_BYTES.key() + " must be "
                    + MIN_TRANSACTION_BYTES + " or more, or 0 for a third of the heap; it is " + bytes + ".");
        }
        return bytes == 0 ? Runtime.getRuntime().maxMemory() / 3 : bytes;
    }

    /** The writes to a database in memory reach the heap with their commit, where no limit could stop them. So they stay there. */
    private static TemporarySpace temporarySpace(JdbcUrl url) throws SQLException {
        long bytes = url.number(UrlSetting.MAX_TEMPORARY_BYTES);
        if (bytes != 0) {
            return new TemporarySpace(bytes, UrlSetting.MAX_TEMPORARY_BYTES.key());
        }
        return url.kind() == JdbcUrl.Kind.MEMORY ? null : TemporarySpace.unlimited();
    }

    private static long regionSplitBytes(JdbcUrl url) throws SQLException {
        long bytes = url.number(UrlSetting.REGION_SPLIT_BYTES);
        if (bytes != 0 && bytes < EmbeddedNodeProvider.MIN_REGION_SPLIT_BYTES) {
            throw UrlSettings.error("The setting " + UrlSetting.REGION_SPLIT_BYTES.key() + " must be "
                    + EmbeddedNodeProvider.MIN_REGION_SPLIT_BYTES + " or more, or 0 for the usual size; it is " + bytes
                    + ".");
        }
        return bytes;
    }

    private static int nodes(JdbcUrl url) throws SQLException {
        long nodes = url.number(UrlSetting.NODES);
        if (nodes < 1 || nodes > EmbeddedNodeProvider.MAX_NODES) {
            throw new SQLException(
                    "NODES must be from 1 to " + EmbeddedNodeProvider.MAX_NODES + ", it is " + nodes + ".", "08001");
        }
        return (int) nodes;
    }

    /**
     * Returns the name of the database. After a directory was renamed, its database keeps the original name. A server
     * may have added other databases.
     */
    static String name(JdbcUrl url, List<String> names) {
        boolean renamed = url.kind() == JdbcUrl.Kind.FILE && !names.isEmpty() && !names.contains(url.name());
        return renamed ? names.get(0) : url.name();
    }

    /**
     * Applies SET DB_CLOSE_DELAY, which is valid until a URL has another value. The databases of a node stay open in
     * any case. The caller holds the lock of the database.
     */
    private static void followCatalog(Open open) {
        Integer seconds = open.database == null || open.node != null ? null : open.database.changedCloseDelay();
        if (seconds != null) {
            open.closeDelaySeconds = seconds;
        }
    }

    private static boolean hasOneUser(Open open) {
        synchronized (OPEN) {
            return open.users == 1;
        }
    }

    /** Called after a connection was closed or could not be opened. */
    private static void released(Open open) {
        synchronized (open) {
            synchronized (OPEN) {
                if (--open.users > 0) {
                    return;
                }
            }
            followCatalog(open);
            long idle = ++open.idleCount;
            if ((open.database == null && !open.isInterrupted) || open.closeDelaySeconds == 0 || open.endsUnused) {
                closeIfUnused(open);
            } else if (open.closeDelaySeconds > 0) {
                Timers.after(TimeUnit.SECONDS.toMillis(open.closeDelaySeconds), () -> {
                    synchronized (open) {
                        if (open.idleCount == idle) {
                            closeIfUnused(open);
                        }
                    }
                });
            }
        }
    }

    /**
     * Closes an unused database and then removes it from the map. In this order a concurrent connection waits for the
     * lock and opens the database again. Otherwise it would find the directory locked. The caller holds the lock of the
     * database.
     */
    private static void closeIfUnused(Open open) {
        synchronized (OPEN) {
            if (open.users > 0) {
                return;
            }
        }
        closeForGood(open);
        synchronized (OPEN) {
            if (open.users == 0) {
                OPEN.remove(open.key, open);
                removeShutdownHookIfUnused();
            }
        }
    }

    private static void closeForGood(Open open) {
        open.reopening.close();
        try {
            close(open);
        } finally {
            open.isInterrupted = false;
        }
    }

    /** If this throws an Error, the next call or the supervisor continues. */
    private static void close(Open open) {
        SqlDatabase database = open.database;
        KeySpace keySpace = open.keySpace;
        open.isInterrupted = open.needsReopening();
        if (open.formerGuards == null && keySpace instanceof RegionKeySpace regions) {
            open.formerGuards = regions.client().guards();
        }
        if (database != null) {
            boolean isOwn = keySpace != null && keySpace.isOfThisProcess();
            open.parts.keep(isOwn ? database::close : () -> DatabaseAccess.closeInTime(List.of(database)));
        }
        open.keySpace = null;
        open.database = null;
        open.parts.close();
    }

    /** Closes the databases of a node before it stops. They have no connections. */
    static void closeAllOn(Path node) {
        List<Open> all;
        synchronized (OPEN) {
            all = OPEN.values().stream().filter(open -> node.equals(open.node)).toList();
        }
        for (Open open : all) {
            synchronized (open) {
                closeIfUnused(open);
            }
        }
    }

    private static void closeAll() {
        List<Open> all;
        synchronized (OPEN) {
            ended = true;
            all = new ArrayList<>(OPEN.values());
        }
        for (Open open : all) {
            Thread opener = open.opener;
            if (opener != null) {
                // It may wait for a cluster.
                opener.interrupt();
            }
            synchronized (open) {
                closeForGood(open);
            }
        }
    }

    /** Closes the databases and nodes that have no connections, and the others with their last one. */
    static void endUnused() {
        List<Open> all;
        synchronized (OPEN) {
            all = List.copyOf(OPEN.values());
        }
        all.forEach(OpenDatabases::endUnused);
        OpenNodes.endUnused();
    }

    /** Returns the key space of an open database for its counters, or null. */
    static KeySpace keySpace(JdbcUrl url) {
        return keySpace(key(url));
    }

    private static KeySpace keySpace(String key) {
        synchronized (OPEN) {
            Open open = OPEN.get(key);
            return open == null ? null : open.keySpace;
        }
    }
}
