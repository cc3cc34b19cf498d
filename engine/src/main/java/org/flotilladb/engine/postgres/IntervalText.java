package org.flotilladb.engine.postgres;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Intervals as text, in the style {@code postgres}. Stateless. */
public final class IntervalText {
    private static final int MAX_CHARS = 200;
    private static final String NUMBER = "[+-]?(?:\\d+(?:\\.\\d+)?|\\.\\d+)";

    /** A time, or a number with its unit. A number without one is days before a time, and seconds at the end. */
    private static final Pattern PART =
            Pattern.compile("\\G\\s*(?:([+-]?)(\\d+):([0-5]?\\d)(?::([0-5]?\\d(?:\\.\\d+)?))?(?=\\s|$)|(" + NUMBER
                    + ")(?:\\s*([a-z]+),?|(?=\\s+[+-]?\\d+:|$)))");

    private static final Pattern ISO = Pattern.compile(
            "P(?:(#)Y)?(?:(#)M)?(?:(#)W)?(?:(#)D)?(?:T(?:(#)H)?(?:(#)M)?(?:(#)S)?)?".replace("#", NUMBER));

    private static final List<String> ISO_UNITS = List.of("year", "month", "week", "day", "hour", "minute", "second");

    private IntervalText() {}

    static String format(PgInterval value) {
        StringJoiner text = new StringJoiner(" ");
        boolean followsNegative = false;
        int[] counts = {value.months() / 12, value.months() % 12, value.days()};
        for (int i = 0; i < counts.length; i++) {
            if (counts[i] != 0) {
                text.add((followsNegative && counts[i] > 0 ? "+" : "") + counts[i] + " "
                        + List.of("year", "mon", "day").get(i) + (counts[i] == 1 ? "" : "s"));
                followsNegative = counts[i] < 0;
            }
        }
        if (value.micros() != 0 || text.length() == 0) {
            Duration time = Duration.of(value.micros(), ChronoUnit.MICROS).abs();
            text.add((value.micros() < 0 ? "-" : followsNegative ? "+" : "")
                    + TimeText.padded(time.toHours(), 2)
                    + DateTimeFormatter.ISO_LOCAL_TIME
                            .format(LocalTime.MIDNIGHT.plus(time))
                            .substring(2));
        }
        return text.toString();
    }

    static PgInterval parse(String text) throws SQLException {
        ScalarText.require(text.length() <= MAX_CHARS && text.chars().anyMatch(Character::isDigit));
        BigDecimal sum = BigDecimal.ZERO;
        Matcher iso = ISO.matcher(text);
        if (iso.matches()) {
            for (int i = 0; i < ISO_UNITS.size(); i++) {
                sum = sum.add(of(Objects.requireNonNullElse(iso.group(i + 1), "0"), ISO_UNITS.get(i)));
            }
            return PgInterval.unpacked(sum);
        }
        String lower = text.toLowerCase(Locale.ROOT);
        String parts = lower.replaceAll("^@| ago$", "");
        int end = 0;
        for (Matcher part = PART.matcher(parts); part.find(); end = part.end()) {
            if (part.group(5) == null) {
                BigDecimal time = of(part.group(2), "hour")
                        .add(of(part.group(3), "minute"))
                        .add(of(Objects.requireNonNullElse(part.group(4), "0"), "second"));
                sum = "-".equals(part.group(1)) ? sum.subtract(time) : sum.add(time);
            } else {
                String implied = part.end() == parts.length() ? "second" : "day";
                sum = sum.add(of(part.group(5), part.group(6) == null ? implied : TimeFields.unit(part.group(6))));
            }
        }
        ScalarText.require(end == parts.length());
        return PgInterval.unpacked(lower.endsWith(" ago") ? sum.negate() : sum);
    }

    /** Returns a packed interval. */
    private static BigDecimal of(String number, String unit) {
        BigDecimal count = new BigDecimal(number);
        PgInterval part = switch (unit) {
            case "millennium" -> years(count.movePointRight(3));
            case "century" -> years(count.movePointRight(2));
            case "decade" -> years(count.movePointRight(1));
            case "year" -> years(count);
            case "month" -> days(count.toBigInteger().intValueExact(), times(count.remainder(BigDecimal.ONE), 30));
            case "week" -> days(0, times(count, 7));
            case "day" -> days(0, count);
            default -> new PgInterval(0, 0, rounded(times(count, TimeFields.micros(unit))));
        };
        return part.packed();
    }

    private static PgInterval years(BigDecimal count) {
        return new PgInterval(
                times(count, 12).setScale(0, RoundingMode.HALF_EVEN).intValueExact(), 0, 0);
    }

    private static PgInterval days(int months, BigDecimal count) {
        return new PgInterval(
                months,
                count.toBigInteger().intValueExact(),
                rounded(times(count.remainder(BigDecimal.ONE), PgInterval.DAY)));
    }

    private static BigDecimal times(BigDecimal count, long factor) {
        return count.multiply(BigDecimal.valueOf(factor));
    }

    private static long rounded(BigDecimal micros) {
        return micros.setScale(0, RoundingMode.HALF_DOWN).longValueExact();
    }
}
