package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobInserts.EncodedRow;
import org.flotilladb.engine.JobInserts.RefusedRow;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.common.ProgressBar;
import org.flotilladb.server.cli.transfer.format.SourceFile;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.flotilladb.server.cli.transfer.types.TableName;

/** The job of an import: it commits batches with their checkpoints, and reports progress. Used by one thread. */
public final class ImportJob implements AutoCloseable {
    private final Connection connection;
    private final DatabaseJobs jobs;
    private final JobInserts inserts;
    private final String description;
    private final ProgressBar bar = ProgressBar.onStandardError();
    private Runnable afterCommit = () -> {};
    private OwnedJob job;
    private ImportCheckpoint committed = ImportCheckpoint.START;

    /** Tells whether a checkpoint was taken in this file. */
    interface ContentTest {
        boolean fits(ImportCheckpoint checkpoint) throws IOException, SQLException;
    }

    /**
     * Takes over the unfinished job of this file, also if the file has moved. Otherwise it takes over one with the same path, so that the
     * caller notices a change of the file.
     *
     * @param target the end of the description
     */
    ImportJob(Connection connection, SourceFile file, String target, ContentTest content)
            throws IOException, SQLException {
        this.connection = connection;
        this.jobs = connection.unwrap(DatabaseJobs.class);
        this.inserts = connection.unwrap(JobInserts.class);
        this.description = "import " + file.fullName() + target;
        String earlier = description;
        for (Map.Entry<String, byte[]> each : jobs.unfinished(JobKind.IMPORT).entrySet()) {
            boolean hasOtherPath =
                    each.getKey().endsWith(target) && !each.getKey().equals(description);
            if (hasOtherPath && content.fits(ImportCheckpoint.of(each.getValue()))) {
                earlier = each.getKey();
            }
        }
        this.job = jobs.resume(JobKind.IMPORT, earlier);
        if (job != null) {
            committed = ImportCheckpoint.of(job.checkpoint());
        }
    }

    /** Starts the job of a load that cannot continue after an interruption, and ends such an earlier one. */
    public static ImportJob withoutCheckpoints(Connection connection, SourceFile file)
            throws IOException, SQLException {
        // The size keeps apart the dumps that several commands read from their standard input.
        String target = " as a dump of " + file.sizeBytes() + " bytes";
        ImportJob job = new ImportJob(connection, file, target, checkpoint -> false);
        job.discard();
        job.start();
        return job;
    }

    /** Ends the job that was taken over, so that the import begins at the first row. */
    void discard() {
        fail("A later import has begun at the first row.");
        job = null;
        committed = ImportCheckpoint.START;
    }

    /** Records a new job, unless one was taken over. */
    void start() {
        if (job == null) {
            job = jobs.start(JobKind.IMPORT, description);
        }
    }

    long id() {
        return job.id();
    }

    ImportCheckpoint committed() {
        return committed;
    }

    void save(ImportCheckpoint checkpoint) {
        job.save(checkpoint.toBytes());
        committed = checkpoint;
    }

    /** Each index and each foreign key adds at most one key to a row. An integer primary key adds none: it is the key of the row. */
    public int keysPerRow(TableName table) throws SQLException {
        String ofTable = " WHERE TABLE_SCHEMA = ?1 AND TABLE_NAME = ?2";
        try (PreparedStatement query =
                connection.prepareStatement("SELECT (SELECT COUNT(*) FROM INFORMATION_SCHEMA.INDEXES"
                        + ofTable + " AND INDEX_CLASS NOT LIKE '%DelegateIndex')"
                        + " + (SELECT COUNT(*) FROM INFORMATION_SCHEMA.TABLE_CONSTRAINTS" + ofTable
                        + " AND CONSTRAINT_TYPE = 'FOREIGN KEY')")) {
            query.setString(1, table.schema());
            query.setString(2, table.name());
            try (ResultSet count = query.executeQuery()) {
                count.next();
                return 1 + count.getInt(1);
            }
        }
    }

    /** See {@link JobInserts#commit}. */
    void commit(JobInserts.Insert insert, List<Object[]> rows, Function<List<RefusedRow>, ImportCheckpoint> checkpoint)
            throws SQLException {
        ImportCheckpoint[] next = new ImportCheckpoint[1];
        try (OwnedJob.Step step = job.step()) {
            inserts.commit(insert, rows, job, refused -> {
                next[0] = checkpoint.apply(refused);
                return next[0].toBytes();
            });
        }
        committed = next[0];
        afterCommit.run();
    }

    /** See {@link JobInserts#encoder}. */
    JobInserts.Encoder encoder(JobInserts.Insert insert) throws SQLException {
        return inserts.encoder(insert);
    }

    /** See {@link JobInserts#commitRun}. */
    boolean commit(
            JobInserts.Insert insert, JobInserts.Encoder encoder, List<EncodedRow> rows, ImportCheckpoint checkpoint)
            throws SQLException {
        try (OwnedJob.Step step = job.step()) {
            if (!inserts.commitRun(insert, encoder, rows, job, checkpoint.toBytes())) {
                return false;
            }
        }
        committed = checkpoint;
        afterCommit.run();
        return true;
    }

    /** Encodes the rows, and commits them as a sorted run. Returns false if they need an INSERT. */
    boolean commitRun(JobInserts.Insert insert, List<Object[]> rows, ImportCheckpoint checkpoint) throws SQLException {
        JobInserts.Encoder encoder = encoder(insert);
        if (encoder == null) {
            return false;
        }
        List<EncodedRow> encoded = new ArrayList<>(rows.size());
        for (Object[] row : rows) {
            EncodedRow next = encoder.encode(row);
            if (next == null || !(encoded.isEmpty() || encoder.ascend(encoded.getLast(), next))) {
                return false;
            }
            encoded.add(next);
        }
        return commit(insert, encoder, encoded, checkpoint);
    }

    /** Like {@link #commitRun}, for a job {@link #withoutCheckpoints}. */
    public boolean insertRun(JobInserts.Insert insert, List<Object[]> rows) throws SQLException {
        return commitRun(insert, rows, ImportCheckpoint.START);
    }

    /** Like {@link #commit}, for a job {@link #withoutCheckpoints}. */
    public void insert(JobInserts.Insert insert, List<Object[]> rows, Consumer<List<RefusedRow>> check)
            throws SQLException {
        commit(insert, rows, refused -> {
            check.accept(refused);
            return ImportCheckpoint.START;
        });
    }

    /** Shows the progress in this table after each commit. */
    void showsProgress(TableName table, long totalRows) {
        afterCommit = () -> progress(table, totalRows);
    }

    void progress(TableName table, long totalRows) {
        job.progress("loading " + table, committed.readRows(), totalRows);
        bar.rows(SourceRow.printable(table.toString()), committed.readRows(), totalRows);
        if (committed.readRows() == totalRows) {
            bar.close();
        }
    }

    static String rows(long count) {
        return Progress.counted(count, "row", "rows");
    }

    public void finish() {
        job.finish();
    }

    public void fail(String message) {
        if (job != null) {
            job.fail(message);
        }
    }

    /** Whether the error shows that an administrator has cancelled the job. */
    static boolean isCancellation(Exception e) {
        return e instanceof KeySpaceException known
                ? known.kind() == FailureKind.CANCELLED
                : e instanceof SQLException sql && "57014".equals(sql.getSQLState());
    }

    /** Like {@link #message}, for the error that ends an import. Ctrl-C closes the database, whose error would read like a failure. */
    static String whyStopped(Exception e) {
        try {
            Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
            return message(e);
        } catch (IllegalStateException processEnds) {
            return "the import was interrupted";
        }
    }

    /** Returns the message of an error without its final point. */
    static String message(Exception e) {
        String message = e instanceof KeySpaceException ? e.getMessage() : ErrorFormatter.of(e);
        return SourceRow.printable(message).replaceFirst("\\.$", "");
    }

    @Override
    public void close() {
        bar.close();
        if (job != null) {
            job.close();
        }
    }
}
