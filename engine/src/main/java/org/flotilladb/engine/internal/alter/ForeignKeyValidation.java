package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.ForeignKeyLocks;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.constraint.ConstraintReferential;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.value.Value;

/**
 * Checks the existing rows against new foreign keys. All writers enforce these already, so a row that has its parent at
 * one timestamp keeps it. Used by the thread of the job.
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
                references.forEach(reference -> check(run.h2(), transaction, reference, rows));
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

    private static void check(
            SessionLocal session, KeyTransaction reader, ConstraintReferential reference, List<Row> rows) {
        NavigableMap<byte[], Value[]> parents = new TreeMap<>(Arrays::compareUnsigned);
        for (Row row : rows) {
            Value[] values = ForeignKeyLocks.values(reference.getColumns(), row);
            if (values != null) {
                Row wanted = ForeignKeyLocks.wantedParent(session, reference, values);
                if (wanted == null) {
                    throw parentMissing(reference, values);
                }
                parents.put(ForeignKeyLocks.parentKey(session, reference, wanted), values);
            }
        }
        Iterator<byte[]> found = reader.getAll(List.copyOf(parents.keySet())).iterator();
        for (Value[] values : parents.values()) {
            if (found.next() == null) {
                throw parentMissing(reference, values);
            }
        }
    }

    private static DbException parentMissing(ConstraintReferential reference, Value[] values) {
        return DbException.get(
                ErrorCode.REFERENTIAL_INTEGRITY_VIOLATED_PARENT_MISSING_1,
                reference.getName() + ": " + reference.getTable().getTraceSQL() + " refers to "
                        + reference.getRefTable().getTraceSQL()
                        + Stream.of(values).map(Value::getTraceSQL).collect(Collectors.joining(", ", " (", ")")));
    }
}
