package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.activity.SessionActivity;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.h2.CaseFunctions;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.TemporaryTableCopier;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.DatabaseMirrors.Visit;
import org.flotilladb.engine.internal.mirror.DatabaseSettings;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.mirror.SessionUser;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.QueryOptions;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.keyspace.CommitGate;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.Staleness;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;
import org.h2.table.Table;

/**
 * The connection of one user's session with a mirror. The session moves to a newer mirror between its transactions, and
 * takes its settings, prepared statements and temporary tables along. Used by the thread of the session, except {@link
 * #cancel}.
 */
final class MirrorConnection {
    private final FlotillaDatabase database;
    private final SessionUser user;
    private final Map<String, String> settings;
    private final NamedStatements namedStatements = new NamedStatements();
    private final Staleness staleness;
    private final QueryOptions options;
    private final SessionActivity activity;
    /** Null unless a node runs the session for a client. */
    private CommitGate gate;

    private final LazyResults lazyResults;

    private CatalogMirror mirror;
    /** That of the version for which the session has connected. It closes before the mirror is renewed. */
    private DdlGate mirrorGate;

    private volatile JdbcConnection h2;
    private SessionLocal session;
    /** Kept here, because each statement asks for it a dozen times. */
    private SessionState state;

    private KnownStatements statements;
    /** Whether a transaction was open after the last statement. H2 does not tell after it has closed the mirror. */
    private boolean inTransaction;
    /** Whether the current transaction has used a global temporary table. */
    private boolean usesTemporaries;

    /** After an Error, {@link #close} is called again. */
    private boolean hasLeft;

    private final EarlierConnections earlier = new EarlierConnections();

    /** Connects to the shared mirror. */
    MirrorConnection(
            FlotillaDatabase database,
            SessionUser user,
            Map<String, String> settings,
            Staleness staleness,
            QueryOptions options,
            SessionActivity activity,
            LazyResults lazyResults)
            throws SQLException {
        this.database = database;
        this.user = user;
        this.settings = settings;
        this.staleness = staleness;
        this.options = options;
        this.activity = activity;
        this.lazyResults = lazyResults;
        try (Visit newest = database.mirrors().visit(user, true)) {
            enter(newest.mirror(), newest.mirror().connect(user, settings));
        } catch (SQLException e) {
            throw SqlErrorConverter.surfaced(e);
        }
    }

    private void enter(CatalogMirror newest, JdbcConnection connection) {
        mirror = newest;
        mirrorGate = newest.gate();
        mirror.entered();
        h2 = connection;
        session = (SessionLocal) connection.getSession();
        statements = new KnownStatements(connection, database.guard(), activity);
        state = mirror.state(session);
        state.observeWith(activity);
        state.watchResults(lazyResults);
        state.takeStaleness(staleness);
        state.useGate(gate);
        mirror.setOptions(session, options);
    }

    void useGate(CommitGate next) {
        gate = next;
        state.useGate(next);
    }

    SessionActivity activity() {
        return activity;
    }

    CommitGate gate() {
        return gate;
    }

    CatalogMirror mirror() {
        return mirror;
    }

    DdlGate mirrorGate() {
        return mirrorGate;
    }

    /** Returns whether the mirror is still what the session has connected to. */
    boolean isOn(CatalogMirror other) {
        return other == mirror && other.catalogVersion() == state.catalogVersion();
    }

    JdbcConnection h2() {
        return h2;
    }

    SessionLocal session() {
        return session;
    }

    SessionState state() {
        return state;
    }

    KnownStatements statements() {
        return statements;
    }

    EarlierConnections earlier() {
        return earlier;
    }

    NamedStatements namedStatements() {
        return namedStatements;
    }

    /** Returns whether the session was opened with a setting, in the URL or by the driver. */
    boolean hasSetting(String name) {
        return settings.containsKey(name);
    }

    boolean isTransactionOpen() {
        return state.inTransaction() || session.hasPendingTransaction();
    }

    /** Whether a transaction was open after the last statement. */
    boolean hadTransaction() {
        return inTransaction;
    }

    boolean usesTemporaries() {
        return usesTemporaries;
    }

    void setUsesTemporaries(boolean uses) {
        usesTemporaries = uses;
    }

    /**
     * Takes a timestamp unless a transaction is open, and returns whether the session must move to fit it. A mirror that was opened during
     * the statement is new enough. Otherwise the statement would wait as long as another process runs DDL statements.
     *
     * @param began {@link CatalogMirror#now} at the start of the statement
     */
    boolean statementBegins(long began) {
        state.statementBegins();
        if (state.inTransaction()) {
            return false;
        }
        state.prepare(session);
        return !state.current()
                && (!mirror.isOpenedAfter(began) || state.catalogVersion().isSpoiled())
                && canMove();
    }

    /** Returns whether a statement means the same on this mirror as on one that fits its timestamp. */
    boolean isUnaffected(StatementDescription statement) {
        // A new table could hide one of the search path, or a temporary one.
        return session.getSchemaSearchPath() == null
                && statement.tables().stream().allMatch(KeySpaceTable.class::isInstance)
                && state.areUnaffected(statement.tables().stream()
                        .map(table -> ((KeySpaceTable) table).physicalId())
                        .toList());
    }

    /**
     * Returns whether an open transaction keeps the session on its mirror. One that has only read under READ COMMITTED does not: the
     * application cannot notice that it begins again, unless it has savepoints or lazy results.
     */
    boolean keepsMirror() {
        return state.inTransaction()
                && (state.hasWrites()
                        || !TransactionModes.readsCommitted(session)
                        || session.hasPendingTransaction()
                        || session.isLazyQueryExecution()
                        || TransactionModes.hasSavepoints(session));
    }

    void statementEnded() {
        inTransaction = mirror.closedByH2() ? inTransaction : isTransactionOpen();
        activity.setInTransaction(inTransaction);
        state.setPinsMirror(inTransaction && !isTransactionMovable());
    }

    void transactionEnded() {
        inTransaction = false;
        usesTemporaries = false;
        activity.setInTransaction(false);
        state.setPinsMirror(false);
    }

    /** Commits the transaction of the user. */
    void commit() throws SQLException {
        try {
            commitStatement();
        } catch (SQLException e) {
            throw SqlErrorConverter.surfaced(e);
        } catch (KeySpaceException e) {
            h2.rollback();
            throw SqlErrorConverter.convert(e).getSQLException();
        } finally {
            transactionEnded();
        }
    }

    /** The key space commits first: if it rejects the transaction, H2 can still undo the changes of temporary tables. */
    void commitStatement() throws SQLException {
        long commits = state.commits();
        try {
            state.commitBeforeH2(session);
            h2.commit();
        } catch (DbException e) {
            throw e.getSQLException();
        } catch (SQLException e) {
            throw mirror.closedByH2() ? SqlErrorConverter.closedUnderStatement(state.commits() == commits, e) : e;
        }
    }

    void rollback() throws SQLException {
        transactionEnded();
        reconnectIfClosed();
        h2.rollback();
    }

    /** Rolls back a transaction that the application continues. H2 would switch autocommit on again after BEGIN. */
    void beginAgain() throws SQLException {
        boolean hasBegin = H2Sessions.endsWithTransaction(session);
        h2.rollback();
        if (hasBegin) {
            session.begin();
        }
    }

    // ---- moving to another mirror -----------------------------------------------------------------------------------

    /** Connects to another mirror if H2 has closed this one. Throws if a transaction was lost. */
    void reconnectIfClosed() throws SQLException {
        if (!mirror.closedByH2()) {
            return;
        }
        boolean lost = inTransaction;
        transactionEnded();
        state.abandon();
        mirror.retire();
        CatalogMirror oldMirror = mirror;
        JdbcConnection old = h2;
        SessionLocal oldSession = session;
        try (Visit newest = database.mirrors().visit(user, true)) {
            database.checkNotDropped(user);
            enter(newest.mirror(), newest.mirror().connect(user, settings));
            copySession(oldSession, session, mirror);
        }
        leave(oldMirror, old, oldSession);
        if (lost) {
            throw new SQLException(
                    "The transaction was rolled back because another session has shut down the database: run it again.",
                    "40001",
                    ErrorCode.DEADLOCK_1);
        }
    }

    /** DROP USER on this mirror leaves the sessions of the user there, with an object that H2 can no longer use. */
    void checkUser() throws SQLException {
        if (!session.getUser().isValid()) {
            database.checkNotDropped(user);
            if (!isTransactionOpen() && canMove()) {
                // The statement has failed, which has retired the mirror.
                moveToShared(true);
            }
        }
    }

    void checkLogin() throws SQLException {
        database.checkLogin(user);
    }

    private void copySession(SessionLocal from, SessionLocal to, CatalogMirror newest) throws SQLException {
        SessionSettings.copy(from, to, newest.sequences());
        namedStatements.prepareAgain(to);
    }

    /** Returns whether no transaction of H2 is open, and all temporary tables can move. */
    boolean canMove() {
        return !session.hasPendingTransaction() && TemporaryTableCopier.canCopy(session.getLocalTempTables());
    }

    private boolean isTransactionMovable() {
        return !usesTemporaries && state.isMovable(session);
    }

    /** Returns whether a DDL statement has spoiled the mirror of an open transaction that can leave it. */
    boolean hasSpoiledTransaction() {
        if (CaseFunctions.areMissingIn(session.getDatabase())) {
            // The application has changed its default locale.
            state.catalogVersion().spoil(List.of());
        }
        return state.catalogVersion().isSpoiled()
                && !mirror.closedByH2()
                && keepsMirror()
                && isTransactionMovable()
                && TemporaryTableCopier.canCopy(session.getLocalTempTables());
    }

    /** Moves the session and its transaction if the gate of its mirror has closed. */
    void leaveEndedMirror() throws SQLException {
        if (!mirrorGate.isClosed()) {
            return;
        }
        reconnectIfClosed();
        if (!keepsMirror()) {
            state.startOver(session);
            moveToShared(true);
        } else if (!moveTransaction()) {
            rollback();
            throw new KeySpaceException(
                    FailureKind.STALE_SCHEMA, "the catalog has changed too often since this transaction began");
        }
    }

    /** Moves the open transaction to the shared mirror. Returns false if it has to stay. */
    boolean moveTransaction() throws SQLException {
        try (Visit newest = database.mirrors().visit(user, true)) {
            return moveTransactionTo(newest.mirror());
        }
    }

    private boolean moveTransactionTo(CatalogMirror newest) throws SQLException {
        checkSameUser(newest);
        JdbcConnection next = connect(newest);
        SessionLocal nextSession = (SessionLocal) next.getSession();
        boolean hasMoved = false;
        try {
            if (copyTemporaryTables(session, nextSession)) {
                copySession(session, nextSession, newest);
                H2Sessions.continueTransaction(h2, next);
                hasMoved = newest.state(nextSession).takeOver(state, session, nextSession);
            }
        } finally {
            if (!hasMoved) {
                discard(newest, next);
            }
        }
        if (hasMoved) {
            switchTo(newest, next);
        }
        return hasMoved;
    }

    /** Moves to a mirror of this version of the catalog. The caller has locked the catalog. */
    void moveToVersion(long version) throws SQLException {
        if (state.catalogVersion().isRetired() || state.catalogVersion().number() != version) {
            database.mirrors().expect(version);
            moveToShared(true);
        }
    }

    /**
     * Moves to the shared mirror, outside of a transaction and without a pass of the gate. Returns whether the session has moved.
     *
     * @param waits false to stay while the whole catalog loads
     */
    boolean moveToShared(boolean waits) throws SQLException {
        SessionLocal before = session;
        state.dropPrepared();
        try (Visit newest = database.mirrors().visit(user, waits)) {
            if (newest != null) {
                moveTo(newest.mirror());
            }
        }
        return session != before;
    }

    /** Moves to a new mirror that no other session uses. */
    void moveToPrivateMirror() throws SQLException {
        CatalogMirror own = database.mirrors().openPrivate(user);
        try {
            moveTo(own);
        } finally {
            if (!isOn(own)) {
                database.mirrors().publish(own);
            }
        }
    }

    /** A renewal replaces the object of a dropped user, also if another one has the name now. */
    private void checkSameUser(CatalogMirror newest) throws SQLException {
        if (!session.getUser().isValid()
                || newest.database().findUser(session.getUser().getName()) != session.getUser()) {
            database.checkNotDropped(user);
        }
    }

    /** Moves to another mirror. An administrator stays if its temporary tables do not fit its catalog. */
    private void moveTo(CatalogMirror newest) throws SQLException {
        if (isOn(newest)) {
            return;
        }
        checkSameUser(newest);
        JdbcConnection next = connect(newest);
        boolean fits = copyTemporaryTables(session, (SessionLocal) next.getSession());
        if (!fits) {
            boolean isAdmin = ((SessionLocal) next.getSession()).getUser().isAdmin();
            discard(newest, next);
            if (isAdmin) {
                // The session stays on the old mirror, where it can read and drop its temporary tables.
                return;
            }
            // On the old mirror, the user would keep its rights after a REVOKE.
            next = connect(newest);
        }
        SessionLocal oldSession = session;
        switchTo(newest, next);
        copySession(oldSession, session, mirror);
        if (!fits) {
            throw new SQLException(
                    "The temporary tables of this session were dropped, because they need an object or a right that no longer"
                            + " exists: create them again.",
                    "55000");
        }
    }

    private JdbcConnection connect(CatalogMirror other) throws SQLException {
        // H2 applies the settings of the URL to the whole database. Other sessions may have changed them with SET.
        DatabaseSettings current = DatabaseSettings.of(other.database());
        JdbcConnection next = other.connect(user, settings);
        current.applyTo(other.database());
        return next;
    }

    private static void discard(CatalogMirror other, JdbcConnection unused) {
        SessionLocal unusedSession = (SessionLocal) unused.getSession();
        CatalogMirror.closeConnection(unused);
        other.forget(unusedSession);
    }

    private void switchTo(CatalogMirror newest, JdbcConnection next) {
        JdbcConnection old = h2;
        SessionLocal oldSession = session;
        CatalogMirror oldMirror = mirror;
        // Later calls of the old session come from H2, when it closes the session.
        state.pass().passes(null, null);
        enter(newest, next);
        earlier.add(() -> leave(oldMirror, old, oldSession));
    }

    private static boolean copyTemporaryTables(SessionLocal from, SessionLocal to) {
        List<Table> tables = from.getLocalTempTables();
        if (tables.isEmpty()) {
            return true;
        }
        try {
            TemporaryTableCopier.copy(tables, from, to);
            return true;
        } catch (DbException | KeySpaceException e) {
            return false;
        }
    }

    private static void leave(CatalogMirror mirror, JdbcConnection connection, SessionLocal session) {
        CatalogMirror.closeConnection(connection);
        mirror.left(session);
    }

    /** Cancels the current statement. Can be called by any thread. */
    void cancel() {
        SessionLocal current = session;
        if (current != null) {
            current.cancel();
        }
    }

    void close() {
        try {
            if (!hasLeft) {
                CatalogMirror.closeConnection(h2);
                hasLeft = true;
                mirror.left(session);
            }
        } finally {
            // A closed mirror has forgotten the session.
            state.abandon();
        }
        earlier.close();
    }
}
