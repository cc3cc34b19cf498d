package org.flotilladb.engine.internal.catalog;

import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;

/**
 * Separates the DDL statements of a mirror from its other statements. The sessions of a process share H2's objects, and
 * a DDL statement leaves them in an intermediate state while it runs.
 *
 * <ol>
 * <li>A DDL statement waits until no other statement runs.
 * <li>While it waits, new transactions wait too. Statements of open transactions continue while others run, because the
 *     DDL statement may depend on their locks.
 * <li>If the DDL statement needs a table that open transactions have written, it steps aside until they have ended.
 * <li>Before the mirror is renewed, its gate closes permanently. A statement then gets no pass, and moves its session.
 * </ol>
 *
 * <p>Every wait has a timeout. Thread-safe.
 */
public final class DdlGate {
    /** Longer than any DDL statement should take. The longest ones copy a table. */
    private static final long MAX_WAIT_MS = 60_000;
    /** A cancelled statement does not notify the gate, so waiting threads check for it at this interval. */
    private static final long LOOK_EVERY_NS = 100_000_000;

    private static final long LOOK_FOR_COMMITS_NS = 1_000_000;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private int running;
    private int waiting;
    /** The sessions that connect to the mirror. */
    private int visitors;

    private volatile boolean closed;
    private boolean defining;
    /** The running DDL statement waits for transactions to end, and their statements may pass. */
    private boolean aside;
    /** The DDL statement waits for statements that passed in the meantime. */
    private boolean returning;

    /** The passage of one statement through the gate. Used by the session's thread. */
    public final class Pass {
        private final Runnable checkCanceled;
        private boolean defines;
        private boolean over;

        private Pass(boolean defines, Runnable checkCanceled) {
            this.defines = defines;
            this.checkCanceled = checkCanceled;
        }

        /** Whether this is a DDL statement, which runs alone. */
        public boolean defines() {
            return defines;
        }

        /**
         * Turns the statement into a DDL statement. Other DDL statements may run before this method returns.
         *
         * @param timeoutMs how long to wait for running statements
         */
        void becomeDefinition(long timeoutMs) {
            lock.lock();
            try {
                statementLeft();
                try {
                    awaitAlone(timeoutMs, checkCanceled);
                    defines = true;
                } finally {
                    if (!defines) {
                        running++;
                    }
                }
            } finally {
                lock.unlock();
            }
        }

        /**
         * Lets open transactions continue until their end. Only allowed before the DDL statement has changed anything.
         */
        void stepAside() {
            lock.lock();
            try {
                aside = true;
                changed.signalAll();
            } finally {
                lock.unlock();
            }
        }

        /** Like {@link #stepBack}, but returns false instead of waiting for statements. */
        boolean tryStepBack() {
            lock.lock();
            try {
                aside = running > 0;
                return !aside;
            } finally {
                lock.unlock();
            }
        }

        /** Continues the DDL statement alone, after {@link #stepAside}. */
        void stepBack(long timeoutMs) {
            lock.lock();
            returning = true;
            try {
                long leftNs = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
                while (running > 0) {
                    leftNs = await(leftNs, checkCanceled);
                }
                aside = false;
            } finally {
                returning = false;
                changed.signalAll();
                lock.unlock();
            }
        }

        /** Ends the statement. Idempotent. */
        public void leave() {
            lock.lock();
            try {
                if (over) {
                    return;
                }
                over = true;
                if (defines) {
                    defining = false;
                    aside = false;
                    changed.signalAll();
                } else {
                    statementLeft();
                }
            } finally {
                lock.unlock();
            }
        }
    }

    /**
     * Starts a statement.
     *
     * @param checkCanceled throws when the statement was cancelled
     * @return null if the gate is closed
     */
    public Pass enter(boolean inTransaction, Runnable checkCanceled) throws SQLException {
        lock.lock();
        try {
            long leftNs = TimeUnit.MILLISECONDS.toNanos(MAX_WAIT_MS);
            while (!mayEnter(inTransaction)) {
                leftNs = await(leftNs, checkCanceled);
            }
            if (closed) {
                return null;
            }
            running++;
            return new Pass(false, checkCanceled);
        } catch (DbException e) {
            throw e.getSQLException();
        } finally {
            lock.unlock();
        }
    }

    /** When no statement runs, a waiting DDL statement can start, so statements of open transactions need not pass. */
    private boolean mayEnter(boolean inTransaction) {
        if (aside) {
            return inTransaction && (!returning || running > 0);
        }
        return !defining && (waiting == 0 || (inTransaction && running > 0));
    }

    /**
     * Starts a DDL statement.
     *
     * @param timeoutMs how long to wait for running statements
     * @param checkCanceled throws when the statement was cancelled
     * @return null if the gate is closed
     */
    public Pass define(long timeoutMs, Runnable checkCanceled) throws SQLException {
        lock.lock();
        try {
            if (closed) {
                return null;
            }
            awaitAlone(timeoutMs, checkCanceled);
            return new Pass(true, checkCanceled);
        } catch (DbException e) {
            throw e.getSQLException();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Starts a DDL statement if no other statement runs.
     *
     * @param drainMs how long to wait for short statements to end
     * @return null if other statements still run
     */
    public Pass tryDefine(long drainMs) {
        lock.lock();
        waiting++;
        try {
            long leftNs = TimeUnit.MILLISECONDS.toNanos(drainMs);
            while ((defining || running > 0) && leftNs > 0) {
                leftNs = changed.awaitNanos(leftNs);
            }
            if (defining || running > 0 || closed) {
                return null;
            }
            defining = true;
            return new Pass(true, () -> {});
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        } finally {
            waiting--;
            changed.signalAll();
            lock.unlock();
        }
    }

    /** Keeps the gate from closing until {@link #endVisit}, without waiting for a DDL statement. Returns false if it is closed. */
    public boolean visit() {
        lock.lock();
        try {
            visitors += closed ? 0 : 1;
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    public void endVisit() {
        lock.lock();
        try {
            visitors--;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Closes the gate as soon as no statement and no visitor is in it. It keeps no statement waiting for that. Returns whether it is closed.
     *
     * @param isFree asked while no statement runs
     */
    public boolean tryClose(long waitMs, BooleanSupplier isFree) {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
        lock.lock();
        try {
            while (!closed && (defining || running + waiting + visitors > 0 || !isFree.getAsBoolean())) {
                long leftNs = deadlineNs - System.nanoTime();
                if (leftNs <= 0) {
                    return false;
                }
                // A commit does not pass the gate, and so does not notify it.
                changed.awaitNanos(Math.min(leftNs, LOOK_FOR_COMMITS_NS));
            }
            closed = true;
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            lock.unlock();
        }
    }

    public boolean isClosed() {
        return closed;
    }

    private void awaitAlone(long timeoutMs, Runnable checkCanceled) {
        waiting++;
        try {
            long leftNs = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
            while (defining || running > 0) {
                leftNs = await(leftNs, checkCanceled);
            }
            defining = true;
        } finally {
            waiting--;
            changed.signalAll();
        }
    }

    private void statementLeft() {
        running--;
        changed.signalAll();
    }

    /** The number of statements that are running, including a DDL statement. */
    public int passed() {
        lock.lock();
        try {
            return running + (defining ? 1 : 0);
        } finally {
            lock.unlock();
        }
    }

    private long await(long leftNs, Runnable checkCanceled) {
        if (leftNs <= 0) {
            throw DbException.get(ErrorCode.LOCK_TIMEOUT_1, "the catalog of this database");
        }
        checkCanceled.run();
        try {
            long sliceNs = Math.min(leftNs, LOOK_EVERY_NS);
            return leftNs - sliceNs + changed.awaitNanos(sliceNs);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw DbException.convert(new SQLException(
                    "The thread was interrupted while it waited for a change of the catalog: run the statement again.",
                    "57014",
                    ErrorCode.STATEMENT_WAS_CANCELED,
                    e));
        }
    }
}
