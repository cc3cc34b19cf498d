package org.flotilladb.engine.internal.feature.history;

import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintUnique;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.value.TypeInfo;

/**
 * What the changes of a table need of its definition. If two moments have different such records, the table was replaced between them.
 *
 * @param number of the table in the key space
 * @param keyColumns those of the primary key, or the row number
 */
record WatchedTable(
        String schema, String name, long number, List<String> columns, List<TypeInfo> types, List<Integer> keyColumns) {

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
                key);
    }

    String rowJson(Row row) {
        return RowJson.of(columns, row::getValue);
    }

    String keyJson(Row row) {
        return RowJson.of(
                keyColumns.stream()
                        .map(column -> column == SearchRow.ROWID_INDEX ? Column.ROWID : columns.get(column))
                        .toList(),
                i -> row.getValue(keyColumns.get(i)));
    }
}
