package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.RowLimits;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;

/**
 * Passes all rows once, checks them, and writes the entries of the new indexes in the order of their keys. The Stores then take them as
 * sorted runs, and equal keys of a unique index are neighbors. After a crash it begins again. That may leave entries for earlier values
 * of a row, but the change log names these values. Used once, by the thread of the job.
 */
final class IndexBuild {
    /** A batch that only reads may have more rows. */
    private static final int READ_FACTOR = 4;

    private final ChangePlan plan;
    private final KeySpaceTable target;
    private final SessionLocal session;
    private final BatchRunner batches;
    private final LeasedJob job;
    private final RowCopier copier;

    /** The result of the last batch that has read rows. */
    private KeyBatch lastRead;

    /** How many entries the last batch has written. */
    private int lastWritten;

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
        try (SortedEntries entries = new SortedEntries()) {
            long rowCount = collect(entries);
            write(entries.sorted(), rowCount);
        }
        batches.run((transaction, next, maxKeys) -> next.endRows());
    }

    private long collect(SortedEntries entries) throws SQLException {
        byte[] end = batches.read(reader -> KeyBatch.presentEnd(reader, target.rowsPrefix()));
        long rowCount = 0;
        for (byte[] from = target.rowsPrefix(); from != null; from = lastRead.next()) {
            job.progress("reading rows", rowCount, plan.estimatedRows());
            byte[] start = from;
            batches.runPaced((transaction, next, maxKeys) -> {
                lastRead = KeyBatch.ofRows(transaction, start, end, READ_FACTOR * maxKeys);
                plan.run().evaluate(transaction, connection -> {
                    lastRead.forEach((key, value) -> addEntries(key, value, entries));
                    return null;
                });
            });
            rowCount += lastRead.size();
        }
        return rowCount;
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

    private void write(Iterator<Map.Entry<byte[], byte[]>> sorted, long rowCount) throws SQLException {
        List<Map.Entry<byte[], byte[]>> pending = new ArrayList<>();
        long pendingBytes = 0;
        long written = 0;
        while (sorted.hasNext()) {
            Map.Entry<byte[], byte[]> entry = sorted.next();
            int last = pending.size() - 1;
            if (last >= 0 && Arrays.equals(pending.get(last).getKey(), entry.getKey())) {
                pending.set(last, owner(pending.get(last), entry));
                continue;
            }
            if (pending.size() == KeyBatch.MAX_KEYS || pendingBytes >= KeyBatch.MAX_BYTES) {
                job.progress("writing indexes", written / plan.newIndexes().size(), rowCount);
                written += pending.size();
                write(pending);
                pendingBytes = 0;
            }
            pending.add(entry);
            pendingBytes += entry.getKey().length + entry.getValue().length;
        }
        write(pending);
    }

    /** Empties the list. */
    private void write(List<Map.Entry<byte[], byte[]>> entries) throws SQLException {
        while (!entries.isEmpty()) {
            batches.runPaced((transaction, next, maxKeys) -> {
                lastWritten = Math.min(maxKeys, entries.size());
                entries.subList(0, lastWritten).forEach(entry -> transaction.put(entry.getKey(), entry.getValue()));
            });
            entries.subList(0, lastWritten).clear();
        }
    }

    /** Chooses between two entries with one key. The rows were read at different times, but one that has changed since is in the log. */
    private Map.Entry<byte[], byte[]> owner(Map.Entry<byte[], byte[]> one, Map.Entry<byte[], byte[]> other)
            throws SQLException {
        if (Arrays.equals(one.getValue(), other.getValue())) {
            // A batch was repeated.
            return one;
        }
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
                    .duplicate(session, row, one.getValue());
        });
    }
}
