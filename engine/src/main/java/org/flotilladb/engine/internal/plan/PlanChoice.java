package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Joins;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.QuantifiedComparison;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.flotilladb.engine.internal.plan.Preselection.Attempt;
import org.flotilladb.engine.internal.plan.Preselections.Priced;
import org.h2.command.query.Select;
import org.h2.expression.Expression;
import org.h2.expression.aggregate.AbstractAggregate;
import org.h2.expression.aggregate.Aggregate;
import org.h2.expression.aggregate.AggregateType;
import org.h2.expression.condition.ConditionInQuery;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.IndexSort;
import org.h2.table.IndexHints;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/** Compares the present plan of a query or change with the others, and writes the one to use into H2's objects. For one planning. */
final class PlanChoice {
    /** The estimates are rough, so another plan must be clearly cheaper. */
    private static final double MIN_GAIN = 1.5;

    /** H2 searches the orders of more tables only until a time has passed, so its choice may differ each time. */
    private static final int MAX_INPUTS_OF_H2 = 5;

    /** The ends of a range may be far from the rows that meet the other conditions. */
    private static final int EXTREMES_DIVISOR = 4;

    private static final int RETRY_DIVISOR = 16;

    private static final double GROUP_BYTES = 500;
    private static final Set<AggregateType> SMALL_AGGREGATES = Set.of(
            AggregateType.COUNT_ALL,
            AggregateType.COUNT,
            AggregateType.SUM,
            AggregateType.AVG,
            AggregateType.MIN,
            AggregateType.MAX);

    /**
     * @param sort null unless the first index gives the order of ORDER BY
     * @param isGrouped whether it gives the order of GROUP BY
     */
    private record Candidate(JoinOrder order, @Nullable IndexSort sort, boolean isGrouped) {}

    private final Planner planner;
    private final JoinGraph graph;
    private final JoinOwner owner;
    private final @Nullable Select select;

    /** The inputs in the order of FROM. */
    private final List<JoinInput> written;

    PlanChoice(Planner planner, JoinGraph graph, JoinOwner owner) {
        this.planner = planner;
        this.graph = graph;
        this.owner = owner;
        this.select = owner.select();
        this.written = graph.inputs.stream()
                .sorted(Comparator.comparingInt(each -> each.filter.getOrderInFrom()))
                .toList();
    }

    Estimate choose() {
        graph.inputs.forEach(JoinInput::enterView);
        findUnusedJoins();
        Candidate present = present();
        double margin = StepCosts.areLowered() ? 1 : MIN_GAIN;
        Candidate best = Collections.min(candidates(present), Comparator.comparingDouble(this::costNs));
        boolean changes = written.size() > MAX_INPUTS_OF_H2 || costNs(best) * margin < costNs(present);
        Candidate chosen = changes ? best : present;
        write(chosen);
        return new Estimate(chosen.order.step().keptRows(), costNs(chosen));
    }

    /** The last join comes first, because its ON may be the only use of an earlier one. */
    private void findUnusedJoins() {
        List<TableFilter> unused = new ArrayList<>();
        for (JoinInput each : select == null ? List.<JoinInput>of() : graph.inputs.reversed()) {
            unused.add(each.filter);
            each.isUnused = each.isOuter
                    && each.hasOneMatch()
                    && !H2Queries.usesColumns(Objects.requireNonNull(select), each.filter, unused);
            if (!Shortcut.UNUSED_JOIN.countIf(each.isUnused)) {
                unused.removeLast();
            }
        }
    }

    /** Notes the estimates for EXPLAIN, and changes nothing else. */
    void describePresent() {
        for (JoinOrder each : present().order.fromFirst()) {
            HashingCursor.of(each.input().filter).estimate = each.step().withoutHashTable();
        }
    }

    private Candidate present() {
        JoinOrder order = null;
        for (JoinInput input : graph.inputs) {
            order = JoinOrder.of(order, input, input.filter.getIndex());
        }
        TableFilter first = graph.inputs.get(0).filter;
        int sorted = select == null ? 0 : H2Queries.indexSortedColumns(select);
        return new Candidate(
                Objects.requireNonNull(order),
                sorted > 0 ? new IndexSort(first.getIndex(), sorted, H2Queries.isReverse(first)) : null,
                select != null && H2Queries.hasSortedGroups(select));
    }

    private List<Candidate> candidates(Candidate present) {
        List<Candidate> all = new ArrayList<>();
        List<JoinInput> firsts = written.stream().filter(each -> !each.isOuter).toList();
        if (present.isGrouped) {
            all.add(new Candidate(
                    cheapestAfter(
                            graph.inputs.get(0), graph.inputs.get(0).filter.getIndex()),
                    null,
                    true));
        }
        // Without the order of an index, H2 keeps all groups on the heap.
        if (!present.isGrouped || groupsBytes(present.order.rows()) < KeptMemory.MAX_STATEMENT_BYTES / 2.0) {
            List<JoinOrder> starts =
                    firsts.stream().map(each -> JoinOrder.of(null, each, null)).toList();
            all.add(new Candidate(JoinOrder.cheapest(written, starts), null, false));
        }
        for (JoinInput first : select == null ? List.<JoinInput>of() : firsts) {
            IndexHints hints = first.filter.getIndexHints();
            for (IndexSort sort : H2Queries.indexSorts(Objects.requireNonNull(select), first.filter)) {
                if (first.filter.getTable() instanceof SampledTable
                        && (hints == null || hints.allowIndex(sort.getIndex()))
                        && (!select.isGroupQuery() || GroupedPage.of(select, first.filter, sort) != null)) {
                    all.add(new Candidate(cheapestAfter(first, sort.getIndex()), sort, false));
                }
            }
        }
        JoinInput only = written.get(0);
        for (Index index : written.size() == 1 ? only.filter.getTable().getIndexes() : List.<Index>of()) {
            if (!present.isGrouped
                    && only.maySearch(index, only.bounds(0))
                    && IndexOrder.givesOrder(only.filter, index, only.bounds(0))) {
                all.add(new Candidate(JoinOrder.of(null, only, index), null, false));
            }
        }
        return all;
    }

    private JoinOrder cheapestAfter(JoinInput first, Index index) {
        return JoinOrder.cheapest(written, List.of(JoinOrder.of(null, first, index)));
    }

    private double groups(double rows) {
        return planner.costs.groups(Objects.requireNonNull(select), rows);
    }

    /** Aggregates such as LISTAGG and COUNT(DISTINCT) keep the values of their rows. */
    private double groupsBytes(double rows) {
        boolean keepsValues = CommandTree.anyWithin(
                Objects.requireNonNull(select),
                part -> part instanceof AbstractAggregate
                        && !(part instanceof Aggregate known
                                && SMALL_AGGREGATES.contains(known.getAggregateType())
                                && !known.isDistinct()));
        return (keepsValues ? rows : groups(rows)) * GROUP_BYTES;
    }

    private double costNs(Candidate candidate) {
        JoinOrder order = candidate.order;
        if (select == null) {
            return order.costNs();
        }
        IndexSort sort = candidate.sort;
        JoinInput first = order.first();
        boolean sorts = select.getSortOrder() != null
                && sort == null
                && !(written.size() == 1
                        && IndexOrder.givesOrder(first.filter, order.step().index(), first.bounds(0)));
        if (candidate.isGrouped && !select.isWindowQuery()) {
            return order.costNs();
        } else if (sorts || select.isWindowQuery() || (select.isGroupQuery() && sort == null)) {
            return order.costNs() + order.rows() * StepCosts.SORT_ROW_NS;
        }
        double share = StepCosts.readShare(
                planner.costs.limit(select),
                select.isGroupQuery() ? groups(order.rows()) : order.rows(),
                keepsAllRows(order) && !select.isGroupQuery());
        if (sort != null
                && sort.getSortedColumns() != IndexSort.FULLY_SORTED
                && !sort.getIndex().getIndexType().isScan()) {
            // H2 also reads all rows that are equal to the last one in the sorted columns.
            share += 1
                    / first.estimates.distinct(
                            Arrays.asList(sort.getIndex().getColumns()).subList(0, sort.getSortedColumns()));
        }
        return order.costNs() * Math.min(1, share) - skippedFetchesNs(order);
    }

    /** The entries before an OFFSET need no rows, unless a condition does. */
    private double skippedFetchesNs(JoinOrder order) {
        JoinStep step = order.step();
        boolean skips = keepsAllRows(order) && TableEstimates.hasEntries(step.index());
        double rows = skips ? Math.min(planner.costs.offset(Objects.requireNonNull(select)), step.foundRows()) : 0;
        StepCosts costs = StepCosts.of(step.index().getTable());
        // An index that suffices costs only its entries anyway.
        double fetchesNs = Math.max(0, order.costNs() - step.foundRows() * costs.entryNs());
        return rows == 0 ? 0 : fetchesNs * rows / step.foundRows();
    }

    private boolean keepsAllRows(JoinOrder order) {
        return written.size() == 1 && order.step().keptRows() >= order.step().foundRows();
    }

    /** Nothing here can fail, so a plan is never half changed. */
    private void write(Candidate chosen) {
        List<JoinOrder> steps = chosen.order.fromFirst();
        boolean isPage = chosen.sort != null && Objects.requireNonNull(select).isGroupQuery();
        double share = costNs(chosen) / chosen.order.costNs();
        boolean isChanged = false;
        for (int i = 0; i < steps.size(); i++) {
            JoinInput input = steps.get(i).input();
            Index index = steps.get(i).step().index();
            long before = i == 0 ? 0 : steps.get(i - 1).inputs();
            isChanged |= input != graph.inputs.get(i) || index != input.filter.getIndex();
            // A query that stops at its limit may need only a few searches.
            HashingCursor.of(input.filter).estimate = share < 1
                    ? steps.get(i).step().withoutHashTable()
                    : steps.get(i).step();
            if (input.filter.getNestedJoin() == null) {
                boolean reverse = i == 0 && chosen.sort != null && chosen.sort.isReverse();
                H2Joins.setSearch(input.filter, index, reverse, input.bounds(before));
            }
            HashingCursor.of(input.filter).attempts = attempts(input, before, index, i == 0 ? share : 1);
            HashingCursor.of(input.filter).page = i == 0 && isPage
                    ? GroupedPage.of(Objects.requireNonNull(select), input.filter, Objects.requireNonNull(chosen.sort))
                    : null;
        }
        // H2's order also gets further searches, from the implied conditions.
        HashingCursor.of(steps.getFirst().input().filter).isChanged |= isChanged || steps.size() > 1;
        (steps.size() == 1 ? Shortcut.PLANNED_INDEX : Shortcut.PLANNED_JOIN).countIf(isChanged);
        if (select != null) {
            H2Queries.setIndexSortedColumns(select, chosen.sort == null || isPage ? 0 : chosen.sort.getSortedColumns());
            H2Joins.setSortedGroups(select, chosen.isGrouped);
        }
        if (steps.size() > 1 || filtersBeforeSubquery()) {
            graph.parentheses.forEach(TableFilter::removeJoinCondition);
            steps.stream()
                    .filter(each -> !each.input().isOuter)
                    .forEach(each -> H2Joins.makeInner(each.input().filter, owner.parentheses() != null));
            owner.setJoin(steps.stream().map(each -> each.input().filter).toList(), placeConditions(steps));
        }
    }

    /** @param share of its rows that the ordinary search reads before the query has its limit */
    private List<Attempt> attempts(JoinInput input, long before, Index index, double share) {
        if (input.isUnused) {
            return List.of(new Attempt(_ -> true, 0));
        } else if (!input.mayPreselect()) {
            return List.of();
        }
        boolean triesAll = StepCosts.areLowered();
        double searchNs = triesAll ? Double.POSITIVE_INFINITY : input.searchNs(before, index);
        List<Attempt> attempts = new ArrayList<>();
        if (owner.select() != null && Extremes.of(select, graph) instanceof Extremes ends) {
            attempts.add(new Attempt(ends, searchNs / EXTREMES_DIVISOR));
        }
        double limit = share < 1 ? planner.costs.limit(Objects.requireNonNull(select)) : QueryLimits.ALL;
        for (Priced each : input.preselectionsBeside(before, index)) {
            boolean mayPay = each.costNs() < searchNs * share || each.costNs() == Double.POSITIVE_INFINITY;
            if (triesAll || (mayPay && each.leastNs() * MIN_GAIN < searchNs)) {
                attempts.add(new Attempt(
                        each.source(),
                        StepCosts.of(input.filter.getTable()).budgetNs(each.leastNs(), searchNs, limit)));
            }
        }
        // The index that lost for these values may win for the next ones.
        List<IndexCondition> bounds = input.bounds(before);
        JoinInput.Access other = before == 0 ? input.cheapestSearch(bounds) : null;
        if (other != null && other.index() != index && bounds.stream().anyMatch(each -> varies(each, other.index()))) {
            attempts.add(new Attempt(new Preselection.Range(other.index(), bounds), searchNs * share / RETRY_DIVISOR));
        }
        return attempts;
    }

    private boolean varies(IndexCondition bound, Index index) {
        PartFacts facts =
                new PartFacts(planner.running, H2Queries.operands(bound).toArray());
        return !bound.isAlwaysFalse()
                && index.getColumnIndex(bound.getColumn()) == 0
                && (facts.hasQuery || !facts.parameters.isEmpty());
    }

    /** The Stores can check the other conditions of a table, so the subquery reads ahead only for the rows that remain. */
    private boolean filtersBeforeSubquery() {
        // FOR UPDATE checks the whole condition again when it has locked a row.
        return select != null
                && select.getForUpdate() == null
                && graph.conditions.stream().anyMatch(each -> each.facts().hasQuery)
                && graph.conditions.stream().anyMatch(each -> !each.facts().hasQuery);
    }

    /** Gives each table the conditions that it can check, and returns the condition of the whole join. */
    private @Nullable Expression placeConditions(List<JoinOrder> steps) {
        List<List<Expression>> placed = new ArrayList<>();
        for (int i = 0; i <= steps.size(); i++) {
            placed.add(new ArrayList<>());
        }
        for (Conjunct each : graph.conditions) {
            int position = steps.size() == 1 && each.facts().hasQuery ? 1 : positionOf(each, steps);
            if (position < steps.size() || !each.isImplied()) {
                placed.get(position).add(each.expression());
            }
        }
        List<EarlyCondition> early = new ArrayList<>();
        for (int i = 0; i < steps.size(); i++) {
            TableFilter filter = steps.get(i).input().filter;
            filter.removeFilterCondition();
            if (!placed.get(i).isEmpty()) {
                early.add(new EarlyCondition(placed.get(i)));
                filter.addFilterCondition(early.get(early.size() - 1), false);
            }
        }
        List<Expression> all = graph.conditions.stream()
                .filter(each -> !each.isImplied())
                .map(Conjunct::expression)
                .toList();
        return all.isEmpty() ? null : new EarlyCondition.Remaining(all, early, placed.get(steps.size()));
    }

    /** Returns the first step that can check a condition, for a subquery the one with the fewest rows, or else their number. */
    private int positionOf(Conjunct condition, List<JoinOrder> steps) {
        int best = steps.size();
        for (int i = 0; i < steps.size(); i++) {
            // H2 would take a row that this condition rejects for a missing match of the outer join.
            boolean canCheck = (graph.inputsOf(condition) & ~steps.get(i).inputs()) == 0
                    && !steps.get(i).input().isOuter;
            boolean isBetter = best == steps.size()
                    || (isCorrelated(condition)
                            && steps.get(i).rows() < steps.get(best).rows());
            best = canCheck && isBetter ? i : best;
        }
        return best;
    }

    private boolean isCorrelated(Conjunct condition) {
        return condition.facts().hasQuery
                && !(QuantifiedComparison.written(condition.expression()) instanceof ConditionInQuery in
                        && new PartFacts(planner.running, H2Expressions.subqueryOf(in)).columns.isEmpty());
    }
}
