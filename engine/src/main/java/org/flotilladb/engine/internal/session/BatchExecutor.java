package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Optional;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.session.KnownStatements.Known;
import org.flotilladb.engine.internal.session.StatementRunner.Batch;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.h2.api.ErrorCode;

/**
 * Runs the items of a batch as one statement. If one of them fails, it undoes all, and the driver runs them one by one.
 * Used by the thread of the session.
 */
final class BatchExecutor {
    private final FlotillaSession session;
    private final StatementRunner runner;
    /** Whether an item may have run. */
    private boolean begun;

    private long commits;

    BatchExecutor(FlotillaSession session, StatementRunner runner) {
        this.session = session;
        this.runner = runner;
    }

    /** Returns whether the items can run a second time without a trace of the first. */
    static boolean suits(Known known) {
        StatementDescription statement = known.description();
        return statement.has(Trait.WRITES_PLAINLY)
                ? known.shortcuts() != null
                : statement.has(Trait.ONLY_INSERTS) && !statement.runsCode();
    }

    <T> Optional<T> run(String sql, int count, SqlWork<T> items) throws SQLException {
        SqlWork<T> checked = h2 -> {
            Shortcut.BATCH_AS_ONE.count();
            begun = true;
            commits = session.state().commits();
            T result = items.run(h2);
            session.state().checks().runPostponedOfBatch(session.h2Session());
            session.state().locks().lockGroup();
            return result;
        };
        runner.setBatch(session.getAutoCommit() ? Batch.AS_TRANSACTION : Batch.IN_TRANSACTION, count);
        try {
            return session.getAutoCommit() ? asTransaction(sql, checked) : withinTransaction(sql, checked);
        } finally {
            runner.setBatch(Batch.NONE, 1);
        }
    }

    /**
     * Returns whether the driver must report an error immediately. Other errors occur again, at the correct item, when
     * the items run one by one. That is not possible if the batch may have been committed.
     *
     * @param isPart whether the items are a part of a longer transaction. A conflict has then ended it, and a second
     *     attempt would wait again for the same lock
     */
    private boolean isFinal(SQLException e, boolean isPart) {
        if (SqlErrorConverter.kind(e) == FailureKind.UNCONFIRMED) {
            return false;
        }
        boolean conflict =
                String.valueOf(e.getSQLState()).startsWith("40") || e.getErrorCode() == ErrorCode.LOCK_TIMEOUT_1;
        return (conflict ? isPart : SqlSession.endsTransaction(e))
                || (begun && session.state().commits() != commits);
    }

    /** Returns whether a transaction is open. */
    private boolean isOpen() {
        return !session.isClosedByH2()
                && (session.state().inTransaction() || session.h2Session().hasPendingTransaction());
    }

    private <T> Optional<T> asTransaction(String sql, SqlWork<T> items) throws SQLException {
        session.h2Session().setAutoCommit(false);
        try {
            T result = session.execute(sql, items);
            session.commit();
            return Optional.of(result);
        } catch (SQLException e) {
            if (isOpen()) {
                session.rollback();
            }
            if (isFinal(e, false)) {
                throw e;
            }
            runner.takeBack();
            return Optional.empty();
        } finally {
            session.h2Session().setAutoCommit(true);
        }
    }

    private <T> Optional<T> withinTransaction(String sql, SqlWork<T> items) throws SQLException {
        Savepoint[] before = new Savepoint[1];
        try {
            T result = session.execute(sql, h2 -> {
                // The statement may run again on a newer catalog, in a new transaction.
                before[0] = h2.setSavepoint();
                return items.run(h2);
            });
            release(before[0]);
            return Optional.of(result);
        } catch (SQLException e) {
            if (before[0] != null && isOpen()) {
                // Also removes rows whose postponed checks were not made.
                session.h2Connection().rollback(before[0]);
                release(before[0]);
            }
            if (isFinal(e, true)) {
                throw e;
            }
            runner.takeBack();
            return Optional.empty();
        }
    }

    private void release(Savepoint mark) {
        try {
            session.h2Connection().releaseSavepoint(mark);
        } catch (SQLException e) {
            // The savepoint has ended with its transaction.
        }
    }
}
