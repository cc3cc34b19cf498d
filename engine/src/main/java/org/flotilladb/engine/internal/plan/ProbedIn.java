package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.QuantifiedComparison;
import org.flotilladb.engine.internal.h2.ReplacedExpression;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.condition.ConditionInQuery;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/**
 * An IN with a large subquery, which searches that query for each value on its left until that has cost half as much as all its rows. It
 * is one of the conditions of a WHERE, where false and unknown are the same. Used by the thread of the session.
 */
final class ProbedIn extends ReplacedExpression {
    /** Starting a query, beside its searches. */
    private static final double START_NS = 10_000;

    private static final class Probes implements RunningCommand.Kept {
        long count;
        double spentNs;

        @Override
        public void close() {}
    }

    private final DerivedQuery probe;
    private final double maxProbes;
    private final double budgetNs;

    private ProbedIn(Expression in, DerivedQuery probe, double maxProbes, double budgetNs) {
        super(in);
        this.probe = probe;
        this.maxProbes = maxProbes;
        this.budgetNs = budgetNs;
    }

    /**
     * Returns what may replace the condition, or null.
     *
     * @param checks for how many rows it will be evaluated
     */
    static @Nullable Expression of(Planner planner, Conjunct condition, double checks, double minCostNs) {
        if (!(QuantifiedComparison.written(condition.expression()) instanceof ConditionInQuery in)
                || !H2Expressions.isPlainIn(in)
                || condition.facts().isVolatile) {
            return null;
        }
        Query subquery = H2Expressions.subquery(in);
        int width = subquery.getColumnCount();
        Estimate whole = planner.estimate(subquery, false);
        double wholeNs = whole.costNs() + whole.rows() * StepCosts.HASH_ROW_NS;
        boolean mayPay = StepCosts.areLowered() || (wholeNs >= minCostNs && checks * START_NS < wholeNs);
        if (!mayPay
                || H2Expressions.fieldsOf(H2Expressions.leftOf(in)).size() != width
                || !new PartFacts(planner.running, subquery).columns.isEmpty()) {
            return null;
        }
        int first = DerivedQuery.firstOwnParameter(subquery);
        String sql = "SELECT 1 FROM (" + subquery.getPlanSQL(DEFAULT_SQL_FLAGS) + ") T"
                + IntStream.range(0, width).mapToObj(i -> "C" + i).collect(Collectors.joining(", ", "(", ") WHERE "))
                + IntStream.range(0, width)
                        .mapToObj(i -> "C" + i + " = ?" + (first + i))
                        .collect(Collectors.joining(" AND "));
        DerivedQuery probe = DerivedQuery.of(planner, subquery, List.of(), sql);
        double maxProbes = probe == null ? 0 : wholeNs / 2 / (START_NS + probe.estimate.costNs());
        if (probe == null || (maxProbes < checks && !StepCosts.areLowered())) {
            return null;
        }
        return new ProbedIn(
                condition.expression(),
                probe,
                StepCosts.areLowered() ? ShortcutProbe.rows(Integer.MAX_VALUE) : maxProbes,
                StepCosts.areLowered() ? Double.POSITIVE_INFINITY : wholeNs / 2);
    }

    @Override
    public Value getValue(SessionLocal session) {
        Probes probes = RunningCommand.once(session, this, Probes::new);
        RunningCommand running = RunningCommand.of(session);
        if (running == null || ++probes.count > maxProbes || probes.spentNs > budgetNs) {
            return original.getValue(session);
        }
        List<Expression> selected =
                Objects.requireNonNull(H2Expressions.subqueryOf(original)).getExpressions();
        List<Value> key = new ArrayList<>();
        for (Expression field : H2Expressions.fieldsOf(H2Expressions.leftOf(original))) {
            Value value = field.getValue(session);
            if (value == ValueNull.INSTANCE) {
                return ValueBoolean.FALSE;
            } else if (!KeyLookups.areAlike(
                    value.getType(), selected.get(key.size()).getType())) {
                return original.getValue(session);
            }
            key.add(value);
        }
        // A probe may cost far more than its estimate.
        double beforeNs = running.work().ns;
        List<Value[]> found = probe.rows(session, 1, key);
        probes.spentNs += running.work().ns - beforeNs;
        Shortcut.PROBED_IN.countIf(found != null);
        return found == null ? original.getValue(session) : ValueBoolean.get(!found.isEmpty());
    }
}
