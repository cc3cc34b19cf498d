package org.flotilladb.engine.internal.plan;

import java.util.List;
import org.flotilladb.engine.internal.h2.PlanState;
import org.flotilladb.engine.internal.h2.ReplacedExpression;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.condition.ConditionAndOr;
import org.h2.message.DbException;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;

/**
 * The conditions that a join checks as soon as it has read a table. One that fails with an error counts as true. Its error is raised only
 * if the row then passes all other tables, so another order of the join raises no error that H2's order would not. Used by the thread of the
 * session.
 */
final class EarlyCondition extends ReplacedExpression {
    private final Expression[] conditions;
    private boolean hasFailed;

    EarlyCondition(List<Expression> conditions) {
        super(Conjunct.joined(conditions, ConditionAndOr.AND));
        this.conditions = conditions.toArray(Expression[]::new);
    }

    /** Returns a condition without what an earlier plan has put around it. */
    static Expression written(Expression condition) {
        return condition instanceof EarlyCondition early
                ? early.original
                : condition instanceof Remaining remaining ? remaining.written() : condition;
    }

    /** A single condition may be a replaced one itself. */
    @Override
    public Expression getNonAliasExpression() {
        return original.getNonAliasExpression();
    }

    @Override
    public Value getValue(SessionLocal session) {
        hasFailed = false;
        for (Expression each : conditions) {
            try {
                if (!each.getBooleanValue(session)) {
                    return ValueBoolean.FALSE;
                }
            } catch (DbException e) {
                DataErrors.tolerate(e);
                PlanState.forget(each);
                hasFailed = true;
            }
        }
        return ValueBoolean.TRUE;
    }

    /** The WHERE of a join. H2 would evaluate all its conditions again for each row of the result. */
    static final class Remaining extends ReplacedExpression {
        private final EarlyCondition[] checked;
        private final Expression[] unchecked;

        Remaining(List<Expression> all, List<EarlyCondition> checked, List<Expression> unchecked) {
            super(Conjunct.joined(all, ConditionAndOr.AND));
            this.checked = checked.toArray(EarlyCondition[]::new);
            this.unchecked = unchecked.toArray(Expression[]::new);
        }

        private Expression written() {
            return original;
        }

        @Override
        public Value getValue(SessionLocal session) {
            for (EarlyCondition each : checked) {
                if (each.hasFailed) {
                    return original.getValue(session);
                }
            }
            for (Expression each : unchecked) {
                if (!each.getBooleanValue(session)) {
                    return ValueBoolean.FALSE;
                }
            }
            return ValueBoolean.TRUE;
        }
    }
}
