package org.flotilladb.engine.internal.mirror;

import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.h2.CaseFunctions;
import org.h2.engine.Database;
import org.h2.engine.Setting;

/** Compares the settings of a further URL with those of an open database. They hold for all sessions of the process. Stateless. */
final class OpenSettings {
    private OpenSettings() {}

    /** Returns a setting of the URL that does not hold, together with the value that does; or null. */
    static String conflict(Map<String, String> url, Map<String, String> opened, Database database) {
        for (Map.Entry<String, String> wanted : url.entrySet()) {
            String key = wanted.getKey();
            // H2 sets the values of the first URL again for each connection.
            if (key.equals("IFEXISTS") || isSame(key, wanted.getValue(), opened.get(key))) {
                continue;
            }
            String present = value(key, database);
            if (!isSame(key, wanted.getValue(), present)) {
                return key + "=" + wanted.getValue() + ", but this process has the database open with " + key + "="
                        + present;
            }
        }
        return null;
    }

    private static boolean isSame(String key, String wanted, String present) {
        return key.equals("DEFAULT_ESCAPE")
                ? wanted.equals(present)
                : wanted.equalsIgnoreCase(present) || (wanted + " STRENGTH TERTIARY").equalsIgnoreCase(present);
    }

    private static String value(String key, Database database) {
        return switch (key) {
            case "MODE" -> database.getMode().getName();
            case "DEFAULT_NULL_ORDERING" -> database.getDefaultNullOrdering().name();
            case "IGNORECASE" -> String.valueOf(database.getIgnoreCase());
            case "OPTIMIZE_REUSE_RESULTS" -> String.valueOf(database.getOptimizeReuseResults());
            case "IGNORE_CATALOGS" -> String.valueOf(database.getIgnoreCatalogs());
            case "REFERENTIAL_INTEGRITY" -> String.valueOf(database.getReferentialIntegrity());
            case "BUILTIN_ALIAS_OVERRIDE" -> String.valueOf(CaseFunctions.allowsOverride(database));
            case "QUERY_STATISTICS" -> String.valueOf(database.getQueryStatistics());
            case "ALLOW_LITERALS" -> List.of("NONE", "NUMBERS", "ALL").get(database.getAllowLiterals());
            case "COLLATION" -> {
                Setting stored = database.findSetting(key);
                yield stored == null ? "OFF" : stored.getStringValue();
            }
            default -> database.getSettings().getSettings().get(key);
        };
    }
}
