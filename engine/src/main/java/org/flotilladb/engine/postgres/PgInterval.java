package org.flotilladb.engine.postgres;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.YearMonth;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.function.DoubleUnaryOperator;
import org.h2.api.IntervalQualifier;
import org.h2.util.IntervalUtils;
import org.h2.util.JSR310Utils;
import org.h2.value.ValueInterval;

/**
 * An interval of PostgreSQL. A month, a day and an hour do not convert into each other, and H2 has no such type. So a statement
 * carries it as one {@linkplain #packed number}.
 */
public record PgInterval(int months, int days, long micros) {
    static final long SECOND = 1_000_000;
    static final long DAY = 86_400 * SECOND;

    private static final int FIELD_DIGITS = 12;

    /**
     * The whole part is the length in microseconds, by which PostgreSQL compares. The fraction has the months and the days. The packing
     * is linear, so H2's own sum, difference and negation are those of the intervals.
     */
    public BigDecimal packed() {
        return BigDecimal.valueOf(30L * months + days)
                .multiply(BigDecimal.valueOf(DAY))
                .add(BigDecimal.valueOf(micros))
                .add(BigDecimal.valueOf(months, FIELD_DIGITS))
                .add(BigDecimal.valueOf(days, 2 * FIELD_DIGITS));
    }

    public static PgInterval unpacked(BigDecimal packed) {
        BigDecimal length = packed.setScale(0, RoundingMode.HALF_UP);
        BigDecimal fields = packed.subtract(length).movePointRight(FIELD_DIGITS);
        int months = fields.setScale(0, RoundingMode.HALF_UP).intValueExact();
        int days = fields.subtract(BigDecimal.valueOf(months))
                .movePointRight(FIELD_DIGITS)
                .intValueExact();
        BigDecimal ofDays = BigDecimal.valueOf(30L * months + days).multiply(BigDecimal.valueOf(DAY));
        return new PgInterval(months, days, length.subtract(ofDays).longValueExact());
    }

    /** Rounds to microseconds. */
    public static PgInterval of(ValueInterval stored) {
        BigInteger amount = IntervalUtils.intervalToAbsolute(stored);
        if (stored.getQualifier().isYearMonth()) {
            return new PgInterval(amount.intValueExact(), 0, 0);
        }
        BigDecimal micros = new BigDecimal(amount, 3).setScale(0, RoundingMode.HALF_UP);
        BigDecimal[] parts = micros.divideAndRemainder(BigDecimal.valueOf(DAY));
        return stored.getQualifier().hasDays()
                ? new PgInterval(0, parts[0].intValueExact(), parts[1].longValueExact())
                : new PgInterval(0, 0, micros.longValueExact());
    }

    /** The interval of H2 with the same length. */
    public ValueInterval stored() throws SQLException {
        if (months != 0 && (days != 0 || micros != 0)) {
            throw PgFunctions.unsupported("To store an interval with both months and days or times", "use two columns");
        }
        return months != 0
                ? IntervalUtils.intervalFromAbsolute(IntervalQualifier.YEAR_TO_MONTH, BigInteger.valueOf(months))
                : JSR310Utils.durationToValue(
                        Duration.of(micros, ChronoUnit.MICROS).plusDays(days));
    }

    /** Whole multiples of 24 hours become days. */
    static PgInterval between(Temporal start, Temporal end) {
        long micros = ChronoUnit.MICROS.between(start, end);
        return new PgInterval(0, Math.toIntExact(micros / DAY), micros % DAY);
    }

    /** The difference of each field. A missing month has the length of that in which the interval begins. */
    static PgInterval age(LocalDateTime start, LocalDateTime end) {
        long micros = ChronoUnit.MICROS.between(start.toLocalTime(), end.toLocalTime());
        int days = end.getDayOfMonth() - start.getDayOfMonth() - (micros < 0 ? 1 : 0);
        int months = Math.toIntExact(ChronoUnit.MONTHS.between(YearMonth.from(start), YearMonth.from(end)));
        return new PgInterval(
                months - (days < 0 ? 1 : 0),
                days + (days < 0 ? start.toLocalDate().lengthOfMonth() : 0),
                Math.floorMod(micros, DAY));
    }

    PgInterval negated() {
        return unpacked(packed().negate());
    }

    /** Multiplies or divides. The fraction of a month becomes days, and that of a day becomes time. */
    PgInterval scaled(DoubleUnaryOperator scaling) {
        double allMonths = scaling.applyAsDouble(months);
        double allDays = scaling.applyAsDouble(days);
        double daysOfMonths = sixDigits(allMonths % 1 * 30);
        double seconds = sixDigits((allDays % 1 + daysOfMonths - (long) daysOfMonths) * 86_400);
        double time = Math.rint(scaling.applyAsDouble((double) micros) + seconds % 86_400 * SECOND);
        if (!Double.isFinite(time)) {
            throw new ArithmeticException();
        }
        return new PgInterval(
                Math.toIntExact((long) allMonths),
                Math.toIntExact((long) allDays + (long) daysOfMonths + (long) (seconds / 86_400)),
                new BigDecimal(time).longValueExact());
    }

    private static double sixDigits(double value) {
        return Math.rint(value * SECOND) / SECOND;
    }
}
