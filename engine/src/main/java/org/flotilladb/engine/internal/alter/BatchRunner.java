package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Runs the small transactions of a job. Each batch commits the checkpoint with its writes, so none is lost or repeated, and
 * a former owner commits nothing. Used by the thread of the job.
 */
final class BatchRunner {

    /** The threads that {@link #put}: one transaction is prepared while the Stores write the other. */
    static final int WRITERS = 2;

    private static final int MAX_ATTEMPTS = 32;
    private static final Predicate<Exception> IS_CONFLICT = ConflictBackoff.after(FailureKind.CONFLICT);
    private static final Predicate<Exception> IS_TOO_LARGE = ConflictBackoff.after(FailureKind.TOO_LARGE);

    /** The work of one transaction. It may run again, and changes only the checkpoint that it receives. */
    interface Batch {
        void run(KeyTransaction transaction, ChangeCheckpoint next, int maxKeys) throws SQLException;
    }

    private final AutonomousTransactions transactions;
    private final long databaseId;
    private final LeasedJob job;
    private ChangeCheckpoint state;
    private int maxKeys = KeyBatch.MAX_KEYS;
    private final AtomicLong commits = new AtomicLong();

    BatchRunner(FlotillaDatabase database, LeasedJob job) {
        this.transactions = database.transactions();
        this.databaseId = database.id();
        this.job = job;
    }

    /** Reads the committed checkpoint. It is unknown after an error. */
    void load() {
        state = ChangeCheckpoint.of(databaseId, job.checkpoint());
        if (state == null) {
            throw new KeySpaceException(FailureKind.CLOSED, "A newer release must continue job " + job.id() + ".");
        }
    }

    /** Returns the last committed checkpoint, which the caller must not change. */
    ChangeCheckpoint state() {
        return state;
    }

    long commits() {
        return commits.get();
    }

    /** Runs a batch after the pause that the load of the cluster requires. */
    void runPaced(Batch batch) throws SQLException {
        try (OwnedJob.Step step = job.step()) {
            run(batch);
        }
    }

    void run(Batch batch) throws SQLException {
        ConflictBackoff.repeat(
                MAX_ATTEMPTS, e -> IS_CONFLICT.test(e) || (IS_TOO_LARGE.test(e) && halvesBatch()), () -> commit(batch));
    }

    /** Like {@link #run}, for a batch that has its own size. */
    void runWhole(Batch batch) throws SQLException {
        ConflictBackoff.repeat(MAX_ATTEMPTS, IS_CONFLICT, () -> commit(batch));
    }

    private boolean halvesBatch() {
        boolean isPossible = maxKeys > 1;
        maxKeys = Math.max(1, maxKeys / 2);
        return isPossible;
    }

    private Void commit(Batch batch) throws SQLException {
        job.checkRunning();
        ChangeCheckpoint next = state.copy();
        KeyTransaction transaction = transactions.reader();
        boolean isCommitted = false;
        try {
            batch.run(transaction, next, maxKeys);
            job.save(transaction, next.toBytes());
            transaction.commit();
            isCommitted = true;
        } finally {
            if (!isCommitted) {
                transaction.rollback();
            }
        }
        state = next;
        commits.incrementAndGet();
        return null;
    }

    /** Writes keys that the job would write again after a crash, so without a checkpoint. Several threads may call it at the same time. */
    void put(Consumer<KeyTransaction> writes) {
        try (OwnedJob.Step step = job.step()) {
            transactions.run(transaction -> {
                job.confirmOwner(transaction);
                writes.accept(transaction);
                return 0;
            });
            commits.incrementAndGet();
        }
    }

    /** Runs reads at one timestamp. */
    <T> T read(AutonomousTransactions.Reads<T, SQLException> reads) throws SQLException {
        return transactions.read(reads);
    }
}
