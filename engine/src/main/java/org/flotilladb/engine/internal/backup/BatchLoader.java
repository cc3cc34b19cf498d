package org.flotilladb.engine.internal.backup;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Writes keys into a staged database, in concurrent transactions of a limited size. Used by one thread. */
final class BatchLoader implements AutoCloseable {
    private static final int BATCH_KEYS = 4096;
    private static final long BATCH_BYTES = 1 << 20;

    /** A single row may be larger. It is then the only pending batch. */
    private static final long MAX_PENDING_BYTES = 12 << 20;

    private record Pending(CompletableFuture<Void> commit, long sizeBytes) {}

    private final StagedDatabase database;
    private final int threads;
    private final WorkerThreads workers;
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();
    private long pendingBytes;
    private List<byte[]> batch = new ArrayList<>();
    private long batchBytes;

    BatchLoader(StagedDatabase database, int threads) {
        this.database = database;
        this.threads = threads;
        this.workers = new WorkerThreads("flotilla-restore", threads);
    }

    /** Returns whether the key has completed a batch. Throws the error of an earlier batch. */
    boolean add(byte[] key, byte[] value) {
        batch.add(key);
        batch.add(value);
        batchBytes += key.length + value.length;
        boolean isFull = batch.size() == 2 * BATCH_KEYS || batchBytes >= BATCH_BYTES;
        if (isFull) {
            send();
        }
        return isFull;
    }

    /** Returns when all keys are committed. */
    void finish() {
        if (!batch.isEmpty()) {
            send();
        }
        while (!pending.isEmpty()) {
            awaitOldest();
        }
    }

    private void send() {
        while (!pending.isEmpty() && (pending.size() == threads || pendingBytes + batchBytes > MAX_PENDING_BYTES)) {
            awaitOldest();
        }
        List<byte[]> entries = batch;
        pending.add(new Pending(CompletableFuture.runAsync(() -> database.write(entries), workers), batchBytes));
        pendingBytes += batchBytes;
        batch = new ArrayList<>();
        batchBytes = 0;
    }

    private void awaitOldest() {
        Pending oldest = pending.remove();
        pendingBytes -= oldest.sizeBytes();
        try {
            oldest.commit().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /** Waits for the running transactions. The caller has another error if there are any. */
    @Override
    public void close() {
        pending.forEach(each -> each.commit().exceptionally(error -> null).join());
        workers.close();
    }
}
