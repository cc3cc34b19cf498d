package org.flotilladb.engine.internal.alter;

import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.h2.DefinitionModes;
import org.flotilladb.engine.internal.mirror.DatabaseSettings;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.statement.StatementText;
import org.h2.engine.Database;
import org.h2.engine.DbSettings;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.mode.DefaultNullOrdering;
import org.h2.util.StringUtils;
import org.h2.util.TimeZoneProvider;

/**
 * The statement of a job with the settings of its session, so that every process reads the text in the same way.
 *
 * @param urlSettings the settings of the URL that affect names and values
 * @param searchPath empty if the session has none
 * @param nonKeywords null if the session has none
 */
public record JobStatement(
        String sql,
        String user,
        Map<String, String> urlSettings,
        String mode,
        String nullOrdering,
        String schema,
        List<String> searchPath,
        String timeZone,
        BitSet nonKeywords,
        boolean variableBinary,
        boolean truncatesLargeLength) {

    /** Other settings of H2 can run code, and any client of the database can write a job. */
    private static final Set<String> KEPT_SETTINGS = Set.of(
            "DATABASE_TO_UPPER",
            "DATABASE_TO_LOWER",
            "CASE_INSENSITIVE_IDENTIFIERS",
            "DEFAULT_ESCAPE",
            "DROP_RESTRICT",
            "IGNORE_CATALOGS",
            "ZERO_BASED_ENUMS");

    public static JobStatement of(String sql, FlotillaDatabase database, SessionLocal session) {
        String[] searchPath = session.getSchemaSearchPath();
        return new JobStatement(
                sql,
                session.getUser().getName(),
                onlyKept(database.settings()),
                session.getMode().getName(),
                session.getDatabase().getDefaultNullOrdering().name(),
                session.getCurrentSchemaName(),
                searchPath == null ? List.of() : List.of(searchPath),
                session.currentTimeZone().getId(),
                session.getNonKeywords(),
                session.isVariableBinary(),
                session.isTruncateLargeLength());
    }

    private static Map<String, String> onlyKept(Map<String, String> settings) {
        Map<String, String> kept = new TreeMap<>(settings);
        kept.keySet().retainAll(KEPT_SETTINGS);
        return kept;
    }

    void applyTo(SessionLocal session) {
        session.getDatabase().setMode(DefinitionModes.original(Mode.getInstance(mode)));
        session.getDatabase().setDefaultNullOrdering(DefaultNullOrdering.valueOf(nullOrdering));
        applyToSession(session);
    }

    /** Whether the settings that all sessions of a process share are those of the statement. */
    public boolean fitsProcess(FlotillaDatabase database, Database mirror) {
        DatabaseSettings here = DatabaseSettings.of(mirror);
        return processSettings()
                .equals(describe(
                        onlyKept(database.settings()),
                        here.mode().getName(),
                        here.nullOrdering().name()));
    }

    /** Returns those settings as in a URL. */
    public String processSettings() {
        return describe(urlSettings, mode, nullOrdering);
    }

    /** Two URLs may write one value in different ways, or omit a default. */
    private static String describe(Map<String, String> url, String mode, String nullOrdering) {
        StringBuilder text = new StringBuilder("MODE=" + mode + ";DEFAULT_NULL_ORDERING=" + nullOrdering);
        new TreeMap<>(url).forEach((name, given) -> {
            String value = name.equals("DEFAULT_ESCAPE") ? given : StringUtils.toUpperEnglish(given);
            if (!value.equalsIgnoreCase(DbSettings.DEFAULT.getSettings().get(name))) {
                text.append(';').append(name).append('=').append(value);
            }
        });
        return text.toString();
    }

    /** Leaves the settings of the process as they are. */
    public void applyToSession(SessionLocal session) {
        session.setCurrentSchemaName(schema);
        session.setSchemaSearchPath(searchPath.isEmpty() ? null : searchPath.toArray(String[]::new));
        session.setTimeZone(TimeZoneProvider.ofId(timeZone));
        session.setNonKeywords(nonKeywords);
        session.setVariableBinary(variableBinary);
        session.setTruncateLargeLength(truncatesLargeLength);
    }

    /** Returns the query of CREATE TABLE AS, or null for another statement. */
    String query() {
        return new StatementText(sql, Mode.getInstance(mode)).queryOfTable();
    }

    /** Returns the statements that change only the catalog, if all tables are empty. */
    List<String> definitions() {
        String query = query();
        return query == null
                ? new StatementText(sql, Mode.getInstance(mode)).parts()
                : List.of(sql.substring(0, sql.lastIndexOf(query)) + query + "\nWITH NO DATA");
    }

    public void write(RowWriter out) {
        List.of(sql, user).forEach(out::text);
        out.number(urlSettings.size());
        urlSettings.forEach((name, value) -> List.of(name, value).forEach(out::text));
        List.of(mode, nullOrdering, schema).forEach(out::text);
        out.number(searchPath.size());
        searchPath.forEach(out::text);
        out.text(timeZone);
        out.block(nonKeywords == null ? new byte[0] : nonKeywords.toByteArray());
        out.number(variableBinary ? 1 : 0);
        out.number(truncatesLargeLength ? 1 : 0);
    }

    public static JobStatement read(RowReader in) {
        return new JobStatement(
                in.text(),
                in.text(),
                readSettings(in),
                in.text(),
                in.text(),
                in.text(),
                Stream.generate(in::text).limit(in.count()).toList(),
                in.text(),
                readBits(in),
                in.number() == 1,
                in.number() == 1);
    }

    private static Map<String, String> readSettings(RowReader in) {
        Map<String, String> settings = new TreeMap<>();
        for (int left = in.count(); left > 0; left--) {
            settings.put(in.text(), in.text());
        }
        return onlyKept(settings);
    }

    private static BitSet readBits(RowReader in) {
        BitSet bits = BitSet.valueOf(in.block());
        return bits.isEmpty() ? null : bits;
    }
}
