package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** A statement that H2's plan answers does not fail because the planner has chosen another one. Only the entries of links are numbers. */
@Tag("heavy")
class PlanFallbackTest {
    private static final String SCHEMA = """
            CREATE TABLE fields (id INT PRIMARY KEY, kind VARCHAR(10));
            CREATE TABLE articles (id INT PRIMARY KEY, shelf INT);
            CREATE TABLE entries (id INT PRIMARY KEY, field INT REFERENCES fields, owner INT, content VARCHAR(20));
            CREATE TABLE found (id INT);
            INSERT INTO fields SELECT x, CASE WHEN MOD(x, 10) = 0 THEN 'color' ELSE 'link' END FROM SYSTEM_RANGE(1, 200);
            INSERT INTO articles SELECT x, MOD(x, 10) FROM SYSTEM_RANGE(1, 3000);
            INSERT INTO entries SELECT x, 1 + MOD(x, 200), x / 7, CASE WHEN MOD(x, 10) = 9 THEN 'red' ELSE '' || (x + 1) END
                FROM SYSTEM_RANGE(1, 3000);
            CREATE VIEW numbers AS SELECT field, owner, CAST(content AS INT) id FROM entries;
            ANALYZE
            """;
    private static final String PAGE = "SELECT e.id FROM fields f JOIN entries e ON e.field = f.id %s"
            + " WHERE f.kind = 'link' AND COALESCE(a.shelf, 1) = 1 ORDER BY e.id LIMIT 10";
    private static final String OWNED =
            "SELECT e.id FROM fields f LEFT JOIN %s e ON e.field = f.id WHERE f.kind = 'link' AND e.owner < 20";

    static final List<String> QUERIES = List.of(
            PAGE.formatted("JOIN articles a ON a.id = CAST(e.content AS INT)"),
            PAGE.formatted("LEFT JOIN articles a ON a.id IN (CAST(e.content AS INT), -1)"),
            OWNED.formatted("numbers"),
            OWNED.formatted("(SELECT field, owner, 90 / (9 - MOD(id, 10)) id FROM entries)"));

    private static Connection h2;
    private static Connection ours;

    @BeforeAll
    static void open() throws SQLException {
        h2 = DriverManager.getConnection("jdbc:h2:mem:");
        ours = DriverManager.getConnection("jdbc:flotilla:mem:");
        ComparedRun.execute(h2, SCHEMA);
        ComparedRun.execute(ours, SCHEMA);
    }

    @AfterAll
    static void close() throws SQLException {
        h2.close();
        ours.close();
    }

    private static List<String> outcome(Connection db, String query) throws SQLException {
        List<String> rows = new ArrayList<>();
        try (PreparedStatement prepared = db.prepareStatement("SELECT id * ? FROM (" + query + ")")) {
            for (Object factor : List.of(1, 2, 3L)) {
                prepared.setObject(1, factor);
                prepared.execute();
                rows.addAll(ComparedRun.result(prepared));
            }
        }
        rows.addAll(ComparedRun.execute(db, "SET @n = (SELECT COUNT(*) FROM (" + query + "))"));
        db.setAutoCommit(false);
        ComparedRun.execute(db, "INSERT INTO found VALUES -1");
        rows.addAll(ComparedRun.execute(db, "INSERT INTO found " + query));
        rows.addAll(ComparedRun.execute(db, "DELETE FROM articles WHERE id IN (" + query + ")"));
        rows.addAll(ComparedRun.execute(db, "TABLE found"));
        db.rollback();
        db.setAutoCommit(true);
        ComparedRun.execute(db, "CREATE TABLE made AS " + query);
        rows.addAll(ComparedRun.execute(db, "TABLE made"));
        ComparedRun.execute(db, "DROP TABLE made");
        rows.addAll(ComparedRun.execute(db, query));
        return rows.stream().sorted().toList();
    }

    @ParameterizedTest
    @FieldSource("QUERIES")
    void plannerRaisesNoErrorThatH2Avoids(String query) throws SQLException {
        assertEquals(outcome(h2, query), outcome(ours, query));
    }

    @Test
    void errorOfBothPlansIsReported() {
        String query = OWNED.formatted("numbers").replace("link", "color");
        assertEquals(
                "22018",
                assertThrows(SQLException.class, () -> ComparedRun.execute(ours, query))
                        .getSQLState());
    }
}
