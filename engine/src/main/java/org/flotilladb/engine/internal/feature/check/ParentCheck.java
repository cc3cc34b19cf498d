package org.flotilladb.engine.internal.feature.check;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.engine.internal.feature.check.CheckReport.Kind;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.ForeignKeyLocks;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.constraint.ConstraintReferential;
import org.h2.index.Index;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.value.Value;

/**
 * Checks whether the parents of one foreign key exist. It looks for many parents with one request. Used by one thread.
 */
final class ParentCheck {
    private static final int MAX_WAITING = 1024;
    private static final int MAX_WAITING_BYTES = 1 << 20;
    private static final int MAX_KNOWN = 10_000;

    private final CheckedTable child;
    private final ConstraintReferential reference;
    private final KeySpaceTable parent;
    private final Index index;
    /** Whether the index has all columns of the foreign key. Then the parent's row need not be read. */
    private final boolean exact;
    /** The child rows, by the key of their parent. */
    private final TreeMap<byte[], List<Row>> waiting = new TreeMap<>(Arrays::compareUnsigned);

    private int waitingRows;
    private int waitingBytes;
    /** The keys of parents that were found before. */
    private final TreeSet<byte[]> known = new TreeSet<>(Arrays::compareUnsigned);

    ParentCheck(CheckedTable child, ConstraintReferential reference) {
        this.child = child;
        this.reference = reference;
        this.parent = (KeySpaceTable) reference.getRefTable();
        this.index = reference.getReferencedConstraint().getIndex();
        this.exact = index.getColumns().length == reference.getRefColumns().length;
    }

    void add(Row row) {
        Value[] values = ForeignKeyLocks.values(reference.getColumns(), row);
        if (values == null) {
            return;
        }
        Row wanted = ForeignKeyLocks.wantedParent(child.session(), reference, values);
        if (wanted == null) {
            missing(row);
            return;
        }
        byte[] key = ForeignKeyLocks.parentKey(child.session(), reference, wanted);
        if (known.contains(key)) {
            return;
        }
        waiting.computeIfAbsent(key, k -> new ArrayList<>()).add(row);
        waitingBytes += row.getMemory();
        if (++waitingRows == MAX_WAITING || waitingBytes >= MAX_WAITING_BYTES) {
            checkPending();
        }
    }

    /** Looks for the parents of all rows that were added. */
    void checkPending() {
        List<byte[]> keys = new ArrayList<>(waiting.keySet());
        List<byte[]> found = child.reader().getAll(keys);
        for (int i = 0; i < keys.size(); i++) {
            for (Row row : waiting.get(keys.get(i))) {
                if (found.get(i) == null || !(exact || isParent(keys.get(i), found.get(i), row))) {
                    missing(row);
                } else if (exact) {
                    known.add(keys.get(i));
                }
            }
        }
        waiting.clear();
        waitingRows = 0;
        waitingBytes = 0;
        if (known.size() > MAX_KNOWN) {
            known.clear();
        }
    }

    /** Returns whether a parent has the correct values in the columns that the index does not contain. */
    private boolean isParent(byte[] key, byte[] found, Row row) {
        byte[] rowKey = index instanceof EntryIndex ? parent.rowKey(KeyBytes.signedAt(found, 0)) : key;
        byte[] value = index instanceof EntryIndex ? child.reader().get(rowKey) : found;
        if (value == null) {
            return false;
        }
        Row candidate = parent.decode(child.session(), parent.rowNumber(rowKey), value);
        SearchRow wanted = ForeignKeyLocks.wantedParent(
                child.session(), reference, ForeignKeyLocks.values(reference.getColumns(), row));
        for (IndexColumn each : reference.getRefColumns()) {
            int column = each.column.getColumnId();
            if (!child.session().areEqual(candidate.getValue(column), wanted.getValue(column))) {
                return false;
            }
        }
        return true;
    }

    private void missing(Row row) {
        Column[] columns = new Column[reference.getColumns().length];
        for (int i = 0; i < columns.length; i++) {
            columns[i] = reference.getColumns()[i].column;
        }
        child.found(
                Kind.PARENT_MISSING,
                null,
                child.primaryKey(row),
                child.table().rowKey(row.getKey()),
                "The row refers to a missing row of " + parent.qualifiedName() + " with "
                        + CheckedTable.assignments(row, columns) + " (foreign key " + reference.getName() + ").");
    }
}
