package org.flotilladb.engine.internal.plan;

import java.sql.SQLSyntaxErrorException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.PlanParts;
import org.flotilladb.engine.internal.h2.PlanState;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.h2.api.ErrorCode;
import org.h2.command.Prepared;
import org.h2.command.dml.Explain;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.IntervalOperation;
import org.h2.expression.Parameter;
import org.h2.expression.TypedValueExpression;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ExistsPredicate;
import org.h2.index.IndexCondition;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RegularQueryExpressionIndex;
import org.h2.message.DbException;
import org.h2.table.Table;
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

    final SessionLocal session;
    final RunningCommand running;

    /** Whether all plans need estimates, also the cheap ones. */
    final boolean explains;

    final KnownValues values;
    final QueryEstimates costs = new QueryEstimates(this);

    private boolean isRemote;
    private boolean hasSubqueries;

    private final Map<Query, Estimate> estimates = new IdentityHashMap<>();
    private final Map<List<Object>, QueryExpressionIndex> plansOfViews = new HashMap<>();
    private final Set<Query> repeated = Collections.newSetFromMap(new IdentityHashMap<>());
    /** How many tables of the statement name each view. */
    private final Map<Table, Integer> uses = new IdentityHashMap<>();

    Planner(SessionLocal session, RunningCommand running) {
        this.session = session;
        this.running = running;
        this.explains = running.isExplained();
        this.values = new KnownValues(session, running);
    }

    /** Never throws: the statement runs with the plans that it has, and meets the same trouble itself. */
    public static void improve(SessionLocal session, RunningCommand running, PlanParts parts) {
        try {
            Planner planner = new Planner(session, running);
            planner.plan(planner.statement(), parts);
            if (running.isExplained()) {
                PlanExplanation.begin(running, parts);
            }
        } catch (DbException e) {
            if (e.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED) {
                session.cancel();
            } else if (ShortcutProbe.isInstalled() && e.getSQLException() instanceof SQLSyntaxErrorException) {
                throw new AssertionError(e);
            }
        } catch (RuntimeException e) {
            // H2 would swallow it, and skip the other preparations of the statement.
            if (ShortcutProbe.isInstalled()) {
                throw new AssertionError(e);
            }
            LOG.warn("Cannot improve the plan of a statement, which runs with that of H2", e);
        }
    }

    private Prepared statement() {
        return running.statement() instanceof Explain explain ? explain.getCommand() : running.statement();
    }

    /** Returns how many conditions the WHERE of a query joins with AND. */
    public static int conditionCount(Select select) {
        return Conjunct.count(select.getCondition());
    }

    static boolean improvesPlans(SessionLocal session, PartFacts input) {
        return input.tables.stream()
                .noneMatch(each -> each instanceof SampledTable table && !table.improvesPlans(session));
    }

    /** Prepares a query that is no part of the statement. It gets the values of these parameters. */
    Estimate planLate(Query late, List<Parameter> originals) {
        adopt(late, originals);
        Estimate estimate = estimate(late, false);
        // The statement has chosen its lazy queries already.
        CommandTree.visitPlan(late, part -> {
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
                values.passTo(view.getQuery(), ViewPlans.originalsOf(view));
                uses.merge(filter.getTable(), statement == statement() ? 1 : 0, Integer::sum);
            }
        }
        if (!parts.subqueries().isEmpty()) {
            hasSubqueries = true;
            SubqueryResults.install(running, statement);
        }
        for (Expression each : parts.subqueries()) {
            if (each instanceof ExistsPredicate) {
                costs.inExists.add(H2Expressions.subqueryOf(each));
            }
        }
        for (Expression each : parts.subqueries()) {
            Query query = H2Expressions.subqueryOf(each);
            estimate(query, !new PartFacts(running, query).columns.isEmpty());
        }
        if (statement instanceof SelectUnion union) {
            estimate(union, false);
        }
        for (TableFilter filter : parts.filters()) {
            if (filter.getSelect() != null) {
                estimate(filter.getSelect(), false);
            } else if (H2Statements.changesAllRowsOf(statement, filter)) {
                Estimate changed =
                        plan(new JoinOwner(null, null), filter, H2Statements.condition(statement), MIN_COST_NS);
                probeSubqueries(statement, filter, H2Statements.condition(statement), changed.rows());
            }
        }
    }

    private void adopt(Query query, List<Parameter> originals) {
        values.passTo(query, originals);
        plan(query, PlanState.adapt(query));
    }

    /**
     * Returns the plan of a view that takes these conditions.
     *
     * @param text null for the query of the view as it is written
     */
    QueryExpressionIndex planOfView(
            TableFilter filter, ViewPlans.@Nullable Text text, List<IndexCondition> conditions) {
        int[] masks = ViewPlans.masks(filter.getTable(), conditions);
        List<Object> key =
                Arrays.asList(filter, text, Arrays.stream(masks).boxed().toList());
        QueryExpressionIndex plan = plansOfViews.get(key);
        if (plan == null) {
            plan = text == null
                    ? ViewPlans.shared(session, HashingCursor.of(filter).writtenView(), masks)
                    : ViewPlans.own(session, filter.getTable(), text, masks);
            plansOfViews.put(key, plan);
            if (!estimates.containsKey(plan.getQuery())) {
                repeated.add(plan.getQuery());
                adopt(plan.getQuery(), ViewPlans.originalsOf(plan));
            }
        }
        return plan;
    }

    /** Whether the statement has several uses for the rows of a view, so that they may be computed once. */
    boolean isShared(Table view) {
        return uses.getOrDefault(view, 0) > 1;
    }

    /** Plans a query when it is first asked for. */
    Estimate estimate(Query query, boolean isRepeated) {
        Estimate estimate = estimates.get(query);
        if (estimate == null) {
            estimate = new Estimate(1, 0);
            // A recursion reads itself.
            estimates.put(query, estimate);
            if (query instanceof SelectUnion union) {
                if (!running.planFallback().isTaken()) {
                    UnionPage.limitBranches(this, union);
                }
                Estimate left = estimate(union.getLeft(), isRepeated);
                Estimate right = estimate(union.getRight(), isRepeated);
                estimate = new Estimate(left.rows() + right.rows(), left.costNs() + right.costNs());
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
        boolean isExtreme = !Extremes.aggregatesOf(select).isEmpty();
        double minCostNs = isRepeated || isExtreme ? repeatedCostNs(first) : MIN_COST_NS;
        Estimate joined = plan(
                new JoinOwner(select, null),
                first,
                select.getCondition(),
                isFixed ? Double.POSITIVE_INFINITY : minCostNs);
        probeSubqueries(
                select,
                select.getTopTableFilter(),
                select.getCondition(),
                Math.min(joined.rows(), select.getSortOrder() == null ? costs.limit(select) : joined.rows()));
        boolean hasManyRows = StepCosts.areLowered() || joined.rows() >= MIN_REPEATED_ROWS;
        HashingCursor.of(select.getTopTableFilter()).groupHashes = hasManyRows ? HashedGroups.hashesOf(select) : null;
        return new Estimate(costs.resultRows(select, joined.rows()), joined.costNs());
    }

    /** Lets each IN of a WHERE search its subquery, unless a table is searched for all rows of that query anyway. */
    private void probeSubqueries(Prepared owner, TableFilter first, @Nullable Expression where, double rows) {
        if (!hasSubqueries || running.planFallback().isTaken()) {
            return;
        }
        List<Query> listed = new ArrayList<>();
        first.visit(each -> H2Queries.indexConditions(each).forEach(bound -> listed.add(bound.getExpressionQuery())));
        for (Conjunct each : Conjunct.of(running, where)) {
            Expression probed = each.isImplied() || listed.contains(H2Expressions.subqueryOf(each.expression()))
                    ? null
                    : ProbedIn.of(this, each, rows, MIN_REPEATED_COST_NS);
            if (probed != null) {
                CommandTree.replace(
                        owner, part -> !(part instanceof ProbedIn), part -> part == each.expression() ? probed : part);
                HashingCursor.of(first).isChanged = true;
            }
        }
    }

    /** False if the query has its plan already. */
    boolean isCostly(Select select) {
        return !estimates.containsKey(select)
                && (StepCosts.areLowered()
                        || costs.ofChain(select.getTopTableFilter(), false).costNs() >= MIN_COST_NS);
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
            HashingCursor.of(each).groupHashes = null;
            if (each.getNestedJoin() != null && each.isJoinOuter() && !isFixed) {
                // To the tables in its parentheses, the ON of an outer join is what WHERE is to those of a query.
                plan(
                        new JoinOwner(null, each),
                        each.getNestedJoin(),
                        each.getJoinCondition(),
                        repeatedCostNs(each.getNestedJoin()));
            }
        }
        // H2 does not know which index has an expression.
        double leastNs =
                !isFixed && hasIndexedExpression(first) ? Math.min(minCostNs, MIN_REPEATED_COST_NS) : minCostNs;
        // The same queries keep their plans in each kind of database.
        double thresholdNs =
                StepCosts.areLowered() && !isFixed ? 0 : leastNs * (isRemote ? StepCosts.REMOTE_FACTOR : 1);
        Estimate present = costs.ofChain(first, false);
        if (present.costNs() >= thresholdNs && where != null) {
            CommandTree.replace(where, part -> true, this::folded);
        }
        boolean keepsPlan = present.costNs() < thresholdNs
                || hasNoChoice(owner.select(), first, where)
                || running.planFallback().isTaken();
        if (!keepsPlan) {
            present = costs.ofChain(first, true);
            keepsPlan = present.costNs() < thresholdNs;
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

    private static boolean hasIndexedExpression(@Nullable TableFilter first) {
        return first != null
                && (!IndexedExpressions.hiddenOf(first).isEmpty() || hasIndexedExpression(first.getJoin()));
    }

    /** H2 computes {@code DATE '2025-01-01' + INTERVAL '1' YEAR} for each row, and no program can compare with it. */
    private Expression folded(Expression part) {
        boolean isConstant = part instanceof IntervalOperation
                && part.getSubexpression(0).isConstant()
                && part.getSubexpression(1).isConstant();
        Value value = isConstant ? values.valueOf(part) : null;
        return value == null ? part : TypedValueExpression.getTypedIfNull(value, part.getType());
    }

    /** Most statements read one table by the one index that their conditions allow. They need no sample. */
    private boolean hasNoChoice(@Nullable Select select, TableFilter first, @Nullable Expression where) {
        boolean isOrdered = select != null && (select.getSortOrder() != null || H2Queries.hasSortedGroups(select));
        // The query around another one needs its estimate.
        boolean isPlain = select == null
                || (select == statement() && Extremes.aggregatesOf(select).isEmpty());
        if (first.getJoin() != null
                || !(first.getTable() instanceof SampledTable)
                || isOrdered
                || !isPlain
                || hasIndexedExpression(first)
                || StepCosts.areLowered()) {
            return false;
        }
        return where == null || (where instanceof Comparison && H2Expressions.compareType(where) == Comparison.EQUAL);
    }
}
