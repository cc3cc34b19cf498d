package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.internal.activity.StatementUsage;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.plan.DataErrors;
import org.flotilladb.engine.internal.sequence.EarlyValues;
import org.flotilladb.engine.internal.session.KnownStatements.Known;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Kind;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.internal.translation.Translation;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/**
 * The attempts to run one statement: on the newest versions, at a timestamp, on another mirror or as a job. A statement runs again only if
 * nothing of it was committed or is left in a transaction. Used once, by the thread of the session.
 */
final class StatementLoop<T> {
    private static final int MAX_ATTEMPTS = 64;
    private static final int MAX_STALE_ATTEMPTS = 20;

    /** Then the conflicts are on rows that each attempt meets for the first time. */
    private static final int CONFLICTS_BEFORE_TRANSACTION = 3;

    /** Each attempt of a statement that cannot lock all its rows may take minutes. */
    private static final int MAX_LARGE_REPEATS = 2;

    private final FlotillaDatabase database;
    private final MirrorConnection connection;
    private final StatementRunner runner;
    private final String sql;
    private final SqlWork<T> work;
    /** Whether the work only prepares the statement, and so needs nothing but the newest catalog. */
    private final boolean onlyPrepares;

    private StatementDescription description;
    private StatementUsage usage;
    /** Null if H2 runs the text as it is. */
    private Translation translation;
    /** Whether the translation has steps, and is that of the newest catalog. */
    private boolean needsJob;
    /** Null unless the statement may change the catalog. */
    private DdlRoute route;

    /** Whether the statement belongs to a transaction that cannot move to a newer mirror. */
    private boolean keepsMirror;

    private int failures;

    /** The conflicts of attempts that had too many keys to lock them first. */
    private int largeConflicts;

    /** Null before the first conflict. */
    private ContendedKeys contended;

    /** Whether a shortcut has failed. */
    private boolean isUnconfirmed;

    StatementLoop(
            MirrorConnection connection, StatementRunner runner, String sql, SqlWork<T> work, boolean onlyPrepares) {
        this.database = connection.mirror().owner();
        this.connection = connection;
        this.runner = runner;
        this.sql = sql;
        this.work = work;
        this.onlyPrepares = onlyPrepares;
    }

    /** Returns what the last attempt has found the statement to be, or null before. */
    StatementDescription description() {
        return description;
    }

    Translation translation() {
        return translation;
    }

    /** Null for an operation without a text. Valid after {@link #describe}. */
    StatementUsage usage() {
        return usage;
    }

    /** Describes the statement on the present mirror, which may be outdated. */
    StatementDescription describe() throws SQLException {
        keepsMirror = connection.keepsMirror();
        runner.forgetValues();
        Known known = connection.statements().find(sql);
        if (known != null && !known.isRestricted()) {
            description = known.description();
            usage = known.usage();
            translation = known.translation();
            return description;
        }
        DdlGate.Pass pass = enterGate();
        try {
            return described().description();
        } catch (DbException | OutOfMemoryError | StackOverflowError e) {
            // The parser computes constants, and calls itself for each level of the text.
            SQLException failure = DbException.convert(e).getSQLException();
            throw SqlErrorConverter.isOutOfMemory(failure)
                    ? afterRollback(SqlErrorConverter.outOfMemory(true, failure))
                    : failure;
        } finally {
            state().pass().passes(null, null);
            pass.leave();
        }
    }

    /** Prepares a known text on the present mirror, without a check of the catalog. Returns null if the statement must {@link #run} for this. */
    T prepareInPlace(Known known) throws SQLException {
        if (!known.plan().keepCached(h2(), known.textOf(sql))) {
            return null;
        }
        // New statistics may still end the plan. H2 then parses the text, which can begin a transaction.
        boolean hadTransaction = state().inTransaction();
        DdlGate.Pass pass = enterGate();
        try {
            return Shortcut.KNOWN_TEXT.countIf(connection.statements().find(sql) != null)
                    ? runner.prepare(known.description(), work)
                    : null;
        } catch (SQLException e) {
            // An outdated catalog may have caused it.
            return null;
        } finally {
            state().pass().passes(null, null);
            pass.leave();
            if (!hadTransaction && state().inTransaction()) {
                releaseMirror();
            }
        }
    }

    private Known described() throws SQLException {
        Known known = connection.statements().get(sql);
        description = known.description();
        translation = known.translation();
        if (usage != null && usage != known.usage() && !onlyPrepares) {
            // An outdated mirror may have taken the text for invalid.
            connection.activity().statementIs(known.usage());
        }
        usage = known.usage();
        return known;
    }

    /** One attempt to run the statement. */
    private static final class Attempt {
        /** Whether the transaction ends with the statement. */
        private final boolean single;

        private SessionState state;
        private long commits;
        /** Whether the transaction had no writes before the statement, also none of temporary tables. */
        private boolean alone;
        /** Whether no transaction was open before the statement. */
        private boolean first;

        /** The same, and H2 had no changes of temporary tables either. */
        private boolean isFresh;
        /** Whether the attempt has found out that the session is on the right mirror. */
        private boolean knowsCatalog;

        private DdlGate.Pass pass;

        /** Null unless the attempt may be repeated with locks. */
        private StatementTransaction keys;

        /** Null if the attempt takes none. */
        private WriteShortcuts shortcuts;

        /** Null if it requests no values of sequences in advance. */
        private EarlyValues early;

        Attempt(boolean single, SessionState state) {
            this.single = single;
            this.state = state;
            this.commits = state.commits();
        }

        /** Called when the session is on the mirror where the statement runs. */
        void begins(SessionState onMirror, SessionLocal h2) {
            state = onMirror;
            commits = state.commits();
            alone = !state.hasWrites() && !(H2Sessions.hasWrittenTemporaryTable(h2) && h2.hasPendingTransaction());
            first = !state.inTransaction();
            knowsCatalog = true;
        }

        boolean hasCommitted() {
            return state.commits() != commits;
        }
    }

    /** What follows an attempt. */
    private enum Next {
        RETURN,
        THROW,
        /** The statement has turned out to be DDL, or its DDL takes another way. */
        CONTINUE,
        AGAIN_WITHOUT_SHORTCUTS,
        AGAIN_WITH_PLAN_OF_H2,
        AGAIN_AFTER_CONFLICT,
        /** With a newer catalog, or after the loss of its own lock. */
        AGAIN_FROM_START
    }

    private record Outcome<T>(Next next, T result, SQLException failure) {
        static <T> Outcome<T> of(T result) {
            return new Outcome<>(Next.RETURN, result, null);
        }

        static <T> Outcome<T> of(Next next, SQLException failure) {
            return new Outcome<>(next, null, failure);
        }
    }

    /** Runs the statement after {@link #describe}. */
    T run() throws SQLException {
        if (keepsMirror && !onlyPrepares && !description.has(Trait.CONTROLS_TRANSACTION)) {
            checkRights();
        }
        while (true) {
            if (description.refusal() instanceof SQLException refusal) {
                throw refusal;
            }
            if (hasSteps() && keepsMirror) {
                // As before all DDL. The transaction may keep the session on an outdated mirror.
                connection.commit();
                keepsMirror = false;
            }
            if (needsRoute()) {
                route = new DdlRoute(connection, text(), description);
            }
            if (needsJob) {
                DdlRoute.runSteps(connection, sql, translation.steps());
            }
            if (needsJob || (route != null && route.runsAsJob())) {
                return work.run(ReplacedText.done(0, connection.h2()));
            }
            Attempt attempt = new Attempt(h2().getAutoCommit(), state());
            attempt.pass = enterGate();
            try {
                Outcome<T> outcome = outcomeOf(attempt);
                switch (outcome.next) {
                    case RETURN -> {
                        return outcome.result;
                    }
                    case THROW ->
                        throw surfaced(
                                largeConflicts > 0 ? SizeAdvice.afterConflicts(outcome.failure) : outcome.failure,
                                attempt);
                    case CONTINUE -> {}
                    case AGAIN_WITHOUT_SHORTCUTS -> giveUpShortcuts(attempt);
                    case AGAIN_WITH_PLAN_OF_H2 -> {
                        connection.activity().runsAgain(false);
                        runner.takeBack();
                    }
                    case AGAIN_AFTER_CONFLICT -> takeBack(attempt, true);
                    case AGAIN_FROM_START -> takeBack(attempt, false);
                }
            } finally {
                end(attempt);
            }
        }
    }

    private void checkRights() throws SQLException {
        try {
            state().checkRights(h2());
        } catch (KeySpaceException e) {
            if (e.kind() == FailureKind.STALE_SCHEMA) {
                connection.rollback();
            }
            throw SqlErrorConverter.surfaced(SqlErrorConverter.convert(e).getSQLException());
        }
    }

    /** The errors of the key space arrive as SQLException if they have passed H2, which has then undone the statement. */
    private Outcome<T> outcomeOf(Attempt attempt) throws SQLException {
        try {
            return execute(attempt);
        } catch (SQLException e) {
            return Outcome.of(failsByShortcut(e, attempt) ? Next.AGAIN_WITHOUT_SHORTCUTS : afterFailure(e, attempt), e);
        } catch (KeySpaceException e) {
            SQLException converted = SqlErrorConverter.convert(e).getSQLException();
            return Outcome.of(
                    failsByShortcut(converted, attempt) ? Next.AGAIN_WITHOUT_SHORTCUTS : Next.THROW, converted);
        } catch (DbException | OutOfMemoryError | StackOverflowError e) {
            return Outcome.of(Next.THROW, DbException.convert(e).getSQLException());
        }
    }

    private Outcome<T> execute(Attempt attempt) throws SQLException {
        Known known = described();
        if (onlyPrepares && connection.mirror().catalogVersion().isNewestNow()) {
            attempt.knowsCatalog = true;
            return Outcome.of(runner.prepare(description, work));
        }
        RemoteReadReason refusal = null;
        if (!onlyPrepares && known.reads() != null && failures == 0 && route == null) {
            NewestReadExecutor.Outcome<T> local = runner.runOnNewest(known, keepsMirror, work);
            refusal = local.refusal();
            connection.activity().queried(refusal);
            if (refusal == null) {
                attempt.knowsCatalog = true;
                return Outcome.of(local.result());
            }
            database.keySpace().countRemoteQuery(refusal);
        }

        boolean mayTakeShortcuts = !onlyPrepares && !isUnconfirmed && !runner.runsBatch() && !locksFirst();
        if (mayTakeShortcuts && known.shortcuts() != null && known.shortcuts().allow(state(), h2())) {
            attempt.shortcuts = known.shortcuts();
        } else if (!onlyPrepares && known.values() != null) {
            // A statement with shortcuts does not wait for its timestamp, which may instead arrive with its values.
            attempt.early = known.values();
            attempt.early.request(mirror().sequences(), runner.batchItems());
        }
        enterNewestMirror(attempt);
        known = described();
        if (attempt.early != null && known.values() != attempt.early) {
            attempt.early.giveBack();
        }
        needsJob = hasSteps();
        return needsRoute() || needsJob
                ? Outcome.of(Next.CONTINUE, null)
                : Outcome.of(runAtTimestamp(known, attempt, refusal));
    }

    private void end(Attempt attempt) {
        state().checks().forget();
        if (!state().attemptEnds() || !attempt.knowsCatalog) {
            releaseMirror();
        }
        state().dropPrepared();
        state().pass().passes(null, null);
        connection.statementEnded();
        if (route != null && connection.isOn(mirror())) {
            database.mirrors().publish(mirror());
        }
        attempt.pass.leave();
        if (attempt.early != null) {
            attempt.early.giveBack();
        }
    }

    private String text() {
        return translation == null ? sql : translation.sql();
    }

    private boolean hasSteps() {
        return translation != null && !translation.steps().isEmpty() && !onlyPrepares;
    }

    private boolean locksFirst() {
        return contended != null && contended.areWorthLocking();
    }

    /** An outdated mirror may have failed to parse a DDL statement. */
    private boolean needsRoute() {
        return route == null && description.ddl() != null && !onlyPrepares;
    }

    private T runAtTimestamp(Known known, Attempt attempt, RemoteReadReason refusal) throws SQLException {
        attempt.begins(state(), h2());
        attempt.isFresh = attempt.first && !h2().hasPendingTransaction();
        if (onlyPrepares) {
            return runner.prepare(description, work);
        }
        if (route != null) {
            route.statement().isDescribedBy(description);
            route.setText(text());
        }
        if (description.has(Trait.EXPLAINS_EXECUTION)) {
            ReadExplanations.begin(refusal);
        }
        if (locksFirst()) {
            try {
                state().prepareWithLocks(h2(), transaction -> contended.lock(transaction, h2()));
            } catch (KeySpaceException e) {
                throw SqlErrorConverter.convert(e).getSQLException();
            }
        }
        // A locking query decides itself how long it waits.
        attempt.keys =
                attempt.single && route == null && !description.has(Trait.LOCKS_ROWS) ? state().upcoming() : null;
        boolean locksAsItReads =
                (largeConflicts > 0 || (locksFirst() && contended.conflicts() >= CONFLICTS_BEFORE_TRANSACTION))
                        && description.writesOnlyFromItsRows()
                        && TransactionModes.readsCommitted(h2());
        runner.setTransactional(locksAsItReads);
        T result = runner.run(text(), known, work, attempt.single && failures == 0);
        attempt.state.confirm();
        try {
            attempt.state.statementEnds(h2(), true);
        } catch (DbException e) {
            // The commit of a DDL statement may be followed by another attempt.
            throw e.getSQLException();
        }
        if (description.kind() == Kind.OTHER && !state().inTransaction() && TransactionModes.hasSavepoints(h2())) {
            // A savepoint belongs to H2's session, so a transaction must keep the session on this mirror.
            state().transaction(h2());
        }
        connection.namedStatements().ran(sql, description);
        if (attempt.pass.defines() && mirror().closedByH2()) {
            throw SqlErrorConverter.shutDown();
        }
        return result;
    }

    /** Passes the gate of the current mirror, or of the one that the route of a DDL statement selects. */
    private DdlGate.Pass enterGate() throws SQLException {
        try {
            for (boolean mayMove = true; ; ) {
                connection.leaveEndedMirror();
                DdlGate.Pass pass = route != null
                        ? route.enter()
                        : connection.mirrorGate().enter(state().inTransaction(), h2()::checkCanceled);
                if (pass != null && mayMove && connection.hasSpoiledTransaction()) {
                    pass.leave();
                    mayMove = connection.moveTransaction();
                } else if (pass != null) {
                    state().pass().passes(pass, route == null ? null : route.statement());
                    return pass;
                }
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    /**
     * Ends a transaction that must not keep the session on an outdated mirror. H2's parser, a read of the newest versions and a statement
     * without its timestamp all begin one before the mirror is checked.
     */
    private void releaseMirror() {
        if (!keepsMirror && !state().hasWrites() && !mirror().closedByH2()) {
            state().startOver(h2());
        }
    }

    /**
     * Moves to the newest mirror if no transaction is open. The session leaves the gate for that, so that its own mirror can be renewed. If
     * the whole catalog has to load, a statement on unchanged tables stays.
     */
    private void enterNewestMirror(Attempt attempt) throws SQLException {
        releaseMirror();
        long began = CatalogMirror.now();
        boolean waits = !mayLag(attempt);
        boolean hasMoved = true;
        while (connection.statementBegins(began)) {
            if (!hasMoved && (waits || connection.isUnaffected(described().description()))) {
                return;
            }
            waits |= !hasMoved;
            state().dropPrepared();
            attempt.pass.leave();
            hasMoved = connection.moveToShared(waits);
            attempt.pass = enterGate();
        }
    }

    /** A transaction that keeps its mirror must begin on the newest one, because its later statements may use any table. */
    private boolean mayLag(Attempt attempt) {
        return failures == 0
                && route == null
                && description.usesOnlyItsTables()
                && state().catalogVersion().isSound()
                && (attempt.single
                        || onlyPrepares
                        || (description.onlyReads()
                                && TransactionModes.readsCommitted(h2())
                                && !h2().isLazyQueryExecution()
                                && !TransactionModes.hasSavepoints(h2())));
    }

    /** Begins a transaction on the newest mirror, unless one keeps the session where it is. */
    T inTransaction() throws SQLException {
        describe();
        Attempt attempt = new Attempt(false, state());
        attempt.pass = enterGate();
        try {
            enterNewestMirror(attempt);
            attempt.knowsCatalog = true;
            state().transaction(h2());
            return work.run(connection.h2());
        } finally {
            end(attempt);
        }
    }

    private boolean failsByShortcut(SQLException e, Attempt attempt) throws SQLException {
        if (attempt.shortcuts == null || mirror().closedByH2() || attempt.hasCommitted()) {
            return false;
        }
        state().statementEnds(h2(), false);
        return isDueToShortcut(e);
    }

    private void giveUpShortcuts(Attempt attempt) throws SQLException {
        isUnconfirmed = true;
        connection.activity().runsAgain(false);
        attempt.shortcuts.failed();
        runner.takeBack();
        state().locks().contended();
        if (attempt.first) {
            state().startOver(h2());
        }
    }

    /** H2 may have found an error in rows, or in a catalog, that were outdated. */
    private boolean isDueToShortcut(SQLException e) throws SQLException {
        FailureKind kind = SqlErrorConverter.kind(e);
        if (kind != null || SqlSession.endsTransaction(e) || SqlErrorConverter.isOutOfMemory(e)) {
            return kind == FailureKind.UNCONFIRMED;
        }
        try {
            state().confirm();
            return state().locks().hasUnlockedRows();
        } catch (KeySpaceException failure) {
            if (failure.kind() != FailureKind.UNCONFIRMED) {
                throw SqlErrorConverter.convert(failure).getSQLException();
            }
            return true;
        } catch (DbException cancelled) {
            throw cancelled.getSQLException();
        }
    }

    /** Ends the failed statement, and its transaction if that can begin again. Throws if H2 has closed the mirror. */
    private Next afterFailure(SQLException e, Attempt attempt) throws SQLException {
        SessionState state = attempt.state;
        failures++;
        if (mirror().closedByH2()) {
            connection.transactionEnded();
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
        state().statementEnds(h2(), false);
        if (route != null && route.statement().continuesAfter(e)) {
            return Next.CONTINUE;
        }
        if (isUndoneByH2(attempt) && DataErrors.areCauseOf(e) && RunningCommand.takePlanFallback()) {
            return Next.AGAIN_WITH_PLAN_OF_H2;
        }
        if (!attempt.single
                && attempt.alone
                && state.inTransaction()
                && SqlErrorConverter.kind(e) == FailureKind.STALE_SCHEMA
                && !h2().hasPendingTransaction()
                && (attempt.first || TransactionModes.readsCommitted(h2()))) {
            // The transaction has only read, and needs no snapshot. It can begin again with the newer catalog.
            connection.beginAgain();
        }
        if (attempt.isFresh && hasLostOwnLock(e)) {
            connection.beginAgain();
        }
        boolean undone = attempt.alone && !state.inTransaction() && !attempt.hasCommitted();
        if (!undone || !canRunAgain(e, attempt.single)) {
            return Next.THROW;
        }
        return SqlErrorConverter.kind(e) == FailureKind.CONFLICT ? Next.AGAIN_AFTER_CONFLICT : Next.AGAIN_FROM_START;
    }

    /** H2 undoes only the last statement of a text or a batch. The driver runs the items of a failed batch again one by one. */
    private boolean isUndoneByH2(Attempt attempt) {
        return !attempt.hasCommitted()
                && !runner.runsBatch()
                && (route != null
                        ? route.statement().isRepeatable() || attempt.single
                        : description.kind() == Kind.QUERY || description.changesRows());
    }

    private void takeBack(Attempt attempt, boolean hadConflict) throws SQLException {
        runner.takeBack();
        connection.activity().runsAgain(hadConflict);
        if (hadConflict) {
            attempt.state.locks().contended();
            largeConflicts += attempt.keys != null && attempt.keys.isTooLargeToLock() ? 1 : 0;
            noteConflict(attempt.keys == null ? null : attempt.keys.footprint());
        } else {
            // An attempt with locks could not wait for the DDL statement.
            contended = null;
        }
        ConflictBackoff.pause(failures);
    }

    /** Whether the lock of a migration tool has ended with its leader before the statement could return it. */
    private boolean hasLostOwnLock(SQLException e) {
        return SqlErrorConverter.kind(e) == FailureKind.LOCK_LOST
                && description.has(Trait.LOCKS_TABLE)
                && !h2().getAutoCommit();
    }

    private void noteConflict(StatementTransaction.Footprint failed) {
        if (failed != null) {
            contended = contended != null ? contended : new ContendedKeys(database.id());
            contended.add(failed);
        }
    }

    private boolean canRunAgain(SQLException e, boolean single) {
        FailureKind kind = SqlErrorConverter.kind(e);
        if (kind == FailureKind.STALE_SCHEMA || hasLostOwnLock(e)) {
            return failures < MAX_STALE_ATTEMPTS;
        }
        if (kind == FailureKind.CONFLICT) {
            return (single || (route != null && route.statement().isRepeatable()))
                    && failures < MAX_ATTEMPTS
                    && largeConflicts < MAX_LARGE_REPEATS;
        }
        return failures == 1 && SqlErrorConverter.missesObject(e) && hasNewerCatalog();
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
     * Rolls back the transaction where H2 may have undone too little: if the heap was exhausted, or if a write has found its
     * conflict outside of H2, like the locks at the end of a batch.
     */
    private SQLException surfaced(SQLException e, Attempt attempt) {
        boolean isOutOfMemory = SqlErrorConverter.isOutOfMemory(e);
        SQLException surfaced = isOutOfMemory
                ? SqlErrorConverter.outOfMemory(!attempt.hasCommitted(), e)
                : SqlErrorConverter.surfaced(e);
        boolean writeConflicts = surfaced.getErrorCode() == ErrorCode.DEADLOCK_1
                && description.kind() != Kind.QUERY
                && state().inTransaction();
        return isOutOfMemory || writeConflicts ? afterRollback(surfaced) : surfaced;
    }

    private SQLException afterRollback(SQLException surfaced) {
        try {
            connection.rollback();
        } catch (SQLException | DbException | KeySpaceException failure) {
            if (SqlErrorConverter.isOutOfMemory(failure)) {
                // The transaction may still have half of the statement, so the driver must close the connection.
                throw new OutOfMemoryError("The Java heap was full during a rollback");
            }
            surfaced.addSuppressed(failure);
        }
        return surfaced;
    }

    private SessionLocal h2() {
        return connection.session();
    }

    private SessionState state() {
        return connection.state();
    }

    private CatalogMirror mirror() {
        return connection.mirror();
    }
}
