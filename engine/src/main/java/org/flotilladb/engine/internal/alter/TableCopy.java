package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.Arrays;
import org.flotilladb.engine.internal.catalog.ChangeLog;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** Brings the new rows or index entries up to date with a table that other sessions write. Used by the thread of the job. */
final class TableCopy {

    /** Writers wait for the last pass, so the one before it must be this short. */
    private static final int FEW_CHANGES = 1000;

    /** If writers are faster than the job, they have to wait for a long last pass. */
    private static final int MAX_PASSES = 30;

    private final ChangePlan plan;
    private final BatchRunner batches;
    private final LeasedJob job;
    private final RowCopier copier;
    private final ChangeLog changeLog;
    private final byte[] sourceRows;
    private final String sql;

    TableCopy(FlotillaDatabase database, ChangePlan plan, BatchRunner batches, LeasedJob job) {
        ChangeCheckpoint state = batches.state();
        this.plan = plan;
        this.batches = batches;
        this.job = job;
        this.copier = new RowCopier(database, plan, state, job);
        this.changeLog = state.changeLog(job.id());
        this.sourceRows = CatalogKeys.rows(database.id(), state.sourceTable);
        this.sql = state.statement.sql();
    }

    /** Copies the rows that exist now. Later ones are in the change log. */
    void copyRows() throws SQLException {
        byte[] end = batches.read(reader -> KeyBatch.presentEnd(reader, sourceRows));
        while (batches.state().phase == ChangeCheckpoint.Phase.COPY) {
            job.progress("copying rows", batches.state().rowsDone, plan.source().estimatedRows());
            batches.runPaced((transaction, next, maxKeys) -> {
                KeyBatch rows = KeyBatch.ofRows(
                        transaction, next.nextKey.length == 0 ? sourceRows : next.nextKey, end, maxKeys);
                evaluate(transaction, next, () -> copier.copy(transaction, rows));
                next.rowsDone += rows.size();
                next.nextKey = rows.next();
                if (rows.next() == null) {
                    next.begin(ChangeCheckpoint.Phase.CATCH_UP);
                }
            });
        }
    }

    private void evaluate(KeyTransaction transaction, ChangeCheckpoint next, Runnable work) throws SQLException {
        plan.run().evaluate(transaction, sql, connection -> {
            work.run();
            return null;
        });
        next.sequences = plan.run().newSequences();
    }

    /** Processes the change log until it is short. The job stops pausing if the log does not shrink quickly. */
    void catchUp() throws SQLException {
        boolean pauses = true;
        long before = Long.MAX_VALUE;
        for (int pass = 0; pass < MAX_PASSES && before > FEW_CHANGES; pass++) {
            long changes = pass("catching up", pauses);
            pauses &= changes < before / 2;
            before = changes;
        }
    }

    /** Empties the change log of a fenced table. */
    void finish() throws SQLException {
        pass("switching", false);
        plan.run().returnUnusedValues();
        if (!plan.run().newSequences().isEmpty()) {
            batches.run(
                    (transaction, next, maxKeys) -> next.sequences = plan.run().newSequences());
        }
    }

    /** Processes the entries that the change log has now, and returns their number. */
    private long pass(String phase, boolean pauses) throws SQLException {
        long doneBefore = batches.state().rowsDone;
        byte[] end = batches.read(reader -> KeyBatch.presentEnd(reader, changeLog.prefix()));
        byte[] from = changeLog.prefix();
        while (Arrays.compareUnsigned(from, end) < 0) {
            job.progress(phase, batches.state().rowsDone, 0);
            byte[] start = from;
            BatchRunner.Batch batch = (transaction, next, maxKeys) -> {
                KeyBatch entries = new KeyBatch(
                        transaction,
                        start,
                        end,
                        maxKeys,
                        (key, value) -> changeLog.parse(key, value).rowBytes());
                evaluate(transaction, next, () -> copier.copyAgain(transaction, entries));
                next.rowsDone += entries.size();
                next.nextKey = entries.next() == null ? end : entries.next();
            };
            if (pauses) {
                batches.runPaced(batch);
            } else {
                batches.run(batch);
            }
            from = batches.state().nextKey;
        }
        return batches.state().rowsDone - doneBefore;
    }
}
