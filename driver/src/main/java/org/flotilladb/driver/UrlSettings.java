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
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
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

    private static final Pattern SEPARATORS = Pattern.compile("[ ._-]");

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

    /**
     * Refuses an unknown property that is probably meant for Flotilla. Pools keep the properties of the driver that they had before, but
     * those, such as useSSL and loginTimeout, are not this close to a setting.
     */
    static void checkIsForeign(String property) throws SQLException {
        String letters = letters(property).replaceFirst("^FLOTILLA", "");
        // A name such as backupLocation asks for backups, too.
        Optional<String> meant = nearest(letters, letters.length() / 5)
                .or(() -> Optional.of(UrlSetting.BACKUPS.key()).filter(key -> letters.startsWith("BACKUP")))
                .or(() -> Optional.of(UrlSetting.RESTORE_FROM.key()).filter(key -> letters.startsWith("RESTORE")));
        if (meant.isPresent()) {
            throw unsupported("The connection property " + property + " is no setting; did you mean " + meant.get()
                    + "? Correct or remove it.");
        }
    }

    private static String letters(String key) {
        return SEPARATORS.matcher(normalKey(key)).replaceAll("");
    }

    private static Optional<String> nearest(String key, int maxDistance) {
        String letters = letters(key);
        return Stream.of(UrlSetting.values())
                .map(UrlSetting::key)
                .min(Comparator.comparingInt(known -> distance(letters, letters(known))))
                .filter(known -> distance(letters, letters(known)) <= Math.max(1, maxDistance));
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
            boolean isOfBackups = setting.scope() == Scope.RESTORE;
            if (!(setting.scope().isFromProcess() || isOfBackups) || !leavesOut(given, setting)) {
                continue;
            }
            String name = PROPERTY_PREFIX + setting.key().toLowerCase(Locale.ROOT);
            String value = properties.apply(name);
            if (value == null) {
                name = ENVIRONMENT_PREFIX + setting.key();
                value = environment.apply(name);
            }
            if (value == null || value.isBlank()) {
                continue;
            } else if (isOfBackups) {
                throw error(name + " has no effect, because each database has its own backups: remove it, and add "
                        + setting.key() + " to the URL.");
            }
            settings.put(setting, setting.checked(value));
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

    /** Returns the Levenshtein distance of two strings, in which two swapped neighbors count as one change. */
    private static int distance(String a, String b) {
        int[][] costs = new int[a.length() + 1][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            for (int j = 0; j <= b.length(); j++) {
                if (i == 0 || j == 0) {
                    costs[i][j] = i + j;
                    continue;
                }
                int replaced = costs[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                costs[i][j] = Math.min(replaced, Math.min(costs[i - 1][j], costs[i][j - 1]) + 1);
                if (i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1)) {
                    costs[i][j] = Math.min(costs[i][j], costs[i - 2][j - 2] + 1);
                }
            }
        }
        return costs[a.length()][b.length()];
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
