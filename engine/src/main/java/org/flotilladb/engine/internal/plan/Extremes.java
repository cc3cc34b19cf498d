package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.h2.command.query.Select;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Operation1;
import org.h2.expression.Operation1_2;
import org.h2.expression.Operation2;
import org.h2.expression.OperationN;
import org.h2.expression.Parameter;
import org.h2.expression.aggregate.Aggregate;
import org.h2.expression.aggregate.AggregateType;
import org.h2.expression.condition.NullPredicate;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.result.SortOrder;
import org.h2.table.IndexColumn;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/** The rows with the results of a query that has only MIN and MAX. Each is the first that meets the conditions, from one end of a range. */
record Extremes(List<End> ends) implements Preselection {
    /** @param conditions those of the query, and that the aggregated column is not NULL */
    record End(Index index, List<IndexCondition> range, boolean reverse, List<Expression> conditions) {}

    /** Returns the aggregates if all are MIN or MAX of a column of the only table, and otherwise none. */
    static List<Aggregate> aggregatesOf(@Nullable Select select) {
        if (select == null
                || !select.isGroupQuery()
                || H2Queries.groupColumns(select) != null
                || select.getTopTableFilter().getJoin() != null
                || select.getTopTableFilter().getNestedJoin() != null) {
            return List.of();
        }
        TableFilter filter = select.getTopTableFilter();
        List<Aggregate> extremes = new ArrayList<>();
        boolean hasOthers = select.getExpressions().stream().anyMatch(each -> !collect(each, filter, extremes));
        return hasOthers ? List.of() : extremes;
    }

    /** Returns false if anything else in the expression can depend on the rows. */
    private static boolean collect(Expression part, TableFilter filter, List<Aggregate> extremes) {
        Expression plain = part.getNonAliasExpression();
        if (plain instanceof Aggregate aggregate) {
            extremes.add(aggregate);
            return (aggregate.getAggregateType() == AggregateType.MIN
                            || aggregate.getAggregateType() == AggregateType.MAX)
                    && aggregate.getFilterCondition() == null
                    && aggregate.getOverCondition() == null
                    && Conjunct.isColumnOf(aggregate.getSubexpression(0), filter);
        }
        boolean isTransparent = plain instanceof Operation1
                || plain instanceof Operation1_2
                || plain instanceof Operation2
                || plain instanceof OperationN
                || plain.isConstant()
                || plain instanceof Parameter;
        return isTransparent
                && H2Expressions.operands(plain).stream().allMatch(each -> collect(each, filter, extremes));
    }

    /** Returns null unless an index has the order of each aggregated column. */
    static @Nullable Extremes of(@Nullable Select select, JoinGraph graph) {
        JoinInput input = graph.inputs.getFirst();
        List<IndexCondition> range = input.bounds(0);
        range.removeIf(each -> SearchValues.isList(each) || each.isAlwaysFalse());
        List<End> ends = new ArrayList<>();
        for (Aggregate aggregate : aggregatesOf(select)) {
            ExpressionColumn named = (ExpressionColumn) aggregate.getSubexpression(0);
            Index best = null;
            IndexColumn sorted = null;
            int mostEqual = -1;
            for (Index index : input.filter.getTable().getIndexes()) {
                List<IndexColumn> order = IndexOrder.varyingColumns(input.filter, index, usedBy(index, range));
                int equal = IndexOrder.varyingColumns(input.filter, index, List.of())
                                .size()
                        - order.size();
                if (IndexOrder.isSorted(index)
                        && !order.isEmpty()
                        && order.getFirst().column == named.getColumn()
                        && equal > mostEqual) {
                    best = index;
                    sorted = order.getFirst();
                    mostEqual = equal;
                }
            }
            if (best == null || sorted == null) {
                return null;
            }
            List<Expression> conditions = new ArrayList<>(List.of(new NullPredicate(named, true, false)));
            graph.conditions.stream()
                    .filter(each -> !each.isImplied())
                    .forEach(each -> conditions.add(each.expression()));
            boolean descends = (sorted.sortType & SortOrder.DESCENDING) != 0;
            ends.add(new End(
                    best,
                    usedBy(best, range),
                    descends == (aggregate.getAggregateType() == AggregateType.MIN),
                    conditions));
        }
        return ends.isEmpty() ? null : new Extremes(ends);
    }

    private static List<IndexCondition> usedBy(Index index, List<IndexCondition> range) {
        return range.stream()
                .filter(each -> index.getColumnIndex(each.getColumn()) >= 0)
                .toList();
    }

    @Override
    public boolean addTo(PreselectedRows rows) {
        Shortcut.ENDS_OF_RANGE.count();
        return ends.stream()
                .allMatch(each -> IndexOrder.holdsFor(rows.session, each.index, each.range)
                        && rows.addFirst(each.index, each.range, each.reverse, each.conditions));
    }
}
