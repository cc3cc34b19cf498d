package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The same question in another form has the same answer. This needs no other database, so it also sees the faults of H2. */
@Tag("heavy")
class InnerQueriesTest {
    private static final String LATEST =
            "SELECT id, a FROM t QUALIFY ROW_NUMBER() OVER (PARTITION BY a ORDER BY id DESC) = 1";
    private static final String NEWEST =
            "SELECT id, a FROM t UNION ALL SELECT id + 5000, a FROM t ORDER BY id DESC LIMIT 7";
    private static final List<String> INNER = List.of(
            LATEST,
            NEWEST,
            "SELECT id, a FROM t QUALIFY RANK() OVER (ORDER BY a) > 1",
            "SELECT MAX(id) id, a FROM t GROUP BY a QUALIFY RANK() OVER (ORDER BY a) < 3",
            "SELECT id, CAST(RANK() OVER (ORDER BY a) AS INT) a FROM t",
            "SELECT id, a FROM t EXCEPT SELECT id, a FROM t WHERE a = 1 ORDER BY id OFFSET 3 ROWS",
            "SELECT id, a FROM t WHERE a = 0 UNION (" + LATEST + ")",
            "SELECT id, a FROM (SELECT * FROM t ORDER BY id) WHERE ROWNUM() <= 4",
            "SELECT id, CAST(ROWNUM() AS INT) a FROM (SELECT * FROM t ORDER BY id LIMIT 9)",
            "SELECT id, a FROM (" + LATEST + ") WHERE id > 2",
            "SELECT id, a FROM t WHERE a > 0");
    private static final List<String> CONDITIONS = List.of(
            "v.id = %d", "v.a = %d", "v.id > %d", "v.a IN (%d, 1, 2)", "v.id BETWEEN 2 AND %d AND v.a < 3", "TRUE");

    /** Each has the inner query and a condition. Its last statement has the answer, and the changes are rolled back. */
    private static final List<String> OUTER = List.of(
            "SELECT * FROM %s v WHERE %s",
            "SELECT o.id, v.a FROM t o JOIN %s v ON v.id = o.id WHERE %s",
            "SELECT o.id, v.a FROM t o LEFT JOIN %s v ON v.id = o.id AND %s",
            "SELECT v.id, o.a FROM %s v LEFT JOIN t o ON o.id = v.id WHERE o.a = 1 AND %s",
            "SELECT * FROM t o WHERE EXISTS (SELECT 1 FROM %s v WHERE v.id = o.id AND %s)",
            "DELETE FROM c WHERE EXISTS (SELECT 1 FROM %s v WHERE v.id = c.id AND %s); TABLE c",
            "SELECT * FROM OLD TABLE (DELETE FROM c WHERE id IN (SELECT id FROM %s v WHERE %s))",
            "WITH RECURSIVE r(n, id) AS (SELECT 0, 0 UNION ALL SELECT n + 1, v.id FROM r, %s v WHERE n < 1 AND %s) TABLE r",
            "SET @n = (SELECT COUNT(*) FROM %s v WHERE %s); SELECT @n",
            "DROP TABLE IF EXISTS made; CREATE TABLE made AS SELECT * FROM %s v WHERE %s; TABLE made");

    /** The first of these are planned before they run, so the engine may change their joins. */
    private static final int PLANNED = 6;

    private static Connection open(String url, int rows) throws SQLException {
        Connection db = DriverManager.getConnection(url);
        answer(
                db,
                "CREATE TABLE t (id INT PRIMARY KEY, a INT) AS SELECT X, MOD(X * X, 7) FROM SYSTEM_RANGE(1, " + rows
                        + ")");
        answer(db, "CREATE TABLE c (id INT PRIMARY KEY, a INT) AS TABLE t; ANALYZE");
        db.setAutoCommit(false);
        return db;
    }

    private static List<String> answer(Connection db, String statements) throws SQLException {
        List<String> rows = new ArrayList<>();
        for (String sql : statements.split("; ", -1)) {
            try (Statement statement = db.createStatement()) {
                ResultSet result = statement.execute(sql) ? statement.getResultSet() : null;
                while (result != null && result.next()) {
                    rows.add(result.getString(1) + " "
                            + result.getString(result.getMetaData().getColumnCount()));
                }
            }
        }
        db.rollback();
        return rows.stream().sorted().toList();
    }

    /** The engine plans only the queries on the larger table. */
    @ParameterizedTest
    @ValueSource(ints = {12, 1200})
    void innerQueryAnswersLikeATableWithItsRows(int rows) throws SQLException {
        Random random = new Random(Long.getLong("flotilla.seed", 1));
        try (Connection db = open("jdbc:flotilla:mem:", rows)) {
            for (String inner : INNER) {
                answer(db, "DROP TABLE IF EXISTS kept; CREATE TABLE kept AS " + inner);
                answer(db, "CREATE OR REPLACE VIEW seen AS " + inner);
                for (int i = 0; i < Integer.getInteger("flotilla.statements", rows > 100 ? 1 : 10); i++) {
                    String outer = OUTER.get(rows > 100 ? random.nextInt(PLANNED) : i % OUTER.size());
                    String condition =
                            CONDITIONS.get(random.nextInt(CONDITIONS.size())).formatted(random.nextInt(8));
                    String sql = outer.formatted(random.nextBoolean() ? "seen" : "(" + inner + ")", condition);
                    List<String> right = answer(db, outer.formatted("kept", condition));
                    // The second run has the plan of the first.
                    assertEquals(List.of(right, right), List.of(answer(db, sql), answer(db, sql)), inner + ": " + sql);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"1 = 0", "c.id = t.id AND 1 = 0", "c.id = t.id AND t.a = 1", "c.id = t.id AND @unset = 1"})
    void mergeInsertsEachRowWithoutAMatch(String on) throws SQLException {
        try (Connection db = open("jdbc:flotilla:mem:", 12)) {
            List<String> unmatched =
                    answer(db, "SELECT id + 100, a FROM t WHERE NOT EXISTS (SELECT 1 FROM c WHERE " + on + ")");
            assertEquals(unmatched, answer(db, merge(on) + "; SELECT * FROM c WHERE id > 100"));
            for (int run = 0; run < 2; run++) {
                assertEquals(unmatched, answer(db, "SELECT * FROM FINAL TABLE (" + merge(on) + ")"));
            }
        }
    }

    private static String merge(String on) {
        return "MERGE INTO c USING t ON " + on + " WHEN NOT MATCHED THEN INSERT VALUES (t.id + 100, t.a)";
    }

    /** If this fails, that correction can go. */
    @Test
    void h2NeedsEachCorrection() throws SQLException {
        try (Connection h2 = open("jdbc:h2:mem:", 12)) {
            for (String inner : List.of(LATEST, NEWEST)) {
                String query = "SELECT * FROM (" + inner + ") WHERE ";
                assertNotEquals(answer(h2, query + "id + 0 = 5"), answer(h2, query + "id = 5"), inner);
            }
            assertEquals(List.of(), answer(h2, merge("1 = 0") + "; SELECT * FROM c WHERE id > 100"));
        }
    }
}
