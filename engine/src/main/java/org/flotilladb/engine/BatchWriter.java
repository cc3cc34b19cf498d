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

    /** Runs one transaction. */
    public interface Commit<T> {
        void run(List<T> batch) throws SQLException;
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

    public BatchWriter(int threads, Commit<T> commit) {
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
        if (isFull) {
            endBatch();
        }
        return isFull;
    }

    /** Lets the next row begin another transaction. */
    public void endBatch() throws SQLException {
        if (batch.isEmpty()) {
            return;
        }
        while (!pending.isEmpty() && (pending.size() == threads || pendingBytes + batchBytes > MAX_PENDING_BYTES)) {
            awaitOldest();
        }
        List<T> rows = batch;
        pending.add(new Pending(
                workers.call(() -> {
                    commit.run(rows);
                    return null;
                }),
                batchBytes));
        pendingBytes += batchBytes;
        batch = new ArrayList<>();
        batchKeys = 0;
        batchBytes = 0;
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
