package org.flotilladb.engine.postgres;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;

/** Arithmetic of {@code numeric} and {@code real} where H2 rounds in another way. Stateless. */
final class PgNumbers {
    private static final int QUOTIENT_DIGITS = 16;

    private PgNumbers() {}

    /** At least 16 significant digits. PostgreSQL estimates them from the leading groups of four digits. */
    static BigDecimal divide(BigDecimal dividend, BigDecimal divisor) {
        int weight = weight(dividend) - weight(divisor) - (leadingGroup(dividend) <= leadingGroup(divisor) ? 1 : 0);
        int scale = Math.max(QUOTIENT_DIGITS - 4 * weight, Math.max(dividend.scale(), divisor.scale()));
        return dividend.divide(nonZero(divisor), Math.min(scale, PgType.MAX_DIGITS), RoundingMode.HALF_UP);
    }

    static BigDecimal nonZero(BigDecimal divisor) {
        if (divisor.signum() == 0) {
            throw DbException.get(ErrorCode.DIVISION_BY_ZERO_1, "0");
        }
        return divisor;
    }

    private static int weight(BigDecimal value) {
        return value.signum() == 0 ? 0 : Math.floorDiv(value.precision() - value.scale() - 1, 4);
    }

    private static int leadingGroup(BigDecimal value) {
        return value.abs().movePointLeft(4 * weight(value)).intValue();
    }

    static BigDecimal rounded(BigDecimal value, int scale, RoundingMode mode) {
        return plain(value.setScale(Math.clamp(scale, -PgType.MAX_DIGITS, PgType.MAX_DIGITS), mode));
    }

    static BigDecimal plain(BigDecimal value) {
        return value.scale() < 0 ? value.setScale(0) : value;
    }

    /** Keeps the digits that each value of the type has. */
    static BigDecimal exact(double value, int digits) {
        if (!Double.isFinite(value)) {
            throw new ArithmeticException();
        }
        return plain(new BigDecimal(value, new MathContext(digits, RoundingMode.HALF_EVEN)).stripTrailingZeros());
    }

    static BigDecimal power(BigDecimal base, BigDecimal exponent) {
        boolean isSmallWhole = exponent.stripTrailingZeros().scale() <= 0
                && exponent.abs().doubleValue() * Math.max(base.precision(), base.scale()) <= PgType.MAX_DIGITS;
        if (!isSmallWhole) {
            return exact(Math.pow(base.doubleValue(), exponent.doubleValue()), 15);
        }
        BigDecimal product = base.pow(Math.abs(exponent.intValue()));
        return exponent.signum() < 0 ? divide(BigDecimal.ONE, product) : product;
    }

    /** H2 would make it infinite or zero. */
    static float real(Number value) {
        boolean isFinite = value instanceof BigDecimal || Double.isFinite(value.doubleValue());
        float result = value.floatValue();
        if ((isFinite && Float.isInfinite(result)) || (result == 0 && value.doubleValue() != 0)) {
            throw new ArithmeticException();
        }
        return result;
    }
}
