package org.flotilladb.driver;

import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.driver.UrlSetting.Scope;

/** Finds and validates settings, and describes all of them for JDBC and the documentation. */
final class UrlSettings {
    /** The ways in which a node finds the others. */
    static final List<UrlSetting> NODE_LISTS = List.of(UrlSetting.PEERS, UrlSetting.JOIN, UrlSetting.DISCOVER);

    private static final int UNSUPPORTED_SETTING = 90113;
    private static final int URL_FORMAT = 90046;
    private static final String PROPERTY_PREFIX = "flotilla.";
    private static final String ENVIRONMENT_PREFIX = "FLOTILLA_";

    private static final int MAX_CHECKED = 1000;

    /** The unknown properties that were compared with the settings. A pool passes them for each connection. */
    private static final Set<String> CHECKED = ConcurrentHashMap.newKeySet();

    private static final Map<String, UrlSetting> BY_KEY =
            Stream.of(UrlSetting.values()).collect(Collectors.toMap(UrlSetting::key, setting -> setting));

    private UrlSettings() {}

    static SQLException error(String message) {
        return new SQLException(message, "08001", URL_FORMAT);
    }

    static SQLException unsupported(String message) {
        return new SQLException(message, "08001", UNSUPPORTED_SETTING);
    }

    static String normalKey(String key) {
        return key.trim().toUpperCase(Locale.ROOT);
    }

    /** Null if no setting has this {@link #normalKey}. */
    static UrlSetting withKey(String normalKey) {
        return BY_KEY.get(normalKey);
    }

    /**
     * Finds a setting by its key, ignoring case.
     *
     * @throws SQLException with an alternative, if there is no such setting
     */
    static UrlSetting find(String key) throws SQLException {
        return Optional.ofNullable(withKey(normalKey(key))).orElseThrow(() -> unknown(key));
    }

    static SQLException unknown(String key) {
        String upper = normalKey(key);
        // Suggest a key only if less than half of the characters differ.
        String help = nearest(upper, upper.length() / 2)
                .map(nearest -> "did you mean " + nearest + "?")
                .orElseGet(() -> "there are " + String.join(", ", new TreeSet<>(BY_KEY.keySet())) + ".");
        return unsupported("There is no setting " + upper + "; " + help);
    }

    /** Returns a warning for an unknown property that is probably meant for Flotilla, once for each name. */
    static Optional<String> firstWarning(String property) {
        if (CHECKED.size() >= MAX_CHECKED || !CHECKED.add(property)) {
            return Optional.empty();
        }
        // The properties of other drivers, such as useSSL and loginTimeout, are not this close.
        return nearest(normalKey(property), property.length() / 5)
                .map(nearest -> "Ignoring the connection property " + property + ": did you mean " + nearest + "?");
    }

    private static Optional<String> nearest(String key, int maxDistance) {
        return Stream.of(UrlSetting.values())
                .map(UrlSetting::key)
                .min(Comparator.comparingInt(known -> distance(key, known)))
                .filter(known -> distance(key, known) <= Math.max(1, maxDistance));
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
