package org.flotilladb.engine.internal.h2;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.flotilladb.engine.SqlToken;
import org.h2.command.CommandContainer;
import org.h2.command.Parser;
import org.h2.command.Prepared;
import org.h2.command.ddl.DefineCommand;
import org.h2.engine.SessionLocal;
import org.h2.expression.Parameter;
import org.h2.util.HasSQL;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/**
 * Lets each parameter keep its value. H2 plans {@code cents * ?} as a product of integers, and would round 1.5 to 2. An execution with such a
 * value gets the plan of {@code cents * CAST(? AS NUMERIC(2, 1))} instead. The cast is in the text, because H2 parses each inner query again
 * from its text.
 *
 * <p>This object is the list of the parameters of H2's plan, so it ends with that plan and needs no lookup. Used by the thread of the session.
 */
@SuppressWarnings("serial")
final class TypedPlans extends ArrayList<Parameter> {
    private static final int MAX_PLANS = 8;

    private final Prepared untyped;
    private final List<ParameterUse> uses;
    private final ArrayDeque<Typed> plans = new ArrayDeque<>(0);

    /** @param types by the index of the parameter; null for one without a cast */
    @SuppressWarnings("ArrayRecordComponent")
    private record Typed(TypeInfo[] types, Prepared plan) {}

    private TypedPlans(Prepared untyped) {
        super(untyped.getParameters());
        this.untyped = untyped;
        this.uses = new ArrayList<>(ParameterUse.of(untyped));
    }

    /** Returns the plan for the present values of the parameters, which is usually the given one. */
    static Prepared forValues(SessionLocal session, CommandContainer command, Prepared plan) {
        List<Parameter> parameters = plan.getParameters();
        if (parameters == null || parameters.isEmpty() || plan instanceof DefineCommand) {
            return plan;
        }
        // H2 passes the list on when it plans a statement again.
        TypedPlans known = parameters instanceof TypedPlans own && own.untyped.equals(plan) ? own : null;
        if (known == null) {
            known = new TypedPlans(plan);
            plan.setParameterList(known);
        }
        TypeInfo[] types = known.neededTypes();
        return types == null ? plan : known.planWith(session, command, types);
    }

    /** Null if no parameter needs one. */
    private TypeInfo[] neededTypes() {
        TypeInfo[] types = null;
        for (int i = 0; i < uses.size(); i++) {
            ParameterUse use = uses.get(i);
            TypeInfo needed = use.neededType(get(use.index()).getParamValue());
            if (needed != null) {
                types = types == null ? new TypeInfo[size()] : types;
                types[use.index()] = needed;
            }
        }
        return types;
    }

    private Prepared planWith(SessionLocal session, CommandContainer command, TypeInfo[] types) {
        for (Typed each : plans) {
            if (fits(each.types, types)) {
                return each.plan;
            }
        }
        Prepared plan = parse(session, withCasts(types));
        // A cast changes the types around other parameters, as in "? * q.n" where n is a parameter of VALUES.
        ParameterUse.of(plan).stream().filter(use -> !uses.contains(use)).forEach(uses::add);
        TypeInfo[] further = neededTypes();
        if (!Arrays.equals(further, types)) {
            return planWith(session, command, further);
        }
        plan.setCommand(command);
        if (plans.size() == MAX_PLANS) {
            plans.removeLast();
        }
        plans.addFirst(new Typed(types, plan));
        return plan;
    }

    /** NULL has the same value with each type. */
    private boolean fits(TypeInfo[] planned, TypeInfo[] needed) {
        for (int i = 0; i < planned.length; i++) {
            if (!Objects.equals(planned[i], needed[i]) && get(i).getParamValue() != ValueNull.INSTANCE) {
                return false;
            }
        }
        return true;
    }

    private String withCasts(TypeInfo[] types) {
        String sql = untyped.getSQL();
        StringBuilder text = new StringBuilder();
        int copied = 0;
        List<SqlToken> marks = SqlToken.code(sql).stream()
                .filter(token -> token.kind() == SqlToken.Kind.PARAMETER)
                .toList();
        // The text of {? = CALL ...} lacks its first parameter.
        int next = size() - marks.size();
        for (SqlToken mark : marks) {
            int index = mark.text().length() == 1
                    ? next++
                    : Integer.parseInt(mark.text().substring(1)) - 1;
            String numbered = "?" + (index + 1);
            text.append(sql, copied, mark.start())
                    .append(
                            types[index] == null
                                    ? numbered
                                    : " CAST(" + numbered + " AS " + types[index].getSQL(HasSQL.DEFAULT_SQL_FLAGS)
                                            + ")")
                    .append(' ');
            copied = mark.end();
        }
        return text.append(sql, copied, sql.length()).toString();
    }

    /** A plan that is kept must not depend on the values. One that H2 makes for each execution needs them, such as for LIKE. */
    private Prepared parse(SessionLocal session, String sql) {
        List<Value> values = stream()
                .map(each -> each.isValueSet() ? each.getParamValue() : null)
                .toList();
        if (!H2Fields.PLANS_ALWAYS.isSet(untyped)) {
            forEach(each -> each.setValue(null));
        }
        try {
            Parser parser = new Parser(session);
            parser.setSuppliedParameters(new ArrayList<>(this));
            return parser.prepare(sql);
        } finally {
            // H2 ends this cache when it has parsed a command.
            H2Fields.PLANS_OF_DERIVED_TABLES.set(session, null);
            for (int i = 0; i < values.size(); i++) {
                get(i).setValue(values.get(i));
            }
        }
    }
}
