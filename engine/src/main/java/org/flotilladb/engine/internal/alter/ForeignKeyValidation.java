package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.constraint.ConstraintReferential;
import org.h2.result.Row;

/**
 * Ends a job whose foreign keys an earlier release has committed before it has checked the existing rows. All writers
 * enforce these keys already, so a row that has its parent at one timestamp keeps it. Used by the thread of the job.
 */
final class ForeignKeyValidation {

    private final FlotillaDatabase database;
    private final BatchRunner batches;
    private final LeasedJob job;

    ForeignKeyValidation(FlotillaDatabase database, BatchRunner batches, LeasedJob job) {
        this.database = database;
        this.batches = batches;
        this.job = job;
    }

    /** Returns the foreign keys of a job that still exist. They and their tables may have been renamed or copied since. */
    static List<ConstraintReferential> find(DryRun run, ChangeCheckpoint state) {
        return run.tables().values().stream()
                .flatMap(TableShape::ownConstraints)
                .filter(each -> each instanceof ConstraintReferential
                        && state.foreignKeys.stream().anyMatch(key -> key.matches(each)))
                .map(ConstraintReferential.class::cast)
                .toList();
    }

    /** Throws at the first row without a parent. */
    void run() throws SQLException {
        while (!batches.state().foreignKeys.isEmpty()) {
            try (DryRun run = batches.read(reader -> new DryRun(database, reader, batches.state()))) {
                checkWhileCurrent(run);
            }
        }
    }

    /** Checks rows until the last one, or until the catalog has changed. */
    private void checkWhileCurrent(DryRun run) throws SQLException {
        List<ConstraintReferential> references = find(run, batches.state());
        if (references.isEmpty()) {
            batches.run((transaction, next, maxKeys) -> next.foreignKeys = List.of());
            return;
        }
        KeySpaceTable table = (KeySpaceTable) references.get(0).getTable();
        List<ForeignKeyCheck> checks = references.stream()
                .map(each -> new ForeignKeyCheck(run.h2(), each, TableShape.of((KeySpaceTable) each.getRefTable())))
                .toList();
        byte[] prefix = table.rowsPrefix();
        byte[] end = batches.read(reader -> KeyBatch.presentEnd(reader, prefix));
        byte[] versionKey = CatalogKeys.catalogVersion(database.id());
        AtomicBoolean isCurrent = new AtomicBoolean(true);
        while (isCurrent.get() && !batches.state().foreignKeys.isEmpty()) {
            job.progress("validating foreign keys", batches.state().rowsDone, table.getRowCountApproximation(null));
            batches.runPaced((transaction, next, maxKeys) -> {
                isCurrent.set(
                        Arrays.equals(transaction.get(versionKey), run.catalog().get(versionKey)));
                if (!isCurrent.get()) {
                    return;
                }
                // A copy of the table has a higher number, so its check starts at its first row.
                byte[] start = Arrays.compareUnsigned(next.nextKey, prefix) < 0 ? prefix : next.nextKey;
                KeyBatch batch = KeyBatch.ofRows(transaction, start, end, maxKeys);
                List<Row> rows = new ArrayList<>();
                batch.forEach((key, value) -> rows.add(table.decode(run.h2(), table.rowNumber(key), value)));
                checks.forEach(check -> check.checkChildren(transaction, rows, number -> false));
                next.rowsDone += rows.size();
                next.nextKey = batch.next() == null ? end : batch.next();
                next.foreignKeys = batch.next() == null
                        ? List.of()
                        : references.stream()
                                .map(ChangeCheckpoint.ForeignKey::of)
                                .toList();
            });
        }
    }
}
