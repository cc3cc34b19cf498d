package org.flotilladb.server.node.session;

import java.io.File;

/**
 * What the sessions of clients may take from a node.
 *
 * @param maxSessions how many it keeps at a time; 0: it opens none. An idle session needs no place, because its client can open it again
 * @param idleTransactionMs after this time without a request, a transaction is rolled back
 * @param answerTimeoutMs a client that stops reading keeps a thread and a result for this time
 * @param temporaryBytes for the files of large results and parameters, and once more for those of large transactions
 * @param isOnlyForOtherAccounts whether only clients that have logged in on loopback get sessions, which have no other way
 */
public record SessionLimits(
        int maxSessions,
        long idleTransactionMs,
        long answerTimeoutMs,
        long temporaryBytes,
        boolean isOnlyForOtherAccounts) {

    static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    /** A session with its plans, or with a small transaction. */
    private static final long SESSION_BYTES = 256 << 10;

    public static final SessionLimits DEFAULT =
            new SessionLimits((int) Math.min(10_000, HEAP_BYTES / SESSION_BYTES), 300_000, 30_000, 4L << 30, false);

    public static final SessionLimits NO_SESSIONS = DEFAULT.withMaxSessions(0);

    public static final SessionLimits FOR_OTHER_ACCOUNTS = new SessionLimits(
            DEFAULT.maxSessions, DEFAULT.idleTransactionMs, DEFAULT.answerTimeoutMs, DEFAULT.temporaryBytes, true);

    /** The data may be on the same disk, so the files get at most half of what is free there now. */
    long usableTemporaryBytes() {
        return Math.min(temporaryBytes, new File(System.getProperty("java.io.tmpdir")).getUsableSpace() / 2);
    }

    public SessionLimits withMaxSessions(int count) {
        return new SessionLimits(count, idleTransactionMs, answerTimeoutMs, temporaryBytes, isOnlyForOtherAccounts);
    }

    public SessionLimits withTemporaryBytes(long sizeBytes) {
        return new SessionLimits(maxSessions, idleTransactionMs, answerTimeoutMs, sizeBytes, isOnlyForOtherAccounts);
    }

    public SessionLimits withIdleTransactionMs(long timeoutMs) {
        return new SessionLimits(maxSessions, timeoutMs, answerTimeoutMs, temporaryBytes, isOnlyForOtherAccounts);
    }
}
