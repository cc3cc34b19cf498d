package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.flotilladb.engine.internal.plan.Conjunct.Equality;
import org.flotilladb.engine.internal.plan.Preselections.Priced;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.command.query.ForUpdate;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.condition.Comparison;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RegularQueryExpressionIndex;
import org.h2.table.Column;
import org.h2.table.IndexHints;
import org.h2.table.QueryExpressionTable;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/** A table, a view or an outer join in parentheses, with the conditions that can restrict it. For one planning. */
final class JoinInput {
    /** An equality that selects one of few rows, as far as nothing is known. */
    private static final double UNKNOWN_EQUAL_SHARE = 0.1;

    /** @param needs the other inputs whose rows it needs */
    private record Bound(IndexCondition condition, long needs) {}

    /** One search, for one row of the inputs before. */
    record Access(Index index, double costNs, double foundRows) {}

    /** @param buildNs infinite without a key, or without enough memory */
    private record Choice(Access access, double keptRows, double buildNs, double hashedRows) {}

    final TableFilter filter;
    final long bit;
    final boolean isOuter;

    /** The inputs that the ON of an outer join names. */
    long needs;
    /** The inputs with which it shares a condition. */
    long neighbors;

    final TableEstimates estimates;

    private final Planner planner;
    private final JoinGraph graph;
    private final List<Conjunct> conditions = new ArrayList<>();
    private final Map<Conjunct, List<Bound>> bounds = new IdentityHashMap<>();
    private final Map<List<Object>, Choice> choices = new HashMap<>();
    private final Preselections preselections;
    private final Map<Long, List<Priced>> preselectionsAfter = new HashMap<>();
    private double ownShare = -1;
    private final IndexedExpressions indexed;

    /** Whether it is an outer join whose row changes nothing. */
    boolean isUnused;

    /** The query of a view with what has entered it, or null. */
    private ViewPlans.@Nullable Text viewText;

    JoinInput(Planner planner, JoinGraph graph, TableFilter filter, long bit, boolean isOuter) {
        this.planner = planner;
        this.graph = graph;
        this.filter = filter;
        this.bit = bit;
        this.isOuter = isOuter;
        this.estimates = new TableEstimates(planner, filter, true);
        this.preselections = new Preselections(planner, this);
        this.indexed = new IndexedExpressions(planner.session, filter);
    }

    /** @param all the conditions that each row of it must meet */
    void addAll(List<Conjunct> all) {
        indexed.assume(all);
        if (!isOuter) {
            indexed.replaceSortKeys(planner.running);
        }
        all.forEach(this::add);
    }

    private void add(Conjunct condition) {
        long others = graph.inputsOf(condition) & ~bit;
        neighbors |= others;
        conditions.add(condition);
        List<IndexCondition> found = new ArrayList<>(boundsFrom(condition));
        if (filter.getTable() instanceof SampledTable) {
            found.addAll(OuterBound.of(planner.running, condition, this));
        }
        bounds.put(
                condition, found.stream().map(each -> new Bound(each, others)).toList());
    }

    List<IndexCondition> boundsFrom(Conjunct condition) {
        return filter.getNestedJoin() != null || !planner.values.maySearchWith(condition)
                ? List.of()
                : Stream.concat(
                                H2Queries.indexConditionsOf(condition.expression(), filter).stream(),
                                indexed.boundsFrom(planner.running, condition).stream())
                        // A preselection serves a list of rows, also with a part of an index.
                        .filter(each -> !(each.isCompoundColumns() && filter.getTable() instanceof SampledTable))
                        .toList();
    }

    /** Lets the conditions enter the query of a view, where they then need no search. */
    void enterView() {
        if (filter.getNestedJoin() == null && filter.getIndex() instanceof RegularQueryExpressionIndex) {
            EnteredView view = new EnteredView(planner, filter, conditions);
            double writtenNs =
                    planner.isShared(filter.getTable()) ? ofView(List.of()).costNs : Double.POSITIVE_INFINITY;
            viewText = view.text(HashingCursor.of(filter).writtenView());
            if (viewText != null && ofView(List.of()).costNs > writtenNs / 2) {
                // One result for all uses costs less.
                viewText = null;
            }
            conditions.removeAll(viewText == null ? List.of() : view.entered);
        }
    }

    /** Whether its conditions leave at most one row for each row of the other inputs. */
    boolean hasOneMatch() {
        List<Column> equal = bounds(~bit).stream()
                .filter(each -> each.getCompareType() == Comparison.EQUAL
                        && KeyLookups.areAlike(
                                each.getColumn().getType(), each.getExpression().getType()))
                .map(IndexCondition::getColumn)
                .toList();
        return filter.getTable() instanceof SampledTable && estimates.isUnique(equal);
    }

    /** SKIP LOCKED claims its rows within the search. */
    boolean mayPreselect() {
        ForUpdate locks = filter.getSelect() == null ? null : filter.getSelect().getForUpdate();
        return filter.getTable() instanceof SampledTable
                && filter.getIndexHints() == null
                && (locks == null || locks.getType() != ForUpdate.Type.SKIP_LOCKED);
    }

    /** The preselections once these inputs have been read, with the cheapest first. */
    List<Priced> preselections(long before) {
        return !mayPreselect()
                ? List.of()
                : preselectionsAfter.computeIfAbsent(
                        before & neighbors, _ -> preselections.of(usable(before), bounds(before)));
    }

    /** The same without those of the conditions that are optional ranges of this index, which its search has anyway. */
    List<Priced> preselectionsBeside(long before, Index index) {
        List<Conjunct> others = usable(before).stream()
                .filter(each -> boundsOf(each).stream()
                        .noneMatch(bound -> bound.condition.getExpression() instanceof OuterBound outer
                                && outer.isOptional()
                                && index.getColumnIndex(bound.condition.getColumn()) == 0))
                .toList();
        return others.size() == usable(before).size()
                ? preselections(before)
                : preselections.of(others, bounds(before));
    }

    private List<Conjunct> usable(long before) {
        return conditions.stream()
                .filter(each -> (graph.inputsOf(each) & ~bit & ~before) == 0)
                .toList();
    }

    /** What an ordinary search of this index costs. */
    double searchNs(long before, Index index) {
        return access(index, bounds(before)).costNs;
    }

    /** The conditions for an index once these inputs have been read. */
    ArrayList<IndexCondition> bounds(long before) {
        ArrayList<IndexCondition> usable = new ArrayList<>();
        for (Conjunct each : conditions) {
            for (Bound bound : boundsOf(each)) {
                if ((bound.needs & ~before) == 0) {
                    usable.add(bound.condition);
                }
            }
        }
        if (filter.getTable() instanceof QueryExpressionTable) {
            // H2 may drop a list of rows from the search, although the plan of the view has parameters for it.
            usable.removeIf(usable.size() > 1 ? SearchValues::isList : IndexCondition::isCompoundColumns);
        }
        return usable;
    }

    private List<Bound> boundsOf(Conjunct condition) {
        return bounds.getOrDefault(condition, List.of());
    }

    /** @param index null for the cheapest one */
    JoinStep step(long before, double outerRows, @Nullable Index index) {
        Choice choice = choices.computeIfAbsent(
                Arrays.asList(before & neighbors, index), key -> choose(before & neighbors, index));
        double searchingNs = outerRows * choice.access.costNs;
        double hashingNs = choice.buildNs + outerRows * (1 + choice.hashedRows) * StepCosts.PROBE_NS;
        boolean hashes = before != 0 && hashingNs < searchingNs;
        return new JoinStep(
                choice.access.index,
                outerRows,
                outerRows * (hashes ? choice.hashedRows : choice.access.foundRows),
                outerRows * (isOuter ? Math.max(1, choice.keptRows) : choice.keptRows),
                hashes ? hashingNs : searchingNs,
                hashes);
    }

    private Choice choose(long before, @Nullable Index index) {
        if (isUnused) {
            return new Choice(new Access(filter.getIndex(), 0, 0), 1, Double.POSITIVE_INFINITY, 0);
        } else if (filter.getNestedJoin() != null) {
            Estimate nested = planner.costs.ofChain(filter.getNestedJoin(), true);
            return new Choice(new Access(filter.getIndex(), nested.costNs(), 1), 1, Double.POSITIVE_INFINITY, 0);
        }
        List<Conjunct> joining = conditions.stream()
                .filter(each -> (graph.inputsOf(each) & ~bit) != 0 && (graph.inputsOf(each) & ~bit & ~before) == 0)
                .toList();
        boolean hasKey = filter.getIndexHints() == null
                && joining.stream()
                        .map(each -> each.keyOf(planner.running, filter))
                        .anyMatch(key -> key != null && key.hash(planner.session) != null);
        return filter.getIndex() instanceof RegularQueryExpressionIndex
                ? chooseForView(before, joining, hasKey)
                : chooseForTable(before, joining, hasKey, index);
    }

    private Choice chooseForTable(long before, List<Conjunct> joining, boolean hasKey, @Nullable Index index) {
        double ownRows = estimates.rows() * ownShare();
        double hashedRows = ownRows * keyShare(joining);
        double keptRows = hashedRows * otherShare(joining);
        Access access = index != null ? access(index, bounds(before)) : cheapest(bounds(before));
        Access fixed = access(access.index, bounds(0));
        double readNs = fixed.costNs == access.costNs ? access.costNs : scan().costNs;
        double buildNs = readNs + ownRows * StepCosts.HASH_ROW_NS;
        if (ownRows * (estimates.rowBytes() + RowHashTable.SLOT_BYTES) > KeptMemory.MAX_STATEMENT_BYTES / 2.0) {
            // The table keeps only row numbers, which saves nothing beside an index.
            buildNs = readNs == access.costNs ? 4 * buildNs : Double.POSITIVE_INFINITY;
        }
        for (Priced each : preselections(before)) {
            keptRows = each.costNs() < Double.POSITIVE_INFINITY ? Math.min(keptRows, each.rows()) : keptRows;
            if (index == null && each.costNs() < access.costNs) {
                access = new Access(access.index, each.costNs(), each.rows());
            }
        }
        return new Choice(access, keptRows, hasKey ? buildNs : Double.POSITIVE_INFINITY, hashedRows);
    }

    private Access scan() {
        double rows = estimates.rows();
        StepCosts costs = StepCosts.of(filter.getTable());
        Index index = filter.getIndex() instanceof QueryExpressionIndex
                ? filter.getIndex()
                : filter.getTable().getScanIndex(planner.session);
        return new Access(index, costs.rangeNs() + rows * costs.scanRowNs(), rows);
    }

    boolean maySearch(Index index, List<IndexCondition> usable) {
        IndexHints hints = filter.getIndexHints();
        return !index.getIndexType().isScan()
                && !index.getIndexType().isSpatial()
                && !(index.getIndexType().isHash() && !(index.getTable() instanceof SampledTable))
                && (hints == null || hints.allowIndex(index))
                && estimates.use(index, usable) != null;
    }

    /** Null if no index fits. */
    @Nullable
    Access cheapestSearch(List<IndexCondition> usable) {
        Access best = null;
        for (Index index : filter.getTable().getIndexes()) {
            Access access = maySearch(index, usable) ? access(index, usable) : null;
            if (access != null && (best == null || access.costNs < best.costNs)) {
                best = access;
            }
        }
        return best;
    }

    private Access cheapest(List<IndexCondition> usable) {
        Access best = cheapestSearch(usable);
        // Each row that a serializable transaction reads can make it fail.
        boolean avoidsScan = filter.getIndexHints() != null
                || TransactionModes.isolation(planner.session) == TransactionMode.Isolation.SERIALIZABLE;
        Access scan = access(scan().index, usable);
        return best != null && (avoidsScan || best.costNs <= scan.costNs) ? best : scan;
    }

    private Access access(Index index, List<IndexCondition> usable) {
        Estimate search = planner.costs.ofSearch(estimates, index, usable, graph.covers(filter, index));
        List<Column> distinct = graph.distinctColumns(filter, index);
        double jumpsNs = distinct.isEmpty()
                ? search.costNs()
                : estimates.distinct(distinct) * StepCosts.of(filter.getTable()).rangeNs();
        return new Access(index, Math.min(search.costNs(), jumpsNs), search.rows());
    }

    private Choice chooseForView(long before, List<Conjunct> joining, boolean hasKey) {
        Access searched = ofView(bounds(before));
        Access whole = ofView(bounds(0));
        double share = 1;
        for (Conjunct each : conditions) {
            boolean applies = (graph.inputsOf(each) & ~bit & ~before) == 0 && !each.isImplied();
            boolean isOwn = (graph.inputsOf(each) & ~bit) == 0;
            if (applies && (boundsOf(each).isEmpty() || (isOwn && !ViewPlans.admitsConditions(filter.getTable())))) {
                share *= unknownShare(each);
            }
        }
        // A view that takes no conditions, for example because of its limit, returns all its rows for each search.
        double hashedRows = hasKey && searched.foundRows >= whole.foundRows ? 1 : searched.foundRows;
        double buildNs = whole.costNs + whole.foundRows * StepCosts.HASH_ROW_NS;
        return new Choice(searched, hashedRows * share, hasKey ? buildNs : Double.POSITIVE_INFINITY, hashedRows);
    }

    private Access ofView(List<IndexCondition> usable) {
        QueryExpressionIndex plan = planner.planOfView(filter, viewText, usable);
        Estimate estimate = planner.estimate(plan.getQuery(), !usable.isEmpty());
        return new Access(plan, estimate.costNs() + estimate.rows() * StepCosts.PROBE_NS, estimate.rows());
    }

    private static double unknownShare(Conjunct condition) {
        return condition.equality() == null ? TableEstimates.UNKNOWN_SHARE : UNKNOWN_EQUAL_SHARE;
    }

    /** The share of the rows that meet the conditions which need no other input. */
    private double ownShare() {
        if (ownShare < 0) {
            List<Expression> evaluated = new ArrayList<>();
            List<IndexCondition> ofEvaluated = new ArrayList<>();
            List<IndexCondition> ofOthers = new ArrayList<>();
            double share = 1;
            for (Conjunct each : conditions) {
                if ((graph.inputsOf(each) & ~bit) != 0) {
                    continue;
                }
                boolean isEvaluated = estimates.canEvaluate(each);
                boundsOf(each).forEach(bound -> (isEvaluated ? ofEvaluated : ofOthers).add(bound.condition));
                if (isEvaluated) {
                    evaluated.add(each.expression());
                } else if (boundsOf(each).isEmpty()) {
                    share *= unknownShare(each);
                }
            }
            ownShare =
                    share * estimates.share(ofOthers) * estimates.sampledShare(evaluated, estimates.share(ofEvaluated));
        }
        return ownShare;
    }

    /** The share of the rows that the equalities with earlier inputs select for one of their rows. */
    private double keyShare(List<Conjunct> joining) {
        List<Column> columns = new ArrayList<>();
        double outerValues = Double.POSITIVE_INFINITY;
        for (Conjunct each : joining) {
            Equality key = each.keyOf(planner.running, filter);
            if (key != null && !(key.left() instanceof ExpressionColumn)) {
                return 1 / estimates.rows();
            } else if (key != null) {
                Column column = ((ExpressionColumn) key.left()).getColumn();
                if (!columns.contains(column) && !hasOneValue(column)) {
                    columns.add(column);
                    outerValues = Double.POSITIVE_INFINITY;
                }
                outerValues = Math.min(outerValues, graph.distinct(key.right()));
            }
        }
        // If the other side has more values, some of them find no row.
        return 1 / Math.max(estimates.distinct(columns), columns.size() == 1 ? outerValues : 0);
    }

    private boolean hasOneValue(Column column) {
        return bounds(0).stream().anyMatch(each -> KeyLookups.isEquality(each) && each.getColumn() == column);
    }

    private double otherShare(List<Conjunct> joining) {
        long others = joining.stream()
                .filter(each -> !each.isImplied() && each.keyOf(planner.running, filter) == null)
                .count();
        return Math.pow(TableEstimates.UNKNOWN_SHARE, others);
    }
}
