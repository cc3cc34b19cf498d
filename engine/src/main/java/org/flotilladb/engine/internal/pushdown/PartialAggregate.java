package org.flotilladb.engine.internal.pushdown;

import java.math.BigDecimal;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueNull;
import org.h2.value.ValueNumeric;

/** The state of one aggregate function for some rows of one group. Sums are exact and never overflow. Not thread-safe. */
final class PartialAggregate {
    private final RowAggregate.Kind kind;
    private long count;

    /** Without its decimal point. */
    private long smallSum;

    /** That of {@link #smallSum}; -1 while it has only integers, or nothing. */
    private int smallScale = -1;

    /** The part of the sum that {@link #smallSum} cannot hold, or null. */
    private BigDecimal decimalSum;

    private Value extreme = ValueNull.INSTANCE;

    PartialAggregate(RowAggregate.Kind kind) {
        this.kind = kind;
    }

    /** Returns by how many bytes the state has grown. */
    int add(Value value) {
        if (value == ValueNull.INSTANCE) {
            return 0;
        }
        count++;
        if (kind == RowAggregate.Kind.SUM) {
            addToSum(value);
        } else if (kind != RowAggregate.Kind.COUNT && (count == 1 || isMoreExtreme(value))) {
            int grownBytes = value.getMemory() - extreme.getMemory();
            extreme = value;
            return grownBytes;
        }
        return 0;
    }

    /** Adds values to a COUNT. */
    void addCount(int values) {
        count += values;
    }

    private boolean isMoreExtreme(Value value) {
        int order = ProgramValues.compare(value, extreme);
        return kind == RowAggregate.Kind.MIN ? order < 0 : order > 0;
    }

    private void addToSum(Value value) {
        if (value.getValueType() == Value.NUMERIC || smallScale >= 0 || !addsSmall(value.getLong())) {
            addLarge(value.getBigDecimal());
        }
    }

    /** Adds to a SUM. The values of a column usually have one scale. */
    void add(RowColumns.SmallDecimal value) {
        count++;
        smallScale = smallScale < 0 && smallSum == 0 ? value.scale : smallScale;
        if (value.scale != smallScale || !addsSmall(value.unscaled)) {
            addLarge(BigDecimal.valueOf(value.unscaled, value.scale));
        }
    }

    private boolean addsSmall(long number) {
        long sum = smallSum + number;
        boolean overflows = ((smallSum ^ sum) & (number ^ sum)) < 0;
        smallSum = overflows ? smallSum : sum;
        return !overflows;
    }

    private void addLarge(BigDecimal number) {
        decimalSum = decimalSum == null ? number : decimalSum.add(number);
    }

    /** Appends the number of values, and their sum, minimum or maximum. */
    void encode(RowWriter out) {
        out.number(count);
        RowCodec.write(out, kind == RowAggregate.Kind.SUM ? sum() : extreme);
    }

    private Value sum() {
        if (decimalSum == null && smallScale < 0) {
            return ValueBigint.get(smallSum);
        }
        BigDecimal small = BigDecimal.valueOf(smallSum, Math.max(0, smallScale));
        return ValueNumeric.get(decimalSum == null ? small : decimalSum.add(small));
    }
}
