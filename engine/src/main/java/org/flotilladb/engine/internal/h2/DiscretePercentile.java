package org.flotilladb.engine.internal.h2;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.h2.command.query.QueryOrderBy;
import org.h2.engine.SessionLocal;
import org.h2.expression.aggregate.Aggregate;
import org.h2.expression.aggregate.AggregateType;
import org.h2.result.SortOrder;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/** PERCENTILE_DISC is the first value whose share of the rows reaches the fraction. H2 takes the one nearest to PERCENTILE_CONT. */
final class DiscretePercentile extends ReplacedExpression {
    private final Aggregate aggregate;

    DiscretePercentile(Aggregate aggregate) {
        super(aggregate);
        this.aggregate = aggregate;
    }

    static boolean replaces(Object part) {
        return part instanceof Aggregate found
                && found.getAggregateType() == AggregateType.PERCENTILE_DISC
                && found.getOverCondition() == null;
    }

    @Override
    public Value getValue(SessionLocal session) {
        // H2 checks the fraction, and knows the cases without a value.
        if (aggregate.getValue(session) == ValueNull.INSTANCE) {
            return ValueNull.INSTANCE;
        }
        Object group =
                H2Expressions.queryOf(aggregate).getGroupDataIfCurrent(false).getCurrentGroupExprData(aggregate);
        Value[] values = ((Collection<?>) H2Fields.COLLECTED_VALUES.get(group)).toArray(new Value[0]);
        Arrays.sort(values, session);
        BigDecimal fraction = ((Value) H2Fields.COLLECTED_ARGUMENT.get(group)).getBigDecimal();
        int count = fraction.multiply(BigDecimal.valueOf(values.length))
                .setScale(0, RoundingMode.CEILING)
                .intValue();
        QueryOrderBy order = (QueryOrderBy) ((List<?>) H2Fields.AGGREGATE_ORDER.get(aggregate)).getFirst();
        int index = Math.max(0, count - 1);
        return values[(order.sortType & SortOrder.DESCENDING) == 0 ? index : values.length - 1 - index];
    }
}
