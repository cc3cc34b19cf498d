package org.flotilladb.engine.internal.h2;

import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.BinaryOperation;
import org.h2.expression.Expression;
import org.h2.expression.Parameter;
import org.h2.expression.function.CastSpecification;
import org.h2.value.DataType;
import org.h2.value.Value;

/**
 * The OFFSET and FETCH of a query, with the present parameters.
 *
 * @param fetch {@link #ALL} without a limit
 */
public record QueryLimits(long offset, long fetch) {
    /** Small enough that a sum of two limits does not overflow. */
    public static final long ALL = Long.MAX_VALUE / 2;

    /** Returns null if the limits depend on more than parameters, are in percent, or invalid. H2 then decides. */
    public static QueryLimits of(Query query, SessionLocal session) {
        long offset = query.getOffset() == null ? 0 : count(query.getOffset(), session);
        long fetch = query.getFetch() == null ? ALL : count(query.getFetch(), session);
        return offset < 0 || fetch < 0 || query.isFetchPercent() ? null : new QueryLimits(offset, fetch);
    }

    private static long count(Expression limit, SessionLocal session) {
        Value value = isPlain(limit) ? limit.getValue(session) : null;
        boolean isWhole =
                value != null && DataType.isNumericType(value.getValueType()) && value.getValueType() <= Value.BIGINT;
        return isWhole ? Math.min(value.getLong(), ALL) : -1;
    }

    /** The planner gives a view the sum of an offset and a limit. */
    private static boolean isPlain(Expression limit) {
        return limit.isConstant()
                || limit instanceof Parameter
                || ((limit instanceof BinaryOperation || limit instanceof CastSpecification)
                        && H2Expressions.operands(limit).stream().allMatch(QueryLimits::isPlain));
    }

    /** The number of rows up to the last one that the query returns. */
    public long end() {
        return offset + fetch;
    }
}
