package org.flotilladb.server.cli.dump;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;

/** What is known to give the same result in a dialect and in H2. Everything else may differ, although H2 accepts it. Stateless. */
final class EqualMeanings {
    /** Keywords that a parenthesis may follow. */
    static final Set<String> SYNTAX = words("""
            ALL AND ANY ARRAY AS BETWEEN BY CASE DISTINCT ELSE EXCEPT EXISTS FILTER FROM HAVING IN INTERSECT IS JOIN LIKE LIMIT NOT
            OFFSET ON OR OVER ROW SELECT SET SOME THEN UNION USING VALUES WHEN WHERE ZONE""");

    private static final Set<String> FUNCTIONS = words("""
            ABS AVG CEIL CEILING COALESCE COUNT DENSE_RANK EXP FIRST_VALUE FLOOR LAG LAST_VALUE LEAD LENGTH LN LOG10 LTRIM MAX MIN MOD
            NULLIF POWER RANK REPLACE ROUND ROW_NUMBER RTRIM SIGN SQRT SUM TRIM""");
    private static final Set<String> STANDARD_FUNCTIONS = words("""
            CHAR_LENGTH CHARACTER_LENGTH CONCAT CONCAT_WS CURRENT_TIME CURRENT_TIMESTAMP GREATEST LEAST LOCALTIME LOCALTIMESTAMP LOWER LPAD NOW
            OCTET_LENGTH REPEAT RPAD UPPER""");

    /** SQLite changes the case of ASCII letters only. */
    private static final Map<DumpDialect, Set<String>> OWN_FUNCTIONS = Map.of(
            DumpDialect.POSTGRESQL, words("ARRAY_AGG BOOL_AND BOOL_OR CARDINALITY EVERY RANDOM STRING_AGG TRUNC"),
            DumpDialect.MYSQL, words("DAYOFMONTH GROUP_CONCAT HOUR IFNULL LCASE MINUTE MONTH QUARTER RAND UCASE YEAR"),
            DumpDialect.SQLITE, words("GROUP_CONCAT IFNULL"));

    /** The databases differ for positions below 1. */
    private static final Set<String> WITH_POSITIONS = words("LEFT RIGHT SUBSTR SUBSTRING");

    private static final Pattern POSITIONS = Pattern.compile("[^ ]+ FROM [1-9]\\d*( FOR \\d+)?");
    private static final Set<String> FIELDS = words("YEAR QUARTER MONTH DAY HOUR MINUTE");

    /** H2 takes its own weeks from the locale. */
    private static final Map<String, String> POSTGRES_FIELDS = Map.of(
            "WEEK",
            "ISO_WEEK",
            "ISOYEAR",
            "ISO_WEEK_YEAR",
            "ISODOW",
            "ISO_DAY_OF_WEEK",
            "DOY",
            "DAY_OF_YEAR",
            "EPOCH",
            "EPOCH");

    private EqualMeanings() {}

    private static Set<String> words(String text) {
        return Set.of(text.split("\\s+", -1));
    }

    /** @param arguments as SQL of H2 */
    static boolean isFunction(String name, List<String> arguments, DumpDialect dialect) {
        if (WITH_POSITIONS.contains(name)) {
            return arguments.size() == 1
                    ? POSITIONS.matcher(arguments.get(0)).matches()
                    : arguments.stream().skip(1).allMatch(position -> position.matches("[1-9]\\d*"));
        }
        if (name.equals("DATE_TRUNC")) {
            return !arguments.isEmpty()
                    && FIELDS.stream().anyMatch(field -> arguments.get(0).equalsIgnoreCase("'" + field + "'"));
        }
        return FUNCTIONS.contains(name)
                || (dialect != DumpDialect.SQLITE && STANDARD_FUNCTIONS.contains(name))
                || OWN_FUNCTIONS.get(dialect).contains(name);
    }

    /** Returns H2's name for a field of EXTRACT, or null. */
    static String field(String name, DumpDialect dialect) {
        return FIELDS.contains(name) ? name : dialect == DumpDialect.POSTGRESQL ? POSTGRES_FIELDS.get(name) : null;
    }

    /** Whether a value of this type becomes the same text. For example, H2 writes 10 as 1E+1, and true as TRUE. */
    static boolean hasSameText(ColumnType type, DumpDialect dialect) {
        return (type.family() == ColumnType.Family.TEXT && type.form() != ColumnType.Form.PADDED)
                || type.family() == ColumnType.Family.INTEGER
                // SQLite keeps the text of a date, and no trailing zeros.
                || (dialect != DumpDialect.SQLITE
                        && (type.equals(ColumnType.DATE)
                                || type.equals(ColumnType.UUID)
                                || type.form() == ColumnType.Form.FIXED_POINT));
    }
}
