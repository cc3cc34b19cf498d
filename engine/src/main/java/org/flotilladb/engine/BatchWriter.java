package org.flotilladb.engine;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.threads.Workers;

/**
 * Divides the rows of a load into transactions, and commits them on other threads while the caller reads on. With one such thread, a
 * batch begins only after the one before has succeeded. Used by one thread.
 */
public final class BatchWriter<T> implements AutoCloseable {
    /** A transaction within both limits fits one request together with the record of its job, so it needs no locks in its Region. */
    static final int MAX_KEYS = 4000;

    static final long MAX_BYTES = 2 << 20;

    /** A single row may be larger. It is then the only pending batch. */
    private static final long MAX_PENDING_BYTES = 12 << 20;

    /** A later table of a dump may take runs again. */
    private static final int MAX_DOUBLINGS = 4;

    /** Runs one transaction. */
    public interface Commit<T> {
        void run(List<T> batch) throws SQLException;
    }

    /** Runs a transaction that has its own rows. */
    public interface Transaction {
        void run() throws SQLException;
    }

    /** Tries to commit the rows of several batches as one sorted run. Returns false if it has committed nothing. */
    public interface RunAttempt<T> {
        boolean commits(List<T> rows) throws SQLException;
    }

    private record Pending(CompletableFuture<Void> outcome, long sizeBytes) {}

    private final int threads;
    private final Commit<T> commit;
    private final Workers workers;
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();
    private long pendingBytes;

    private List<T> batch = new ArrayList<>();
    private int batchKeys;
    private long batchBytes;

    /** Null if each batch is a transaction. */
    private final RunAttempt<T> runs;

    /** Full batches that wait for others. */
    private List<List<T>> gathered = new ArrayList<>();

    private long gatheredBytes;

    /** How many groups of batches follow without an attempt. It doubles with each refusal. Only the writing thread uses these two. */
    private long withoutAttempt;

    private int refusals;

    public BatchWriter(int threads, Commit<T> commit) {
        this(threads, commit, null);
    }

    /** Commits on one thread. */
    public BatchWriter(Commit<T> commit, RunAttempt<T> runs) {
        this(1, commit, runs);
    }

    private BatchWriter(int threads, Commit<T> commit, RunAttempt<T> runs) {
        this.runs = runs;
        this.threads = threads;
        this.commit = commit;
        this.workers = new Workers("flotilla-load", threads);
    }

    /**
     * Returns whether the row has completed a batch. Throws the error of an earlier batch.
     *
     * @param keys how many keys this row writes, and probably the next one
     */
    public boolean add(T row, int keys, long sizeBytes) throws SQLException {
        batch.add(row);
        batchKeys += keys;
        batchBytes += sizeBytes;
        boolean isFull = batchKeys + keys > MAX_KEYS || batchBytes >= MAX_BYTES;
        // The sizes are those of objects on the heap, about twice those in a run.
        if (isFull && runs != null && keys == 1 && gatheredBytes + batchBytes < 2L * RunWriter.RUN_BYTES) {
            gather();
        } else if (isFull) {
            endBatch();
        }
        return isFull;
    }

    /** Lets the next row begin another transaction. */
    public void endBatch() throws SQLException {
        gather();
        List<List<T>> batches = gathered;
        if (!batches.isEmpty()) {
            start(() -> commitAll(batches), gatheredBytes);
            gathered = new ArrayList<>();
            gatheredBytes = 0;
        }
    }

    private void gather() {
        if (!batch.isEmpty()) {
            gathered.add(batch);
            gatheredBytes += batchBytes;
            batch = new ArrayList<>();
            batchKeys = 0;
            batchBytes = 0;
        }
    }

    private void commitAll(List<List<T>> batches) throws SQLException {
        if (batches.size() > 1 && withoutAttempt-- <= 0) {
            if (runs.commits(batches.stream().flatMap(List::stream).toList())) {
                refusals = 0;
                return;
            }
            withoutAttempt = (1L << Math.min(refusals++, MAX_DOUBLINGS)) - 1;
        }
        for (List<T> each : batches) {
            commit.run(each);
        }
    }

    /** Lets a transaction follow the rows so far, like a batch of this size. */
    public void addTransaction(Transaction transaction, long sizeBytes) throws SQLException {
        endBatch();
        start(transaction, sizeBytes);
    }

    private void start(Transaction transaction, long sizeBytes) throws SQLException {
        while (!pending.isEmpty() && (pending.size() == threads || pendingBytes + sizeBytes > MAX_PENDING_BYTES)) {
            awaitOldest();
        }
        pending.add(new Pending(
                workers.call(() -> {
                    transaction.run();
                    return null;
                }),
                sizeBytes));
        pendingBytes += sizeBytes;
    }

    /** Returns when all rows are committed. */
    public void flush() throws SQLException {
        endBatch();
        while (!pending.isEmpty()) {
            awaitOldest();
        }
    }

    private void awaitOldest() throws SQLException {
        Pending oldest = pending.remove();
        pendingBytes -= oldest.sizeBytes();
        try {
            oldest.outcome().join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof SQLException cause) {
                throw cause;
            } else if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /** Waits for the running transactions, and drops the other rows. The caller has an error of its own if there are any. */
    @Override
    public void close() {
        pending.forEach(each -> each.outcome().exceptionally(error -> null).join());
        workers.finish();
    }
}
