package org.flotilladb.engine.internal.alter;

import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Rownum;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.table.TableFilter;

/** Computes the rows of a table's copy, as the INSERT ... SELECT of H2's ALTER TABLE would. Used by one thread. */
final class RowConversion {

    private final KeySpaceTable target;
    private final TableFilter filter;
    private final List<Expression> expressions;

    /** The column of the copy for each expression. The others get their default or generated values. */
    private final List<Column> columns;

    private long rowCount;

    private RowConversion(KeySpaceTable target, TableFilter filter, List<Column> columns) {
        this.target = target;
        this.filter = filter;
        this.expressions = filter.getSelect().getExpressions();
        this.columns = columns;
    }

    /**
     * Creates the conversion from the query of a dry run.
     *
     * @param filter of H2's query; may be null
     * @return null if a new row depends on other rows of the table
     */
    static RowConversion of(TableShape source, KeySpaceTable target, TableFilter filter) {
        Select select = filter == null ? null : filter.getSelect();
        if (select == null
                || select.isGroupQuery()
                || select.isWindowQuery()
                || CommandTree.any(select, Rownum.class::isInstance)) {
            return null;
        }
        int count = select.getExpressions().size();
        List<Column> columns = Stream.of(target.getColumns())
                .filter(column -> !column.isGenerated())
                .toList();
        if (columns.size() != count) {
            // New columns without USING have no expression.
            columns = columns.stream()
                    .filter(column -> source.columns().contains(column.getName()))
                    .toList();
        }
        return columns.size() == count ? new RowConversion(target, filter, columns) : null;
    }

    /** Returns whether a column of the copy has the unchanged values of a column of the table. */
    boolean copies(int sourceColumn, int targetColumn) {
        int at = columns.indexOf(target.getColumn(targetColumn));
        return at >= 0
                && expressions.get(at) instanceof ExpressionColumn column
                && column.getColumn().getColumnId() == sourceColumn;
    }

    Row convert(SessionLocal session, Row source) {
        filter.set(source);
        // NEXT VALUE FOR returns the same value until the row number of its query changes.
        filter.getSelect().setCurrentRowNumber(++rowCount);
        Row row = target.getTemplateRow();
        for (int i = 0; i < columns.size(); i++) {
            row.setValue(columns.get(i).getColumnId(), expressions.get(i).getValue(session));
        }
        target.convertInsertRow(session, row, true);
        row.setKey(source.getKey());
        return row;
    }
}
