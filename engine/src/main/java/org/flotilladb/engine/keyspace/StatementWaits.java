package org.flotilladb.engine.keyspace;

import java.util.Arrays;
import java.util.function.Supplier;

/** The requests of one statement and the time that it has waited for them. Used by the thread of its session. */
public final class StatementWaits {
    /** What a statement waits for. A single statement in autocommit mode waits for locks in its commit. */
    public enum RequestKind {
        /** Rows, or a timestamp. */
        READ,
        LOCK,
        COMMIT
    }

    private final long[] waitedNs = new long[RequestKind.values().length];
    private final Runnable cancellationCheck;
    private final long sessionId;
    private int requests;

    /** @param cancellationCheck throws if the statement is cancelled, or its time is over */
    public StatementWaits(long sessionId, Runnable cancellationCheck) {
        this.sessionId = sessionId;
        this.cancellationCheck = cancellationCheck;
    }

    /** The id in FLOTILLA.SESSIONS. */
    public long sessionId() {
        return sessionId;
    }

    /** For work that may go on for long without a wait and without a row, where H2 would not check. */
    public void checkCanceled() {
        cancellationCheck.run();
    }

    /** Runs a call that waits for one round trip, or for a Store of this process. */
    public <T> T measure(RequestKind kind, Supplier<T> call) {
        long beganNs = System.nanoTime();
        try {
            return call.get();
        } finally {
            requests++;
            waitedNs[kind.ordinal()] += System.nanoTime() - beganNs;
        }
    }

    public int requests() {
        return requests;
    }

    public long waitedNs(RequestKind kind) {
        return waitedNs[kind.ordinal()];
    }

    public void clear() {
        if (requests != 0) {
            requests = 0;
            Arrays.fill(waitedNs, 0);
        }
    }
}
