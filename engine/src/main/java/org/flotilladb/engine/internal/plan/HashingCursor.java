package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.RestartingCursor;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.StatementWork;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RecursiveIndex;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/**
 * The cursor of a table in a plan. It counts what its searches cost, and answers them from a hash table once that is cheaper. Subclasses
 * replace the ordinary search. Used by the thread of the session.
 */
public class HashingCursor extends RestartingCursor {
    /** Planning a statement takes a small part of this time. */
    private static final double PLAN_AGAIN_NS = 20_000_000;

    private static final int MAX_CREDITS = 8;

    protected final TableFilter filter;

    /** What the planner expects of one execution of the query, or null. */
    @Nullable
    JoinStep estimate;

    /** Whether the planner has changed the plan of the query. */
    boolean isChanged;

    /** What the planner lets it try before an ordinary search. */
    List<Preselection.Attempt> attempts = List.of();

    @Nullable
    GroupedPage page;

    /** Null unless it is the first table of a query whose groups are hashed. */
    ValueHash @Nullable [] groupHashes;

    /** The plan of the view as H2 has made it, once the planner has seen it. */
    private @Nullable QueryExpressionIndex writtenView;

    long searches;
    long foundRows;
    /** The rows that were read for a hash table or a preselection, or that H2 has not seen. */
    long otherRows;
    /** The rows of the last hash table, or -1. */
    int hashedRows = -1;

    /** The work that has not yet paid for planning the statement again. */
    private double creditNs;

    /** That of the last search's statement. A lazy result may outlast it. */
    private StatementWork work = new StatementWork();

    /** What the ordinary searches have cost in that statement. */
    private double spentNs;

    /** Null before the second search of a statement. */
    private @Nullable HashedInput input;

    private double searchNs;
    private double rowNs;
    /** The rows that a scan has read at its end, although a program may have kept them from H2. */
    private double uncountedRows;

    /** Null unless it answers the current search. */
    private @Nullable RowHashTable table;

    /** Null unless they answer the current search. */
    private @Nullable List<Row> preselected;

    private int nextSlot;
    private @Nullable Row row;

    protected HashingCursor(TableFilter filter) {
        this.filter = filter;
    }

    /** The tables of the key space have such a cursor already. */
    static void install(TableFilter filter) {
        if (filter.getIndex() != null && !(H2Queries.cursor(filter) instanceof HashingCursor)) {
            HashingCursor cursor = new HashingCursor(filter);
            cursor.setIndex(filter.getIndex(), H2Queries.isReverse(filter));
            H2Queries.setCursor(filter, cursor);
        }
    }

    static HashingCursor of(TableFilter filter) {
        return (HashingCursor) H2Queries.cursor(filter);
    }

    QueryExpressionIndex writtenView() {
        writtenView = writtenView == null ? (QueryExpressionIndex) filter.getIndex() : writtenView;
        return writtenView;
    }

    @Override
    public void setIndex(Index index, boolean reverse) {
        super.setIndex(index, reverse);
        StepCosts costs = StepCosts.of(index.getTable());
        boolean hasEntries = TableEstimates.hasEntries(index);
        searchNs = hasEntries ? costs.rangeNs() : costs.keyNs();
        rowNs = costs.rowNs(hasEntries, false);
    }

    private void spend(double ns) {
        work.ns += ns;
        spentNs += table == null ? ns : 0;
    }

    /** Like {@link #spend}, for work that also pays for a new plan. */
    final void charge(double ns) {
        spend(ns);
        creditNs += ns;
        if (creditNs >= PLAN_AGAIN_NS && !work.deservesNewPlan) {
            work.deservesNewPlan = true;
            creditNs = Math.min(creditNs, MAX_CREDITS * PLAN_AGAIN_NS) - PLAN_AGAIN_NS;
        }
    }

    @Override
    public void find(SessionLocal session, ArrayList<IndexCondition> conditions) {
        searches++;
        if (groupHashes != null) {
            H2Queries.setGroups(filter.getSelect(), new HashedGroups(session, groupHashes));
        }
        row = null;
        preselected = null;
        table = hashTable(session);
        if (table != null) {
            long hash = Objects.requireNonNull(input).keys().ofSearch(session);
            if (hash != HashKeys.UNKNOWN) {
                nextSlot = hash == HashKeys.NO_MATCH ? RowHashTable.NONE : table.first((int) hash);
                hashedRows = table.size();
                charge(StepCosts.PROBE_NS);
                return;
            }
            table = null;
        }
        preselected = attempts.isEmpty() ? null : preselect(session);
        if (preselected != null) {
            nextSlot = 0;
            return;
        }
        if (page != null) {
            page.begin(session);
        }
        uncountedRows = filter.getTable() instanceof SampledTable && readsAll(conditions)
                ? filter.getTable().getRowCountApproximation(session)
                : 0;
        double beforeNs = work.ns;
        boolean hasRead = search(session, conditions);
        // The query of a view has run.
        spentNs += work.ns - beforeNs;
        charge(searchNs);
        if (hasRead && StepCosts.isRemote(filter.getTable())) {
            // The wait pays for no plan. A replica in this process may have answered at once.
            spend(StepCosts.REQUEST_NS - searchNs);
        }
    }

    private @Nullable List<Row> preselect(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        return running == null || running.checksRow()
                ? null
                : RunningCommand.once(session, filter, () -> new PreselectedRows(session, this, () -> release(session)))
                        .find(attempts);
    }

    private @Nullable RowHashTable hashTable(SessionLocal session) {
        RunningCommand running = RunningCommand.of(session);
        // The plans of constraints belong to all sessions, and keep nothing.
        if (running == null || running.checksRow()) {
            return null;
        }
        boolean isFirst = work != running.work();
        if (isFirst) {
            work = running.work();
            work.hasChangedPlan |= isChanged;
            spentNs = 0;
            input = null;
        }
        // H2 parses a recursion at its first search.
        boolean isForeseen = estimate != null && estimate.hashes() && !(estimate.index() instanceof RecursiveIndex);
        if (input == null && (!isFirst || isForeseen)) {
            input = RunningCommand.once(
                    session,
                    this,
                    () -> new HashedInput(running, filter, isForeseen, isFirst ? 0 : 1, () -> release(session)));
        }
        return input == null ? null : input.forNextSearch(session, spentNs);
    }

    /** H2 keeps the plan after the statement. Only a lazy result may still need the rows of its last search. */
    private void release(SessionLocal session) {
        input = null;
        table = session.isLazyQueryExecution() ? table : null;
        preselected = session.isLazyQueryExecution() ? preselected : null;
    }

    /** Begins an ordinary search. Returns false if its rows were read before. */
    protected boolean search(SessionLocal session, ArrayList<IndexCondition> conditions) {
        super.find(session, conditions);
        return true;
    }

    /**
     * Begins a search of any index of the table, beside that of the plan.
     *
     * @param keyCount how many rows the caller will probably read; 0 for all
     */
    protected Cursor searchOf(
            SessionLocal session, Index index, ArrayList<IndexCondition> conditions, boolean reverse, int keyCount) {
        RestartingCursor other = new RestartingCursor();
        other.setIndex(index, reverse);
        other.find(session, conditions);
        return other;
    }

    /** Whether the search may end before its last row, so that a program should not read them all. */
    protected final boolean stopsEarly() {
        return page != null;
    }

    /** Counts rows that a search has read without returning them. */
    protected final void passOver(long rows) {
        otherRows += rows;
        uncountedRows -= rows;
        charge(rows * rowNs);
    }

    private boolean readsAll(List<IndexCondition> conditions) {
        Index index = filter.getIndex();
        return conditions.stream()
                .noneMatch(each -> each.isAlwaysFalse()
                        || each.isCompoundColumns()
                        || each.getColumn().getColumnId() < 0
                        || index.isFirstColumn(each.getColumn()));
    }

    /** The current search jumps over the rows that it does not return. */
    protected final void jumps() {
        uncountedRows = 0;
    }

    private boolean searches() {
        return table == null && preselected == null;
    }

    protected boolean nextOfSearch() {
        return super.next();
    }

    protected Row rowOfSearch() {
        return super.get();
    }

    protected SearchRow entryOfSearch() {
        return super.getSearchRow();
    }

    @Override
    public boolean isAlwaysFalse() {
        return searches() && super.isAlwaysFalse();
    }

    @Override
    public boolean next() {
        if (preselected != null) {
            row = nextSlot < preselected.size() ? preselected.get(nextSlot++) : null;
            foundRows += row == null ? 0 : 1;
            otherRows -= row == null ? 0 : 1;
            return row != null;
        }
        boolean hasRow = table == null ? nextOfSearch() : nextOfTable(table);
        if (page != null && table == null && (!hasRow || page.endsBefore(filter.getSession(), entryOfSearch()))) {
            page.end();
            uncountedRows = 0;
            return false;
        }
        if (hasRow) {
            foundRows++;
            uncountedRows--;
            charge(table == null ? rowNs : StepCosts.PROBE_NS);
        } else if (table == null && uncountedRows > 0) {
            otherRows += (long) uncountedRows;
            charge(uncountedRows * StepCosts.of(filter.getTable()).scanRowNs());
            uncountedRows = 0;
        }
        return hasRow;
    }

    private boolean nextOfTable(RowHashTable rows) {
        row = null;
        while (row == null && nextSlot != RowHashTable.NONE) {
            row = rows.row(nextSlot);
            if (row == null) {
                row = ((SampledTable) filter.getTable()).rowWithNumber(filter.getSession(), rows.number(nextSlot));
            }
            nextSlot = rows.after(nextSlot);
        }
        return row != null;
    }

    @Override
    public @Nullable Row get() {
        return searches() ? rowOfSearch() : row;
    }

    @Override
    public @Nullable SearchRow getSearchRow() {
        return searches() ? entryOfSearch() : row;
    }

    /** Returns null for an ordinary search. Otherwise some rows that this and the next searches will return. */
    protected final @Nullable List<Row> hashedAhead(int count, Function<TableFilter, List<Row>> outerAhead) {
        if (preselected != null) {
            return preselected.subList(nextSlot, Math.min(preselected.size(), nextSlot + count));
        } else if (table == null || input == null) {
            return table == null ? null : List.of();
        }
        List<Row> rows = new ArrayList<>();
        table.addRows(nextSlot, rows, count);
        TableFilter outer = input.keys().outer();
        for (Row later : outer == null ? List.<Row>of() : outerAhead.apply(outer)) {
            long hash = input.keys().ofLaterSearch(filter.getSession(), later);
            if (hash != HashKeys.NO_MATCH && hash != HashKeys.UNKNOWN) {
                table.addRows(table.first((int) hash), rows, count);
            }
        }
        return rows;
    }
}
