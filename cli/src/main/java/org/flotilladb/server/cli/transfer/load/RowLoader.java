package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.flotilladb.engine.BatchWriter;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobInserts.EncodedRow;
import org.flotilladb.engine.JobInserts.RefusedRow;
import org.flotilladb.engine.RunWriter;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.transfer.load.ConvertedRows.Chunk;
import org.flotilladb.server.cli.transfer.load.ConvertedRows.Row;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.TableName;
import org.jspecify.annotations.Nullable;

/**
 * Commits the rows of a file in their order: as sorted runs where the table and the rows allow it, and otherwise by INSERT. See "Imports" in
 * docs/internals/jobs.md. Used once, by one thread, which another one helps to commit.
 */
final class RowLoader {
    static final String COLLECT_ADVICE = "add --errors FILE to collect such rows and import the others";

    /** Of a row in a run, beside its values: about its key and its timestamps. */
    private static final int KEY_BYTES = 32;

    /** Opens another pass over the file. */
    interface Passes {
        ConvertedRows open() throws IOException;
    }

    /** @param file null if a rejected row ends the import */
    record Errors(@Nullable ErrorFile file, long maxRows) {}

    /** Consecutive rows for one transaction. Only the rejected ones keep their texts. */
    private static final class Run {
        final List<EncodedRow> rows = new ArrayList<>();
        final List<RejectedRow> rejected = new ArrayList<>();
        long fingerprint;
        long sizeBytes;

        int readRows() {
            return rows.size() + rejected.size();
        }
    }

    private final ImportJob job;
    private final Errors errors;
    private final Passes passes;
    private final int keysPerRow;
    private final int storedColumns;
    private final ComputedColumns computed;
    private final JobInserts.Insert insert;
    private final JobInserts.@Nullable Encoder encoder;

    private Run run = new Run();

    /** Reads the rows of refused runs again; null before the first one. This and the next field belong to the thread that commits. */
    private @Nullable ConvertedRows secondPass;

    private int refusals;

    /** After a refusal, no row before this one is encoded. The distance doubles, so that a used range costs few attempts. */
    private volatile long nextEncodedRow;

    private volatile boolean hasStoppedAtRow;

    /** @param columns those of the values of each row */
    RowLoader(
            Connection connection,
            ImportJob job,
            TableName table,
            List<TableColumn> columns,
            Errors errors,
            Passes passes)
            throws SQLException {
        List<TableColumn> stored =
                columns.stream().filter(column -> !column.isComputed()).toList();
        this.job = job;
        this.errors = errors;
        this.passes = passes;
        this.keysPerRow = job.keysPerRow(table);
        this.storedColumns = stored.size();
        this.computed = new ComputedColumns(connection, table, columns);
        this.insert = table.insert(stored);
        this.encoder = job.encoder(insert);
    }

    /** Whether the table has refused a row, so that the last transaction is certainly not committed. */
    boolean hasStoppedAtRow() {
        return hasStoppedAtRow;
    }

    void load(ConvertedRows reader, BooleanSupplier isCancelled) throws IOException, SQLException {
        try (BatchWriter<Row> writer = new BatchWriter<>(1, this::commit)) {
            for (Chunk chunk = next(reader); chunk != null; chunk = next(reader)) {
                if (isCancelled.getAsBoolean()) {
                    throw new CliException("the import was interrupted");
                }
                add(chunk, writer);
            }
            endRun(writer);
            writer.flush();
        } finally {
            if (secondPass != null) {
                secondPass.close();
            }
        }
    }

    private @Nullable Chunk next(ConvertedRows reader) throws IOException {
        return reader.nextChunk(reader.readRows() >= nextEncodedRow ? encoder : null);
    }

    private void add(Chunk chunk, BatchWriter<Row> writer) throws SQLException {
        List<EncodedRow> encoded = chunk.encoded();
        if (encoded == null || !ascend(encoded)) {
            endRun(writer);
            for (Row row : chunk.rows()) {
                writer.add(row, keysPerRow, row.sizeBytes());
            }
            return;
        }
        run.rows.addAll(encoded);
        for (EncodedRow row : encoded) {
            run.sizeBytes += KEY_BYTES + row.value().length;
        }
        for (Row row : chunk.rows()) {
            if (row.rejection() != null) {
                run.rejected.add(row.rejection());
                run.sizeBytes += row.sizeBytes();
            }
        }
        run.fingerprint = chunk.rows().getLast().fingerprint();
        if (run.sizeBytes >= RunWriter.RUN_BYTES) {
            endRun(writer);
        }
    }

    /** Whether the rows continue the present run. */
    private boolean ascend(List<EncodedRow> rows) {
        EncodedRow before = run.rows.isEmpty() ? null : run.rows.getLast();
        for (EncodedRow row : rows) {
            if (before != null && !Objects.requireNonNull(encoder).ascend(before, row)) {
                return false;
            }
            before = row;
        }
        return true;
    }

    private void endRun(BatchWriter<Row> writer) throws SQLException {
        Run full = run;
        if (full.readRows() > 0) {
            run = new Run();
            writer.addTransaction(() -> commit(full), full.sizeBytes);
        }
    }

    private void commit(Run full) throws SQLException {
        ImportCheckpoint before = job.committed();
        // With a row that ends the import, the small batches before it are still committed.
        if (!full.rows.isEmpty()
                && !endsImport(before, full.rejected)
                && job.commit(
                        insert,
                        Objects.requireNonNull(encoder),
                        full.rows,
                        checkpoint(before, full.readRows(), full.fingerprint, full.rejected))) {
            refusals = 0;
            return;
        }
        nextEncodedRow = before.readRows() + ((long) full.readRows() << Math.min(++refusals, Integer.SIZE - 2));
        try {
            insertAgain(before, full);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void insertAgain(ImportCheckpoint before, Run refused) throws IOException, SQLException {
        secondPass = secondPass != null ? secondPass : passes.open();
        boolean isSame = secondPass.skipTo(before);
        try (BatchWriter<Row> writer = new BatchWriter<>(1, this::commit)) {
            for (int i = 0; i < refused.readRows() && isSame; i++) {
                Row row = secondPass.next();
                isSame = row != null && (i + 1 < refused.readRows() || row.fingerprint() == refused.fingerprint);
                if (row != null && isSame) {
                    writer.add(row, keysPerRow, row.sizeBytes());
                }
            }
            if (!isSame) {
                throw new CliException("the file has changed during the import");
            }
            writer.flush();
        }
    }

    private void commit(List<Row> read) throws SQLException {
        List<Row> batch = computed.check(read);
        List<Row> sent = batch.stream().filter(row -> row.rejection() == null).toList();
        List<Object[]> values = sent.stream()
                .map(row -> Arrays.copyOf(row.values(), storedColumns))
                .toList();
        job.commit(
                insert,
                values,
                refused -> checkpoint(
                        job.committed(), batch.size(), batch.getLast().fingerprint(), rejected(batch, sent, refused)));
    }

    private static List<RejectedRow> rejected(List<Row> batch, List<Row> sent, List<RefusedRow> refused) {
        List<RejectedRow> rejected = new ArrayList<>();
        batch.stream().map(Row::rejection).filter(Objects::nonNull).forEach(rejected::add);
        for (RefusedRow each : refused) {
            rejected.add(new RejectedRow(sent.get(each.index()).source(), null, ImportJob.message(each.cause())));
        }
        rejected.sort(Comparator.comparingLong(each -> each.row().line()));
        return rejected;
    }

    private boolean endsImport(ImportCheckpoint before, List<RejectedRow> rejected) {
        return !rejected.isEmpty() && (errors.file == null || before.rejectedRows() + rejected.size() > errors.maxRows);
    }

    /** Records the rejected rows of a transaction, or throws to prevent its commit. */
    private ImportCheckpoint checkpoint(
            ImportCheckpoint before, int readRows, long fingerprint, List<RejectedRow> rejected) {
        ErrorFile file = errors.file;
        if (endsImport(before, rejected)) {
            hasStoppedAtRow = true;
            throw new CliException(
                    file == null
                            ? rejected.getFirst().message() + "; correct it, or " + COLLECT_ADVICE
                            : "more than " + ImportJob.rows(errors.maxRows) + " would be rejected, such as "
                                    + rejected.getFirst().message() + "; correct the cause, or raise --max-errors");
        }
        try {
            return new ImportCheckpoint(
                    0,
                    before.readRows() + readRows,
                    fingerprint,
                    before.rejectedRows() + rejected.size(),
                    file == null ? before.errorFileBytes() : file.write(before.errorFileBytes(), rejected));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
