package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads past states, and undoes errors as docs/undo.md describes. */
@InBothPlaces
@Tag("heavy")
class PastTest {
    private static final List<String> ORDERS = List.of("1|7|10", "2|7|20", "3|8|30");

    private final String url;
    private Connection admin;
    private String before;

    PastTest(SqlPlace place) {
        url = place.url("past");
    }

    @BeforeEach
    void open() throws SQLException {
        admin = DriverManager.getConnection(url, "sa", "p");
        run("CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000)");
        run("CREATE TABLE orders (id INT PRIMARY KEY, customer INT, total INT); CREATE INDEX ON orders (customer)");
        run("INSERT INTO orders VALUES (1, 7, 10), (2, 7, 20), (3, 8, 30)");
        before = position();
    }

    @AfterEach
    void close() throws SQLException {
        admin.close();
    }

    @Test
    void wrongDeleteAndUpdateAreUndone() throws SQLException {
        run("DELETE FROM orders WHERE id < 3; UPDATE orders SET total = 0");

        run("MERGE INTO orders SELECT * FROM " + asOf("SELECT * FROM orders WHERE customer = 7"));
        run("MERGE INTO orders o USING " + asOf("SELECT id, total FROM orders") + " p ON o.id = p.id"
                + " WHEN MATCHED THEN UPDATE SET total = p.total");

        assertEquals(ORDERS, run("SELECT * FROM orders"));
    }

    @Test
    void pastHasAlteredTruncatedAndDroppedTables() throws SQLException {
        for (String ddl :
                List.of("ALTER TABLE orders DROP COLUMN total", "TRUNCATE TABLE orders", "DROP TABLE orders")) {
            run(ddl);
            assertEquals(ORDERS, run("SELECT * FROM " + asOf("SELECT * FROM orders")), ddl);
        }
        String script =
                run("SELECT * FROM " + asOf("SCRIPT NODATA NOPASSWORDS")).toString();
        assertTrue(script.contains("PRIMARY KEY") && script.contains("CREATE INDEX"), script);
        run("CREATE TABLE orders AS SELECT * FROM " + asOf("SELECT * FROM orders"));
        assertEquals(ORDERS, run("SELECT * FROM orders"));
    }

    @Test
    void pastHasTheLayoutOfItsTime() throws SQLException {
        run("CREATE TABLE t (id INT PRIMARY KEY, n INT) AS VALUES (1, 10); ALTER TABLE t ADD c INT DEFAULT 7 FIRST");
        run("INSERT INTO t VALUES (8, 2, 20)");
        before = position();
        run("ALTER TABLE t DROP COLUMN c, n; ALTER TABLE t ADD c INT DEFAULT 9; UPDATE t SET c = 0 WHERE id = 2");

        assertEquals(List.of("7|1|10", "8|2|20"), run("SELECT * FROM " + asOf("TABLE t")));
        assertEquals(List.of("1|9", "2|0"), run("TABLE t"));
    }

    @Test
    void largeObjectOfADroppedTableIsCopiedToThePresent() throws SQLException {
        run("CREATE TABLE docs (id INT PRIMARY KEY, text CLOB) AS SELECT 1, REPEAT('ab', 300000)");
        before = position();
        run("DROP TABLE docs; CREATE TABLE docs (id INT PRIMARY KEY, text CLOB)");

        run("INSERT INTO docs SELECT * FROM " + asOf("SELECT * FROM docs"));
        run("CALL FLOTILLA_COMPACT()");

        assertEquals(List.of("TRUE"), run("SELECT CAST(text AS VARCHAR) = REPEAT('ab', 300000) FROM docs"));
        assertEquals(List.of(), run("SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE"));
    }

    @Test
    void connectionToThePastOnlyReads() throws SQLException {
        run("CREATE SEQUENCE numbers");
        before = position();
        run("DELETE FROM orders");
        try (Connection past = DriverManager.getConnection(url + ";AS_OF=" + before, "sa", "p")) {
            for (String write : List.of(
                    "DELETE FROM orders",
                    "DROP TABLE orders",
                    "VALUES NEXT VALUE FOR numbers",
                    "SELECT * FROM orders FOR UPDATE")) {
                assertThrows(SQLException.class, () -> rows(past, write), write);
            }
            assertEquals(ORDERS, rows(past, "SELECT * FROM orders"));
            assertEquals(List.of(before), rows(past, "CALL FLOTILLA_POSITION()"));
        }
        assertThrows(SQLException.class, () -> run("SELECT * FROM " + asOf("DELETE FROM orders")));
    }

    @Test
    void loginAndRightsAreThoseOfThePresent() throws SQLException {
        run("CREATE USER gone PASSWORD 'p' ADMIN; CREATE USER demoted PASSWORD 'p' ADMIN");
        String past = url + ";AS_OF=" + position();
        run("DROP USER gone; ALTER USER demoted ADMIN FALSE; CREATE USER later PASSWORD 'p' ADMIN");
        run("ALTER USER sa SET PASSWORD 'new'");

        for (String user : List.of("gone", "demoted", "sa")) {
            assertThrows(SQLException.class, () -> DriverManager.getConnection(past, user, "p"), user);
        }
        try (Connection changed = DriverManager.getConnection(past, "sa", "new");
                Connection later = DriverManager.getConnection(past, "later", "p");
                Connection demoted = DriverManager.getConnection(url, "demoted", "p")) {
            assertEquals(ORDERS, rows(changed, "SELECT * FROM orders"));
            assertEquals(ORDERS, rows(later, "SELECT * FROM orders"));
            String query = "SELECT * FROM " + asOf("SELECT * FROM orders");
            assertEquals(
                    "90040",
                    assertThrows(SQLException.class, () -> rows(demoted, query)).getSQLState());
        }
    }

    @Test
    void preparedQueryTakesItsMomentAsAParameter() throws SQLException {
        run("UPDATE orders SET total = total + 1");
        String after = position();
        try (PreparedStatement query =
                admin.prepareStatement("SELECT * FROM FLOTILLA_AS_OF(?, 'SELECT SUM(total) FROM orders')")) {
            for (String moment : List.of(before, after, "0s", before)) {
                query.setString(1, moment);
                try (ResultSet sum = query.executeQuery()) {
                    assertTrue(sum.next());
                    assertEquals(moment.equals(before) ? 60 : 63, sum.getInt(1), moment);
                }
            }
        }
    }

    @Test
    void timeOfAChangeNamesTheStateAfterIt() throws SQLException {
        run("DELETE FROM orders WHERE id = 3");
        before = run("SELECT COMMITTED FROM FLOTILLA_CHANGES('" + before + "', NULL) WHERE KIND = 'DELETE'")
                .get(0);
        assertEquals(ORDERS.subList(0, 2), run("SELECT * FROM " + asOf("SELECT * FROM orders")));
    }

    @Test
    void momentThatIsTooOldNamesTheOldestOne() throws SQLException {
        run("DELETE FROM orders; CALL FLOTILLA_COMPACT()");
        for (String sql : List.of(asOf("SELECT * FROM orders"), "FLOTILLA_CHANGES('" + before + "', NULL)")) {
            SQLException e = assertThrows(SQLException.class, () -> run("SELECT * FROM " + sql));
            assertEquals("55000", e.getSQLState(), e::toString);
            assertTrue(e.getMessage().contains("the oldest readable moment is"), e::toString);
        }
    }

    @Test
    void wrongMomentsAreExplained() {
        String foreign = before.substring(0, 17) + "00000000";
        for (List<String> each : List.of(
                List.of("yesterday", "is no moment"),
                List.of("2027-04-31 10:00", "is no moment"),
                List.of("2999-01-01", "in the future"),
                List.of("2001-01-01", "the oldest readable moment"),
                List.of(foreign, "not one of this database"))) {
            before = each.get(0);
            SQLException e = assertThrows(SQLException.class, () -> run("SELECT * FROM " + asOf("VALUES 1")));
            assertTrue(e.getMessage().contains(each.get(1)), e::toString);
        }
    }

    @Test
    void viewCannotKeepAMoment() {
        assertThrows(SQLException.class, () -> run("CREATE VIEW old AS SELECT * FROM " + asOf("TABLE orders")));
    }

    @Test
    void resultLargerThanTheMemoryLimitIsComplete() throws SQLException {
        run("SET MAX_MEMORY_ROWS 10; INSERT INTO orders SELECT x, x, 1 FROM SYSTEM_RANGE(4, 503)");
        before = position();
        run("DELETE FROM orders");
        assertEquals(List.of("503|560"), run("SELECT COUNT(*), SUM(total) FROM " + asOf("TABLE orders")));
    }

    private String asOf(String query) {
        return "FLOTILLA_AS_OF('" + before + "', '" + query + "')";
    }

    private String position() throws SQLException {
        return run("CALL FLOTILLA_POSITION()").get(0);
    }

    private List<String> run(String sql) throws SQLException {
        return rows(admin, sql);
    }
}
