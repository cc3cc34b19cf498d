package org.flotilladb.sqltests.translation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Generates statements with the translated forms, whose results PostgreSQL and Flotilla must agree on. */
final class FormsGrammar {
    /** The key of an index, and its condition. */
    private static final List<List<String>> INDEXES = List.of(
            List.of("a", ""),
            List.of("a, b", ""),
            List.of("LOWER(s)", ""),
            List.of("a", "b > 1"),
            List.of("s, a", "a IS NOT NULL"),
            List.of("LOWER(s)", "b IS NULL"),
            List.of("(a + b), UPPER(s)", ""),
            List.of("(doc->>'k')", ""),
            List.of("(COALESCE(a, 0))", "s = 'a' AND b = 1"),
            List.of("(doc->'o'->>'k') DESC", ""),
            List.of("b", "s = 'B'"));

    private final Random random;
    private final boolean hasStandardJson;
    private final List<List<String>> targets = new ArrayList<>(List.of(List.of("id", "")));

    /** @param hasStandardJson PostgreSQL has JSON_VALUE since version 17 */
    FormsGrammar(Random random, boolean hasStandardJson) {
        this.random = random;
        this.hasStandardJson = hasStandardJson;
    }

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    List<String> schema() {
        List<String> schema = new ArrayList<>(List.of(
                "CREATE TABLE t (id " + any("INT", "BIGINT", "NUMERIC(4)")
                        + " PRIMARY KEY, a INT, b INT DEFAULT 2, s VARCHAR(9), doc jsonb DEFAULT '{}', n INT CHECK (n < 40) DEFAULT 0 NOT NULL)",
                "CREATE TABLE u (id INT, a INT, s VARCHAR(9))",
                "INSERT INTO u VALUES (1, 1, 'a'), (2, NULL, 'b'), (3, 2, 'Ab'), (4, 3, NULL), (4, 4, 'c')"));
        List<List<String>> indexes = new ArrayList<>(INDEXES);
        Collections.shuffle(indexes, random);
        for (List<String> index : indexes.subList(0, 4)) {
            boolean isUnique = random.nextInt(3) == 0 && !index.getFirst().endsWith("DESC");
            schema.add("CREATE " + (isUnique ? "UNIQUE " : "") + "INDEX ON t " + target(index));
            if (isUnique) {
                targets.add(index);
            }
        }
        if (hasStandardJson) {
            schema.add("CREATE INDEX ON t (JSON_VALUE(doc, '" + any("$.k", "$.o.k") + "'))");
        }
        return schema;
    }

    private static String target(List<String> index) {
        return "(" + index.getFirst() + ")" + (index.getLast().isEmpty() ? "" : " WHERE " + index.getLast());
    }

    private String maybeParameter(String literal) {
        return random.nextInt(3) == 0 ? "{" + literal + "}" : literal;
    }

    private String number(int bound) {
        return maybeParameter(Integer.toString(random.nextInt(bound)));
    }

    private String text() {
        return maybeParameter(any("'a'", "'A'", "'b'", "'B'", "'ab'", "'1'", "'true'"));
    }

    private String json(int depth) {
        return switch (random.nextInt(depth == 0 ? 2 : 5)) {
            case 0, 1 -> any("1", "1.0", "2", "10", "-0.5", "\"a\"", "\"b\"", "\"1\"", "true", "null");
            case 2 -> "[" + json(depth - 1) + any("", ", " + json(depth - 1)) + "]";
            default -> "{\"k\": " + json(depth - 1) + any("", ", \"o\": " + json(depth - 1)) + "}";
        };
    }

    /** PostgreSQL takes a scalar for an array of itself in some operators, so each document is an object. */
    private String document() {
        return maybeParameter(
                        "'{\"k\": " + json(0) + ", \"o\": " + json(2) + ", \"l\": [" + json(1) + ", " + json(1) + "]}'")
                + "::jsonb";
    }

    private String member() {
        return any(
                "doc->>'k'",
                "doc->>" + maybeParameter("'k'"),
                "doc->'o'->>'k'",
                "doc->'l'->>" + any("0", "1", "-1", "5"),
                "doc->'l'->0->>'k'",
                hasStandardJson
                        ? "JSON_VALUE(doc, '" + any("$.k", "$.o.k", "strict $.o.k", "$.l.k", "$.l[last]", "$.k[0]")
                                + "')"
                        : "s");
    }

    private String condition() {
        return switch (random.nextInt(12)) {
            case 0 -> "id = " + number(20);
            case 1 -> "a " + any("=", "<", ">=") + " " + number(6) + any("", " AND b > 1", " AND s = 'B'");
            case 2, 3 ->
                "LOWER(t.s) " + any("= " + text(), "IN ('a', 'ab')", "LIKE 'a%'", "IS NULL", "> 'a'")
                        + any("", " AND b IS NULL");
            case 4 -> "a + b = " + number(8) + any("", " AND UPPER(s) = " + text());
            case 5 -> "COALESCE(a, 0) < " + number(4) + any("", " AND s = 'a'", " AND b = 1 AND s = 'a'");
            case 6, 7 -> member() + any(" = " + text(), " = " + text(), " IS NULL", " IN ('a', '2')");
            case 8 ->
                any("doc->'o'", "doc->'k'", "(doc->'l'->0)") + " " + any("=", "<>", "<", ">=") + " '" + json(1) + "'"
                        + any("", "::jsonb");
            case 9 -> any("doc", "doc->'o'", "doc->'l'") + " " + any("@>", "<@") + " '" + json(2) + "'";
            case 10 ->
                hasStandardJson
                        ? "JSON_EXISTS(doc, '" + any("$.o.k", "$.l.o", "strict $.l[1].k", "$.o[1]") + "')"
                        : "n > 3";
            default -> "(" + condition() + any(" OR ", " AND ") + condition() + ")";
        };
    }

    private String returning() {
        return any("", " RETURNING *", " RETURNING id, n + " + number(3), " RETURNING t.a, " + member());
    }

    private String row() {
        return "(" + number(20) + ", " + any(number(6), number(6), "NULL") + ", " + any(number(4), "NULL", "DEFAULT")
                + ", " + any(text(), text(), "NULL") + ", " + any(document(), document(), "DEFAULT") + ")";
    }

    private String upsert() {
        String source = random.nextInt(6) == 0
                ? "(id, a, s) SELECT id + " + number(18) + ", a, s FROM u WHERE a " + any("<", ">") + " " + number(5)
                        + " ORDER BY id, a"
                : "(id, a, b, s, doc) VALUES " + row() + any("", "", ", " + row(), ", " + row() + ", " + row());
        String target = random.nextInt(30) == 0
                ? target(INDEXES.get(random.nextInt(4)))
                : target(targets.get(random.nextInt(targets.size())));
        String update = "DO UPDATE SET n = t.n + " + any("1", "excluded.n + 2", number(3))
                + any(
                        "",
                        ", a = excluded.a",
                        ", s = COALESCE(excluded.s, t.s), b = DEFAULT",
                        ", doc = excluded.doc",
                        ", id = excluded.id",
                        ", b = (SELECT MAX(u.a) FROM u WHERE u.id = excluded.a)")
                + any("", "", " WHERE t.n < " + number(9), " WHERE t.a IS DISTINCT FROM excluded.a");
        return "INSERT INTO t " + source + " ON CONFLICT "
                + any("DO NOTHING", target + " DO NOTHING", target + " " + update, target + " " + update) + returning();
    }

    String statement() {
        return switch (random.nextInt(14)) {
            case 0, 1, 2, 3, 4 -> upsert();
            case 5 ->
                "UPDATE t SET n = n + 1, doc = jsonb_set(doc, '"
                        + any("{o}", "{x}", "{l,0}", "{l,-1}", "{l,7}", "{l,-9}", "{y,z}") + "', '" + json(1) + "'"
                        + any("", ", false") + ") WHERE " + condition() + returning();
            case 6 -> "DELETE FROM t WHERE id < " + number(20) + " AND " + condition() + returning();
            case 7 -> "DELETE FROM t USING u WHERE u.a = t.a AND u.id = t.b" + any("", " RETURNING t.id");
            case 8 ->
                "SELECT u.id, t.id FROM u " + any("", "LEFT ") + "JOIN t ON " + any("LOWER(t.s)", "t.doc->>'k'")
                        + " = u.s" + any("", " AND b IS NULL", " WHERE b IS NULL");
            case 9 ->
                "SELECT id" + any("", ", LOWER(s)") + " FROM t " + any("", "WHERE b IS NULL ") + "ORDER BY LOWER(s)"
                        + any("", " DESC") + ", id LIMIT 3";
            default ->
                "SELECT id, " + member() + ", "
                        + (hasStandardJson
                                ? "JSON_QUERY(doc, '" + any("$.o", "$.l.k", "strict $.l[0]") + "')"
                                : "doc->'o'")
                        + " FROM t WHERE " + condition();
        };
    }
}
