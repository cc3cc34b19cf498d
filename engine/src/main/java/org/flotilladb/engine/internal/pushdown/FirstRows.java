package org.flotilladb.engine.internal.pushdown;

import java.util.List;
import java.util.function.Function;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.plan.IndexOrder;
import org.flotilladb.engine.internal.pushdown.BestRows.Kept;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.Matches;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.index.Cursor;
import org.h2.index.IndexCondition;
import org.h2.index.IndexCursor;
import org.h2.result.Row;
import org.h2.result.SortOrder;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/**
 * Finds the rows of a query with ORDER BY and a limit, for which H2 would collect and sort all rows of the range. If the range has the
 * order, only its first rows are read. Of equal rows H2 chooses at random, except that it returns the first if only one is wanted. Used by the thread of the session.
 */
final class FirstRows {
    private static final int MAX_ROWS = 2048;
    private static final long MAX_BYTES = 8 << 20;

    private final TableFilter filter;
    private final Select select;
    private final PushdownIndex index;
    private final List<IndexCondition> conditions;
    private final boolean isAscending;
    private final boolean isDescending;

    private long droppedRows;

    private FirstRows(TableFilter filter, PushdownIndex index, List<IndexCondition> conditions) {
        this.filter = filter;
        this.select = filter.getSelect();
        this.index = index;
        this.conditions = conditions;
        int keyCount = select.getSortOrder().getSortTypes().length;
        this.isAscending = IndexOrder.sortedKeys(filter, conditions, false) == keyCount;
        this.isDescending = IndexOrder.sortedKeys(filter, conditions, true) == keyCount;
    }

    /** Returns null unless the query suits. H2 evaluates the condition of the chosen rows again, and no expression of the others. */
    static FirstRows of(TableFilter filter, PushdownIndex index, List<IndexCondition> conditions) {
        Select select = filter.getSelect();
        boolean suits = select.getFetch() != null
                && select.getSortOrder() != null
                && !select.isWithTies()
                && !SearchPlan.isSortedByIndex(select)
                && new QueryCompiler(filter.getSession(), filter).returnsPlainRows();
        return suits ? new FirstRows(filter, index, conditions) : null;
    }

    /** Returns null if H2 must see all rows. */
    Cursor find(SessionLocal session, IndexCursor prepared, Search whole, Function<Search, Cursor> range) {
        RunningCommand running = RunningCommand.of(session);
        QueryLimits limits = running != null && running.hasStableRows() ? QueryLimits.of(select, session) : null;
        boolean isSorted = (isAscending || isDescending) && IndexOrder.holdsFor(session, prepared, conditions);
        if (limits == null
                || limits.end() > ShortcutProbe.rows(MAX_ROWS)
                || (!isSorted && H2Queries.indexSortedColumns(select) > 0)) {
            return null;
        }
        Shortcut.FIRST_ROWS.count();
        int count = (int) limits.end();
        Search search = isSorted
                ? new Search(null, !isAscending, whole.rowUse(), whole.keyCount(), count, 0, 0)
                : new Search(whole.filter(), whole.reverse(), whole.rowUse(), 0, 0, 0, count);
        boolean wantsLastOfEqual = count == 1 && search.reverse() != whole.reverse();
        List<Row> rows = choose(session, range.apply(search), search, count, wantsLastOfEqual);
        return rows == null ? null : new MatchCursor(new Matches(rows, true), null);
    }

    /** Returns how many rows it has read and not returned, since the last call. */
    long takeDroppedRows() {
        long count = droppedRows;
        droppedRows = 0;
        return count;
    }

    /** Returns null if the rows need too much memory. */
    private List<Row> choose(SessionLocal session, Cursor rows, Search search, int count, boolean wantsLastOfEqual) {
        SortOrder order = select.getSortOrder();
        Expression condition = select.getCondition();
        List<Expression> expressions = select.getExpressions();
        BestRows<Row> best = new BestRows<>(count, order);
        Value[] keys = new Value[expressions.size()];
        while ((search.topCount() > 0 || best.size() < count || wantsLastOfEqual) && rows.next()) {
            droppedRows++;
            Row row = (Row) rows.getSearchRow();
            filter.set(row);
            for (int position : order.getQueryColumnIndexes()) {
                keys[position] = expressions.get(position).getValue(session);
            }
            if (wantsLastOfEqual
                    && best.size() > 0
                    && order.compare(best.sorted().get(0).keys(), keys) != 0) {
                break;
            }
            if ((condition == null || condition.getBooleanValue(session)) && (wantsLastOfEqual || best.admits(keys))) {
                // Over the network, only the cursor reads rows in batches.
                Row kept = search.rowUse().isCovered() || index.isLocal() ? row : rows.get();
                best = wantsLastOfEqual ? new BestRows<>(count, order) : best;
                best.add(keys.clone(), kept, kept.getMemory());
            }
            if (best.sizeBytes() > MAX_BYTES) {
                return null;
            }
        }
        droppedRows -= best.size();
        return best.sorted().stream().map(Kept::row).toList();
    }
}
