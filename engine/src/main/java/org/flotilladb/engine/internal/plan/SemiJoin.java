package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.plan.Conjunct.Equality;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionInQuery;
import org.h2.expression.condition.ExistsPredicate;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.h2.util.HasSQL;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/**
 * Lets the subquery of an EXISTS or IN come before the table that it names. For {@code EXISTS (SELECT 1 FROM lines l WHERE l.ord = o.id AND
 * l.product = ?)} the keys are the rows of {@code SELECT DISTINCT l.ord FROM lines l WHERE l.product = ?}. What this query leaves out of the
 * subquery could only remove keys: outer joins, other conditions on outer rows, HAVING and limits. Used by the thread of the session.
 */
final class SemiJoin implements KeySource {
    private final List<ExpressionColumn> columns = new ArrayList<>();
    private final List<Expression> values = new ArrayList<>();
    private @Nullable DerivedQuery query;

    private SemiJoin() {}

    static @Nullable SemiJoin of(Planner planner, Expression predicate, TableFilter filter) {
        boolean isIn = predicate instanceof ConditionInQuery in && H2Expressions.isPlainIn(in);
        if (isIn && !(H2Expressions.subquery(predicate) instanceof Select)) {
            return ofRows(planner, predicate, filter);
        }
        if (!(isIn || predicate instanceof ExistsPredicate)
                || !(H2Expressions.subqueryOf(predicate) instanceof Select inner)
                || inner.getTopTableFilter() == null
                // An aggregate without GROUP BY has a row for each outer row.
                || (inner.isGroupQuery() && H2Queries.groupColumns(inner) == null)
                || !H2Queries.indexConditionsOf(predicate, filter).isEmpty()) {
            return null;
        }
        JoinGraph graph = new JoinGraph(planner, inner.getTopTableFilter(), inner.getCondition());
        List<TableFilter> tables = graph.inputs.stream()
                .filter(each -> !each.isOuter)
                .map(each -> each.filter)
                .toList();
        List<Conjunct> written = new ArrayList<>(graph.conditions);
        written.removeIf(Conjunct::isImplied);
        SemiJoin join = new SemiJoin();
        BiConsumer<Expression, Expression> link = (outer, value) -> {
            PartFacts facts = new PartFacts(planner.running, value);
            if (Conjunct.isColumnOf(outer, filter) && !facts.isVolatile && facts.namesOnly(tables::contains)) {
                join.columns.add((ExpressionColumn) outer);
                join.values.add(value);
            }
        };
        for (Conjunct each : written) {
            if (each.equality() instanceof Equality equality && !equality.matchesNull()) {
                link.accept(equality.left(), equality.right());
                link.accept(equality.right(), equality.left());
            }
        }
        List<Expression> left = isIn ? H2Expressions.fieldsOf(H2Expressions.leftOf(predicate)) : List.of();
        for (int i = 0; left.size() == inner.getColumnCount() && i < left.size(); i++) {
            Expression selected = inner.getExpressions().get(i).getNonAliasExpression();
            link.accept(left.get(i), selected);
            Conjunct equal =
                    Conjunct.implied(planner.running, new Comparison(Comparison.EQUAL, selected, left.get(i), false));
            if ((left.get(i).isConstant() || left.get(i) instanceof Parameter) && !equal.facts().isVolatile) {
                written.add(equal);
            }
        }
        if (graph.isPlannable() && join.columns.stream().anyMatch(SemiJoin::isIndexed)) {
            join.query = DerivedQuery.of(planner, inner, left, join.sql(tables, written));
        }
        return join.query == null ? null : join;
    }

    /** The rows of VALUES or of a union are the keys themselves. */
    private static @Nullable SemiJoin ofRows(Planner planner, Expression in, TableFilter filter) {
        Query rows = H2Expressions.subquery(in);
        List<Expression> left = H2Expressions.fieldsOf(H2Expressions.leftOf(in));
        SemiJoin join = new SemiJoin();
        if (left.size() > 1
                && left.size() == rows.getColumnCount()
                && left.stream().allMatch(each -> Conjunct.isColumnOf(each, filter))
                && new PartFacts(planner.running, rows).columns.isEmpty()) {
            left.forEach(each -> join.columns.add((ExpressionColumn) each));
            join.query = DerivedQuery.of(planner, rows, List.of(), rows.getPlanSQL(HasSQL.DEFAULT_SQL_FLAGS));
        }
        return join.query == null ? null : join;
    }

    private static boolean isIndexed(ExpressionColumn named) {
        Column column = named.getColumn();
        return column.getTable().getIndexes().stream().anyMatch(each -> each.getColumnIndex(column) >= 0);
    }

    private String sql(List<TableFilter> tables, List<Conjunct> conditions) {
        return values.stream().map(PlanText::of).collect(Collectors.joining(", ", "SELECT DISTINCT ", " FROM "))
                + tables.stream()
                        .map(each -> each.getPlanSQL(new StringBuilder(), false, HasSQL.DEFAULT_SQL_FLAGS))
                        .collect(Collectors.joining(", "))
                + conditions.stream()
                        .filter(each -> each.facts().namesOnly(tables::contains))
                        .map(each -> " AND " + PlanText.of(each.expression()))
                        .distinct()
                        .collect(Collectors.joining("", " WHERE TRUE", ""));
    }

    @Override
    public List<ExpressionColumn> columns() {
        return columns;
    }

    @Override
    public Estimate estimate() {
        return Objects.requireNonNull(query).estimate;
    }

    @Override
    public @Nullable List<Value[]> keys(SessionLocal session, long maxKeys) {
        List<Value[]> keys = Objects.requireNonNull(query).rows(session, maxKeys + 1, List.of());
        return Shortcut.SEMI_JOIN.countIf(keys != null && keys.size() <= maxKeys) ? keys : null;
    }
}
