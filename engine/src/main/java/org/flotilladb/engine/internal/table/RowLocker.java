package org.flotilladb.engine.internal.table;

import java.sql.SQLException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.pushdown.PushdownIndex;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.Table;

/** Gives H2 the present state of a row that its statement has read and is about to change, or selects FOR UPDATE. Stateless. */
record RowLocker(KeySpaceTable table) implements PushdownIndex.ClaimableRows {
    private static final int SESSION_TIMEOUT = -1;
    private static final int SKIP_LOCKED = -2;

    /** Implements {@link Table#lockRow}. Returns the same object if the row is unchanged, and null if it is gone or skipped. */
    Row lock(SessionLocal session, Row row, int timeoutMs) {
        SessionState state = table.state(session);
        if (state.batchReads().collects()) {
            return null;
        }
        state.checks().rowMatches(session, table);
        try {
            byte[] key = table.rowKey(row.getKey());
            StatementTransaction transaction = table.transaction(session);
            RunningCommand running = RunningCommand.of(session);
            if (running != null) {
                running.locksRow(table, row);
            }
            if (!state.locks().needsLock(session, row, transaction)
                    && !state.locks().isForUpdate(session)) {
                return asWritten(session, row);
            }
            boolean guards = guards(session);
            prepareLocks(session);
            if (KeyLocks.locksRows(session) && state.locks().locksLater(transaction, key)) {
                return asWritten(session, row);
            }
            int waitMs = timeoutMs == SESSION_TIMEOUT ? state.locks().rowWaitMs() : timeoutMs;
            waitMs = waitMs == SKIP_LOCKED ? 0 : waitMs;
            byte[] value = guards ? transaction.lockForUpdate(key, waitMs) : transaction.lock(key, waitMs);
            table.wrote(session);
            if (value == null) {
                state.locks().foundNewerRow();
                return null;
            }
            Row newest = table.decode(session, row.getKey(), value);
            if (newest.hasSameValues(row)) {
                return row;
            }
            state.locks().foundNewerRow();
            return newest;
        } catch (KeySpaceException e) {
            if (timeoutMs == SKIP_LOCKED && e.kind() == FailureKind.LOCK_TIMEOUT) {
                return null;
            }
            throw SqlErrorConverter.convert(e);
        }
    }

    private void prepareLocks(SessionLocal session) {
        if (guards(session)) {
            // A DDL statement of this process must wait before it takes the table, or the holder could not write it.
            table.lock(session, Table.WRITE_LOCK);
        }
        if (KeyLocks.locksRows(session)) {
            table.state(session).reliesOnRows(session, table);
        }
    }

    @Override
    public boolean guards(SessionLocal session) {
        return KeyLocks.locksRows(session) && table.state(session).locks().hasLockingClause(session);
    }

    @Override
    public boolean canClaim(SessionLocal session) {
        SessionState state = table.state(session);
        return !state.batchReads().collects()
                && (KeyLocks.locksRows(session) || state.locks().isForUpdate(session))
                && table.transaction(session).canClaim();
    }

    @Override
    public StatementTransaction beforeLocks(SessionLocal session) {
        prepareLocks(session);
        return table.transaction(session);
    }

    @Override
    public RowLayout layout() {
        return table.layout();
    }

    @Override
    public byte[] rowsPrefix() {
        return table.rowsPrefix();
    }

    @Override
    public byte[] key(Row row) {
        return table.rowKey(row.getKey());
    }

    @Override
    public Row decode(SessionLocal session, byte[] key, byte[] value) {
        return table.decode(session, table.rowNumber(key), value);
    }

    /**
     * A statement does not see its own writes, nor those of its triggers and cascades. Returns what these have made of a row that it has
     * read: the same object if it is unchanged, null if it is deleted.
     */
    Row asWritten(SessionLocal session, Row row) {
        StatementTransaction transaction = table.transaction(session);
        byte[] key = table.readsUpTo(session, transaction) < 0 ? null : table.rowKey(row.getKey());
        if (key == null || !transaction.buffers(key)) {
            return row;
        }
        byte[] value = transaction.get(key);
        Row written = value == null ? null : table.decode(session, row.getKey(), value);
        return written != null && written.hasSameValues(row) ? row : written;
    }

    /** H2 computes all new rows before it writes one. An update would undo what a trigger or function has written in between. */
    void checkNotWritten(SessionLocal session, Row oldRow) {
        if (asWritten(session, oldRow) != oldRow) {
            throw DbException.convert(new SQLException(
                    "A trigger or function has changed a row of " + table.qualifiedName()
                            + " that the statement updates too: change"
                            + " such rows in an AFTER trigger, or in another statement.",
                    "27000"));
        }
    }
}
