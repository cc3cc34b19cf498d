package org.flotilladb.engine.internal.table;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.catalog.DdlObserver;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.TableNumbers;
import org.flotilladb.engine.internal.catalog.TableResources;
import org.flotilladb.engine.internal.h2.SavepointPositions;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.flotilladb.engine.keyspace.KeySpace;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.table.Table;

/**
 * What the tables and sessions of one mirror share: the H2 database, the version of the catalog, the gate for DDL
 * statements, and the state of each session. The abstract methods connect them with the packages above. Safe for many
 * threads.
 */
public abstract class MirrorContext implements SessionMirror {
    private volatile MirrorVersion catalogVersion;
    private final TableResources tableResources;
    private final LobStorage lobs;
    private final ConcurrentHashMap<SessionLocal, SessionState> states = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<SessionLocal, QueryOptions> options = new ConcurrentHashMap<>();
    private final AtomicLong markIds = new AtomicLong();
    /** The marks of closed sessions. H2 keeps an entry for each of their ids, so new sessions use them again. */
    private final ConcurrentLinkedQueue<SavepointPositions> unusedMarks = new ConcurrentLinkedQueue<>();

    private final AtomicInteger userSessions = new AtomicInteger();
    private volatile DdlGate gate = new DdlGate();
    private final TextIndexes textIndexes;
    private volatile Database database;
    private volatile TransactionEndHook anchor;
    private volatile Supplier<SessionLocal> definer = () -> null;
    private volatile UserCode userCode;
    private volatile DdlObserver observer = DdlObserver.NONE;

    /** Whether the catalog has code of users at a version. */
    private record UserCode(long version, boolean exists) {}

    public MirrorContext(MirrorVersion catalogVersion, TableResources tableResources, LobStorage lobs) {
        this.catalogVersion = catalogVersion;
        this.tableResources = tableResources;
        this.lobs = lobs;
        this.textIndexes = new TextIndexes(catalogVersion);
    }

    // ---- implemented by the mirror ----------------------------------------------------------------------------------

    /** Returns a session of H2 that belongs to the mirror and to no user. */
    public abstract SessionLocal keeper();

    /** Creates the connection of a table with the sequences of its columns. */
    public abstract RowSequences rowSequences(Table table);

    /** Returns what the keys of an index add to the number that an ENUM value has in this process. */
    public abstract int enumKeyOffset();

    /** Returns whether the primary key of a table that is loading has an index of its own, although it could be the row number. */
    public abstract boolean isMainColumnRefused(long table);

    /** Called before H2 changes a table in a DDL statement. */
    public abstract void changes(Table table);

    // ---- the catalog ------------------------------------------------------------------------------------------------

    public MirrorVersion catalogVersion() {
        return catalogVersion;
    }

    public long version() {
        return catalogVersion.number();
    }

    public boolean retired() {
        return catalogVersion.isRetired() || gate.isClosed();
    }

    public void retire() {
        catalogVersion.retire();
    }

    /** Closes the gate of a retired mirror if all its sessions can do without its objects. Returns whether it is closed. */
    public boolean tryEnd(long waitMs) {
        return gate.tryClose(
                waitMs,
                () -> states.entrySet().stream()
                        .noneMatch(each -> each.getValue().needsObjects(each.getKey())));
    }

    /** Called while the gate is closed. The sessions of users keep the version for which they have connected. */
    protected void show(MirrorVersion next) {
        catalogVersion = next;
        userCode = null;
        forget(database.getSystemSession());
        forget(keeper());
    }

    protected void openGate() {
        gate = new DdlGate();
    }

    public KeySpace keySpace() {
        return catalogVersion.keySpace();
    }

    public long databaseId() {
        return catalogVersion.databaseId();
    }

    public AutonomousTransactions transactions() {
        return catalogVersion.transactions();
    }

    TableResources tableResources() {
        return tableResources;
    }

    /** Returns the storage of the LOBs that are too large for their rows. */
    LobStorage lobs() {
        return lobs;
    }

    public Database database() {
        return database;
    }

    public void setDatabase(Database h2) {
        database = h2;
    }

    /** @param holder returns the session that has locked the catalog table exclusively, or null */
    public void setDefiner(Supplier<SessionLocal> holder) {
        definer = holder;
    }

    /** Returns the session that changes the catalog of this mirror now, or null. */
    SessionLocal definer() {
        return definer.get();
    }

    protected DdlObserver observer() {
        return observer;
    }

    /** Returns whether the mirror belongs to a dry run, which has no other transactions. */
    public boolean isDryRun() {
        return observer != DdlObserver.NONE;
    }

    public void setObserver(DdlObserver next) {
        observer = next;
    }

    /** Returns the indexes whose keys depend on the order of texts. */
    public TextIndexes textIndexes() {
        return textIndexes;
    }

    /** Returns whether users have created anything that runs statements of its own. */
    public boolean hasUserCode() {
        UserCode known = userCode;
        if (known == null || known.version != version()) {
            known = new UserCode(
                    version(),
                    database.getAllSchemas().stream()
                            .anyMatch(schema ->
                                    !schema.getAllFunctionsAndAggregates().isEmpty()
                                            || !schema.getAllTriggers().isEmpty()));
            userCode = known;
        }
        return known.exists;
    }

    // ---- sessions ---------------------------------------------------------------------------------------------------

    /** Separates DDL statements from other statements. */
    public DdlGate gate() {
        return gate;
    }

    @Override
    public Table anchor() {
        TransactionEndHook known = anchor;
        if (known == null) {
            synchronized (this) {
                known = anchor;
                if (known == null) {
                    known = new TransactionEndHook(
                            database.getMainSchema(), session -> state(session).transactionEnds(session));
                    anchor = known;
                }
            }
        }
        return known;
    }

    public SessionState state(SessionLocal session) {
        SessionState state = states.get(session);
        return state != null
                ? state
                : states.computeIfAbsent(
                        session,
                        s -> new SessionState(this, catalogVersion, marks(), new TableNumbers(tableResources)));
    }

    public void setOptions(SessionLocal session, QueryOptions chosen) {
        if (!chosen.equals(QueryOptions.DEFAULT)) {
            options.put(session, chosen);
        }
    }

    QueryOptions options(SessionLocal session) {
        return options.getOrDefault(session, QueryOptions.DEFAULT);
    }

    boolean pushesDown(SessionLocal session) {
        return options(session).pushesDown();
    }

    private SavepointPositions marks() {
        SavepointPositions unused = unusedMarks.poll();
        return unused == null ? new SavepointPositions(markIds.incrementAndGet()) : unused;
    }

    /** Returns whether an open transaction could not leave this mirror if a DDL statement spoiled it. */
    public boolean isPinned() {
        return states.values().stream().anyMatch(SessionState::pinsMirror);
    }

    /** Returns how many sessions of users are on this mirror. */
    public int sessionCount() {
        return userSessions.get();
    }

    /** Called when a session of a user moves to this mirror. */
    public void entered() {
        userSessions.incrementAndGet();
    }

    /**
     * Called when a session of a user has left this mirror.
     *
     * @return whether it was the last one
     */
    public boolean leave() {
        return userSessions.decrementAndGet() == 0;
    }

    /** Removes the state of a session of H2 that was closed. */
    public void forget(SessionLocal session) {
        options.remove(session);
        SessionState state = states.remove(session);
        if (state != null) {
            // H2 drops the temporary tables of a session after the end of its last transaction.
            state.abandon();
            state.locks().releaseTables(session);
            unusedMarks.add(state.marks());
        }
    }

    /** Rolls back the transactions of all sessions. */
    public void abandonSessions() {
        states.forEach((session, state) -> {
            state.abandonUnnoticed();
            state.locks().releaseTables(session);
        });
        states.clear();
    }
}
