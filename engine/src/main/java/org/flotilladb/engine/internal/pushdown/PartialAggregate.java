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
    private long wholeSum;
    /** The part of the sum that {@link #wholeSum} cannot hold, or null. */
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
        if (value.getValueType() != Value.NUMERIC) {
            long number = value.getLong();
            long sum = wholeSum + number;
            boolean overflows = ((wholeSum ^ sum) & (number ^ sum)) < 0;
            if (!overflows) {
                wholeSum = sum;
                return;
            }
        }
        decimalSum = decimalSum == null ? value.getBigDecimal() : decimalSum.add(value.getBigDecimal());
    }

    /** Appends the number of values, and their sum, minimum or maximum. */
    void encode(RowWriter out) {
        out.number(count);
        RowCodec.write(out, kind == RowAggregate.Kind.SUM ? sum() : extreme);
    }

    private Value sum() {
        return decimalSum == null
                ? ValueBigint.get(wholeSum)
                : ValueNumeric.get(decimalSum.add(BigDecimal.valueOf(wholeSum)));
    }
}
