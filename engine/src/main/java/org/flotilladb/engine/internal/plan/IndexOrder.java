package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.RestartingCursor;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.condition.Comparison;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.IndexCursor;
import org.h2.result.SortOrder;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.TableFilter;

/** Compares the order of one range of an index with that of its query. H2 knows only the order of the index's first columns. Stateless. */
public final class IndexOrder {
    private IndexOrder() {}

    /**
     * Returns by how many expressions of ORDER BY the range is sorted. The entries of an index are ordered by its columns, then by the row
     * number. A column that has one value does not matter.
     */
    public static int sortedKeys(TableFilter filter, List<IndexCondition> conditions, boolean reverse) {
        return sortedKeys(filter, filter.getIndex(), conditions, reverse);
    }

    /** Whether a query of one table with ORDER BY and a limit can stop early in a range of this index. */
    static boolean givesOrder(TableFilter filter, Index index, List<IndexCondition> conditions) {
        Select select = filter.getSelect();
        if (select == null
                || select.getSortOrder() == null
                || select.getFetch() == null
                || select.isGroupQuery()
                || !(filter.getTable() instanceof SampledTable)
                || conditions.stream().anyMatch(SearchValues::isList)) {
            return false;
        }
        List<IndexCondition> used = conditions.stream()
                .filter(each -> !each.isAlwaysFalse() && index.getColumnIndex(each.getColumn()) >= 0)
                .toList();
        int keys = select.getSortOrder().getSortTypes().length;
        return sortedKeys(filter, index, used, false) == keys || sortedKeys(filter, index, used, true) == keys;
    }

    /** Whether the query relies on the order in which the index of a table returns its rows. */
    static boolean isReliedOn(TableFilter filter) {
        Select select = filter.getSelect();
        return select != null
                && select.getTopTableFilter() == filter
                && (H2Queries.indexSortedColumns(select) > 0 || H2Queries.hasSortedGroups(select));
    }

    static boolean isSorted(Index index) {
        return !index.getIndexType().isHash()
                && !index.getIndexType().isSpatial()
                && !index.getIndexType().isScan();
    }

    /** The columns by which a range of an index is sorted. */
    static List<IndexColumn> varyingColumns(TableFilter filter, Index index, List<IndexCondition> conditions) {
        List<IndexColumn> columns =
                new ArrayList<>(index.getIndexType().isScan() ? List.of() : List.of(index.getIndexColumns()));
        int main = filter.getTable().getMainIndexColumn();
        if (main >= 0) {
            columns.add(new IndexColumn(filter.getTable().getColumn(main)));
        }
        columns.removeIf(each -> conditions.stream()
                .anyMatch(condition -> condition.getCompareType() == Comparison.EQUAL
                        && !condition.isCompoundColumns()
                        && condition.getColumn() == each.column));
        return columns;
    }

    private static int sortedKeys(TableFilter filter, Index index, List<IndexCondition> conditions, boolean reverse) {
        List<IndexColumn> columns = varyingColumns(filter, index, conditions);
        SortOrder order = filter.getSelect().getSortOrder();
        int keys = 0;
        while (keys < Math.min(columns.size(), order.getSortTypes().length)
                && sorts(filter, columns.get(keys), reverse, keys)) {
            keys++;
        }
        return keys;
    }

    /**
     * Returns whether {@link #sortedKeys} holds for a prepared search. A value of another type may equal several values of a column, as a CHAR
     * equals texts with trailing blanks.
     */
    public static boolean holdsFor(SessionLocal session, IndexCursor search, List<IndexCondition> conditions) {
        for (IndexCondition condition : conditions) {
            if (condition.getCompareType() == Comparison.EQUAL
                    && condition.getColumn().getColumnId() >= 0
                    && !SearchValues.hasOneValue(session, search, condition.getColumn())) {
                return false;
            }
        }
        return true;
    }

    static boolean holdsFor(SessionLocal session, Index index, List<IndexCondition> conditions) {
        IndexCursor search = new RestartingCursor();
        search.setIndex(index, false);
        search.prepare(session, new ArrayList<>(conditions));
        return holdsFor(session, search, conditions);
    }

    private static boolean sorts(TableFilter filter, IndexColumn indexed, boolean reverse, int key) {
        SortOrder order = filter.getSelect().getSortOrder();
        Expression sorted = filter.getSelect()
                .getExpressions()
                .get(order.getQueryColumnIndexes()[key])
                .getNonAliasExpression();
        Column column = indexed.column;
        int given =
                filter.getSession().getDatabase().getDefaultNullOrdering().addExplicitNullOrdering(indexed.sortType);
        int differences = order.getSortTypesWithNullOrdering()[key] ^ (reverse ? SortOrder.inverse(given) : given);
        return sorted instanceof ExpressionColumn plain
                && plain.getTableFilter() == filter
                && plain.getColumn() == column
                && (column.isNullable() ? differences : differences & SortOrder.DESCENDING) == 0;
    }
}
