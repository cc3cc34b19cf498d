package org.flotilladb.postgres.value;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Dates, times and timestamps as text, in the style ISO. */
public final class TimeText {
    private static final Pattern PARTS =
            Pattern.compile("(?i)(?:(?<year>\\d{4,9})-(?<month>\\d\\d?)-(?<day>\\d\\d?))?(?<era> BC)?"
                    + "(?:(?:^|[ T])(?<hour>\\d\\d?):(?<minute>\\d\\d)(?::(?<second>\\d\\d)(?:\\.(?<fraction>\\d{1,9}))?)?)?"
                    + "(?: ?(?<offset>Z|UTC|[+-]\\d\\d?(?::?\\d\\d){0,2}))?(?<lateEra> BC)?");

    private TimeText() {}

    static String format(Object value, ZoneId zone) {
        return switch (value) {
            case OffsetDateTime moment -> {
                OffsetDateTime local = moment.atZoneSameInstant(zone).toOffsetDateTime();
                yield withDate(local.toLocalDate(), " " + format(local.toOffsetTime(), zone));
            }
            case LocalDateTime local -> withDate(local.toLocalDate(), " " + format(local.toLocalTime(), zone));
            case LocalDate date -> withDate(date, "");
            case OffsetTime time -> {
                int seconds = time.getOffset().getTotalSeconds();
                String offset = seconds == 0 ? "+00" : time.getOffset().getId();
                yield format(time.toLocalTime(), zone) + (seconds % 3600 == 0 ? offset.substring(0, 3) : offset);
            }
            default -> DateTimeFormatter.ISO_LOCAL_TIME.format((LocalTime) value);
        };
    }

    private static String withDate(LocalDate date, String time) {
        int year = date.getYear();
        return padded(year > 0 ? year : 1 - year, 4) + "-" + padded(date.getMonthValue(), 2) + "-"
                + padded(date.getDayOfMonth(), 2) + time + (year > 0 ? "" : " BC");
    }

    private static String padded(int number, int digits) {
        String text = Integer.toString(number);
        return "0".repeat(Math.max(0, digits - text.length())) + text;
    }

    /** Whether the text is a time or timestamp with an offset. */
    public static boolean hasOffset(String text) {
        Matcher parts = PARTS.matcher(text);
        return parts.matches() && parts.group("hour") != null && parts.group("offset") != null;
    }

    /** Whether the text is a timestamp whose local time would change if it were converted to the zone. */
    public static boolean isInOtherZone(String text, ZoneId zone) {
        try {
            return hasOffset(text)
                    && parse(PgType.TIMESTAMPTZ, text, zone) instanceof OffsetDateTime moment
                    && !zone.getRules().getOffset(moment.toInstant()).equals(moment.getOffset());
        } catch (DateTimeException e) {
            return false;
        }
    }

    /** As in PostgreSQL, a type ignores the parts that it lacks. Drivers rely on that, and send an offset with each value. */
    static Object parse(PgType type, String text, ZoneId zone) {
        Matcher parts = PARTS.matcher(text);
        boolean isTime = type == PgType.TIME || type == PgType.TIMETZ;
        if (!parts.matches() || parts.group(isTime ? "hour" : "year") == null) {
            throw new DateTimeException(text);
        }
        String fraction = Objects.requireNonNullElse(parts.group("fraction"), "");
        LocalTime time = LocalTime.of(
                number(parts, "hour"),
                number(parts, "minute"),
                number(parts, "second"),
                Integer.parseInt(fraction + "0".repeat(9 - fraction.length())));
        ZoneId given = parts.group("offset") == null
                ? zone
                : ZoneId.of(parts.group("offset").toUpperCase(Locale.ROOT));
        if (isTime) {
            return type == PgType.TIME ? time : time.atOffset(given.getRules().getOffset(Instant.now()));
        }
        int year = number(parts, "year");
        boolean isBc = parts.group("era") != null || parts.group("lateEra") != null;
        LocalDateTime local = LocalDate.of(isBc ? 1 - year : year, number(parts, "month"), number(parts, "day"))
                .atTime(time);
        return switch (type) {
            case DATE -> local.toLocalDate();
            case TIMESTAMP -> local;
            // PostgreSQL takes the later of two moments with the same local time.
            default -> local.atZone(given).withLaterOffsetAtOverlap().toOffsetDateTime();
        };
    }

    private static int number(Matcher parts, String group) {
        return parts.group(group) == null ? 0 : Integer.parseInt(parts.group(group));
    }
}
