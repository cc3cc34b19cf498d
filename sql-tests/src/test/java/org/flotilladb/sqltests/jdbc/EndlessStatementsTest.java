package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.h2.api.Trigger;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Statements that would compute for years obey their timeout and FLOTILLA_TERMINATE. */
@InBothPlaces
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("heavy")
class EndlessStatementsTest {
    private static final String ENDLESS = "'^(.*a){20}$'";
    private static final String TERMINATE =
            "SELECT FLOTILLA_TERMINATE(SESSION_ID) FROM FLOTILLA.SESSIONS WHERE NOT IS_CURRENT";

    private static volatile boolean spins;
    private static volatile CountDownLatch spinning;

    private final SqlPlace place;
    private Connection db;
    private Connection admin;

    EndlessStatementsTest(SqlPlace place) {
        this.place = place;
    }

    @BeforeEach
    void open() throws SQLException {
        String url = place.url("endless");
        db = DriverManager.getConnection(url);
        admin = DriverManager.getConnection(url + ";LOCK_TIMEOUT=30000");
        rows(db, "CREATE TABLE notes (id INT PRIMARY KEY, body VARCHAR) AS SELECT 1, REPEAT('a', 60) || '!'");
        spins = true;
        spinning = new CountDownLatch(1);
    }

    @AfterEach
    void close() throws SQLException {
        spins = false;
        ShortcutProbe.uninstall();
        db.close();
        admin.close();
    }

    /** Stands for work that H2 cannot interrupt. */
    public static final class Work {
        public static String spin() {
            spinning.countDown();
            while (spins) {
                Thread.onSpinWait();
            }
            return "a";
        }
    }

    /** Returns a statement that ends with the test. A node runs no Java functions. */
    private String uninterruptible() throws SQLException {
        if (place == SqlPlace.CLIENT) {
            rows(db, "CREATE ALIAS SPIN DETERMINISTIC FOR '" + Work.class.getName() + ".spin'");
            return "SELECT SPIN()";
        }
        new ShortcutProbe() {
            @Override
            protected Restart readsRow(String user) {
                if (spinning.getCount() > 0) {
                    Work.spin();
                }
                return Restart.NONE;
            }
        }.install();
        return "SELECT body FROM notes";
    }

    @Test
    void regularExpressionsObeyTheTimeout() throws SQLException {
        rows(db, "CREATE VIEW odd AS SELECT id FROM notes WHERE body REGEXP " + ENDLESS);
        rows(db, "CREATE DOMAIN word AS VARCHAR CHECK VALUE ~ " + ENDLESS + "; CREATE TABLE words (w word)");
        rows(db, "CREATE TABLE checked (body VARCHAR CHECK REGEXP_LIKE(body, " + ENDLESS + "))");
        rows(db, "CREATE TABLE computed (body VARCHAR, part VARCHAR AS REGEXP_SUBSTR(body, " + ENDLESS + "))");
        rows(db, "SET QUERY_TIMEOUT 50");
        for (String sql : List.of(
                "SELECT id FROM notes WHERE REGEXP_LIKE(body, #)",
                "SELECT MAX(REGEXP_SUBSTR(body, #)) FROM notes",
                "SELECT CASE body WHEN REGEXP # THEN 1 END FROM notes",
                "SELECT COUNT(*) FROM notes a JOIN notes b ON a.id = b.id AND b.body !~* #",
                "SELECT id FROM notes WHERE REPEAT(body, 9000) LIKE '%' || REPEAT(body, 4000) || 'b' OR body ~ #",
                "SELECT * FROM odd",
                "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r, notes WHERE body ~ #) SELECT * FROM r",
                "UPDATE notes SET body = REGEXP_REPLACE(body, #, '')",
                "INSERT INTO words SELECT body FROM notes",
                "INSERT INTO checked SELECT body FROM notes",
                "INSERT INTO computed (body) SELECT body FROM notes",
                "ALTER TABLE notes ADD CHECK body ~ #")) {
            assertEquals(
                    "57014",
                    assertThrows(SQLException.class, () -> rows(db, sql.replace("#", ENDLESS)), sql)
                            .getSQLState(),
                    sql);
        }
    }

    /** Holds its query until the time of the statement is over. */
    public static final class Late implements Trigger {
        @Override
        public void fire(Connection connection, Object[] before, Object[] after) {
            SessionLocal session = (SessionLocal) ((JdbcConnection) connection).getSession();
            while (session.getCancel() == 0 || System.nanoTime() - session.getCancel() < 0) {
                Thread.yield();
            }
        }
    }

    /** H2 checks only between rows. */
    @Test
    void scanOfDeletedRowsObeysTheTimeout() throws SQLException {
        assumeTrue(place == SqlPlace.CLIENT, "a node runs no triggers");
        try (Connection local = DriverManager.getConnection("jdbc:flotilla:mem:deleted")) {
            rows(local, "CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000); CALL FLOTILLA_POSITION()");
            rows(local, "CREATE TABLE job (id INT PRIMARY KEY) AS SELECT X FROM SYSTEM_RANGE(1, 20000)");
            rows(local, "CREATE TRIGGER late BEFORE SELECT ON job CALL '" + Late.class.getName() + "'");
            // Only the first scan passes the deleted rows one by one, and a DDL statement would be one.
            rows(local, "DELETE FROM job");
            rows(local, "SET QUERY_TIMEOUT 50");
            assertEquals(
                    "57014",
                    assertThrows(SQLException.class, () -> rows(local, "SELECT id FROM job LIMIT 1"))
                            .getSQLState());
        }
    }

    @Test
    void likeWithManyWildcardsEnds() throws SQLException {
        for (String operator : List.of("LIKE", "ILIKE")) {
            assertEquals(
                    List.of("0"),
                    rows(
                            db,
                            "SELECT COUNT(*) FROM notes WHERE REPEAT(body, 9) " + operator
                                    + " REPEAT('%a', 30) || '%b'"));
        }
    }

    /** H2 computes these while it plans. */
    @Test
    void matchesOfConstantsObeyTheTimeoutAndKeepTheTransaction() throws SQLException {
        rows(db, "CREATE CONSTANT sample VALUE REPEAT('a', 60) || '!'");
        db.setAutoCommit(false);
        rows(db, "UPDATE notes SET body = 'kept'");
        rows(db, "SET QUERY_TIMEOUT 50");
        for (String sql : List.of(
                "SELECT @ REGEXP #",
                "CALL sample !~* #",
                "SELECT DISTINCT TOP 1 UPPER(@) NOT ILIKE REPEAT('%a', 30) || '%b' ESCAPE '!' FROM notes",
                "SELECT REPEAT('a', 59) LIKE REPEAT('%a', 60)",
                "SELECT id FROM notes WHERE id = 1 AND NOT @::VARCHAR ~ # ORDER BY id",
                "SELECT * FROM (SELECT \"REGEXP_LIKE\"(@, #)) WHERE 'a' LIKE 'a'",
                "SELECT (SELECT * FROM (VALUES @ ~ #)) LIKE 'T%'",
                "SELECT CASE WHEN TRUE THEN @ END /* , */ REGEXP (SELECT #) AS found",
                "SELECT body LIKE REGEXP_REPLACE({fn LCASE(@)}, #, '') FROM notes",
                "SELECT 1; UPDATE notes SET body = REGEXP_SUBSTR(REGEXP_REPLACE(@, 'b', ''), #)",
                "EXPLAIN SELECT 1 WHERE id ~ 'a' ~ 'b' OR @ || 'c' LIKE 'a' LIKE REGEXP_SUBSTR(@, #)")) {
            String text = sql.replace("@", "(REPEAT('a', 60) || '!')").replace("#", ENDLESS);
            assertEquals(
                    "57014",
                    assertThrows(SQLException.class, () -> rows(db, text), sql).getSQLState(),
                    sql);
        }
        rows(db, "SET QUERY_TIMEOUT 0");
        assertEquals(List.of("kept"), rows(db, "SELECT body FROM notes"));
    }

    @Test
    void matchOfParametersObeysTheTimeoutInEachExecution() throws SQLException {
        try (PreparedStatement update = db.prepareStatement("UPDATE notes SET body = ? WHERE ? LIKE ?")) {
            update.setQueryTimeout(1);
            update.setString(1, "new");
            update.setString(2, "a".repeat(60));
            update.setString(3, "\\");
            assertEquals(0, update.executeUpdate());
            update.setString(3, "%a".repeat(30) + "%b");
            assertEquals(
                    "57014",
                    assertThrows(SQLException.class, update::executeUpdate).getSQLState());
            update.addBatch();
            update.addBatch();
            assertEquals(
                    "57014",
                    assertThrows(SQLException.class, update::executeBatch).getSQLState());
            update.setString(3, "%a");
            assertEquals(1, update.executeUpdate());
        }
    }

    @Test
    void callerReturnsFromStatementThatTheNodeCannotInterrupt() throws SQLException {
        assumeTrue(place != SqlPlace.CLIENT, "a session in the client has no node");
        String sql = uninterruptible();
        try (Statement statement = db.createStatement()) {
            statement.setQueryTimeout(1);
            assertEquals(
                    "57014",
                    assertThrows(SQLException.class, () -> statement.execute(sql))
                            .getSQLState());
        }
        assertFalse(db.isClosed());
    }

    @Test
    @Tag("slow")
    void terminateFreesTheLocksOfStatementThatCannotBeInterrupted() throws Exception {
        db.setAutoCommit(false);
        String sql = place == SqlPlace.CLIENT ? uninterruptible() : null;
        rows(db, "UPDATE notes SET body = 'lost'");
        String stuck = sql != null ? sql : uninterruptible();
        CompletableFuture<SQLException> failure =
                CompletableFuture.supplyAsync(() -> assertThrows(SQLException.class, () -> rows(db, stuck)));
        spinning.await();

        rows(admin, TERMINATE);

        rows(admin, "UPDATE notes SET body = RIGHT(body, 1)");
        // In an application, the statement has the thread of its caller.
        spins = place != SqlPlace.CLIENT;
        assertEquals("08006", failure.get().getSQLState());
        assertEquals(List.of("!"), rows(admin, "SELECT body FROM notes"));
    }
}
