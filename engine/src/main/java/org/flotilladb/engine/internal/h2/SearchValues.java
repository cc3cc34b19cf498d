package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.expression.Parameter;
import org.h2.expression.condition.Comparison;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.IndexCursor;
import org.h2.message.DbException;
import org.h2.result.ResultInterface;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.Table;
import org.h2.value.DataType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.h2.value.ValueRow;

/**
 * Corrects a search that H2 has prepared with values of other types than their columns have, so that an index changes no result. The number 1
 * equals the texts '1' and '01', for example, which are far apart in an index. docs/internals/h2-behavior.md has the rules. Stateless.
 */
public final class SearchValues {
    private static final VarHandle LISTED_COLUMN = H2Fields.IN_COLUMN.handle(IndexCursor.class);

    private SearchValues() {}

    /** The value of a start or an end that holds only for some searches. */
    public interface OptionalBound {
        boolean applies(SessionLocal session);
    }

    /** Returns whether a condition is such a bound, and does not hold now. */
    public static boolean isAbsent(SessionLocal session, IndexCondition condition) {
        return condition.getExpression() instanceof OptionalBound bound && !bound.applies(session);
    }

    /** Returns whether a condition is an IN, or a comparison with ANY. */
    public static boolean isList(IndexCondition condition) {
        int type = condition.getCompareType();
        return type == Comparison.IN_LIST || type == Comparison.IN_ARRAY || type == Comparison.IN_QUERY;
    }

    /** Returns whether the rows that compare in some way with a value are neighbors in the order of the column. */
    public static boolean keepsOrder(TypeInfo column, TypeInfo value) {
        return TypeInfo.haveSameOrdering(column, TypeInfo.getHigherType(column, value));
    }

    /** Returns whether all rows of a prepared search have one value in this column. */
    public static boolean hasOneValue(SessionLocal session, IndexCursor search, Column column) {
        Value first = bound(search.getStart(), column);
        Value last = bound(search.getEnd(), column);
        return first != null
                && last != null
                && isOfColumn(column, first.getValueType())
                && isOfColumn(column, last.getValueType())
                && session.compare(first, last) == 0;
    }

    private static Value bound(SearchRow row, Column column) {
        return row == null ? null : row.getValue(column.getColumnId());
    }

    /** The elements of an array or row may have any type. */
    private static boolean isOfColumn(Column column, int type) {
        int own = column.getType().getValueType();
        return type == Value.NULL
                || (type == own && type != Value.ARRAY && type != Value.ROW)
                || (isInteger(type) && isInteger(own));
    }

    static boolean isInteger(int type) {
        return DataType.isNumericType(type) && type <= Value.BIGINT;
    }

    // ---- tables -----------------------------------------------------------------------------------------------------

    /** H2 searches once for each value of a list. Returns false if these searches could miss a row, or find one twice. */
    static boolean adaptList(SessionLocal session, IndexCursor search, Index index, boolean reverse) {
        Object listed = (Object) LISTED_COLUMN.get(search);
        if (listed == null || index.getIndexColumns() == null) {
            return true;
        }
        IndexColumn[] indexed = index.getIndexColumns();
        // The keys of a unique index lack its included columns.
        int searchable = index.getUniqueColumnCount() > 0 ? index.getUniqueColumnCount() : indexed.length;
        if (!(listed instanceof Column column)) {
            return searchable == indexed.length;
        }
        int position = 0;
        for (; indexed[position].column != column; position++) {
            if (position + 1 == searchable || !hasOneValue(session, search, indexed[position].column)) {
                return false;
            }
        }
        if (hasValuesOf(session, search, column)) {
            return true;
        }
        List<Value> values = listedValues(search);
        if (!values.stream()
                .allMatch(
                        value -> keepsOrder(column.getType(), value.getType()) && isInRange(session, column, value))) {
            return false;
        }
        // H2 has sorted the values before their conversion, which may reorder them or make two of them equal.
        boolean descends = ((indexed[position].sortType & SortOrder.DESCENDING) != 0) != reverse;
        Comparator<Value> ascending = session;
        TreeSet<Value> converted = new TreeSet<>(descends ? ascending.reversed() : ascending);
        values.forEach(value -> converted.add(column.convert(session, value)));
        setList(search, column, converted);
        return true;
    }

    private static boolean hasValuesOf(SessionLocal session, IndexCursor search, Column column) {
        Value[] list = H2Queries.inList(search);
        if (list == null) {
            ResultInterface rows = H2Queries.inResult(search);
            int type = rows.getColumnType(0).getValueType();
            // A parameter has no type before it has a value.
            boolean fits = type != Value.NULL && isOfColumn(column, type);
            if (fits && type > column.getType().getValueType()) {
                while (fits && rows.next()) {
                    fits = isInRange(session, column, rows.currentRow()[0]);
                }
                rows.reset();
            }
            return fits;
        }
        for (Value value : list) {
            if (!isOfColumn(column, value.getValueType()) || !isInRange(session, column, value)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isInRange(SessionLocal session, Column column, Value value) {
        try {
            column.convert(session, value);
            return true;
        } catch (DbException e) {
            if (!isOutOfRange(e)) {
                throw e;
            }
            return false;
        }
    }

    static boolean isOutOfRange(DbException e) {
        return e.getErrorCode() == ErrorCode.NUMERIC_VALUE_OUT_OF_RANGE_1
                || e.getErrorCode() == ErrorCode.NUMERIC_VALUE_OUT_OF_RANGE_2;
    }

    /** Returns the values of the list in the order of the search, without NULL. Uses up the result of a subquery. */
    public static List<Value> listedValues(IndexCursor search) {
        Value[] list = H2Queries.inList(search);
        List<Value> values = new ArrayList<>(list == null ? List.of() : Arrays.asList(list));
        for (ResultInterface rows = H2Queries.inResult(search); list == null && rows.next(); ) {
            values.add(rows.currentRow()[0]);
        }
        values.removeIf(value -> value == ValueNull.INSTANCE);
        return values;
    }

    private static void setList(IndexCursor search, Object columnOrColumns, TreeSet<Value> values) {
        H2Fields.IN_COLUMN.set(search, columnOrColumns);
        H2Fields.IN_LIST.set(search, values.toArray(Value[]::new));
        H2Fields.IN_POSITION.set(search, 0);
    }

    // ---- views ------------------------------------------------------------------------------------------------------

    /**
     * The plan of a view has a parameter for each condition. H2 leaves out the values that do not {@linkplain #keepsOrder keep the order},
     * so the view would fail, or run with the values of its last search.
     */
    static void passToView(SessionLocal session, IndexCursor search, Table view, List<IndexCondition> conditions) {
        for (IndexCondition condition : conditions) {
            if (isList(condition)) {
                passList(session, search, view, condition);
                continue;
            }
            if (condition.isStart()) {
                passBound(session, row(search, H2Fields.SEARCH_START, view), condition);
            }
            if (condition.isEnd()) {
                passBound(session, row(search, H2Fields.SEARCH_END, view), condition);
            }
        }
    }

    private static SearchRow row(IndexCursor search, H2Fields bound, Table view) {
        SearchRow row = bound == H2Fields.SEARCH_START ? search.getStart() : search.getEnd();
        if (row == null) {
            row = view.getTemplateRow();
            bound.set(search, row);
        }
        return row;
    }

    /** The parameter of an equality also takes its value from the bound, so another condition on its column must yield. */
    private static void passBound(SessionLocal session, SearchRow row, IndexCondition condition) {
        Column column = condition.getColumn();
        boolean prevails = condition.isStart() && condition.isEnd() && condition.getExpression() instanceof Parameter;
        if (column.getColumnId() >= 0 && (prevails || bound(row, column) == null)) {
            row.setValue(column.getColumnId(), condition.getCurrentValue(session));
        }
    }

    /** H2 converts each value to the type of the listed column. So that column gets the type in which the values are compared. */
    private static void passList(SessionLocal session, IndexCursor search, Table view, IndexCondition list) {
        boolean isPrepared = (Object) LISTED_COLUMN.get(search) != null;
        boolean hasRows = list.isCompoundColumns();
        if (isPrepared ? hasRows || hasValuesOf(session, search, list.getColumn()) : list.getExpressionList() == null) {
            return;
        }
        List<Value> values = isPrepared
                ? listedValues(search)
                : list.getExpressionList().stream()
                        .map(each -> each.getValue(session))
                        .toList();
        Column[] columns = hasRows ? list.getColumns().clone() : new Column[] {list.getColumn()};
        for (Value value : values) {
            for (int i = 0; i < columns.length; i++) {
                TypeInfo type = (hasRows ? ((ValueRow) value).getList()[i] : value).getType();
                columns[i] = new Column(
                        columns[i].getName(),
                        TypeInfo.getHigherType(columns[i].getType(), type),
                        view,
                        columns[i].getColumnId());
            }
        }
        TreeSet<Value> converted = new TreeSet<>(session);
        for (Value value : values) {
            converted.add(
                    hasRows ? Column.convert(session, columns, (ValueRow) value) : columns[0].convert(session, value));
        }
        setList(search, hasRows ? columns : columns[0], converted);
        row(search, H2Fields.SEARCH_START, view);
        row(search, H2Fields.SEARCH_END, view);
    }
}
