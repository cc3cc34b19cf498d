package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import org.flotilladb.engine.keyspace.Staleness;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.engine.keyspace.TransactionMode.Isolation;
import org.h2.engine.IsolationLevel;
import org.h2.engine.SessionLocal;

/**
 * Derives the isolation and the timeouts of a session's next key space transaction from the settings of H2's session.
 */
public final class TransactionModes {
    private static final VarHandle SAVEPOINTS = H2Fields.SAVEPOINTS.handle(SessionLocal.class);

    private TransactionModes() {}

    /** Returns whether the transaction has set a savepoint. H2 keeps a released one, too. */
    public static boolean hasSavepoints(SessionLocal session) {
        return SAVEPOINTS.get(session) != null;
    }

    public static TransactionMode of(SessionLocal session, Staleness staleness) {
        TransactionMode mode = of(session, isolation(session));
        return staleness.isAllowed()
                ? new TransactionMode(mode.isolation(), mode.explicit(), mode.lockTimeoutMs(), staleness)
                : mode;
    }

    /** Converts the isolation level of H2's session. The other classes compare only the result. */
    public static Isolation isolation(SessionLocal session) {
        return switch (session.getIsolationLevel()) {
            case READ_UNCOMMITTED, READ_COMMITTED -> Isolation.READ_COMMITTED;
            case REPEATABLE_READ, SNAPSHOT -> Isolation.SNAPSHOT;
            case SERIALIZABLE -> Isolation.SERIALIZABLE;
        };
    }

    /**
     * Keeps H2 from taking snapshots of local temporary tables. No other session changes them, and a snapshot makes
     * descending searches slow ({@link ForwardReads}). The level of H2's transaction concerns only H2's own tables.
     *
     * @param sharesTables whether global temporary tables may exist, which need their snapshots
     */
    public static void beforeStatement(SessionLocal session, boolean sharesTables) {
        if (readsCommitted(session)) {
            return;
        }
        IsolationLevel level = sharesTables || session.getLocalTempTables().isEmpty()
                ? session.getIsolationLevel()
                : IsolationLevel.READ_COMMITTED;
        if (session.getTransaction().getIsolationLevel() != level) {
            H2Fields.TRANSACTION_ISOLATION.set(session.getTransaction(), level);
        }
    }

    /** For a transaction that changes the catalog. It must read the newest versions. */
    public static TransactionMode ofDdl(SessionLocal session) {
        return of(session, Isolation.READ_COMMITTED);
    }

    private static TransactionMode of(SessionLocal session, Isolation isolation) {
        return new TransactionMode(isolation, !session.getAutoCommit(), session.getLockTimeout());
    }

    /** Whether each statement of the session's next transaction reads at its own timestamp. */
    public static boolean readsCommitted(SessionLocal session) {
        return isolation(session) == Isolation.READ_COMMITTED;
    }
}
