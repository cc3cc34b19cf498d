package org.flotilladb.sqltests.comparison;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/** Generates joins of up to eight small tables, whose keys have all kinds of types and values that are equal only by H2's rules. */
final class JoinGrammar {
    static final int TABLES = 4;
    private static final int ROWS = 7;

    /** Ends an inner query into which H2 would pass conditions although they change its rows. */
    static final String CLOSED = " /* closed */";

    /** Columns whose values H2 can compare with one another. */
    private record Family(List<String> types, List<String> values) {}

    private static final List<Family> FAMILIES = List.of(
            new Family(
                    List.of(
                            "TINYINT",
                            "INT",
                            "BIGINT",
                            "NUMERIC(9, 2)",
                            "NUMERIC(30)",
                            "DECFLOAT",
                            "REAL",
                            "DOUBLE",
                            "VARCHAR(9)"),
                    List.of("0", "1", "1.0", "2", "0.1", "100", "-1")),
            new Family(
                    List.of("VARCHAR(9)", "CHAR(4)", "CHAR(6)", "VARCHAR_IGNORECASE(9)"),
                    List.of("'a'", "'A'", "'a '", "'\u00e4'", "'ss'", "'\u00df'", "''")),
            new Family(
                    List.of("DATE", "TIMESTAMP", "TIMESTAMP WITH TIME ZONE"),
                    List.of(
                            "TIMESTAMP '2024-03-31 00:00:00'",
                            "TIMESTAMP WITH TIME ZONE '2024-03-31 00:00:00+01'",
                            "TIMESTAMP WITH TIME ZONE '2024-03-30 23:00:00+00'",
                            "TIMESTAMP '2024-03-31 02:30:00'",
                            "DATE '2024-04-01'")),
            new Family(
                    List.of("TIME", "TIME WITH TIME ZONE"),
                    List.of(
                            "TIME '10:00:00'",
                            "TIME WITH TIME ZONE '10:00:00+02'",
                            "TIME WITH TIME ZONE '09:00:00+01'")),
            new Family(
                    List.of("VARBINARY(16)", "BINARY(16)", "UUID"),
                    List.of("X'00000000000000000000000000000001'", "X'01000000000000000000000000000000'")),
            new Family(
                    List.of("INTERVAL DAY", "INTERVAL HOUR(4)", "INTERVAL DAY TO SECOND"),
                    List.of("INTERVAL '1' DAY", "INTERVAL '24' HOUR", "INTERVAL '2' DAY")),
            new Family(List.of("BOOLEAN"), List.of("TRUE", "FALSE")),
            new Family(List.of("ENUM('x', 'y')", "VARCHAR(9)"), List.of("'x'", "'y'")),
            new Family(List.of("INT ARRAY", "BIGINT ARRAY"), List.of("ARRAY[1]", "ARRAY[1, NULL]", "ARRAY[]")));

    private final Random random;
    private int names;
    private Family family = FAMILIES.getFirst();

    JoinGrammar(Random random) {
        this.random = random;
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String oneOf(String... choices) {
        return any(List.of(choices));
    }

    private boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    /** The column {@code k} has a type of one family in all tables, and no index: H2's own searches miss some equal values. */
    List<String> schema() {
        family = any(oneIn(2) ? FAMILIES : FAMILIES.subList(0, 3));
        List<String> schema = new ArrayList<>(List.of("SET TIME ZONE 'Europe/Berlin'"));
        for (int table = 0; table < TABLES; table++) {
            schema.add("CREATE TABLE t" + table + " (id " + oneOf("INT PRIMARY KEY", "BIGINT PRIMARY KEY", "INT UNIQUE")
                    + ", a INT, b INT, k " + any(family.types) + ")");
            for (int id = 1; id <= ROWS - table; id++) {
                schema.add("INSERT INTO t" + table + " VALUES (" + id + ", " + small() + ", " + small() + ", "
                        + (oneIn(6) ? "NULL" : any(family.values)) + ")");
            }
            schema.add("CREATE INDEX ON t" + table + oneOf(" (a)", " (a, b)", " (b DESC)", " (b, id)"));
            schema.add("CREATE " + oneOf("", "UNIQUE ") + "INDEX ON t" + table
                    + oneOf(" (a DESC, id)", " (b, a, id)", " (a, id DESC)"));
        }
        schema.add("CREATE VIEW grouped AS SELECT a id, COUNT(*) a, MAX(b) b, MIN(id) k FROM t0 GROUP BY a");
        return schema;
    }

    /** Indexes for Flotilla alone. */
    List<String> indexesOfKeys() {
        return List.of("CREATE INDEX ON t0 (k)", "CREATE INDEX ON t1 (k DESC, a)");
    }

    /** The same tables with more rows. A column has few values, many, or one that is common among rare ones. */
    List<String> largeSchema(int rows) {
        List<String> schema = new ArrayList<>(schema());
        schema.removeIf(each -> each.startsWith("INSERT"));
        for (int table = 0; table < TABLES; table++) {
            schema.add("INSERT INTO t%d SELECT x, %s, %s, NULL FROM SYSTEM_RANGE(1, %d)"
                    .formatted(table, spread(), spread(), table == 3 ? rows / 100 : rows));
        }
        schema.add("ANALYZE");
        return schema;
    }

    private String spread() {
        return oneOf("MOD(x, 5)", "MOD(x * 7, 2000)", "x / 3", "CASE WHEN MOD(x, 10) > 0 THEN 1 ELSE x / 20 END");
    }

    private String small() {
        return oneIn(6) ? "NULL" : Integer.toString(random.nextInt(5));
    }

    private String key() {
        return "CAST(" + any(family.values) + " AS " + any(family.types) + ")";
    }

    private String number() {
        return oneIn(3) ? "?" : Integer.toString(random.nextInt(5));
    }

    private String table() {
        return "t" + random.nextInt(TABLES);
    }

    /** Returns a query whose rows depend on no plan, or a change. */
    String statement() {
        String alias = "x" + ++names;
        return switch (random.nextInt(12)) {
            case 0 ->
                "UPDATE " + table() + " " + alias + " SET b = " + subquery("MAX(%s.b)", alias) + " WHERE "
                        + filter(alias, true);
            case 1 ->
                "DELETE FROM " + table() + " " + alias + " WHERE " + filter(alias, true) + " AND "
                        + filter(alias, true);
            case 2 ->
                "MERGE INTO t0 " + alias + " USING (SELECT DISTINCT b FROM " + table() + ") s ON " + alias + ".b "
                        + oneOf("=", "+ 1 =") + " s.b WHEN MATCHED THEN UPDATE SET a = s.b";
            case 3, 4, 5, 6 -> shortQuery(alias);
            default -> query();
        };
    }

    /** What applications ask of one table or view. */
    private String shortQuery(String alias) {
        String one = alias + "." + oneOf("id", "a", "b");
        String other = alias + "." + oneOf("id", "a", "b");
        String direction = oneOf("", " DESC", " NULLS LAST", " DESC NULLS FIRST");
        String page = " LIMIT 5 OFFSET " + oneOf("0", "1", "?");
        String where = " WHERE " + (oneIn(4) ? "TRUE" : filter(alias, true))
                + (oneIn(2) ? " AND " + filter(alias, false) : "");
        return switch (random.nextInt(10)) {
            case 6 ->
                "SELECT %s, %s FROM %s %s%s UNION ALL SELECT %s a, b FROM %s ORDER BY 1%s, 2%s"
                        .formatted(one, other, table(), alias, where, oneOf("", "DISTINCT"), table(), direction, page);
            case 5 ->
                "WITH w AS %s SELECT %s, z.id FROM w %s JOIN w z ON %s%s"
                        .formatted(innerQuery(), one, alias, link("z", alias), where);
            case 0 ->
                "SELECT %s(%s), COALESCE(MAX(%s), 0) + 1 FROM %s %s%s"
                        .formatted(oneOf("MIN", "MAX"), one, other, table(), alias, where);
            case 1, 4 ->
                "SELECT %s, %s, COUNT(*), SUM(z.b) FROM %s %s %s JOIN %s z ON %s%s GROUP BY %1$s, %2$s ORDER BY 1%s, 2 LIMIT %s"
                        .formatted(
                                one,
                                other,
                                table(),
                                alias,
                                oneOf("LEFT", ""),
                                table(),
                                link("z", alias),
                                oneIn(2) ? "" : where,
                                direction,
                                oneOf("1", "1 OFFSET 1", "?"));
            case 7 ->
                "SELECT %s, %s.id, COUNT(*) FROM t3 %2$s JOIN %s z ON %s GROUP BY %2$s.id ORDER BY 1%s, 2 LIMIT 1"
                        .formatted(one, alias, table(), link("z", alias), direction);
            case 2 ->
                "SELECT %s FROM %s %s LEFT JOIN %s y ON y.%s = %s LEFT JOIN %s z ON z.id = %s%s"
                        .formatted(
                                oneOf(one, "COUNT(*)", "z.a"),
                                table(),
                                alias,
                                table(),
                                oneOf("id", "id", "a"),
                                other,
                                table(),
                                oneOf("y.a", one),
                                where);
            case 3 ->
                "SELECT * FROM (SELECT a, ROW_NUMBER() OVER (ORDER BY %s%s, id) id, id b FROM %s y WHERE %s) %s WHERE %5$s.id %s AND %s"
                        .formatted(
                                oneOf("a", "b", "a + b"),
                                direction,
                                table(),
                                filter("y", false),
                                alias,
                                oneOf("<= ", "= ", "BETWEEN 2 AND ") + number(),
                                filter(alias, false));
            default ->
                "SELECT %s, %s FROM %s %s%s ORDER BY 1%s, 2%s"
                        .formatted(one, other, oneIn(3) ? table() : innerQuery(), alias, where, direction, page);
        };
    }

    private String innerQuery() {
        String plain = "SELECT id, a, b, k FROM " + table() + " y WHERE " + filter("y", false);
        String window = oneOf("RANK()", "SUM(id)") + " OVER (PARTITION BY " + oneOf("a", "a, b", "b") + " ORDER BY id)";
        String sql = switch (random.nextInt(7)) {
            case 0 ->
                "SELECT id, a, b, NULL k FROM %s %s SELECT %s, a, b, NULL FROM %s %s"
                        .formatted(
                                table(),
                                oneOf("UNION ALL", "UNION ALL", "UNION", "EXCEPT", "INTERSECT"),
                                oneOf("id", "id", "id + 1", "CAST(id AS BIGINT)"),
                                table(),
                                oneOf("", "", "WHERE a > ?"));
            case 1 -> "SELECT " + window + " id, a, b, k FROM " + table();
            case 2 -> plain + " QUALIFY " + window + " < 3" + CLOSED;
            case 3 ->
                "SELECT MAX(id) id, a, " + oneOf("b", "COUNT(b) b") + ", NULL k FROM " + table() + " GROUP BY a, b"
                        + oneOf("", " HAVING COUNT(*) < 2");
            case 4 -> "SELECT DISTINCT a + 1 id, a, b, NULL k FROM " + table();
            case 5 -> "SELECT * FROM " + innerQuery() + " y WHERE " + filter("y", false);
            default -> plain;
        };
        return "(" + sql + ")";
    }

    private String query() {
        List<String> aliases = new ArrayList<>();
        StringBuilder from = new StringBuilder(join(aliases, 1 + random.nextInt(oneIn(6) ? 7 : 4)));
        List<String> where = new ArrayList<>(List.of("TRUE"));
        if (oneIn(3)) {
            String earlier = any(aliases);
            from.append(", ").append(source(aliases));
            where.add(link(aliases.get(aliases.size() - 1), earlier));
        }
        for (int count = random.nextInt(3); count > 0; count--) {
            where.add(oneIn(5) ? link(any(aliases), any(aliases)) : filter(any(aliases), true));
        }
        String rest = " FROM " + from + " WHERE " + String.join(" AND ", where);
        String ids = aliases.stream().map(each -> each + ".id").collect(Collectors.joining(", "));
        String key = any(aliases) + "." + oneOf("id", "a", "b");
        return switch (random.nextInt(6)) {
            case 0 -> "SELECT " + key + ", COUNT(*), SUM(" + any(aliases) + ".b)" + rest + " GROUP BY " + key;
            case 1 ->
                "SELECT " + key + rest + " ORDER BY " + key + oneOf("", " DESC") + " LIMIT " + (1 + random.nextInt(4));
            case 2 -> "SELECT " + ids + rest + " ORDER BY " + key + oneOf("", " DESC") + ", " + ids + " LIMIT 5";
            case 3 -> "SELECT " + ids + ", " + subquery("COUNT(%s.a)", any(aliases)) + rest;
            default -> "SELECT " + ids + rest;
        };
    }

    private String join(List<String> all, int count) {
        List<String> own = new ArrayList<>();
        StringBuilder sql = new StringBuilder(source(own));
        while (own.size() < count) {
            String earlier = any(own);
            List<String> next = new ArrayList<>();
            String joined =
                    own.size() + 2 <= count && oneIn(3) ? "(" + join(next, oneIn(4) ? 3 : 2) + ")" : source(next);
            sql.append(oneOf(
                            " JOIN ",
                            " JOIN ",
                            " LEFT JOIN ",
                            " LEFT JOIN ",
                            own.size() == 1 ? " RIGHT JOIN " : " JOIN "))
                    .append(joined)
                    .append(" ON ")
                    .append(link(any(next), earlier))
                    .append(oneIn(4) ? " AND " + filter(oneIn(3) ? earlier : any(next), false) : "");
            own.addAll(next);
        }
        all.addAll(own);
        return sql.toString();
    }

    private String source(List<String> aliases) {
        String alias = "x" + ++names;
        aliases.add(alias);
        String source = switch (random.nextInt(10)) {
            case 0 -> "(SELECT id, a, b, k FROM " + table() + " y WHERE " + filter("y", false) + ")";
            case 1 -> "(SELECT id, a, b, k FROM " + table() + " ORDER BY id LIMIT 4)";
            case 2 -> "(SELECT g.id, g.a, g.b, y.k FROM grouped g JOIN " + table() + " y ON y.id = g.k)";
            case 3 -> innerQuery();
            default -> table();
        };
        return source + " " + alias;
    }

    private String link(String one, String other) {
        String left = one + "." + oneOf("id", "id", "a", "b");
        String right = other + "." + oneOf("id", "a", "b");
        return switch (random.nextInt(10)) {
            case 0, 1, 2 -> one + ".k" + oneOf(" = ", " = ", " IS NOT DISTINCT FROM ") + other + ".k";
            case 3 -> left + " + 1 = " + right + " * 2";
            case 4 ->
                "(" + left + " = " + right + " AND " + filter(one, false) + " OR " + filter(other, false) + " AND "
                        + right + " = " + left + " AND " + filter(one, false) + ")";
            case 6 ->
                "(" + left + ", " + one + ".b)" + oneOf(" = ", " IS NOT DISTINCT FROM ") + "(" + right + ", " + other
                        + ".b)";
            case 5 -> left + " = " + right + " AND " + one + ".b" + oneOf(" = ", " <= ") + other + ".a";
            default -> left + " = " + right;
        };
    }

    private String filter(String alias, boolean mayHaveQuery) {
        String column = alias + "." + oneOf("id", "a", "b");
        String second = alias + "." + oneOf("id", "a", "b");
        return switch (random.nextInt(mayHaveQuery ? 21 : 12)) {
            case 0 -> column + oneOf(" IS NULL", " IS NOT NULL", " IS DISTINCT FROM 1");
            case 1 -> column + oneOf(" IN (", " NOT IN (") + number() + ", " + number() + ")";
            case 2 -> column + oneOf(" BETWEEN ", " NOT BETWEEN ") + number() + " AND 4";
            case 3 -> "COALESCE(" + column + ", 0) < 3";
            case 8 -> "(" + filter(alias, mayHaveQuery) + " OR " + second + " = " + number() + ")";
            case 9 ->
                "(" + oneOf("? IS NULL", "? < 2") + " OR " + column + oneOf(" = ", " = ", " > ", " <= ") + number()
                        + ")";
            case 10 ->
                "(%s %s %s OR %1$s = %s AND %s > %s)"
                        .formatted(column, oneOf(">", "<"), number(), number(), second, number());
            case 11 ->
                "(%s, %s) IN ((%s, %s), (%s, 1), (1, 2))".formatted(column, second, number(), number(), number());
            case 12, 13 -> oneOf("", "", "NOT ") + "EXISTS " + subquery("%s.a", alias);
            case 14, 15 -> column + oneOf(" IN ", " IN ", " NOT IN ") + subquery("%s.b", alias);
            case 16 ->
                "(%s, %s) IN (SELECT y.a, y.id FROM %s y WHERE %s)"
                        .formatted(column, second, table(), filter("y", false));
            case 18 ->
                "EXISTS (SELECT 1 FROM %s w WHERE w.k = %s.k AND w.b = %s)"
                        .formatted(table(), alias, oneOf(column, number()));
            case 19 -> "(%s.k %s %s OR %1$s.k = %s AND %s > 1)".formatted(alias, oneOf("<", ">"), key(), key(), column);
            case 20 ->
                oneOf(
                        "(%s, %s) IN (VALUES (1, ?), (2, 2), (3, NULL))".formatted(column, second),
                        number() + " IN " + subquery("%s.b", alias));
            case 17 -> column + oneOf(" = ", " <= ") + subquery("MAX(%s.id)", alias);
            default -> column + oneOf(" = ", " > ", " <= ", " <> ") + number();
        };
    }

    private String subquery(String value, String outer) {
        List<String> aliases = new ArrayList<>();
        String from = join(aliases, oneIn(4) ? 2 : 1);
        String condition = (oneIn(4) ? "TRUE" : link(any(aliases), outer))
                + (oneIn(2) ? " AND " + filter(any(aliases), false) : "");
        String alias = any(aliases);
        String rest = " FROM " + from + " WHERE " + condition;
        String key = alias + "." + oneOf("id", "a", "b");
        return switch (random.nextInt(6)) {
            case 0 -> "(SELECT " + key + rest + " ORDER BY " + key + oneOf("", " DESC") + " LIMIT 1)";
            case 1 -> "(SELECT COUNT(*)" + rest + " GROUP BY " + key + " ORDER BY 1 DESC LIMIT 1)";
            default -> "(SELECT " + value.replace("%s", alias) + rest + ")";
        };
    }
}
