package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.PlanParts;
import org.flotilladb.engine.internal.h2.PlanState;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.flotilladb.engine.internal.plan.TableEstimates.IndexUse;
import org.h2.api.ErrorCode;
import org.h2.command.Prepared;
import org.h2.command.dml.Explain;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.IntervalOperation;
import org.h2.expression.Parameter;
import org.h2.expression.TypedValueExpression;
import org.h2.expression.condition.CompareLike;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ExistsPredicate;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.IndexSort;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RegularQueryExpressionIndex;
import org.h2.message.DbException;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Improves the plans that H2 has made for a statement, directly before it runs. It first checks with little work whether a plan is cheap
 * anyway. For one planning.
 */
public final class Planner {
    private static final Logger LOG = LoggerFactory.getLogger(Planner.class);

    /** A cheaper query keeps H2's plan, and with it the order of its rows. */
    private static final double MIN_COST_NS = 1_000_000;

    /** The same for a subquery or a search in a view, which may run for each row of another table. */
    private static final double MIN_REPEATED_COST_NS = 50_000;

    private static final int MIN_REPEATED_ROWS = 1000;
    private static final double HAVING_SHARE = 0.05;
    private static final double UNKNOWN_GROUP_ROWS = 10;
    /** The rows that a limit needs are rarely spread evenly. */
    private static final double LIMIT_FACTOR = 2;

    /** What one execution of a query returns and costs. */
    record Estimate(double rows, double costNs) {}

    final SessionLocal session;
    final RunningCommand running;

    /** Whether all plans need estimates, also the cheap ones. */
    private final boolean explains;

    private boolean isRemote;

    private final Map<Query, Estimate> estimates = new IdentityHashMap<>();
    private final Map<List<Object>, QueryExpressionIndex> plansOfViews = new HashMap<>();
    private final Set<Query> repeated = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<Query> inExists = Collections.newSetFromMap(new IdentityHashMap<>());
    /** The parameters that have their values for this execution. Those of a view get theirs with each search. */
    private final Set<Parameter> known = Collections.newSetFromMap(new IdentityHashMap<>());

    Planner(SessionLocal session, RunningCommand running) {
        this.session = session;
        this.running = running;
        this.explains = running.isExplained();
        for (Parameter each : running.parameters()) {
            if (each != null && each.isValueSet()) {
                known.add(each);
            }
        }
    }

    /** Never throws: the statement runs with the plans that it has, and meets the same trouble itself. */
    public static void improve(SessionLocal session, RunningCommand running, PlanParts parts) {
        try {
            new Planner(session, running)
                    .plan(
                            running.statement() instanceof Explain explain ? explain.getCommand() : running.statement(),
                            parts);
            if (running.isExplained()) {
                PlanExplanation.begin(running, parts);
            }
        } catch (DbException e) {
            if (e.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED) {
                session.cancel();
            }
        } catch (RuntimeException e) {
            // H2 would swallow it, and skip the other preparations of the statement.
            if (ShortcutProbe.isInstalled()) {
                throw new AssertionError(e);
            }
            LOG.warn("Cannot improve the plan of a statement, which runs with that of H2", e);
        }
    }

    /** Returns how many conditions the WHERE of a query joins with AND. */
    public static int conditionCount(Select select) {
        return Conjunct.count(select.getCondition());
    }

    static boolean improvesPlans(SessionLocal session, PartFacts input) {
        return input.tables.stream()
                .noneMatch(each -> each instanceof SampledTable table && !table.improvesPlans(session));
    }

    /** Prepares a plan of a view that was made while the statement runs. */
    Estimate planLate(QueryExpressionIndex view) {
        adopt(view);
        Estimate estimate = estimate(view.getQuery(), false);
        // The statement has chosen its lazy queries already.
        CommandTree.visitPlan(view, part -> {
            if (part instanceof Query query) {
                query.setNeverLazy(true);
            }
        });
        return estimate;
    }

    private void plan(Prepared statement, PlanParts parts) {
        for (TableFilter filter : parts.filters()) {
            HashingCursor.install(filter);
            isRemote |= StepCosts.isRemote(filter.getTable());

            if (filter.getIndex() instanceof RegularQueryExpressionIndex view) {
                passParameters(view);
            }
        }
        if (!parts.subqueries().isEmpty()) {
            SubqueryResults.install(running, statement);
        }
        for (Expression each : parts.subqueries()) {
            if (each instanceof ExistsPredicate) {
                inExists.add(H2Expressions.subqueryOf(each));
            }
        }
        for (Expression each : parts.subqueries()) {
            Query query = H2Expressions.subqueryOf(each);
            estimate(query, !new PartFacts(running, query).columns.isEmpty());
        }
        for (TableFilter filter : parts.filters()) {
            if (filter.getSelect() != null) {
                estimate(filter.getSelect(), false);
            } else if (H2Statements.changesAllRowsOf(statement, filter)) {
                plan(new JoinOwner(null, null), filter, H2Statements.condition(statement), MIN_COST_NS);
            }
        }
    }

    private void passParameters(QueryExpressionIndex view) {
        ViewPlans.passParameters(view, known::contains, known::add);
    }

    private void adopt(QueryExpressionIndex view) {
        passParameters(view);
        plan(view.getQuery(), PlanState.adapt(view.getQuery()));
    }

    /** Returns the plan of a view that takes these conditions. */
    QueryExpressionIndex planOfView(TableFilter filter, List<IndexCondition> conditions) {
        int[] masks = ViewPlans.masks(filter.getTable(), conditions);
        List<Object> key = List.of(filter, Arrays.stream(masks).boxed().toList());
        QueryExpressionIndex plan = plansOfViews.get(key);
        if (plan == null) {
            plan = ViewPlans.shared(session, (QueryExpressionIndex) filter.getIndex(), masks);
            plansOfViews.put(key, plan);
            if (!estimates.containsKey(plan.getQuery())) {
                repeated.add(plan.getQuery());
                adopt(plan);
            }
        }
        return plan;
    }

    /** Plans a query when it is first asked for. */
    Estimate estimate(Query query, boolean isRepeated) {
        Estimate estimate = estimates.get(query);
        if (estimate == null) {
            estimate = new Estimate(1, 0);
            // A recursion reads itself.
            estimates.put(query, estimate);
            if (query instanceof SelectUnion union) {
                Estimate left = estimate(union.getLeft(), isRepeated);
                Estimate right = estimate(union.getRight(), isRepeated);
                estimate = new Estimate(left.rows + right.rows, left.costNs + right.costNs);
            } else if (query instanceof Select select && select.getTopTableFilter() != null) {
                estimate = ofSelect(select, isRepeated || repeated.contains(query));
            }
            estimates.put(query, estimate);
        }
        return estimate;
    }

    private Estimate ofSelect(Select select, boolean isRepeated) {
        if (select.isQuickAggregateQuery()) {
            return new Estimate(1, 0);
        }
        TableFilter first = select.getTopTableFilter();
        // The tables and the order of FOR UPDATE decide which rows it locks.
        boolean isFixed = H2Queries.jumpsToDistinctValues(select)
                || (select.getForUpdate() != null && (first.getJoin() != null || select.getFetch() != null));
        double minCostNs = isRepeated ? repeatedCostNs(first) : MIN_COST_NS;
        Estimate joined = plan(
                new JoinOwner(select, null),
                first,
                select.getCondition(),
                isFixed ? Double.POSITIVE_INFINITY : minCostNs);
        double rows = select.isGroupQuery() ? groups(select, joined.rows) : joined.rows;
        rows *= H2Queries.hasHaving(select) ? HAVING_SHARE : 1;
        return new Estimate(Math.min(rows, limit(select)), joined.costNs);
    }

    private double repeatedCostNs(TableFilter first) {
        List<TableFilter> all = new ArrayList<>();
        first.visit(all::add);
        return all.stream().anyMatch(each -> TableEstimates.rows(session, each.getTable()) >= MIN_REPEATED_ROWS)
                ? MIN_REPEATED_COST_NS
                : MIN_COST_NS;
    }

    private Estimate plan(JoinOwner owner, TableFilter first, @Nullable Expression where, double minCostNs) {
        boolean isFixed = minCostNs == Double.POSITIVE_INFINITY;
        for (TableFilter each = first; each != null; each = each.getJoin()) {
            HashingCursor.of(each).estimate = null;
            if (each.getNestedJoin() != null && each.isJoinOuter() && !isFixed) {
                // To the tables in its parentheses, the ON of an outer join is what WHERE is to those of a query.
                plan(
                        new JoinOwner(null, each),
                        each.getNestedJoin(),
                        each.getJoinCondition(),
                        repeatedCostNs(each.getNestedJoin()));
            }
        }
        // The same queries keep their plans in each kind of database.
        double thresholdNs =
                StepCosts.areLowered() && !isFixed ? 0 : minCostNs * (isRemote ? StepCosts.REMOTE_FACTOR : 1);
        Estimate present = ofChain(first, false);
        if (present.costNs >= thresholdNs && where != null) {
            CommandTree.replace(where, part -> true, this::folded);
        }
        boolean keepsPlan = present.costNs < thresholdNs
                || hasNoChoice(owner.select(), first, where)
                || running.planFallback().isTaken();
        if (!keepsPlan) {
            present = ofChain(first, true);
            keepsPlan = present.costNs < thresholdNs;
        }
        JoinGraph graph = keepsPlan && !explains ? null : new JoinGraph(this, first, where);
        if (graph == null || !graph.isPlannable()) {
            return present;
        }
        PlanChoice choice = new PlanChoice(this, graph, owner);
        if (keepsPlan) {
            choice.describePresent();
        }
        return keepsPlan ? present : choice.choose();
    }

    /** H2 computes {@code DATE '2025-01-01' + INTERVAL '1' YEAR} for each row, and no program can compare with it. */
    private Expression folded(Expression part) {
        boolean isConstant = part instanceof IntervalOperation
                && part.getSubexpression(0).isConstant()
                && part.getSubexpression(1).isConstant();
        Value value = isConstant ? valueOf(part) : null;
        return value == null ? part : TypedValueExpression.getTypedIfNull(value, part.getType());
    }

    /** Most statements read one table by the one index that their conditions allow. They need no sample. */
    private boolean hasNoChoice(@Nullable Select select, TableFilter first, @Nullable Expression where) {
        boolean isOrdered = select != null && (select.getSortOrder() != null || H2Queries.hasSortedGroups(select));
        if (first.getJoin() != null || first.getNestedJoin() != null || isOrdered || StepCosts.areLowered()) {
            return false;
        }
        return where == null || (where instanceof Comparison && H2Expressions.compareType(where) == Comparison.EQUAL);
    }

    /**
     * Estimates the tables from this one on as they are planned. It ignores the conditions that no index uses, so it errs on the high side.
     *
     * @param samples false to assume that a search returns all rows, unless its key is unique
     */
    Estimate ofChain(TableFilter first, boolean samples) {
        double rows = 1;
        double costNs = 0;
        for (TableFilter each = first; each != null; each = each.getJoin()) {
            Estimate search;
            List<IndexCondition> conditions = H2Queries.indexConditions(each);
            if (each.getNestedJoin() != null) {
                search = ofChain(each.getNestedJoin(), samples);
            } else if (each.getIndex() instanceof RegularQueryExpressionIndex view) {
                search = estimate(view.getQuery(), !conditions.isEmpty());
            } else {
                search = ofSearch(new TableEstimates(this, each, samples), each.getIndex(), conditions, false);
            }
            double found = rows * search.rows;
            if (explains) {
                HashingCursor.of(each).estimate =
                        new JoinStep(each.getIndex(), rows, found, found, rows * search.costNs, false);
            }
            costNs += rows * search.costNs;
            rows = each.isJoinOuter() ? Math.max(rows, found) : found;
        }
        Select select = first.getSelect();
        boolean stopsAtLimit = select != null
                && select.getTopTableFilter() == first
                && first.getJoin() == null
                && conditionCount(select) <= H2Queries.indexConditions(first).size()
                && (select.getSortOrder() == null
                        || H2Queries.indexSortedColumns(select) == IndexSort.FULLY_SORTED
                        || IndexOrder.givesOrder(first, first.getIndex(), H2Queries.indexConditions(first)))
                && !select.isGroupQuery()
                && !select.isWindowQuery();
        return new Estimate(
                rows, stopsAtLimit ? costNs * readShare(Objects.requireNonNull(select), rows, false) : costNs);
    }

    /** @param isCovered whether the query needs no row beside the entries */
    Estimate ofSearch(TableEstimates table, Index index, List<IndexCondition> conditions, boolean isCovered) {
        StepCosts costs = StepCosts.of(index.getTable());
        boolean hasEntries = TableEstimates.hasEntries(index);
        double rowNs = hasEntries ? costs.entryNs() + (isCovered ? 0 : costs.fetchNs()) : costs.scanRowNs();
        for (IndexCondition each : conditions) {
            boolean hasNumber = KeyLookups.isEquality(each) && each.getColumn().getColumnId() < 0;
            if (each.isAlwaysFalse() || hasNumber) {
                return new Estimate(1, costs.keyNs());
            }
        }
        IndexUse use =
                index.getIndexType().isScan() || index.getColumns() == null ? null : table.use(index, conditions);
        if (use == null) {
            return new Estimate(table.rows(), costs.rangeNs() + table.rows() * rowNs);
        }
        double searchNs = !hasEntries && use.rows() <= use.searches() ? costs.keyNs() : costs.rangeNs();
        return new Estimate(use.rows(), use.searches() * searchNs + use.rows() * rowNs);
    }

    double groups(Select select, double rows) {
        int[] positions = H2Queries.groupColumns(select);
        Map<TableFilter, List<Column>> columns = new LinkedHashMap<>();
        double groups = 1;
        for (int position : positions == null ? new int[0] : positions) {
            if (select.getExpressions().get(position).getNonAliasExpression() instanceof ExpressionColumn column
                    && column.getTableFilter() != null
                    && column.getTableFilter().getTable() instanceof SampledTable) {
                columns.computeIfAbsent(column.getTableFilter(), each -> new ArrayList<>())
                        .add(column.getColumn());
            } else {
                groups = Math.max(groups, rows / UNKNOWN_GROUP_ROWS);
            }
        }
        for (Map.Entry<TableFilter, List<Column>> each : columns.entrySet()) {
            boolean isSearched = H2Queries.indexConditions(each.getKey()).stream()
                            .filter(KeyLookups::isEquality)
                            .map(IndexCondition::getColumn)
                            .toList()
                            .containsAll(each.getValue())
                    && select.getTopTableFilter() == each.getKey();
            // Few rows need no sample.
            groups *= isSearched
                    ? 1
                    : rows < MIN_REPEATED_ROWS
                            ? rows
                            : new TableEstimates(this, each.getKey(), true).distinct(each.getValue());
        }
        return Math.min(groups, rows);
    }

    private @Nullable QueryLimits knownLimits(Select select) {
        boolean isKnown = Stream.of(select.getOffset(), select.getFetch())
                .allMatch(each -> each == null || valueOf(each) != null);
        return isKnown ? QueryLimits.of(select, session) : null;
    }

    private double limit(Select select) {
        QueryLimits limits = knownLimits(select);
        return inExists.contains(select) ? 1 : limits == null ? QueryLimits.ALL : Math.max(1, limits.end());
    }

    /** 0 if it is unknown. */
    double offset(Select select) {
        QueryLimits limits = knownLimits(select);
        return limits == null ? 0 : limits.offset();
    }

    /**
     * The share of its rows that a query reads if it returns them in the order in which it finds them.
     *
     * @param isExact whether each row that it reads counts for the limit
     */
    double readShare(Select select, double rows, boolean isExact) {
        return Math.min(1, (isExact ? 1 : LIMIT_FACTOR) * limit(select) / rows);
    }

    /** Whether evaluating an expression now has no effect, and gives the value that it will have. */
    boolean canEvaluate(PartFacts facts) {
        return !facts.isVolatile && !facts.hasQuery && !facts.callsJava && known.containsAll(facts.parameters);
    }

    /** Returns the value of an expression that names no column, or null. */
    @Nullable
    Value valueOf(Expression expression) {
        if (expression instanceof ExpressionColumn) {
            return null;
        } else if (expression.isConstant()) {
            return expression.getValue(session);
        }
        PartFacts facts = new PartFacts(running, expression);
        try {
            return facts.columns.isEmpty() && canEvaluate(facts) ? expression.getValue(session) : null;
        } catch (DbException e) {
            DataErrors.tolerate(e);
            return null;
        }
    }

    /** H2 derives a range from the present value of a pattern, which is right only for a plan that runs once. */
    boolean maySearchWith(Conjunct condition) {
        return !(condition.expression().getNonAliasExpression() instanceof CompareLike)
                || (condition.facts().parameters.isEmpty()
                        && !condition.facts().hasQuery
                        && !condition.facts().readsSession)
                || (running.isPlannedForEachRun() && canEvaluate(condition.facts()));
    }
}
