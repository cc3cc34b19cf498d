package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.sql.Statement;
import java.util.List;
import org.h2.command.CommandContainer;
import org.h2.command.CommandInterface;
import org.h2.command.Prepared;
import org.h2.engine.SessionLocal;
import org.h2.expression.Parameter;
import org.h2.jdbc.JdbcPreparedStatement;
import org.h2.value.Value;

/**
 * Plans a prepared statement again, after new statistics or a DDL statement. H2 would do so with the types of the parameters' present
 * values, which can change the type and the value of the result. Stateless.
 */
public final class PreparedPlans {
    /** Makes a plan look newer than the catalog. Statistics can change until H2 checks the plan itself. */
    private static final long KEPT = 1L << 62;

    private static final VarHandle COMMAND = H2Fields.COMMAND.handle(JdbcPreparedStatement.class);
    private static final VarHandle PLANNED_AT = H2Fields.PLANNED_AT.handle(Prepared.class);
    private static final VarHandle PLANS_ALWAYS = H2Fields.PLANS_ALWAYS.handle(Prepared.class);

    private PreparedPlans() {}

    /** Called directly before each execution. */
    public static void refresh(SessionLocal session, Statement h2, ConstantMatches matches) {
        CommandInterface statements =
                h2 instanceof JdbcPreparedStatement prepared ? (CommandInterface) COMMAND.get(prepared) : null;
        if (statements != null && matches != ConstantMatches.NONE) {
            matches.rehearse(session, statements.getParameters());
        }
        if (!(statements instanceof CommandContainer command)) {
            return;
        }
        Prepared plan = CommandTree.first(command);
        if (command.getParameters().isEmpty() || (boolean) PLANS_ALWAYS.get(plan)) {
            return;
        }
        release(plan);
        if (plan.needRecompile()) {
            planWithoutValues(command, plan.getParameters());
            plan = CommandTree.first(command);
        }
        PLANNED_AT.set(plan, (long) PLANNED_AT.get(plan) + KEPT);
    }

    private static void planWithoutValues(CommandContainer command, List<Parameter> parameters) {
        Value[] values = new Value[parameters.size()];
        for (int i = 0; i < values.length; i++) {
            Parameter parameter = parameters.get(i);
            values[i] = parameter.isValueSet() ? parameter.getParamValue() : null;
            parameter.setValue(null);
            parameter.setColumn(null);
        }
        try {
            H2Methods.RECOMPILE.call(command);
        } finally {
            for (int i = 0; i < values.length; i++) {
                parameters.get(i).setValue(values[i]);
            }
        }
    }

    /** Called when an execution has begun. H2's cache may later hand the command to a trigger, which does not refresh it. */
    static void release(Prepared plan) {
        long plannedAt = (long) PLANNED_AT.get(plan);
        if (plannedAt >= KEPT) {
            PLANNED_AT.set(plan, plannedAt - KEPT);
        }
    }
}
