package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Stores evaluate queries of a remote client, and transactions behave as with ordinary scans. */
@Timeout(300)
@Tag("heavy")
class PushdownTest {
    private static RemoteDatabase database;

    @BeforeAll
    static void open(@TempDir Path folder) throws Exception {
        database = new RemoteDatabase(folder);
        database.assertSame(
                "CREATE TABLE big (id INT PRIMARY KEY, g INT, n BIGINT, s VARCHAR)",
                "INSERT INTO big SELECT x, MOD(x, 7), x, 'row ' || x FROM SYSTEM_RANGE(1, 20000)");
    }

    @AfterAll
    static void close() throws SQLException {
        database.close();
    }

    /** Creates a table with 1000 rows in 20 Regions, in which the sum of {@code n} is 1000. */
    private static void createSplit(String table) throws SQLException {
        database.assertSame(
                "CREATE TABLE " + table + " (id INT PRIMARY KEY, n INT, v INT)",
                "INSERT INTO " + table + " SELECT x, 1, x FROM SYSTEM_RANGE(1, 1000)");
        for (int id = 50; id < 1000; id += 50) {
            rows(database.flotilla, "CALL FLOTILLA_SPLIT('" + table + "', " + id + ")");
        }
    }

    @Test
    void indexBuildsGetTheColumnsThatTheyNeedFromTheStores() throws SQLException {
        database.assertSame(
                "CREATE TABLE narrow (id INT NOT NULL, dropped INT, g SMALLINT, n INT, s VARCHAR, other INT NOT NULL)",
                "INSERT INTO narrow SELECT x, 0, MOD(x, 7), NULLIF(x, 5), 'row ' || x, x FROM SYSTEM_RANGE(1, 11000)",
                "ALTER TABLE narrow DROP COLUMN dropped",
                "ALTER TABLE narrow ADD COLUMN added INT DEFAULT 3",
                "ALTER TABLE narrow ALTER COLUMN g SET DATA TYPE BIGINT");
        long before = Shortcut.FILTER_AT_STORES.uses();
        database.assertSame("CREATE INDEX ON narrow (added, g DESC)");
        assertTrue(Shortcut.FILTER_AT_STORES.uses() > before);
        database.assertSame(
                "ALTER TABLE narrow ADD UNIQUE (n)",
                "ALTER TABLE narrow ADD PRIMARY KEY (id, other)",
                "SELECT COUNT(*), SUM(n) FROM narrow WHERE added = 3 AND g = 2");
        for (String failing : List.of("ADD UNIQUE (g)", "ADD (c INT UNIQUE CHECK (other < 11000))")) {
            assertTrue(assertThrows(SQLException.class, () -> rows(database.flotilla, "ALTER TABLE narrow " + failing))
                    .getSQLState()
                    .startsWith("23"));
        }
        assertEquals(
                List.of(), rows(database.flotilla, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'"));
    }

    private static String plan(Connection connection, String query) throws SQLException {
        return rows(connection, "EXPLAIN ANALYZE " + query).get(0);
    }

    /**
     * Repeats the query, because a Store answers with plain rows while it has no lease or an earlier commit still
     * holds latches.
     */
    private static void assertPlanHas(Connection connection, String query, String... parts) throws SQLException {
        String plan = plan(connection, query);
        for (int i = 0; i < 600 && !Stream.of(parts).allMatch(plan::contains); i++) {
            LockSupport.parkNanos(100_000_000);
            plan = plan(connection, query);
        }
        assertTrue(Stream.of(parts).allMatch(plan::contains), plan);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "COUNT(*), SUM(n) FROM big",
                "COUNT(*) FROM big",
                "g, AVG(n), MAX(s) FROM big WHERE n > 5 GROUP BY g"
            })
    void aggregateNeedsFewerRequestsThanTheRowsWould(String query) throws SQLException {
        assertPlanHas(database.flotilla, "SELECT " + query, "(aggregated at the Stores)");
        // The rows alone would need 12 pages.
        long requests = database.requests("SELECT " + query);
        assertTrue(requests <= 5, requests + " requests");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void countOfRowsInMemorySeesItsSnapshotAndItsOwnWrites(boolean isRemote, @TempDir Path folder) throws SQLException {
        String url = "jdbc:flotilla:file:" + folder;
        try (Connection writer = isRemote ? database.connect("") : DriverManager.getConnection(url);
                Connection reader = isRemote ? database.connect("") : DriverManager.getConnection(url);
                Statement writes = writer.createStatement()) {
            String count = "SELECT COUNT(*) FROM counted";
            writes.execute("CREATE TABLE counted (id INT PRIMARY KEY) AS SELECT x FROM SYSTEM_RANGE(1, 4000)");
            writes.execute("CALL FLOTILLA_SPLIT('COUNTED', 3000)");
            reader.setAutoCommit(false);
            reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            List<String> all = rows(reader, "SELECT 4000");
            assertEquals(all, rows(reader, count));
            assertEquals(all, rows(writer, count));

            writer.setAutoCommit(false);
            writes.execute("DELETE FROM counted WHERE id BETWEEN 1501 AND 1700");
            List<String> fewer = rows(reader, "SELECT 3800");
            assertEquals(fewer, rows(writer, count));
            writer.commit();
            assertEquals(fewer, rows(writer, count));
            assertEquals(all, rows(reader, count));
        }
    }

    @Test
    void storeReturnsOnlyMatchingRows() throws SQLException {
        String query = "SELECT s FROM big WHERE n IN (7, 19999)";
        database.assertSame(query);
        // H2 counts the end of the scan, too.
        assertPlanHas(database.flotilla, query, "scanCount: 3 ");
        try (Connection off = database.connect(";PUSHDOWN=FALSE")) {
            assertTrue(plan(off, query).contains("scanCount: 20001 "));
            database.assertSame("CREATE TABLE new_mirror (id INT)");
            assertTrue(plan(off, "SELECT SUM(n) FROM big").contains("scanCount: 20001 "));
        }
    }

    @Test
    void storeEvaluatesLikeAndReturnsOnlyTheFirstRowsOfAnOrder() throws SQLException {
        String like = "SELECT id FROM big WHERE s LIKE '%w 1999_'";
        String first = "SELECT s FROM big WHERE g <> 2 ORDER BY g DESC, n LIMIT 3 OFFSET 2";
        database.assertSame(like, first, "SELECT s FROM big ORDER BY g LIMIT 1");
        assertPlanHas(database.flotilla, like, "(filtered at the Stores)", "scanCount: 11 ");
        assertPlanHas(database.flotilla, first, "(sorted at the Stores)");
        assertPlanHas(database.flotilla, "SELECT id FROM big WHERE UPPER(s) = 'X'", "(columns chosen at the Stores)");
    }

    @Test
    @Tag("slow")
    void partsOfOneRegionCoverUnevenlySpreadRows() throws SQLException {
        database.assertSame(
                "CREATE TABLE uneven (id BIGINT PRIMARY KEY)",
                "INSERT INTO uneven SELECT CASE WHEN x < 36000 THEN 9 * x WHEN x < 75000 THEN 300000 + x ELSE x * x END"
                        + " FROM SYSTEM_RANGE(1, 80000)");
        String query = "SELECT COUNT(*), SUM(id), MAX(id) FROM uneven";
        assertPlanHas(database.flotilla, query, "(aggregated at the Stores)");
        database.assertSame(query, "SELECT id FROM uneven WHERE id / 1000 * 1000 = id");
        for (long root = 76_000; root < 80_000; root += 400) {
            rows(database.flotilla, "CALL FLOTILLA_SPLIT('uneven', " + root * root + ")");
        }
        database.assertSame(query);
    }

    @Test
    void fullResultsContinueAtTheNextRow() throws SQLException {
        database.assertSame(
                "SELECT n, COUNT(*), MIN(s), MAX(s), SUM(g) FROM big GROUP BY n", "SELECT id, s FROM big WHERE g < 6");
    }

    @Test
    void groupByIndexedColumnKeepsTheOrderOfTheIndex() throws SQLException {
        createSplit("indexed");
        database.assertSame("UPDATE indexed SET n = NULLIF(MOD(id, 5), 3)", "CREATE INDEX ON indexed (n DESC)");
        String query = "SELECT n, SUM(id) FROM indexed GROUP BY n";

        database.assertSame(query);
        assertPlanHas(database.flotilla, query, "group sorted", "(aggregated at the Stores)");
    }

    @Test
    void indexScanReturnsItsRowsFromOtherRegionsOfTheStore() throws SQLException {
        createSplit("referenced");
        database.assertSame("UPDATE referenced SET n = MOD(id, 100)", "CREATE INDEX ON referenced (n)");

        // The ten rows are in ten Regions.
        assertEquals(1, database.requests("SELECT v FROM referenced WHERE n = 7"));
        database.assertSame("SELECT v FROM referenced WHERE n = 7 ORDER BY id");
        // More rows than one request returns need a timestamp.
        database.assertSame("SELECT v FROM referenced WHERE n BETWEEN 7 AND 11 ORDER BY id");
        database.assertSame(
                "SELECT * FROM referenced WHERE n > 3 ORDER BY n, id",
                "SELECT * FROM referenced WHERE id IN (1, 2, 500, 999)");
        assertPlanHas(
                database.flotilla,
                "SELECT COUNT(*), MAX(id) FROM referenced WHERE n > 3",
                "(aggregated at the Stores)");
    }

    @Test
    void keysOfSeveralRegionsOfAStoreTakeOneRequest() throws SQLException {
        createSplit("spread");
        String query = "SELECT v FROM spread WHERE id IN (1, 102, 203, 304, 405, 506, 607, 2000)";
        database.assertSame(query);
        // A timestamp and the keys.
        assertEquals(2, database.requests(query));
        rows(database.flotilla, "CALL FLOTILLA_SPLIT('spread', 203)");
        database.assertSame("UPDATE spread SET v = -v WHERE id IN (203, 607)", query);
    }

    @Test
    void indexScanSeesBufferedRowsAndRecordsItsReads() throws SQLException {
        database.assertSame(
                "CREATE TABLE items (id INT PRIMARY KEY, g INT, n INT)",
                "CREATE INDEX ON items (g)",
                "INSERT INTO items VALUES (1, 5, 0), (2, 5, 0)");
        try (Connection connection = database.connect()) {
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            connection.setAutoCommit(false);
            rows(connection, "UPDATE items SET n = 1 WHERE id = 1");

            assertEquals(List.of("1", "0"), rows(connection, "SELECT n FROM items WHERE g = 5"));
            rows(database.flotilla, "UPDATE items SET n = 2 WHERE id = 2");
            assertThrows(SQLTransactionRollbackException.class, connection::commit);
        }
    }

    @Test
    void overflowFailsAsInH2() {
        String query = "SELECT SUM(g * 2000000000) FROM big";
        assertEquals(
                "22003",
                assertThrows(SQLException.class, () -> rows(database.flotilla, query))
                        .getSQLState());
    }

    @Test
    void aggregateSeesTheWritesOfItsTransaction() throws SQLException {
        createSplit("written");
        try (Connection connection = database.connect()) {
            connection.setAutoCommit(false);
            rows(connection, "DELETE FROM written WHERE id = 500");
            rows(connection, "INSERT INTO written VALUES (2000, 10, 0)");

            assertEquals(List.of("1000|1009"), rows(connection, "SELECT COUNT(*), SUM(n) FROM written"));
            assertEquals(List.of("2000"), rows(connection, "SELECT id FROM written WHERE n > 1"));
            assertPlanHas(connection, "SELECT SUM(n) FROM written WHERE id < 400", "at the Stores");
        }
    }

    @Test
    void queryForUpdateReadsWholeRows() throws SQLException {
        assertFalse(plan(database.flotilla, "SELECT id FROM big WHERE n = 5 FOR UPDATE")
                .contains("at the Stores"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"COUNT(*)", "id"})
    void serializableCommitFailsIfAnOmittedRowHasChanged(String selected) throws SQLException {
        String table = "skew" + selected.length();
        createSplit(table);
        try (Connection connection = database.connect()) {
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            connection.setAutoCommit(false);
            assertPlanHas(connection, "SELECT " + selected + " FROM " + table + " WHERE n = 2", "at the Stores");
            rows(database.flotilla, "UPDATE " + table + " SET n = 2 WHERE id = 777");
            rows(connection, "UPDATE " + table + " SET n = 2 WHERE id = 1");

            assertThrows(SQLTransactionRollbackException.class, connection::commit);
        }
    }

    @Test
    void sumIsOfOneMomentDuringTransfersAndSplits() throws Exception {
        createSplit("accounts");
        database.assertSame("UPDATE accounts SET v = LEAST(id, 1000 - id) / 8", "CREATE INDEX ON accounts (v)");
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            try (Connection connection = database.connect()) {
                for (int i = 1; i <= 200; i++) {
                    rows(
                            connection,
                            "UPDATE accounts SET n = n + SIGN(id - 500) WHERE id IN (" + i + ", " + (1000 - i) + ")");
                    if (i % 20 == 0) {
                        rows(connection, "CALL FLOTILLA_SPLIT('ACCOUNTS', " + (4 * i + 1) + ")");
                    }
                }
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        });
        do {
            assertEquals(List.of("1000|1000"), rows(database.flotilla, "SELECT COUNT(*), SUM(n) FROM accounts"));
            // Both rows of each transfer have the same entry, and are in different Regions.
            for (int v = 1; v < 25; v++) {
                List<String> balances = rows(database.flotilla, "SELECT n FROM accounts WHERE v = " + v);
                assertEquals(16, balances.stream().mapToInt(Integer::parseInt).sum());
            }
        } while (!writer.isDone());
        writer.get();
    }
}
