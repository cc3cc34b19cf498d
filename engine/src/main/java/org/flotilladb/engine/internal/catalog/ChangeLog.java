package org.flotilladb.engine.internal.catalog;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.result.Row;
import org.h2.value.Value;
import org.h2.value.ValueLob;
import org.h2.value.ValueNull;

/**
 * Names the rows of a table that were written since a job has begun to change it. The job copies these rows again. Each
 * write adds a key of its own in the writer's transaction, so writers conflict neither with each other nor with the job.
 * Immutable.
 */
public final class ChangeLog {

    /**
     * One write.
     *
     * @param rowBytes about the size of the row, before or after the write
     * @param oldRow the encoded row before the write, with NULL for its LOBs; empty after an insert
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Entry(long rowNumber, long rowBytes, byte[] oldRow) {}

    private final long job;
    private final byte[] prefix;

    public ChangeLog(long database, long table, long job) {
        this.job = job;
        this.prefix = CatalogKeys.changeLog(database, table, job);
    }

    public long job() {
        return job;
    }

    public byte[] prefix() {
        return prefix;
    }

    /** Returns the common prefix of the entries of one row. */
    public byte[] prefix(long rowNumber) {
        return new KeyBytes(prefix).addSigned(rowNumber).toBytes();
    }

    /** Logs a write. A row is null if it does not exist. */
    public void add(KeyTransaction transaction, RowLayout layout, Row oldRow, Row newRow) {
        if (oldRow != null && newRow != null && oldRow.getKey() != newRow.getKey()) {
            add(transaction, layout, oldRow, null);
            add(transaction, layout, null, newRow);
            return;
        }
        RowWriter value = new RowWriter();
        value.number(Math.max(sizeBytes(oldRow), sizeBytes(newRow)));
        value.block(oldRow == null ? new byte[0] : layout.encode(withoutLobs(oldRow)));
        byte[] key = new KeyBytes(prefix)
                .addSigned((oldRow == null ? newRow : oldRow).getKey())
                .addSigned(ThreadLocalRandom.current().nextLong())
                .toBytes();
        transaction.put(key, value.toBytes());
    }

    private static long sizeBytes(Row row) {
        return row == null ? 0 : Math.max(0, row.getMemory());
    }

    /** The job needs the old row only to find its index entries, and no index contains a LOB. */
    private static Value[] withoutLobs(Row row) {
        Value[] values = row.getValueList().clone();
        Arrays.setAll(values, i -> values[i] instanceof ValueLob ? ValueNull.INSTANCE : values[i]);
        return values;
    }

    public Entry parse(byte[] key, byte[] value) {
        RowReader in = new RowReader(value);
        return new Entry(KeyBytes.signedAt(key, prefix.length), in.number(), in.block());
    }
}
