package org.flotilladb.postgres.value;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.LocalTime;
import java.time.Period;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Intervals as text. One of H2 is either a Period of months or a Duration, whereas one of PostgreSQL can have both. */
final class IntervalText {
    private static final int MAX_CHARS = 200;
    private static final long DAY_SECONDS = 86_400;
    private static final Pattern PART = Pattern.compile(
            "\\G\\s*(?:([+-]?)(\\d+):([0-5]?\\d)(?::([0-5]?\\d(?:\\.\\d+)?))?|([+-]?\\d+(?:\\.\\d+)?)\\s*([a-z]+?)s?\\b),?");

    private IntervalText() {}

    static String format(Object value) {
        if (value instanceof Period period) {
            long months = period.toTotalMonths();
            return months == 0 ? "00:00:00" : (units(months / 12, "year") + units(months % 12, "mon")).strip();
        }
        Duration duration = (Duration) value;
        long days = days(duration);
        Duration rest = duration.minusDays(days);
        String time = (rest.isNegative() ? "-" : "")
                + DateTimeFormatter.ISO_LOCAL_TIME.format(LocalTime.MIDNIGHT.plus(rest.abs()));
        return (units(days, "day") + (days != 0 && rest.isZero() ? "" : time)).strip();
    }

    /** Rounds towards zero, so that the rest has the same sign. */
    static long days(Duration duration) {
        return duration.isNegative() ? -duration.negated().toDays() : duration.toDays();
    }

    private static String units(long count, String unit) {
        return count == 0 ? "" : count + " " + unit + (count == 1 ? " " : "s ");
    }

    static Object parse(String text) throws PgException {
        TextFormat.require(!text.isEmpty() && text.length() <= MAX_CHARS);
        if (text.startsWith("P")) {
            int timeAt = text.contains("T") ? text.indexOf('T') : text.length();
            Period period = timeAt == 1 ? Period.ZERO : Period.parse(text.substring(0, timeAt));
            Duration time = timeAt == text.length() ? Duration.ZERO : Duration.parse("P" + text.substring(timeAt));
            return of(period.toTotalMonths(), time.plusDays(period.getDays()));
        }
        BigDecimal months = BigDecimal.ZERO;
        BigDecimal seconds = BigDecimal.ZERO;
        int end = 0;
        for (Matcher part = PART.matcher(text.toLowerCase(Locale.ROOT)); part.find(); end = part.end()) {
            String unit = part.group(6);
            if (unit == null) {
                BigDecimal time =
                        times(part.group(2), 3600).add(times(part.group(3), 60)).add(times(part.group(4), 1));
                seconds = "-".equals(part.group(1)) ? seconds.subtract(time) : seconds.add(time);
            } else if (unit.equals("year") || unit.equals("mon") || unit.equals("month")) {
                months = months.add(times(part.group(5), unit.equals("year") ? 12 : 1));
            } else {
                seconds = seconds.add(new BigDecimal(part.group(5)).multiply(secondsOf(unit)));
            }
        }
        TextFormat.require(end == text.length());
        BigDecimal[] whole = seconds.divideAndRemainder(BigDecimal.ONE);
        return of(
                months.longValueExact(),
                Duration.ofSeconds(
                        whole[0].longValueExact(), whole[1].movePointRight(9).longValueExact()));
    }

    private static BigDecimal times(@Nullable String number, long factor) {
        return number == null ? BigDecimal.ZERO : new BigDecimal(number).multiply(BigDecimal.valueOf(factor));
    }

    private static BigDecimal secondsOf(String unit) {
        return switch (unit) {
            case "week" -> BigDecimal.valueOf(7 * DAY_SECONDS);
            case "day" -> BigDecimal.valueOf(DAY_SECONDS);
            case "hour" -> BigDecimal.valueOf(3600);
            case "min", "minute" -> BigDecimal.valueOf(60);
            case "sec", "second" -> BigDecimal.ONE;
            case "millisecond" -> BigDecimal.valueOf(1, 3);
            case "microsecond" -> BigDecimal.valueOf(1, 6);
            default -> throw new IllegalArgumentException(unit);
        };
    }

    static Object of(long months, Duration time) throws PgException {
        if (months != 0 && !time.isZero()) {
            throw PgException.unsupported("an interval with both months and days or times", "use two parameters");
        }
        return months == 0 ? time : Period.ofMonths(Math.toIntExact(months)).normalized();
    }
}
