package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.h2.CaseFunctions;
import org.flotilladb.engine.internal.h2.CommandListener;
import org.flotilladb.engine.internal.h2.DefinitionModes;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.InvalidViews;
import org.flotilladb.engine.internal.h2.ViewRights;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.lob.MirrorLobs;
import org.flotilladb.engine.internal.result.HistoryTable;
import org.flotilladb.engine.internal.sequence.ColumnSequences;
import org.flotilladb.engine.internal.sequence.SequenceBlocks;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.flotilladb.engine.internal.table.RowSequences;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.flotilladb.engine.internal.table.TextEntries;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.schema.Sequence;
import org.h2.table.Table;
import org.h2.util.Utils;

/**
 * An in-memory database of H2 that shows the catalog at one version. H2 builds it from the rows of its catalog table
 * SYS, which are in the key space ({@link CatalogTable}), and writes each change of the catalog there. When the catalog
 * has a newer version, the mirror is retired: its sessions move to a new mirror at the end of their transactions.
 * A retired mirror can be {@linkplain #renew renewed}, and then counts as a new one. {@link DatabaseMirrors} decides that. Safe for many threads.
 */
public final class CatalogMirror extends MirrorContext {
    /** The class that H2 calls for each table. Databases store this name, so it must not change. */
    private static final String TABLE_ENGINE = "org.flotilladb.engine.internal.FlotillaTableEngine";

    private static final ConcurrentHashMap<String, CatalogMirror> BY_NAME = new ConcurrentHashMap<>();
    private static final AtomicLong NAMES = new AtomicLong();

    private final FlotillaDatabase owner;
    private volatile long ordinal = NAMES.incrementAndGet();
    private final String h2Name;
    private final GlobalTemporaryTables temporaries = new GlobalTemporaryTables(this);
    private final ChangedObjects changedObjects = new ChangedObjects(this);
    private final CommandListener commands = new CommandListener(
            () -> observer().statementBegins(),
            (session, statement) -> sequences() == null ? null : sequences().nestedTurn(session, statement),
            HistoryTable::install,
            changedObjects::statementBegins,
            (session, isPart) -> state(session).definitionFailed(isPart));
    private JdbcConnection keeper;
    private SessionLocal keeperSession;
    private SequenceBlocks sequences;
    private MirrorCatalog catalog;
    private DatabaseSettings firstSettings;

    /** Those of the URL and of the record, with which the mirror was opened. */
    private final Map<String, String> settings;

    /** Not null from the beginning of a renewal until sessions can connect again. */
    private volatile DatabaseSettings.Local settingsBeforeRenewal;

    private volatile boolean isRenewing;

    /** Whether the mirror closes when its last session has left. */
    private volatile boolean isReleased;

    /** Whether the mirror serves one DDL statement. */
    private volatile boolean isPrivate;

    /** One read serves all indexes of a load. Null before the first. */
    private volatile Integer enumKeyOffset;

    private CatalogMirror(FlotillaDatabase owner) {
        super(new MirrorVersion(owner.transactions(), owner.id()), owner.tableResources(), owner.lobs());
        this.owner = owner;
        this.settings = owner.settings();
        this.h2Name = "flotilla-" + ordinal + "/" + owner.name();
    }

    /** Builds a mirror of the newest catalog. The first user of a new database becomes its administrator. */
    static CatalogMirror open(FlotillaDatabase owner, SessionUser user) throws SQLException {
        CatalogMirror mirror = new CatalogMirror(owner);
        mirror.catalogVersion().read(reader -> null);
        owner.checkNotReplaced(mirror.catalogVersion().number());
        BY_NAME.put(mirror.h2Name, mirror);
        try {
            mirror.keeper = mirror.connect(user, Map.of());
            mirror.keeperSession = (SessionLocal) mirror.keeper.getSession();
            mirror.setDatabase(mirror.keeperSession.getDatabase());
            // H2 has applied the settings of the URL.
            DefinitionModes.useOriginal(mirror.database());
            CaseFunctions.allowOverride(
                    mirror.database(),
                    Utils.parseBoolean(owner.settings().get("BUILTIN_ALIAS_OVERRIDE"), false, false));
            mirror.firstSettings = DatabaseSettings.of(mirror.database());
            owner.checkNotReplaced(mirror.catalogVersion().number());
            mirror.finishViews();
            // H2 has no setting for the storage.
            H2Sessions.setLobStorage(
                    mirror.database(), new MirrorLobs(mirror.database().getLobStorage()));
            mirror.database().setEventListener(mirror.commands);
            owner.guard().install(mirror.database());
            EnumKeys.verify(mirror);
            mirror.textIndexes().verify(reader -> TextEntries.fit(mirror.keeperSession, reader));

            SequenceBlocks sequences = new SequenceBlocks(mirror, owner.sequencesOfUserCode(), owner.orderedValues());
            sequences.load(Map.of());
            mirror.changedObjects.clear();
            mirror.sequences = sequences;
            return mirror;
        } catch (SQLException | RuntimeException e) {
            mirror.close();
            throw e;
        }
    }

    private void finishViews() {
        ViewRights.enforce(database());
        InvalidViews.nameColumns(database());
    }

    /** Returns false if {@link #renew} would fail in any case. */
    boolean isRenewable() {
        return catalog.canFollow()
                && (!catalogVersion().isSpoiled() || changedObjects.areAllKnown())
                && !temporaries.areInUse()
                && settings.equals(owner.settings())
                && !CaseFunctions.areMissingIn(database())
                && !closedByH2()
                && !isDryRun();
    }

    /**
     * Replaces the objects that differ from the newest catalog. The gate is closed, and stays so until {@link #open()}.
     *
     * @return false if a new mirror must be loaded
     */
    boolean renew() throws SQLException {
        // The last statements may have changed the answer.
        if (!isRenewable()) {
            return false;
        }
        ordinal = NAMES.incrementAndGet();
        if (settingsBeforeRenewal == null) {
            settingsBeforeRenewal = localSettings();
        }
        settingsBeforeRenewal.undoIn(this);
        enumKeyOffset = null;
        isRenewing = true;
        try {
            MirrorVersion former = catalogVersion();
            MirrorVersion next = new MirrorVersion(transactions(), databaseId());
            CatalogUpdate update = next.read(reader -> {
                // The system session may use the key space from here on.
                show(next);
                return catalog.planUpdate(reader, former);
            });
            owner.checkNotReplaced(next.number());
            if (update == null) {
                return false;
            }
            textIndexes().refresh();
            owner.statistics().load(catalog.tableNumbers(update));
            return catalog.apply(update, () -> {
                finishViews();
                textIndexes().verify(reader -> TextEntries.fit(keeperSession, reader));
                sequences.renew(update.replacedIds());
                changedObjects.clear();
                owner.jobs().lookForWork();
            });
        } finally {
            isRenewing = false;
            forget(database().getSystemSession());
        }
    }

    /** Lets sessions connect after a renewal. */
    void open() {
        if (gate().isClosed()) {
            settingsBeforeRenewal = null;
            openGate();
        }
    }

    /** Returns the mirror that a session of H2 belongs to. */
    public static CatalogMirror of(SessionLocal session) {
        return of(session.getDatabase());
    }

    static CatalogMirror of(Database database) {
        CatalogMirror mirror = BY_NAME.get(plainName(database));
        if (mirror == null) {
            throw new IllegalStateException("database " + database.getName() + " is not a mirror of the catalog");
        }
        mirror.setDatabase(database);
        return mirror;
    }

    private static String plainName(Database database) {
        String name = database.getName();
        int start = name.indexOf("flotilla-");
        return start < 0 ? name : name.substring(start);
    }

    /** Opens a session of H2. */
    public JdbcConnection connect(SessionUser user, Map<String, String> sessionSettings) throws SQLException {
        StringBuilder url = new StringBuilder("jdbc:h2:mem:").append(h2Name);
        url.append(";DEFAULT_TABLE_ENGINE=").append(TABLE_ENGINE);
        // The driver closes databases before the JVM exits.
        url.append(";DB_CLOSE_ON_EXIT=FALSE");
        owner.settings().forEach((key, value) -> {
            // H2 would take the literal mode of a running ALTER TABLE for another one, and replace it.
            boolean isSameMode = complete()
                    && key.equals("MODE")
                    && database().getMode().getName().equalsIgnoreCase(value);
            // A recorded value must not undo a SET.
            if (!isSameMode && !(complete() && owner.isImplied(key))) {
                append(url, key, value);
            }
        });
        sessionSettings.forEach((key, value) -> {
            if (!owner.settings().containsKey(key)) {
                append(url, key, value);
            }
        });
        url.append(AuthenticatedUsers.SETTING).append(";PASSWORD_HASH=TRUE");
        if (complete()) {
            // H2 must not create an empty database in place of a closed one.
            url.append(";IFEXISTS=TRUE");
            AuthenticatedUsers.enable(database());
        }
        return new JdbcConnection(url.toString(), new Properties(), user.account(), user.firstPasswordHash(), false);
    }

    private static void append(StringBuilder url, String key, String value) {
        // H2 reads the character after a backslash literally.
        url.append(';')
                .append(key)
                .append('=')
                .append(value.replace("\\", "\\\\").replace(";", "\\;"));
    }

    /** Returns the present moment, for {@link #isOpenedAfter}. */
    public static long now() {
        return NAMES.get();
    }

    /** If true, the mirror shows all DDL statements that were committed at this moment. */
    public boolean isOpenedAfter(long moment) {
        return ordinal > moment;
    }

    public FlotillaDatabase owner() {
        return owner;
    }

    boolean isPrivate() {
        return isPrivate;
    }

    void setPrivate(boolean servesOneStatement) {
        isPrivate = servesOneStatement;
    }

    /** Returns the settings before any SET. */
    DatabaseSettings firstSettings() {
        return firstSettings;
    }

    DatabaseSettings.Local localSettings() {
        DatabaseSettings.Local before = settingsBeforeRenewal;
        return before != null ? before : DatabaseSettings.Local.of(this);
    }

    ChangedObjects changedObjects() {
        return changedObjects;
    }

    @Override
    public void changes(Table table) {
        changedObjects.add(table.getId());
    }

    @Override
    public boolean isMainColumnRefused(long table) {
        return catalog.isMainColumnRefused(table);
    }

    public MirrorCatalog catalog() {
        return catalog;
    }

    void setCatalog(MirrorCatalog loading) {
        catalog = loading;
    }

    @Override
    public List<String> catalogCommits(KeyTransaction transaction, SchemaChange change) {
        return catalog.commits(transaction, change);
    }

    public JobRegistry jobs() {
        return owner.jobs();
    }

    /** Returns whether H2 has loaded the catalog, so that sessions of users can use the mirror. */
    boolean complete() {
        return sequences != null && !isRenewing;
    }

    /** Returns the sequences, or null before {@link #complete}. */
    public SequenceBlocks sequences() {
        return sequences;
    }

    /** Returns whether H2 has closed its database while sessions use it: after SHUTDOWN, or when the heap was full. */
    public boolean closedByH2() {
        Database known = database();
        return known != null && known.isClosing();
    }

    /** Returns whether H2 has closed its database because the heap was full. */
    public boolean closedByOutOfMemory() {
        return closedByH2() && commands.outOfMemory();
    }

    public GlobalTemporaryTables temporaries() {
        return temporaries;
    }

    @Override
    public SessionLocal keeper() {
        return keeperSession;
    }

    @Override
    public int enumKeyOffset() {
        if (enumKeyOffset == null || complete()) {
            enumKeyOffset = EnumKeys.offset(this);
        }
        return enumKeyOffset;
    }

    @Override
    public void publish() {
        owner.mirrors().publish(this);
    }

    @Override
    public RowSequences rowSequences(Table table) {
        return new ColumnSequences(table, this::sequences);
    }

    @Override
    public boolean takeBackValues(Sequence sequence, long from, long to, TakenSequenceValues.Received received) {
        return sequences.takeBack(sequence, from, to, received);
    }

    /** Called when a session of a user was closed or has moved to another mirror. */
    public void left(SessionLocal session) {
        forget(session);
        if (leave() && retired()) {
            if (isReleased) {
                close();
            } else {
                owner.mirrors().releaseUnwanted();
            }
        }
    }

    /** Frees the objects of a retired mirror, unless a session still needs them. Returns whether it has. */
    boolean tryRelease() {
        if (!tryEnd(0)) {
            return false;
        }
        if (sessionCount() > 0) {
            catalog.clear();
        }
        return release();
    }

    /** Closes a retired mirror as soon as it has no sessions. Returns true. */
    boolean release() {
        isReleased = true;
        if (sessionCount() == 0) {
            close();
        }
        return true;
    }

    void close() {
        if (BY_NAME.get(h2Name) == null) {
            return;
        }
        if (sequences != null && !retired()) {
            sequences.returnAll();
        }
        retire();
        Database closing = database();
        if (closing != null) {
            closing.shutdownImmediately();
        }
        closeConnection(keeper);
        BY_NAME.remove(h2Name);
        abandonSessions();
    }

    /**
     * Closes a connection of H2, also one to a closed database. Until then, H2's {@code CloseWatcher} holds the
     * session, and with it the whole database.
     */
    public static void closeConnection(JdbcConnection connection) {
        if (connection == null) {
            return;
        }
        try {
            connection.close();
        } catch (SQLException e) {
            // H2 has released the session nevertheless.
        }
    }
}
