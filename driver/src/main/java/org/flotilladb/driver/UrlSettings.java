package org.flotilladb.driver;

import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.driver.UrlSetting.Scope;
import org.h2.command.dml.SetTypes;
import org.h2.engine.DbSettings;

/** Finds and validates settings, and describes all of them for JDBC and the documentation. */
final class UrlSettings {
    /** The ways in which a node finds the others. */
    static final List<UrlSetting> NODE_LISTS = List.of(UrlSetting.PEERS, UrlSetting.JOIN, UrlSetting.DISCOVER);

    private static final int UNSUPPORTED_SETTING = 90113;
    private static final int URL_FORMAT = 90046;
    private static final String PROPERTY_PREFIX = "flotilla.";
    private static final String ENVIRONMENT_PREFIX = "FLOTILLA_";

    /** Settings of H2 that Flotilla does not support, with their replacements. */
    private static final Map<String, String> REFUSED = new TreeMap<>(Map.ofEntries(
            Map.entry(
                    "AUTO_SERVER",
                    "to share a database between processes, start ./flotilla server and use"
                            + " jdbc:flotilla://host:port/NAME"),
            Map.entry("CIPHER", "keep the directory on an encrypted file system"),
            Map.entry("FILE_LOCK", "the data directory is always locked"),
            Map.entry("CACHE_SIZE", "leave it out"),
            Map.entry("DEFAULT_TABLE_ENGINE", "Flotilla has only one table engine"),
            Map.entry("ACCESS_MODE_DATA", "leave it out"),
            Map.entry("AUTO_RECONNECT", "connections to a cluster always reconnect automatically"),
            Map.entry("WRITE_DELAY", "every commit is durable when it returns"),
            Map.entry("LOCK_MODE", "Flotilla locks rows, and queries do not wait for locks"),
            Map.entry("FORBID_CREATION", "use IFEXISTS=TRUE"),
            Map.entry("NETWORK_TIMEOUT", "use OPERATION_TIMEOUT_MS, or Connection.setNetworkTimeout"),
            Map.entry("DATABASE_EVENT_LISTENER", "Flotilla runs no Java code of users"),
            Map.entry("JAVA_OBJECT_SERIALIZER", "Flotilla runs no Java code of users"),
            Map.entry("AUTHENTICATOR", "the database stores users and passwords"),
            Map.entry("RECOVER", "a Store recovers automatically when it is opened"),
            Map.entry("MV_STORE", "leave it out"),
            Map.entry("MULTI_THREADED", "leave it out"),
            Map.entry("PAGE_SIZE", "leave it out")));

    private UrlSettings() {}

    static SQLException error(String message) {
        return new SQLException(message, "08001", URL_FORMAT);
    }

    /**
     * Finds a setting by its key, ignoring case.
     *
     * @throws SQLException with an alternative, if there is no such setting
     */
    static UrlSetting find(String key) throws SQLException {
        String upper = key.trim().toUpperCase(Locale.ROOT);
        String instead = upper.startsWith("TRACE_") ? "use slf4j" : REFUSED.get(upper);
        if (instead != null) {
            throw unsupported(upper, instead);
        }
        UrlSetting nearest = null;
        int least = Integer.MAX_VALUE;
        for (UrlSetting setting : UrlSetting.values()) {
            int distance = distance(upper, setting.key());
            if (distance < least) {
                least = distance;
                nearest = setting;
            }
        }
        if (least == 0) {
            return nearest;
        }
        if (SetTypes.getType(upper) >= 0 || DbSettings.DEFAULT.getSettings().containsKey(upper)) {
            throw unsupported(upper, "leave it out");
        }
        // Suggest the nearest key only if less than half of the characters differ.
        String help = least <= Math.max(1, upper.length() / 2)
                ? "did you mean " + nearest.key() + "?"
                : "there are "
                        + Stream.of(UrlSetting.values())
                                .map(UrlSetting::key)
                                .sorted()
                                .collect(Collectors.joining(", "))
                        + ".";
        throw new SQLException("There is no setting " + upper + "; " + help, "08001", UNSUPPORTED_SETTING);
    }

    private static SQLException unsupported(String key, String instead) {
        return new SQLException(
                "The setting " + key + " of H2 is not supported: " + instead + ".", "08001", UNSUPPORTED_SETTING);
    }

    /** Checks that this form of URL supports each setting. */
    static void checkForm(Map<UrlSetting, String> settings, String form) throws SQLException {
        for (UrlSetting setting : settings.keySet()) {
            if (!setting.scope().fits(form)) {
                throw error("The setting " + setting.key() + " is for "
                        + setting.scope().forms("jdbc:flotilla:", "") + " URLs only: leave it out.");
            }
        }
    }

    /**
     * Adds the settings of a node that the URL omits. Each comes from a system property such as {@code
     * flotilla.listen}, or else from an environment variable such as {@code FLOTILLA_LISTEN}.
     */
    static void addFromProcess(
            Map<UrlSetting, String> settings, UnaryOperator<String> properties, UnaryOperator<String> environment)
            throws SQLException {
        Map<UrlSetting, String> given = new EnumMap<>(UrlSetting.class);
        given.putAll(settings);
        for (UrlSetting setting : UrlSetting.values()) {
            if (!setting.scope().isFromProcess() || !leavesOut(given, setting)) {
                continue;
            }
            String value = properties.apply(PROPERTY_PREFIX + setting.key().toLowerCase(Locale.ROOT));
            if (value == null) {
                value = environment.apply(ENVIRONMENT_PREFIX + setting.key());
            }
            if (value != null && !value.isBlank()) {
                settings.put(setting, setting.checked(value));
            }
        }
    }

    /**
     * Whether the URL omits a setting of a node, so that its value comes from elsewhere. {@code PEERS}, {@code JOIN} and
     * {@code DISCOVER} exclude each other: a URL with one of them omits none.
     */
    static boolean leavesOut(Map<UrlSetting, String> given, UrlSetting setting) {
        return NODE_LISTS.contains(setting)
                ? NODE_LISTS.stream().noneMatch(given::containsKey)
                : !given.containsKey(setting);
    }

    /** Returns the Levenshtein distance of two strings. */
    private static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int above = row[j];
                int cost = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
                row[j] = Math.min(Math.min(row[j] + 1, row[j - 1] + 1), diagonal + cost);
                diagonal = above;
            }
        }
        return row[b.length()];
    }

    /** Returns the settings of a scope for the SQL layer, by their keys in H2. */
    static Map<String, String> of(Map<UrlSetting, String> settings, Scope scope) {
        Map<String, String> result = new TreeMap<>();
        settings.forEach((setting, value) -> {
            if (setting.scope() == scope) {
                result.put(setting.key(), value);
            }
        });
        return result;
    }

    /** Returns all settings in the form of JDBC, with the given values. */
    static DriverPropertyInfo[] propertyInfo(Map<UrlSetting, String> given, String form) {
        List<DriverPropertyInfo> all = new ArrayList<>();
        for (UrlSetting setting : UrlSetting.values()) {
            if (form == null || setting.scope().fits(form)) {
                String value = given.getOrDefault(setting, setting.defaultValue());
                // By convention, user and password have lower-case keys in Properties.
                boolean login = setting.scope() == Scope.CONNECTION;
                DriverPropertyInfo info =
                        new DriverPropertyInfo(login ? setting.key().toLowerCase(Locale.ROOT) : setting.key(), value);
                info.description = setting.description();
                info.choices =
                        setting.choices().isEmpty() ? null : setting.choices().toArray(new String[0]);
                all.add(info);
            }
        }
        return all.toArray(new DriverPropertyInfo[0]);
    }
}
