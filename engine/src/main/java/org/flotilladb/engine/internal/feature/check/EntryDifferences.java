package org.flotilladb.engine.internal.feature.check;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.internal.feature.check.CheckReport.Kind;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.h2.result.Row;

/**
 * Finds the differences between a table and one of its indexes. First it reads the row of each entry, then the entry of
 * each row, in batches. {@link TableCheck} calls it if the checksums differ. Used by one thread.
 */
final class EntryDifferences {
    private static final int MAX_TOGETHER = 256;
    private static final int MAX_TOGETHER_BYTES = 1 << 20;

    private final CheckedTable checked;
    private final KeySpaceTable table;
    private final EntryIndex index;
    private final Runnable step;

    /** @param step called for each row and each entry */
    EntryDifferences(CheckedTable checked, EntryIndex index, Runnable step) {
        this.checked = checked;
        this.table = checked.table();
        this.index = index;
        this.step = step;
    }

    void find() {
        checkEntries();
        checkRows();
    }

    // ---- the row behind each entry ----------------------------------------------------------------------------------

    private void checkEntries() {
        KeyCursor entries = checked.scan(index.prefix());
        List<byte[]> keys = new ArrayList<>();
        List<byte[]> rowKeys = new ArrayList<>();
        while (entries.next()) {
            step.run();
            if (KeyBytes.endsWithSigned(entries.value(), 0)) {
                keys.add(entries.key());
                rowKeys.add(table.rowKey(KeyBytes.signedAt(entries.value(), 0)));
            } else {
                reportOrphan(null, entries.key(), "The value of the index entry is not a row number.");
            }
            if (keys.size() == MAX_TOGETHER) {
                compareRows(keys, rowKeys);
            }
        }
        compareRows(keys, rowKeys);
    }

    private void compareRows(List<byte[]> keys, List<byte[]> rowKeys) {
        List<byte[]> values = checked.reader().getAll(rowKeys);
        for (int i = 0; i < keys.size(); i++) {
            byte[] rowKey = rowKeys.get(i);
            if (values.get(i) == null) {
                reportOrphan(
                        checked.primaryKey(table.rowNumber(rowKey)),
                        keys.get(i),
                        "The index has an entry for this row, but the row does not exist.");
                continue;
            }
            Row row = checked.decode(rowKey, values.get(i));
            // The check of the rows reports rows that cannot be read.
            if (row != null && !index.isEntryOf(checked.session(), row, keys.get(i))) {
                reportOrphan(
                        checked.primaryKey(row),
                        keys.get(i),
                        "The index has an entry for this row with other values than " + valuesOf(row) + ".");
            }
        }
        keys.clear();
        rowKeys.clear();
    }

    private void reportOrphan(String primaryKey, byte[] key, String message) {
        checked.found(Kind.ENTRY_WITHOUT_ROW, index, primaryKey, key, message);
    }

    // ---- the entry of each row --------------------------------------------------------------------------------------

    private void checkRows() {
        KeyCursor rows = checked.scan(table.rowsPrefix());
        List<Row> together = new ArrayList<>();
        int bytes = 0;
        while (rows.next()) {
            step.run();
            Row row = KeyBytes.endsWithSigned(rows.key(), table.rowsPrefix().length)
                    ? checked.decode(rows.key(), rows.value())
                    : null;
            if (row != null) {
                together.add(row);
                bytes += rows.value().length;
            }
            if (together.size() == MAX_TOGETHER || bytes >= MAX_TOGETHER_BYTES) {
                compareEntries(together);
                bytes = 0;
            }
        }
        compareEntries(together);
    }

    private void compareEntries(List<Row> rows) {
        List<byte[]> keys = new ArrayList<>();
        rows.forEach(row -> keys.add(index.entryKey(checked.session(), row)));
        List<byte[]> entries = checked.reader().getAll(keys);
        for (int i = 0; i < keys.size(); i++) {
            if (entries.get(i) == null && !index.isDuplicate(checked.reader(), rows.get(i), keys.get(i))) {
                reportMissing(
                        rows.get(i),
                        keys.get(i),
                        "The row has no entry in the index for " + valuesOf(rows.get(i)) + ".");
            } else if (entries.get(i) != null && !Arrays.equals(entries.get(i), EntryIndex.entryValue(rows.get(i)))) {
                reportOtherRow(rows.get(i), keys.get(i), entries.get(i));
            }
        }
        rows.clear();
    }

    /** Reports a row whose key in the index has the entry of another row. */
    private void reportOtherRow(Row row, byte[] key, byte[] entry) {
        Row other = null;
        if (KeyBytes.endsWithSigned(entry, 0)) {
            byte[] otherKey = table.rowKey(KeyBytes.signedAt(entry, 0));
            byte[] value = checked.reader().get(otherKey);
            other = value == null ? null : checked.decode(otherKey, value);
        }
        if (other != null && Arrays.equals(index.entryKey(checked.session(), other), key)) {
            checked.found(
                    Kind.VALUE_TWICE,
                    index,
                    checked.primaryKey(row),
                    key,
                    "The row " + checked.primaryKey(other) + " has the same unique values: " + valuesOf(row) + ".");
        } else {
            reportMissing(row, key, "The index entry for " + valuesOf(row) + " refers to another row.");
        }
    }

    private void reportMissing(Row row, byte[] key, String message) {
        checked.found(Kind.ENTRY_MISSING, index, checked.primaryKey(row), key, message);
    }

    private String valuesOf(Row row) {
        return CheckedTable.assignments(row, index.getColumns());
    }
}
