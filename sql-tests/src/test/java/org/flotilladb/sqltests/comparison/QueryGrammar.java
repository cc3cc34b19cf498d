package org.flotilladb.sqltests.comparison;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Generates queries. All tables, views and queries have the columns {@code id, a, b, s}, so each fits wherever another does. No result
 * depends on the plan: a limit follows a complete order, and no expression fails.
 */
sealed class QueryGrammar permits JudgedGrammar {
    static final List<String> TABLES = List.of("t1", "t2", "t3");
    static final int TABLE_ROWS = 24;

    /** @param cost about how many rows H2 reads if it reuses no result */
    record Rows(String sql, double count, double cost) {}

    final Random random;
    /** The tables and views, followed by the WITH queries that are in scope. */
    private final List<Rows> named;

    private final boolean hasParameters;
    private int names;
    /** The cost of the subqueries for one row of the query that is being generated. */
    private double rowCost;

    QueryGrammar(Random random, List<Rows> named, boolean hasParameters) {
        this.random = random;
        this.named = new ArrayList<>(named);
        this.hasParameters = hasParameters;
    }

    /** Tries until the result is within the limits. */
    static Rows within(double maxCount, double maxCost, Supplier<Rows> generator) {
        while (true) {
            Rows rows = generator.get();
            if (rows.count <= maxCount && rows.cost <= maxCost) {
                return rows;
            }
        }
    }

    String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    /** Half of all choices are the last name, so that a statement often uses it several times. */
    Rows source(int depth) {
        if (depth > 0 && oneIn(5)) {
            Rows query = query(depth - 1);
            return new Rows("(" + query.sql + ")", query.count, query.cost);
        }
        int chosen = oneIn(2) ? named.size() - 1 : random.nextInt(named.size());
        named.add(named.remove(chosen));
        return named.get(named.size() - 1);
    }

    Rows query(int depth) {
        double outerCost = rowCost;
        rowCost = 0;
        Rows query = switch (random.nextInt(depth > 0 ? 16 : 11)) {
            case 0, 1 -> grouped(depth);
            case 2 -> window(depth);
            case 3 -> distinct(depth);
            case 4 -> limited(depth);
            case 5, 6 -> join();
            case 11, 12 -> setOperation(depth);
            case 13, 14 -> with(depth);
            case 15 -> recursive(depth);
            default -> plain(depth);
        };
        rowCost = outerCost;
        return query;
    }

    /** Returns a query of one table or view that the indexes or the Stores can answer in a special way. */
    Rows ofOneTable(String table) {
        boolean isView = !TABLES.contains(table);
        String other = TABLES.get(random.nextInt(TABLES.size()));
        String where = oneIn(2) ? "" : " WHERE " + comparison("x");
        String sql = switch (isView ? 6 + random.nextInt(2) : random.nextInt(22)) {
            case 0 -> "SELECT DISTINCT a id, a, 0 b, 'c' s FROM " + table + " x WHERE a > " + number(3);
            case 1, 8 -> "SELECT a id, COUNT(*) a, SUM(b) b, MIN(s) s FROM " + table + " x GROUP BY x.a";
            case 2 -> "SELECT MAX(id) id, COUNT(a) a, SUM(b) b, MAX(s) s FROM " + table + " x" + where;
            case 3, 4, 9, 10, 11, 12, 13 ->
                "SELECT id, a, b, s FROM " + table + " x" + where + " ORDER BY "
                        + oneOf("s", "b DESC", "s DESC", "b, s", "a") + ", id" + limit(2);
            case 5, 20, 21 ->
                "SELECT id, a, b, s FROM " + table + " x WHERE " + oneOf("", "NOT ") + "EXISTS (SELECT y.s FROM "
                        + other + " y WHERE y.a = x.a + 1)";
            case 6 ->
                "SELECT x.id, y.a, y.b, x.s FROM " + table + " x LEFT JOIN " + other + " y ON y." + oneOf("a", "id")
                        + " = x.a" + (isView ? " WHERE " + list("x") : where);
            case 7 -> "SELECT id, a, b, s FROM " + table + " x WHERE " + list("x");
            case 15, 16, 17, 18, 19 ->
                "SELECT id, a, b, s FROM t2 x WHERE " + ofTwoColumns("x")
                        + oneOf("", "", "", " ORDER BY a, b, id" + limit(4), " ORDER BY a DESC, b DESC, id" + limit(4));
            default -> "SELECT id, a, b, s FROM " + table + " x WHERE a >= " + number(8);
        };
        return new Rows(sql, TABLE_ROWS, TABLE_ROWS * 4);
    }

    /** Returns FROM and WHERE. The aliases of the sources are added to the list. */
    Rows from(int depth, List<String> aliases) {
        Rows first = source(depth);
        aliases.add("x" + ++names);
        String sql = " FROM " + first.sql + " " + aliases.get(0);
        double count = first.count;
        double cost = first.cost;
        while (aliases.size() < 3 && oneIn(3 * aliases.size())) {
            Rows joined = source(depth);
            String alias = "x" + ++names;
            String column = oneOf("id", "id", "a", "b");
            double before = rowCost;
            sql += oneOf(" JOIN ", " LEFT JOIN ", " LEFT JOIN ", aliases.size() == 1 ? " RIGHT JOIN " : " JOIN ")
                    + joined.sql + " " + alias + " ON " + joinCondition(alias, column, any(aliases))
                    + (oneIn(3) ? " AND " + condition(alias, depth - 1) : "");
            cost += Math.max(count * joined.cost, joined.count * cost) + count * joined.count * (rowCost - before);
            rowCost = before;
            count = Math.max(count, joined.count) * (column.equals("id") ? 1.5 : 3);
            aliases.add(alias);
        }
        if (!oneIn(3)) {
            sql += " WHERE " + condition(any(aliases), depth);
        }
        return new Rows(sql, count, cost);
    }

    String joinCondition(String alias, String column, String outer) {
        String own = alias + "." + column;
        String other = outer + "." + oneOf("id", "a");
        return switch (random.nextInt(9)) {
            case 0 -> own + " + 1 = " + other;
            case 1 -> own + " IS NOT DISTINCT FROM " + other;
            case 2 ->
                "(" + own + " = " + other + " AND " + comparison(alias) + " OR " + comparison(outer) + " AND " + other
                        + " = " + own + ")";
            default -> own + " = " + other;
        };
    }

    /** Returns a join of tables with a condition on each, so that the estimates decide its order. */
    private Rows join() {
        List<String> aliases = new ArrayList<>();
        List<String> conditions = new ArrayList<>();
        StringBuilder from = new StringBuilder();
        for (int count = 2 + random.nextInt(2); aliases.size() < count; ) {
            String alias = "x" + ++names;
            String table = TABLES.get(random.nextInt(TABLES.size())) + " " + alias;
            String on =
                    aliases.isEmpty() ? "" : " ON " + joinCondition(alias, oneOf("id", "id", "a", "b"), any(aliases));
            from.append(aliases.isEmpty() ? "" : oneOf(" JOIN ", " JOIN ", " LEFT JOIN "))
                    .append(table)
                    .append(on);
            aliases.add(alias);
            conditions.add(oneIn(2) ? condition(alias, 0) : "TRUE");
        }
        return new Rows(
                "SELECT " + aliases.get(0) + ".id, " + any(aliases) + ".a, " + any(aliases) + ".b, " + any(aliases)
                        + ".s FROM " + from + " WHERE " + String.join(" AND ", conditions),
                4 * TABLE_ROWS,
                100 * TABLE_ROWS);
    }

    String any(List<String> aliases) {
        return aliases.get(random.nextInt(aliases.size()));
    }

    Rows select(String sql, Rows from, double count) {
        return new Rows(sql, count, from.cost + from.count * rowCost);
    }

    private Rows plain(int depth) {
        List<String> aliases = new ArrayList<>();
        Rows from = from(depth, aliases);
        String text = oneIn(8) ? "CAST(" + any(aliases) + ".b AS VARCHAR(20))" : any(aliases) + ".s";
        return select(
                "SELECT " + aliases.get(0) + ".id, " + value(any(aliases), "a", depth) + " a, "
                        + value(any(aliases), "b", depth) + " b, " + text + " s" + from.sql,
                from,
                from.count);
    }

    private Rows grouped(int depth) {
        List<String> aliases = new ArrayList<>();
        Rows from = from(depth, aliases);
        String key = oneIn(4) ? null : any(aliases) + "." + oneOf("a", "a", "id");
        String x = any(aliases);
        String having =
                oneIn(3) ? " HAVING COUNT(*) >= " + (depth > 0 ? "MOD(" + scalar(null, depth) + ", 3)" : "2") : "";
        return select(
                "SELECT " + (key == null ? "MIN(" + x + ".id)" : key) + " id, COUNT("
                        + oneOf("*", "DISTINCT " + x + ".a")
                        + ") a, " + oneOf("SUM(", "MAX(") + x + ".b) b, MIN(" + x + ".s) s" + from.sql
                        + (key == null ? "" : " GROUP BY " + key) + having,
                from,
                key == null ? 1 : Math.min(from.count, TABLE_ROWS));
    }

    private Rows window(int depth) {
        List<String> aliases = new ArrayList<>();
        Rows from = from(depth, aliases);
        String x = any(aliases);
        String rank = oneOf("RANK", "DENSE_RANK") + "() OVER (ORDER BY " + x + ".b)";
        return select(
                "SELECT " + x + ".id, " + rank + " a, SUM(" + x + ".b) OVER (PARTITION BY " + x + ".a"
                        + oneOf("", " ORDER BY " + x + ".id") + ") b, " + x + ".s" + from.sql
                        + (oneIn(3) ? qualify(rank + " < " + number(20)) : ""),
                from,
                from.count);
    }

    /** OFFSET keeps H2, which is the reference here, from replacing QUALIFY with a condition of the outer query. */
    String qualify(String condition) {
        return " QUALIFY " + condition + " OFFSET 0 ROWS";
    }

    private Rows distinct(int depth) {
        List<String> aliases = new ArrayList<>();
        Rows from = from(depth, aliases);
        String x = any(aliases);
        return select(
                "SELECT DISTINCT " + x + ".a id, " + x + ".a, " + oneOf("1", x + ".b") + " b, " + oneOf("'d'", x + ".s")
                        + " s" + from.sql,
                from,
                from.count);
    }

    private Rows limited(int depth) {
        List<String> aliases = new ArrayList<>();
        Rows from = from(depth, aliases);
        String x = aliases.get(0);
        String first = depth > 0 && oneIn(4) ? "MOD(" + scalar(x, depth) + " + " + x + ".id, 3), " : "";
        return select(
                "SELECT " + x + ".id, " + x + ".a, " + x + ".b, " + x + ".s" + from.sql + " ORDER BY " + first + order()
                        + limit(12),
                from,
                Math.min(from.count, 12));
    }

    /** Returns an order in which only equal rows are equal. */
    String order() {
        return oneOf("1, 2, 3, 4", "1 DESC, 2, 3, 4", "2, 3, 1, 4", "2 DESC, 1, 3, 4", "4, 3 DESC, 2, 1");
    }

    String limit(int maxRows) {
        return (oneIn(4) ? " OFFSET 1 ROW" : "") + " FETCH FIRST " + (1 + random.nextInt(maxRows)) + " ROWS ONLY";
    }

    private Rows setOperation(int depth) {
        Rows left = query(depth - 1);
        Rows right = query(depth - 1);
        return new Rows(
                "(" + left.sql + ") " + oneOf("UNION ALL", "UNION ALL", "UNION", "EXCEPT", "INTERSECT") + " ("
                        + right.sql + ")",
                left.count + right.count,
                left.cost + right.cost);
    }

    private Rows with(int depth) {
        Rows definition = query(depth - 1);
        return withBody("WITH ", "w" + ++names, definition, depth);
    }

    private Rows recursive(int depth) {
        String name = "r" + ++names;
        Rows seed = source(0);
        Rows step = source(0);
        String sql = "SELECT CAST(id AS INT), 0, CAST(b AS INT), s FROM " + seed.sql + " x WHERE x.id IN (1, 2, 5) "
                + oneOf("UNION ALL", "UNION")
                + " SELECT r.id + 1, r.a + 1, " + "(SELECT CAST(MAX(y.b) AS INT) FROM " + step.sql
                + " y WHERE y.id = r.id), r.s FROM " + name + " r WHERE r.a < 3";
        return withBody("WITH RECURSIVE ", name, new Rows(sql, 12, seed.cost + 12 * step.cost), depth);
    }

    private Rows withBody(String keywords, String name, Rows definition, int depth) {
        Rows defined = new Rows(name, definition.count, definition.cost);
        named.add(defined);
        Rows body = oneIn(4) ? grouped(depth) : plain(depth);
        named.remove(defined);
        return new Rows(
                keywords + name + "(id, a, b, s) AS (" + definition.sql + ") " + body.sql, body.count, body.cost);
    }

    // ---- expressions ------------------------------------------------------------------------------------------------

    /** Returns a condition or value of a statement that reads one table, and its cost. */
    Rows perRow(Supplier<String> expression) {
        rowCost = 0;
        return new Rows(expression.get(), 1, rowCost * TABLE_ROWS);
    }

    String number(int bound) {
        return hasParameters && oneIn(2) ? "?" : Integer.toString(random.nextInt(bound));
    }

    String value(String alias, String column, int depth) {
        String plain = alias + "." + column;
        return switch (random.nextInt(depth > 0 ? 7 : 5)) {
            case 0 -> plain + " + 1";
            case 5 -> "MOD(" + plain + " + " + scalar(alias, depth) + ", 10)";
            case 6 -> "CASE WHEN " + condition(alias, depth) + " THEN " + plain + " ELSE 0 END";
            default -> plain;
        };
    }

    String comparison(String alias) {
        return alias + "." + oneOf("id", "a", "b") + oneOf(" = ", " > ", " >= ", " <= ", " <> ") + number(8);
    }

    private String list(String alias) {
        return alias + "." + oneOf("id", "a", "a") + " IN (" + number(4) + ", " + number(8) + ", " + number(12) + ")";
    }

    /** An index on both columns searches for a list in either of them, with the bounds of the other one. */
    private String ofTwoColumns(String alias) {
        String values = number(4) + ", " + number(8) + ", " + number(10);
        String listed = oneOf(" IN (" + values + ")", " IN (" + values + ")", " IN (SELECT a FROM t3 WHERE id < 6)");
        String single = oneOf(" = ", " = ", " = ", " >= ") + number(8);
        return switch (random.nextInt(8)) {
            case 0 -> "(" + alias + ".a" + listed + " AND " + alias + ".b" + single + ")";
            case 1 -> "(" + alias + ".b" + listed + " AND " + alias + ".a" + oneOf(" IS NULL", listed) + ")";
            case 2 -> "(" + alias + ".b, " + alias + ".a) IN ((1, 1), (" + number(8) + ", " + number(8) + "), (4, 2))";
            default -> "(" + alias + ".a" + single + " AND " + alias + ".b" + listed + ")";
        };
    }

    String condition(String alias, int depth) {
        if (oneIn(8)) {
            return ofTwoColumns(alias);
        }
        return switch (random.nextInt(depth > 0 ? 13 : 6)) {
            case 0, 1 -> list(alias);
            case 2 -> alias + ".s " + oneOf("IN ('s1', 's3')", "LIKE 's1%'", "IS NOT NULL", "> 's2'");
            case 6, 7 -> alias + "." + oneOf("id", "a", "b") + oneOf(" > ", " <= ", " = ") + scalar(alias, depth);
            case 8, 9 ->
                alias + "." + oneOf("id", "a") + oneOf(" IN ", " IN ", " NOT IN ", " > ANY ")
                        + subquery(oneOf("%s.id", "%s.a"), alias, depth);
            case 10 -> oneOf("", "NOT ") + "EXISTS " + subquery("%s.s", alias, depth);
            case 11, 12 -> "(" + condition(alias, depth - 1) + oneOf(" AND ", " OR ") + condition(alias, depth) + ")";
            default -> comparison(alias);
        };
    }

    String scalar(String outer, int depth) {
        return subquery(oneOf("COUNT(%s.a)", "MAX(%s.a)", "MIN(%s.id)", "MOD(SUM(%s.a), 9)"), outer, depth);
    }

    /** @param outer null if the subquery must not be correlated */
    String subquery(String column, String outer, int depth) {
        Rows source = source(depth - 1);
        String alias = "x" + ++names;
        double before = rowCost;
        List<String> conditions = new ArrayList<>();
        if (outer != null && oneIn(2)) {
            conditions.add(
                    alias + "." + oneOf("id", "a") + oneOf(" = ", " = ", " < ") + outer + "." + oneOf("id", "a"));
        }
        if (oneIn(2)) {
            conditions.add(condition(alias, depth - 1));
        }
        rowCost = before + source.cost + source.count * (rowCost - before);
        return "(SELECT " + column.replace("%s", alias) + " FROM " + source.sql + " " + alias
                + (conditions.isEmpty() ? "" : " WHERE " + String.join(" AND ", conditions)) + ")";
    }
}
