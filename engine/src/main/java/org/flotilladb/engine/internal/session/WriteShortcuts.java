package org.flotilladb.engine.internal.session;

import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.statement.StatementDescription;
import org.flotilladb.engine.internal.statement.StatementDescription.Kind;
import org.flotilladb.engine.internal.statement.StatementDescription.Trait;
import org.flotilladb.engine.internal.table.KeyLocks.Grouping;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.internal.txn.SessionTransaction.Timestamp;
import org.h2.engine.SessionLocal;

/**
 * Decides for one text whether it takes its timestamp late and locks its rows in groups. Both save requests, but may find
 * that the statement must run again. Used by the thread of the session.
 */
final class WriteShortcuts {
    /** After a failure, so many executions do not rely on rows that others may change. */
    private static final int PAUSE_EXECUTIONS = 8;

    private final StatementDescription statement;
    private int pause;

    private WriteShortcuts(StatementDescription statement) {
        this.statement = statement;
    }

    /** Returns null unless the statement only reads, or writes or locks rows in a simple way, and a second run could not be noticed. */
    static WriteShortcuts of(StatementDescription statement) {
        boolean isPlain = statement.has(Trait.WRITES_PLAINLY)
                || (statement.has(Trait.ONLY_INSERTS) && !statement.has(Trait.COPIES_ROWS))
                || statement.has(Trait.MERGES_PLAINLY)
                || statement.has(Trait.LOCKS_PLAINLY)
                || statement.onlyReads();
        boolean isRepeatable = isPlain
                && !statement.runsCode()
                && !statement.has(Trait.CALLS_ADMIN_FUNCTION)
                && !statement.has(Trait.EXPLAINS_EXECUTION)
                && (statement.sequences() == null || statement.kind() == Kind.INSERT)
                && !statement.tables().isEmpty()
                && statement.tables().stream().allMatch(KeySpaceTable.class::isInstance);
        return isRepeatable ? new WriteShortcuts(statement) : null;
    }

    /** Prepares an execution that is not part of a batch. Returns false if it takes no shortcut. */
    boolean allow(SessionState state, SessionLocal session) {
        if (statement.onlyReads()) {
            boolean beginsSnapshot = !TransactionModes.readsCommitted(session)
                    && !state.inTransaction()
                    && !session.isLazyQueryExecution();
            if (Shortcut.LATE_SNAPSHOT.countIf(beginsSnapshot)) {
                state.takeTimestamp(Timestamp.AT_ACCESS);
            }
            return beginsSnapshot;
        }
        boolean reliesOnRows = nextReliesOnRows();
        // The source of a MERGE may read rows that no lock confirms.
        boolean merges = statement.has(Trait.MERGES_PLAINLY);
        if (!merges && (statement.kind() != Kind.QUERY || !session.isLazyQueryExecution())) {
            state.takeTimestamp(reliesOnRows ? Timestamp.LATE : Timestamp.AT_ACCESS);
        }
        if (reliesOnRows && (merges || statement.has(Trait.WRITES_PLAINLY))) {
            state.locks().group(Grouping.STATEMENT);
        }
        return true;
    }

    private boolean nextReliesOnRows() {
        boolean relies = pause == 0;
        pause = Math.max(0, pause - 1);
        return relies;
    }

    void failed() {
        pause = PAUSE_EXECUTIONS;
    }
}
