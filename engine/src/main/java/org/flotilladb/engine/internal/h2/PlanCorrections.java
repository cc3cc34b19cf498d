package org.flotilladb.engine.internal.h2;

import java.util.Arrays;
import java.util.List;
import org.h2.command.dml.MergeUsing;
import org.h2.engine.SessionLocal;
import org.h2.index.RegularQueryExpressionIndex;
import org.h2.table.TableFilter;

/** Corrects the plans in which H2 checks a condition at a place where it changes the result. Stateless. */
final class PlanCorrections {
    private PlanCorrections() {}

    /** Whether {@link #apply} may have work with this part, once H2 has planned it. */
    static boolean mayApplyTo(Object part) {
        return part instanceof MergeUsing
                || (part instanceof TableFilter filter && !ViewPlans.admitsConditions(filter.getTable()));
    }

    /** Called before the part runs. A second call changes nothing. */
    static void apply(SessionLocal session, Object part) {
        if (part instanceof MergeUsing merge) {
            // H2 also filters the joined rows by each part of ON that has no column, so these rows would not be
            // inserted.
            H2Fields.FILTER_CONDITION.set(merge.getSourceTableFilter(), null);
            H2Fields.FILTER_CONDITION.set(merge.getTargetTableFilter(), null);
        } else if (part instanceof TableFilter filter
                && filter.getIndex() instanceof RegularQueryExpressionIndex plan
                && H2Fields.VIEW_MASKS.get(plan) instanceof int[] masks
                && Arrays.stream(masks).anyMatch(mask -> mask != 0)
                && !ViewPlans.admitsConditions(filter.getTable())) {
            // The outer query still checks each condition.
            H2Queries.indexConditions(filter).clear();
            filter.setIndex(ViewPlans.own(session, plan, List.of()), false);
        }
    }
}
