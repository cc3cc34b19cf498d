package org.flotilladb.engine.internal.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.internal.admin.StalenessFunction;
import org.flotilladb.engine.internal.backup.SessionBackups;
import org.flotilladb.engine.internal.catalog.ConflictBackoff;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.h2.ErrorAdvice;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.h2.SizeAdvice;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.SubqueryResults;
import org.flotilladb.engine.internal.h2.TemporaryTableCopier;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.InsertChecks;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.Staleness;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;
import org.h2.util.Utils;

/**
 * The session of a user. It runs each statement on the newest mirror of the catalog, and runs it again after a conflict
 * if nothing of it was committed. The driver calls it. Used by one thread at a time, except {@link #cancel}.
 */
public final class FlotillaSession implements SqlSession {
    private static final int MAX_ATTEMPTS = 64;
    private static final int MAX_STALE_ATTEMPTS = 20;

    private static final String PUSHDOWN_SETTING = "PUSHDOWN";

    private final FlotillaDatabase database;
    private final String user;
    private final Staleness staleness = new Staleness();
    private final MirrorConnection connection;
    private final StatementRunner runner;
    private final BatchInsertExecutor together = new BatchInsertExecutor(this);
    private final NewestReadExecutor newestReads = new NewestReadExecutor(this);
    /** The last text that {@link #checkFeatures} has allowed, or null. */
    private String allowedSql;

    private volatile boolean closed;
    /** Whether a transaction was open after the last statement. */
    private boolean inTransaction;

    public FlotillaSession(FlotillaDatabase database, String user, String passwordHash, Map<String, String> settings)
            throws SQLException {
        this.database = database;
        this.user = user;
        Map<String, String> h2Settings = new TreeMap<>(settings);
        String age = h2Settings.remove(StalenessFunction.SETTING);
        if (age != null) {
            staleness.allow(StalenessFunction.parseNs(age), System.nanoTime());
        }
        boolean pushesDown = Utils.parseBoolean(h2Settings.remove(PUSHDOWN_SETTING), true, false);
        this.connection = new MirrorConnection(database, user, passwordHash, h2Settings, staleness, pushesDown);
        this.runner = new StatementRunner(connection);
    }

    FlotillaDatabase database() {
        return database;
    }

    /** Returns how old the rows may be that queries of this session read. */
    Staleness staleness() {
        return staleness;
    }

    /** Returns the connection with the current mirror. */
    MirrorConnection mirrorConnection() {
        return connection;
    }

    /** Returns the current session of H2. It changes when the session moves to another mirror. */
    public SessionLocal h2Session() {
        return connection.session();
    }

    JdbcConnection h2Connection() {
        return connection.h2();
    }

    SessionState state() {
        return connection.state();
    }

    CatalogMirror mirror() {
        return connection.mirror();
    }

    /** Returns whether H2 has closed the mirror. All open transactions on it are undone. */
    boolean isClosedByH2() {
        return mirror().closedByH2();
    }

    /** Throws if the session is closed. Connects to another mirror if H2 has closed this one. */
    private void checkOpen() throws SQLException {
        if (closed) {
            throw new SQLException("The connection is closed.", "08003", ErrorCode.OBJECT_CLOSED);
        }
        if (!isClosedByH2()) {
            return;
        }
        boolean lost = inTransaction;
        inTransaction = false;
        runner.transactionEnded();
        connection.reconnect();
        if (lost) {
            throw new SQLException(
                    "The transaction was rolled back because another session has shut down the database: run it again.",
                    "40001",
                    ErrorCode.DEADLOCK_1);
        }
    }

    // ---- statements -------------------------------------------------------------------------------------------------

    @Override
    public <T> T execute(String sql, SqlWork<T> work) throws SQLException {
        boolean explains = ReadExplanations.areAsked(sql);
        if (explains) {
            ReadExplanations.begin();
        }
        SubqueryResults outer = SubqueryResults.enter();
        try {
            T result = run(sql, work);
            // The driver prepares a statement by work that returns it.
            if (!(result instanceof Statement)) {
                audit(sql, "");
            }
            return result;
        } catch (SQLException e) {
            audit(sql, String.valueOf(e.getSQLState()));
            awaitJobAfter(e);
            throw ErrorAdvice.with(SizeAdvice.with(e, sql), h2Session());
        } finally {
            SubqueryResults.resume(outer);
            if (explains) {
                ReadExplanations.end();
            }
        }
    }

    /** Lets a transaction that a job has rejected fail only once. */
    private void awaitJobAfter(SQLException e) {
        KeySpaceException.Kind kind = SqlErrorConverter.kind(e);
        if (kind == KeySpaceException.Kind.STALE_SCHEMA || kind == KeySpaceException.Kind.CONFLICT) {
            SchemaChange.awaitJob(mirror().catalogVersion());
        }
    }

    private void audit(String sql, String sqlState) {
        if (database.keySpace().isProtected() && !closed && runner.traits(sql).defines()) {
            database.keySpace().audit(database.name(), user, sql, sqlState);
        }
    }

    /** Compares by identity: prepared statements pass the same object each time. */
    @SuppressWarnings("StringEquality")
    private void checkFeatures(String sql) throws SQLException {
        if (sql != allowedSql) {
            allowedSql = database.guard().check(sql, h2Session().getDatabase()) ? sql : null;
        }
    }

    private <T> T run(String sql, SqlWork<T> work) throws SQLException {
        checkOpen();
        checkFeatures(sql);
        database.statistics().used();
        SubqueryResults.forget(h2Session().getLocalTempTables());
        if (mirror().temporaries().mayName(sql)) {
            SubqueryResults.forget(TemporaryTableCopier.global(mirror().database()));
        }
        NewestReadExecutor.Done<T> done = newestReads.run(sql, work);
        if (done != null) {
            return done.result();
        }
        if (runner.traits(sql).preparesCommit()) {
            throw SqlErrorConverter.twoPhaseCommit();
        }
        DdlRoute route = runner.traits(sql).defines() ? new DdlRoute(this, database, sql) : null;
        for (int number = 1; ; number++) {
            if (route != null && route.runsAsJob()) {
                return work.run(CompletedStatement.on(h2Connection()));
            }
            Attempt attempt = new Attempt(number, h2Session().getAutoCommit(), state());
            attempt.pass = enterGate(route);
            try {
                enterNewestMirror(attempt, route);
                attempt.begins(state());
                runner.allowPostponedChecks(
                        attempt.state, sql, attempt.single && number == 1, together.ownsTransaction());
                T result = runner.run(sql, work);
                attempt.state.statementEnds(h2Session(), true);
                if (runner.traits(sql).namesStatement()) {
                    connection.namedStatements().ran(sql);
                }
                if (attempt.pass.defines() && isClosedByH2()) {
                    throw SqlErrorConverter.shutDown();
                }
                return result;
            } catch (SQLException e) {
                prepareNextAttempt(e, attempt, route);
            } catch (KeySpaceException e) {
                throw surfaced(SqlErrorConverter.convert(e).getSQLException(), attempt);
            } catch (DbException e) {
                throw surfaced(e.getSQLException(), attempt);
            } catch (OutOfMemoryError e) {
                throw surfaced(DbException.convert(e).getSQLException(), attempt);
            } finally {
                state().checks().forget();
                state().dropPrepared();
                state().pass().passes(null, null);
                inTransaction = isClosedByH2() ? inTransaction : isTransactionOpen();
                if (route != null) {
                    database.publish(mirror());
                }
                attempt.pass.leave();
            }
        }
    }

    /** One attempt to run a statement. */
    private static final class Attempt {
        private final int number;
        /** Whether the transaction ends with the statement. */
        private final boolean single;

        private SessionState state;
        private long commits;
        /** Whether the transaction had no writes before the statement. */
        private boolean alone;
        /** Whether no transaction was open before the statement. */
        private boolean first;

        private DdlGate.Pass pass;

        Attempt(int number, boolean single, SessionState state) {
            this.number = number;
            this.single = single;
            this.state = state;
            this.commits = state.commits();
        }

        /** Called when the session is on the mirror where the statement runs. */
        void begins(SessionState onMirror) {
            state = onMirror;
            commits = state.commits();
            alone = !state.hasWrites();
            first = !state.inTransaction();
        }

        boolean hasCommitted() {
            return state.commits() != commits;
        }
    }

    /**
     * Moves to the newest mirror if no transaction is open. A DDL statement may run there, so the session passes its
     * gate, too.
     */
    private void enterNewestMirror(Attempt attempt, DdlRoute route) throws SQLException {
        CatalogMirror entered = mirror();
        statementBegins();
        while (mirror() != entered) {
            state().dropPrepared();
            attempt.pass.leave();
            attempt.pass = enterGate(route);
            entered = mirror();
            statementBegins();
        }
    }

    /** Returns if the statement can run again after an error. Otherwise throws the error for the user. */
    private void prepareNextAttempt(SQLException e, Attempt attempt, DdlRoute route) throws SQLException {
        SessionState state = attempt.state;
        if (isClosedByH2()) {
            inTransaction = false;
            boolean undone = !attempt.hasCommitted();
            state.abandon();
            if (SqlErrorConverter.isOutOfMemory(e) || (attempt.pass.defines() && mirror().closedByOutOfMemory())) {
                throw SqlErrorConverter.outOfMemory(undone, e);
            }
            // No other statement runs next to a DDL statement. So the DDL statement itself has shut H2 down.
            throw attempt.pass.defines()
                    ? SqlErrorConverter.shutDown()
                    : SqlErrorConverter.closedUnderStatement(undone, e);
        }
        state().statementEnds(h2Session(), false);
        if (route != null && route.statement().continuesAfter(e)) {
            return;
        }
        if (!attempt.single
                && attempt.alone
                && state.inTransaction()
                && SqlErrorConverter.kind(e) == KeySpaceException.Kind.STALE_SCHEMA
                && !h2Session().hasPendingTransaction()
                && (attempt.first || TransactionModes.readsCommitted(h2Session()))) {
            // The transaction has only read, and needs no snapshot. It can begin again with the newer catalog.
            h2Connection().rollback();
        }
        // The statement can run again only if nothing of it was committed or is left in a transaction.
        boolean undone = attempt.alone && !state.inTransaction() && !attempt.hasCommitted();
        if (!undone || !canRunAgain(e, attempt.single, attempt.number)) {
            throw surfaced(e, attempt);
        }
        state.given().takeBack();
        if (SqlErrorConverter.kind(e) == KeySpaceException.Kind.CONFLICT) {
            state.locks().contended();
        }
        ConflictBackoff.pause(attempt.number);
    }

    /**
     * Returns the error for the user. If the heap was exhausted, rolls back the transaction, because H2 may have undone
     * only a part of the statement.
     */
    private SQLException surfaced(SQLException e, Attempt attempt) {
        if (!SqlErrorConverter.isOutOfMemory(e)) {
            return SqlErrorConverter.surfaced(e);
        }
        SQLException surfaced = SqlErrorConverter.outOfMemory(!attempt.hasCommitted(), e);
        try {
            rollback();
        } catch (SQLException | DbException | KeySpaceException failure) {
            surfaced.addSuppressed(failure);
        }
        return surfaced;
    }

    /**
     * Passes the gate of a mirror.
     *
     * @param route selects the mirror for a DDL statement; null for other statements, which run on the current mirror
     */
    DdlGate.Pass enterGate(DdlRoute route) throws SQLException {
        try {
            DdlGate.Pass pass = route != null
                    ? route.enter()
                    : mirror().gate().enter(state().inTransaction(), h2Session()::checkCanceled);
            state().pass().passes(pass, route == null ? null : route.statement());
            return pass;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    /** Takes a timestamp, and moves to the mirror that fits it, unless a transaction is open. */
    private void statementBegins() throws SQLException {
        SessionState state = state();
        state.statementBegins();
        if (state.inTransaction()) {
            return;
        }
        state.prepare(h2Session());
        if (!state.current() && connection.canMove()) {
            state.dropPrepared();
            connection.moveToNewest();
            state = state();
            state.statementBegins();
            state.prepare(h2Session());
        }
    }

    private boolean canRunAgain(SQLException e, boolean single, int attempt) {
        KeySpaceException.Kind kind = SqlErrorConverter.kind(e);
        if (kind == KeySpaceException.Kind.STALE_SCHEMA) {
            return attempt < MAX_STALE_ATTEMPTS;
        }
        if (kind == KeySpaceException.Kind.CONFLICT) {
            return single && attempt < MAX_ATTEMPTS;
        }
        return attempt == 1 && SqlErrorConverter.missesObject(e) && hasNewerCatalog();
    }

    /** Returns whether the catalog has changed and this process has received no newer epoch so far. */
    private boolean hasNewerCatalog() {
        try {
            long epochBefore = database.keySpace().catalogEpoch(true);
            return !database.transactions()
                    .read(reader -> mirror().catalogVersion().isCurrent(reader, epochBefore));
        } catch (KeySpaceException e) {
            return false;
        }
    }

    /**
     * Called when H2 has closed its database under a query without changes, for example because the heap was full.
     *
     * @return what the caller throws
     */
    SQLException closedUnderQuery(SQLException e) {
        inTransaction = false;
        state().abandon();
        return SqlErrorConverter.isOutOfMemory(e)
                ? SqlErrorConverter.outOfMemory(true, e)
                : SqlErrorConverter.closedUnderStatement(true, e);
    }

    /** Called after a query without changes. */
    void queryEnds(DdlGate.Pass pass) {
        state().pass().passes(null, null);
        inTransaction = isClosedByH2() ? inTransaction : isTransactionOpen();
        pass.leave();
    }

    @Override
    public <T> Optional<T> executeTogether(String sql, SqlWork<T> items) throws SQLException {
        checkOpen();
        if (!runner.traits(sql).onlyInserts()) {
            return Optional.empty();
        }
        runner.setChecksScope(InsertChecks.Scope.BATCH);
        try {
            return together.run(sql, items);
        } finally {
            runner.setChecksScope(null);
        }
    }

    @Override
    public DatabaseJobs jobs() {
        return database.jobs().of(user);
    }

    @Override
    public DatabaseBackups backups() {
        return new SessionBackups(this);
    }

    @Override
    public JobInserts jobInserts() {
        return new JobInsertExecutor(this);
    }

    @Override
    public void cancel() {
        connection.cancel();
    }

    @Override
    public Connection connection() throws SQLException {
        checkOpen();
        return h2Connection();
    }

    // ---- transactions -----------------------------------------------------------------------------------------------

    boolean isTransactionOpen() {
        return connection.isTransactionOpen();
    }

    @Override
    public void setAutoCommit(boolean autoCommit) throws SQLException {
        checkOpen();
        if (autoCommit && !h2Session().getAutoCommit()) {
            commit();
        }
        h2Connection().setAutoCommit(autoCommit);
    }

    @Override
    public boolean getAutoCommit() {
        return h2Session().getAutoCommit();
    }

    @Override
    public void setTransactionIsolation(int level) throws SQLException {
        checkOpen();
        if (!h2Session().getAutoCommit()) {
            commit();
        }
        h2Connection().setTransactionIsolation(level);
    }

    @Override
    public int getTransactionIsolation() {
        return h2Session().getIsolationLevel().getJdbc();
    }

    @Override
    public void commit() throws SQLException {
        checkOpen();
        boolean uses = false;
        try {
            if (runner.usesTemporaries()) {
                mirror().temporaries().acquire();
                uses = true;
            }
            connection.commit();
        } catch (SQLException e) {
            awaitJobAfter(e);
            throw SqlErrorConverter.surfaced(e);
        } catch (KeySpaceException e) {
            h2Connection().rollback();
            throw SqlErrorConverter.convert(e).getSQLException();
        } finally {
            runner.transactionEnded();
            inTransaction = false;
            if (uses) {
                mirror().temporaries().release();
            }
        }
    }

    @Override
    public void rollback() throws SQLException {
        runner.transactionEnded();
        inTransaction = false;
        checkOpen();
        h2Connection().rollback();
    }

    /**
     * Begins the transaction if necessary. A savepoint belongs to H2's session, so the session must not move to another
     * mirror.
     */
    @Override
    public Savepoint setSavepoint(String name) throws SQLException {
        checkOpen();
        try {
            if (!h2Session().getAutoCommit()) {
                statementBegins();
                state().transaction(h2Session());
            }
            return name == null ? h2Connection().setSavepoint() : h2Connection().setSavepoint(name);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } finally {
            state().dropPrepared();
        }
    }

    @Override
    public void rollback(Savepoint savepoint) throws SQLException {
        checkOpen();
        h2Connection().rollback(savepoint);
        state().statementEnds(h2Session(), true);
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            connection.close();
        }
    }
}
