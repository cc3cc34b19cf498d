package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.IndexCursor;
import org.h2.index.RegularQueryExpressionIndex;
import org.h2.message.DbException;
import org.h2.mvstore.db.MVTable;
import org.h2.table.TableFilter;

/**
 * A cursor of H2 whose searches start at their first row, and have the {@linkplain SearchValues right values}.
 * Used by the thread of the session.
 */
public class RestartingCursor extends IndexCursor {
    private static final VarHandle LAST_SEARCH = H2Fields.CURSOR.handle(IndexCursor.class);

    private Index searched;
    private boolean isReversed;

    /** Replaces H2's cursor of a planned table, view or derived table. */
    static void install(TableFilter filter) {
        Object own = H2Fields.CURSOR.get(filter);
        if (filter.getIndex() != null && !(own instanceof RestartingCursor)) {
            RestartingCursor cursor = new RestartingCursor();
            cursor.setIndex(filter.getIndex(), H2Queries.isReverse(filter));
            H2Fields.CURSOR.set(filter, cursor);
        }
    }

    @Override
    public void setIndex(Index index, boolean reverse) {
        super.setIndex(reverse && index.getTable() instanceof MVTable ? new ForwardReads(index) : index, reverse);
        searched = index;
        isReversed = reverse;
    }

    @Override
    public void prepare(SessionLocal session, ArrayList<IndexCondition> all) {
        ArrayList<IndexCondition> conditions = present(session, all);
        // H2 forgets the last search only in its own find(), which subclasses replace.
        LAST_SEARCH.set((IndexCursor) this, (Cursor) null);
        if (searched instanceof RegularQueryExpressionIndex) {
            // A view has a parameter for a list only if that is its only condition.
            ArrayList<IndexCondition> passed = conditions.size() > 1 ? withoutLists(conditions) : conditions;
            prepareInH2(session, passed);
            if (!isAlwaysFalse()) {
                SearchValues.passToView(session, this, searched.getTable(), passed);
            }
            return;
        }
        prepareInH2(session, conditions);
        if (!isAlwaysFalse() && !SearchValues.adaptList(session, this, searched, isReversed)) {
            // A larger range is correct, because H2 checks the conditions for each row.
            super.prepare(session, withoutLists(conditions));
        }
    }

    /** H2 converts each value of a list to the type of its column, although one beyond that range only equals no row. */
    private void prepareInH2(SessionLocal session, ArrayList<IndexCondition> conditions) {
        try {
            super.prepare(session, conditions);
        } catch (DbException e) {
            if (!SearchValues.isOutOfRange(e)) {
                throw e;
            }
            super.prepare(session, withoutLists(conditions));
        }
    }

    private static ArrayList<IndexCondition> present(SessionLocal session, ArrayList<IndexCondition> conditions) {
        for (int i = 0; i < conditions.size(); i++) {
            if (SearchValues.isAbsent(session, conditions.get(i))) {
                ArrayList<IndexCondition> others = new ArrayList<>(conditions);
                others.removeIf(each -> SearchValues.isAbsent(session, each));
                return others;
            }
        }
        return conditions;
    }

    private static ArrayList<IndexCondition> withoutLists(ArrayList<IndexCondition> conditions) {
        ArrayList<IndexCondition> others = new ArrayList<>(conditions);
        others.removeIf(SearchValues::isList);
        return others;
    }
}
