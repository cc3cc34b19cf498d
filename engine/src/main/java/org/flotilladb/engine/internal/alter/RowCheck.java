package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.flotilladb.base.SortedEntries;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.RowLimits;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;

/**
 * Checks the rows of one snapshot against a statement, and writes nothing. The fences of a job fail the open transactions on its table, so
 * a statement that the present rows reject must not become one. The job checks the rows again, because they may change. Used by one thread.
 */
final class RowCheck {
    private final ChangePlan plan;
    private final KeyTransaction snapshot;
    private final SessionLocal session;
    private final LobStorage lobs;
    private final Runnable checkCanceled;
    private final byte[] sourceRows;
    private final List<EntryIndex> uniqueIndexes;

    /** @param plan that of {@link DryRun#forCheck} */
    RowCheck(FlotillaDatabase database, ChangePlan plan, KeyTransaction snapshot, Runnable checkCanceled) {
        this.checkCanceled = checkCanceled;
        this.plan = plan;
        this.snapshot = snapshot;
        this.session = plan.run().h2();
        this.lobs = database.lobs();
        this.sourceRows = CatalogKeys.rows(database.id(), plan.source().number());
        this.uniqueIndexes = plan.newIndexes().stream()
                .filter(index -> index.getUniqueColumnCount() > 0)
                .toList();
    }

    /**
     * Throws the error of the statement if a row violates it.
     *
     * @param step called from time to time with the number of rows that were read. It may pause or throw
     */
    void run(LongConsumer step) throws SQLException {
        try (SortedEntries entries = new SortedEntries(IndexBuild::sortFailed)) {
            long rowCount = 0;
            for (byte[] next = sourceRows; next != null; ) {
                step.accept(rowCount);
                KeyBatch batch = KeyBatch.ofRows(snapshot, next, KeyBytes.after(sourceRows), KeyBatch.MAX_KEYS);
                plan.run().evaluate(snapshot, connection -> check(batch, entries));
                rowCount += batch.size();
                next = batch.next();
            }
            Map.Entry<byte[], byte[]> last = null;
            long compared = 0;
            for (Iterator<Map.Entry<byte[], byte[]>> sorted = entries.sorted(); sorted.hasNext(); ) {
                Map.Entry<byte[], byte[]> entry = sorted.next();
                if (last != null && Arrays.equals(last.getKey(), entry.getKey())) {
                    throw plan.run()
                            .evaluate(snapshot, connection -> duplicate(entry))
                            .getSQLException();
                }
                last = entry;
                if (++compared % KeyBatch.MAX_KEYS == 0) {
                    step.accept(rowCount);
                }
            }
        }
    }

    private Void check(KeyBatch batch, SortedEntries entries) {
        List<Row> rows = new ArrayList<>();
        batch.forEach((key, value) -> rows.add(convert(KeyBytes.signedAt(key, sourceRows.length), value)));
        for (Row row : rows) {
            for (EntryIndex index : uniqueIndexes) {
                if (index.unique(row)) {
                    entries.add(RowLimits.checkedKey(index, index.entryKey(session, row)), EntryIndex.entryValue(row));
                }
            }
        }
        plan.newForeignKeys().forEach(key -> key.checkChildren(snapshot, rows, number -> false));
        return null;
    }

    private Row convert(long number, byte[] value) {
        checkCanceled.run();
        return plan.convert(session, plan.decode(number, value, lobs));
    }

    private DbException duplicate(Map.Entry<byte[], byte[]> entry) {
        long number = KeyBytes.signedAt(entry.getValue(), 0);
        Row row = convert(number, snapshot.get(KeyBytes.withSigned(sourceRows, number)));
        return uniqueIndexes.stream()
                .filter(index -> Arrays.mismatch(entry.getKey(), index.prefix()) == index.prefix().length)
                .findFirst()
                .orElseThrow()
                .duplicate(row);
    }
}
