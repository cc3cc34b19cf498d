package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ExpressionList;
import org.h2.expression.condition.ConditionInConstantSet;
import org.h2.expression.condition.ConditionInList;
import org.h2.table.TableFilter;
import org.h2.value.Value;
import org.h2.value.ValueRow;
import org.jspecify.annotations.Nullable;

/** The keys that a condition allows for some columns of a table: those of a list of rows, or those for which a subquery has a row. */
interface KeySource {
    List<ExpressionColumn> columns();

    Estimate estimate();

    /** Returns a value for each column in each key, and maybe further keys. Null if there are too many, or they are unknown. */
    @Nullable
    List<Value[]> keys(SessionLocal session, long maxKeys);

    /** Returns null unless the condition is such an IN or EXISTS. */
    static @Nullable KeySource of(Planner planner, Conjunct condition, TableFilter filter) {
        Expression plain = condition.expression().getNonAliasExpression();
        if (plain instanceof ConditionInList || plain instanceof ConditionInConstantSet) {
            return OfList.of(planner, plain, filter);
        }
        return SemiJoin.of(planner, plain, filter);
    }

    /** @param fields the place of each column in a row of the list */
    record OfList(List<ExpressionColumn> columns, List<Integer> fields, List<Expression> rows) implements KeySource {
        private static @Nullable OfList of(Planner planner, Expression in, TableFilter filter) {
            if (H2Expressions.isNegated(in)
                    || !(in.getSubexpression(0) instanceof ExpressionList left)
                    || left.isArray()) {
                return null;
            }
            List<Expression> rows = H2Expressions.operands(in).subList(1, in.getSubexpressionCount());
            List<Integer> fields = IntStream.range(0, left.getSubexpressionCount())
                    .filter(i -> Conjunct.isColumnOf(left.getSubexpression(i), filter))
                    .boxed()
                    .toList();
            return new PartFacts(planner.running, rows.toArray()).names(filter)
                    ? null
                    : new OfList(
                            fields.stream()
                                    .map(i -> (ExpressionColumn) left.getSubexpression(i))
                                    .toList(),
                            fields,
                            rows);
        }

        @Override
        public Estimate estimate() {
            return new Estimate(rows.size(), 0);
        }

        @Override
        public @Nullable List<Value[]> keys(SessionLocal session, long maxKeys) {
            List<Value[]> keys = new ArrayList<>();
            for (Expression each : rows) {
                if (!(each.getValue(session) instanceof ValueRow row)) {
                    return null;
                }
                keys.add(fields.stream().map(i -> row.getList()[i]).toArray(Value[]::new));
            }
            Shortcut.LIST_OF_KEYS.count();
            return keys;
        }
    }
}
