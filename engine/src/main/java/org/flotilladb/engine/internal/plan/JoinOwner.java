package org.flotilladb.engine.internal.plan;

import java.util.List;
import org.flotilladb.engine.internal.h2.H2Joins;
import org.h2.command.query.Select;
import org.h2.expression.Expression;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/** What reads the rows of a join: a query, an outer join that has it in parentheses, or without both an UPDATE or DELETE. */
record JoinOwner(@Nullable Select select, @Nullable TableFilter parentheses) {
    void setJoin(List<TableFilter> order, @Nullable Expression condition) {
        H2Joins.link(order);
        if (select != null) {
            H2Joins.setJoin(select, order.get(0), condition);
        } else if (parentheses != null) {
            parentheses.setNestedJoin(order.get(0));
            parentheses.removeJoinCondition();
            if (condition != null) {
                parentheses.addFilterCondition(condition, true);
            }
        }
    }
}
