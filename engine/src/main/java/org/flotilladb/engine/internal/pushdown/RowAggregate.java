package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.List;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;

/** An aggregate function of a program. Each function also counts its values, so AVG is a SUM, and COUNT(*) counts a constant. */
record RowAggregate(Kind kind, RowExpression argument) {
    static final RowAggregate COUNT_ALL = new RowAggregate(Kind.COUNT, RowExpression.constant(ValueBoolean.TRUE));

    private static final List<Kind> KINDS = List.of(Kind.values());

    /** The position of a constant is its code in a program. */
    enum Kind {
        COUNT,
        /** Only for exact numbers: a sum of floating-point numbers depends on the order of its additions. */
        SUM,
        MIN,
        MAX
    }

    RowAggregate {
        boolean isValid = switch (kind) {
            case COUNT -> true;
            case SUM -> ProgramValues.isExactNumber(argument.type());
            case MIN, MAX -> ProgramValues.isComparable(argument.type());
        };
        require(isValid, "an aggregate of an unsupported type");
    }

    /** The value that a row contributes, or null if it is in {@code small}. */
    Value evaluate(RowColumns row, RowColumns.SmallDecimal small) {
        if (kind == Kind.SUM && argument.readsSmallDecimal(row, small)) {
            return null;
        }
        if (kind == Kind.COUNT) {
            return argument.isNull(row) ? ValueNull.INSTANCE : ValueBoolean.TRUE;
        }
        return argument.evaluate(row);
    }

    /** Whether the result depends on the order of the rows. Of equal values, MIN and MAX return the first. */
    boolean dependsOnOrder() {
        return (kind == Kind.MIN || kind == Kind.MAX) && !ProgramValues.hasOneForm(argument.type());
    }

    void encode(RowWriter out) {
        out.write(KINDS.indexOf(kind));
        argument.encode(out);
    }

    static RowAggregate decode(RowReader in) {
        int code = in.next();
        require(code < KINDS.size(), "an unknown aggregate");
        return new RowAggregate(KINDS.get(code), RowExpression.decode(in));
    }
}
