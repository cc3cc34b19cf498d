package org.flotilladb.engine.postgres;

import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.time.temporal.IsoFields;
import java.time.temporal.Temporal;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code extract} and {@code date_trunc}. Weeks are those of ISO 8601, whatever the locale. Stateless. */
final class TimeFields {
    /** The first word of a line is the unit, and the others are further spellings. */
    private static final Map<String, String> UNITS = Stream.of(
                    "microsecond microseconds us usec usecs",
                    "millisecond milliseconds ms msec msecs",
                    "second seconds s sec secs",
                    "minute minutes m min mins",
                    "hour hours h hr hrs",
                    "day days d",
                    "week weeks w",
                    "month months mon mons",
                    "quarter qtr",
                    "year years y yr yrs",
                    "decade decades",
                    "century centuries",
                    "millennium millennia")
            .map(line -> List.of(line.split(" ")))
            .flatMap(words -> words.stream().map(word -> Map.entry(word, words.getFirst())))
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

    private TimeFields() {}

    static String unit(String written) {
        String lower = written.toLowerCase(Locale.ROOT);
        return UNITS.getOrDefault(lower, lower);
    }

    /** @throws IllegalArgumentException for a unit without a fixed length */
    static long micros(String unit) {
        return switch (unit) {
            case "microsecond" -> 1;
            case "millisecond" -> 1000;
            case "second" -> PgInterval.SECOND;
            case "minute" -> 60 * PgInterval.SECOND;
            case "hour" -> 3600 * PgInterval.SECOND;
            default -> throw new IllegalArgumentException("the unit \"" + unit + "\" is not supported here");
        };
    }

    /** @param value a date, a time, or a timestamp in the zone that counts */
    static BigDecimal extract(String unit, Temporal value) {
        if (value instanceof LocalTime time) {
            long micros = time.getLong(ChronoField.MICRO_OF_DAY);
            return unit.equals("epoch") ? BigDecimal.valueOf(micros, 6) : ofTime(unit, micros);
        } else if (value instanceof LocalDate date) {
            return unit.equals("epoch") ? BigDecimal.valueOf(date.toEpochDay() * 86_400) : ofDate(unit, date);
        }
        OffsetDateTime moment =
                value instanceof OffsetDateTime given ? given : ((LocalDateTime) value).atOffset(ZoneOffset.UTC);
        int offset = moment.getOffset().getTotalSeconds();
        return switch (unit) {
            case "epoch" ->
                BigDecimal.valueOf(moment.toEpochSecond()).add(BigDecimal.valueOf(moment.getNano() / 1000, 6));
            case "timezone" -> BigDecimal.valueOf(offset);
            case "timezone_hour" -> BigDecimal.valueOf(offset / 3600);
            case "timezone_minute" -> BigDecimal.valueOf(offset / 60 % 60);
            case "hour", "minute", "second", "millisecond", "microsecond" -> extract(unit, moment.toLocalTime());
            default -> ofDate(unit, moment.toLocalDate());
        };
    }

    static BigDecimal extract(String unit, PgInterval value) {
        return switch (unit) {
            case "epoch" ->
                BigDecimal.valueOf(
                                value.months() / 12 * 31_557_600L + (value.months() % 12 * 30L + value.days()) * 86_400)
                        .add(BigDecimal.valueOf(value.micros(), 6));
            case "year" -> BigDecimal.valueOf(value.months() / 12);
            case "month" -> BigDecimal.valueOf(value.months() % 12);
            case "day" -> BigDecimal.valueOf(value.days());
            default -> ofTime(unit, value.micros());
        };
    }

    private static BigDecimal ofTime(String unit, long micros) {
        long size = micros(unit);
        return switch (unit) {
            case "hour" -> BigDecimal.valueOf(micros / size);
            case "minute" -> BigDecimal.valueOf(micros / size % 60);
            default -> BigDecimal.valueOf(micros % micros("minute"), (int) Math.log10((double) size));
        };
    }

    private static BigDecimal ofDate(String unit, LocalDate date) {
        int year = commonEra(date).getYear();
        return BigDecimal.valueOf(
                switch (unit) {
                    case "day" -> date.getDayOfMonth();
                    case "dow" -> date.getDayOfWeek().getValue() % 7;
                    case "isodow" -> date.getDayOfWeek().getValue();
                    case "doy" -> date.getDayOfYear();
                    case "week" -> date.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR);
                    case "month" -> date.getMonthValue();
                    case "quarter" -> date.get(IsoFields.QUARTER_OF_YEAR);
                    case "year" -> year;
                    case "isoyear" -> date.get(IsoFields.WEEK_BASED_YEAR);
                    case "decade" -> year / 10;
                    case "century" -> (year + 99) / 100;
                    case "millennium" -> (year + 999) / 1000;
                    default -> throw new IllegalArgumentException("the field \"" + unit + "\" is not supported here");
                });
    }

    /** PostgreSQL counts the years before it in its own way. */
    static LocalDate commonEra(LocalDate date) {
        if (date.getYear() < 1) {
            throw new IllegalArgumentException("a date before the year 1 has no fields here");
        }
        return date;
    }

    static LocalDateTime truncate(String unit, LocalDateTime value) {
        LocalDate date = commonEra(value.toLocalDate());
        int year = date.getYear();
        return switch (unit) {
            case "day" -> date.atStartOfDay();
            case "week" -> date.with(DayOfWeek.MONDAY).atStartOfDay();
            case "month" -> date.withDayOfMonth(1).atStartOfDay();
            case "quarter" -> date.with(IsoFields.DAY_OF_QUARTER, 1).atStartOfDay();
            case "year" -> LocalDateTime.of(year, 1, 1, 0, 0);
            case "decade" -> LocalDateTime.of(year - year % 10, 1, 1, 0, 0);
            case "century" -> LocalDateTime.of(year - (year - 1) % 100, 1, 1, 0, 0);
            case "millennium" -> LocalDateTime.of(year - (year - 1) % 1000, 1, 1, 0, 0);
            default -> value.minusNanos(value.getLong(ChronoField.NANO_OF_DAY) % (1000 * micros(unit)));
        };
    }

    /** Within a day the offset stays, so the two hours with the same name remain two. */
    static OffsetDateTime truncate(String unit, OffsetDateTime value, ZoneId zone) {
        OffsetDateTime local = TimeText.inZone(value, zone);
        LocalDateTime start = truncate(unit, local.toLocalDateTime());
        boolean isWithinDay = unit.endsWith("second") || unit.equals("minute") || unit.equals("hour");
        return isWithinDay ? start.atOffset(local.getOffset()) : TimeText.moment(start, zone);
    }
}
