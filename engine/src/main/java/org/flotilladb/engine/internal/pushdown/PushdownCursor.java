package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayList;
import org.flotilladb.engine.internal.h2.H2Fields;
import org.h2.engine.SessionLocal;
import org.h2.expression.condition.Comparison;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.IndexCursor;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.TableFilter;

/**
 * Replaces the cursor through which a query of H2 searches an index, because H2 does not tell the index which query is searching. The plan
 * and its indexes remain the same. Used by the thread of the session.
 */
public class PushdownCursor extends IndexCursor {
    final TableFilter filter;
    /** Null if the search is left to H2. */
    private PushdownIndex index;
    /** The cursor of the current search; null if H2 has it. */
    private Cursor found;

    PushdownCursor(TableFilter filter) {
        this.filter = filter;
    }

    /** Called while H2 plans a statement, possibly several times. */
    public static void install(TableFilter filter) {
        if (filter.getIndex() == null && !(H2Fields.CURSOR.get(filter) instanceof PushdownCursor)) {
            H2Fields.CURSOR.set(
                    filter,
                    LockOrderCursor.suits(filter.getSelect())
                            ? new LockOrderCursor(filter)
                            : new PushdownCursor(filter));
        }
    }

    @Override
    public void setIndex(Index chosen, boolean reverse) {
        super.setIndex(chosen, reverse);
        index = filter.getSelect() != null && !reverse && chosen instanceof PushdownIndex known ? known : null;
    }

    @Override
    public void find(SessionLocal session, ArrayList<IndexCondition> conditions) {
        found = null;
        boolean isOneRange = isOneRange(conditions);
        if (!isOneRange) {
            // For IN, H2 would first continue the cursor of an execution that has ended early, and return its rows
            // twice.
            H2Fields.CURSOR.set(this, null);
        }
        // The parameters of a lazy query may change while its rows are read.
        if (index == null || session.isLazyQueryExecution() || !isOneRange || !QueryCompiler.isFirstTable(filter)) {
            super.find(session, conditions);
            return;
        }
        prepare(session, conditions);
        if (!isAlwaysFalse()) {
            found = index.findFor(filter, session, getStart(), getEnd());
        }
    }

    static boolean isOneRange(ArrayList<IndexCondition> conditions) {
        for (int i = 0; i < conditions.size(); i++) {
            int type = conditions.get(i).getCompareType();
            if (type == Comparison.IN_LIST || type == Comparison.IN_ARRAY || type == Comparison.IN_QUERY) {
                return false;
            }
        }
        return true;
    }

    @Override
    public boolean next() {
        return found == null ? super.next() : found.next();
    }

    @Override
    public Row get() {
        return found == null ? super.get() : found.get();
    }

    @Override
    public SearchRow getSearchRow() {
        return found == null ? super.getSearchRow() : found.getSearchRow();
    }
}
