package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.QuantifiedComparison;
import org.flotilladb.engine.internal.h2.QueryStreams;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.command.query.SelectUnion.UnionType;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.ValueExpression;
import org.h2.expression.aggregate.Aggregate;
import org.h2.expression.aggregate.AggregateType;
import org.h2.expression.condition.NullPredicate;
import org.h2.index.QueryExpressionIndex;
import org.h2.result.SortOrder;
import org.h2.table.TableFilter;
import org.h2.util.HasSQL;
import org.h2.util.StringUtils;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueInteger;
import org.jspecify.annotations.Nullable;

/**
 * Writes the query of a view, a derived table or a WITH query again, with the conditions, the order and the limit of the query that reads it.
 * That query still applies all three, so only rows that it would drop are left out. For one planning.
 */
final class EnteredView {
    /** @param limits their sum is the number of rows */
    private record Page(List<Expression> sorted, List<Integer> sortTypes, List<Expression> limits) {}

    /** The conditions that each branch of the new query checks. */
    final List<Conjunct> entered;

    private final Planner planner;
    private final TableFilter filter;
    private final List<Conjunct> conditions;
    /** Null unless the statement needs only the first rows of the view that meet the conditions. */
    private final @Nullable Page page;

    private final List<Parameter> parameters = new ArrayList<>();
    /** The branches of which each row is a row of the view. */
    private final List<Select> wholeBranches = new ArrayList<>();

    private boolean isChanged;

    /** @param conditions each row of the view that the statement uses meets them */
    EnteredView(Planner planner, TableFilter filter, List<Conjunct> conditions) {
        this.planner = planner;
        this.filter = filter;
        this.conditions = new ArrayList<>(conditions);
        this.conditions.removeIf(each -> !mayEnter(each));
        Select select = filter.getSelect();
        boolean isAlone = select != null && select.getTopTableFilter() == filter && filter.getJoin() == null;
        this.page = !isAlone || this.conditions.size() < conditions.size()
                ? null
                : select.isGroupQuery() ? extremeOf(select) : pageOf(select);
        this.entered = new ArrayList<>(this.conditions);
    }

    private boolean mayEnter(Conjunct condition) {
        PartFacts facts = condition.facts();
        // A parameter of a search would make a hash table of the view useless.
        return condition.isAbout(filter)
                && !(facts.isVolatile || facts.callsJava || facts.namesWithQuery)
                && !(facts.hasQuery && planner.running.runsCode())
                && planner.values.areKnown(facts.namedParameters());
    }

    private @Nullable Page pageOf(Select select) {
        SortOrder order = select.getSortOrder();
        List<Expression> sorted = Arrays.stream(order == null ? new int[0] : order.getQueryColumnIndexes())
                .mapToObj(each -> select.getExpressions().get(each).getNonAliasExpression())
                .toList();
        List<Expression> limits = Stream.of(select.getOffset(), select.getFetch())
                .filter(Objects::nonNull)
                .toList();
        boolean isPage = select.getFetch() != null
                && !(select.isWindowQuery() || select.isAnyDistinct() || H2Queries.hasQualify(select))
                && !(select.isWithTies()
                        || select.isFetchPercent()
                        || new PartFacts(planner.running, select).isVolatile)
                && planner.values.canEvaluate(new PartFacts(planner.running, limits.toArray()))
                && sorted.stream().allMatch(each -> Conjunct.isColumnOf(each, filter));
        return isPage
                ? new Page(
                        sorted,
                        order == null
                                ? List.of()
                                : Arrays.stream(order.getSortTypes()).boxed().toList(),
                        limits)
                : null;
    }

    /** One MIN or MAX needs only the first row with a value. */
    private @Nullable Page extremeOf(Select select) {
        List<Aggregate> extremes = Extremes.aggregatesOf(select);
        if (extremes.size() != 1) {
            return null;
        }
        Expression column = extremes.getFirst().getSubexpression(0);
        conditions.add(Conjunct.implied(planner.running, new NullPredicate(column, true, false)));
        int sortType = extremes.getFirst().getAggregateType() == AggregateType.MIN
                ? SortOrder.ASCENDING
                : SortOrder.DESCENDING;
        return new Page(List.of(column), List.of(sortType), List.of(ValueExpression.get(ValueInteger.get(1))));
    }

    /** Returns null if nothing enters. */
    ViewPlans.@Nullable Text text(QueryExpressionIndex written) {
        if (conditions.isEmpty() && page == null) {
            return null;
        }
        Query query = ViewPlans.parse(planner.session, written);
        String numbered = query instanceof Select select ? NumberedPage.sql(planner, filter, conditions, select) : null;
        if (numbered != null) {
            entered.clear();
        } else {
            enter(query, true, false);
            // A limit in one branch keeps H2 from passing the other conditions to any.
            if (page != null && entered.size() == conditions.size()) {
                wholeBranches.forEach(each -> limit(each, page));
            }
        }
        conditions.forEach(each -> parameters.addAll(each.facts().namedParameters()));
        return Shortcut.ENTERED_VIEW.countIf(isChanged || numbered != null)
                ? ViewPlans.text(
                        written, numbered != null ? numbered : query.getPlanSQL(HasSQL.DEFAULT_SQL_FLAGS), parameters)
                : null;
    }

    /**
     * @param isWhole whether each row of this query is one of the view
     * @param isCompared whether a union around it compares its rows with others
     */
    private void enter(Query query, boolean isWhole, boolean isCompared) {
        if (query instanceof SelectUnion union && !ViewPlans.hasLimits(union)) {
            boolean keepsAll = union.getUnionType() == UnionType.UNION_ALL;
            // The order of a union without ORDER BY around it would be lost.
            boolean staysWhole = isWhole && keepsAll && !union.hasOrder();
            enter(union.getLeft(), staysWhole, isCompared || !keepsAll);
            // A row that is missing on the right of EXCEPT would come back from the left.
            if (union.getUnionType() != UnionType.EXCEPT) {
                enter(union.getRight(), staysWhole, isCompared || !keepsAll);
            }
        } else if (query instanceof Select select) {
            enter(select, isWhole, isCompared);
        } else {
            entered.clear();
        }
    }

    private void enter(Select select, boolean isWhole, boolean isCompared) {
        // Another condition could keep the Stores from aggregating the rows.
        boolean summarizes = (select.isGroupQuery() || select.isAnyDistinct()) && !select.isWindowQuery();

        for (Conjunct each : conditions) {
            if ((page != null || !summarizes || mayNarrow(each))
                    && each.facts().columns.stream().allMatch(column -> admits(select, each, column, isCompared))) {
                select.addCondition(new PlanText(PlanText.of(
                        each.expression(), filter, column -> sqlOf(source(select, column), each.facts().hasQuery))));
                isChanged = true;
            } else {
                entered.remove(each);
            }
        }
        if (isWhole) {
            wholeBranches.add(select);
        }
    }

    /** Whether an index might serve the condition. */
    private boolean mayNarrow(Conjunct condition) {
        List<List<Conjunct>> branches = condition.branches(planner.running, Integer.MAX_VALUE);
        return branches.isEmpty()
                ? condition.facts().hasQuery || !condition.facts().names(filter) || isSearch(condition)
                : branches.stream().allMatch(branch -> branch.stream().anyMatch(this::mayNarrow));
    }

    private boolean onlyCompares(Conjunct condition) {
        List<List<Conjunct>> branches = condition.branches(planner.running, Integer.MAX_VALUE);
        return branches.isEmpty()
                ? condition.facts().columns.isEmpty()
                        || (condition.facts().columns.size() == 1 && isSearch(condition))
                : branches.stream().flatMap(List::stream).allMatch(this::onlyCompares);
    }

    private boolean isSearch(Conjunct condition) {
        return !H2Queries.indexConditionsOf(condition.expression(), filter).isEmpty();
    }

    private static Expression source(Select select, ExpressionColumn column) {
        return select.getExpressions().get(column.getColumn().getColumnId()).getNonAliasExpression();
    }

    /**
     * Whether a column of the view has the value of its expression, without a conversion.
     *
     * @param isOnlyCompared whether a wider type of integers makes no difference
     */
    private static boolean isPassedOn(Select select, ExpressionColumn column, boolean isOnlyCompared) {
        TypeInfo type = column.getColumn().getColumnId() < 0
                ? TypeInfo.TYPE_NULL
                : source(select, column).getType();
        return (type.getValueType() > Value.NULL && QueryStreams.needsNoConversion(type, column.getType()))
                || (isOnlyCompared
                        && KeyCodec.isWhole(type.getValueType())
                        && KeyCodec.isWhole(column.getType().getValueType()));
    }

    private boolean admits(Select select, Conjunct condition, ExpressionColumn column, boolean isCompared) {
        if (!isPassedOn(select, column, onlyCompares(condition)) || !isVisibleIn(condition, source(select, column))) {
            return false;
        }
        PartFacts facts = new PartFacts(planner.running, source(select, column));
        // H2 would compare constant rows itself, while it parses.
        boolean isFolded = source(select, column).isConstant()
                && CommandTree.any(condition.expression(), QuantifiedComparison.class::isInstance);
        return !(isFolded || facts.isVolatile || facts.hasQuery || facts.callsJava)
                && ViewPlans.admitsInWhere(select, column.getColumn().getColumnId(), isCompared);
    }

    /** A subquery must find the column of the view under its name, and not one of its own tables. */
    private static boolean isVisibleIn(Conjunct condition, Expression source) {
        return !condition.facts().hasQuery
                || (source instanceof ExpressionColumn column
                        && column.getTableFilter() != null
                        && condition
                                .facts()
                                .aliases()
                                .noneMatch(column.getTableFilter().getTableAlias()::equalsIgnoreCase));
    }

    private static String sqlOf(Expression source, boolean qualifies) {
        if (qualifies && source instanceof ExpressionColumn column) {
            TableFilter table = column.getTableFilter();
            return StringUtils.quoteIdentifier(table.getTableAlias()) + "."
                    + StringUtils.quoteIdentifier(table.getColumnName(column.getColumn()));
        }
        return PlanText.of(source);
    }

    private void limit(Select select, Page first) {
        if (ViewPlans.selectsByPlace(select)
                || !first.sorted.stream().allMatch(each -> isPassedOn(select, (ExpressionColumn) each, true))) {
            return;
        }
        if (!first.sorted.isEmpty()) {
            H2Queries.setOrder(
                    select,
                    new SortOrder(
                            planner.session,
                            first.sorted.stream()
                                    .mapToInt(each -> ((ExpressionColumn) each)
                                            .getColumn()
                                            .getColumnId())
                                    .toArray(),
                            first.sortTypes.stream().mapToInt(each -> each).toArray(),
                            null));
        }
        select.setFetch(new PlanText(first.limits.stream()
                .map(each -> "CAST(" + PlanText.of(each) + " AS BIGINT)")
                .collect(Collectors.joining(" + ", "(", ")"))));
        parameters.addAll(new PartFacts(planner.running, first.limits.toArray()).parameters);
        Shortcut.LIMIT_IN_VIEW.count();
        isChanged = true;
    }
}
