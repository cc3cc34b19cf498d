package org.flotilladb.engine.internal.feature.history;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.h2.HiddenColumn;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintUnique;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.value.TypeInfo;

/**
 * What the changes of a table need of its definition.
 *
 * @param number of the table in the key space
 * @param keyColumns those of the primary key, or the row number
 */
record WatchedTable(
        String schema,
        String name,
        long number,
        List<String> columns,
        List<TypeInfo> types,
        RowLayout layout,
        List<Integer> keyColumns) {

    static WatchedTable of(KeySpaceTable table) {
        List<Integer> key = List.of(SearchRow.ROWID_INDEX);
        for (Constraint constraint : table.getConstraints()) {
            if (constraint.getConstraintType() == Constraint.Type.PRIMARY_KEY) {
                key = Arrays.stream(((ConstraintUnique) constraint).getColumns())
                        .map(each -> each.column.getColumnId())
                        .toList();
            }
        }
        return new WatchedTable(
                table.getSchema().getName(),
                table.getName(),
                table.physicalId(),
                Arrays.stream(table.getColumns()).map(Column::getName).toList(),
                List.of(table.types()),
                table.layout(),
                key);
    }

    /** Whether both have the same rows with the same keys. Columns may have come, gone or become wider, but none has another name. */
    boolean isContinuedBy(WatchedTable later) {
        Map<Integer, String> names = new HashMap<>();
        IntStream.range(0, columns.size()).forEach(i -> names.put(layout.position(i), columns.get(i)));
        return schema.equals(later.schema)
                && name.equals(later.name)
                && number == later.number
                && keyPositions().equals(later.keyPositions())
                && IntStream.range(0, later.columns.size())
                        .allMatch(i -> names.getOrDefault(later.layout.position(i), later.columns.get(i))
                                .equals(later.columns.get(i)));
    }

    private List<Integer> keyPositions() {
        return keyColumns.stream().map(layout::position).toList();
    }

    String rowJson(Row row) {
        int[] shown = IntStream.range(0, columns.size())
                .filter(i -> !HiddenColumn.isName(columns.get(i)))
                .toArray();
        return RowJson.of(Arrays.stream(shown).mapToObj(columns::get).toList(), i -> row.getValue(shown[i]));
    }

    String keyJson(Row row) {
        return RowJson.of(
                keyColumns.stream()
                        .map(column -> column == SearchRow.ROWID_INDEX ? Column.ROWID : columns.get(column))
                        .toList(),
                i -> row.getValue(keyColumns.get(i)));
    }
}
