package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Queries read about as many rows as their best plan needs. EXPLAIN ANALYZE counts them. */
@Tag("heavy")
public class PlansTest {
    private static final Pattern FOUND = Pattern.compile("found ([\\d,]+) rows? in ([\\d,]+) search");
    private static final String URL = "jdbc:flotilla:mem:plans";
    private static final AtomicLong VISITS = new AtomicLong();
    private static Connection db;

    @BeforeAll
    static void fill() throws SQLException {
        db = DriverManager.getConnection(URL);
        fill(db);
    }

    /** Without ANALYZE. */
    private static void fill(Connection connection) throws SQLException {
        rows(connection, """
                CREATE TABLE shops(id INT PRIMARY KEY, city VARCHAR(20)) AS SELECT x, 'city ' || x FROM SYSTEM_RANGE(1, 20);
                CREATE TABLE products(id INT PRIMARY KEY, name VARCHAR(20), code VARCHAR(20))
                    AS SELECT x, CASE WHEN MOD(x, 100) = 7 THEN 'tea ' ELSE 'snack ' END || x, 'P' || x FROM SYSTEM_RANGE(1, 1000);
                CREATE TABLE sales(id INT PRIMARY KEY, shop INT REFERENCES shops, product INT REFERENCES products,
                    sold DATE, code VARCHAR(20), cents INT);
                CREATE INDEX by_day ON sales(sold);
                INSERT INTO sales SELECT x, 1 + MOD(x / 3, 20), 1 + MOD(x * 13, 1000), DATE '2020-01-01' + CAST(x / 10 AS INT),
                    'p' || (1 + MOD(x * 13, 1000)), MOD(x, 500) FROM SYSTEM_RANGE(1, 20000)""");
    }

    @AfterAll
    static void close() throws SQLException {
        db.close();
    }

    private static String explain(Connection connection, String sql) throws SQLException {
        return rows(connection, "EXPLAIN ANALYZE " + sql).get(0);
    }

    /** The rows and the searches of all tables. */
    private static long work(String plan) {
        assertTrue(FOUND.matcher(plan).find(), plan);
        return FOUND.matcher(plan)
                .results()
                .mapToLong(each -> Long.parseLong(each.group(1).replace(",", ""))
                        + Long.parseLong(each.group(2).replace(",", "")))
                .sum();
    }

    private static void assertWork(Connection connection, long maxWork, String sql) throws SQLException {
        String plan = explain(connection, sql);
        assertTrue(work(plan) <= maxWork, plan);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            30     | SELECT cents FROM sales WHERE shop = 3 AND product = 5
            30     | UPDATE sales SET cents = cents WHERE shop = 3 AND product = 5
            30     | DELETE FROM sales WHERE shop = 3 AND product = 5 AND cents < 0
            40     | SELECT cents FROM sales WHERE shop = 3 AND sold BETWEEN DATE '2021-01-01' AND DATE '2021-01-03'
            1100   | SELECT cents FROM sales WHERE shop = 3 AND sold BETWEEN DATE '2020-01-01' AND DATE '2025-01-01' ORDER BY sold
            1700   | SELECT * FROM shops h JOIN sales s ON s.shop = h.id JOIN products p ON p.id = s.product WHERE p.name LIKE '%tea%'
            1700   | SELECT * FROM sales s LEFT JOIN shops h ON s.shop = h.id JOIN products p ON p.id = s.product WHERE p.name LIKE '%tea%'
            1300   | SELECT * FROM sales s LEFT JOIN products p ON p.id = s.product WHERE LOWER(p.name) = 'tea 107'
            100    | SELECT * FROM shops h JOIN sales s ON s.shop = h.id ORDER BY s.id DESC LIMIT 10
            1300   | SELECT * FROM sales s, products p WHERE s.product = p.id AND p.name = 'tea 7' AND s.cents > 9 OR p.id = s.product AND p.name = 'tea 107' AND s.shop = 2
            65000  | SELECT COUNT(*) FROM products p JOIN sales s ON UPPER(s.code) = p.code
            45000  | SELECT COUNT(v.n) FROM products p LEFT JOIN (SELECT cents, COUNT(*) n FROM sales GROUP BY cents) v ON v.cents = p.id
            150000 | SELECT COUNT(*) FROM products p WHERE EXISTS (SELECT * FROM sales s WHERE s.cents = p.id + 400)
            120000 | SELECT COUNT(*) FROM sales s WHERE cents > (SELECT MEDIAN(cents) FROM sales o WHERE o.shop = s.shop)
            150000 | SELECT SUM((SELECT id FROM sales s WHERE s.cents = p.id ORDER BY id DESC LIMIT 1)) FROM products p
            45000  | SELECT COUNT(*) FROM products p LEFT JOIN (shops h JOIN sales s ON s.shop = h.id AND s.cents < 9) ON s.product = p.id
            60000  | WITH RECURSIVE r(n) AS (VALUES 1 UNION ALL SELECT n + 1 FROM r WHERE n < 99) SELECT COUNT(n) FROM sales s LEFT JOIN r ON n = s.id
            150000 | SELECT COUNT(*) FROM products p JOIN sales s ON (s.cents, s.code) = (p.id, p.code)
            150000 | SELECT COUNT(*) FROM UNNEST(ARRAY(SELECT id FROM products)) u(x) JOIN sales s ON u.x = s.cents
            120000 | SELECT COUNT(*) FROM sales s WHERE id IN (SELECT cents FROM sales o WHERE o.shop = s.shop)
            45000  | SELECT COUNT(*) FROM sales WHERE cents IN (SELECT cents + 1 FROM sales WHERE sold < CURRENT_DATE)
            """)
    void readsFewRows(long maxWork, String sql) throws SQLException {
        assertWork(db, maxWork, sql);
    }

    @Test
    void twentyTablesBeginWithTheirFilter() throws SQLException {
        StringBuilder sql = new StringBuilder("SELECT COUNT(*) FROM sales s");
        for (int i = 0; i < 18; i++) {
            sql.append(" JOIN shops h" + i + " ON h" + i + ".id = s.shop");
        }
        sql.append(" JOIN products p ON p.id = s.product WHERE p.name = 'tea 7'");
        assertWork(db, 2000, sql.toString());
        assertEquals(rows(db, "EXPLAIN " + sql), rows(db, "EXPLAIN  " + sql));
    }

    @Test
    @Tag("slow")
    void clientWithoutANodeGainsAsWell(@TempDir Path folder) throws Exception {
        try (RemoteDatabase remote = new RemoteDatabase(folder)) {
            fill(remote.flotilla);
            assertWork(
                    remote.flotilla, 65000, "SELECT COUNT(*) FROM products p JOIN sales s ON UPPER(s.code) = p.code");
            assertWork(remote.flotilla, 30, "SELECT cents FROM sales WHERE shop = 3 AND product = 5");
        }
    }

    @Test
    void hintAndSettingRestoreTheChoiceOfH2() throws SQLException {
        String hinted = explain(
                db, "SELECT cents FROM sales USE INDEX (by_day) WHERE product = 5 AND sold > DATE '2020-01-01'");
        assertTrue(hinted.contains("PUBLIC.BY_DAY"), hinted);
        try (Connection plain = DriverManager.getConnection(URL + ";H2_PLANS=TRUE")) {
            String plan = explain(
                    plain, "SELECT * FROM sales s LEFT JOIN products p ON p.id = s.product WHERE p.name = 'tea 7'");
            assertTrue(plan.contains("LEFT OUTER JOIN") && !plan.contains("estimated"), plan);
        }
    }

    @Test
    void explainShowsTheEstimateWithoutRunning() throws SQLException {
        String plan = rows(db, "EXPLAIN SELECT * FROM products WHERE id <= 500 AND name LIKE '%tea%'")
                .get(0);
        assertTrue(plan.contains("/* PRODUCTS: estimated 500 rows in 1 search, 5 kept */"), plan);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            EXISTS (SELECT 1 FROM products p WHERE CAST(p.code AS CHAR(9)) = c.code AND p.id = 5)
            code IN (SELECT CAST(code AS CHAR(9)) FROM products WHERE id = 5)
            """)
    void searchForACharFindsTheTextWithoutItsBlanks(String condition) throws SQLException {
        rows(
                db,
                "CREATE TABLE IF NOT EXISTS codes(id INT PRIMARY KEY, code VARCHAR(9) UNIQUE) AS SELECT x, 'P' || x FROM SYSTEM_RANGE(1, 9000)");
        assertEquals(List.of("5"), rows(db, "SELECT id FROM codes c WHERE " + condition));
    }

    @Test
    void explainCountsTheRowsThatAQueryReadsAndDoesNotFind() throws SQLException {
        String plan = explain(db, "SELECT id FROM sales ORDER BY cents, id LIMIT 10");
        assertTrue(plan.contains("found 10 rows in 1 search, read 19,990 others"), plan);
    }

    @Test
    void withQueryThatIsNamedTwiceRunsOnce() throws SQLException {
        String plan = explain(
                db,
                "WITH w AS (SELECT cents + 1 c, COUNT(*) n FROM sales GROUP BY cents + 1) SELECT COUNT(*) FROM w a JOIN w b ON b.n = a.c");
        assertEquals(
                1,
                Pattern.compile("SALES: estimated [^*]*found [1-9]")
                        .matcher(plan)
                        .results()
                        .count(),
                plan);
    }

    @Test
    void jsonArrayStillTakesAllRowsOfItsSubquery() throws SQLException {
        assertEquals(List.of("[1,2]"), rows(db, "SELECT JSON_ARRAY((SELECT id FROM shops WHERE id < 3 ORDER BY id))"));
    }

    @Test
    void smallQueryKeepsTheOrderOfH2() throws SQLException {
        String sql = "SELECT a.id, b.id FROM shops a LEFT JOIN shops b ON MOD(a.id, 3) = MOD(b.id, 3) WHERE b.id > 17";
        try (Connection plain = DriverManager.getConnection(URL + ";H2_PLANS=TRUE")) {
            assertEquals(rows(plain, sql), rows(db, sql));
        }
    }

    @Test
    void anotherOrderRaisesNoErrorOfARowThatTheJoinDrops() throws SQLException {
        String from =
                "SELECT COUNT(*) FROM sales s LEFT JOIN products p ON p.id = s.product WHERE p.name LIKE '%tea%' AND 1 / (p.id - 7) >= 0";
        assertEquals(List.of("180"), rows(db, from + " AND s.product + 0 <> 7"));
        assertEquals(
                "22012", assertThrows(SQLException.class, () -> rows(db, from)).getSQLState());
    }

    /** Counts its calls, which shows how many rows a prepared statement has looked at. */
    public static int visit(int value) {
        VISITS.incrementAndGet();
        return value;
    }

    @Test
    void statementThatWasPreparedForEmptyTablesGetsANewPlan() throws SQLException {
        rows(
                db,
                "CREATE TABLE tickets(id INT PRIMARY KEY, state INT, agent INT); CREATE INDEX ON tickets(state); CREATE INDEX ON tickets(agent);"
                        + " CREATE ALIAS visit DETERMINISTIC FOR '" + getClass().getName() + ".visit'");
        try (PreparedStatement query =
                db.prepareStatement("SELECT id FROM tickets WHERE state = ? AND agent BETWEEN visit(?) AND 3")) {
            query.setInt(1, 1);
            query.setInt(2, 3);
            query.executeQuery().close();
            rows(db, "INSERT INTO tickets SELECT x, MOD(x / 7, 2), MOD(x, 500) FROM SYSTEM_RANGE(1, 20000)");
            for (int run = 0; run < 4; run++) {
                VISITS.set(0);
                query.executeQuery().close();
            }
            assertTrue(VISITS.get() < 500, VISITS + " rows");
        }
    }

    @Test
    void sampleIsNoPartOfASerializableTransaction() throws SQLException {
        rows(
                db,
                "CREATE TABLE stock(id INT PRIMARY KEY, kind INT, bin INT, n INT); CREATE INDEX ON stock(kind); CREATE INDEX ON stock(bin);"
                        + " INSERT INTO stock SELECT x, MOD(x, 2), x, 0 FROM SYSTEM_RANGE(1, 3000)");
        try (Connection reader = DriverManager.getConnection(URL)) {
            reader.setAutoCommit(false);
            reader.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            assertEquals(List.of("1"), rows(reader, "UPDATE stock SET n = 1 WHERE kind = 1 AND bin BETWEEN 5 AND 6"));
            rows(db, "UPDATE stock SET n = 2 WHERE id > 100");
            reader.commit();
        }
        assertEquals(List.of("1"), rows(db, "SELECT n FROM stock WHERE id = 5"));
    }

    @Test
    void rowNumbersWithLargeGapsGiveASampleToo() throws SQLException {
        rows(
                db,
                "CREATE TABLE events(id BIGINT PRIMARY KEY, kind INT, actor INT); CREATE INDEX ON events(kind); CREATE INDEX ON events(actor);"
                        + " INSERT INTO events SELECT x * x * 1000, MOD(x, 2), x / 50 FROM SYSTEM_RANGE(1, 12000)");
        assertWork(db, 110, "SELECT id FROM events WHERE kind = 1 AND actor BETWEEN 7 AND 8");
    }

    @Test
    void pageAfterALargeOffsetKeepsTheIndexOfItsOrder() throws SQLException {
        for (int offset = 1000; offset < 20_000; offset += 3000) {
            String plan = explain(db, "SELECT * FROM sales ORDER BY sold LIMIT 20 OFFSET " + offset);
            assertTrue(plan.contains("BY_DAY"), plan);
        }
    }

    @Test
    void streamedViewKeepsItsPlaceWhileASubqueryHashesTheSameView() throws SQLException {
        rows(
                db,
                "CREATE TABLE many(id INT PRIMARY KEY) AS SELECT * FROM SYSTEM_RANGE(1, 3000); CREATE TABLE copied(id INT);"
                        + " CREATE VIEW parts AS SELECT id, MOD(id, 500) a FROM many");
        assertEquals(
                List.of("2501"),
                rows(
                        db,
                        "INSERT INTO copied SELECT x.id FROM parts x WHERE x.id > ANY (SELECT y.a FROM parts y WHERE y.a = x.a)"));
    }

    @Test
    void explanationNamesTheTableBehindAnAliasOrASynonym() throws SQLException {
        rows(db, "CREATE SYNONYM receipts FOR sales");
        assertTrue(explain(db, "SELECT * FROM sales").contains("/* SALES: estimated"));
        assertTrue(explain(db, "SELECT * FROM sales s").contains("/* SALES S: estimated"));
        assertTrue(explain(db, "SELECT * FROM receipts").contains("/* SALES RECEIPTS: estimated"));
    }
}
