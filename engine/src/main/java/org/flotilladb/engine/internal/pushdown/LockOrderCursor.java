package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.plan.IndexOrder;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionVisitor;
import org.h2.index.IndexCondition;
import org.h2.index.IndexSort;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/**
 * Gives a locking query with a limit the rows of its first table in the order of the result, so that it locks no rows beyond the limit. H2
 * would lock all matching rows and sort them afterwards, unless the order is that of the first columns of an index. Used by the thread of
 * the session.
 */
class LockOrderCursor extends PushdownCursor {
    /** @param keys the values of the sorted expressions, at their positions in a row of the result */
    private record Candidate(Row row, Value[] keys) {}

    final Select select;

    /** How many expressions of the order this cursor is responsible for. -1 before the first search, 0 if it leaves the order to H2. */
    private int promisedKeys = -1;

    /** The same for the current search, and 0 if the index has that order. */
    private int sortedKeys;

    /** How many of them the index has sorted already. Rows that are equal in these form a group, which is sorted on the heap. */
    private int indexKeys;

    private Iterator<Candidate> group = Collections.emptyIterator();
    private Candidate firstOfNextGroup;
    private boolean hasEnded;
    private Row current;

    LockOrderCursor(TableFilter filter, AllColumnsForPlan namedColumns) {
        super(filter, namedColumns);
        this.select = filter.getSelect();
        if (suits(select)) {
            // H2 asks whether the rows have an order before it searches, and how far that goes only afterwards.
            H2Queries.setIndexSortedColumns(select, 1);
        } else {
            promisedKeys = 0;
        }
    }

    /** The first table must get this cursor, whichever the planner chooses. The condition is evaluated before and after sorting. */
    static boolean suits(Select select) {
        return select != null
                && select.getForUpdate() != null
                && select.getFetch() != null
                && select.getSortOrder() != null
                && !select.isWithTies()
                && !select.isFetchPercent()
                && H2Queries.topFilters(select).stream().allMatch(each -> isOurs((TableFilter) each))
                && isRepeatable(select.getCondition())
                && select.getExpressions().stream().allMatch(LockOrderCursor::isRepeatable);
    }

    private static boolean isOurs(TableFilter filter) {
        return filter.getTable().isRowLockable()
                && filter.getTable().getScanIndex(filter.getSession()) instanceof PushdownIndex;
    }

    static boolean isRepeatable(Expression expression) {
        return expression == null
                || (expression.isEverything(ExpressionVisitor.READONLY_VISITOR)
                        && expression.isEverything(ExpressionVisitor.QUERY_COMPARABLE_VISITOR));
    }

    @Override
    public void find(SessionLocal session, ArrayList<IndexCondition> conditions) {
        if (promisedKeys < 0) {
            plan();
        }
        group = Collections.emptyIterator();
        firstOfNextGroup = null;
        hasEnded = false;
        Shortcut.LOCK_ORDER.count();
        sortedKeys = 0;
        super.find(session, conditions);
        if (promisedKeys > 0) {
            boolean isOrdered = isOneRange(conditions) && IndexOrder.holdsFor(session, this, conditions);
            indexKeys = isOrdered ? IndexOrder.sortedKeys(filter, conditions, reverse) : 0;
            sortedKeys = indexKeys >= promisedKeys ? 0 : promisedKeys;
        }
    }

    /** Whether the rows of the current search come in the order of the index. */
    boolean keepsIndexOrder() {
        return sortedKeys == 0;
    }

    private void plan() {
        promisedKeys = 0;
        if (select.getTopTableFilter() != filter || SearchPlan.isSortedByIndex(select)) {
            return;
        }
        int[] positions = select.getSortOrder().getQueryColumnIndexes();
        int keys = 0;
        while (keys < positions.length
                && needsNoJoinedTable(select.getExpressions().get(positions[keys]))) {
            keys++;
        }
        H2Queries.setIndexSortedColumns(select, keys == positions.length ? IndexSort.FULLY_SORTED : keys);
        promisedKeys = keys;
    }

    boolean needsNoJoinedTable(Expression expression) {
        List<TableFilter> all = new ArrayList<>();
        filter.visit(all::add);
        return all.stream()
                .allMatch(each ->
                        each == filter || expression.isEverything(ExpressionVisitor.getNotFromResolverVisitor(each)));
    }

    @Override
    public boolean next() {
        if (sortedKeys == 0) {
            return super.next();
        }
        if (!group.hasNext()) {
            group = readGroup().iterator();
        }
        current = group.hasNext() ? group.next().row : null;
        return current != null;
    }

    private List<Candidate> readGroup() {
        SortOrder order = select.getSortOrder();
        List<Candidate> found = new ArrayList<>();
        Candidate next = firstOfNextGroup != null ? firstOfNextGroup : readCandidate();
        while (next != null && (found.isEmpty() || order.compare(found.get(0).keys, next.keys, indexKeys) == 0)) {
            found.add(next);
            next = readCandidate();
        }
        firstOfNextGroup = next;
        found.sort(Comparator.comparing(Candidate::keys, (one, other) -> order.compare(one, other, sortedKeys)));
        return found;
    }

    /** Returns the next row of the index that may belong to the result, or null. */
    private Candidate readCandidate() {
        SessionLocal session = filter.getSession();
        Expression condition = filter.getJoin() == null ? select.getCondition() : filter.getFilterCondition();
        while (!hasEnded && super.next()) {
            session.checkCanceled();
            Row row = super.get();
            filter.set(row);
            if (condition == null || condition.getBooleanValue(session)) {
                Value[] keys = new Value[select.getExpressions().size()];
                for (int i = 0; i < sortedKeys; i++) {
                    int position = select.getSortOrder().getQueryColumnIndexes()[i];
                    keys[position] = select.getExpressions().get(position).getValue(session);
                }
                return new Candidate(row, keys);
            }
        }
        hasEnded = true;
        return null;
    }

    @Override
    public Row get() {
        return sortedKeys == 0 ? super.get() : current;
    }

    @Override
    public SearchRow getSearchRow() {
        return sortedKeys == 0 ? super.getSearchRow() : current;
    }

    @Override
    public List<Row> ahead(int count) {
        return sortedKeys == 0 ? super.ahead(count) : List.of();
    }
}
