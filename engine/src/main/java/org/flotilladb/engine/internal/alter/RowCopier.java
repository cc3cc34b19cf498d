package org.flotilladb.engine.internal.alter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.flotilladb.base.KeyRun;
import org.flotilladb.engine.RunWriter;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.catalog.ChangeLog;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredRow;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.RowLimits;
import org.flotilladb.engine.internal.table.RowLobs;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;

/**
 * Writes the new rows and index entries of a job, in the transactions of its caller. No other transaction writes these
 * keys. Used by one thread, within {@link DryRun#evaluate}.
 */
final class RowCopier {

    @SuppressWarnings("ArrayRecordComponent")
    private record UniqueEntry(EntryIndex index, byte[] key, Row row) {}

    private final ChangePlan plan;
    private final KeySpaceTable target;
    private final SessionLocal session;
    private final LobStorage lobs;
    private final RowLobs targetLobs;
    private final Runnable checkCanceled;

    /** Null for CREATE TABLE AS, like the change log. */
    private final byte[] sourceRows;

    private final ChangeLog changeLog;

    RowCopier(FlotillaDatabase database, ChangePlan plan, ChangeCheckpoint state, LeasedJob job) {
        this.plan = plan;
        this.target = plan.target();
        this.session = plan.run().h2();
        this.lobs = database.lobs();
        this.targetLobs = target.lobs();
        this.checkCanceled = job::checkRunning;
        boolean hasSource = plan.source() != null;
        this.sourceRows = hasSource ? CatalogKeys.rows(database.id(), state.sourceTable) : null;
        this.changeLog = hasSource ? state.changeLog(state.sourceTable, job.id()) : null;
    }

    /** Converts and checks the rows of a batch that was read from the table. A new table gets them, without their index entries. */
    void copy(KeyTransaction transaction, KeyBatch rows) {
        rows.forEach((key, value) -> putRow(transaction, convert(KeyBytes.signedAt(key, sourceRows.length), value)));
    }

    /** Whether each row of the new table is one key. */
    boolean fitsRuns() {
        return plan.writesRows() && !targetLobs.hasColumns();
    }

    /** Like {@link #copy}, until the run is full. Returns the key at which the next run begins, or null after the last row. */
    byte[] copy(KeyCursor rows, KeyRun run) {
        while (rows.next()) {
            if (run.sizeBytes() >= RunWriter.RUN_BYTES || run.count() >= ShortcutProbe.rows(Integer.MAX_VALUE)) {
                return rows.key();
            }
            Row row = convert(KeyBytes.signedAt(rows.key(), sourceRows.length), rows.value());
            run.add(target.rowKey(row.getKey()), RowLimits.encode(target, row));
        }
        return null;
    }

    /** Does nothing unless the job fills a new table. */
    void putRow(KeyTransaction transaction, Row row) {
        if (plan.writesRows()) {
            // The batch may be written again, and must then refer to the original LOBs.
            Row stored = Row.get(row.getValueList().clone(), 0, row.getKey());
            targetLobs.insertCopy(lobs, transaction, stored, checkCanceled);
            transaction.put(target.rowKey(row.getKey()), RowLimits.encode(target, stored));
        }
    }

    private Row convert(long number, byte[] value) {
        return plan.convert(session, decode(number, value));
    }

    private Row decode(long number, byte[] value) {
        return plan.decode(number, value, lobs);
    }

    private byte[] sourceKey(long number) {
        return new KeyBytes(sourceRows).addSigned(number).toBytes();
    }

    /** Replaces the copies of the rows that entries of the change log name by their present state, and returns it. */
    List<Row> copyAgain(KeyTransaction transaction, List<ChangeLog.Entry> entries) {
        Set<Long> changed = new TreeSet<>();
        List<Row> outdated = new ArrayList<>();
        for (ChangeLog.Entry entry : entries) {
            changed.add(entry.rowNumber());
            if (!plan.writesRows() && entry.oldRow().length > 0) {
                outdated.add(decode(entry.rowNumber(), entry.oldRow()));
            }
        }
        List<Long> numbers = List.copyOf(changed);
        if (plan.writesRows()) {
            outdated.addAll(read(
                    transaction,
                    numbers,
                    target::rowKey,
                    (number, value) -> new StoredRow(number, value, target.types(), target.layout(), session, lobs)));
        }
        // All old entries go first, because the rows may have exchanged unique values.
        remove(transaction, outdated);
        List<Row> rows = read(transaction, numbers, this::sourceKey, this::convert);
        add(transaction, rows);
        return rows;
    }

    /** Returns those of the rows that exist. */
    private static List<Row> read(
            KeyTransaction transaction,
            List<Long> numbers,
            LongFunction<byte[]> key,
            BiFunction<Long, byte[], Row> decoder) {
        List<byte[]> values =
                transaction.getAll(numbers.stream().map(key::apply).toList());
        return IntStream.range(0, numbers.size())
                .filter(i -> values.get(i) != null)
                .mapToObj(i -> decoder.apply(numbers.get(i), values.get(i)))
                .toList();
    }

    private void remove(KeyTransaction transaction, List<Row> rows) {
        List<UniqueEntry> unique = new ArrayList<>();
        for (Row row : rows) {
            if (plan.writesRows()) {
                targetLobs.remove(lobs, transaction, row);
                transaction.delete(target.rowKey(row.getKey()));
            }
            forEachEntry(row, unique, transaction::delete);
        }
        List<byte[]> owners =
                transaction.getAll(unique.stream().map(UniqueEntry::key).toList());
        for (int i = 0; i < unique.size(); i++) {
            // Another row may have taken the value since.
            if (Arrays.equals(owners.get(i), EntryIndex.entryValue(unique.get(i).row))) {
                transaction.delete(unique.get(i).key);
            }
        }
    }

    /** Collects the unique entries of a row, and passes on the keys of the others. */
    private void forEachEntry(Row row, List<UniqueEntry> unique, Consumer<byte[]> others) {
        for (EntryIndex index : plan.newIndexes()) {
            byte[] key = RowLimits.checkedKey(index, index.entryKey(session, row));
            if (index.unique(row)) {
                unique.add(new UniqueEntry(index, key, row));
            } else {
                others.accept(key);
            }
        }
    }

    /** Writes rows of the new definition with their entries. Throws if they violate a unique index. */
    private void add(KeyTransaction transaction, List<Row> rows) {
        List<UniqueEntry> unique = new ArrayList<>();
        for (Row row : rows) {
            putRow(transaction, row);
            forEachEntry(row, unique, key -> transaction.put(key, EntryIndex.entryValue(row)));
        }
        List<byte[]> owners =
                transaction.getAll(unique.stream().map(UniqueEntry::key).toList());
        for (int i = 0; i < unique.size(); i++) {
            UniqueEntry entry = unique.get(i);
            byte[] value = EntryIndex.entryValue(entry.row);
            byte[] owner = transaction.buffers(entry.key) ? transaction.get(entry.key) : owners.get(i);
            if (owner != null
                    && !Arrays.equals(owner, value)
                    && stillOwns(transaction, KeyBytes.signedAt(owner, 0), entry)) {
                throw entry.index.duplicate(entry.row);
            }
            transaction.put(entry.key, value);
        }
    }

    /** Returns whether a row is in the change log, so that its copy may be outdated. */
    boolean isLogged(KeyTransaction transaction, long number) {
        byte[] logged = changeLog == null ? null : changeLog.prefix(number);
        return logged != null
                && transaction.scan(logged, KeyBytes.after(logged), false, 1).next();
    }

    /** Returns whether a row has the value of its entry now. Only a row in the change log can have lost it. */
    private boolean stillOwns(KeyTransaction transaction, long number, UniqueEntry entry) {
        if (!isLogged(transaction, number)) {
            return true;
        }
        byte[] value = transaction.get(sourceKey(number));
        return value != null && Arrays.equals(entry.index.entryKey(session, convert(number, value)), entry.key);
    }
}
