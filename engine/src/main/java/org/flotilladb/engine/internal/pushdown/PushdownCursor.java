package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.RestartingCursor;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.flotilladb.engine.internal.plan.HashingCursor;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.Matches;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.RowsAhead;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.table.TableFilter;

/**
 * Replaces the cursor through which a statement of H2 searches an index, because H2 does not tell the index which query is searching. The
 * plan and its indexes remain the same. Used by the thread of the session.
 */
public class PushdownCursor extends HashingCursor implements RowsAhead {
    private final AllColumnsForPlan namedColumns;
    boolean reverse;
    /** Null if all searches are left to H2. */
    PushdownIndex index;

    /** Null before the first search. */
    private SearchPlan plan;
    /** Null unless the values of an outer row select the rows. */
    private JoinLookups lookups;
    /** Null unless the query sorts all rows and returns the first ones. */
    private FirstRows firstRows;

    /** The cursor of the current search; null if H2 has it. */
    private Cursor found;
    /** How many rows H2 has taken from it; 0 after its end. */
    private int taken;
    /** After how many rows H2 has abandoned the last search that had rows, or 0. */
    private int usedBefore;

    private boolean hasSearched;

    PushdownCursor(TableFilter filter, AllColumnsForPlan namedColumns) {
        super(filter);
        this.namedColumns = namedColumns;
    }

    /** Called while H2 plans a statement, possibly several times. */
    public static void install(TableFilter filter, AllColumnsForPlan namedColumns) {
        if (filter.getIndex() == null && !(H2Queries.cursor(filter) instanceof PushdownCursor)) {
            H2Queries.setCursor(filter, create(filter, namedColumns));
        }
    }

    private static PushdownCursor create(TableFilter filter, AllColumnsForPlan namedColumns) {
        if (SkipLockedCursor.skips(filter.getSelect())) {
            return new SkipLockedCursor(filter, namedColumns);
        }
        return LockOrderCursor.suits(filter.getSelect())
                ? new LockOrderCursor(filter, namedColumns)
                : new PushdownCursor(filter, namedColumns);
    }

    @Override
    public void setIndex(Index chosen, boolean isReverse) {
        super.setIndex(chosen, isReverse);
        reverse = isReverse;
        index = chosen instanceof PushdownIndex known ? known : null;
        plan = null;
    }

    @Override
    protected boolean search(SessionLocal session, ArrayList<IndexCondition> conditions) {
        if (!hasSearched) {
            hasSearched = true;
            RunningCommand.searchBegins(session, filter);
        }
        usedBefore = taken > 0 ? taken : usedBefore;
        taken = 0;
        found = null;
        boolean isOneRange = isOneRange(conditions);
        if (index == null || !index.pushesDown(session)) {
            return super.search(session, conditions);
        }
        if (plan == null) {
            plan = new SearchPlan(filter, reverse, conditions.size(), index.layout(), namedColumns);
            lookups = reverse ? null : JoinLookups.of(filter, index, conditions);
            firstRows = plan.isFirstTable() && isOneRange ? FirstRows.of(filter, index, conditions) : null;
        }
        Matches matches = lookups == null ? null : lookups.find(session, plan, usedBefore);
        if (matches != null) {
            found = new MatchCursor(matches, () -> {
                prepare(session, conditions);
                return index.find(session, getStart(), getEnd(), plan.next(session, false, 0));
            });
            return false;
        }
        prepare(session, conditions);
        Object listed = isOneRange ? null : H2Queries.inColumn(this);
        if (isAlwaysFalse() || listed instanceof Column[]) {
            // After prepare(), H2's own next() searches for a list of rows.
            return true;
        }
        Search search = plan.next(session, listed == null && !stopsEarly(), usedBefore);
        if (search.distinctColumns() > 0) {
            jumps();
        }
        if (listed instanceof Column column) {
            found = new ListCursor(session, filter.getIndex(), this, column, search);
            return true;
        }
        found = firstRows == null ? null : firstRows.find(session, this, search, each -> open(session, each));
        if (firstRows != null) {
            passOver(firstRows.takeDroppedRows());
        }
        if (found == null) {
            open(session, search);
        }
        return true;
    }

    @Override
    protected Cursor searchOf(
            SessionLocal session, Index other, ArrayList<IndexCondition> conditions, boolean isReverse, int keyCount) {
        if (!(other instanceof PushdownIndex known) || !known.pushesDown(session)) {
            return super.searchOf(session, other, conditions, isReverse, keyCount);
        }
        RestartingCursor prepared = new RestartingCursor();
        prepared.setIndex(other, isReverse);
        prepared.prepare(session, conditions);
        Search search = Search.plain(isReverse, keyCount);
        if (prepared.isAlwaysFalse()) {
            return prepared;
        }
        return H2Queries.inColumn(prepared) instanceof Column column
                ? new ListCursor(session, other, prepared, column, search)
                : known.find(session, prepared.getStart(), prepared.getEnd(), search);
    }

    private Cursor open(SessionLocal session, Search search) {
        found = index.find(session, getStart(), getEnd(), search);
        return found;
    }

    static boolean isOneRange(ArrayList<IndexCondition> conditions) {
        for (int i = 0; i < conditions.size(); i++) {
            if (SearchValues.isList(conditions.get(i))) {
                return false;
            }
        }
        return true;
    }

    @Override
    protected boolean nextOfSearch() {
        if (found == null) {
            return super.nextOfSearch();
        }
        if (found.next()) {
            taken += taken < Integer.MAX_VALUE ? 1 : 0;
            return true;
        }
        usedBefore = taken > 0 ? 0 : usedBefore;
        taken = 0;
        return false;
    }

    @Override
    protected Row rowOfSearch() {
        return found == null ? super.rowOfSearch() : found.get();
    }

    @Override
    protected SearchRow entryOfSearch() {
        return found == null ? super.entryOfSearch() : found.getSearchRow();
    }

    @Override
    public List<Row> ahead(int count) {
        List<Row> hashed = hashedAhead(
                count,
                outer -> H2Queries.cursor(outer) instanceof PushdownCursor cursor ? cursor.ahead(count) : List.of());
        if (hashed != null) {
            return hashed;
        }
        List<Row> rows = found instanceof RowsAhead cursor ? cursor.ahead(count) : List.of();
        if (lookups == null || rows.size() == count) {
            return rows;
        }
        List<Row> all = new ArrayList<>(rows);
        lookups.addAhead(filter.getSession(), all, count);
        return all;
    }
}
