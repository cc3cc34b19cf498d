package org.flotilladb.engine.internal.plan;

import java.util.Objects;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.PlanState;
import org.flotilladb.engine.internal.h2.RestartingCursor;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RecursiveIndex;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.CTE;
import org.h2.table.QueryExpressionTable;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.table.VirtualTable;
import org.jspecify.annotations.Nullable;

/** Decides for one table in one execution when its searches have cost as much as a hash table, and builds that. */
final class HashedInput implements RunningCommand.Kept {
    /** Below this, a query keeps the order of H2's rows. */
    private static final double MIN_SPENT_NS = 1_000_000;

    /** A table that the planner has foreseen is built after this share of its cost, in case the estimate is wrong. */
    private static final int FORESEEN_DIVISOR = 16;

    private static final int SMALL_TABLE_ROWS = 1000;

    private final RunningCommand running;
    private final TableFilter filter;
    private final boolean isForeseen;
    private final Runnable onEnd;
    private long resultsId;
    private double spentNs;
    private long searches;
    /** The searches go on as they are until they have cost so much. */
    private double decideAtNs;

    private boolean parametersVary;
    private @Nullable PartFacts input;
    private @Nullable HashKeys keys;
    /** What the table is built from, and its estimated cost. */
    private @Nullable Index source;

    private double buildNs;
    /** Whether each search reads the same rows, which are those of the source. */
    private boolean isRepeatedScan;

    private @Nullable RowHashTable table;

    /** @param searches those before this object */
    HashedInput(RunningCommand running, TableFilter filter, boolean isForeseen, long searches, Runnable onEnd) {
        this.onEnd = onEnd;
        this.running = running;
        this.filter = filter;
        this.isForeseen = isForeseen;
        this.searches = searches;
        this.decideAtNs = isForeseen || StepCosts.areLowered() ? 0 : MIN_SPENT_NS;
    }

    /** Only after {@link #forNextSearch} has returned a table. */
    HashKeys keys() {
        return Objects.requireNonNull(keys);
    }

    /**
     * Returns the table that answers the next search, or null.
     *
     * @param earlierNs what the ordinary searches have cost so far
     */
    @Nullable
    RowHashTable forNextSearch(SessionLocal session, double earlierNs) {
        searches++;
        spentNs = earlierNs;
        if (table == null && spentNs < decideAtNs) {
            return null;
        }
        if (resultsId != running.resultsId()) {
            resultsId = running.resultsId();
            drop();
        }
        if (keys != null && !keys.haveSameParameters()) {
            drop();
            parametersVary = true;
            keys = null;
        }
        if (keys == null && !(analyze(session) && isForeseen)) {
            // The next search shows whether the parameters vary.
            return null;
        }
        if (!Objects.requireNonNull(input).seesSameRows()
                || (filter.getTable() instanceof CTE with && with.getRecursiveResult() != null)) {
            return null;
        }
        if (table == null && isDue(session)) {
            table = build(session);
        }
        return table;
    }

    private boolean analyze(SessionLocal session) {
        decideAtNs = Double.POSITIVE_INFINITY;
        source = null;
        if (filter.getIndexHints() != null) {
            return false;
        }
        PartFacts facts = new PartFacts(running, filter.getTable(), filter.getIndex());
        boolean isWholeRecursion = filter.getIndex() instanceof RecursiveIndex recursion
                && recursion.getQuery() != null
                && facts.recursions.size() == 1;
        // A function gets new arguments for each search, while the parameters of a view belong to its search.
        boolean hasArguments = filter.getTable() instanceof VirtualTable && !facts.parameters.isEmpty();
        if (facts.isVolatile
                || !facts.columns.isEmpty()
                || !(facts.recursions.isEmpty() || isWholeRecursion)
                || !Planner.improvesPlans(session, facts)
                || (hasArguments && !running.parameters().containsAll(facts.parameters))) {
            return false;
        }
        HashKeys found = new HashKeys(running, filter, parametersVary);
        if (found.isEmpty() && (parametersVary || new HashKeys(running, filter, true).isEmpty())) {
            return false;
        }
        input = facts;
        keys = found;
        decideAtNs = 0;
        return true;
    }

    private boolean isDue(SessionLocal session) {
        if (keys().isEmpty()) {
            // Only parameters are searched for, and these have not changed yet.
            return false;
        }
        if (source == null && !chooseSource(session)) {
            return false;
        }
        double dueNs = isForeseen ? buildNs / FORESEEN_DIVISOR : buildNs;
        boolean isDue =
                StepCosts.areLowered() ? searches >= ShortcutProbe.rows(Integer.MAX_VALUE) / 2 : spentNs >= dueNs;
        // Each row that a serializable transaction reads can make it fail.
        boolean readsMore = !isRepeatedScan
                && TransactionModes.isolation(session) == TransactionMode.Isolation.SERIALIZABLE
                && spentNs / searches < buildNs / FORESEEN_DIVISOR;
        decideAtNs = readsMore ? 2 * spentNs : StepCosts.areLowered() ? 0 : dueNs;
        return isDue && !readsMore;
    }

    /** Returns false if it is too early to tell. */
    private boolean chooseSource(SessionLocal session) {
        Table input = filter.getTable();
        isRepeatedScan =
                keys().fixedSearch.size() == H2Queries.indexConditions(filter).size()
                        || filter.getIndex() instanceof RecursiveIndex;
        if (!(input instanceof QueryExpressionTable)) {
            chooseIndex(session);
            return true;
        } else if (isRepeatedScan) {
            source = filter.getIndex();
            buildNs = 0;
            return true;
        }
        // Another plan of the view is parsed only when it may pay.
        double scansNs = Objects.requireNonNull(this.input).tables.stream()
                .mapToDouble(each ->
                        TableEstimates.rows(session, each) * StepCosts.of(each).scanRowNs())
                .max()
                .orElse(0);
        QueryExpressionIndex present = (QueryExpressionIndex) filter.getIndex();
        source = ViewPlans.ofOtherUse(running, present);
        if (Shortcut.SHARED_VIEW.countIf(source != null)) {
            keys().fixedSearch.clear();
            buildNs = isForeseen ? 0 : scansNs / FORESEEN_DIVISOR;
            return true;
        }
        if (spentNs < scansNs / FORESEEN_DIVISOR && !StepCosts.areLowered()) {
            decideAtNs = scansNs / FORESEEN_DIVISOR;
            return false;
        }
        QueryExpressionIndex whole = ViewPlans.own(session, present, keys().fixedSearch);
        Estimate estimate = new Planner(session, running).planLate(whole.getQuery(), ViewPlans.originalsOf(whole));
        source = whole;
        buildNs = estimate.costNs() + estimate.rows() * StepCosts.HASH_ROW_NS;
        return true;
    }

    /** The matches of a search keep the order of their index if the query relies on it, or if the table is small. */
    private void chooseIndex(SessionLocal session) {
        Table input = filter.getTable();
        boolean keepsOrder = TableEstimates.rows(session, input) < SMALL_TABLE_ROWS || IndexOrder.isReliedOn(filter);
        Index index = isRepeatedScan
                        || (keepsOrder && !filter.getIndex().getIndexType().isHash())
                ? filter.getIndex()
                : input.getScanIndex(session);
        if (!isRepeatedScan) {
            keys().fixedSearch.clear();
        }
        Planner planner = new Planner(session, running);
        Estimate pass = planner.costs.ofSearch(
                new TableEstimates(planner, filter, !keys().fixedSearch.isEmpty()), index, keys().fixedSearch, false);
        source = index;
        // The first search would read all these rows anyway.
        buildNs = isRepeatedScan && isForeseen ? 0 : pass.costNs() + pass.rows() * StepCosts.HASH_ROW_NS;
    }

    private @Nullable RowHashTable build(SessionLocal session) {
        Table input = filter.getTable();

        // A good index finds a row as fast as its number does.
        boolean mayDropRows = input instanceof SampledTable
                && (spentNs > searches * 16 * StepCosts.of(input).rangeNs()
                        || isRepeatedScan
                        || StepCosts.areLowered());
        // The statistics may be outdated.
        double maxRows = isRepeatedScan || !(input instanceof SampledTable)
                ? Double.POSITIVE_INFINITY
                : 1000 + 4 * Math.max(buildNs, spentNs) / StepCosts.of(input).scanRowNs();
        RowHashTable built = new RowHashTable(KeptMemory.of(session), mayDropRows);
        decideAtNs = Double.POSITIVE_INFINITY;
        boolean isComplete = false;
        try {
            RestartingCursor rows = new RestartingCursor();
            rows.setIndex(source, source == filter.getIndex() && H2Queries.isReverse(filter));
            rows.find(session, keys().fixedSearch);
            isComplete = rows.isAlwaysFalse() || fill(session, rows, built, maxRows);
        } catch (DbException e) {
            // A view may fail for a row that no search asks for.
            DataErrors.tolerate(e);
            PlanState.forget(Objects.requireNonNull(source));
        } finally {
            if (!isComplete) {
                built.release();
            }
        }
        if (!isComplete) {
            return null;
        }
        built.link();
        (input instanceof QueryExpressionTable ? Shortcut.HASHED_VIEW : Shortcut.HASHED_TABLE).count();
        return built;
    }

    private boolean fill(SessionLocal session, Cursor rows, RowHashTable built, double maxRows) {
        for (long count = 1; rows.next(); count++) {
            if (count % 1024 == 0) {
                session.checkCanceled();
            }
            if (count > maxRows) {
                buildNs = 4 * Math.max(buildNs, spentNs);
                decideAtNs = buildNs;
                return false;
            }
            HashingCursor.of(filter).otherRows++;
            Row row = rows.get();
            long hash = keys().ofRow(session, row);
            if (hash == HashKeys.UNKNOWN || (hash != HashKeys.NO_MATCH && !built.add((int) hash, row))) {
                return false;
            }
        }
        return true;
    }

    private void drop() {
        if (table != null) {
            table.release();
            table = null;
            decideAtNs = 0;
        }
    }

    @Override
    public void close() {
        onEnd.run();
    }
}
