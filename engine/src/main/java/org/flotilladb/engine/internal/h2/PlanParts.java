package org.flotilladb.engine.internal.h2;

import java.util.List;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.table.TableFilter;

/** The tables and the subqueries of a planned statement, also those in its views. */
public record PlanParts(List<TableFilter> filters, List<Expression> subqueries) {
    /** A table whose engine can improve the plans that H2 has made. */
    public interface PlannedTable {
        /** Called before the first execution of a plan that has this table, and before some later ones. Must not throw. */
        void improvePlans(SessionLocal session, RunningCommand running, PlanParts parts);
    }
}
