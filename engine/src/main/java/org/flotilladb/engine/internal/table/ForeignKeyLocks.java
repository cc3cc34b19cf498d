package org.flotilladb.engine.internal.table;

import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.BiConsumer;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.codec.KeyCodec.Rounding;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintReferential;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Prevents two transactions from violating a foreign key together. Under snapshot isolation, neither sees the write of
 * the other. So each value that a foreign key can name has a key of its own:
 *
 * <ol>
 *   <li>A transaction that writes a child row takes a shared lock on the key.
 *   <li>A transaction that removes a parent row, or changes the referenced values, writes the key.
 * </ol>
 *
 * One of the two transactions then fails to commit. H2 makes the other checks of foreign keys. Safe for many threads.
 */
public final class ForeignKeyLocks implements InsertChecks.Parents {
    private final KeySpaceTable table;

    /** By the identity of the columns. Constraints are equal if they have one id, and H2 uses an id again. */
    private final Map<IndexColumn[], KeyCodec> codecs = Collections.synchronizedMap(new WeakHashMap<>());

    ForeignKeyLocks(KeySpaceTable table) {
        this.table = table;
    }

    void childWritten(SessionLocal session, Row oldRow, Row newRow) {
        for (Constraint constraint : table.getConstraints()) {
            if (constraint instanceof ConstraintReferential reference
                    && reference.getTable() == table
                    && reference.getRefTable() instanceof KeySpaceTable parent) {
                Value[] values = parentValues(session, reference, newRow);
                if (values != null
                        && (oldRow == null || !Arrays.equals(values, parentValues(session, reference, oldRow)))) {
                    table.transaction(session).lockShared(key(session, parent, reference, values));
                }
            }
        }
    }

    @Override
    public boolean needImmediateCheck() {
        for (Constraint constraint : table.getConstraints()) {
            if (constraint instanceof ConstraintReferential reference
                    && reference.getTable() == table
                    && (reference.getRefTable() == table || !(reference.getRefTable() instanceof KeySpaceTable))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean any() {
        for (Constraint constraint : table.getConstraints()) {
            if (constraint instanceof ConstraintReferential reference && reference.getTable() == table) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean forEachParent(SessionLocal session, Row row, BiConsumer<byte[], byte[]> use) {
        boolean possible = true;
        for (Constraint constraint : table.getConstraints()) {
            if (constraint instanceof ConstraintReferential reference
                    && reference.getTable() == table
                    && reference.getRefTable() instanceof KeySpaceTable parent) {
                Value[] values = parentValues(session, reference, row);
                if (values != null) {
                    use.accept(key(session, parent, reference, values), rowKey(parent, reference, values));
                } else {
                    possible &= values(reference.getColumns(), row) == null;
                }
            }
        }
        return possible;
    }

    /**
     * Returns a row of the parent table with only the referenced values.
     *
     * @param values of the child, as {@link #values} returns them
     * @return null if no parent can have these values, for example because its type would round them
     */
    public static Row wantedParent(SessionLocal session, ConstraintReferential reference, Value[] values) {
        Value[] converted = converted(session, values, reference.getRefColumns());
        if (converted == null) {
            return null;
        }
        Row wanted = reference.getRefTable().getTemplateRow();
        for (int i = 0; i < converted.length; i++) {
            wanted.setValue(reference.getRefColumns()[i].column.getColumnId(), converted[i]);
        }
        return wanted;
    }

    /** Returns values in the types of some columns, or null if these columns cannot have equal values. */
    public static Value[] converted(SessionLocal session, Value[] values, IndexColumn[] columns) {
        Value[] converted = new Value[values.length];
        try {
            for (int i = 0; i < values.length; i++) {
                converted[i] = values[i].convertTo(columns[i].column.getType(), session);
                if (!session.areEqual(converted[i], values[i])) {
                    return null;
                }
            }
            return converted;
        } catch (DbException e) {
            return null;
        }
    }

    /** Returns the key that exists if the parent exists: its row, or its entry in the unique index. */
    public static byte[] parentKey(SessionLocal session, ConstraintReferential reference, Row wanted) {
        KeySpaceTable parent = (KeySpaceTable) reference.getRefTable();
        return reference.getReferencedConstraint().getIndex() instanceof EntryIndex index
                ? index.entryKey(session, wanted)
                : parent.rowKey(wanted.getValue(parent.rowIndex().mainColumn()).getLong());
    }

    /**
     * Converts the values of a child row to the types of the parent's columns. Returns null if a value is NULL or
     * cannot be converted.
     */
    private static Value[] parentValues(SessionLocal session, ConstraintReferential reference, Row child) {
        Value[] values = values(reference.getColumns(), child);
        try {
            for (int i = 0; values != null && i < values.length; i++) {
                values[i] = values[i].convertTo(reference.getRefColumns()[i].column.getType(), session);
            }
            return values;
        } catch (DbException e) {
            return null;
        }
    }

    private static byte[] rowKey(KeySpaceTable parent, ConstraintReferential reference, Value[] values) {
        Column main = reference.getRefColumns()[0].column;
        return values.length == 1 && parent.rowIndex().mainColumn() == main.getColumnId()
                ? parent.rowKey(values[0].getLong())
                : null;
    }

    void parentChanged(SessionLocal session, Row oldRow, Row newRow) {
        for (Constraint constraint : table.getConstraints()) {
            if (constraint instanceof ConstraintReferential reference && reference.getRefTable() == table) {
                Value[] values = values(reference.getRefColumns(), oldRow);
                if (values != null
                        && (newRow == null || !Arrays.equals(values, values(reference.getRefColumns(), newRow)))) {
                    table.transaction(session).delete(key(session, table, reference, values));
                }
            }
        }
    }

    /** Returns the values of some columns, or null if one of them is NULL. The row then refers to no parent. */
    public static Value[] values(IndexColumn[] columns, Row row) {
        Value[] values = new Value[columns.length];
        for (int i = 0; i < columns.length; i++) {
            values[i] = row.getValue(columns[i].column.getColumnId());
            if (values[i] == ValueNull.INSTANCE) {
                return null;
            }
        }
        return values;
    }

    private byte[] key(SessionLocal session, KeySpaceTable parent, ConstraintReferential reference, Value[] values) {
        IndexColumn[] referenced = reference.getRefColumns();
        KeyCodec codec = codecs.computeIfAbsent(
                referenced,
                columns -> new KeyCodec(columns.clone(), parent.getCompareMode(), parent.mirror()::enumKeyOffset));
        KeyBytes key = new KeyBytes(CatalogKeys.references(parent.mirror().databaseId(), parent.physicalId()));
        for (int i = 0; i < referenced.length; i++) {
            key.addNumber(referenced[i].column.getColumnId());
            codec.add(key, i, values[i], session, Rounding.EXACT);
        }
        return key.toBytes();
    }
}
