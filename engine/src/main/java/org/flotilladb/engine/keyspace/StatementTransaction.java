package org.flotilladb.engine.keyspace;

import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.base.RowProgram;

/**
 * What SQL statements need beyond a {@link KeyTransaction}: savepoints, the locks of rows, and the shortcuts that save requests. The same
 * object implements both.
 */
public interface StatementTransaction extends KeyTransaction {

    /**
     * Lets a read-only statement under READ_COMMITTED read the newest versions without a timestamp. Called after {@link
     * #beginStatement}. The statement then reads any keys as of one moment after the start of this call. A read waits
     * briefly for a commit of its rows. Reads that this process cannot serve and all writes fail with READ_AGAIN; the
     * caller then runs the statement again at a timestamp. This call itself never waits.
     *
     * <p>If the mode allows stale reads and this process cannot serve the newest versions, the versions of one part of
     * the key space may be as old as the mode allows.
     *
     * @param key a key in the first part of the key space that the statement reads
     * @param steady whether the statement may read more than about a thousand rows, of which some are being written. Its
     *     first read then waits for all commits in progress in its part of the key space, because later reads cannot
     * @return false if no replica in this process can serve the read now; the call then has no effect
     */
    boolean readNewest(byte[] key, boolean steady);

    /** Why the last call of {@link #readNewest} has returned false. */
    RemoteReadReason whyNotNewest();

    /**
     * Like {@link #readNewest}, for processes without a replica. A replica in another process serves the first read of
     * the statement with one request. Every further read fails with READ_AGAIN.
     *
     * @param beside a key whose newest value is returned with the rows; it is of the same moment or a later one
     * @return false if that is not possible; the call then has no effect
     */
    boolean readNewestRemotely(byte[] beside);

    /** The value that was returned with the rows of {@link #readNewestRemotely}, or null. */
    byte[] besideNewest();

    /** Ends a statement that reads the newest versions, and releases its resources. */
    void endNewest();

    /**
     * Describes how this statement reads the part of the key space that contains a key, and which node serves it; null
     * if one process stores the whole key space.
     */
    String describeReads(byte[] key);

    @Override
    default List<byte[]> getAll(List<byte[]> keys) {
        return getAll(keys, -1);
    }

    /** Like {@link #getAll}, but without the buffered writes of this transaction. */
    List<byte[]> getAllCommitted(List<byte[]> keys);

    @Override
    default KeyCursor scan(byte[] start, byte[] end, boolean reverse, int limitHint) {
        return scan(start, end, reverse, limitHint, -1);
    }

    /**
     * Like {@link #getAll(List)}, merged with the writes that were buffered at a {@link #mark()} that was not rolled
     * back; negative: all.
     */
    List<byte[]> getAll(List<byte[]> keys, long mark);

    /**
     * Like {@link #scan(byte[], byte[], boolean, int)}, merged with the writes that were buffered at a mark; negative:
     * all.
     */
    KeyCursor scan(byte[] start, byte[] end, boolean reverse, int limitHint, long mark);

    /** Whether {@link #evaluate} is possible for {@code [start, end)} in this statement. */
    boolean canEvaluate(byte[] start, byte[] end);

    /**
     * Like an ascending {@link #scan}, but the nodes that store the rows pass them to a {@link RowProgram} and return its results.
     * Requires {@link #canEvaluate}.
     *
     * @param limitHint how many rows the program must probably see; 0 if that is unknown
     */
    ResultCursor evaluate(byte[] start, byte[] end, byte[] program, int limitHint);

    /**
     * An ascending {@link #scan} of keys whose values, appended to a prefix, are other keys. The result is a {@link ReferenceCursor} if
     * the nodes may return the values of those keys with the scan.
     */
    KeyCursor scanReferences(byte[] start, byte[] end, byte[] keyPrefix, int limitHint);

    /**
     * Under SERIALIZABLE, adds the key to the transaction's reads: the commit fails if another transaction has written
     * it since the start.
     */
    void dependOn(byte[] key);

    /** Returns whether a call of {@link #plans} for this prefix still holds. An implementation may always return false. */
    boolean hasPlanned(byte[] prefix);

    /** Like {@link #lock(byte[], long)}, for FOR UPDATE. The lock also protects the other transactions of the application. */
    byte[] lockForUpdate(byte[] key, long waitMs);

    /** Lets the locks of FOR UPDATE outlast the failure of a node from now on, and not only after 100 ms. Throws LOCK_LOST. */
    void secureLocks();

    /** Marks a transaction of the application in this process, before its commit and its first lock of FOR UPDATE. */
    void joinApplication();

    /**
     * Rolls back while the application believes that it still has the locks of FOR UPDATE. Its other commits fail until the result
     * runs. Any thread.
     */
    Runnable rollbackUnnoticed();

    /** Whether {@link #claim} is possible. */
    boolean canClaim();

    /**
     * For SKIP LOCKED: returns those candidates that no other transaction has locked, without their values. A later lock of one needs no
     * request, and the end of the statement frees the others. Under READ_COMMITTED it omits rows that have changed since the
     * statement began.
     *
     * @param keys rows that the statement has read, and that the transaction has not written
     * @param count how many rows the caller will probably lock
     */
    KeyCursor claim(List<byte[]> keys, int count, boolean isForUpdate);

    /**
     * The candidates of a claim that the nodes find.
     *
     * @param rowPrefix of all rows of the table
     * @param isIndex whether the values of the range, appended to that prefix, are the keys of the rows
     * @param filter a {@link RowProgram} for the rows
     */
    @SuppressWarnings("ArrayRecordComponent")
    record ClaimRange(byte[] start, byte[] end, byte[] rowPrefix, boolean isIndex, byte[] filter) {}

    /**
     * Like {@link #claim(List, int, boolean)}, and returns the rows with their values. Null if the caller must find the candidates. Its
     * first read then takes a deferred timestamp.
     *
     * @param range null if the caller cannot describe the candidates
     */
    KeyCursor claim(ClaimRange range, int count, boolean isForUpdate);

    /**
     * Called between the statements of an open transaction. Until its next use it keeps no history for longer than the retention
     * time. With a snapshot, its next statement then fails with CONFLICT.
     *
     * @param isReading whether a result of an earlier statement still reads. Any thread asks it
     */
    void rest(BooleanSupplier isReading);

    /** Ends a {@link #rest} before the next statement. */
    void wake();

    /** @param isNewer whether the value may be newer than those that the statement reads */
    record LockedValue(byte[] value, boolean isNewer) {}

    /**
     * Reads and locks an existing key with one request. Returns null if the key is missing, or if this is not possible. The
     * caller then reads and locks it as usual.
     */
    LockedValue lockIfPresent(byte[] key, long waitMs);

    /**
     * The result of {@link #lockNew}.
     *
     * @param existing the newest values of those keys that exist, by key
     * @param foundNewer whether any of these values may be newer than those that this statement reads
     */
    record NewKeys(Map<byte[], byte[]> existing, boolean foundNewer) {}

    /**
     * Locks the keys that this statement inserts, before or after it has buffered them, with a few requests for all.
     * Waits for other transactions that insert or lock any of them. Keys that exist are not locked. The lock is
     * released at the end of the transaction, or when the insert is rolled back. Under SNAPSHOT a key that was inserted
     * or removed since the start causes a CONFLICT.
     *
     * @param keys ascending; no earlier statement of this transaction has written them
     * @param waitMs how long to wait; negative: the transaction's own lock timeout
     */
    NewKeys lockNew(List<byte[]> keys, long waitMs);

    /**
     * Like {@link #lockNew} for buffered keys from a sequence, which no other transaction is expected to insert. Returns true
     * if none of them exists, and they get their locks soon without a wait. Otherwise the caller locks them as usual.
     */
    boolean lockNewLater(List<byte[]> keys);

    /**
     * Locks keys that this statement has read, without a wait. Throws UNCONFIRMED if another transaction holds one of them, or
     * has changed it since.
     */
    void lockUnchanged(List<byte[]> keys);

    /**
     * Reads the committed values of keys together, and keeps them for the reads of this statement. Returns those of the first
     * keys, as far as they fit a few megabytes.
     */
    List<byte[]> prefetch(List<byte[]> keys);

    /**
     * Lets a statement that has just begun run without its timestamp. Any later call may take it, and throws UNCONFIRMED if the
     * statement would have read other rows or another catalog epoch at it.
     *
     * @param readsEarly false if the first read takes the timestamp
     */
    void deferTimestamp(boolean readsEarly);

    /** Takes a deferred timestamp that is still missing, also after the end of the transaction. Only then are results valid. */
    void confirm();

    /**
     * Takes the place of {@link #confirm} at the end of a statement that has read only a row that FOR UPDATE had locked. Returns false otherwise.
     *
     * @param isCatalogNewest whether the catalog of the statement is still the newest one
     */
    boolean confirmBySelectedRow(BooleanSupplier isCatalogNewest);

    /** Undoes the writes and plans of a statement whose deferred timestamp is still missing, and returns whether it is. */
    boolean dropUnconfirmed();

    /** From now on the requests of the transaction count there. */
    void measureWith(StatementWaits waits);

    /** 0 unless writes were committed. */
    long commitTs();

    /** How far a commit of many keys has come, or -1. Any thread. */
    int commitPercent();

    /** The keys that the open transaction has locked. Any thread. */
    List<byte[]> lockedKeys();

    /**
     * Returns whether the caller should write a key without locking it first, because the locks have used up their memory. The commit then
     * fails if another transaction has changed the key since this one began.
     */
    boolean skipsLock();

    /** Counts the memory that the caller holds for this transaction, in place of the last such number. Throws TOO_LARGE above the limit. */
    void countOtherMemory(long bytes);

    /** Whether the keys are too many for a {@link #footprint}. Also after the end of the transaction. */
    boolean isTooLargeToLock();

    /**
     * The keys on which a transaction depends.
     *
     * @param written those that it has written or locked exclusively
     * @param read the ranges that its commit validates, each as its start and its end
     */
    record Footprint(List<byte[]> written, List<Map.Entry<byte[], byte[]>> read) {}

    /** Also after the end of the transaction. Null if {@link #keepSnapshot} is not possible for its isolation. */
    Footprint footprint();

    /**
     * Continues a transaction under READ_COMMITTED that has only locked keys with another isolation. Its snapshot is the timestamp of
     * this statement, so it is newer than the locks.
     */
    void keepSnapshot(TransactionMode.Isolation isolation);

    /** The present length of the undo list. */
    long mark();

    /** Rolls back all buffered writes since {@link #mark()} returned this value. */
    void rollbackTo(long mark);

    /** Whether the transaction has buffered writes or locks. */
    boolean hasWrites();
}
