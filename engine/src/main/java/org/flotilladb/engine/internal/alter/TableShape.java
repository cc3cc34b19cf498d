package org.flotilladb.engine.internal.alter;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.constraint.Constraint;
import org.h2.table.Column;
import org.h2.value.TypeInfo;

/**
 * What a job needs to know about a table before its statement. H2 changes the objects in place.
 *
 * @param indexes the id of each index with entries, by the prefix of its keys
 * @param uniqueIndexes the unique ones among them, by the names of their columns. They still encode keys after H2 has
 *     replaced the table with a copy
 */
@SuppressWarnings("ArrayRecordComponent")
record TableShape(
        long number,
        TypeInfo[] types,
        RowLayout layout,
        List<String> columns,
        Set<String> nullable,
        int mainColumn,
        NavigableMap<byte[], Integer> indexes,
        Map<Set<String>, EntryIndex> uniqueIndexes,
        Set<String> constraints,
        long estimatedRows) {

    static TableShape of(KeySpaceTable table) {
        List<Column> columns = List.of(table.getColumns());
        NavigableMap<byte[], Integer> indexes = new TreeMap<>(Arrays::compareUnsigned);
        entryIndexes(table).forEach(index -> indexes.put(index.prefix(), index.getId()));
        Map<Set<String>, EntryIndex> unique = new HashMap<>();
        entryIndexes(table)
                .filter(index -> index.getUniqueColumnCount() > 0)
                .forEach(index -> unique.put(
                        Stream.of(index.getColumns())
                                .limit(index.getUniqueColumnCount())
                                .map(Column::getName)
                                .collect(Collectors.toSet()),
                        index));
        return new TableShape(
                table.physicalId(),
                table.types(),
                table.layout(),
                columns.stream().map(Column::getName).toList(),
                columns.stream().filter(Column::isNullable).map(Column::getName).collect(Collectors.toSet()),
                table.getMainIndexColumn(),
                indexes,
                unique,
                ownConstraints(table).map(Constraint::getName).collect(Collectors.toSet()),
                table.getRowCountApproximation(null));
    }

    static Map<Long, TableShape> ofAll(DryRun run) {
        Map<Long, TableShape> shapes = new TreeMap<>();
        run.tables().forEach((number, table) -> shapes.put(number, of(table)));
        return shapes;
    }

    static Stream<EntryIndex> entryIndexes(KeySpaceTable table) {
        return table.getIndexes().stream().filter(EntryIndex.class::isInstance).map(EntryIndex.class::cast);
    }

    /** Leaves out the foreign keys of other tables that refer to this one. */
    static Stream<Constraint> ownConstraints(KeySpaceTable table) {
        return StreamSupport.stream(table.getConstraints().spliterator(), false)
                .filter(constraint -> constraint.getTable().equals(table));
    }

    /** Returns whether the keys of this shape contain all keys of another one of the same table. */
    boolean covers(TableShape other) {
        return mainColumn == other.mainColumn && indexes.keySet().containsAll(other.indexes.keySet());
    }
}
