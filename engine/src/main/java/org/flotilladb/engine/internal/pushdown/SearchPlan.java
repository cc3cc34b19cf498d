package org.flotilladb.engine.internal.pushdown;

import java.util.BitSet;
import java.util.List;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.codec.EntryLayout.Fidelity;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.plan.Planner;
import org.flotilladb.engine.internal.pushdown.Search.RowUse;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.condition.ExistsPredicate;
import org.h2.index.IndexSort;
import org.h2.table.Column;
import org.h2.table.TableFilter;

/** What the searches of one table in a planned statement have in common. Used by the thread of the session. */
final class SearchPlan {
    private final TableFilter filter;
    /** Null unless the statement is a query that locks no rows. */
    private final Select select;

    private final boolean reverse;
    private final boolean isFirstTable;
    /** Whether nearly each key of the range becomes a row of the result. */
    private final boolean usesEachKey;
    /** Null unless the entries have all columns that the query needs. */
    private final RowUse covered;

    private final int distinctColumns;

    /** @param layout null if the index consists of the rows */
    SearchPlan(TableFilter filter, boolean reverse, int conditionCount, EntryLayout layout, AllColumnsForPlan named) {
        Select query = filter.getSelect();
        this.filter = filter;
        this.select = query == null || query.getForUpdate() != null ? null : query;
        this.reverse = reverse;
        this.isFirstTable = select != null && QueryCompiler.isFirstTable(filter);
        this.usesEachKey = isFirstTable && filter.getJoin() == null && Planner.conditionCount(select) <= conditionCount;
        this.covered = select == null || layout == null ? null : covered(layout, named.get(filter.getTable()));
        this.distinctColumns = covered != null && isFirstTable && !reverse ? distinctColumns(layout) : 0;
    }

    /** H2's list of the named columns only decides how rows are read. If it lacks one, the entry fetches its row. */
    private RowUse covered(EntryLayout layout, List<Column> named) {
        boolean hasAll = true;
        for (int i = 0; named != null && i < named.size(); i++) {
            int column = named.get(i).getColumnId();
            hasAll &= column < 0 || layout.fidelity(column) == Fidelity.EXACT;
        }
        if (hasAll) {
            return RowUse.HARDLY;
        }
        BitSet deciding = isFirstTable && isInExists() ? compiler().columnsThatDecideExistence() : null;
        return deciding != null && deciding.stream().allMatch(column -> layout.fidelity(column) == Fidelity.EXACT)
                ? RowUse.NEVER
                : null;
    }

    private boolean isInExists() {
        RunningCommand running = RunningCommand.of(filter.getSession());
        return running != null
                && running.statement() != select
                && CommandTree.any(
                        running.statement(),
                        part -> part instanceof ExistsPredicate && H2Expressions.subquery(part) == select);
    }

    private int distinctColumns(EntryLayout layout) {
        BitSet columns =
                select.isAnyDistinct() || select.isGroupQuery() ? compiler().columnsOfDistinctRows() : null;
        return columns == null || columns.stream().anyMatch(column -> layout.position(column) < 0)
                ? 0
                : columns.stream().map(layout::position).max().orElse(-1) + 1;
    }

    private QueryCompiler compiler() {
        return new QueryCompiler(filter.getSession(), filter);
    }

    boolean isFirstTable() {
        return isFirstTable;
    }

    /**
     * Describes the next search.
     *
     * @param isWhole whether it is the only one of this execution, and not one of a list or a batch
     * @param usedBefore after how many rows H2 has abandoned earlier searches, or 0
     */
    Search next(SessionLocal session, boolean isWhole, int usedBefore) {
        if (select == null) {
            return Search.plain(reverse, 0);
        }
        RunningCommand running = RunningCommand.of(session);
        boolean isStable = running != null && running.hasStableRows();
        RowUse use = covered != null ? covered : isStable ? RowUse.MOSTLY : RowUse.ALWAYS;
        // H2 does not tell a query that it belongs to EXISTS, and stops it after one row.
        int keyCount = usesEachKey && select.getParentSelect() != null ? usedBefore : 0;
        int rowCount = keyCount;
        boolean hasLimits = isFirstTable && (select.getFetch() != null || select.getOffset() != null);
        QueryLimits limits = hasLimits && stopsAtLimit() ? QueryLimits.of(select, session) : null;
        if (limits != null) {
            // The bound of a range may be a key that the condition rejects.
            keyCount = usesEachKey ? count(limits.end() + 1) : keyCount;
            rowCount = count(limits.fetch());
            use = use == RowUse.MOSTLY && limits.offset() > limits.fetch() ? RowUse.AFTER_OFFSET : use;
        }
        // The parameters of a lazy query may change while its rows are read.
        boolean runsPrograms = isWhole && isFirstTable && !reverse && (isStable || !session.isLazyQueryExecution());
        return new Search(
                runsPrograms ? filter : null, reverse, use, keyCount, rowCount, isWhole ? distinctColumns : 0, 0);
    }

    private boolean stopsAtLimit() {
        return !select.isGroupQuery()
                && !select.isWindowQuery()
                && !select.isAnyDistinct()
                && (select.getSortOrder() == null || H2Queries.indexSortedColumns(select) > 0);
    }

    static boolean isSortedByIndex(Select select) {
        return H2Queries.indexSortedColumns(select) == IndexSort.FULLY_SORTED;
    }

    private static int count(long rows) {
        return rows >= QueryLimits.ALL ? 0 : (int) Math.min(rows, Integer.MAX_VALUE);
    }
}
