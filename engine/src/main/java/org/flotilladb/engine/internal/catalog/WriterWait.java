package org.flotilladb.engine.internal.catalog;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * Limits how long a DDL statement waits for transactions of other processes that have locked rows of its table. Their
 * commits would fail if the table changed before.
 *
 * <p>The statement waits without the lock on the catalog, because such a transaction may belong to a migration tool:
 * Flyway locks its history while another connection runs the DDL statements of a migration. The timeout is
 * LOCK_TIMEOUT. It starts again when the catalog has changed in the meantime, but the total wait never exceeds the
 * larger of {@link #LONGEST_MS} and LOCK_TIMEOUT.
 *
 * <p>Used by the thread of the session.
 */
public final class WriterWait {
    private static final long LONGEST_MS = 60_000;

    private final AutonomousTransactions transactions;
    private final long lockTimeoutMs;
    private final long startMs = nowMs();
    private long endMs;
    private long catalogVersion = -1;
    /** The lock for which the statement waits before it runs again, or null. */
    private byte[] lockedKey;

    WriterWait(AutonomousTransactions transactions, long lockTimeoutMs) {
        this.transactions = transactions;
        this.lockTimeoutMs = lockTimeoutMs;
    }

    private static long nowMs() {
        return System.nanoTime() / 1_000_000L;
    }

    /** The statement has locked the catalog, which has this version. */
    public void catalogIsAt(long version) {
        if (version != catalogVersion) {
            catalogVersion = version;
            endMs = Math.min(nowMs() + lockTimeoutMs, startMs + Math.max(LONGEST_MS, lockTimeoutMs));
        }
    }

    /** Lets the timeout start again with the next attempt. */
    void restart() {
        catalogVersion = -1;
    }

    /** Whether the statement continues to wait for other transactions. */
    boolean lasts() {
        return nowMs() < endMs;
    }

    /** Sets the lock for which the statement waits after it has ended and before it runs again. */
    void waitNextFor(byte[] key) {
        lockedKey = key;
    }

    /** Waits until the lock is released or the timeout has passed. */
    public void await() {
        if (lockedKey == null) {
            return;
        }
        try {
            transactions.awaitUnlocked(lockedKey, Math.max(1, endMs - nowMs()));
        } catch (KeySpaceException e) {
            if (e.kind() != FailureKind.LOCK_TIMEOUT) {
                throw e;
            }
        } finally {
            lockedKey = null;
        }
    }
}
