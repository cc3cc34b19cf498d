package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.base.KeyRun;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.RunWriter;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.catalog.ChangeLog;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.result.Row;

/**
 * Brings the new rows or index entries up to date with a table that other sessions write, and checks them against the new
 * foreign keys, whose parents they write, too. Used by the thread of the job.
 */
final class TableCopy {

    /** Writers wait for the last pass, so the one before it must be this short. */
    private static final int FEW_CHANGES = 1000;

    /** If writers are faster than the job, they have to wait for a long last pass. */
    private static final int MAX_PASSES = 30;

    /** A copy begins with small batches. Runs only pay for a table that fills some files. */
    private static final int ROWS_BEFORE_RUNS = 50_000;

    private final ChangePlan plan;
    private final BatchRunner batches;
    private final LeasedJob job;
    private final RowCopier copier;
    private final byte[] sourceRows;

    TableCopy(FlotillaDatabase database, ChangePlan plan, BatchRunner batches, LeasedJob job) {
        ChangeCheckpoint state = batches.state();
        this.plan = plan;
        this.batches = batches;
        this.job = job;
        this.copier = new RowCopier(database, plan, state, job);
        this.sourceRows = CatalogKeys.rows(database.id(), state.sourceTable);
    }

    /** Copies or checks the rows that exist now, and builds the new indexes. Later rows are in the change log. */
    void passRows() throws SQLException {
        if (plan.writesRows() || plan.newIndexes().isEmpty()) {
            convertRows();
        }
        ChangeCheckpoint.Phase phase = batches.state().phase;
        if (phase == ChangeCheckpoint.Phase.COPY || phase == ChangeCheckpoint.Phase.BUILD_INDEXES) {
            new IndexBuild(plan, batches, job, copier).run();
        }
    }

    /** Each batch commits its checkpoint, because a second conversion may give other rows. */
    private void convertRows() throws SQLException {
        byte[] end = batches.read(reader -> KeyBatch.presentEnd(reader, sourceRows));
        boolean takesRuns = copier.fitsRuns();
        while (batches.state().phase == ChangeCheckpoint.Phase.COPY) {
            long rowsDone = batches.state().rowsDone;
            job.progress(plan.writesRows() ? "copying rows" : "reading rows", rowsDone, plan.estimatedRows());
            byte[] from = batches.state().nextKey.length == 0 ? sourceRows : batches.state().nextKey;
            if (takesRuns
                    && rowsDone >= ShortcutProbe.rows(ROWS_BEFORE_RUNS)
                    && Arrays.compareUnsigned(from, end) < 0) {
                takesRuns = copyRun(from, end);
                continue;
            }
            batches.runPaced((transaction, next, maxKeys) -> {
                KeyBatch rows = KeyBatch.ofRows(transaction, from, end, maxKeys);
                evaluate(transaction, next, () -> copier.copy(transaction, rows));
                advance(next, rows.size(), rows.next());
            });
        }
    }

    private void advance(ChangeCheckpoint next, int rows, byte[] nextKey) {
        next.rowsDone += rows;
        next.nextKey = nextKey;
        if (nextKey == null) {
            next.endCopy(plan);
        }
    }

    /**
     * Converts the rows once for all attempts to commit them, so that a split leaves no gap in the values of a sequence. Later changes
     * of the rows are in the change log. Returns false if the run exceeds the limit of a transaction.
     */
    private boolean copyRun(byte[] from, byte[] end) throws SQLException {
        KeyRun run = new KeyRun(0);
        try (OwnedJob.Step step = job.step()) {
            byte[] nextKey = batches.read(reader -> plan.run()
                    .evaluate(
                            reader,
                            connection -> copier.copy(reader.scan(from, end, false, KeyTransaction.BULK), run)));
            for (boolean isWhole = run.count() > 0; ; isWhole = false) {
                try {
                    commit(run, isWhole, nextKey);
                    return true;
                } catch (KeySpaceException e) {
                    if (!RunWriter.IS_REFUSAL.test(e)) {
                        throw e;
                    } else if (!isWhole) {
                        return false;
                    }
                }
            }
        }
    }

    private void commit(KeyRun run, boolean isWhole, byte[] nextKey) throws SQLException {
        batches.runWhole((transaction, next, maxKeys) -> {
            if (isWhole) {
                transaction.insertRun(run);
            } else {
                for (KeyRun.Reader rows = run.reader(); rows.next(); ) {
                    transaction.put(rows.key(), rows.value());
                }
            }
            next.sequences = plan.run().newSequences();
            advance(next, run.count(), nextKey);
        });
    }

    /** Checks all rows against the new foreign keys. Later changes of children and parents are in the change logs. */
    void findParents() throws SQLException {
        KeySpaceTable target = plan.target();
        byte[] end = batches.read(reader -> KeyBatch.presentEnd(reader, target.rowsPrefix()));

        while (batches.state().phase == ChangeCheckpoint.Phase.FIND_PARENTS) {
            job.progress("validating foreign keys", batches.state().rowsDone, plan.estimatedRows());
            batches.runPaced((transaction, next, maxKeys) -> {
                KeyBatch batch = KeyBatch.ofRows(
                        transaction, next.nextKey.length == 0 ? target.rowsPrefix() : next.nextKey, end, maxKeys);
                List<Row> rows = new ArrayList<>();
                batch.forEach((key, value) -> rows.add(target.decode(plan.run().h2(), target.rowNumber(key), value)));
                checkChildren(transaction, rows);
                next.rowsDone += rows.size();
                next.nextKey = batch.next();
                if (batch.next() == null) {
                    next.begin(ChangeCheckpoint.Phase.CATCH_UP);
                }
            });
        }
    }

    private void checkChildren(KeyTransaction transaction, List<Row> rows) {
        for (ForeignKeyCheck check : plan.newForeignKeys()) {
            check.checkChildren(transaction, rows, number -> copier.isLogged(transaction, number));
        }
    }

    private void evaluate(KeyTransaction transaction, ChangeCheckpoint next, Runnable work) throws SQLException {
        plan.run().evaluate(transaction, connection -> {
            work.run();
            return null;
        });
        next.sequences = plan.run().newSequences();
    }

    /** Processes the change logs until they are short. The job stops pausing if they do not shrink quickly. */
    void catchUp() throws SQLException {
        boolean pauses = true;
        long before = Long.MAX_VALUE;
        for (int pass = 0; pass < MAX_PASSES && before > FEW_CHANGES; pass++) {
            long changes = pass("catching up", pauses);
            pauses &= changes < before / 2;
            before = changes;
        }
    }

    /** Empties the change logs of the fenced tables. */
    void finish() throws SQLException {
        pass("switching", false);
        plan.run().returnUnusedValues();
        if (!plan.run().newSequences().isEmpty()) {
            batches.run(
                    (transaction, next, maxKeys) -> next.sequences = plan.run().newSequences());
        }
    }

    /** Processes the entries that the change logs have now, and returns their number. */
    private long pass(String phase, boolean pauses) throws SQLException {
        long doneBefore = batches.state().rowsDone;
        for (long table : batches.state().loggedTables()) {
            pass(table, phase, pauses);
        }
        return batches.state().rowsDone - doneBefore;
    }

    private void pass(long table, String phase, boolean pauses) throws SQLException {
        ChangeLog changeLog = batches.state().changeLog(table, job.id());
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
                List<ChangeLog.Entry> changes = new ArrayList<>();
                entries.forEach((key, value) -> {
                    changes.add(changeLog.parse(key, value));
                    transaction.delete(key);
                });
                if (table == next.sourceTable) {
                    evaluate(
                            transaction,
                            next,
                            () -> checkChildren(transaction, copier.copyAgain(transaction, changes)));
                }
                checkFormerParents(transaction, table, changes);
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
    }

    private void checkFormerParents(KeyTransaction transaction, long table, List<ChangeLog.Entry> changes) {
        List<byte[]> oldRows = changes.stream()
                .map(ChangeLog.Entry::oldRow)
                .filter(row -> row.length > 0)
                .toList();
        for (ForeignKeyCheck check : plan.newForeignKeys()) {
            if (check.parentTable() == table) {
                check.checkFormerParents(transaction, oldRows, number -> copier.isLogged(transaction, number));
            }
        }
    }
}
