package org.flotilladb.engine;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.KeyRun;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Puts ascending keys that no other client writes, in many transactions without an order. They go as sorted runs, and in small batches where
 * that is not possible. Used by one thread.
 */
public final class RunWriter implements AutoCloseable {
    /** A client, a leader and its log each have a few copies of a run on their heaps. */
    public static final int RUN_BYTES =
            (int) Math.min(4 << 20, Runtime.getRuntime().maxMemory() / 64);

    private static final int FIRST_RUN_BYTES = 128 << 10;

    /** Whether the keys of a run must be written one by one. */
    public static final Predicate<Exception> IS_REFUSAL =
            ConflictBackoff.after(FailureKind.UNCONFIRMED, FailureKind.TOO_LARGE);

    /** Commits one transaction with these writes, which come last in it. It may repeat them. Called on several threads. */
    public interface Commit {
        void run(Consumer<KeyTransaction> writes);
    }

    private final Commit commit;
    private final BatchWriter<Void> runs;
    private KeyRun run = new KeyRun(0);

    /** Doubles from run to run, so that the Stores get their work early. */
    private long limitBytes = Math.min(RUN_BYTES, FIRST_RUN_BYTES);

    public RunWriter(int threads, Commit commit) {
        this.commit = commit;
        this.runs = new BatchWriter<>(threads, none -> {});
    }

    /** Returns whether the key has begun a new run. Throws the error of an earlier one. */
    public boolean add(byte[] key, byte[] value) throws SQLException {
        // The first byte is the kind of a key, and other databases have their keys between two kinds.
        boolean begins = run.count() > 0
                && (run.sizeBytes() + KeyRun.sizeOf(key, value) > limitBytes || key[0] != run.firstKey()[0]);
        if (begins) {
            endRun();
        }
        run.add(key, value);
        return begins;
    }

    private void endRun() throws SQLException {
        KeyRun full = run;
        runs.addTransaction(() -> write(full), full.sizeBytes());
        limitBytes = Math.clamp(2 * full.sizeBytes(), limitBytes, RUN_BYTES);
        run = new KeyRun((int) Math.min(RUN_BYTES, full.sizeBytes()));
    }

    /** Returns when all keys are committed. */
    public void flush() throws SQLException {
        if (run.count() > 0) {
            endRun();
        }
        runs.flush();
    }

    private void write(KeyRun keys) {
        if (keys.sizeBytes() <= RUN_BYTES) {
            try {
                commit.run(transaction -> transaction.insertRun(keys));
                return;
            } catch (KeySpaceException e) {
                if (!IS_REFUSAL.test(e)) {
                    throw e;
                }
            }
        }
        List<Map.Entry<byte[], byte[]>> batch = new ArrayList<>();
        long batchBytes = 0;
        for (KeyRun.Reader reader = keys.reader(); reader.next(); ) {
            if (batch.size() == BatchWriter.MAX_KEYS || batchBytes >= BatchWriter.MAX_BYTES) {
                put(batch);
                batch.clear();
                batchBytes = 0;
            }
            batch.add(Map.entry(reader.key(), reader.value()));
            batchBytes +=
                    KeyRun.sizeOf(batch.getLast().getKey(), batch.getLast().getValue());
        }
        put(batch);
    }

    private void put(List<Map.Entry<byte[], byte[]>> batch) {
        try {
            commit.run(transaction -> batch.forEach(entry -> transaction.put(entry.getKey(), entry.getValue())));
        } catch (KeySpaceException e) {
            if (e.kind() != FailureKind.TOO_LARGE || batch.size() == 1) {
                throw e;
            }
            put(batch.subList(0, batch.size() / 2));
            put(batch.subList(batch.size() / 2, batch.size()));
        }
    }

    @Override
    public void close() {
        runs.close();
    }
}
