package org.flotilladb.region.client;

import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.proto.LockGrant;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.runtime.KvReader.Pair;

/** The rows that a {@link RowClaim} has got in the present statement. The monitor of the transaction guards them. */
final class ClaimedRows {
    /** @param grant null unless the lock can be that of a guard */
    private record Claimed(Pair row, long forUpdateTs, LockGrant grant, boolean isForUpdate) {}

    private final Transaction transaction;
    private final TransactionLocks locks;
    private final WriteBuffer buffer;
    /** Null until the statement claims rows. */
    private volatile TreeMap<byte[], Claimed> rows;

    ClaimedRows(Transaction transaction, TransactionLocks locks, WriteBuffer buffer) {
        this.transaction = transaction;
        this.locks = locks;
        this.buffer = buffer;
    }

    /** Identifies the present statement. */
    Object statement() {
        synchronized (transaction) {
            if (rows == null) {
                rows = new TreeMap<>(Arrays::compareUnsigned);
            }
            return rows;
        }
    }

    /** Releases the rows if their statement has ended. */
    void add(Object statement, List<Pair> granted, List<LockGrant> grants, long forUpdateTs, boolean isForUpdate) {
        List<byte[]> keys = granted.stream().map(Pair::key).toList();
        synchronized (transaction) {
            if (rows == statement && !transaction.isOver()) {
                for (int i = 0; i < granted.size(); i++) {
                    rows.put(
                            keys.get(i),
                            new Claimed(
                                    granted.get(i), forUpdateTs, grants.isEmpty() ? null : grants.get(i), isForUpdate));
                    locks.requests(List.of(keys.get(i)), false);
                }
                return;
            }
        }
        locks.release(keys);
    }

    /**
     * Adds the lock of a claimed row to the transaction. Returns null if the caller must request it.
     *
     * @param guardingThread null unless the lock is one of FOR UPDATE
     */
    LockedRow use(byte[] key, Object guardingThread) {
        if (rows == null) {
            return null;
        }
        synchronized (transaction) {
            Claimed claimed = rows == null || transaction.isOver() ? null : rows.get(key);
            if (claimed == null || (guardingThread != null && !claimed.isForUpdate)) {
                return null;
            }
            buffer.lock(key, claimed.forUpdateTs);
            if (guardingThread != null && claimed.grant != null) {
                transaction.guarded(key, claimed.grant, guardingThread);
            }
            WriteBuffer.Change own = buffer.get(key);
            return new LockedRow(own.isWritten() ? own.value() : claimed.row.value(), false);
        }
    }

    /** Releases the rows that the statement has not used. */
    void statementEnds() {
        if (rows == null) {
            return;
        }
        List<byte[]> keys;
        synchronized (transaction) {
            keys = rows == null ? List.of() : List.copyOf(rows.keySet());
            rows = null;
        }
        locks.release(keys);
    }
}
