package org.flotilladb.engine.internal.table;

import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.internal.h2.RepeatedRun;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.MergeUsing;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;
import org.h2.table.TableFilter;

/**
 * Repeats a MERGE that has searched a row before another transaction inserted it. The second run matches the row, or fails with a real
 * duplicate. Other isolation levels and statements in autocommit mode get a conflict instead. Stateless.
 */
final class MergeRaces {
    private MergeRaces() {}

    /**
     * Called before the error for a key of another transaction. Throws if the statement must run again.
     *
     * @param existing the newest value of the key
     */
    static void check(SessionLocal session, KeySpaceTable table, boolean isEntry, byte[] key, byte[] existing) {
        RunningCommand running = RunningCommand.of(session);
        SessionState state = table.state(session);
        DataChangeStatement merge = running == null ? null : running.mergeInto(table);
        if (merge == null || !state.locksNewKeys() || !TransactionModes.readsCommitted(session)) {
            return;
        }
        byte[] seen = table.transaction(session).getAllCommitted(List.of(key)).getFirst();
        // An entry with another value belongs to another row.
        boolean isNew = seen == null || (isEntry && !Arrays.equals(seen, existing));
        long rowNumber = isEntry ? KeyBytes.signedAt(existing, 0) : table.rowNumber(key);
        if (isNew || (running.runsCode() && merge instanceof MergeUsing using && matchesNow(using, table, rowNumber))) {
            running.alsoOnEnd(() -> state.statementRepeats(running));
            throw RepeatedRun.request(running, table.qualifiedName());
        }
    }

    /** The statement of a trigger or function takes a new timestamp, at which a row may exist that the search has missed. */
    private static boolean matchesNow(MergeUsing merge, KeySpaceTable table, long rowNumber) {
        SessionLocal session = merge.getSession();
        StatementTransaction transaction = table.transaction(session);
        byte[] key = table.rowKey(rowNumber);
        byte[] value = transaction.buffers(key) ? null : transaction.get(key);
        return value != null && hasMissed(merge, table.decode(session, rowNumber, value));
    }

    /** Returns whether the MERGE has found no match for its present source row, although this row is one. */
    static boolean hasMissed(MergeUsing merge, Row row) {
        TableFilter target = merge.getTargetTableFilter();
        Row matched = target.get();
        if (matched != merge.getTable().getNullRow()) {
            return false;
        }
        target.set(row);
        try {
            return merge.getOnCondition().getBooleanValue(merge.getSession());
        } finally {
            target.set(matched);
        }
    }
}
