package org.flotilladb.engine.keyspace;

import java.util.List;
import java.util.Map;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.base.RowProgram;

/**
 * A transaction on the key space. Its reads return the versions at a timestamp, merged with its own buffered writes.
 * Not thread-safe. Neither the caller nor the implementation may change a byte array after it was passed or returned.
 */
public interface KeyTransaction {

    /** Begins a statement. Under READ_COMMITTED its reads see everything that was committed before this call. */
    void beginStatement();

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
    default boolean readNewest(byte[] key, boolean steady) {
        return false;
    }

    /** Why the last call of {@link #readNewest} has returned false. */
    default RemoteReadReason whyNotNewest() {
        return RemoteReadReason.NO_NODE;
    }

    /**
     * Like {@link #readNewest}, for processes without a replica. A replica in another process serves the first read of
     * the statement with one request. Every further read fails with READ_AGAIN.
     *
     * @param beside a key whose newest value is returned with the rows; it is of the same moment or a later one
     * @return false if that is not possible; the call then has no effect
     */
    default boolean readNewestRemotely(byte[] beside) {
        return false;
    }

    /** The value that was returned with the rows of {@link #readNewestRemotely}, or null. */
    default byte[] besideNewest() {
        return null;
    }

    /** Ends a statement that reads the newest versions, and releases its resources. */
    default void endNewest() {}

    /**
     * Describes how this statement reads the part of the key space that contains a key, and which node serves it; null
     * if one process stores the whole key space.
     */
    default String describeReads(byte[] key) {
        return null;
    }

    /** The value of a key, or null. */
    byte[] get(byte[] key);

    /** The values of several keys in their order, with null for missing ones. Needs one round trip for each Region. */
    default List<byte[]> getAll(List<byte[]> keys) {
        return getAll(keys, -1);
    }

    /** Like {@link #getAll}, but without the buffered writes of this transaction. */
    List<byte[]> getAllCommitted(List<byte[]> keys);

    /**
     * Like {@link #getAll(List)}, for values on which the transaction does not depend: under SERIALIZABLE their later
     * change does not make the commit fail. In a statement that reads the newest versions, they may be newer than the
     * rows.
     */
    List<byte[]> peekAll(List<byte[]> keys);

    /** Whether this transaction has written or deleted the key, also its own insert, so that {@link #get} needs no request. */
    boolean buffers(byte[] key);

    /**
     * Opens a cursor over {@code [start, end)} in ascending or, if {@code reverse}, descending key order. The result is
     * merged with the buffered writes at the time of this call; later writes of this transaction may be missing. All
     * rows are read at the timestamp of this statement, also if other statements begin in the meantime. Pages are
     * fetched on demand and grow; {@code limitHint} (0: none) is the number of rows that the caller probably needs.
     */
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
    default boolean canEvaluate(byte[] start, byte[] end) {
        return false;
    }

    /** The newest format of programs that all nodes know. */
    default int programFormat() {
        return 1;
    }

    /**
     * Like an ascending {@link #scan}, but the nodes that store the rows pass them to a {@link RowProgram} and return its results.
     * Requires {@link #canEvaluate}.
     *
     * @param limitHint how many rows the program must probably see; 0 if that is unknown
     */
    default ResultCursor evaluate(byte[] start, byte[] end, byte[] program, int limitHint) {
        throw new UnsupportedOperationException("this key space runs no programs");
    }

    /**
     * An ascending {@link #scan} of keys whose values, appended to a prefix, are other keys. The result is a {@link ReferenceCursor} if
     * the nodes may return the values of those keys with the scan.
     */
    default KeyCursor scanReferences(byte[] start, byte[] end, byte[] keyPrefix, int limitHint) {
        return scan(start, end, false, limitHint);
    }

    /** Buffers a write, regardless of the present value. */
    void put(byte[] key, byte[] value);

    /**
     * Buffers a write of a key that must not exist when the transaction commits; otherwise the commit fails with
     * CONFLICT. The key must also be absent in this transaction's own view.
     */
    void insert(byte[] key, byte[] value);

    /** Buffers a deletion. */
    void delete(byte[] key);

    /**
     * Buffers a single write that drops all keys in {@code [start, end)}. After the commit they remain readable, also
     * for older transactions, until they are below the safe point and are removed. Until then {@code start} has the
     * value {@code end}. No key of the range may ever be written again, and no earlier write to it may be committed
     * afterwards.
     */
    void dropRange(byte[] start, byte[] end);

    /**
     * Declares that the transaction mainly drops tables or indexes. Its commit is therefore accepted on a full disk.
     */
    default void makesRoom() {}

    /**
     * Declares that no other transaction writes keys with these prefixes while this one runs. The commit may then skip the search
     * for conflicts of a {@link #put}, which is a seek for each key.
     */
    default void owns(List<byte[]> prefixes) {}

    /** Declares that the transaction commits a DDL statement. All statements of all processes depend on its locks. */
    default void changesCatalog() {}

    /**
     * Under SERIALIZABLE, adds the key to the transaction's reads: the commit fails if another transaction has written
     * it since the start.
     */
    void dependOn(byte[] key);

    /**
     * Adds a shared lock on a key. The commit fails if another transaction writes or deletes the key between this
     * statement's read timestamp and the commit. Two shared locks do not conflict. Foreign keys use them on the
     * parent's reference key.
     */
    void lockShared(byte[] key);

    /**
     * Declares that the following writes to keys with this prefix are planned with the schema that this statement has
     * read. The commit fails with CONFLICT if {@link KeySpace#raiseFence a fence} has been raised for the prefix since.
     */
    void plans(byte[] prefix);

    /** Returns whether a call of {@link #plans} for this prefix still holds. An implementation may always return false. */
    default boolean hasPlanned(byte[] prefix) {
        return false;
    }

    /**
     * Locks a key exclusively, before it is written or for FOR UPDATE. Waits at most the transaction's lock timeout.
     * Returns the newest value, merged with the buffered writes, or null. Under READ_COMMITTED that value may be newer
     * than those that the statement reads; under SNAPSHOT a newer version causes a CONFLICT. The caller decides whether
     * to lock: a single optimistic statement need not, because its commit detects conflicts.
     */
    default byte[] lock(byte[] key) {
        return lock(key, -1);
    }

    /** Like {@link #lock(byte[])}, but waits at most {@code waitMs}; negative: the transaction's own lock timeout. */
    byte[] lock(byte[] key, long waitMs);

    /** Like {@link #lock(byte[], long)}, for FOR UPDATE. The lock also protects the other transactions of the application. */
    default byte[] lockForUpdate(byte[] key, long waitMs) {
        return lock(key, waitMs);
    }

    /** Lets the locks of FOR UPDATE outlast the failure of a node from now on, and not only after 100 ms. Throws LOCK_LOST. */
    default void secureLocks() {}

    /** Marks a transaction of the application in this process, before its commit and its first lock of FOR UPDATE. */
    default void joinApplication() {}

    /** @param isNewer whether the value may be newer than those that the statement reads */
    record LockedValue(byte[] value, boolean isNewer) {}

    /**
     * Reads and locks an existing key with one request. Returns null if the key is missing, or if this is not possible. The
     * caller then reads and locks it as usual.
     */
    default LockedValue lockIfPresent(byte[] key, long waitMs) {
        return null;
    }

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
    default boolean lockNewLater(List<byte[]> keys) {
        return false;
    }

    /**
     * Locks keys that this statement has read, without a wait. Throws UNCONFIRMED if another transaction holds one of them, or
     * has changed it since.
     */
    void lockUnchanged(List<byte[]> keys);

    /**
     * Reads the committed values of keys together, and keeps them for the reads of this statement. Returns those of the first
     * keys, as far as they fit a few megabytes.
     */
    default List<byte[]> prefetch(List<byte[]> keys) {
        return List.of();
    }

    /**
     * Requests this statement's read timestamp now, so that the catalog epoch in the response is equally recent. Does nothing
     * after {@link #deferTimestamp}.
     */
    void start();

    /**
     * Lets a statement that has just begun run without its timestamp. Any later call may take it, and throws UNCONFIRMED if the
     * statement would have read other rows or another catalog epoch at it.
     *
     * @param readsEarly false if the first read takes the timestamp
     */
    default void deferTimestamp(boolean readsEarly) {}

    /** Takes a deferred timestamp that is still missing, also after the end of the transaction. Only then are results valid. */
    default void confirm() {}

    /** Undoes the writes and plans of a statement whose deferred timestamp is still missing, and returns whether it is. */
    default boolean dropUnconfirmed() {
        return false;
    }

    /** From now on the requests of the transaction count there. */
    default void measureWith(StatementWaits waits) {}

    /** Identifies the transaction to others; 0 until it needs a timestamp. Any thread. */
    default long startTs() {
        return 0;
    }

    /** 0 unless writes were committed. */
    default long commitTs() {
        return 0;
    }

    /** How far a commit of many keys has come, or -1. Any thread. */
    default int commitPercent() {
        return -1;
    }

    /** The keys that the open transaction has locked. Any thread. */
    default List<byte[]> lockedKeys() {
        return List.of();
    }

    /**
     * Returns whether the caller should write a key without locking it first, because the locks have used up their memory. The commit then
     * fails if another transaction has changed the key since this one began.
     */
    default boolean skipsLock() {
        return false;
    }

    /** Counts the memory that the caller holds for this transaction, in place of the last such number. Throws TOO_LARGE above the limit. */
    default void countOtherMemory(long bytes) {}

    /** Whether the keys are too many for a {@link #footprint}. Also after the end of the transaction. */
    default boolean isTooLargeToLock() {
        return false;
    }

    /**
     * The keys on which a transaction depends.
     *
     * @param written those that it has written or locked exclusively
     * @param read the ranges that its commit validates, each as its start and its end
     */
    record Footprint(List<byte[]> written, List<Map.Entry<byte[], byte[]>> read) {}

    /** Also after the end of the transaction. Null if {@link #keepSnapshot} is not possible for its isolation. */
    default Footprint footprint() {
        return null;
    }

    /**
     * Continues a transaction under READ_COMMITTED that has only locked keys with another isolation. Its snapshot is the timestamp of
     * this statement, so it is newer than the locks.
     */
    default void keepSnapshot(TransactionMode.Isolation isolation) {
        throw new UnsupportedOperationException("this key space cannot change the isolation of a transaction");
    }

    /** The present length of the undo list. */
    long mark();

    /** Rolls back all buffered writes since {@link #mark()} returned this value. */
    void rollbackTo(long mark);

    /** Whether the transaction has buffered writes or locks. */
    boolean hasWrites();

    /**
     * Commits. Returns when the transaction is durable on a majority of replicas. Throws CONFLICT if it was not
     * committed, and UNKNOWN_OUTCOME if the outcome could not be determined in time. The transaction has ended in every
     * case.
     */
    void commit();

    /** Ends the transaction without effect. Never throws because of network errors. */
    void rollback();
}
