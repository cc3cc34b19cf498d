package org.flotilladb.server.cli.transfer.types;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.Temporal;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;

/** Reads dates and times in the usual notations. A year must have four digits, because a century would be a guess. */
public final class DateTimeText {
    private static final int MAX_LENGTH_CHARS = 48;
    private static final int NANO_DIGITS = 9;
    private static final int INVALID = -1;
    private static final int MAX_YEAR_DIGITS = 7;
    private static final String BEFORE_CHRIST = " BC";
    private static final Map<String, Integer> MONTHS = new HashMap<>();

    static {
        for (Month month : Month.values()) {
            MONTHS.put(month.name(), month.getValue());
            MONTHS.put(month.name().substring(0, 3), month.getValue());
        }
    }

    private final String text;
    private int at;

    private DateTimeText(String text) {
        this.text = text;
    }

    /**
     * Returns a LocalDate, LocalTime, LocalDateTime or OffsetDateTime, or null for other texts.
     *
     * @param isDayFirst how to read a text for which {@link #dependsOnOrder} holds
     */
    static Temporal parse(String text, boolean isDayFirst) {
        return parse(text, reader -> reader.read(isDayFirst));
    }

    /** Like {@link #parse}, for the notation of databases: the year comes first, and may be long or BC. Also returns an OffsetTime. */
    public static Temporal parseStored(String text) {
        return text.endsWith(BEFORE_CHRIST)
                ? parse(
                        text.substring(0, text.length() - BEFORE_CHRIST.length()),
                        reader -> reader.withTime(reader.storedDate(true)))
                : parse(text, DateTimeText::readStored);
    }

    private static Temporal parse(String text, Function<DateTimeText, Temporal> notation) {
        if (text.length() < 4 || text.length() > MAX_LENGTH_CHARS) {
            return null;
        }
        try {
            DateTimeText reader = new DateTimeText(text);
            Temporal value = notation.apply(reader);
            return reader.at == text.length() ? value : null;
        } catch (DateTimeException e) {
            return null;
        }
    }

    /** Whether the text begins like 01/02/2024. */
    static boolean dependsOnOrder(String text) {
        int end = NumberText.afterDigits(text, 0);
        return (end == 1 || end == 2)
                && (text.startsWith("/", end) || text.startsWith("-", end) || text.startsWith(".", end))
                && NumberText.afterDigits(text, end + 1) > end + 1;
    }

    private Temporal read(boolean isDayFirst) {
        return isTime() ? time() : withTime(date(isDayFirst));
    }

    private Temporal readStored() {
        if (!isTime()) {
            return withTime(storedDate(false));
        }
        LocalTime time = time();
        return time == null || at == text.length() ? time : time.atOffset(offset());
    }

    private boolean isTime() {
        return text.startsWith(":", NumberText.afterDigits(text, 0));
    }

    private Temporal withTime(LocalDate date) {
        if (date == null || at == text.length()) {
            return date;
        }
        LocalTime time = skip(' ') || skip("T") || skip(", ") ? time() : null;
        if (time == null) {
            return null;
        }
        return at == text.length() ? date.atTime(time) : OffsetDateTime.of(date, time, offset());
    }

    private ZoneOffset offset() {
        skip(' ');
        String zone = text.substring(at);
        at = text.length();
        return zone.equals("UTC") ? ZoneOffset.UTC : ZoneOffset.of(zone);
    }

    private LocalDate storedDate(boolean isBeforeChrist) {
        int year = number(4, MAX_YEAR_DIGITS);
        int month = skip('-') || skip('/') ? number(1, 2) : INVALID;
        int day = skip('-') || skip('/') ? number(1, 2) : INVALID;
        return year < 0 || month < 1 || day < 1 ? null : LocalDate.of(isBeforeChrist ? 1 - year : year, month, day);
    }

    private LocalDate date(boolean isDayFirst) {
        int digits = NumberText.afterDigits(text, 0);
        if (digits == 0) {
            int month = monthName();
            int day = skip(" ") ? number(1, 2) : INVALID;
            return skip(", ") || skip(" ") ? of(number(4, 4), month, day) : null;
        }
        int first = number(1, 4);
        char mark = at < text.length() ? text.charAt(at) : 0;
        if (digits == 3 || "-/. ".indexOf(mark) < 0) {
            return null;
        }
        at++;
        if (digits == 4) {
            // 1234-5-6 and 2024.1.3 are rather the numbers of a part and a version.
            int minDigits = mark == '/' ? 1 : 2;
            int month = mark == ' ' ? INVALID : number(minDigits, 2);
            return skip(mark) ? of(first, month, number(minDigits, 2)) : null;
        }
        boolean hasName = NumberText.afterDigits(text, at) == at;
        int second = hasName ? monthName() : mark == ' ' ? INVALID : number(1, 2);
        int year = skip(mark) ? number(4, 4) : INVALID;
        return hasName || isDayFirst ? of(year, second, first) : of(year, first, second);
    }

    private static LocalDate of(int year, int month, int day) {
        return year < 0 || month < 1 || month > 12 || day < 1 ? null : LocalDate.of(year, month, day);
    }

    private LocalTime time() {
        int hour = number(1, 2);
        int minute = skip(':') ? number(2, 2) : INVALID;
        int second = 0;
        int nano = 0;
        if (skip(':')) {
            second = number(2, 2);
            if (skip('.') || skip(',')) {
                int start = at;
                nano = number(1, NANO_DIGITS);
                for (int digits = at - start; digits < NANO_DIGITS; digits++) {
                    nano *= 10;
                }
            }
        }
        boolean isAfternoon = skip(" PM") || skip("PM");
        if (isAfternoon || skip(" AM") || skip("AM")) {
            hour = hour < 1 || hour > 12 ? INVALID : hour % 12 + (isAfternoon ? 12 : 0);
        }
        return hour < 0 || minute < 0 ? null : LocalTime.of(hour, minute, second, nano);
    }

    private int number(int minDigits, int maxDigits) {
        int end = NumberText.afterDigits(text, at);
        if (end - at < minDigits || end - at > maxDigits) {
            return INVALID;
        }
        int value = 0;
        while (at < end) {
            value = value * 10 + text.charAt(at++) - '0';
        }
        return value;
    }

    private int monthName() {
        int start = at;
        while (at < text.length() && Character.isLetter(text.charAt(at))) {
            at++;
        }
        return text.startsWith(" ", at) || text.startsWith("-", at)
                ? MONTHS.getOrDefault(text.substring(start, at).toUpperCase(Locale.ROOT), INVALID)
                : INVALID;
    }

    private boolean skip(char expected) {
        boolean isThere = at < text.length() && text.charAt(at) == expected;
        at += isThere ? 1 : 0;
        return isThere;
    }

    private boolean skip(String expected) {
        boolean isThere = text.regionMatches(true, at, expected, 0, expected.length());
        at += isThere ? expected.length() : 0;
        return isThere;
    }
}
