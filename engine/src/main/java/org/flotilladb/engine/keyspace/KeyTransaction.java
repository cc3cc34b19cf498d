package org.flotilladb.engine.keyspace;

import java.util.Arrays;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.KeyRun;

/**
 * A transaction on the key space. Its reads return the versions at a timestamp, merged with its own buffered writes. The path of SQL
 * statements needs more, and uses {@link StatementTransaction}.
 *
 * <p>Not thread-safe. Neither the caller nor the implementation may change a byte array after it was passed or returned.
 */
public interface KeyTransaction {
    /**
     * In place of the expected rows of a scan whose caller reads all of them, and only once. Its pages are large, are read ahead, and
     * are not added to the row cache.
     */
    int BULK = -1;

    /** Begins a statement. Under READ_COMMITTED its reads see everything that was committed before this call. */
    void beginStatement();

    /** The value of a key, or null. */
    byte[] get(byte[] key);

    /** The values of several keys in their order, with null for missing ones. Needs one round trip for each Region. */
    List<byte[]> getAll(List<byte[]> keys);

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
    KeyCursor scan(byte[] start, byte[] end, boolean reverse, int limitHint);

    /** Buffers a write, regardless of the present value. */
    void put(byte[] key, byte[] value);

    /**
     * Buffers a write of a key that must not exist when the transaction commits; otherwise the commit fails with
     * CONFLICT. The key must also be absent in this transaction's own view.
     */
    void insert(byte[] key, byte[] value);

    /**
     * Buffers many new keys at a fraction of the cost of {@link #insert}. The transaction must not use their span again. This call or the commit
     * fails with UNCONFIRMED if the shortcut is not possible, for example because their span has had another key, or is in several
     * Regions. Nothing is committed then, and the caller writes the keys one by one.
     */
    default void insertRun(KeyRun run) {
        if (scan(run.firstKey(), Arrays.copyOf(run.lastKey(), run.lastKey().length + 1), false, 1)
                .next()) {
            throw new KeySpaceException(FailureKind.UNCONFIRMED, "The span of the sorted run is in use.");
        }
        for (KeyRun.Reader keys = run.reader(); keys.next(); ) {
            insert(keys.key(), keys.value());
        }
    }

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
    void makesRoom();

    /** Declares that the transaction commits a DDL statement. All statements of all processes depend on its locks. */
    void changesCatalog();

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

    /**
     * Requests this statement's read timestamp now, so that the catalog epoch in the response is equally recent. Does nothing
     * after {@link StatementTransaction#deferTimestamp}.
     */
    void start();

    /** Identifies the transaction to others; 0 until it needs a timestamp. Any thread. */
    long startTs();

    /**
     * Commits. Returns when the transaction is durable on a majority of replicas. Throws CONFLICT if it was not
     * committed, and UNKNOWN_OUTCOME if the outcome could not be determined in time. The transaction has ended in every
     * case.
     */
    void commit();

    /** Ends the transaction without effect. Never throws because of network errors. */
    void rollback();
}
