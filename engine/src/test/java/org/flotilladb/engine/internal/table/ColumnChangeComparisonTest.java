package org.flotilladb.engine.internal.table;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.Outcomes;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.StoredCatalog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random changes of columns between random writes have the outcomes of plain H2, which copies the table for each of them. */
@Tag("heavy")
class ColumnChangeComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20270103L);
    private static final int RUNS = Integer.getInteger("flotilla.runs", 4);
    private static final int CHANGES = 40;
    private static final int ROWS = 12;

    /** @param types each is a widening of those before it */
    private record Family(List<String> types, List<String> values) {
        Family(String types, String values) {
            this(List.of(types.split(";")), List.of(values.split(";")));
        }
    }

    private static final Family INTEGERS =
            new Family("TINYINT;SMALLINT;INT;BIGINT", "0;1;-7;2 + 1;300;70000;5000000000");
    private static final Family KEYS = new Family("INT;BIGINT", "1;2;3;99");
    private static final List<Family> FAMILIES = List.of(
            INTEGERS,
            INTEGERS,
            INTEGERS,
            new Family("VARCHAR(3);VARCHAR(9);VARCHAR", "'';'a';'it''s';'船';REPEAT('long', 70)"),
            new Family("VARCHAR_IGNORECASE(3);VARCHAR_IGNORECASE", "'a';'B';'longer'"),
            new Family("CHAR(3)", "'a';'abc'"),
            new Family("NUMERIC(4, 1);NUMERIC(30, 1)", "0;1.25;-3;12345.6"),
            new Family("DECFLOAT(3);DECFLOAT", "1;1.2345;1E40"),
            new Family("DOUBLE", "0;0.5;1E300"),
            new Family("BOOLEAN", "TRUE;FALSE"),
            new Family("DATE", "DATE '2024-02-29';'1999-12-31'"),
            new Family("TIME(0);TIME(6)", "TIME '10:00:00';TIME '10:00:00.654321'"),
            new Family("TIMESTAMP(0);TIMESTAMP(9)", "TIMESTAMP '2024-02-29 10:00:00.75';DATE '2000-01-01'"),
            new Family("INTERVAL DAY", "INTERVAL '3' DAY;INTERVAL '-1' DAY"),
            new Family("UUID", "'00000000-0000-0000-0000-000000000001'"),
            new Family("VARBINARY(2);VARBINARY", "X'';X'00ff';X'010203'"),
            new Family("ENUM('b', 'a');ENUM('b', 'a', 'c');ENUM('b', 'a', 'c', 'd')", "'a';'b';'c';'d'"),
            new Family("CLOB(9);CLOB", "'';'text';REPEAT('c', 5000)"),
            new Family("JSON", "JSON '[1]';JSON 'null'"),
            new Family("INT ARRAY", "ARRAY[];ARRAY[1, NULL]"),
            new Family("ROW(n INT, e ENUM('x', 'y'))", "ROW(1, 'y');ROW(NULL, 'x')"),
            new Family("positive", "1;2;-1"));

    private final SqlFixture sql = new SqlFixture();
    private final StoredCatalog catalog = new StoredCatalog(sql);
    private final Map<String, Family> columns = new LinkedHashMap<>();
    private final List<String> history = new ArrayList<>();
    private final List<SqlSession> sessions = new ArrayList<>();
    private Random random;
    private Connection h2;
    private int names;
    private int keptCount;

    static LongStream seeds() {
        return LongStream.range(SEED, SEED + RUNS);
    }

    @AfterEach
    void close() throws SQLException {
        h2.close();
        sql.close();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void changedColumnsBehaveAsOnH2(long seed) throws SQLException {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        h2 = DriverManager.getConnection("jdbc:h2:mem:");
        sessions.addAll(List.of(sql.session(), sql.session()));
        try {
            createTables(Math.floorMod(seed, 4));
            for (int i = 1; i <= CHANGES; i++) {
                change();
                if (i % 10 == 0) {
                    sessions.set(0, sql.session());
                }
                compareTables();
                for (int left = random.nextInt(5); left > 0; left--) {
                    same(write());
                }
            }
            compareTables();
            assertTrue(keptCount > 0, "no change has kept the rows");
        } catch (AssertionError | SQLException | RuntimeException e) {
            throw new AssertionError("-Dflotilla.seed=" + seed + "\n" + String.join(";\n", history), e);
        }
    }

    /** The last variant is large, so that its indexes and constraints need jobs. */
    private void createTables(int variant) throws SQLException {
        String key = List.of(
                        "PRIMARY KEY", "GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY", "NOT NULL UNIQUE", "PRIMARY KEY")
                .get(variant);
        define("CREATE DOMAIN positive AS INT DEFAULT 5 CHECK (VALUE > 0)");
        define("CREATE TABLE parent(id INT PRIMARY KEY) AS VALUES 1, 2, 3");
        define("CREATE TABLE t(id INT " + key + ", n INT NOT NULL, c0 SMALLINT, p INT, pad VARCHAR)");
        define("ALTER TABLE t ADD CONSTRAINT to_parent FOREIGN KEY (p) REFERENCES parent");
        define("CREATE INDEX i0 ON t(c0)");
        define("CREATE TABLE child(id INT, CONSTRAINT to_t FOREIGN KEY (id) REFERENCES t(id) ON DELETE CASCADE)");
        same("INSERT INTO t SELECT x, x, MOD(x, 3), 1, REPEAT('x', " + (variant == 3 ? 200_000 : 1)
                + ") FROM SYSTEM_RANGE(1, " + ROWS + ")");
        same("INSERT INTO child VALUES 1, 2, 3");
        columns.put("C0", INTEGERS);
        columns.put("P", KEYS);
        columns.put("ID", KEYS);
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String oneOf(String... choices) {
        return oneOf(List.of(choices));
    }

    /** The columns {@code n} and {@code pad} stay as they are. */
    private String column() {
        return oneOf(List.copyOf(columns.keySet()));
    }

    private String value(Family family) {
        return random.nextInt(6) == 0 ? "NULL" : oneOf(family.values());
    }

    private void change() throws SQLException {
        String column = column();
        String alter = "ALTER TABLE t ALTER COLUMN " + column;
        String name = "C" + ++names;
        switch (columns.size() < 3 ? 0 : random.nextInt(20)) {
            case 0, 1, 2, 3, 4, 5 -> addColumn(name);
            case 6, 7, 8 -> {
                if (keep("ALTER TABLE t DROP COLUMN " + column)) {
                    columns.remove(column);
                }
            }
            case 9, 10, 11 -> widen(column);
            case 12, 13 ->
                define("CREATE " + oneOf("", "", "UNIQUE") + " INDEX i" + names + " ON t(" + column
                        + oneOf("", " DESC", ", n", " NULLS LAST, n DESC") + ")");
            case 14 ->
                define(alter + oneOf(" SET NOT NULL", " DROP DEFAULT", " SET DEFAULT " + value(columns.get(column))));
            case 15 -> {
                // A view on the former name would be invalid only after H2 has opened the database again.
                define("DROP VIEW IF EXISTS v");
                if (!column.equals("ID") && define(alter + " RENAME TO " + name)) {
                    columns.put(name, columns.remove(column));
                }
            }
            case 16 ->
                define(alter + " SET DATA TYPE " + columns.get(column).types().get(0) + oneOf("", " USING " + column));
            case 17 ->
                define(oneOf(
                        "ALTER TABLE child DROP CONSTRAINT IF EXISTS to_t",
                        "CREATE OR REPLACE VIEW v AS SELECT " + column + " FROM t",
                        "ALTER TABLE t DROP PRIMARY KEY",
                        "ALTER TABLE t ADD PRIMARY KEY (n)"));
            case 18 ->
                define("ALTER TABLE " + oneOf("parent", "child")
                        + oneOf(" ADD " + name + " INT DEFAULT 4 FIRST", " ALTER COLUMN id SET DATA TYPE BIGINT"));
            default -> {
                if (keep("ALTER TABLE t ADD " + name + " INT DEFAULT " + oneOf("2", "NULL")
                        + " REFERENCES parent(id)")) {
                    columns.put(name, KEYS);
                }
            }
        }
    }

    private void addColumn(String name) throws SQLException {
        Family family = oneOf(FAMILIES);
        String statement = "ALTER TABLE t ADD COLUMN " + name + " "
                + family.types().get(0)
                + (random.nextInt(4) == 0 ? "" : " DEFAULT " + value(family))
                + oneOf("", "", "", "", " NOT NULL", " NOT NULL", " UNIQUE", " CHECK (" + name + " IS NULL OR n > 0)")
                + oneOf("", " FIRST", " AFTER n", " BEFORE pad");
        if (keep(statement)) {
            columns.put(name, family);
        }
    }

    private void widen(String column) throws SQLException {
        List<String> types = columns.get(column).types();
        keep("ALTER TABLE t ALTER COLUMN " + column + " SET DATA TYPE " + types.get(types.size() - 1));
    }

    private String write() {
        int n = 1 + random.nextInt(2 * ROWS);
        String column = column();
        String value = value(columns.get(column));
        boolean hasId = columns.containsKey("ID") && !column.equals("ID");
        return switch (random.nextInt(8)) {
            // The first rows keep the table large, and a row makes an invalid default an error.
            case 0 -> "DELETE FROM t WHERE n > 6 AND n = " + n;
            case 1 -> "INSERT INTO child(id) VALUES " + n;
            case 2 -> "UPDATE t SET n = n WHERE n = " + n;
            case 3, 4 -> "UPDATE t SET " + column + " = " + value + " WHERE n = " + (n + 1) / 2;
            default ->
                "INSERT INTO t(n, " + column + (hasId ? ", id" : "") + ") VALUES (" + n + ", " + value
                        + (hasId ? ", " + n : "") + ")";
        };
    }

    private void compareTables() throws SQLException {
        same("SELECT * EXCEPT (pad) FROM t");
        same("SELECT * FROM child");
        same("SELECT column_name, data_type, is_nullable, column_default, ordinal_position"
                + " FROM information_schema.columns WHERE table_name = 'T'");
        same("SELECT table_name, constraint_type FROM information_schema.table_constraints");
        for (Map.Entry<String, Family> column : columns.entrySet()) {
            String name = column.getKey();
            same("SELECT n, " + name + " FROM t WHERE " + name + " = (SELECT " + name
                    + " FROM t WHERE n = 1 ORDER BY 1 LIMIT 1)");
        }
        check(oneOf(sessions), "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'", "");
    }

    /** Like {@link #define}, for a statement that must not copy the table. */
    private boolean keep(String statement) throws SQLException {
        long number = catalog.parameterOf("T").table();
        boolean isDone = define(statement);
        assertEquals(number, catalog.parameterOf("T").table(), "the number of the table");
        keptCount += isDone ? 1 : 0;
        return isDone;
    }

    /** Returns whether the statement has succeeded. H2 keeps parts of one that fails, so the reference then begins again. */
    private boolean define(String statement) throws SQLException {
        if (same(statement)) {
            return true;
        }
        history.set(history.size() - 1, "-- " + statement);
        h2.close();
        h2 = DriverManager.getConnection("jdbc:h2:mem:");
        history.forEach(each -> Outcomes.of(() -> Outcomes.rows(h2, each)));
        return false;
    }

    private boolean same(String statement) {
        if (!statement.startsWith("SELECT")) {
            history.add(statement);
        }
        String expected = Outcomes.of(() -> Outcomes.rows(h2, statement));
        SqlSession session = oneOf(sessions);
        assertEquals(
                expected,
                Outcomes.of(() -> session.execute(statement, ours -> Outcomes.rows(ours, statement))),
                statement);
        return !Outcomes.isError(expected);
    }
}
