package org.flotilladb.engine.internal.lob;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.message.DbException;
import org.h2.value.Value;
import org.h2.value.ValueClob;
import org.h2.value.ValueLob;

/**
 * The LOBs of one database that are too large for their rows. Thread-safe.
 *
 * <p>The chunks are committed before their row, a few at a time, so that a LOB may be larger than a transaction. Until
 * the row is committed, two keys connect the chunks with the row's transaction:
 *
 * <ol>
 * <li>The row's transaction locks and writes the key {@code committed}. The key therefore exists if the row exists.
 * <li>The key {@code pending} is committed before the first chunk and changes with every further one. With it the
 *     cleaner finds the LOB.
 * </ol>
 *
 * <p>A transaction that deletes or replaces a LOB drops the range of its chunks. Readers that still see the row also
 * see the chunks.
 */
public final class LobStorage {
    static final int CHUNK_BYTES = 512 << 10;

    /** The number of chunks in one transaction. */
    private static final int CHUNKS_TOGETHER = 4;

    private static final int MAX_ATTEMPTS = 5;
    private static final long WRITTEN = 0;
    private static final long ABANDONED = 1;

    /** Runs a small transaction until it commits. */
    public interface Autonomous {
        long run(ToLongFunction<KeyTransaction> work);
    }

    private final long database;
    private final Autonomous autonomous;
    private final Supplier<KeyTransaction> reader;
    private final LongSupplier ids;
    private final LobCleaner cleaner;

    /**
     * Opens the LOBs of a database.
     *
     * @param reader begins a transaction that reads at one timestamp
     * @param locker begins a transaction that reads the newest versions and does not wait for locks
     * @param ids returns unique numbers from 1, across all processes
     */
    public LobStorage(
            long database,
            Autonomous autonomous,
            Supplier<KeyTransaction> reader,
            Supplier<KeyTransaction> locker,
            LongSupplier ids) {
        this.database = database;
        this.autonomous = autonomous;
        this.reader = reader;
        this.ids = ids;
        this.cleaner = new LobCleaner(database, autonomous, reader, locker);
    }

    /** The key of the counter from which {@code ids} are taken. */
    public static byte[] idKey(long database) {
        return LobKeys.nextId(database);
    }

    /** The cleaner for the chunks of rows that were never committed. */
    public LobCleaner cleaner() {
        return cleaner;
    }

    /** The reference for a row, if the value was read from a row or written for one; null for any other value. */
    public static StoredLob stored(Value value) {
        LobContent content = LobContent.of(value);
        return content == null ? null : content.stored();
    }

    /** Whether the bytes of a value are outside the heap and H2's storage. */
    public static boolean isOutside(Value value) {
        return LobContent.of(value) != null;
    }

    /** Creates the value for the reference in a row. */
    public Value value(int valueType, StoredLob lob) {
        byte[] prefix = LobKeys.lob(database, lob.table(), lob.id());
        LobContent content = new LobContent(() -> new ChunkStream(reader, prefix, lob.sizeBytes()), lob);
        long number = Long.MIN_VALUE + 2 * lob.id();
        return valueType == Value.CLOB
                ? content.clob(number, lob.sizeBytes(), lob.characters())
                : content.blob(number, lob.sizeBytes());
    }

    /**
     * Copies a value into the key space, for a row that a transaction is about to write.
     *
     * @param table the number of the row's table
     * @param checkCanceled called from time to time; throws when the statement was cancelled
     */
    public Value write(KeyTransaction row, long table, ValueLob value, Runnable checkCanceled) {
        long id = ids.getAsLong();
        byte[] committed = LobKeys.committed(database, id);
        row.lock(committed, -1);
        row.put(committed, new byte[] {1});
        byte[] pending = LobKeys.pending(database, id);
        autonomous.run(transaction -> {
            transaction.put(pending, LobKeys.pendingValue(table, 0));
            return WRITTEN;
        });
        cleaner.later();
        long sizeBytes;
        try (InputStream in = value.getInputStream()) {
            sizeBytes = writeChunks(LobKeys.lob(database, table, id), table, pending, in, checkCanceled);
        } catch (IOException e) {
            throw DbException.convertIOException(e, null);
        }
        long characters = value instanceof ValueClob ? value.charLength() : 0;
        return value(value.getValueType(), new StoredLob(table, id, sizeBytes, characters));
    }

    private long writeChunks(byte[] lob, long table, byte[] pending, InputStream in, Runnable checkCanceled)
            throws IOException {
        long sizeBytes = 0;
        long next = 0;
        List<byte[]> chunks = new ArrayList<>(CHUNKS_TOGETHER);
        boolean ended = false;
        while (!ended) {
            checkCanceled.run();
            chunks.clear();
            while (!ended && chunks.size() < CHUNKS_TOGETHER) {
                byte[] chunk = in.readNBytes(CHUNK_BYTES);
                ended = chunk.length < CHUNK_BYTES;
                if (chunk.length > 0) {
                    chunks.add(chunk);
                    sizeBytes += chunk.length;
                }
            }
            if (!chunks.isEmpty()) {
                commit(lob, table, pending, next, chunks);
                next += chunks.size();
            }
        }
        return sizeBytes;
    }

    private void commit(byte[] lob, long table, byte[] pending, long first, List<byte[]> chunks) {
        // Writing the same chunks again is harmless.
        long result = ConflictBackoff.repeat(
                MAX_ATTEMPTS,
                ConflictBackoff.after(FailureKind.UNKNOWN_OUTCOME),
                () -> autonomous.run(transaction -> put(transaction, lob, table, pending, first, chunks)));
        if (result == ABANDONED) {
            throw new KeySpaceException(
                    FailureKind.CONFLICT, "The transaction has lost the lock on a LOB that it writes: run it again.");
        }
    }

    /**
     * Writes chunks and the key {@code pending}. A key of a dropped range must never be written. The cleaner deletes
     * {@code pending} when it drops the range, so one of the two transactions fails.
     */
    private static long put(
            KeyTransaction transaction, byte[] lob, long table, byte[] pending, long first, List<byte[]> chunks) {
        if (transaction.get(pending) == null) {
            return ABANDONED;
        }
        transaction.put(pending, LobKeys.pendingValue(table, first + chunks.size()));
        for (int i = 0; i < chunks.size(); i++) {
            transaction.put(LobKeys.chunk(lob, first + i), chunks.get(i));
        }
        return WRITTEN;
    }

    /** Drops the chunks in the transaction that deletes or changes the row. */
    public void drop(KeyTransaction row, StoredLob lob) {
        byte[] prefix = LobKeys.lob(database, lob.table(), lob.id());
        row.dropRange(prefix, KeyBytes.after(prefix));
    }

    /** Lets the cleaner drop the LOBs of a table that is dropped or truncated without reading its rows. */
    public void dropTable(KeyTransaction definition, long table) {
        byte[] prefix = LobKeys.table(database, table);
        if (definition.scan(prefix, KeyBytes.after(prefix), false, 1).next()) {
            definition.put(LobKeys.droppedTable(database, table), new byte[] {1});
            cleaner.later();
        }
    }
}
