package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Queries that H2 answers wrongly have the right result, wherever they stand. */
@Tag("heavy")
class CorrectedQueriesTest {
    private static final String SCHEMA = """
            CREATE TABLE t (id INT PRIMARY KEY, a INT) AS VALUES (1, 1), (2, 1), (3, NULL);
            CREATE TABLE u (id INT, a INT) AS VALUES (9, NULL);
            CREATE VIEW v AS TABLE t;
            CREATE VIEW latest AS SELECT * FROM t QUALIFY ROW_NUMBER() OVER (PARTITION BY a ORDER BY id DESC) = 1;
            CREATE VIEW newest AS SELECT * FROM t UNION ALL SELECT * FROM u ORDER BY id DESC LIMIT 2
            """;

    /** Each is true. */
    static final List<String> FACTS = List.of(
            "(SELECT COUNT(*) FROM t WHERE (id, a) NOT IN (TABLE u)) = 3",
            "(9, NULL) NOT IN ((1, 2), (3, 4))",
            "(9, NULL) NOT IN (SELECT id, a FROM t)",
            "(SELECT COUNT(*) FROM SYSTEM_RANGE(1, 30) n WHERE n.X + 0 IN (SELECT '' || s.X FROM SYSTEM_RANGE(1, 30) s)) = 30",
            "(SELECT COUNT(*) FROM SYSTEM_RANGE(1, 30) n WHERE (n.X, 1) NOT IN (SELECT '' || s.X, 1 FROM SYSTEM_RANGE(1, 30) s)) = 0",
            "(SELECT COUNT(*) FROM SYSTEM_RANGE(1, 30) n WHERE n.X + 0 IN (SELECT '' || s.X FROM SYSTEM_RANGE(1, 30) s ORDER BY 1 LIMIT 29)) = 29",
            "((-9, CAST(NULL AS DATE)) IN /* none */ ((1, DATE '2020-01-01'), (3, NULL))) IS FALSE",
            "((9, NULL) NOT IN ((1, NULL), (3, 4)) AND ((1, NULL) NOT IN ((1, 2), (3, 4))) IS UNKNOWN)",
            "(SELECT COUNT(*) FROM t WHERE (id, a) < ALL (TABLE u)) = 3",
            "(SELECT COUNT(*) FROM t WHERE (id, a) NOT IN ((9, NULL), (8, 8))) = 3",
            "(SELECT COUNT(*) FROM t WHERE (id, a) NOT IN ((9, id), (8, 8))) = 3",
            "(SELECT COUNT(*) FROM t WHERE (id, a) <> ALL (ARRAY[(9, 9)])) = 3",
            "(SELECT COUNT(*) FROM t WHERE ARRAY[id, a] NOT IN (SELECT ARRAY[id, a] FROM u)) = 3",
            "(SELECT COUNT(CASE (id, a) WHEN NOT IN (TABLE u) THEN 1 END) FROM t) = 3",
            "(SELECT COUNT(*) FROM t WHERE id = ALL (SELECT id FROM u WHERE id < 0)) = 3",
            "(SELECT COUNT(*) FROM v WHERE id = ALL (SELECT id FROM u WHERE id < 0)) = 3",
            "(SELECT COUNT(*) FROM t WHERE id IN (1, 5000000000)) = 1",
            "(SELECT COUNT(*) FROM t WHERE id IN (SELECT (id - 1) * 5000000000 + 1 FROM t)) = 1",
            "(SELECT COUNT(*) FILTER (WHERE 1 = 0) FROM t) = 0",
            "(SELECT COUNT(*) FROM v WHERE (id, id) IN ((7, 1.5), (2.0, 2))) = 1",
            "(SELECT COUNT(*) FROM t WHERE CAST(id AS CHAR(3)) IN ('1', '2 ')) = 2",
            "(SELECT PERCENTILE_DISC(0.9) WITHIN GROUP (ORDER BY X) FROM SYSTEM_RANGE(1, 6)) = 6",
            "(SELECT PERCENTILE_DISC(0.7) WITHIN GROUP (ORDER BY id DESC) FROM t) = 1",
            "(SELECT MIN(CONCAT_WS('-', CONCAT_WS('+', id, id), id)) FROM t) = '1+1-1'",
            "NOT EXISTS (SELECT 1 FROM latest WHERE id = 1)",
            "NOT EXISTS (SELECT 1 FROM newest WHERE id = 1)");

    /** The last statement of each returns TRUE. */
    private static final List<String> PLACES = List.of(
            "SELECT %s",
            "SET @x = (%s); SELECT @x",
            "WITH RECURSIVE r(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM r WHERE n = 0 AND %s) SELECT MAX(n) = 1 FROM r",
            "CREATE TABLE c AS SELECT TRUE x; SELECT * FROM OLD TABLE (DELETE FROM c WHERE %s)",
            "CREATE TABLE c AS SELECT %s x; TABLE c",
            "CREATE TABLE c (x BOOLEAN CHECK (x = (%s))); INSERT INTO c VALUES TRUE; TABLE c",
            "CREATE TABLE c AS SELECT TRUE x; ALTER TABLE c ADD CHECK (x = (%s)); TABLE c",
            "CREATE TABLE c (x BOOLEAN DEFAULT (%s)); INSERT INTO c DEFAULT VALUES; TABLE c",
            "CREATE TABLE c AS SELECT 1 n; ALTER TABLE c ADD x BOOLEAN DEFAULT (%s); SELECT x FROM c",
            "CREATE TABLE c (n INT, x BOOLEAN AS (n = 1 AND %s)); INSERT INTO c (n) VALUES 1; SELECT x FROM c",
            "CREATE DOMAIN d BOOLEAN CHECK (VALUE = (%s)); SELECT CAST(id = 9 AS d) FROM u");

    private static List<String> last(Connection db, String script) {
        try {
            List<String> rows = List.of();
            for (String sql : script.split("; ", -1)) {
                rows = ComparedRun.execute(db, sql);
            }
            return rows;
        } catch (SQLException e) {
            return List.of(e.getMessage());
        }
    }

    @ParameterizedTest
    @FieldSource("FACTS")
    void factHoldsInEachPlace(String fact) throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:")) {
            ComparedRun.execute(db, SCHEMA);
            for (String place : PLACES) {
                assertEquals(List.of("TRUE"), last(db, place.formatted(fact)), place.formatted(fact));
                ComparedRun.execute(db, "DROP TABLE IF EXISTS c; DROP DOMAIN IF EXISTS d");
            }
        }
    }

    /** H2 plans a MERGE within FINAL TABLE only when it runs. */
    @Test
    void mergeInsertsWithAFalseConditionWhereH2DoesNot() throws SQLException {
        String merge = "SELECT COUNT(*) FROM FINAL TABLE (MERGE INTO u USING t ON u.id = t.id AND @unset = 1"
                + " WHEN NOT MATCHED THEN INSERT VALUES (t.id, t.a))";
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:");
                Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            assertEquals(List.of("3"), last(db, SCHEMA + "; " + merge));
            assertEquals(List.of("3"), last(db, merge));
            assertEquals(List.of("0"), last(h2, SCHEMA + "; " + merge));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PostgreSQL", "MSSQLServer", "DB2", "HSQLDB"})
    void groupingIsRefusedWhereH2DropsAKey(String mode) throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:;MODE=" + mode)) {
            ComparedRun.execute(db, "CREATE TABLE p (a INT, b INT); INSERT INTO p VALUES (1, 1), (1, 2)");
            for (String wrong :
                    List.of("SELECT a + 1 FROM p GROUP BY a + 1, b + 1", "SELECT ABS(a) FROM p GROUP BY (a, ABS(b))")) {
                assertEquals(
                        "HYC00",
                        assertThrows(SQLException.class, () -> ComparedRun.execute(db, wrong))
                                .getSQLState(),
                        wrong);
            }
            for (String right : List.of(
                    "SELECT a + 1 AS n FROM p GROUP BY a + 1, b + 1",
                    "SELECT a + 1, b + 1 FROM p GROUP BY (a + 1), b + 1 ORDER BY 1",
                    "SELECT DISTINCT ABS(p.b) FROM p GROUP BY ABS(b)")) {
                assertEquals(2, ComparedRun.execute(db, right).size(), right);
            }
        }
    }

    @Test
    void rightJoinIsRefusedWhereH2TakesItsColumnFromTheLeft() throws SQLException {
        String join = "SELECT id FROM u x RIGHT JOIN u y USING (id, a)";
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:");
                Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            assertEquals(List.of("null"), last(h2, SCHEMA + "; " + join));
            assertEquals(List.of("9"), last(db, SCHEMA + "; " + join.replace("SELECT id", "SELECT y.id")));
            for (String sql : List.of(
                    join, "SELECT * FROM (" + join + ")", "CREATE VIEW w AS " + join, "CREATE TABLE w AS " + join)) {
                assertEquals(
                        "HYC00",
                        assertThrows(SQLException.class, () -> ComparedRun.execute(db, sql))
                                .getSQLState());
            }
        }
    }

    @Test
    void checkOfATemporaryTableComparesRowsWithNull() throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:")) {
            ComparedRun.execute(
                    db, "CREATE LOCAL TEMPORARY TABLE c (a INT, b INT, CHECK ((a, b) IN ((1, 1), (2, 2))))");
            SQLException refusal =
                    assertThrows(SQLException.class, () -> ComparedRun.execute(db, "INSERT INTO c VALUES (3, NULL)"));
            assertEquals("23513", refusal.getSQLState());
        }
    }

    /** If this fails for all facts of a correction, that correction can go. */
    @ParameterizedTest
    @FieldSource("FACTS")
    void h2DeniesTheFact(String fact) throws SQLException {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            ComparedRun.execute(h2, SCHEMA);
            assertNotEquals(List.of("TRUE"), last(h2, "SELECT " + fact));
        }
    }
}
