package org.flotilladb.engine.internal.catalog;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;

/**
 * Small transactions on the key space that are independent of the transactions of users: counters, catalog records and
 * reads of the catalog. Safe for many threads.
 */
public final class AutonomousTransactions {
    private static final int MAX_ATTEMPTS = 100;
    private static final long LOCK_TIMEOUT_MS = 5000;

    /** The reads and writes of one transaction. They run again after a conflict. */
    public interface Work {
        long run(KeyTransaction transaction);
    }

    /** The reads of one transaction. */
    public interface Reads<T, E extends Exception> {
        T run(StatementTransaction reader) throws E;
    }

    private final KeySpace keySpace;

    public AutonomousTransactions(KeySpace keySpace) {
        this.keySpace = keySpace;
    }

    public KeySpace keySpace() {
        return keySpace;
    }

    /** Runs and commits a transaction, and repeats it after a conflict. */
    public long run(Work work) {
        return ConflictBackoff.repeat(MAX_ATTEMPTS, ConflictBackoff.after(FailureKind.CONFLICT), () -> {
            KeyTransaction transaction = reader();
            boolean committed = false;
            try {
                long result = work.run(transaction);
                transaction.commit();
                committed = true;
                return result;
            } finally {
                if (!committed) {
                    transaction.rollback();
                }
            }
        });
    }

    /**
     * Adds {@code step} to a counter.
     *
     * @return the value before, or {@code first} if the counter did not exist
     */
    public long advance(byte[] key, long first, long step) {
        return run(transaction -> {
            byte[] stored = transaction.get(key);
            long before = stored == null ? first : StoredNumber.of(stored);
            transaction.put(key, StoredNumber.toBytes(before + step));
            return before;
        });
    }

    /** Sets a counter to {@code minimum} if it is below. */
    void raise(byte[] key, long minimum) {
        run(transaction -> {
            if (StoredNumber.of(transaction.get(key)) < minimum) {
                // H2 removes the primary key of a table that it drops, which must work on a full disk.
                transaction.makesRoom();
                transaction.put(key, StoredNumber.toBytes(minimum));
            }
            return minimum;
        });
    }

    /** Runs reads at one timestamp, and ends their transaction. An open one would delay MVCC garbage collection. */
    public <T, E extends Exception> T read(Reads<T, E> reads) throws E {
        StatementTransaction reader = reader();
        try {
            return reads.run(reader);
        } finally {
            reader.rollback();
        }
    }

    /** Begins a transaction whose reads share one timestamp. The caller rolls it back. */
    public StatementTransaction reader() {
        return keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, LOCK_TIMEOUT_MS));
    }

    /** Begins a transaction that can read the newest versions. The caller rolls it back. */
    public StatementTransaction newestReader() {
        return keySpace.begin(new TransactionMode(TransactionMode.Isolation.READ_COMMITTED, false, LOCK_TIMEOUT_MS));
    }

    /** Begins a transaction that locks keys without waiting, and reads the newest versions. The caller ends it. */
    public KeyTransaction locker() {
        return keySpace.begin(new TransactionMode(TransactionMode.Isolation.READ_COMMITTED, true, 0));
    }

    /** Waits until no other transaction holds a lock on the key. Fails with LOCK_TIMEOUT after {@code timeoutMs}. */
    public void awaitUnlocked(byte[] key, long timeoutMs) {
        KeyTransaction waiter =
                keySpace.begin(new TransactionMode(TransactionMode.Isolation.READ_COMMITTED, true, timeoutMs));
        try {
            waiter.lock(key);
        } finally {
            waiter.rollback();
        }
    }
}
