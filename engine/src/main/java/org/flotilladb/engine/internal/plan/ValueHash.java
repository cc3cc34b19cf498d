package org.flotilladb.engine.internal.plan;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Objects;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.codec.KeyCodec.Rounding;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.engine.SessionLocal;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.value.CompareMode;
import org.h2.value.DataType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueDecfloat;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/**
 * Gives values of two types the same hash code if H2 finds them equal. Different values may share a code, because H2 checks the condition for
 * each row that a hash table returns. Immutable.
 */
final class ValueHash {
    private enum Kind {
        /** Integers and decimals. */
        EXACT,
        /** H2 compares a REAL as a DOUBLE or by its shortest digits. In both cases equal values are the same float. */
        REAL,
        DOUBLE,
        TEXT,
        /** The bytes of an index, for the type to which H2 converts both values. */
        ENCODED
    }

    private final Kind kind;
    private final int leftType;
    private final int rightType;
    private final int commonType;
    private final @Nullable KeyCodec codec;

    private ValueHash(Kind kind, int leftType, int rightType, int commonType, @Nullable KeyCodec codec) {
        this.kind = kind;
        this.leftType = leftType;
        this.rightType = rightType;
        this.commonType = commonType;
        this.codec = codec;
    }

    /** Returns null for types whose equality depends on more than the values, or that are large. */
    static @Nullable ValueHash of(TypeInfo left, TypeInfo right, CompareMode mode) {
        // H2 does not know the type of some columns of UNNEST. Their values probably have that of the other side.
        int leftType = (left.getValueType() > Value.NULL ? left : right).getValueType();
        int rightType = (right.getValueType() > Value.NULL ? right : left).getValueType();
        if (!isSupported(leftType) || !isSupported(rightType)) {
            return null;
        }
        int common = Value.getHigherOrder(leftType, rightType);
        if (DataType.isNumericType(common)) {
            Kind kind = leftType == Value.REAL || rightType == Value.REAL
                    ? Kind.REAL
                    : leftType == Value.DOUBLE || rightType == Value.DOUBLE ? Kind.DOUBLE : Kind.EXACT;
            return new ValueHash(kind, leftType, rightType, common, null);
        }
        if (DataType.isCharacterStringType(common) && (leftType == Value.CHAR || rightType == Value.CHAR)) {
            common = Value.CHAR;
        }
        if ((common == Value.VARCHAR || common == Value.CHAR) && mode.getName().equals(CompareMode.OFF)) {
            return new ValueHash(Kind.TEXT, leftType, rightType, common, null);
        }
        IndexColumn column = new IndexColumn(new Column("", TypeInfo.getTypeInfo(common)));
        return new ValueHash(Kind.ENCODED, leftType, rightType, common, new KeyCodec(new IndexColumn[] {column}, mode));
    }

    private static boolean isSupported(int type) {
        return type > Value.NULL
                && !DataType.isLargeObject(type)
                && (type <= Value.INTERVAL_MINUTE_TO_SECOND || type == Value.UUID);
    }

    /** A parameter may have a value of another type than the last one. */
    boolean accepts(Value value, boolean isLeft) {
        int expected = isLeft ? leftType : rightType;
        int type = value.getValueType();
        return type == expected || type == Value.NULL || (KeyCodec.isWhole(type) && KeyCodec.isWhole(expected));
    }

    /** @throws DbException if the value cannot be converted */
    int of(Value value, SessionLocal session) {
        if (value == ValueNull.INSTANCE) {
            return 0;
        }
        return switch (kind) {
            case EXACT -> KeyCodec.isWhole(value.getValueType()) ? ofLong(value.getLong()) : ofDecimal(value);
            case REAL -> Float.hashCode(asNumber(value).getFloat() + 0f);
            case DOUBLE -> ofLong(Double.doubleToLongBits(asNumber(value).getDouble() + 0d));
            case TEXT -> value.getString().stripTrailing().hashCode();
            case ENCODED -> {
                KeyBytes key = new KeyBytes();
                Objects.requireNonNull(codec)
                        .add(key, 0, value.convertTo(commonType, session), session, Rounding.EXACT);
                yield Arrays.hashCode(key.toBytes());
            }
        };
    }

    /** H2 compares other values with numbers as DECFLOAT. */
    private static Value asNumber(Value value) {
        return DataType.isNumericType(value.getValueType()) ? value : value.convertTo(TypeInfo.TYPE_DECFLOAT);
    }

    private static int ofDecimal(Value value) {
        Value number = asNumber(value);
        if (number instanceof ValueDecfloat decfloat && !decfloat.isFinite()) {
            return 0;
        }
        BigDecimal plain = number.getBigDecimal().stripTrailingZeros();
        boolean mayBeLong = plain.scale() <= 0 && plain.precision() - plain.scale() <= 19;
        return mayBeLong ? ofLong(plain.longValue()) : plain.hashCode();
    }

    /** {@link Long#hashCode} would give all numbers with equal halves one code. */
    private static int ofLong(long number) {
        return (int) (number * 0x9E3779B97F4A7C15L >>> Integer.SIZE);
    }
}
