package org.flotilladb.engine.internal.catalog;

import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * Converts between the timestamps of one database and the moments that users write: a position, a time or an age. A position has the
 * timestamp in hexadecimal digits, so positions sort like their timestamps, and a mark of the database. A {@code
 * ChangeOffset} counts as its position. Immutable.
 */
public final class Moments {
    private static final Pattern POSITION =
            Pattern.compile("([0-7][0-9a-f]{15})-([0-9a-f]{8})(?:/[a-e][0-9a-f]{0,200})?");
    private static final Pattern AGE = Pattern.compile("(\\d{1,9}) *(ms|s|min|h|d)");
    private static final Pattern TIME = Pattern.compile(
            "(\\d{4}-\\d\\d-\\d\\d)(?:[t ](\\d\\d:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?) ?(z|[+-][\\d:]+)?)?");
    private static final Map<String, Long> UNIT_MS =
            Map.of("ms", 1L, "s", 1000L, "min", 60_000L, "h", 3_600_000L, "d", 86_400_000L);

    /** The clock of a client may be ahead of the cluster. A time within this distance means now. */
    private static final long CLOCK_ERROR_MS = 1000;

    private final KeyHistory history;
    private final long nowTs;
    private final String mark;

    /** Takes a fresh timestamp, which is the last moment that this object accepts. */
    public Moments(KeyHistory history, long database) {
        this.history = history;
        this.nowTs = history.now();
        this.mark = HexFormat.of().toHexDigits((int) ((history.origin() + database) * 0x9e3779b97f4a7c15L >>> 32));
    }

    public long nowTs() {
        return nowTs;
    }

    /** By how much the time in timestamps is ahead of the wall clock. An offset is large, so agreeing clocks save the request. */
    public long clockOffsetMs() {
        return Math.abs(KeyHistory.timeMs(nowTs) - System.currentTimeMillis()) <= CLOCK_ERROR_MS
                ? 0
                : history.limits().clockOffsetMs();
    }

    public String position(long timestamp) {
        return HexFormat.of().toHexDigits(timestamp) + "-" + mark;
    }

    /**
     * @param zone of a time without an offset
     * @param nowMs from which an age counts
     */
    public long timestamp(String moment, ZoneId zone, long nowMs) throws SQLException {
        Matcher position = POSITION.matcher(plain(moment));
        if (!position.matches()) {
            return timestampOfTime(timeMs(moment, zone, nowMs));
        }
        long timestamp = HexFormat.fromHexDigitsToLong(position.group(1));
        if (!position.group(2).equals(mark) || timestamp > nowTs || timestamp == 0) {
            throw new KeySpaceException(
                    FailureKind.NO_HISTORY,
                    "The position " + moment + " is not one of this database. A restore begins a new history: take"
                            + " another position with FLOTILLA_POSITION(), and read the tables again.");
        }
        return timestamp;
    }

    private long timestampOfTime(long timeMs) throws SQLException {
        KeyHistory.Limits limits = history.limits();
        long wrongUntilMs = limits.wallMs(limits.clockWrongUntilTs());
        long lastMs = limits.wallMs(nowTs);
        if (limits.clockWrongUntilTs() >= limits.oldestTs() && Math.min(timeMs, lastMs) <= wrongUntilMs) {
            throw new KeySpaceException(
                    FailureKind.NO_HISTORY,
                    "The time " + Instant.ofEpochMilli(timeMs)
                            + " names no certain state, because the timestamps of the"
                            + " database have differed from the clock after a long stop or a jump of the clock. "
                            + (wrongUntilMs < lastMs
                                    ? "The oldest readable time is " + Instant.ofEpochMilli(wrongUntilMs + 1) + "."
                                    : "They still differ.")
                            + " Positions are always exact.");
        }
        if (timeMs > lastMs + CLOCK_ERROR_MS) {
            throw SqlErrorConverter.invalid("The time " + Instant.ofEpochMilli(timeMs) + " is in the future: it is "
                    + Instant.ofEpochMilli(lastMs) + " now. Check the time zone.");
        }
        return Math.min(nowTs, KeyHistory.lastOf(Math.max(0, timeMs + limits.clockOffsetMs())));
    }

    public static boolean isPosition(String text) {
        return POSITION.matcher(text).matches();
    }

    /** Returns a text that names the same moment later, too. */
    public static String fixed(String moment, long nowMs) throws SQLException {
        return AGE.matcher(plain(moment)).matches()
                ? Instant.ofEpochMilli(Math.max(0, timeMs(moment, ZoneOffset.UTC, nowMs)))
                        .toString()
                : moment;
    }

    private static String plain(String moment) {
        return String.valueOf(moment).strip().toLowerCase(Locale.ROOT);
    }

    /** Reads a time or an age. */
    public static long timeMs(String moment, ZoneId zone, long nowMs) throws SQLException {
        Matcher age = AGE.matcher(plain(moment));
        if (age.matches()) {
            return nowMs - Long.parseLong(age.group(1)) * UNIT_MS.get(age.group(2));
        }
        Matcher time = TIME.matcher(plain(moment));
        try {
            if (time.matches()) {
                LocalTime ofDay = time.group(2) == null ? LocalTime.MIDNIGHT : LocalTime.parse(time.group(2));
                return LocalDateTime.of(LocalDate.parse(time.group(1)), ofDay)
                        .atZone(
                                time.group(3) == null
                                        ? zone
                                        : ZoneOffset.of(time.group(3).toUpperCase(Locale.ROOT)))
                        .toInstant()
                        .toEpochMilli();
            }
        } catch (DateTimeException e) {
            // Such as the 31st of April.
        }
        throw SqlErrorConverter.invalid("'" + moment + "' is no moment: use an age such as 10min, a time such as"
                + " 2027-01-31 09:55:00, or a result of FLOTILLA_POSITION().");
    }
}
