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
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** FLOTILLA_AS_OF and FLOTILLA_CHANGES behave like a table with their rows, and a statement reads them once. */
@Tag("heavy")
@Timeout(120)
public class PastTableTest {
    private static final int ROWS = 200;
    private static final AtomicInteger CALLS = new AtomicInteger();
    private static final Semaphore RUNNING = new Semaphore(0);

    /** {@code $} stands for the past, or for a table with its rows. */
    private static final List<String> QUERIES = List.of(
            "SELECT o.id, p.n FROM orders o LEFT JOIN $ p ON p.id = o.id",
            "SELECT o.id, p.id FROM orders o LEFT JOIN $ p ON p.n = o.n AND p.name = o.name",
            "SELECT o.id, p.id FROM orders o LEFT JOIN $ p ON p.n IS NOT DISTINCT FROM o.n AND p.id > o.id",
            "SELECT o.id, p.id FROM orders o LEFT JOIN $ p ON p.id BETWEEN o.id - 1.5 AND o.id + 1 AND p.n < 5",
            "SELECT o.id, p.id FROM orders o LEFT JOIN $ p ON p.id < o.id - 190",
            "SELECT o.id, p.id FROM orders o LEFT JOIN $ p ON p.digits = o.id",
            "SELECT o.id, p.id FROM orders o LEFT JOIN $ p ON p.name = CAST(UPPER(o.name) AS VARCHAR_IGNORECASE)",
            "SELECT o.id, p.id FROM orders o LEFT JOIN $ p ON p.size = o.size AND p.id IN (o.id, 3) AND p.name LIKE 'n1%'",
            "SELECT o.id FROM orders o LEFT JOIN $ p USING (id) WHERE p.n IS NULL",
            "SELECT o.id, p.a FROM orders o LEFT JOIN $ p(a, b, c, d, e) ON p.a = o.id",
            "SELECT a.id, b.id FROM $ a JOIN $ b ON b.id = a.n",
            "SELECT o.id, d.n FROM orders o LEFT JOIN (SELECT id, n FROM $ WHERE n > 2) d ON d.id = o.id",
            "SELECT id, (SELECT MAX(id) FROM $ p WHERE p.n = o.n) FROM orders o",
            "SELECT id FROM orders o WHERE NOT EXISTS (SELECT 1 FROM $ p WHERE p.id = o.id)",
            "SELECT id FROM orders WHERE id > (SELECT AVG(id) FROM $)",
            "SELECT id FROM orders WHERE id NOT IN (SELECT id FROM $)",
            "SELECT id FROM orders WHERE id IN (SELECT n FROM $)",
            "SELECT id FROM orders WHERE id <> ALL (SELECT id FROM $)",
            "SELECT id, id IN (SELECT n FROM $), n NOT IN (SELECT id FROM $), n IN (SELECT id FROM $ WHERE id < 0) FROM orders",
            "SELECT id, (id, n) IN (SELECT id, n FROM $ WHERE n > 0), (n, name) NOT IN (SELECT n, name FROM $) FROM orders",
            "SELECT id, id IN (SELECT MAX(id) FROM $ GROUP BY n ORDER BY n), id IN (SELECT id FROM $ ORDER BY id LIMIT 7) FROM orders",
            "SELECT id, id IN (SELECT p.id FROM $ p WHERE p.n = o.n), size IN (SELECT size FROM $ WHERE id = 3) FROM orders o",
            "WITH old AS (SELECT * FROM $) SELECT o.id, p.n FROM orders o LEFT JOIN old p ON p.id = o.id"
                    + " WHERE o.n + 100 NOT IN (SELECT id FROM old WHERE n = 1) AND o.id > (SELECT MIN(id) FROM old)",
            "WITH RECURSIVE chain(id) AS (SELECT 1 UNION ALL SELECT p.id FROM chain c LEFT JOIN $ p ON p.id = c.id + 1"
                    + " WHERE c.id < 20) SELECT * FROM chain",
            "SELECT id FROM OLD TABLE (DELETE FROM orders WHERE id NOT IN (SELECT id FROM $))",
            "SELECT id, n FROM FINAL TABLE (UPDATE orders o SET n = (SELECT n FROM $ p WHERE p.id = o.id))",
            "SELECT id, n FROM FINAL TABLE (MERGE INTO orders o USING $ p ON p.id = o.id WHEN MATCHED THEN UPDATE SET n = p.n"
                    + " WHEN NOT MATCHED THEN INSERT (id) VALUES (p.id))");

    private final String url = "jdbc:flotilla:mem:" + UUID.randomUUID();
    private Connection admin;
    private String before;
    private String past;

    public static int counted(int value) {
        CALLS.incrementAndGet();
        return value;
    }

    /** Only a small heap would show the difference otherwise. */
    public static int spillable(int value) {
        boolean isReplaced = StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith("HistorySubquery")));
        return isReplaced ? value : -value;
    }

    public static int announced(int value) {
        RUNNING.release();
        return value;
    }

    @BeforeEach
    void open() throws SQLException {
        admin = DriverManager.getConnection(url);
        for (String function : List.of("counted", "announced")) {
            run("CREATE ALIAS " + function + " FOR '" + PastTableTest.class.getName() + "." + function + "'");
        }
        run("CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000)");
        run("CREATE TABLE orders (id INT PRIMARY KEY, n INT, name VARCHAR, digits VARCHAR, size ENUM('s', 'm', 'l'))");
        run(
                "INSERT INTO orders SELECT x, NULLIF(MOD(x, 17), 0), 'n' || MOD(x, 23), x, MOD(x, 3) + 1 FROM SYSTEM_RANGE(1, "
                        + ROWS + ")");
        run("CREATE TABLE copied AS TABLE orders");
        before = run("CALL FLOTILLA_POSITION()").get(0);
        past = "FLOTILLA_AS_OF('" + before
                + "', 'SELECT counted(id) id, n, name, digits, size FROM orders ORDER BY LOWER(name)')";
        run("DELETE FROM orders WHERE MOD(id, 5) = 0; UPDATE orders SET n = n + 1 WHERE MOD(id, 7) = 0");
        run("INSERT INTO orders (id, n) VALUES (-1, 3), (1000, NULL)");
    }

    @AfterEach
    void close() throws SQLException {
        admin.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"MAX_MEMORY_ROWS 100000", "MAX_MEMORY_ROWS 10", "LAZY_QUERY_EXECUTION TRUE"})
    void statementReadsThePastOnceAndGetsTheRowsOfATable(String setting) throws SQLException {
        run("SET " + setting);
        admin.setAutoCommit(false);
        for (String query : QUERIES) {
            List<String> expected = sortedRows(query.replace("$", "copied"));
            CALLS.set(0);
            assertEquals(expected, sortedRows(query.replace("$", past)), query);
            assertEquals(ROWS, CALLS.get(), query);
        }
    }

    private List<String> sortedRows(String query) throws SQLException {
        List<String> sorted = run(query).stream().sorted().toList();
        admin.rollback();
        return sorted;
    }

    @Test
    void statementsThatH2PlansLateReadThePastOnce() throws SQLException {
        String join = "SELECT COUNT(p.id) c FROM orders o LEFT JOIN " + past + " p ON p.id = o.id";
        for (String statement : List.of(
                "SET @c = (" + join + ")",
                "CREATE TABLE a AS " + join,
                "CREATE LOCAL TEMPORARY TABLE b AS " + join,
                "EXECUTE IMMEDIATE 'INSERT INTO a " + join.replace("'", "''") + "'")) {
            CALLS.set(0);
            run(statement);
            assertEquals(ROWS, CALLS.get(), statement);
        }
        assertEquals(List.of("160|160|160", "160|160|160"), run("SELECT @c, a.c, b.c FROM a, b"));
    }

    @Test
    void joinsAndSubqueriesVisitEachRowAFewTimes() throws SQLException {
        run("SET MAX_MEMORY_ROWS 10");
        String changes = "FLOTILLA_CHANGES('" + before + "', NULL, 'orders')";
        for (String join : List.of(past + " p ON p.id = o.id", changes + " c ON c.TRANSACTION_ID = o.id")) {
            String plan = run("EXPLAIN ANALYZE SELECT * FROM orders o LEFT JOIN " + join)
                    .get(0);
            assertTrue(
                    Pattern.compile("scanCount: (\\d+)")
                            .matcher(plan)
                            .results()
                            .allMatch(count -> Integer.parseInt(count.group(1)) < 3 * ROWS),
                    plan);
        }
        run("SET MAX_MEMORY_ROWS 100000");
        run("CREATE ALIAS pure DETERMINISTIC FOR '" + PastTableTest.class.getName() + ".counted'");
        for (String condition : List.of("id > (SELECT AVG(pure(id)) FROM $)", "id NOT IN (SELECT pure(id) FROM $)")) {
            for (String source : List.of(past, "old", "(SELECT * FROM " + past + ")")) {
                CALLS.set(0);
                run("WITH old AS (SELECT * FROM " + past + ") SELECT id FROM orders WHERE "
                        + condition.replace("$", source));
                assertEquals(2 * ROWS, CALLS.get(), condition + " " + source);
            }
        }
    }

    @Test
    void subqueryOfNotInIsKeptWhereItCanMoveToAFile() throws SQLException {
        run("CREATE ALIAS spillable DETERMINISTIC FOR '" + PastTableTest.class.getName() + ".spillable'");
        for (String source : List.of(past, "old", "(SELECT * FROM " + past + ")")) {
            String query = "WITH old AS (SELECT * FROM " + past + ") SELECT id FROM orders"
                    + " WHERE id NOT IN (SELECT spillable(id) FROM " + source + ") ORDER BY id";
            assertEquals(List.of("-1", "1000"), run(query), source);
        }
        run("DELETE FROM orders WHERE id NOT IN (SELECT spillable(id) FROM " + past + ")");
        assertEquals(List.of("160"), run("SELECT COUNT(*) FROM orders"));
    }

    @Test
    void argumentsAreComputedOnceInEachExecution() throws SQLException {
        run("CREATE SEQUENCE calls");
        String source =
                "FLOTILLA_CHANGES(CASE WHEN NEXT VALUE FOR calls > 0 THEN '" + before + "' END, NULL, 'orders')";
        // H2 rejects NEXT VALUE in a grouped query.
        String query = "SELECT DISTINCT c.POSITION FROM orders LEFT JOIN " + source + " c ON c.KIND = 'END'";
        assertEquals(1, run(query).size());
        assertEquals(List.of("TRUE"), run("VALUES NEXT VALUE FOR calls < 10"));

        run("CREATE VIEW recent AS SELECT * FROM FLOTILLA.FLOTILLA_CHANGES('" + before + "', NULL, 'copied')");
        String count = "(SELECT * FROM FLOTILLA_AS_OF(?, 'SELECT COUNT(*) c FROM copied'))";
        try (PreparedStatement counts = admin.prepareStatement(
                "SELECT a.c, b.c, (SELECT COUNT(*) FROM recent) FROM " + count + " a, " + count + " b")) {
            for (int deleted = 1; deleted <= 2; deleted++) {
                run("DELETE FROM copied WHERE id = " + deleted);
                counts.setString(1, before);
                counts.setString(2, run("CALL FLOTILLA_POSITION()").get(0));
                try (ResultSet row = counts.executeQuery()) {
                    assertTrue(row.next());
                    assertEquals(
                            List.of(ROWS, ROWS - deleted, deleted + 1),
                            List.of(row.getInt(1), row.getInt(2), row.getInt(3)));
                }
            }
        }
    }

    @Test
    void momentWithOtherColumnsThanThePreparedOnesIsRefused() throws SQLException {
        run("ALTER TABLE orders DROP COLUMN n");
        String sql = "SELECT * FROM FLOTILLA_AS_OF(COALESCE(@later, '" + before + "'), 'TABLE orders')";
        // The first part changes the moment after the statement was prepared.
        SQLException e = assertThrows(
                SQLException.class,
                () -> run("SELECT 1 WHERE SET(@later, '0s') = '' UNION ALL SELECT id FROM (" + sql + ")"));
        assertTrue(e.getMessage().contains("but the statement was prepared for"), e::toString);
    }

    @Test
    void cancellationAndTimeoutsEndTheQueryOfThePast() throws Exception {
        String endless =
                "SELECT COUNT(*) FROM SYSTEM_RANGE(1, 9000000000000) WHERE x < 0 OR x = 1 AND announced(0) = 1";
        String query = "SELECT * FROM FLOTILLA_AS_OF('" + before + "', '" + endless + "')";
        try (Statement statement = admin.createStatement();
                Connection other = DriverManager.getConnection(url)) {
            List<Cancellation> cancellations = List.of(
                    statement::cancel,
                    () -> rows(
                            other,
                            "SELECT FLOTILLA_CANCEL(SESSION_ID) FROM FLOTILLA.SESSIONS WHERE STATEMENT LIKE '%_AS_OF(%' AND STATEMENT NOT LIKE '%SESSIONS%'"));
            for (Cancellation cancellation : cancellations) {
                for (String sql : List.of(query, "CREATE TABLE saved AS " + query)) {
                    RUNNING.drainPermits();
                    CompletableFuture<Void> end = CompletableFuture.runAsync(() -> assertCancelled(statement, sql));
                    RUNNING.acquire();
                    cancellation.run();
                    end.join();
                    assertEquals(List.of("40000"), run("SELECT COUNT(*) FROM copied a, copied b"));
                }
            }
            statement.setQueryTimeout(1);
            assertCancelled(statement, query);
            statement.setQueryTimeout(0);
            run("SET QUERY_TIMEOUT 300");
            assertCancelled(statement, query);
        }
    }

    private interface Cancellation {
        void run() throws SQLException;
    }

    private static void assertCancelled(Statement statement, String sql) {
        assertEquals(
                "57014",
                assertThrows(SQLException.class, () -> statement.execute(sql)).getSQLState());
    }

    @Test
    void createTableAsTakesMoreRowsThanASmallStatement() throws SQLException {
        run("CREATE TABLE a AS SELECT * FROM FLOTILLA_AS_OF('" + before
                + "', 'SELECT counted(x) x FROM SYSTEM_RANGE(1, 10001)')");
        run("CREATE TABLE b AS SELECT x FROM a, FLOTILLA_CHANGES('" + before + "', NULL, 'copied')");
        // This one is a job.
        run("CREATE TABLE c AS SELECT x FROM a, FLOTILLA_REGIONS('copied')");
        for (String table : List.of("a", "b", "c")) {
            assertEquals(List.of("10001"), run("SELECT COUNT(*) FROM " + table));
        }
    }

    @Test
    void newColumnOfALargeTableTakesItsValuesFromThePast() throws SQLException {
        run("CREATE TABLE wide AS SELECT x id, REPEAT('x', 50000) pad FROM SYSTEM_RANGE(1, 30)");

        run("ALTER TABLE wide ADD COLUMN n INT USING (SELECT n FROM " + past + " p WHERE p.id = wide.id)");

        assertEquals(
                run("SELECT id, n FROM " + past + " WHERE id <= 30 ORDER BY id"),
                run("SELECT id, n FROM wide ORDER BY id"));
    }

    @Test
    void statementInBatchesIsRefusedBeforeItsJob() {
        String delete = "DELETE FROM orders WHERE id IN (SELECT id FROM " + past + ")";
        String call = "CALL FLOTILLA_IN_BATCHES('" + delete.replace("'", "''") + "')";
        assertEquals("22023", assertThrows(SQLException.class, () -> run(call)).getSQLState());
    }

    private List<String> run(String sql) throws SQLException {
        return rows(admin, sql);
    }
}
