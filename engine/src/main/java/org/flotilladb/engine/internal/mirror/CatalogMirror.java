package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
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
import org.flotilladb.engine.internal.sequence.SequenceBlock;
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
 * {@link FlotillaDatabase} opens mirrors. Safe for many threads.
 */
public final class CatalogMirror extends MirrorContext {
    /** The class that H2 calls for each table. Databases store this name, so it must not change. */
    private static final String TABLE_ENGINE = "org.flotilladb.engine.internal.FlotillaTableEngine";

    private static final ConcurrentHashMap<String, CatalogMirror> BY_NAME = new ConcurrentHashMap<>();
    private static final AtomicLong NAMES = new AtomicLong();

    private final FlotillaDatabase owner;
    private final long ordinal = NAMES.incrementAndGet();
    private final String h2Name;
    private final GlobalTemporaryTables temporaries = new GlobalTemporaryTables(this);
    private final CommandListener commands = new CommandListener(
            () -> observer().statementBegins(),
            (session, statement) -> sequences() == null ? null : sequences().nestedTurn(session, statement),
            HistoryTable::install,
            (session, isPart) -> state(session).definitionFailed(isPart));
    private JdbcConnection keeper;
    private SessionLocal keeperSession;
    private SequenceBlocks sequences;
    private MirrorCatalog catalog;
    private DatabaseSettings firstSettings;

    /** Whether the mirror serves one DDL statement, whose thread alone uses this field. */
    private boolean isPrivate;

    private CatalogMirror(FlotillaDatabase owner) {
        super(new MirrorVersion(owner.transactions(), owner.id()), owner.tableResources(), owner.lobs());
        this.owner = owner;
        this.h2Name = "flotilla-" + ordinal + "/" + owner.name();
    }

    /**
     * Builds a mirror of the newest catalog. The first user of a new database becomes its administrator.
     *
     * @param unusedValues the sequence values that older mirrors of this process have not used
     */
    static CatalogMirror open(FlotillaDatabase owner, SessionUser user, Map<Integer, SequenceBlock> unusedValues)
            throws SQLException {
        CatalogMirror mirror = new CatalogMirror(owner);
        mirror.catalogVersion().read();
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
            ViewRights.enforce(mirror.database());
            InvalidViews.nameColumns(mirror.database());
            // H2 has no setting for the storage.
            H2Sessions.setLobStorage(
                    mirror.database(), new MirrorLobs(mirror.database().getLobStorage()));
            mirror.database().setEventListener(mirror.commands);
            owner.guard().install(mirror.database());
            EnumKeys.verify(mirror);
            mirror.textIndexes().verify(reader -> TextEntries.fit(mirror.keeperSession, reader));

            SequenceBlocks sequences = new SequenceBlocks(mirror, owner.sequencesOfUserCode(), owner.orderedValues());
            sequences.loadAll(unusedValues);
            mirror.sequences = sequences;
            return mirror;
        } catch (SQLException | RuntimeException e) {
            mirror.close();
            throw e;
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

    public MirrorCatalog catalog() {
        return catalog;
    }

    void setCatalog(MirrorCatalog loading) {
        catalog = loading;
    }

    @Override
    public List<String> catalogCommits(KeyTransaction transaction) {
        return catalog.commits(transaction);
    }

    public JobRegistry jobs() {
        return owner.jobs();
    }

    /** Returns whether H2 has loaded the catalog, so that sessions of users can use the mirror. */
    boolean complete() {
        return sequences != null;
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
        return EnumKeys.offset(this);
    }

    @Override
    public void publish() {
        owner.publish(this);
    }

    @Override
    public RowSequences rowSequences(Table table) {
        return new ColumnSequences(table, catalogVersion(), this::sequences);
    }

    @Override
    public boolean takeBackValues(Sequence sequence, long from, long to, TakenSequenceValues.Received received) {
        return sequences.takeBack(sequence, from, to, received);
    }

    /** Called when a session of a user was closed or has moved to another mirror. */
    public void left(SessionLocal session) {
        forget(session);
        if (leave() && retired()) {
            close();
        }
    }

    /** Closes a retired mirror without sessions. */
    public void closeIfUnused() {
        if (sessionCount() == 0) {
            close();
        }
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
