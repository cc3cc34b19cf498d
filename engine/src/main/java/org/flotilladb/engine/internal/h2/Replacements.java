package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintCheck;
import org.h2.constraint.ConstraintDomain;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.aggregate.Aggregate;
import org.h2.schema.Domain;
import org.h2.table.Column;
import org.h2.table.Table;

/** Puts the engine's expressions in the place of those of H2, in plans and in the expressions that the catalog stores. Stateless. */
public final class Replacements {
    private Replacements() {}

    static boolean applyTo(Object part) {
        return CancellableMatch.replaces(part)
                || QuantifiedComparison.replaces(part)
                || DiscretePercentile.replaces(part);
    }

    private static Expression of(Expression part) {
        if (DiscretePercentile.replaces(part)) {
            return new DiscretePercentile((Aggregate) part);
        }
        return QuantifiedComparison.replaces(part) ? new QuantifiedComparison(part) : CancellableMatch.of(part);
    }

    /** Replaces the expressions within a planned statement or expression. A second call changes nothing. */
    static void install(Object root) {
        CommandTree.replace(
                root,
                owner -> !(owner instanceof CancellableMatch
                        || owner instanceof QuantifiedComparison
                        || owner instanceof DiscretePercentile),
                Replacements::of);
    }

    /** Corrects the checks, defaults and generated columns of a table and its domains. Each writer calls it before it uses them. */
    public static void installIn(SessionLocal session, Table table) {
        List<Constraint> constraints = new ArrayList<>();
        table.getConstraints().forEach(constraints::add);
        installInChecks(session, constraints);
        for (Column column : table.getColumns()) {
            installInDefaults(session, column);
            installIn(session, column.getDomain());
        }
    }

    /** @param first may be null */
    static void installIn(SessionLocal session, Domain first) {
        for (Domain domain = first; domain != null; domain = domain.getDomain()) {
            installInDefaults(session, domain);
            if (domain.getConstraints() != null) {
                installInChecks(session, domain.getConstraints());
            }
        }
    }

    private static void installInChecks(SessionLocal session, List<? extends Constraint> constraints) {
        for (Constraint constraint : constraints) {
            if (constraint instanceof ConstraintCheck || constraint instanceof ConstraintDomain) {
                installIn(session, constraint, H2Fields.CHECKED_EXPRESSION);
            }
        }
    }

    private static void installInDefaults(SessionLocal session, Object columnOrDomain) {
        installIn(session, columnOrDomain, H2Fields.DEFAULT_EXPRESSION);
        installIn(session, columnOrDomain, H2Fields.ON_UPDATE_EXPRESSION);
    }

    /** The expression belongs to all sessions, and a second writer must not run it while it is half corrected. */
    private static void installIn(SessionLocal session, Object owner, H2Fields field) {
        synchronized (owner) {
            if (field.get(owner) instanceof Expression stored && !stored.isConstant()) {
                PlanCorrections.applyToAll(session, stored);
                field.set(owner, of(stored));
            }
        }
    }
}
