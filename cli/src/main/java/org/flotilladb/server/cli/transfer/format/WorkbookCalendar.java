package org.flotilladb.server.cli.transfer.format;

import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes the dates, times and durations of a workbook in one notation, whether it stores them as numbers of days or in ISO 8601.
 *
 * @param isContinuous whether days count in both directions, as in LibreOffice and in strict workbooks. Excel otherwise has no negative dates,
 *     and counts a 29 February 1900
 */
record WorkbookCalendar(boolean is1904, boolean isContinuous) {
    private static final long DAY_MS = Duration.ofDays(1).toMillis();
    private static final LocalDate DAY_ZERO = LocalDate.of(1899, 12, 30);
    private static final int FALSE_LEAP_DAY = 60;

    /** The number of 1 January 10000. A spreadsheet shows no later date. */
    private static final int END_OF_DAYS = 2_958_466;

    /** Before this day, LibreOffice shows the dates of the Julian calendar. */
    private static final LocalDateTime FIRST_DAY = LocalDate.of(1582, 10, 15).atStartOfDay();

    /** Excel accepts no longer time as input. A larger value is a timestamp whose format hides the date. */
    private static final int END_OF_HOURS = 10_000;

    private static final Pattern ISO = Pattern.compile("(?=T?\\d)(?<date>\\d{4}-\\d\\d-\\d\\d)?"
            + "([T ]?(?<h>\\d\\d):(?<m>[0-5]\\d)(:(?<s>[0-5]\\d([.,]\\d{1,9})?)(?<noise>(?<=\\d{9})\\d+)?)?)?"
            + "(Z|[+-]00:?00|(?<offset>[+-]\\d\\d(:?\\d\\d)?))?");

    /** Returns null if a spreadsheet shows no date or time for the number. */
    String ofDays(double days, CellFormat format) {
        if (format.meaning() == CellFormat.Meaning.NUMBER || Math.abs(days) >= END_OF_DAYS) {
            return null;
        }
        Duration time = Duration.ofMillis(Math.round(days * DAY_MS));
        if (isDuration(time, format)) {
            return text(time);
        }
        LocalDateTime moment = start(time.toDays()).plus(time);
        if (!is1904 && !isContinuous && time.toDays() == FALSE_LEAP_DAY) {
            return text(moment).replace("03-01", "02-29");
        }
        return (isContinuous ? moment.isBefore(FIRST_DAY) : days < 0) ? null : text(moment);
    }

    /** A spreadsheet has no time zones, and libraries mark its times as UTC. So only another offset is kept. */
    String ofIso(String stored, CellFormat format) {
        if (stored.startsWith("P") || stored.startsWith("-P")) {
            String seconds = stored.replaceFirst("(\\.\\d{9})\\d+", "$1");
            return text(seconds.equals(stored) ? Duration.parse(stored) : rounded(Duration.parse(seconds)));
        }
        Matcher iso = ISO.matcher(stored);
        if (!iso.matches()) {
            throw new IllegalArgumentException(SourceRow.shown(stored) + " is not a date like 2024-01-31");
        }
        Duration time = iso.group("h") == null
                ? Duration.ZERO
                : Duration.parse("PT" + iso.group("h") + "H" + iso.group("m") + "M"
                        + Objects.toString(iso.group("s"), "0") + "S");
        time = iso.group("noise") == null ? time : rounded(time);
        String offset = Objects.toString(iso.group("offset"), "");
        if (iso.group("date") == null) {
            return text(time) + offset;
        }
        LocalDate date = LocalDate.parse(iso.group("date"));
        LocalDateTime moment = date.atStartOfDay().plus(time);
        if (!offset.isEmpty()) {
            return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(moment) + offset;
        }
        long day = ChronoUnit.DAYS.between(DAY_ZERO, date);
        Duration elapsed = day == 0 ? time : Duration.between(start(day), moment);
        return isDuration(elapsed, format) ? text(elapsed) : text(moment);
    }

    /** Excel writes the noise of its binary fractions, but keeps times only to a millisecond. */
    private static Duration rounded(Duration time) {
        return time.withNanos(0).plusMillis(Math.round(time.toNanosPart() / 1e6));
    }

    /** The moment from which the number of a day counts. */
    private LocalDateTime start(long day) {
        return (is1904 ? LocalDate.of(1904, 1, 1) : DAY_ZERO.plusDays(isContinuous || day > FALSE_LEAP_DAY ? 0 : 1))
                .atStartOfDay();
    }

    private static boolean isDuration(Duration time, CellFormat format) {
        return format.meaning() == CellFormat.Meaning.DURATION
                || (format.meaning() == CellFormat.Meaning.TIME && time.abs().toHours() < END_OF_HOURS);
    }

    private static String text(Duration time) {
        String clock = DateTimeFormatter.ISO_LOCAL_TIME.format(LocalTime.MIDNIGHT.plus(time.abs()));
        long hours = time.abs().toHours();
        return String.format(Locale.ROOT, time.isNegative() ? "-%02d" : "%02d", hours) + clock.substring(2);
    }

    private static String text(LocalDateTime moment) {
        return moment.toLocalTime().equals(LocalTime.MIDNIGHT)
                ? moment.toLocalDate().toString()
                : DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(moment);
    }
}
