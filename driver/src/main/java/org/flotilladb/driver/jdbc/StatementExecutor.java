package org.flotilladb.driver.jdbc;

import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.flotilladb.base.threads.Timers;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.driver.cluster.CancellableWait;
import org.flotilladb.engine.MovableSession;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.proto.CallerThread;
import org.h2.api.ErrorCode;
import org.h2.engine.Session;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;

/**
 * Runs the operations of a connection one after the other, with their timeouts. Any thread may call {@link #cancel} and
 * {@link #breakOff} at any time.
 */
final class StatementExecutor {
    /** How long a cancelled statement may still compute before its session is given up. */
    private static final long GRACE_MS = 2000;

    private final SqlSession session;
    private final Runnable onDamage;
    private final CancellableWait waitGuard = new CancellableWait();
    private final ReentrantLock lock = new ReentrantLock();

    /** Guards the fields below, so that a cancellation applies only to the statement it is intended for. */
    private final Object state = new Object();

    private volatile Consumer<SQLException> onBroken = e -> {};
    private Object owner;
    private boolean cancelled;
    private String broken;

    /** @param onDamage closes the connection, without an allocation */
    StatementExecutor(SqlSession session, Runnable onDamage) {
        this.onDamage = onDamage;
        this.session = session;
    }

    /** An operation. */
    @FunctionalInterface
    interface Work<T> {
        T run() throws SQLException;
    }

    /**
     * Waits for the current operation and then runs this one.
     *
     * @param by identifies the operation for {@link #cancel}; null if it cannot be cancelled
     * @param timeoutMs the time after which the operation is cancelled; 0: never
     * @param networkTimeoutMs the time after which {@code onBreak} is called; 0: never
     */
    <T> T run(Object by, long timeoutMs, int networkTimeoutMs, Runnable onBreak, Work<T> work) throws SQLException {
        CallerThread caller = CallerThread.enter();
        lock.lock();
        try (caller) {
            synchronized (state) {
                // This happens before {@code owner} is set, because enter() clears earlier cancellations.
                waitGuard.enter();
                owner = by == null ? this : by;
                cancelled = false;
            }
            Workers.Task limit = timeoutMs == 0 ? null : Timers.after(timeoutMs, () -> cancel(by == null ? this : by));
            Workers.Task networkLimit = networkTimeoutMs == 0 ? null : Timers.after(networkTimeoutMs, onBreak);
            try {
                return converted(work);
            } catch (SQLException e) {
                SQLException error = forUser(e);
                if (String.valueOf(error.getSQLState()).startsWith("08")) {
                    onBroken.accept(error);
                }
                throw error;
            } finally {
                waitGuard.leave();
                cancelTimer(limit);
                cancelTimer(networkLimit);
                operationEnded();
            }
        } finally {
            lock.unlock();
        }
    }

    private <T> T converted(Work<T> work) throws SQLException {
        try {
            return work.run();
        } catch (RuntimeException e) {
            SQLException known = SqlErrors.ofStoppedPart(e);
            if (known == null) {
                throw e;
            }
            throw known;
        } catch (OutOfMemoryError e) {
            // The engine reports a full heap itself, after a rollback. Here even that has failed, so the session may
            // have half a statement.
            onDamage.run();
            throw new SQLException(
                    "The Java heap was full, so the outcome of this call is unknown, and the connection is closed: check the data before you repeat it, and increase the heap (-Xmx).",
                    "08007",
                    ErrorCode.OUT_OF_MEMORY,
                    e);
        }
    }

    /** Like {@link #run} for a check, but the wait for the current operation counts too. Returns false if that has not ended in time. */
    boolean check(long timeoutMs, int networkTimeoutMs, Runnable onBreak, Work<Boolean> work) throws SQLException {
        long beganNs = System.nanoTime();
        try {
            if (!lock.tryLock() && !lock.tryLock(timeoutMs == 0 ? Long.MAX_VALUE : timeoutMs, TimeUnit.MILLISECONDS)) {
                return false;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        try {
            long leftMs = Math.max(1, timeoutMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));
            return run(null, timeoutMs == 0 ? 0 : leftMs, networkTimeoutMs, onBreak, work);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Sets the listener for errors that make the connection unusable. It is called on the thread that receives the
     * error.
     */
    void onBroken(Consumer<SQLException> listener) {
        onBroken = listener;
    }

    /**
     * Converts an error for the user. After breakOff() the reason is always the broken connection, unless the outcome
     * of a commit is unknown.
     */
    private SQLException forUser(SQLException e) {
        synchronized (state) {
            return broken == null || "08007".equals(e.getSQLState())
                    ? SqlErrors.forUser(e)
                    : new SQLTransientConnectionException(broken + ": open another connection.", "08006", 90067, e);
        }
    }

    private static void cancelTimer(Workers.Task timer) {
        if (timer != null) {
            timer.cancel();
        }
    }

    private void operationEnded() {
        synchronized (state) {
            owner = null;
            if (cancelled) {
                clearCancellation();
            }
        }
    }

    /** Clears a cancellation that arrived after the end of its statement. H2 would cancel the next statement. */
    private void clearCancellation() {
        try {
            Session h2 = ((JdbcConnection) session.connection()).getSession();
            if (h2 instanceof SessionLocal local) {
                local.checkCanceled();
            }
        } catch (SQLException | DbException e) {
            // checkCanceled() has cleared the cancellation, or the session is closed.
        }
    }

    /** Cancels the operation that {@code by} identifies, if it is running. */
    void cancel(Object by) {
        synchronized (state) {
            if (owner == by) {
                cancelled = true;
                session.cancel();
                waitGuard.cancel();
            }
        }
    }

    void cancelStatement() {
        synchronized (state) {
            if (owner != this && owner != null) {
                cancel(owner);
            }
        }
    }

    /** Ends the current operation and all later ones. */
    void breakOff(String why) {
        synchronized (state) {
            broken = why;
            if (owner != null) {
                cancelled = true;
                session.cancel();
            }
            waitGuard.breakOff(why);
        }
    }

    /** Cancels the current statement of another thread and closes the session. A running commit completes first. */
    void close() {
        if (!lock.tryLock()) {
            cancelStatement();
            lockAfterCancellation();
        }
        try {
            session.close();
        } finally {
            lock.unlock();
        }
    }

    /** A statement that does not end must not keep its locks. */
    private void lockAfterCancellation() {
        try {
            if (lock.tryLock(GRACE_MS, TimeUnit.MILLISECONDS)) {
                return;
            }
            if (session instanceof MovableSession local) {
                local.abandon();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        lock.lock();
    }
}
