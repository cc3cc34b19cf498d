package org.flotilladb.engine.internal.catalog;

import java.util.HashMap;
import java.util.Map;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.table.Table;

/**
 * The lock on a table within this process, across all mirrors. Writers share it, and a DDL statement holds it
 * exclusively: an index that is being built must contain all rows. Held until the end of the transaction.
 */
public final class TableLock {
    private static final long LOOK_AGAIN_MS = 50;

    private final Map<SessionLocal, Boolean> holders = new HashMap<>();
    private volatile SessionLocal exclusive;
    /** The number of sessions that wait for exclusive access. */
    private int claims;

    public boolean heldExclusivelyBy(SessionLocal session) {
        return exclusive == session;
    }

    /** Whether the session would have to wait for exclusive access. */
    public synchronized boolean isUsedBesides(SessionLocal session) {
        return !free(session, true);
    }

    public SessionLocal exclusive() {
        return exclusive;
    }

    public boolean heldExclusively() {
        return exclusive != null;
    }

    /**
     * Acquires the lock. Returns whether the session did not hold it before.
     *
     * @param yields whether a writer waits for sessions that want exclusive access, which could otherwise wait without
     *     limit. A writer with other locks must not do so, because those sessions may wait for its locks
     * @param definition a DDL statement that lets open transactions continue while it waits for their end, or null
     */
    public boolean acquire(SessionLocal session, boolean alone, boolean yields, Table table, DdlGate.Pass definition) {
        long deadlineMs = nowMs() + session.getLockTimeout();
        boolean aside = false;
        while (true) {
            synchronized (this) {
                // A writer that only yields does not fail with the DDL statement, whose timeout may be as long as its
                // own.
                while (!free(session, alone)
                        || (yields && claims > 0 && !holders.containsKey(session) && nowMs() < deadlineMs)) {
                    if (definition != null && !aside) {
                        definition.stepAside();
                        aside = true;
                    }
                    awaitChange(session, alone, deadlineMs, table);
                }
                // Writers that have yielded are awake too. They would take the lock if the monitor were left here.
                if (!aside || definition.tryStepBack()) {
                    boolean first = !holders.containsKey(session);
                    holders.put(session, alone || Boolean.TRUE.equals(holders.get(session)));
                    if (alone) {
                        exclusive = session;
                    }
                    return first;
                }
            }
            // The lock is not held yet. A statement that has passed the gate in the meantime may need it, so the loop
            // checks again after it has ended.
            definition.stepBack(Math.max(1, deadlineMs - nowMs()));
            aside = false;
        }
    }

    /** Like {@link #acquire} for exclusive access, but returns false instead of waiting. */
    public synchronized boolean tryAcquireExclusively(SessionLocal session) {
        boolean isFree = free(session, true);
        if (isFree) {
            holders.put(session, true);
            exclusive = session;
        }
        return isFree;
    }

    private static long nowMs() {
        return System.nanoTime() / 1_000_000L;
    }

    private synchronized void awaitChange(SessionLocal session, boolean alone, long deadlineMs, Table table) {
        if (nowMs() >= deadlineMs && !free(session, alone)) {
            throw DbException.get(ErrorCode.LOCK_TIMEOUT_1, table.getName());
        }
        session.checkCanceled();
        claims += alone ? 1 : 0;
        try {
            wait(LOOK_AGAIN_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw DbException.get(ErrorCode.STATEMENT_WAS_CANCELED);
        } finally {
            claims -= alone ? 1 : 0;
        }
    }

    /** Whether a session waits for exclusive access. */
    public synchronized boolean isClaimed() {
        return claims > 0;
    }

    private boolean free(SessionLocal session, boolean alone) {
        if (exclusive == session) {
            return true;
        }
        if (exclusive != null) {
            return false;
        }
        return !alone || holders.isEmpty() || (holders.size() == 1 && holders.containsKey(session));
    }

    /** Gives the shared lock of a session to the session that continues its transaction. */
    public synchronized void handOver(SessionLocal from, SessionLocal to) {
        holders.put(to, holders.remove(from));
    }

    public synchronized void release(SessionLocal session) {
        holders.remove(session);
        if (exclusive == session) {
            exclusive = null;
        }
        notifyAll();
    }
}
