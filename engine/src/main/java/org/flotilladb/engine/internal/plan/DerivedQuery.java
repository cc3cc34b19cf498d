package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.h2.PlanState;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.Parameter;
import org.h2.result.ResultInterface;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/**
 * A query that the planner has written from a subquery of the statement. It shares no part with the statement, and keeps no result.
 * Used by the thread of the session.
 */
final class DerivedQuery {
    final Estimate estimate;
    private final Query query;
    private final ArrayList<Parameter> originals;
    private final PartFacts source;

    private DerivedQuery(Planner planner, Query query, ArrayList<Parameter> originals, PartFacts source) {
        this.query = query;
        this.originals = originals;
        this.source = source;
        this.estimate = planner.planLate(query, originals);
    }

    /** The number of the first parameter that a text may add to those of its subquery. */
    static int firstOwnParameter(Query subquery) {
        return Parameter.getMaxIndex(subquery.getParameters()) + 1;
    }

    /**
     * Returns null if the text may not mean the same outside the subquery, or at another time of the statement.
     *
     * @param beside values outside the subquery, whose parameters the text may name
     */
    static @Nullable DerivedQuery of(Planner planner, Query subquery, List<Expression> beside, String sql) {
        PartFacts facts = new PartFacts(planner.running, subquery);
        if (facts.isVolatile || facts.callsJava || facts.namesWithQuery || planner.running.runsCode()) {
            return null;
        }
        Query query = ViewPlans.ownQuery(planner.session, sql);
        ArrayList<Parameter> originals = new ArrayList<>(subquery.getParameters());
        beside.stream().filter(Parameter.class::isInstance).forEach(each -> originals.add((Parameter) each));
        return new DerivedQuery(planner, query, originals, facts);
    }

    /**
     * Returns null if the statement may change what the subquery sees.
     *
     * @param own the values of the parameters that the text has added
     */
    @Nullable
    List<Value[]> rows(SessionLocal session, long maxRows, List<Value> own) {
        RunningCommand running = RunningCommand.of(session);
        if (running == null || running.runsCode() || !source.seesSameRows(running)) {
            return null;
        }
        ViewPlans.passParameters(originals, query, _ -> true, _ -> {});
        for (int i = 0; i < own.size(); i++) {
            query.getParameters().get(Parameter.getMaxIndex(originals) + i).setValue(own.get(i));
        }
        query.setSession(session);
        try (ResultInterface result = query.query(maxRows)) {
            List<Value[]> rows = new ArrayList<>();
            while (result.next()) {
                rows.add(result.currentRow());
            }
            return rows;
        } finally {
            PlanState.forget(query);
        }
    }
}
