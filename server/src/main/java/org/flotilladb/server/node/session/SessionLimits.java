package org.flotilladb.server.node.session;

/**
 * What the sessions of clients may take from a node.
 *
 * @param maxSessions how many it keeps at a time; 0: it opens none. An idle session needs no place, because its client can open it again
 * @param idleTransactionMs after this time without a request, a transaction is rolled back
 * @param answerTimeoutMs a client that stops reading keeps a thread and a result for this time
 * @param temporaryBytes for the files of large results and parameters
 */
public record SessionLimits(int maxSessions, long idleTransactionMs, long answerTimeoutMs, long temporaryBytes) {

    static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    /** A session with its plans, or with a small transaction. */
    private static final long SESSION_BYTES = 256 << 10;

    public static final SessionLimits DEFAULT =
            new SessionLimits((int) Math.min(10_000, HEAP_BYTES / SESSION_BYTES), 300_000, 30_000, 4L << 30);

    public static final SessionLimits NO_SESSIONS = DEFAULT.withMaxSessions(0);

    public SessionLimits withMaxSessions(int count) {
        return new SessionLimits(count, idleTransactionMs, answerTimeoutMs, temporaryBytes);
    }

    public SessionLimits withIdleTransactionMs(long timeoutMs) {
        return new SessionLimits(maxSessions, timeoutMs, answerTimeoutMs, temporaryBytes);
    }
}
