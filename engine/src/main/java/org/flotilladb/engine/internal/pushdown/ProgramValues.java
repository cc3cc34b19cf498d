package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.math.BigDecimal;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowReader;
import org.h2.value.CompareMode;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/** The values with which programs compute. H2's operations on them depend on no setting of a session. Stateless. */
final class ProgramValues {
    /** Longer numbers are left to H2, because the time of an operation grows faster than their length. */
    private static final int MAX_DIGITS = 200;

    private static final int MAX_DECIMAL_BYTES = 100;
    private static final CompareMode WITHOUT_COLLATION = CompareMode.getInstance(null, 0);

    private ProgramValues() {}

    /** Whether the type is INTEGER or smaller. H2 adds such values in a long or a double. */
    static boolean isSmallInteger(int type) {
        return type == Value.TINYINT || type == Value.SMALLINT || type == Value.INTEGER;
    }

    static boolean isExactNumber(int type) {
        return isSmallInteger(type) || type == Value.BIGINT || type == Value.NUMERIC;
    }

    static boolean isNumber(int type) {
        return isExactNumber(type) || type == Value.REAL || type == Value.DOUBLE || type == Value.DECFLOAT;
    }

    /** Whether programs can decode and compare values of the type. */
    static boolean isComparable(int type) {
        return switch (type) {
            case Value.NULL, Value.BOOLEAN, Value.VARCHAR, Value.DATE, Value.TIME, Value.TIMESTAMP, Value.UUID -> true;
            default -> isNumber(type);
        };
    }

    /** The filter of a claim can also compare moments. */
    static boolean isReadable(int type) {
        return isComparable(type) || type == Value.TIMESTAMP_TZ;
    }

    /** Whether equal values of the type are identical. The numbers 1.0 and 1.00 are not. */
    static boolean hasOneForm(int type) {
        return isComparable(type) && type != Value.NUMERIC;
    }

    /** NULL is below all other values. */
    static int compare(Value left, Value right) {
        return left.compareTo(right, null, WITHOUT_COLLATION);
    }

    /** Reads a value from bytes that may be invalid. */
    static Value read(RowReader in) {
        int type = in.peek();
        require(isReadable(type), "a value of an unsupported type");
        if (type != Value.NUMERIC && type != Value.DECFLOAT) {
            return readTrusted(in);
        }
        int start = in.position();
        RowCodec.skip(in);
        require(in.position() - start <= MAX_DECIMAL_BYTES, "a number with too many digits");
        in.moveTo(start);
        return limited(readTrusted(in));
    }

    static Value readTrusted(RowReader in) {
        return RowCodec.read(in, TypeInfo.TYPE_UNKNOWN, null, null);
    }

    static Value limited(Value value) {
        if (value.getValueType() == Value.NUMERIC) {
            BigDecimal number = value.getBigDecimal();
            require(number.scale() <= MAX_DIGITS && number.precision() <= MAX_DIGITS, "a number with too many digits");
        }
        return value;
    }
}
