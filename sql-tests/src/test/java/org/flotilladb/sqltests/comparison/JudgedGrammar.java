package org.flotilladb.sqltests.comparison;

import static org.flotilladb.sqltests.comparison.JudgedDatabase.withLiterals;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.flotilladb.sqltests.comparison.QueryGrammar.Rows;

/**
 * Generates the statements for the judges that are not H2, so it also has the forms that H2 answers wrongly. A constant in braces may
 * become a literal or a parameter: see {@link JudgedDatabase}.
 */
final class JudgedGrammar extends QueryGrammar {
    private static final double MAX_COST = 3000;

    /** A MERGE, and the statements that it stands for. They use the empty table {@code kept}. */
    record Merge(String sql, List<String> steps) {}

    private final boolean isStandard;

    /** @param isStandard whether to leave out what PostgreSQL lacks */
    JudgedGrammar(Random random, List<Rows> named, boolean isStandard) {
        super(random, named, false);
        this.isStandard = isStandard;
    }

    static List<Rows> tables() {
        return TABLES.stream()
                .map(each -> new Rows(each, TABLE_ROWS, TABLE_ROWS))
                .toList();
    }

    static List<String> schema(Random random) {
        List<String> schema = new ArrayList<>(List.of(
                "CREATE TABLE t1 (id INT PRIMARY KEY, a INT, b INT, s VARCHAR(20))",
                "CREATE TABLE t2 (id BIGINT PRIMARY KEY, a INT, b INT, s VARCHAR(20))",
                "CREATE TABLE t3 (id INT NOT NULL UNIQUE, a SMALLINT, b BIGINT, s VARCHAR(20))",
                "CREATE TABLE kept (id BIGINT, a BIGINT, b BIGINT, s VARCHAR(20))",
                "CREATE INDEX ON t1 (a)",
                "CREATE INDEX ON t2 (a, b)",
                "CREATE INDEX ON t3 (a DESC)"));
        for (String table : TABLES) {
            List<String> rows = new ArrayList<>();
            for (int id = TABLE_ROWS - random.nextInt(12); id > 0; id--) {
                rows.add("(%d, NULLIF(%d, 7), NULLIF(%d, 9), NULLIF('s%d', 's5'))"
                        .formatted(id, random.nextInt(8), random.nextInt(10), random.nextInt(6)));
            }
            schema.add("INSERT INTO " + table + " VALUES " + String.join(", ", rows));
        }
        return schema;
    }

    Rows cheapQuery(int depth) {
        return within(3 * TABLE_ROWS, MAX_COST, () -> query(depth));
    }

    /** Returns a condition on the table {@code x}. */
    String cheapCondition() {
        return within(1, MAX_COST, () -> perRow(() -> condition("x", random.nextInt(3))))
                .sql();
    }

    // ---- queries ----------------------------------------------------------------------------------------------------

    @Override
    Rows query(int depth) {
        return switch (random.nextInt(14)) {
            case 0, 1 -> limitedSetOperation(depth);
            case 2, 3, 4, 5 -> ofDerivedTable(depth);
            case 6 -> ofOneTable(any(TABLES));
            case 7 -> nestedJoin();
            case 8 -> joinByName();
            default -> usual(depth);
        };
    }

    /** H2 accepts no WITH in the parentheses of a set operation. */
    private Rows usual(int depth) {
        Rows query = super.query(depth);
        return query.sql().startsWith("WITH")
                ? new Rows("SELECT * FROM (" + query.sql() + ") w", query.count(), query.cost())
                : query;
    }

    @Override
    String qualify(String condition) {
        return isStandard ? "" : " QUALIFY " + condition;
    }

    @Override
    String limit(int maxRows) {
        return switch (random.nextInt(5)) {
            case 0 -> " OFFSET " + number(5) + " ROWS";
            case 1 -> " OFFSET " + number(3) + " ROWS FETCH FIRST " + (1 + random.nextInt(maxRows)) + " ROWS WITH TIES";
            default -> super.limit(maxRows);
        };
    }

    /** Returns a query of one table that an index can shorten. {@link JoinGrammar#CLOSED} marks the end of an inner query. */
    String shortQuery(String table) {
        String column = column("x");
        String where = " WHERE "
                + switch (random.nextInt(4)) {
                    case 0 ->
                        "(%s > %s OR %1$s = %s AND x.id > %s)".formatted(column, anyNumber(), anyNumber(), number(9));
                    case 1 -> "(%s = 1 OR %s = %s)".formatted(number(2), column, anyNumber());
                    default -> cheapCondition();
                };
        String page = " ORDER BY 1" + oneOf("", " DESC") + ", 2 OFFSET " + number(3) + " ROWS FETCH FIRST 2 ROWS ONLY";
        String view = "SELECT id, a, b, s FROM " + table;
        return switch (random.nextInt(8)) {
            case 5 ->
                "SELECT %s, x.id FROM %s x%s UNION ALL SELECT a, id FROM t2%s".formatted(column, table, where, page);
            case 0 -> "SELECT MIN(%s), MAX(%s) FROM %s x%s".formatted(column, column("x"), table, where);
            case 1 -> "SELECT %s, COUNT(*) FROM %s x%s GROUP BY %1$s%s".formatted(column, table, where, page);
            case 2 -> "SELECT x.id FROM t1 x LEFT JOIN %s y ON y.id = %s%s".formatted(table, column, where);
            case 3 ->
                "SELECT x.id, x.b FROM (SELECT id, a, ROW_NUMBER() OVER (ORDER BY a, id) b, s FROM %s%s) x WHERE x.b <= %s"
                        .formatted(table, JoinGrammar.CLOSED, number(9));
            case 4 ->
                "WITH w AS (%s%s) SELECT x.id, y.id FROM w x JOIN w y ON y.b = %s"
                        .formatted(view, JoinGrammar.CLOSED, column);
            default -> "SELECT %s, x.id FROM (%s%s) x%s%s".formatted(column, view, JoinGrammar.CLOSED, where, page);
        };
    }

    private Rows limitedSetOperation(int depth) {
        Rows left = usual(depth - 1);
        Rows right = usual(depth - 1);
        return new Rows(
                "(" + left.sql() + ") " + oneOf("UNION ALL", "UNION", "EXCEPT", "INTERSECT") + " (" + right.sql()
                        + ") ORDER BY " + order() + limit(12),
                left.count() + right.count(),
                left.cost() + right.cost());
    }

    private Rows ofDerivedTable(int depth) {
        Rows source = source(depth);
        String from = " FROM " + source.sql() + " x" + (oneIn(2) ? "" : " WHERE " + condition("x", 0));
        String all = "x.id, x.a, x.b, x.s";
        String sql = switch (random.nextInt(isStandard ? 7 : 10)) {
            case 0, 1 -> "SELECT x.id, " + oneOf("x.a", overPeers()) + " a, " + overPeers() + " b, x.s" + from;
            case 2 -> "SELECT x.id, x.a, " + overRows(all) + " b, x.s" + from;
            case 3 ->
                "SELECT x.a id, " + aggregate() + " a, " + oneOf(aggregate(), "SUM(COUNT(*)) OVER (ORDER BY x.a)")
                        + " b, MAX(x.s) s" + from + " GROUP BY x.a" + oneOf("", ", x.b")
                        + oneOf("", " HAVING " + aggregate() + operator() + number(6));
            case 4 ->
                "SELECT " + oneOf("", "DISTINCT ") + all + from + " ORDER BY " + sortKey()
                        + " FETCH FIRST 3 ROWS WITH TIES";
            case 5 -> "SELECT DISTINCT ON (x.a) " + all + from + " ORDER BY x.a, " + all;
            case 6 -> "SELECT " + aggregate() + " id, " + aggregate() + " a, " + aggregate() + " b, MIN(x.s) s" + from;
            case 7 ->
                "SELECT x.id, x.a, " + oneOf("x.b", "ROWNUM()") + " b, x.s FROM (SELECT " + all + from
                        + " ORDER BY 1, 2, 3, 4 OFFSET 0 ROWS) x" + oneOf("", " WHERE ROWNUM() <= 5");
            default ->
                "SELECT " + all + from + qualify("ROW_NUMBER() OVER (PARTITION BY x.a ORDER BY " + all + ") = 1");
        };
        return new Rows(sql, source.count(), source.cost() + source.count());
    }

    private String sortKey() {
        return oneOf("x.id", "x.a", "x.b") + oneOf("", " DESC") + oneOf("", "", " NULLS FIRST", " NULLS LAST");
    }

    private String aggregate() {
        return oneOf("COUNT(*)", "COUNT(x.b)", "SUM(x.b)", "MIN(x.a)", "MAX(x.a)", "MAX(x.id)", "SUM(DISTINCT x.a)")
                + (oneIn(4) ? " FILTER (WHERE " + oneOf(comparison("x"), number(2) + " = 1") + ")" : "");
    }

    /** Returns a window function that gives the same value to rows that its order does not tell apart. */
    private String overPeers() {
        String window = " OVER (" + oneOf("", "PARTITION BY x.s ", "PARTITION BY x.a ") + "ORDER BY " + sortKey();
        return oneIn(4)
                ? oneOf("RANK()", "DENSE_RANK()") + window + ")"
                : oneOf("COUNT(*)", "SUM(x.b)", "MIN(x.id)", "MAX(x.b)") + window + frame(oneOf("RANGE", "GROUPS"))
                        + ")";
    }

    private String overRows(String order) {
        String window = " OVER (" + oneOf("", "PARTITION BY x.a ") + "ORDER BY " + sortKey() + ", " + order;
        return oneIn(2)
                ? oneOf("ROW_NUMBER()", "NTILE(3)", "LAG(x.b)", "LEAD(x.b, 2, x.b)") + window + ")"
                : oneOf("SUM(x.b)", "COUNT(*)", "FIRST_VALUE(x.b)", "LAST_VALUE(x.b)", "NTH_VALUE(x.b, 2)") + window
                        // PostgreSQL counts the current row among its ties also outside the frame.
                        + frame("ROWS").replaceAll("(FOLLOWING AND.*|PRECEDING) EXCLUDE TIES", "$1") + ")";
    }

    private String frame(String unit) {
        List<String> bounds = List.of(
                "UNBOUNDED PRECEDING",
                "3 PRECEDING",
                "1 PRECEDING",
                "CURRENT ROW",
                "1 FOLLOWING",
                "2 FOLLOWING",
                "UNBOUNDED FOLLOWING");
        int start = random.nextInt(bounds.size() - 1);
        return " " + unit + " BETWEEN " + bounds.get(start) + " AND "
                + bounds.get(random.nextInt(Math.max(1, start), bounds.size()))
                + oneOf("", "", "", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP", " EXCLUDE TIES");
    }

    private Rows nestedJoin() {
        Rows last = source(0);
        String inner =
                "(" + any(TABLES) + " y" + joinKind() + last.sql() + " z ON " + joinCondition("z", "id", "y") + ")";
        return new Rows(
                "SELECT x.id, y.a, z.b, z.s FROM " + any(TABLES) + " x" + joinKind() + inner + " ON "
                        + joinCondition(oneOf("y", "z"), "id", "x")
                        + (oneIn(2) ? "" : " WHERE " + condition(oneOf("x", "y", "z"), 0)),
                2 * TABLE_ROWS,
                TABLE_ROWS * (TABLE_ROWS + last.cost()));
    }

    /** The second side is a derived table, because Flotilla refuses such a RIGHT JOIN of a table with itself. */
    private Rows joinByName() {
        Rows other = source(0);
        return new Rows(
                "SELECT id, a, x.b, y.s FROM " + any(TABLES) + " x" + joinKind() + "(SELECT * FROM " + other.sql()
                        + ") y USING (id, a)" + oneOf("", " WHERE a" + operator() + number(8)),
                TABLE_ROWS + other.count(),
                TABLE_ROWS * other.cost());
    }

    private String joinKind() {
        return oneOf(" JOIN ", " LEFT JOIN ", " RIGHT JOIN ");
    }

    // ---- changes ----------------------------------------------------------------------------------------------------

    String change(String table) {
        return oneIn(2)
                ? "DELETE FROM " + table + " x WHERE " + cheapCondition()
                : "UPDATE " + table + " x SET a = " + value("x", "b", 1) + ", b = x.a WHERE " + cheapCondition();
    }

    /** The source has each id once, and a row matches only its own id. */
    Merge merge(String table) {
        String source = "SELECT q.id, MAX(q.a) a, MIN(q.b) b, MIN(q.s) s FROM ("
                + cheapQuery(1).sql() + ") q WHERE q.id IS NOT NULL GROUP BY q.id";
        if (oneIn(3)) {
            source = "SELECT * FROM (VALUES (%s, %s, %s, {'s1'}), (30, 1, NULL, 's2')) q (id, a, b, s)"
                    .formatted(number(20), number(8), number(8));
        }
        String on = "x.id = u.id" + oneOf("", " AND " + condition("x", 0), " AND " + condition("u", 0));
        String deletes = condition("u", 0);
        String inserts = oneIn(2) ? "TRUE" : condition("u", 0);
        String match = "EXISTS (SELECT 1 FROM kept u WHERE " + on;
        return new Merge(
                "MERGE INTO " + table + " x USING (" + source + ") u ON " + on + " WHEN MATCHED AND " + deletes
                        + " THEN DELETE WHEN MATCHED THEN UPDATE SET a = u.b, b = x.a WHEN NOT MATCHED AND " + inserts
                        + " THEN INSERT VALUES (u.id + 9000, u.a, u.b, u.s)",
                List.of(
                        "INSERT INTO kept " + source,
                        "INSERT INTO " + table + " SELECT u.id + 9000, u.a, u.b, u.s"
                                + " FROM kept u WHERE " + inserts + " AND NOT EXISTS (SELECT 1 FROM " + table
                                + " x WHERE " + on + ")",
                        "DELETE FROM " + table + " x WHERE " + match + " AND " + deletes + ")",
                        "UPDATE " + table + " x SET a = (SELECT u.b FROM kept u WHERE u.id = x.id), b = x.a WHERE "
                                + match + ")"));
    }

    // ---- expressions ------------------------------------------------------------------------------------------------

    @Override
    String number(int bound) {
        return oneIn(2) ? "{" + random.nextInt(bound) + "}" : Integer.toString(random.nextInt(bound));
    }

    /** Its type may differ from that of the column beside it. */
    private String anyNumber() {
        return oneOf(number(8), number(8), "{1.5}", "{2.0}", "{0.25}", "{5000000000}", "CAST(NULL AS INT)");
    }

    /** Returns a query in which constants of many types meet columns and one another. */
    String withConstants() {
        String constant = isStandard ? "1.5" : any(JudgedDatabase.TYPED_LITERALS);
        String value = switch (random.nextInt(7)) {
            case 0 -> "COALESCE(x.a, " + anyNumber() + ")";
            case 1 -> "CASE WHEN x.b > 4 THEN x.a ELSE " + anyNumber() + " END";
            case 3 -> "(SELECT " + anyNumber() + " * v.c FROM (VALUES (1, " + number(8) + ")) v (n, c))";
            case 2 -> "(SELECT v.c FROM (VALUES (1, {" + constant + "})) v (n, c))";
            case 4 -> "(SELECT SUM(v.c) FROM (SELECT a c FROM t1 UNION ALL SELECT " + anyNumber() + ") v)";
            default -> product("x");
        };
        return "SELECT x.id, " + value + " FROM " + any(TABLES) + " x WHERE " + condition("x", 0);
    }

    private String product(String alias) {
        String operator = oneOf(" * ", " + ", " - ");
        return oneIn(2) ? column(alias) + operator + anyNumber() : anyNumber() + operator + column(alias);
    }

    private String column(String alias) {
        return alias + "." + oneOf("id", "a", "a", "b");
    }

    private String operator() {
        return oneOf(" = ", " = ", " <> ", " < ", " <= ", " > ", " >= ");
    }

    @Override
    String value(String alias, String column, int depth) {
        String plain = alias + "." + column;
        return switch (random.nextInt(12)) {
            case 0 -> "COALESCE(" + plain + ", " + number(4) + ")";
            case 1 -> "NULLIF(" + plain + ", " + column(alias) + ")";
            case 2 -> "CASE " + plain + " WHEN " + number(4) + " THEN 7 WHEN " + column(alias) + " THEN 1 END";
            default -> super.value(alias, column, depth);
        };
    }

    @Override
    String condition(String alias, int depth) {
        String not = oneOf(" ", " NOT ");
        String row = "(" + column(alias) + ", " + column(alias) + ")";
        String quantifier = operator() + oneOf("ALL ", "ANY ");
        return switch (random.nextInt(depth > 0 ? 29 : 22)) {
            case 0 -> "NOT (" + condition(alias, depth) + ")";
            case 1 -> "(" + condition(alias, 0) + oneOf(" AND ", " OR ") + condition(alias, depth) + ")";
            case 2 -> "(" + condition(alias, depth) + ") IS" + not + oneOf("TRUE", "FALSE", "UNKNOWN");
            case 3 -> oneOf(column(alias), row) + " IS" + not + "NULL";
            case 4 -> column(alias) + not + "BETWEEN " + oneOf("", "SYMMETRIC ") + anyNumber() + " AND " + anyNumber();
            case 5 -> column(alias) + not + "IN (" + anyNumber() + ", " + oneOf(anyNumber(), column(alias)) + ")";
            case 6 -> row + not + "IN (" + pair() + ", " + pair() + ")";
            case 7 -> row + oneOf(operator(), " IS" + not + "DISTINCT FROM ") + pair();
            case 8 -> oneOf(column(alias), product(alias)) + operator() + oneOf(anyNumber(), column(alias));
            case 9 -> number(2) + operator() + number(2);
            case 10 -> column(alias) + quantifier + withLiterals("(ARRAY[" + number(8) + ", " + anyNumber() + "])");
            case 28 -> not + "EXISTS " + values(alias, depth);
            case 22, 23, 24 -> column(alias) + oneOf(not + "IN ", quantifier) + values(alias, depth);
            case 25, 26, 27 -> row + oneOf(not + "IN ", quantifier) + subquery("%s.a, %s.b", alias, depth);
            default -> super.condition(alias, depth);
        };
    }

    /** Half of these compute their rows in another way than by a search. */
    private String values(String outer, int depth) {
        String rows = subquery(oneOf("%s.a", "%s.b", "%s.a * 5000000000"), outer, depth);
        return switch (random.nextInt(8)) {
            case 0 -> rows.substring(0, rows.length() - 1) + " ORDER BY 1" + oneOf("", " DESC") + limit(4) + ")";
            case 1 ->
                "(" + rows + oneOf(" UNION ALL ", " EXCEPT ", " INTERSECT ") + subquery("%s.a", outer, depth) + ")";
            case 2 -> subquery(oneOf("COUNT(*) OVER (PARTITION BY %s.a)", "MAX(%s.a)", "DISTINCT %s.b"), outer, depth);
            case 3 -> "(VALUES (" + column(outer) + "), (" + withLiterals(anyNumber()) + "))";
            default -> rows;
        };
    }

    private String pair() {
        return "(" + oneOf(number(8), anyNumber()) + ", " + oneOf(number(8), anyNumber()) + ")";
    }
}
