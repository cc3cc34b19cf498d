package org.flotilladb.engine.postgres;

import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Dates, times and timestamps as text, in the style ISO. */
public final class TimeText {
    /** From here PostgreSQL counts microseconds. */
    public static final LocalDateTime EPOCH = LocalDateTime.of(2000, 1, 1, 0, 0);

    private static final Map<String, String> ZONES = ZoneId.getAvailableZoneIds().stream()
            .collect(Collectors.toUnmodifiableMap(name -> name.toLowerCase(Locale.ROOT), name -> name));

    private static final Pattern PARTS =
            Pattern.compile("(?i)(?:(?<year>\\d{4,9})-(?<month>\\d\\d?)-(?<day>\\d\\d?))?(?<era> BC)?"
                    + "(?:(?:^|[ T])(?<hour>\\d\\d?):(?<minute>\\d\\d)(?::(?<second>\\d\\d)(?:\\.(?<fraction>\\d{1,9}))?)?)?"
                    + "(?: ?(?<offset>Z|UTC|[+-]\\d\\d?(?::?\\d\\d){0,2}))?(?<lateEra> BC)?");

    private TimeText() {}

    static String format(Object value, ZoneId zone) {
        return switch (rounded((Temporal) value, 6)) {
            case OffsetDateTime moment -> {
                OffsetDateTime local = inZone(moment, zone);
                yield withDate(local.toLocalDate(), " " + format(local.toOffsetTime(), zone));
            }
            case LocalDateTime local -> withDate(local.toLocalDate(), " " + format(local.toLocalTime(), zone));
            case LocalDate date -> withDate(date, "");
            case OffsetTime time -> format(time.toLocalTime(), zone) + offset(time.getOffset());
            case Temporal time -> DateTimeFormatter.ISO_LOCAL_TIME.format(time);
        };
    }

    static String offset(ZoneOffset offset) {
        int seconds = offset.getTotalSeconds();
        return seconds == 0 ? "+00" : seconds % 3600 == 0 ? offset.getId().substring(0, 3) : offset.getId();
    }

    /** Keeps so many digits of a second. A tie goes away from the {@link #EPOCH}. */
    public static Temporal rounded(Temporal value, int digits) {
        long unit = Math.powExact(10L, 9 - digits);
        long rest = value instanceof LocalDate ? 0 : value.getLong(ChronoField.NANO_OF_SECOND) % unit;
        if (rest == 0) {
            return value;
        }
        boolean isEarly = value instanceof OffsetDateTime moment
                ? moment.isBefore(EPOCH.atOffset(ZoneOffset.UTC))
                : value instanceof LocalDateTime local && local.isBefore(EPOCH);
        boolean roundsUp = 2 * rest > unit || (2 * rest == unit && !isEarly);
        Temporal result = value.plus(roundsUp ? unit - rest : -rest, ChronoUnit.NANOS);
        if (roundsUp && !value.isSupported(ChronoField.YEAR) && result.getLong(ChronoField.NANO_OF_DAY) == 0) {
            throw new DateTimeException("the time 24:00 is not supported");
        }
        return result;
    }

    /** Of two moments with this local time PostgreSQL takes the later. A time that the clocks skip has the offset from before. */
    static OffsetDateTime moment(LocalDateTime local, ZoneId zone) {
        return local.atZone(zone).withLaterOffsetAtOverlap().toOffsetDateTime();
    }

    static OffsetDateTime inZone(OffsetDateTime moment, ZoneId zone) {
        return moment.atZoneSameInstant(zone).toOffsetDateTime();
    }

    /** Returns null if no zone has this name in any case. */
    public static @Nullable String zoneName(String written) {
        return ZONES.get(written.toLowerCase(Locale.ROOT));
    }

    /** In a statement, PostgreSQL reads CET as a fixed offset and +02 as west of Greenwich. Hardly anyone means that. */
    static ZoneId zoneNamed(String written) throws SQLException {
        String name = zoneName(written);
        if (name == null || !(name.contains("/") || name.equals("UTC") || name.equals("GMT"))) {
            throw PgFunctions.unsupported(
                    "The time zone " + ScalarText.quote(written), "use a name such as Europe/Rome, or UTC");
        }
        return ZoneId.of(name);
    }

    private static String withDate(LocalDate date, String time) {
        int year = date.getYear();
        return padded(year > 0 ? year : 1 - year, 4) + "-" + padded(date.getMonthValue(), 2) + "-"
                + padded(date.getDayOfMonth(), 2) + time + (year > 0 ? "" : " BC");
    }

    static String padded(long number, int digits) {
        String text = Long.toString(number);
        return "0".repeat(Math.max(0, digits - text.length())) + text;
    }

    private static boolean hasOffset(String text) {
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
        LocalTime whole = LocalTime.of(number(parts, "hour"), number(parts, "minute"), number(parts, "second"));
        long micros = (long) Math.rint(Double.parseDouble("0." + fraction) * PgInterval.SECOND);
        LocalTime time = whole.plus(micros, ChronoUnit.MICROS);
        ZoneId given = parts.group("offset") == null
                ? zone
                : ZoneId.of(parts.group("offset").toUpperCase(Locale.ROOT));
        if (isTime) {
            if (time.isBefore(whole)
                    || (type == PgType.TIMETZ
                            && parts.group("year") != null
                            && !given.getRules().isFixedOffset())) {
                throw new DateTimeException(text);
            }
            return type == PgType.TIME ? time : time.atOffset(given.getRules().getOffset(Instant.now()));
        }
        int year = number(parts, "year");
        boolean isBc = parts.group("era") != null || parts.group("lateEra") != null;
        LocalDateTime local = LocalDate.of(isBc ? 1 - year : year, number(parts, "month"), number(parts, "day"))
                .atTime(whole);
        return switch (type) {
            case DATE -> local.toLocalDate();
            case TIMESTAMP -> local.plus(micros, ChronoUnit.MICROS);
            default -> moment(local, given).plus(micros, ChronoUnit.MICROS);
        };
    }

    private static int number(Matcher parts, String group) {
        return parts.group(group) == null ? 0 : Integer.parseInt(parts.group(group));
    }
}
