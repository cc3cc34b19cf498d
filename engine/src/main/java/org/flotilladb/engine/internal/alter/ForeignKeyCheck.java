package org.flotilladb.engine.internal.alter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredRow;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.ForeignKeyLocks;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.constraint.ConstraintReferential;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Checks one foreign key of a dry run against the real rows. The parents are read from the table that other sessions
 * write, also if the key refers to its own table, whose copy lags behind. Used by one thread.
 */
final class ForeignKeyCheck {

    private final SessionLocal session;
    private final ConstraintReferential reference;
    private final KeySpaceTable child;
    private final TableShape parent;

    /** The positions of the referenced columns in the rows of {@link #parent}; -1 for a new column. */
    private final int[] parentColumns;

    /** Null if no index has exactly the referenced columns. */
    private final EntryIndex parentIndex;

    ForeignKeyCheck(SessionLocal session, ConstraintReferential reference, TableShape parent) {
        this.session = session;
        this.reference = reference;
        this.child = (KeySpaceTable) reference.getTable();
        this.parent = parent;
        List<String> names =
                columns(reference.getRefColumns()).stream().map(Column::getName).toList();
        this.parentColumns = names.stream().mapToInt(parent.columns()::indexOf).toArray();
        this.parentIndex = parent.uniqueIndexes().get(Set.copyOf(names));
    }

    private static List<Column> columns(IndexColumn[] columns) {
        return Stream.of(columns).map(each -> each.column).toList();
    }

    long parentTable() {
        return parent.number();
    }

    /** Returns false if the statement itself creates the unique key to which the foreign key refers. */
    boolean canFindParents() {
        return parentIndex != null
                || (parentColumns.length == 1 && parentColumns[0] >= 0 && parentColumns[0] == parent.mainColumn());
    }

    /** Describes what was checked, without names: other statements may exchange these. */
    String describe() {
        return columns(reference.getColumns()).stream().map(Column::getColumnId).toList() + " to "
                + (reference.getRefTable().equals(child) ? 0 : parent.number()) + Arrays.toString(parentColumns)
                + " by " + generation(reference.getIndex()) + " and " + generation(parentIndex);
    }

    /** A new order of texts moves the entries of an index to another generation. */
    private static long generation(Index index) {
        return index instanceof EntryIndex entries ? entries.generation() : 0;
    }

    /**
     * Throws if a row has no parent.
     *
     * @param isLogged accepts the numbers of the rows that may be outdated. They are checked again later
     */
    void checkChildren(KeyTransaction reader, List<Row> rows, LongPredicate isLogged) {
        NavigableMap<byte[], List<Row>> byParent = new TreeMap<>(Arrays::compareUnsigned);
        List<Row> orphans = new ArrayList<>();
        for (Row row : rows) {
            Value[] values = ForeignKeyLocks.values(reference.getColumns(), row);
            if (values != null) {
                Value[] wanted = ForeignKeyLocks.converted(session, values, reference.getRefColumns());
                (wanted == null ? orphans : byParent.computeIfAbsent(parentKey(wanted), key -> new ArrayList<>()))
                        .add(row);
            }
        }
        missing(reader, byParent).forEach(orphans::addAll);
        for (Row row : orphans) {
            if (!isLogged.test(row.getKey())) {
                throw parentMissing(ForeignKeyLocks.values(reference.getColumns(), row));
            }
        }
    }

    /**
     * Throws if a parent has lost values that a child has.
     *
     * @param oldRows the encoded rows of the parent table before they were changed or deleted
     * @param isLogged as for {@link #checkChildren}
     */
    void checkFormerParents(KeyTransaction reader, List<byte[]> oldRows, LongPredicate isLogged) {
        NavigableMap<byte[], Value[]> byParent = new TreeMap<>(Arrays::compareUnsigned);
        for (byte[] oldRow : oldRows) {
            Row row = new StoredRow(0, oldRow, parent.types(), parent.layout(), session, null);
            Value[] values =
                    Arrays.stream(parentColumns).mapToObj(row::getValue).toArray(Value[]::new);
            if (!List.of(values).contains(ValueNull.INSTANCE)) {
                byParent.put(parentKey(values), values);
            }
        }
        for (Value[] lost : missing(reader, byParent)) {
            Value[] values = ForeignKeyLocks.converted(session, lost, reference.getColumns());
            if (values != null && hasChild(reader, values, isLogged)) {
                throw parentMissing(values);
            }
        }
    }

    /** Returns the key that exists if the parent exists: its entry in the unique index, or its row. */
    private byte[] parentKey(Value[] values) {
        if (parentIndex == null) {
            return new KeyBytes(CatalogKeys.rows(child.mirror().databaseId(), parent.number()))
                    .addSigned(values[0].getLong())
                    .toBytes();
        }
        Row wanted = Row.get(new Value[parent.columns().size()], 0);
        for (int i = 0; i < values.length; i++) {
            wanted.setValue(parentColumns[i], values[i]);
        }
        return parentIndex.entryKey(session, wanted);
    }

    /** Returns the values of the keys that do not exist. */
    private static <T> List<T> missing(KeyTransaction reader, Map<byte[], T> byKey) {
        Iterator<byte[]> found = reader.getAll(List.copyOf(byKey.keySet())).iterator();
        List<T> missing = new ArrayList<>();
        for (T value : byKey.values()) {
            if (found.next() == null) {
                missing.add(value);
            }
        }
        return missing;
    }

    /** H2 gives each foreign key an index on exactly its columns, in any order. */
    private boolean hasChild(KeyTransaction reader, Value[] values, LongPredicate isLogged) {
        if (!(reference.getIndex() instanceof EntryIndex index)) {
            return reader.get(child.rowKey(values[0].getLong())) != null && !isLogged.test(values[0].getLong());
        }
        List<Column> columns = columns(reference.getColumns());
        byte[] prefix = index.splitKey(
                session,
                Stream.of(index.getColumns())
                        .limit(index.getUniqueColumnCount() > 0 ? index.getUniqueColumnCount() : values.length)
                        .map(column -> values[columns.indexOf(column)])
                        .toArray(Value[]::new));
        for (KeyCursor entries = reader.scan(prefix, KeyBytes.after(prefix), false, 0); entries.next(); ) {
            if (!isLogged.test(KeyBytes.signedAt(entries.value(), 0))) {
                return true;
            }
        }
        return false;
    }

    private DbException parentMissing(Value[] values) {
        return DbException.get(
                ErrorCode.REFERENTIAL_INTEGRITY_VIOLATED_PARENT_MISSING_1,
                reference.getName() + ": " + reference.getTable().getTraceSQL() + " refers to "
                        + reference.getRefTable().getTraceSQL()
                        + Stream.of(values).map(Value::getTraceSQL).collect(Collectors.joining(", ", " (", ")")));
    }
}
