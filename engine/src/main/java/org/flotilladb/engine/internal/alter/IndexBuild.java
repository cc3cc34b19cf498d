package org.flotilladb.engine.internal.alter;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import org.flotilladb.base.SortedEntries;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.RunWriter;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.pushdown.ScanPushdown;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.RowLimits;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;

/**
 * Passes all rows once, checks them, and writes the entries of the new indexes in the order of their keys. The Stores then take them as
 * sorted runs, and equal keys of a unique index are neighbors. After a crash it begins again. That may leave entries for earlier values
 * of a row, but the change log names these values. Used once, by the thread of the job.
 */
final class IndexBuild {

    private final ChangePlan plan;
    private final KeySpaceTable target;
    private final SessionLocal session;
    private final BatchRunner batches;
    private final LeasedJob job;
    private final RowCopier copier;

    private long rowCount;

    IndexBuild(ChangePlan plan, BatchRunner batches, LeasedJob job, RowCopier copier) {
        this.plan = plan;
        this.target = plan.target();
        this.session = plan.run().h2();
        this.batches = batches;
        this.job = job;
        this.copier = copier;
    }

    /** Ends the phase. The rows are those of the table after the statement: a complete copy, or those that the sessions write. */
    void run() throws SQLException {
        try (SortedEntries entries = new SortedEntries(IndexBuild::sortFailed)) {
            batches.read(reader -> collect(reader, entries));
            write(entries.sorted());
        }
        batches.run((transaction, next, maxKeys) -> next.endRows());
    }

    static DbException sortFailed(IOException e) {
        return DbException.get(
                ErrorCode.IO_EXCEPTION_1,
                e,
                "A large index is sorted in a temporary file: make room in " + System.getProperty("java.io.tmpdir")
                        + ", or set java.io.tmpdir to another directory. " + e.getMessage());
    }

    private Void collect(StatementTransaction reader, SortedEntries entries) throws SQLException {
        byte[] start = target.rowsPrefix();
        KeyCursor rows = new ScanPushdown(session, target, target.layout(), reader, start, KeyBytes.after(start), -1)
                .bulkRows(plan.columnsForIndexes());
        for (boolean hasMore = true; hasMore; ) {
            job.progress("reading rows", rowCount, plan.estimatedRows());
            try (OwnedJob.Step step = job.step()) {
                hasMore = plan.run().evaluate(reader, connection -> addSome(rows, entries));
            }
        }
        return null;
    }

    /** Returns false after the last row. */
    private boolean addSome(KeyCursor rows, SortedEntries entries) {
        for (long count = 0, sizeBytes = 0; count < KeyBatch.MAX_KEYS && sizeBytes < KeyBatch.MAX_BYTES; count++) {
            if (!rows.next()) {
                return false;
            }
            addEntries(rows.key(), rows.value(), entries);
            sizeBytes += rows.value().length;
            rowCount++;
        }
        return true;
    }

    private void addEntries(byte[] rowKey, byte[] stored, SortedEntries entries) {
        Row row = target.decode(session, target.rowNumber(rowKey), stored);
        if (!plan.writesRows()) {
            plan.check(session, row);
        }
        byte[] value = EntryIndex.entryValue(row);
        for (EntryIndex index : plan.newIndexes()) {
            entries.add(RowLimits.checkedKey(index, index.entryKey(session, row)), value);
        }
    }

    private void write(Iterator<Map.Entry<byte[], byte[]>> sorted) throws SQLException {
        try (RunWriter writer = new RunWriter(BatchRunner.WRITERS, batches::put)) {
            long written = 0;
            for (Map.Entry<byte[], byte[]> entry = nextOf(sorted), next; entry != null; entry = next, written++) {
                for (next = nextOf(sorted);
                        next != null && Arrays.equals(entry.getKey(), next.getKey());
                        next = nextOf(sorted)) {
                    entry = owner(entry, next);
                }
                if (writer.add(entry.getKey(), entry.getValue())) {
                    job.progress("writing indexes", written / plan.newIndexes().size(), rowCount);
                }
            }
            writer.flush();
        }
    }

    private static Map.Entry<byte[], byte[]> nextOf(Iterator<Map.Entry<byte[], byte[]>> entries) {
        return entries.hasNext() ? entries.next() : null;
    }

    /** Chooses between two entries with one key. A row that is in the log may have another value by now, and gets its entry in the catch-up. */
    private Map.Entry<byte[], byte[]> owner(Map.Entry<byte[], byte[]> one, Map.Entry<byte[], byte[]> other)
            throws SQLException {

        return batches.read(reader -> {
            long number = KeyBytes.signedAt(other.getValue(), 0);
            if (copier.isLogged(reader, number)) {
                return one;
            } else if (copier.isLogged(reader, KeyBytes.signedAt(one.getValue(), 0))) {
                return other;
            }
            Row row = target.decode(session, number, reader.get(target.rowKey(number)));
            throw plan.newIndexes().stream()
                    .filter(index -> index.isEntryOf(session, row, other.getKey()))
                    .findFirst()
                    .orElseThrow()
                    .duplicate(row);
        });
    }
}
