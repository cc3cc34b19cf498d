package org.flotilladb.engine.internal.job;

import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;

/** Reads the interval of a schedule, such as {@code 15min}. */
public final class ScheduleInterval {
    private static final Pattern INTERVAL = Pattern.compile("([1-9]\\d{0,5}) *(s|min|h|d)");
    private static final Map<String, Integer> UNIT_SECONDS = Map.of("s", 1, "min", 60, "h", 3600, "d", 86_400);

    private ScheduleInterval() {}

    public static long seconds(String interval) throws SQLException {
        Matcher parts = INTERVAL.matcher(String.valueOf(interval).strip().toLowerCase(Locale.ROOT));
        if (!parts.matches()) {
            throw SqlErrorConverter.invalid(
                    "'" + interval + "' is no interval: use a number with a unit, such as 30s, 15min, 1h or 1d.");
        }
        return Long.parseLong(parts.group(1)) * UNIT_SECONDS.get(parts.group(2));
    }
}
