package org.flotilladb.engine.internal.h2;

import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.analysis.DataAnalysisOperation;
import org.h2.expression.function.table.TableFunction;
import org.h2.index.Cursor;
import org.h2.index.IndexCondition;
import org.h2.index.IndexCursor;
import org.h2.index.IndexSort;
import org.h2.result.LocalResult;
import org.h2.result.ResultExternal;
import org.h2.result.ResultInterface;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.FunctionTable;
import org.h2.table.RangeTable;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.value.Value;
import org.h2.value.ValueRow;

/** The private parts of H2's queries, searches and results. Stateless. */
public final class H2Queries {
    private H2Queries() {}

    /** How many columns of the order the index provides, or {@link IndexSort#FULLY_SORTED}. */
    public static int indexSortedColumns(Query select) {
        return (Integer) H2Fields.SORTED_BY_INDEX.get(select);
    }

    public static void setIndexSortedColumns(Query select, int value) {
        H2Fields.SORTED_BY_INDEX.set(select, value);
    }

    public static boolean hasSortedGroups(Select select) {
        return H2Fields.SORTED_GROUPS.isSet(select);
    }

    public static boolean jumpsToDistinctValues(Query select) {
        return H2Fields.JUMPS.isSet(select);
    }

    /** Null without GROUP BY. */
    public static int[] groupColumns(Select select) {
        return (int[]) H2Fields.GROUP_INDEX.get(select);
    }

    public static List<?> topFilters(Select select) {
        return (List<?>) H2Fields.TOP_FILTERS.get(select);
    }

    /** May be null. */
    public static SortOrder order(Query query) {
        return (SortOrder) H2Fields.ORDER.get(query);
    }

    public static boolean isDistinct(Query query) {
        return H2Fields.IS_DISTINCT.isSet(query);
    }

    /** May be null. */
    public static int[] distinctOnColumns(Query select) {
        return (int[]) H2Fields.DISTINCT_COLUMNS.get(select);
    }

    public static int resultColumnCount(Query query) {
        return (Integer) H2Fields.RESULT_COLUMNS.get(query);
    }

    public static TableFunction function(FunctionTable table) {
        return (TableFunction) H2Fields.TABLE_FUNCTION.get(table);
    }

    /** Lets a plan scan another table, which has taken over the columns of the present one. */
    public static void setTable(TableFilter filter, Table table) {
        H2Fields.SEARCHED_TABLE.set(filter, table);
        if (filter.getIndex() != null) {
            filter.setIndex(table.getScanIndex(filter.getSession()), false);
        }
    }

    @SuppressWarnings("unchecked")
    public static List<IndexCondition> indexConditions(TableFilter filter) {
        return (List<IndexCondition>) H2Fields.INDEX_CONDITIONS.get(filter);
    }

    public static IndexCursor cursor(TableFilter filter) {
        return (IndexCursor) H2Fields.CURSOR.get(filter);
    }

    public static boolean isReverse(TableFilter filter) {
        return cursor(filter).isReverse();
    }

    public static void setCursor(TableFilter filter, IndexCursor value) {
        H2Fields.CURSOR.set(filter, value);
    }

    /** May be null. */
    public static SearchRow currentRow(TableFilter filter) {
        return (SearchRow) H2Fields.CURRENT_ROW.get(filter);
    }

    /** The rows of the current search, or null. */
    public static Cursor searchResult(IndexCursor cursor) {
        return (Cursor) H2Fields.SEARCH_RESULT.get(cursor);
    }

    public static void setSearchResult(IndexCursor cursor, Cursor rows) {
        H2Fields.SEARCH_RESULT.set(cursor, rows);
    }

    /** The column or the array of columns that IN searches, or null. */
    public static Object inColumn(IndexCursor cursor) {
        return H2Fields.IN_COLUMN.get(cursor);
    }

    /** Null if a query has the values. */
    public static Value[] inList(IndexCursor cursor) {
        return (Value[]) H2Fields.IN_LIST.get(cursor);
    }

    public static ResultInterface inResult(IndexCursor cursor) {
        return (ResultInterface) H2Fields.IN_RESULT.get(cursor);
    }

    /** Removes the clauses that keep H2 from returning the rows of a SELECT one by one. The result puts them back. */
    public static Runnable removeClauses(Query select) {
        List<H2Fields> fields =
                List.of(H2Fields.ORDER, H2Fields.QUERY_OFFSET, H2Fields.QUERY_FETCH, H2Fields.DISTINCT_ON);
        Object[] clauses = fields.stream().map(field -> field.get(select)).toArray();
        boolean distinct = isDistinct(select);
        boolean withTies = select.isWithTies();
        fields.forEach(field -> field.set(select, null));
        H2Fields.IS_DISTINCT.set(select, false);
        select.setWithTies(false);
        return () -> {
            for (int i = 0; i < clauses.length; i++) {
                fields.get(i).set(select, clauses[i]);
            }
            H2Fields.IS_DISTINCT.set(select, distinct);
            select.setWithTies(withTies);
        };
    }

    /** Gives an empty result rows that are stored elsewhere. */
    public static void setRows(LocalResult result, ResultExternal rows, long count) {
        H2Fields.EXTERNAL_ROWS.set(result, rows);
        H2Fields.ROW_COUNT.set(result, count);
    }

    /** Replaces the map of the groups of a query that has begun to run, before its first row. */
    public static void setGroups(Select select, TreeMap<ValueRow, Object[]> groups) {
        H2Fields.GROUPS.set(select.getGroupDataIfCurrent(true), groups);
    }

    public static void setOrder(Query query, SortOrder order) {
        H2Fields.ORDER.set(query, order);
    }

    public static void setColumnCount(Query query, int count) {
        H2Fields.COLUMN_COUNT.set(query, count);
    }

    /** The expressions of PARTITION BY. */
    @SuppressWarnings("unchecked")
    public static List<Expression> partition(DataAnalysisOperation window) {
        return Objects.requireNonNullElse(
                (List<Expression>) H2Fields.PARTITION.get(window.getOverCondition()), List.of());
    }

    public static boolean hasQualify(Select select) {
        return (Integer) H2Fields.QUALIFY_COLUMN.get(select) >= 0;
    }

    /** Whether anything in a query names a column of one of its tables, apart from the ON of that table and of some others. */
    public static boolean usesColumns(Select select, TableFilter filter, List<TableFilter> ignored) {
        List<Expression> conditions =
                ignored.stream().map(TableFilter::getJoinCondition).toList();
        ignored.forEach(TableFilter::removeJoinCondition);
        try {
            return CommandTree.anyWithin(
                    select, part -> part instanceof ExpressionColumn column && column.getTableFilter() == filter);
        } finally {
            for (int i = 0; i < ignored.size(); i++) {
                H2Fields.JOIN_CONDITION.set(ignored.get(i), conditions.get(i));
            }
        }
    }

    public static boolean hasHaving(Select select) {
        return (Integer) H2Fields.HAVING_POSITION.get(select) >= 0;
    }

    public static boolean hasConstantBounds(RangeTable range) {
        return Stream.of(H2Fields.RANGE_MIN, H2Fields.RANGE_MAX, H2Fields.RANGE_STEP)
                .allMatch(field -> !(field.get(range) instanceof Expression bound) || bound.isConstant());
    }

    /** Lets H2 keep the result of a query that it has not yet run, without checking that the query is deterministic. */
    public static void keepResult(Query query) {
        H2Fields.HAS_CHECKED_REUSE.set(query, true);
    }

    /** Returns the conditions for an index of a table that H2 derives from an expression. */
    public static List<IndexCondition> indexConditionsOf(Expression condition, TableFilter filter) {
        List<IndexCondition> all = indexConditions(filter);
        int count = all.size();
        try {
            condition.createIndexConditions(filter.getSession(), filter);
            return List.copyOf(all.subList(count, all.size()));
        } finally {
            all.subList(count, all.size()).clear();
        }
    }

    /** The expressions or the query with the values that a condition searches for. */
    public static List<?> operands(IndexCondition condition) {
        return condition.getExpressionList() != null
                ? condition.getExpressionList()
                : Stream.of(condition.getExpression(), condition.getExpressionQuery())
                        .filter(Objects::nonNull)
                        .toList();
    }

    /** Returns the indexes that would give the order of a query, or its first columns, if this table came first. */
    @SuppressWarnings("unchecked")
    public static List<IndexSort> indexSorts(Select select, TableFilter first) {
        TableFilter present = select.getTopTableFilter();
        H2Fields.FIRST_TABLE.set(select, first);
        try {
            return Objects.requireNonNullElse((List<IndexSort>) H2Methods.INDEX_SORTS.call(select), List.of());
        } finally {
            H2Fields.FIRST_TABLE.set(select, present);
        }
    }
}
