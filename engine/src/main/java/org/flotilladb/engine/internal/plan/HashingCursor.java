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
import org.h2.index.Index;
import org.h2.index.IndexCondition;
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

    long searches;
    long foundRows;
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

    @Override
    public void setIndex(Index index, boolean reverse) {
        super.setIndex(index, reverse);
        StepCosts costs = StepCosts.of(index.getTable());
        boolean hasEntries = TableEstimates.hasEntries(index);
        searchNs = hasEntries ? costs.rangeNs() : costs.keyNs();
        rowNs = hasEntries ? costs.entryNs() + costs.fetchNs() : costs.scanRowNs();
    }

    private void spend(double ns) {
        work.ns += ns;
        spentNs += table == null ? ns : 0;
    }

    /** Like {@link #spend}, for work that also pays for a new plan. */
    private void charge(double ns) {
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
        row = null;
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
        double beforeNs = work.ns;
        boolean hasRead = search(session, conditions);
        // The query of a view has run.
        spentNs += work.ns - beforeNs;
        charge(searchNs);
        if (hasRead && StepCosts.isRemote(filter.getTable())) {
            // The wait pays for no plan. A replica in this process may have answered at once.
            spend(StepCosts.REQUEST_NS - searchNs);
        }
        uncountedRows = conditions.isEmpty() && filter.getTable() instanceof SampledTable
                ? filter.getTable().getRowCountApproximation(session)
                : 0;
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
    }

    /** Begins an ordinary search. Returns false if its rows were read before. */
    protected boolean search(SessionLocal session, ArrayList<IndexCondition> conditions) {
        super.find(session, conditions);
        return true;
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
        return table == null && super.isAlwaysFalse();
    }

    @Override
    public boolean next() {
        boolean hasRow = table == null ? nextOfSearch() : nextOfTable(table);
        if (hasRow) {
            foundRows++;
            uncountedRows--;
            charge(table == null ? rowNs : StepCosts.PROBE_NS);
        } else if (table == null && uncountedRows > 0) {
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
        return table == null ? rowOfSearch() : row;
    }

    @Override
    public @Nullable SearchRow getSearchRow() {
        return table == null ? entryOfSearch() : row;
    }

    /** Returns null unless a hash table answers the search. Otherwise some rows that this and the next searches will return. */
    protected final @Nullable List<Row> hashedAhead(int count, Function<TableFilter, List<Row>> outerAhead) {
        if (table == null || input == null) {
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
