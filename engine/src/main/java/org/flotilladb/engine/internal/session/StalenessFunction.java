package org.flotilladb.engine.internal.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.h2.engine.SessionLocal;

/** The SQL function that lets a session read older rows if this process cannot read the newest ones. */
public final class StalenessFunction {
    /** The setting of a URL that has the same effect for all its sessions. */
    public static final String SETTING = "STALENESS";

    private static final Pattern AGE = Pattern.compile("(\\d{1,9})\\s*(ms|s|m|min|)");
    private static final long MS = 1_000_000L;

    private StalenessFunction() {}

    /**
     * {@code CALL FLOTILLA_SET_STALENESS('5s')}: queries of this session under READ COMMITTED can read rows of this
     * age. {@code '0'} or NULL: only the newest rows.
     */
    public static void set(Connection connection, String age) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        long ageNs = age == null ? 0 : parseNs(age);
        CatalogMirror.of(session).state(session).staleness().allow(ageNs, System.nanoTime());
    }

    /** Parses a number followed by ms, s or min, or 0. */
    public static long parseNs(String age) throws SQLException {
        Matcher matcher = AGE.matcher(age.trim().toLowerCase(Locale.ROOT));
        if (!matcher.matches() || (matcher.group(2).isEmpty() && Long.parseLong(matcher.group(1)) != 0)) {
            throw SqlErrorConverter.invalid(
                    "'" + age + "' is not a valid age: use a number with a unit, such as 500ms, 5s or 2min.");
        }
        long number = Long.parseLong(matcher.group(1));
        return switch (matcher.group(2)) {
            case "ms" -> number * MS;
            case "s" -> number * 1000 * MS;
            default -> number * 60_000 * MS;
        };
    }
}
