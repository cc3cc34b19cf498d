package org.flotilladb.sqltests.jdbc;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates the rows of a table and queries on it. Some queries can be pushed down, some cannot, and some fail. */
final class GeneratedQueries {
    static final String TABLE =
            "CREATE TABLE t (id INT PRIMARY KEY, g INT, k SMALLINT, i INT, b BIGINT, n NUMERIC(12, 2),"
                    + " d DOUBLE PRECISION, r REAL, f BOOLEAN, s VARCHAR(9), c CHAR(3), x VARCHAR_IGNORECASE(9), dt DATE, ts TIMESTAMP,"
                    + " e ENUM('z', 'a'), a INT ARRAY, z INT)";

    /** With each kind of key that loses information, and each that does not. */
    static final List<String> INDEXES = List.of(
            "g DESC, f",
            "k, s DESC, i",
            "n, k",
            "s, x, dt",
            "ts DESC, d DESC, r",
            "e, c, b",
            "dt, n DESC",
            "a, g",
            "x",
            "i NULLS LAST");

    private static final String[] TEXTS = {
        "''", "'a'", "'A'", "'a '", "'b'", "'B'", "'ä'", "'ab'", "U&'\\+01F600'", "U&'\\FFFD'", "U&'a\\0000%'", "'_\\b'"
    };
    private static final String[] COMPARISONS = {
        "=", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM", "IS NOT DISTINCT FROM"
    };

    record Query(String sql, List<Object> parameters) {}

    private final Random random;
    private final int rowCount;
    private List<Object> parameters;

    GeneratedQueries(long seed, int rowCount) {
        this.random = new Random(seed);
        this.rowCount = rowCount;
    }

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String orNull(Object value) {
        return random.nextInt(6) == 0 ? "NULL" : value.toString();
    }

    private String small() {
        return Integer.toString(random.nextInt(9) - 3);
    }

    private String several(int most, Supplier<String> item) {
        return Stream.generate(item).limit(1 + random.nextInt(most)).collect(Collectors.joining(", "));
    }

    String insert() {
        List<String> rows = new ArrayList<>();
        for (int id = 1; id <= rowCount; id++) {
            rows.add(String.join(
                    ", ",
                    Integer.toString(id),
                    orNull(random.nextInt(5)),
                    orNull(small()),
                    orNull(random.nextInt(40) == 0 ? any("2147483647", "-2147483648") : random.nextInt(200) - 100),
                    orNull(random.nextInt(9) == 0 ? any("9223372036854775807", "-9223372036854775808") : small()),
                    orNull(BigDecimal.valueOf(random.nextInt(900) - 300, 2)),
                    orNull(any("0.1", "1e17", "-1e17", "2", "'NaN'", "'-Infinity'", "0", "-0.0")),
                    orNull(any("0.1", "16777216", "1", "-2.5")),
                    orNull(random.nextBoolean()),
                    orNull(any(TEXTS)),
                    orNull(any(TEXTS)),
                    orNull(any(TEXTS)),
                    orNull(date()),
                    orNull("TIMESTAMP '2020-01-0" + (1 + random.nextInt(3)) + " 00:00:0" + random.nextInt(2) + "'"),
                    orNull(any("'z'", "'a'")),
                    orNull("ARRAY[" + small() + ", NULL]"),
                    "NULL"));
        }
        return "INSERT INTO t VALUES (" + String.join("), (", rows) + ")";
    }

    private String date() {
        return "DATE '2020-01-0" + (1 + random.nextInt(4)) + "'";
    }

    private String parameter(Object... choices) {
        parameters.add(choices[random.nextInt(choices.length)]);
        return "?";
    }

    private String number(int depth) {
        return switch (random.nextInt(depth == 0 ? 6 : 9)) {
            case 0 -> any("d", "r", "z", "id", "_ROWID_", "n", "b", "i");
            case 1, 2, 3, 4, 5 -> any("g", "k", "i", "b", "n");
            case 6 -> "(" + number(depth - 1) + any(" + ", " - ", " * ", " / ") + number(depth - 1) + ")";
            case 7 ->
                "(" + number(depth - 1) + any(" + ", " - ", " * ", " / ") + any("2", "-1", "1.5", "3000000000") + ")";
            default ->
                any("ABS(k)", "COALESCE(g, k)", "(k + g)", "(n * k)", "(k - g)", "CASE WHEN f THEN i ELSE k END");
        };
    }

    private String numberConstant() {
        return switch (random.nextInt(8)) {
            case 0 -> any("NULL", "1.50", "0.1", "1e0", "16777217", "9223372036854775807", "'2'", "CAST(0.1 AS REAL)");
            case 1 -> parameter(1, 2L, null, new BigDecimal("0.5"), 0.1, "1");
            default -> small();
        };
    }

    private String condition(int depth) {
        String not = any("", "", "NOT ");
        String comparison = " " + any(COMPARISONS) + " ";
        return switch (random.nextInt(depth == 0 ? 12 : 18)) {
            case 0, 1 -> number(1) + comparison + numberConstant();
            case 2 -> number(1) + comparison + number(1);
            case 3 -> number(0) + " " + not + "BETWEEN " + numberConstant() + " AND " + any(small(), "g", "50", "NULL");
            case 4 -> number(0) + " " + not + "IN (" + several(4, this::numberConstant) + ")";
            case 5 -> anyColumn() + " IS " + not + "NULL";
            case 6 ->
                any("s", "s", "s", "c", "x")
                        + comparison
                        + (random.nextInt(4) == 0 ? parameter("a", "B", null) : any(TEXTS));
            case 7 ->
                any("f", "NOT f", "f IS TRUE", "f IS NOT FALSE", "f IS UNKNOWN", "f = (k > 0)", "(k > g) IS NOT TRUE");
            case 8 ->
                any("dt", "dt", "ts")
                        + comparison
                        + (random.nextInt(4) == 0
                                ? parameter(LocalDate.of(2020, 1, 2))
                                : any(date(), "'2020-01-02'", "ts"));
            case 9 -> "id " + any("<", ">=", "<>") + " " + random.nextInt(rowCount + 9);
            case 10 ->
                any(
                        "s " + not + "IN (" + several(3, () -> any(TEXTS)) + ")",
                        like(),
                        like(),
                        "e = 'a'",
                        "id IN (1, 5, 77)");
            case 11 -> any("k + ", "n * ") + parameter(1, 2L, new BigDecimal("0.5"), null) + comparison + small();
            case 12 -> "NOT (" + condition(depth - 1) + ")";
            default -> "(" + condition(depth - 1) + any(" AND ", " OR ") + condition(depth - 1) + ")";
        };
    }

    private String like() {
        String pattern = several(3, () -> any("a", "A", "b", "ä", "%", "%", "_", "\\_", "\\", "!%"))
                .replace(", ", "");
        return any("s", "s", "s", "x", "c")
                + any(" ", " NOT ")
                + any("LIKE ", "LIKE ", "ILIKE ")
                + (random.nextInt(4) == 0
                        ? any("", "'%' || ") + parameter(pattern, pattern, null)
                        : "'" + pattern + "'")
                + any("", "", " ESCAPE '!'", " ESCAPE ''");
    }

    private String anyColumn() {
        return any("g", "k", "i", "b", "n", "d", "r", "f", "s", "c", "x", "dt", "ts", "e", "a", "z");
    }

    private String aggregate() {
        return switch (random.nextInt(14)) {
            case 0, 1 -> "COUNT(*)";
            case 2, 3 -> "COUNT(" + anyColumn() + ")";
            case 4, 5, 6 -> "SUM(" + number(1) + ")";
            case 7, 8 -> "AVG(" + number(1) + ")";
            case 9, 10 -> any("MIN(", "MAX(") + any(number(1), "s", "dt", "ts", "f", anyColumn()) + ")";
            case 11, 12 -> any("SUM(k) + COUNT(*)", "COALESCE(MAX(z), MIN(k))", "SUM(k) * 2", "SUM(i) / COUNT(i)");
            default ->
                any("COUNT(DISTINCT k)", "SUM(k) FILTER (WHERE f)", "SUM(COUNT(*)) OVER ()", "BIT_OR_AGG(k)", "SUM(2)");
        };
    }

    private String where() {
        return random.nextInt(4) == 0 ? "" : " WHERE " + condition(2);
    }

    Query next() {
        parameters = new ArrayList<>();
        String sql = switch (random.nextInt(12)) {
            case 0, 1, 2 -> "SELECT " + several(3, this::aggregate) + " FROM t" + where();
            case 3, 4, 5, 6 -> grouped();
            case 7, 8 ->
                "SELECT " + several(3, () -> any(anyColumn(), number(1), "UPPER(s)")) + " FROM t" + where()
                        + any(
                                "",
                                " ORDER BY id",
                                " ORDER BY id DESC LIMIT 7",
                                " ORDER BY i, id LIMIT 9 OFFSET 2",
                                " ORDER BY " + anyColumn() + direction() + ", id LIMIT 5",
                                " ORDER BY b LIMIT 1");
            case 9 -> "SELECT id, (SELECT " + aggregate() + " FROM t" + where() + ") FROM t o WHERE id < 3";
            case 10 -> "SELECT v, s FROM t " + any("", "LEFT ") + "JOIN (VALUES 1, 2, 2) u(v) ON v = k" + where();
            default ->
                any(
                        "SELECT * FROM (SELECT k, SUM(i) total FROM t GROUP BY k) WHERE k > 0",
                        "SELECT id FROM t o WHERE id < 20 AND k < (SELECT COUNT(*) FROM t WHERE i = o.i)",
                        "SELECT k, i, COUNT(*) FROM t GROUP BY k",
                        "SELECT k, z, COUNT(*), ROWNUM() FROM t GROUP BY k",
                        "SELECT k, ROW_NUMBER() OVER (ORDER BY i, id) FROM t WHERE f",
                        "SELECT COUNT(*) c FROM t WHERE f HAVING c > 3",
                        "SELECT DISTINCT k FROM t WHERE i > 0 UNION ALL SELECT MAX(k) FROM t",
                        "SELECT id, SUM(i) FROM t WHERE id > 5 GROUP BY id");
        };
        return new Query(sql, parameters);
    }

    /** A query that names mostly the columns of one index. */
    Query nextOnIndex() {
        parameters = new ArrayList<>();
        String[] columns = INDEXES.get(random.nextInt(INDEXES.size()))
                .replaceAll(" [A-Z]+", "")
                .split(", ");
        String first = columns[0];
        Supplier<String> column = () -> random.nextInt(8) == 0 ? any("id", "b") : any(columns);
        String where = any(
                "",
                " WHERE " + range(first),
                " WHERE " + range(first),
                " WHERE " + range(first) + " AND " + range(column.get()));
        String limit = " LIMIT " + any("1", "3", "20") + any("", "", " OFFSET 2", " OFFSET 40");
        String sql = switch (random.nextInt(11)) {
            case 0 -> "SELECT " + several(3, column) + " FROM t" + where;
            case 1 -> "SELECT DISTINCT " + several(2, column) + " FROM t" + where;
            case 2, 3 -> "SELECT " + several(2, () -> aggregateOf(column.get())) + " FROM t" + where;
            case 4 -> "SELECT " + any(first, aggregateOf(column.get())) + " FROM t" + where + " GROUP BY " + first;
            case 5 ->
                "SELECT * FROM t" + where + " ORDER BY " + several(2, () -> column.get() + direction()) + ", id"
                        + any("", " DESC") + limit;
            case 6 ->
                "SELECT id, k FROM t WHERE " + first + " = " + valueOf(first) + " ORDER BY "
                        + any("", column.get() + direction() + ", ") + "id" + any("", " DESC") + limit;
            case 10 ->
                "SELECT id FROM t WHERE " + first + " = " + valueOf(first) + " ORDER BY " + columns[1 % columns.length]
                        + direction() + " LIMIT 1";
            case 7 ->
                "SELECT id FROM t o WHERE id < 90 AND " + any("", "NOT ") + "EXISTS (SELECT " + any("*", "1", "b")
                        + " FROM t WHERE " + first + " = o." + first + any("", " AND id > o.id", " AND b = o.k") + ")";
            case 8 ->
                "SELECT o.id, t.id, t." + column.get() + " FROM t o " + any("", "LEFT ") + "JOIN t ON t." + first
                        + " = o." + first + any("", " AND t.k = o.g") + " WHERE o.id < 25";
            default ->
                "SELECT id, (SELECT " + any("COUNT(*)", "MAX(id)", "COUNT(DISTINCT " + column.get() + ")")
                        + " FROM t WHERE " + any(first + " = o." + first, "id = o.i", "g = o.k")
                        + ") FROM t o WHERE id IN (SELECT i FROM t WHERE k = 1)";
        };
        return new Query(sql, parameters);
    }

    private String direction() {
        return any("", "", " DESC", " DESC", " NULLS LAST", " DESC NULLS FIRST");
    }

    private String aggregateOf(String column) {
        return any("COUNT(*)", "COUNT(*)", "COUNT(#)", "COUNT(DISTINCT #)", "MIN(#)", "MAX(#)", "SUM(#)")
                .replace("#", column);
    }

    private String range(String column) {
        return column
                + switch (random.nextInt(6)) {
                    case 0 -> any(" IS NULL", " IS NOT NULL");
                    case 1 -> " IN (" + several(4, () -> valueOf(column)) + ")";
                    default -> any(" = ", " = ", " > ", " <= ", " <> ") + valueOf(column);
                };
    }

    private String valueOf(String column) {
        return switch (column) {
            case "s", "c", "x" -> any(TEXTS);
            case "dt", "ts" -> date();
            case "e" -> any("'a'", "'z'");
            case "f" -> any("TRUE", "FALSE");
            case "a" -> "ARRAY[" + small() + ", NULL]";
            default -> any(small(), small(), "0.1", "1.50");
        };
    }

    private String grouped() {
        String keys = several(2, () -> any("g", "g", "k", "f", "s", "k + g", "k / 2", anyColumn()));
        return "SELECT " + (random.nextInt(5) == 0 ? "" : keys + ", ") + several(3, this::aggregate) + " total FROM t"
                + where()
                + " GROUP BY " + keys
                + any("", "", " HAVING COUNT(*) > 9", " HAVING total IS NOT NULL", " ORDER BY SUM(k)");
    }
}
