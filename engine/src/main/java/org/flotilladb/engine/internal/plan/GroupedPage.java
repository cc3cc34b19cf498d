package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.index.Index;
import org.h2.index.IndexSort;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/**
 * Ends the search of the first table when a query with GROUP BY, ORDER BY and a limit has all groups of its page. The index gives the order
 * of the first sorted expressions, which are grouped, so no later row belongs to an earlier group. H2 still sorts the groups that it has.
 * Used by the thread of the session.
 */
final class GroupedPage {
    private final Select select;
    private final List<Column> columns;

    private long wantedKeys;
    private long seenKeys;
    private int aggregatedRows;
    private boolean isKeyCounted;
    private @Nullable SearchRow last;

    private GroupedPage(Select select, List<Column> columns) {
        this.select = select;
        this.columns = columns;
    }

    /** Returns null if the query needs further groups than the first ones in this order of its first table. */
    static @Nullable GroupedPage of(Select select, TableFilter first, IndexSort sort) {
        int[] grouped = H2Queries.groupColumns(select);
        if (grouped == null
                || select.getFetch() == null
                || H2Queries.hasHaving(select)
                || H2Queries.hasQualify(select)
                || select.isWindowQuery()
                || select.isAnyDistinct()) {
            return null;
        }
        List<Expression> groups = Arrays.stream(grouped)
                .mapToObj(each -> select.getExpressions().get(each).getNonAliasExpression())
                .toList();
        // The primary key decides the other columns of its table.
        Index primary = first.getTable().findPrimaryKey();
        boolean isGroupedByKey = primary != null
                && Arrays.stream(primary.getColumns())
                        .allMatch(column -> groups.stream()
                                .anyMatch(each -> Conjunct.isColumnOf(each, first)
                                        && ((ExpressionColumn) each).getColumn() == column));
        List<Column> columns = new ArrayList<>();
        int[] sorted = select.getSortOrder().getQueryColumnIndexes();
        for (int i = 0; i < Math.min(sorted.length, sort.getSortedColumns()); i++) {
            Expression key = select.getExpressions().get(sorted[i]).getNonAliasExpression();
            if (!(isGroupedByKey || groups.stream().anyMatch(each -> Conjunct.isSameColumn(key, each)))
                    || !Conjunct.isColumnOf(key, first)
                    || ((ExpressionColumn) key).getColumn().getColumnId() < 0) {
                return null;
            }
            columns.add(((ExpressionColumn) key).getColumn());
        }
        return new GroupedPage(select, columns);
    }

    void begin(SessionLocal session) {
        QueryLimits limits = QueryLimits.of(select, session);
        wantedKeys = limits == null ? QueryLimits.ALL : limits.end();
        seenKeys = 0;
        last = null;
    }

    /** Called for each row of the first table before H2 sees it. */
    boolean endsBefore(SessionLocal session, SearchRow row) {
        int aggregated = select.getGroupDataIfCurrent(true).getCurrentGroupRowId();
        SearchRow before = last;
        if (before != null && aggregated != aggregatedRows && !isKeyCounted) {
            isKeyCounted = true;
            seenKeys++;
        }
        aggregatedRows = aggregated;
        last = row;
        boolean isNewKey = before == null
                || columns.stream()
                        .map(Column::getColumnId)
                        .anyMatch(each -> session.compare(before.getValue(each), row.getValue(each)) != 0);
        isKeyCounted &= !isNewKey;
        return Shortcut.GROUPED_PAGE.countIf(isNewKey && seenKeys >= wantedKeys);
    }

    /** The plan outlasts the statement. */
    void end() {
        last = null;
    }
}
