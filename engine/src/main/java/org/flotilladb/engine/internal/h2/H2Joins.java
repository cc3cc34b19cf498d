package org.flotilladb.engine.internal.h2;

import java.util.List;
import org.h2.command.query.Select;
import org.h2.expression.Expression;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.table.TableFilter;

/** Changes the searches and the order of the tables in a query that H2 has planned. Stateless. */
public final class H2Joins {
    private H2Joins() {}

    /** Lets a table search an index with those of the conditions that H2 can use for it. */
    public static void setSearch(TableFilter filter, Index index, boolean reverse, List<IndexCondition> conditions) {
        filter.setIndex(index, reverse);
        H2Queries.indexConditions(filter).clear();
        H2Queries.indexConditions(filter).addAll(conditions);
        // prepare() would also optimize these again, now with the values of the parameters.
        List<H2Fields> hidden = List.of(H2Fields.NEXT_TABLE, H2Fields.FILTER_CONDITION, H2Fields.JOIN_CONDITION);
        Object[] values = hidden.stream().map(field -> field.get(filter)).toArray();
        hidden.forEach(field -> field.set(filter, null));
        filter.prepare();
        for (int i = 0; i < values.length; i++) {
            hidden.get(i).set(filter, values[i]);
        }
    }

    public static void link(List<TableFilter> order) {
        for (int i = 0; i < order.size(); i++) {
            H2Fields.NEXT_TABLE.set(order.get(i), i + 1 < order.size() ? order.get(i + 1) : null);
        }
    }

    /** The caller moves the condition of the join to WHERE. */
    public static void makeInner(TableFilter filter, boolean isWithinOuter) {
        H2Fields.IS_OUTER.set(filter, false);
        H2Fields.IS_WITHIN_OUTER.set(filter, isWithinOuter);
        filter.removeJoinCondition();
    }

    /** @param condition may be null */
    public static void setJoin(Select select, TableFilter first, Expression condition) {
        H2Fields.FIRST_TABLE.set(select, first);
        H2Fields.QUERY_CONDITION.set(select, condition);
    }

    public static void setSortedGroups(Select select, boolean areSorted) {
        H2Fields.SORTED_GROUPS.set(select, areSorted);
    }
}
