package org.flotilladb.engine.internal.plan;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.condition.CompareLike;
import org.h2.message.DbException;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** The values that the planner may compute before the statement runs. For one planning. */
final class KnownValues {
    private final SessionLocal session;
    private final RunningCommand running;

    /** The parameters that have their values for this execution. Those of a view get theirs with each search. */
    private final Set<Parameter> known = Collections.newSetFromMap(new IdentityHashMap<>());

    KnownValues(SessionLocal session, RunningCommand running) {
        this.session = session;
        this.running = running;
        for (Parameter each : running.parameters()) {
            if (each != null && each.isValueSet()) {
                known.add(each);
            }
        }
    }

    /** Gives the copies of the parameters in another query their values. */
    void passTo(Query query, List<Parameter> originals) {
        ViewPlans.passParameters(originals, query, known::contains, known::add);
    }

    boolean areKnown(List<Parameter> parameters) {
        return known.containsAll(parameters);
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
