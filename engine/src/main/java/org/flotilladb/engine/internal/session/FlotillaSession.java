package org.flotilladb.engine.internal.session;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.Optimization;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.MovableSession;
import org.flotilladb.engine.MovableSession.KeptState;
import org.flotilladb.engine.SessionControl;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.TranslatedText;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.internal.activity.SessionActivity;
import org.flotilladb.engine.internal.activity.SlowStatementLog;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.PreparedPlans;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.mirror.PastDatabases;
import org.flotilladb.engine.internal.mirror.SessionUser;
import org.flotilladb.engine.internal.statement.StatementAnalyzer;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Kind;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.flotilladb.engine.internal.table.QueryOptions;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.internal.translation.Translation;
import org.flotilladb.engine.keyspace.CommitGate;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.Staleness;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;
import org.h2.util.DateTimeUtils;
import org.h2.util.TimeZoneProvider;

/**
 * The session of a user. The driver calls it, and it hands each statement to a {@link StatementLoop}.
 * Used by one thread at a time, except {@link #cancel}.
 */
public final class FlotillaSession implements MovableSession {

    /** The setting that names a moment of the past, in which the session then runs. */
    public static final String AS_OF = "AS_OF";

    /** The present one, also if the session reads the past. */
    private final FlotillaDatabase database;

    /** Null unless the session reads the past. */
    private final PastDatabases.Visit past;

    private final SessionUser login;
    private final String user;
    private final Staleness staleness = new Staleness();
    private final LazyResults lazyResults = new LazyResults();
    private final MirrorConnection connection;
    private final StatementRunner runner;
    private final SessionActivity activity;
    private final Function<SqlSession, DatabaseBackups> backups;
    /** Null after a statement that may have changed it. */
    private KeptState kept;

    private volatile boolean closed;

    /** After an Error, {@link #close} is called again. */
    private boolean isReleased;

    public FlotillaSession(
            FlotillaDatabase database,
            SessionUser user,
            Map<String, String> settings,
            Function<SqlSession, DatabaseBackups> backups)
            throws SQLException {
        this.database = database;
        this.backups = backups;
        this.login = user;
        this.user = user.name();
        Map<String, String> h2Settings = new TreeMap<>(settings);
        String age = h2Settings.remove(StalenessFunction.SETTING);
        if (age != null) {
            staleness.allow(StalenessFunction.parseNs(age), System.nanoTime());
        }
        QueryOptions options = QueryOptions.take(h2Settings);
        this.activity = database.activity().open(user.name(), SlowStatementLog.take(h2Settings), this::cancel);
        PastDatabases.Visit visit = null;
        try {
            visit = visit(h2Settings.remove(AS_OF), h2Settings.get("TIME ZONE"));
            this.connection = visit == null
                    ? new MirrorConnection(database, user, h2Settings, staleness, options, activity, lazyResults)
                    : new MirrorConnection(
                            visit.database(),
                            visit.accountFor(user.name()),
                            h2Settings,
                            staleness,
                            options,
                            activity,
                            lazyResults);
        } catch (SQLException | RuntimeException e) {
            try (PastDatabases.Visit unused = visit) {
                activity.close();
            }
            throw e;
        }
        this.past = visit;
        this.runner = new StatementRunner(connection);
    }

    /** Returns null without a moment. */
    private PastDatabases.Visit visit(String moment, String timeZone) throws SQLException {
        if (moment == null || moment.isEmpty()) {
            return null;
        }
        database.checkAdministrator(login);
        TimeZoneProvider zone = timeZone == null ? DateTimeUtils.getTimeZone() : TimeZoneProvider.ofId(timeZone);
        return database.past()
                .visit(database.moments().timestamp(moment, ZoneId.of(zone.getId()), System.currentTimeMillis()));
    }

    /** Lets names and times mean the same as in the session whose statement has opened this one. */
    public void copySettingsOf(SessionLocal caller) {
        SessionSettings.copy(caller, h2Session(), mirror().sequences());
        h2Session().setLazyQueryExecution(false);
    }

    /** The users of the past have no say: the login must still be that of an administrator. */
    private void checkUser() throws SQLException {
        if (past != null) {
            checkLogin();
        }
        connection.checkUser();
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
        connection.reconnectIfClosed();
    }

    // ---- statements -------------------------------------------------------------------------------------------------

    @Override
    public <T> T execute(String sql, SqlWork<T> work) throws SQLException {
        return run(sql, work, false);
    }

    @Override
    public <T> T prepare(String sql, SqlWork<T> work) throws SQLException {
        return run(sql, work, true);
    }

    @Override
    public <T> T prepareKnown(String sql, SqlWork<T> work) throws SQLException {
        checkOpen();
        checkUser();
        KnownStatements.Known known = sql == null || state().catalogVersion().isRetired()
                ? null
                : connection.statements().find(sql);
        if (known == null || known.isRestricted()) {
            return prepare(sql, work);
        }
        T prepared = new StatementLoop<>(connection, runner, sql, work, true).prepareInPlace(known);
        if (prepared == null) {
            prepared = prepare(sql, work);
            if (connection.statements().find(sql) == known) {
                known.plan().keepCached(h2Session(), known.textOf(sql));
            }
        }
        state().rest(lazyResults);
        return prepared;
    }

    private <T> T run(String sql, SqlWork<T> work, boolean onlyPrepares) throws SQLException {
        StatementLoop<T> loop = new StatementLoop<>(connection, runner, sql, work, onlyPrepares);
        state().wake();
        RunningCommand call = RunningCommand.beginCall();
        long beganNs = System.nanoTime();
        boolean isScript = false;
        boolean isMeasured = false;
        SQLException failure = null;
        try {
            StatementDescription statement = describe(loop, beganNs);
            isScript = !onlyPrepares && runsInParts(statement);
            if (!onlyPrepares && connection.gate() != null && (isScript || statement.mayHaveOtherEffects())) {
                connection.gate().beforeOtherEffects();
            }
            // The statements of a script pass here one by one.
            isMeasured = !onlyPrepares && !isScript && loop.usage() != null;
            if (isMeasured) {
                activity.statementBegins(loop.usage(), beganNs);
            }
            T result = isScript ? runScript(sql, statement, work) : loop.run();
            if (!onlyPrepares) {
                audit(sql, loop.description(), "");
            }
            return result;
        } catch (SQLException e) {
            StatementDescription statement = loop.description() != null ? loop.description() : refused(sql);
            audit(sql, statement, String.valueOf(e.getSQLState()));
            if (isScript) {
                // The statement that has failed has added its advice.
                throw e;
            }
            failure = e;
            awaitJobAfter(e);
            SQLException shown =
                    loop.translation() == null ? e : loop.translation().withText(e, sql);
            throw ContentionAdvice.with(ErrorAdvice.with(SizeAdvice.with(shown, statement), h2Session()), h2Session());
        } catch (KeySpaceException e) {
            failure = SqlErrorConverter.convert(e).getSQLException();
            throw failure;
        } catch (RuntimeException e) {
            if (!database.mirrors().isClosed()) {
                throw e;
            }
            // The end of the process closes a database without waiting for its statements.
            failure = SqlErrorConverter.closedUnderStatement(false, new SQLException(e));
            throw failure;
        } finally {
            kept = loop.description() != null && loop.description().onlyReads() ? kept : null;
            call.end();
            connection.statements().statementEnds();
            if (loop.description() != null && loop.description().has(Trait.EXPLAINS_EXECUTION)) {
                ReadExplanations.end();
            }
            if (isMeasured) {
                activity.statementEnded(sql, call.executed(), failure);
            }
            state().rest(lazyResults);
        }
    }

    private boolean runsInParts(StatementDescription statement) {
        return statement.kind() == Kind.PARTS
                || statement.kind() == Kind.SCRIPT_FILE
                || (statement.kind() == Kind.OTHER
                        && !statement.parts().isEmpty()
                        && !statement.has(Trait.LACKS_COLUMNS)
                        && getAutoCommit());
    }

    /** The audit log also reports DDL that the guard has refused. */
    private StatementDescription refused(String sql) {
        return sql == null || closed || isClosedByH2() || !database.keySpace().isProtected()
                ? StatementDescription.NONE
                : StatementAnalyzer.unparsed(h2Session(), sql);
    }

    private StatementDescription describe(StatementLoop<?> loop, long nowNs) throws SQLException {
        checkOpen();
        checkUser();
        database.statistics().used(nowNs);
        return loop.describe();
    }

    private <T> T runScript(String sql, StatementDescription script, SqlWork<T> work) throws SQLException {
        if (script.has(Trait.PREPARES_COMMIT)) {
            throw SqlErrorConverter.twoPhaseCommit();
        }
        ScriptExecutor executor = new ScriptExecutor(this);
        return script.kind() == Kind.SCRIPT_FILE
                ? executor.runFile(sql, work)
                : executor.runParts(script.parts(), work);
    }

    /** Lets a transaction that a job has rejected fail only once. */
    private void awaitJobAfter(SQLException e) {
        FailureKind kind = SqlErrorConverter.kind(e);
        if (kind == FailureKind.STALE_SCHEMA || kind == FailureKind.CONFLICT) {
            SchemaChange.awaitJob(mirror().catalogVersion());
        }
    }

    private void audit(String sql, StatementDescription statement, String sqlState) {
        if (statement.has(Trait.AUDITED) && database.keySpace().isProtected() && !closed) {
            database.keySpace().audit(database.name(), user, sql, sqlState);
        }
    }

    @Override
    public <T> Optional<T> executeTogether(String sql, int count, SqlWork<T> items) throws SQLException {
        // The present mirror may not know the table yet.
        StatementLoop<T> loop = new StatementLoop<>(connection, runner, sql, h2 -> null, true);
        if (describe(loop, System.nanoTime()).kind() == Kind.INVALID) {
            loop.run();
        }
        if (loop.description().has(Trait.ONLY_INSERTS)) {
            return new BatchExecutor(this, runner).run(sql, count, items);
        }
        if (!loop.description().has(Trait.WRITES_PLAINLY)) {
            return Optional.empty();
        }
        SqlWork<T> withReads = database.keySpace().isOfThisProcess() || Optimization.BATCH_READS.isOff()
                ? items
                : h2 -> state().batchReads().run(() -> items.run(h2));
        return new BatchExecutor(this, runner).run(sql, count, withReads);
    }

    @Override
    public TranslatedText translation(String sql) throws SQLException {
        Translation translation = connection.statements().translationOf(sql);
        if (translation != null && translation.refusal() != null) {
            throw translation.refusal();
        }

        return translation;
    }

    @Override
    public void refreshPlan(Statement h2) throws SQLException {
        try {
            PreparedPlans.refresh(h2Session(), h2, connection.statements().matchesOfLast());
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    @Override
    public long catalogVersion() {
        return state().catalogVersion().number() + 1;
    }

    @Override
    public DatabaseJobs jobs() {
        return mirror().jobs().of(user);
    }

    @Override
    public DatabaseBackups backups() {
        return backups.apply(this);
    }

    @Override
    public JobInserts jobInserts() {
        return new JobInsertExecutor(this);
    }

    @Override
    public void noteResult(Statement h2) throws SQLException {
        ResultSet result = h2.getResultSet();
        activity.noteResult(result);
        lazyResults.note(result);
        connection.earlier().note(result);
    }

    @Override
    public void supervise(SessionControl control) {
        activity.supervise(control);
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

    @Override
    public void checkLogin() throws SQLException {
        if (past == null) {
            connection.checkLogin();
            return;
        }
        try {
            database.checkAdministrator(login);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    // ---- sessions of a node -----------------------------------------------------------------------------------------

    @Override
    public void useGate(CommitGate gate) {
        connection.useGate(gate);
    }

    @Override
    public boolean inTransaction() {
        SessionLocal h2 = h2Session();
        return isClosedByH2()
                ? connection.hadTransaction()
                : connection.isTransactionOpen()
                        || (!h2.getAutoCommit()
                                && (TransactionModes.hasSavepoints(h2) || H2Sessions.endsWithTransaction(h2)));
    }

    @Override
    public KeptState keptState() {
        if (kept == null) {
            kept = SessionSettings.keep(h2Session(), staleness, connection.namedStatements());
        }
        return kept;
    }

    @Override
    public void restore(KeptState state) throws SQLException {
        for (String prepare : SessionSettings.restore(state, h2Session(), staleness, mirror().sequences())) {
            try {
                // Like any text of the user, it passes the guard.
                execute(prepare, h2 -> {
                    try (Statement statement = h2.createStatement()) {
                        return statement.execute(prepare);
                    }
                });
            } catch (SQLException e) {
                // As on another mirror, a statement that no longer fits the catalog is dropped.
                if (SqlSession.endsTransaction(e)) {
                    throw e;
                }
            }
        }
    }

    @Override
    public byte[] login() {
        return login.toBytes(database.id());
    }

    @Override
    public long database() {
        return database.id();
    }

    @Override
    public void abandon() {
        activity.abandon();
    }

    @Override
    public void throttle(int pauseMs) {
        h2Session().setThrottle(pauseMs);
    }

    // ---- transactions -----------------------------------------------------------------------------------------------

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
        state().wake();
        boolean isMeasured = state().hasWrites();
        SQLException failure = null;
        if (isMeasured) {
            activity.commitBegins();
        }
        try {
            connection.commit();
        } catch (SQLException e) {
            failure = e;
            awaitJobAfter(e);
            throw ContentionAdvice.with(e, h2Session());
        } finally {
            if (isMeasured) {
                activity.statementEnded(null, null, failure);
            }
        }
    }

    @Override
    public void rollback() throws SQLException {
        connection.transactionEnded();
        checkOpen();
        connection.rollback();
    }

    /**
     * Begins the transaction if necessary. A savepoint belongs to H2's session, so the session must not move to another
     * mirror.
     */
    @Override
    public Savepoint setSavepoint(String name) throws SQLException {
        checkOpen();
        try {
            SqlWork<Savepoint> work = h2 -> name == null ? h2.setSavepoint() : h2.setSavepoint(name);
            return getAutoCommit()
                    ? work.run(h2Connection())
                    : new StatementLoop<>(connection, runner, null, work, false).inTransaction();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } finally {
            state().rest(lazyResults);
        }
    }

    @Override
    public void rollback(Savepoint savepoint) throws SQLException {
        checkOpen();
        H2Sessions.rollback(h2Connection(), savepoint);
        state().statementEnds(h2Session(), true);
        state().rest(lazyResults);
    }

    @Override
    public void close() {
        closed = true;
        if (!isReleased) {
            try (past) {
                connection.close();
            } finally {
                activity.close();
            }
            isReleased = true;
        }
    }
}
