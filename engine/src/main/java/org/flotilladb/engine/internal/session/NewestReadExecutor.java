package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.internal.catalog.NewestReadState.ReadMode;
import org.flotilladb.engine.internal.h2.QueryRunner;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;

/**
 * Runs queries without a timestamp, on one storage snapshot of the newest versions. Such a query needs no request if this process has
 * replicas with valid leases. If that fails, {@link StatementLoop} runs it at a timestamp, so it must have no effects. Used by the thread
 * of the session.
 */
final class NewestReadExecutor {
    /** The maximum number of executions at a timestamp before the next attempt to read the newest versions. */
    private static final int MAX_PAUSE = 100;
    /** A query finds its rows changed after it has waited for a commit. Just then the next attempt is likely to meet none. */
    private static final int MAX_RESTARTS = 4;

    /** A query cannot run again after the application has seen rows. So a lazy result is collected first, unless it has more rows. */
    private static final int MAX_LAZY_ROWS = 4096;

    /** How earlier executions of a query have read. */
    static final class ReadHistory {
        private ReadMode readMode = ReadMode.FEW_KEYS;
        /** How many further executions read at a timestamp. */
        private int pause;
        /** The length of the next pause. It begins with 0, because most causes end soon: a lock, or a lease that is being renewed. */
        private int pauseAfter;

        private RemoteReadReason pauseReason;

        private void startPause(RemoteReadReason reason) {
            pause = pauseAfter;
            pauseAfter = Math.min(2 * pauseAfter + 1, MAX_PAUSE);
            pauseReason = reason;
        }
    }

    /** @param refusal null if the query has its result, which may be null */
    record Outcome<T>(T result, RemoteReadReason refusal) {
        static <T> Outcome<T> refused(RemoteReadReason reason) {
            return new Outcome<>(null, reason);
        }
    }

    private final MirrorConnection connection;

    NewestReadExecutor(MirrorConnection connection) {
        this.connection = connection;
    }

    /**
     * Runs a query if it can read the newest versions. The caller has passed the gate.
     *
     * @param keepsMirror whether the query belongs to a transaction that cannot move to a newer mirror
     */
    <T> Outcome<T> run(
            StatementDescription query, ReadHistory history, QueryRunner reader, boolean keepsMirror, SqlWork<T> work)
            throws SQLException {
        if (!connection.mirror().keySpace().servesNewest()) {
            return Outcome.refused(RemoteReadReason.NO_NODE);
        }
        RemoteReadReason reason = TransactionModes.readsCommitted(connection.session())
                ? query.needsTimestamp()
                : RemoteReadReason.ISOLATION;
        if (reason != null) {
            return Outcome.refused(reason);
        }
        if (connection.mirror().retired() && !keepsMirror) {
            // A DDL statement that was undone retires the mirror without a new version of the catalog.
            return Outcome.refused(RemoteReadReason.CATALOG_CHANGED);
        }
        if (history.pause > 0) {
            history.pause--;
            return Outcome.refused(history.pauseReason);
        }
        Outcome<T> outcome = attempt(reader, history.readMode, keepsMirror, work);
        SessionState state = connection.state();
        if (outcome.refusal != null && state.newest().hasRead() && history.readMode == ReadMode.FEW_KEYS) {
            history.readMode = ReadMode.SNAPSHOT;
            if (state.newest().isRemote() || !mayPass(outcome.refusal)) {
                return outcome;
            }
            outcome = attempt(reader, history.readMode, keepsMirror, work);
        }
        for (int i = 0; i < MAX_RESTARTS && outcome.refusal == RemoteReadReason.ROW_CHANGED; i++) {
            outcome = attempt(reader, history.readMode, keepsMirror, work);
        }
        if (outcome.refusal == null) {
            history.pauseAfter = 0;
        } else if (pauses(outcome.refusal, state)) {
            history.startPause(outcome.refusal);
        }
        return outcome;
    }

    private static boolean mayPass(RemoteReadReason reason) {
        return reason != RemoteReadReason.CATALOG_CHANGED
                && reason != RemoteReadReason.FAILED
                && reason != RemoteReadReason.LAZY_RESULT;
    }

    /**
     * Only attempts keep leases alive, so a missing lease starts no pause. A session that accepts older rows reads them as soon as the lease
     * has expired.
     */
    private static boolean pauses(RemoteReadReason reason, SessionState state) {
        return reason == RemoteReadReason.LAZY_RESULT
                || (mayPass(reason)
                        && reason != RemoteReadReason.NO_LEASE
                        && (state.newest().hasRead() || !state.staleness().isAllowed()));
    }

    private <T> Outcome<T> attempt(QueryRunner reader, ReadMode readMode, boolean keepsMirror, SqlWork<T> work)
            throws SQLException {
        SessionState state = connection.state();
        SessionLocal session = connection.session();
        boolean isLazy = session.isLazyQueryExecution();
        RunningCommand call = RunningCommand.beginCall(reader);
        try {
            if (isLazy) {
                session.setLazyQueryExecution(false);
                call.limitRows(MAX_LAZY_ROWS);
            }
            state.statementBegins();
            state.newest().allow(readMode);
            T result = work.run(connection.h2());
            if (call.exceedsRows() || call.refusal() != null) {
                return Outcome.refused(reasonOf(call.refusal(), call));
            }
            // A query without tables may have read the catalog of the mirror.
            boolean fits = state.endNewest()
                    ? state.newest().fitsCatalog(keepsMirror)
                    : keepsMirror || connection.mirror().catalogVersion().isNewestNow();
            return fits ? new Outcome<>(result, null) : Outcome.refused(RemoteReadReason.CATALOG_CHANGED);
        } catch (SQLException e) {
            boolean isCancelled = e.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED && !call.exceedsRows();
            if (isCancelled || connection.mirror().closedByH2()) {
                throw e;
            }
            return Outcome.refused(reasonOf(Causes.find(e, KeySpaceException.class), call));
        } catch (KeySpaceException | DbException e) {
            return Outcome.refused(reasonOf(Causes.find(e, KeySpaceException.class), call));
        } finally {
            call.end();
            state.endNewest();
            session.setLazyQueryExecution(isLazy);
        }
    }

    /** An outdated catalog may have caused any error, so the query runs again to find the right one. */
    private RemoteReadReason reasonOf(KeySpaceException e, RunningCommand call) {
        if (call.exceedsRows()) {
            try {
                connection.session().checkCanceled();
            } catch (DbException cleared) {
                // The query has ended before it noticed the cancellation, which must not reach the next one.
            }
            return RemoteReadReason.LAZY_RESULT;
        }
        if (e != null && e.reason() != null) {
            return e.reason();
        }
        return e != null && e.kind() == FailureKind.STALE_SCHEMA
                ? RemoteReadReason.CATALOG_CHANGED
                : RemoteReadReason.FAILED;
    }
}
