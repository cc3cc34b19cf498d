package org.flotilladb.server.cli.transfer.load;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobInserts.EncodedRow;
import org.flotilladb.server.cli.common.BackgroundTask;
import org.flotilladb.server.cli.transfer.format.LongValue;
import org.flotilladb.server.cli.transfer.format.RowPass;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.flotilladb.server.cli.transfer.types.InvalidValueException;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.ValueConverter;

/** Reads the rows of a file, and converts them on all processors. Used by one thread at a time. */
final class ConvertedRows implements Closeable {
    /** The objects of so many bytes of rows stay in the processor's cache, and die young. */
    private static final int CHUNK_BYTES = 128 << 10;

    private static final int THREADS = Math.min(16, Runtime.getRuntime().availableProcessors());

    /** Covers the objects of a value, so that rows of many short values also fill a batch. */
    private static final int VALUE_OVERHEAD_BYTES = 16;

    /** Limits the long values of a row that are no large objects. Each is on the heap several times while it is converted. */
    private static final long MAX_LOADED_CHARS =
            Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 8);

    /**
     * @param rejection null if the row has its values
     * @param fingerprint of all rows up to this one
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Row(SourceRow source, Object[] values, RejectedRow rejection, long fingerprint, long sizeBytes) {
        Row rejected(String column, String problem) {
            return new Row(source, values, new RejectedRow(source, column, problem), fingerprint, sizeBytes);
        }
    }

    /** @param encoded those of the rows that are not rejected; null unless each of them could be encoded */
    record Chunk(List<Row> rows, List<EncodedRow> encoded) {}

    private record Pending(CompletableFuture<Chunk> chunk, long sizeBytes) {}

    private final Workers workers = new Workers("flotilla-import", THREADS);
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();
    private long pendingBytes;
    private boolean hasEnded;

    private final RowPass in;
    private final int[] fields;
    private final String[] columnNames;
    private final ValueConverter[] converters;
    private final RowFingerprint fingerprint = new RowFingerprint();

    /** @param columns the columns of the table, in the order of the plan */
    ConvertedRows(RowPass in, ImportPlan plan, List<TableColumn> columns) {
        this.in = in;
        this.fields =
                plan.mappings().stream().mapToInt(ImportPlan.Mapping::field).toArray();
        this.columnNames = columns.stream().map(TableColumn::name).toArray(String[]::new);
        this.converters = new ValueConverter[fields.length];
        Arrays.setAll(converters, i -> plan.converter(fields[i], columns.get(i)));
    }

    /** Skips the rows before a checkpoint. Returns false if they are not the rows that the import has read then. */
    boolean skipTo(ImportCheckpoint checkpoint) throws IOException {
        return fingerprint.skipTo(in, checkpoint);
    }

    /** How many rows have been read or skipped. Not all of them have been returned yet. */
    long readRows() {
        return fingerprint.rows();
    }

    /** Returns null at the end of the file. Must not follow {@link #nextChunk}. */
    Row next() throws IOException {
        Row row = read();
        return row == null ? null : converted(row);
    }

    /**
     * Returns the next rows, at least one, or null at the end of the file.
     *
     * @param encoder for the rows that this call reads ahead; may be null
     */
    Chunk nextChunk(JobInserts.Encoder encoder) throws IOException {
        while (!hasEnded && pendingBytes < 2L * THREADS * CHUNK_BYTES) {
            List<Row> rows = new ArrayList<>();
            long sizeBytes = 0;
            while (sizeBytes < CHUNK_BYTES && !hasEnded) {
                Row row = read();
                hasEnded = row == null;
                if (row != null) {
                    rows.add(row);
                    sizeBytes += row.sizeBytes;
                }
            }
            if (!rows.isEmpty()) {
                pending.add(new Pending(workers.call(() -> chunk(rows, encoder)), sizeBytes));
                pendingBytes += sizeBytes;
            }
        }
        Pending oldest = pending.poll();
        pendingBytes -= oldest == null ? 0 : oldest.sizeBytes;
        return oldest == null ? null : BackgroundTask.resultOf(oldest.chunk);
    }

    private Chunk chunk(List<Row> rows, JobInserts.Encoder encoder) throws IOException {
        List<EncodedRow> encoded = encoder == null ? null : new ArrayList<>(rows.size());
        for (int i = 0; i < rows.size(); i++) {
            Row row = converted(rows.get(i));
            rows.set(i, row);
            if (encoded != null && row.rejection == null) {
                encoded.add(encoder.encode(row.values));
                encoded = encoded.getLast() == null ? null : encoded;
            }
        }
        return new Chunk(rows, encoded);
    }

    /** Returns a row whose values are still missing. */
    private Row read() throws IOException {
        SourceRow row = in.next();
        if (row == null) {
            return null;
        }
        long sizeBytes =
                fingerprint.add(row) + (long) VALUE_OVERHEAD_BYTES * Math.max(fields.length, row.values().length);
        return new Row(row, new Object[fields.length], null, fingerprint.value(), sizeBytes);
    }

    private Row converted(Row row) throws IOException {
        RejectedRow rejection = convert(row.source, row.values);
        return rejection == null ? row : new Row(row.source, row.values, rejection, row.fingerprint, row.sizeBytes);
    }

    private RejectedRow convert(SourceRow row, Object[] converted) throws IOException {
        if (row.problem() != null) {
            return new RejectedRow(row, null, row.problem());
        }
        long loadedChars = 0;
        for (int i = 0; i < fields.length; i++) {
            String value = row.value(fields[i]);
            LongValue whole = row.longValue(fields[i]);
            if (whole != null && !converters[i].isLargeObject()) {
                loadedChars += whole.lengthChars();
                if (loadedChars > MAX_LOADED_CHARS) {
                    return new RejectedRow(
                            row,
                            columnNames[i],
                            "a value of " + whole.lengthChars() + " characters needs a"
                                    + " CLOB or BLOB column, or more heap (-Xmx in FLOTILLA_JAVA_OPTS)");
                }
                value = whole.text().readAllAsString();
                whole = null;
            }
            try {
                converted[i] = whole != null
                        ? converters[i].convertLarge(value, whole)
                        : value == null ? null : converters[i].convert(value, row.kind(fields[i]));
            } catch (InvalidValueException e) {
                return new RejectedRow(row, columnNames[i], e.getMessage());
            }
        }
        return null;
    }

    @Override
    public void close() throws IOException {
        workers.close();
        in.close();
    }
}
