package org.flotilladb.engine.internal.feature.check;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.feature.check.CheckReport.Kind;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintReferential;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Checks one table: whether all rows can be read, whether their parents exist, and whether the indexes have exactly one
 * entry for each row. It reads the table and each index once, and compares checksums of the entries. Only if these
 * differ, {@link EntryDifferences} compares rows and entries. Memory does not grow with the table. Used by one thread.
 */
final class TableCheck {
    private static final int STEP = 1024;

    /** So many indexes are read beside the rows. Each scan reads its next page ahead, so they use several processors. */
    private static final int INDEXES_BESIDE_ROWS = 3;

    private final CheckedTable checked;
    private final CheckReport report;
    private final List<ParentCheck> parents = new ArrayList<>();
    private long steps;

    TableCheck(CheckedTable checked, CheckReport report) {
        this.checked = checked;
        this.report = report;
    }

    void run() {
        report.table();
        for (Constraint constraint : checked.table().getConstraints()) {
            if (constraint instanceof ConstraintReferential reference
                    && reference.getTable() == checked.table()
                    && reference.getRefTable() instanceof KeySpaceTable) {
                parents.add(new ParentCheck(checked, reference));
            }
        }
        differing(checked.table().entryIndexes())
                .forEach(index -> new EntryDifferences(checked, index, this::step).find());
    }

    /** Reads the rows, and returns those of the indexes that do not have exactly their entries. */
    List<EntryIndex> differing(List<EntryIndex> indexes) {
        List<EntrySum> expected = new ArrayList<>();
        indexes.forEach(index -> expected.add(new EntrySum()));
        List<StoredEntries> stored = indexes.stream().map(StoredEntries::new).toList();
        KeyCursor rows = checked.scan(checked.table().rowsPrefix());
        while (rows.next()) {
            report.row();
            step();
            for (int i = 0; i < Math.min(stored.size(), INDEXES_BESIDE_ROWS); i++) {
                stored.get(i).addNext();
            }
            Row row = readable(rows);
            if (row != null) {
                for (int i = 0; i < indexes.size(); i++) {
                    expected.get(i).add(indexes.get(i).entryKey(checked.session(), row), EntryIndex.entryValue(row));
                }
                parents.forEach(parent -> parent.add(row));
            }
        }
        parents.forEach(ParentCheck::checkPending);
        return IntStream.range(0, indexes.size())
                .filter(i -> !stored.get(i).sumOfAll().isSameAs(expected.get(i)))
                .mapToObj(indexes::get)
                .toList();
    }

    private void step() {
        if (++steps % STEP == 0) {
            checked.session().checkCanceled();
            Progress.tell(() -> checked.table().qualifiedName() + ": " + report.progress() + " so far");
        }
    }

    private Row readable(KeyCursor rows) {
        if (!KeyBytes.endsWithSigned(rows.key(), checked.table().rowsPrefix().length)) {
            checked.found(Kind.ROW_UNREADABLE, null, null, rows.key(), "A row has an invalid key.");
            return null;
        }
        long number = checked.table().rowNumber(rows.key());
        Row row = checked.decode(rows.key(), rows.value());
        if (row == null) {
            checked.found(
                    Kind.ROW_UNREADABLE,
                    null,
                    checked.primaryKey(number),
                    rows.key(),
                    "The " + rows.value().length + " bytes of the row cannot be decoded.");
            return null;
        }
        int main = checked.table().rowIndex().mainColumn();
        if (main != SearchRow.ROWID_INDEX && !isNumber(row, main, number)) {
            checked.found(
                    Kind.ROW_MISPLACED,
                    null,
                    checked.primaryKey(row),
                    rows.key(),
                    "The row is stored under the primary key " + number + ".");
        }
        for (Column column : checked.table().getColumns()) {
            if (!fits(row.getValue(column.getColumnId()), column)) {
                checked.found(
                        Kind.VALUE_OF_OTHER_TYPE,
                        null,
                        checked.primaryKey(row),
                        rows.key(),
                        "The type " + column.getType().getTraceSQL() + " cannot hold "
                                + CheckedTable.assignments(row, new Column[] {column})
                                + ", so the next UPDATE or ALTER TABLE rounds the value. To keep it, drop the indexes"
                                + " and unique constraints of the column, and then change its type.");
            }
        }
        return row;
    }

    /** Earlier releases have written the values of the type that the mode of their process gave to the column. */
    private boolean fits(Value value, Column column) {
        if (value == ValueNull.INSTANCE
                || value.getValueType() == column.getType().getValueType()) {
            return true;
        }
        try {
            return checked.session()
                    .areEqual(value, value.convertForAssignTo(column.getType(), checked.session(), column));
        } catch (DbException e) {
            return false;
        }
    }

    private static boolean isNumber(Row row, int column, long number) {
        try {
            return row.getValue(column).getLong() == number;
        } catch (DbException e) {
            // NULL, or another type.
            return false;
        }
    }

    /** Sums the entries of an index. */
    private final class StoredEntries {
        private final EntrySum sum = new EntrySum();

        /** Null at the end, which frees its page. */
        private KeyCursor entries;

        StoredEntries(EntryIndex index) {
            entries = checked.scan(index.prefix());
        }

        void addNext() {
            if (entries != null && entries.next()) {
                report.entry();
                step();
                sum.add(entries.key(), entries.value());
            } else {
                entries = null;
            }
        }

        EntrySum sumOfAll() {
            while (entries != null) {
                addNext();
            }
            return sum;
        }
    }
}
