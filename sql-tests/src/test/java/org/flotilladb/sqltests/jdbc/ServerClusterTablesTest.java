package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The system tables and admin functions on a cluster of three servers, and on databases in this process. */
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("heavy")
class ServerClusterTablesTest {
    @TempDir
    private static Path folder;

    private static final List<ServerNode> nodes = new ArrayList<>();
    private static List<String> addresses;
    private static Connection connection;

    @BeforeAll
    @Timeout(300)
    static void start() throws Exception {
        addresses = ReservedPorts.addresses(3);
        for (String address : addresses) {
            nodes.add(ServerNode.start(
                    NodeOptions.of(folder.resolve("n" + nodes.size()), address)
                            .withTiming(NodeTiming.FAST)
                            .withPeers(addresses)
                            .withLabels(Map.of("zone", "z" + nodes.size())),
                    problem -> {},
                    notice -> {}));
        }
        connection = DriverManager.getConnection("jdbc:flotilla://" + String.join(",", addresses) + "/d");
        execute("CREATE TABLE accounts (id INT PRIMARY KEY, balance INT)");
        awaitValue("SELECT COUNT(*) FROM FLOTILLA.STORES WHERE ALIVE AND REGIONS > 0 AND LABELS <> ''", "3");
    }

    @AfterAll
    static void stop() throws SQLException {
        if (connection != null) {
            connection.close();
        }
        nodes.forEach(ServerNode::close);
    }

    @Test
    void storesTableHasServerAddresses() throws SQLException {
        List<String> shown = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT * FROM FLOTILLA.STORES ORDER BY ADDRESS")) {
            while (rows.next()) {
                shown.add(rows.getString("ADDRESS"));
                assertEquals("UP", rows.getString("STATE"));
                assertEquals("zone=z" + (shown.size() - 1), rows.getString("LABELS"));
                assertTrue(rows.getString("STORE_ID").matches("[0-9a-f]{1,16}"), rows.getString("STORE_ID"));
            }
        }
        assertEquals(addresses, shown);
        // FLOTILLA_STATUS() and FLOTILLA.STORES have the same Store ids.
        assertEquals(
                "3",
                value("SELECT COUNT(*) FROM FLOTILLA.STORES S JOIN FLOTILLA_STATUS() N ON N.NAME = 'store_id' AND"
                        + " N.STATUS_VALUE = S.STORE_ID AND N.NODE = S.ADDRESS"));
    }

    /** Runs last, because the other tests expect one Region. */
    @Test
    @Order(Integer.MAX_VALUE)
    void splitTableAndTransferLeaders() throws SQLException {
        execute("INSERT INTO accounts SELECT X, 0 FROM SYSTEM_RANGE(1, 300)");
        execute("CALL FLOTILLA_SPLIT('ACCOUNTS', 100, 200)");
        awaitValue(
                "SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE KEY_RANGE LIKE '%ACCOUNTS row%' AND LEADER IS NOT NULL",
                "3");
        String region =
                value("SELECT REGION_ID FROM FLOTILLA.REGIONS WHERE KEY_RANGE = 'PUBLIC.ACCOUNTS row 100 .. row 200'");
        assertEquals("PUBLIC.ACCOUNTS", value("SELECT TABLE_NAME FROM FLOTILLA.REGIONS WHERE REGION_ID = ?", region));
        String leader = value("SELECT LEADER_STORE FROM FLOTILLA.REGIONS WHERE REGION_ID = ?", region);
        String other = value("SELECT STORE_ID FROM FLOTILLA.STORES WHERE STORE_ID <> ? ORDER BY 1", leader);
        // Otherwise the balance of leaders may undo the transfer before it is checked.
        execute("CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
        String operator = transferLeader(region, other);
        assertNotEquals("null", String.valueOf(operator));
        awaitValue("SELECT LEADER_STORE FROM FLOTILLA.REGIONS WHERE REGION_ID = " + region, other);
        awaitValue("SELECT STATE FROM FLOTILLA.OPERATORS WHERE OPERATOR_ID = " + operator, "DONE");
        assertEquals("300", value("SELECT COUNT(*) FROM accounts"));
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void leaderOfAnIndexAddsRowsOfRegionsThatOthersLead() throws SQLException {
        execute("CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
        execute("CREATE TABLE boats (id INT PRIMARY KEY, harbor INT, crew INT)");
        execute("CREATE INDEX ON boats (harbor)");
        execute("INSERT INTO boats SELECT X, MOD(X, 100), X FROM SYSTEM_RANGE(1, 399)");
        execute("CALL FLOTILLA_SPLIT('BOATS', 1, 200, 400)");
        String ofRows =
                "FROM FLOTILLA.REGIONS WHERE KEY_RANGE LIKE 'PUBLIC.BOATS row % .. row %' AND LEADER IS NOT NULL";
        awaitValue("SELECT COUNT(*) " + ofRows, "2");
        String other = value(
                "SELECT MIN(STORE_ID) FROM FLOTILLA.STORES WHERE STORE_ID NOT IN (SELECT LEADER_STORE"
                        + " FROM FLOTILLA.REGIONS WHERE KEY_RANGE LIKE '%BOATS%' AND KEY_RANGE NOT LIKE '%BOATS row % .. row %')");
        for (String region : value("SELECT LISTAGG(REGION_ID) " + ofRows).split(",")) {
            transferLeader(region, other);
            awaitValue("SELECT LEADER_STORE FROM FLOTILLA.REGIONS WHERE REGION_ID = " + region, other);
        }

        String served = "SELECT SUM(CAST(STATUS_VALUE AS INT)) FROM FLOTILLA_STATUS()"
                + " WHERE NAME = 'reads_newest_several_regions'";
        String before = value(served);
        // The first queries request the leases, and read at a timestamp.
        for (int i = 0; value(served).equals(before); i++) {
            assertTrue(i < 2000, "each query takes a timestamp");
            assertEquals("628", value("SELECT SUM(crew) FROM boats WHERE harbor = 7"));
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void concurrentMergesLoseNoCountBesideSplitsAndTransfers() throws Exception {
        execute("CREATE TABLE visits (page INT PRIMARY KEY, n INT, id BIGINT GENERATED ALWAYS AS IDENTITY UNIQUE)");
        AtomicInteger merged = new AtomicInteger();
        AtomicBoolean ends = new AtomicBoolean();
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Void>> clients = Stream.of(true, false)
                    .map(autocommit -> threads.submit(() -> {
                        mergeVisits(autocommit, merged, ends);
                        return (Void) null;
                    }))
                    .toList();
            for (int round = 1; round <= 4; round++) {
                int page = merged.get() * 5 + 15;
                execute("CALL FLOTILLA_SPLIT('VISITS', " + page + ")");
                String region = "FROM FLOTILLA.REGIONS WHERE KEY_RANGE LIKE 'PUBLIC.VISITS row " + page + " %'";
                awaitValue("SELECT COUNT(LEADER) " + region, "1");
                transferLeader(
                        value("SELECT REGION_ID " + region),
                        value("SELECT STORE_ID FROM FLOTILLA.STORES WHERE STORE_ID <> (SELECT LEADER_STORE " + region
                                + ")"));
                for (int goal = merged.get() + 4;
                        merged.get() < goal && clients.stream().noneMatch(Future::isDone); ) {
                    LockSupport.parkNanos(1_000_000);
                }
            }
            ends.set(true);
            for (Future<Void> client : clients) {
                client.get();
            }
        } finally {
            ends.set(true);
            threads.shutdown();
        }
        assertEquals(String.valueOf(30 * merged.get()), value("SELECT SUM(n) FROM visits"));
        assertEquals(value("SELECT MAX(page) FROM visits"), value("SELECT COUNT(*) FROM visits WHERE id > 0"));
    }

    /** Each MERGE counts 30 pages. Some are new, and another client may add them at the same time. */
    private static void mergeVisits(boolean autocommit, AtomicInteger merged, AtomicBoolean ends) throws SQLException {
        try (Connection client = DriverManager.getConnection("jdbc:flotilla://" + String.join(",", addresses) + "/d");
                PreparedStatement merge = client.prepareStatement(
                        "MERGE INTO visits USING SYSTEM_RANGE(?, ?) ON page = x"
                                + " WHEN MATCHED THEN UPDATE SET n = n + 1 WHEN NOT MATCHED THEN INSERT (page, n) VALUES (x, 1)")) {
            client.setAutoCommit(autocommit);
            while (!ends.get()) {
                int first = merged.get() * 5;
                merge.setInt(1, first + 1);
                merge.setInt(2, first + 30);
                try {
                    assertEquals(30, merge.executeUpdate());
                    if (!autocommit) {
                        client.commit();
                    }
                    merged.incrementAndGet();
                } catch (SQLException e) {
                    // As in H2, a MERGE fails if another one adds its key first.
                    assertTrue(List.of("23505", "40001", "HYT00").contains(e.getSQLState()), e::toString);
                    if (!autocommit) {
                        client.rollback();
                    }
                }
            }
        }
    }

    /** Repeats the transfer, because a peer may not have caught up directly after a split. */
    private String transferLeader(String region, String store) throws SQLException {
        while (true) {
            try {
                return value("CALL FLOTILLA_TRANSFER_LEADER(?, ?)", region, store);
            } catch (SQLException e) {
                assertTrue(e.getMessage().contains("not caught up"), e.getMessage());
                LockSupport.parkNanos(20_000_000);
            }
        }
    }

    @Test
    void impossibleDrainIsRejectedWithRemedy() throws SQLException {
        String store = value("SELECT STORE_ID FROM FLOTILLA.STORES LIMIT 1");
        SQLException refused = assertThrows(SQLException.class, () -> execute("CALL FLOTILLA_DRAIN('" + store + "')"));
        assertEquals("55000", refused.getSQLState());
        assertTrue(
                refused.getMessage().startsWith("Store " + store + " at ")
                        && refused.getMessage().contains("add a Store, or lower the number of replicas"),
                refused.getMessage());
        assertEquals("UP", value("SELECT STATE FROM FLOTILLA.STORES WHERE STORE_ID = ?", store));
    }

    /**
     * Starts a merge and waits for its operator. Returns false if the peers of a Region were not caught up. This can
     * happen before the start, and again before the step of the operator.
     */
    private static boolean tryMerge(Connection connection, String source) throws SQLException {
        String operator;
        try {
            operator = value(connection, "CALL FLOTILLA_MERGE(?, 1)", source);
        } catch (SQLException e) {
            assertEquals("55000", e.getSQLState(), e::getMessage);
            assertTrue(e.getMessage().contains("try again later"), e.getMessage());
            return false;
        }
        if (operator == null) {
            return true;
        }
        String query = "SELECT STATE FROM FLOTILLA.OPERATORS WHERE OPERATOR_ID = ?";
        String outcome;
        while ((outcome = value(connection, query, operator)).startsWith("RUNNING")) {
            LockSupport.parkNanos(20_000_000);
        }
        boolean isDone = outcome.startsWith("DONE");
        assertTrue(isDone || outcome.contains("try again later"), outcome);
        return isDone;
    }

    private static void mergesTwoRegions(Connection connection) throws SQLException {
        String source = value(connection, "SELECT REGION_ID FROM FLOTILLA.REGIONS WHERE START_KEY <> ''");
        while (!tryMerge(connection, source)) {
            LockSupport.parkNanos(20_000_000);
        }
        while (!"1".equals(value(connection, "SELECT COUNT(*) FROM FLOTILLA.REGIONS"))) {
            LockSupport.parkNanos(20_000_000);
        }
        assertNull(value(connection, "CALL FLOTILLA_MERGE(?, 1)", source), "it is so already");
    }

    @Test
    void checkAndMergeWorkOnServers() throws SQLException {
        String region = value("SELECT REGION_ID FROM FLOTILLA.REGIONS");
        assertEquals("EQUAL", value("SELECT VERDICT FROM FLOTILLA_CHECK_REGION(?)", region));
        value("CALL FLOTILLA_SPLIT_REGION(?, '7a')", region);
        awaitValue("SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE LEADER IS NOT NULL", "2");
        SQLException refused = assertThrows(SQLException.class, () -> value("CALL FLOTILLA_MERGE(?, 4711)", region));
        assertEquals("55000", refused.getSQLState());
        assertTrue(refused.getMessage().startsWith("There is no Region 4711"), refused.getMessage());
        mergesTwoRegions(connection);
        awaitValue("SELECT VERDICT FROM FLOTILLA_CHECK_REGION(1)", "EQUAL");
    }

    @Test
    void embeddedDatabaseHasSystemTables() throws SQLException {
        for (String url : List.of(
                "jdbc:flotilla:mem:steered",
                "jdbc:flotilla:mem:steered3;NODES=3",
                "jdbc:flotilla:file:" + folder + "/f")) {
            try (Connection embedded = DriverManager.getConnection(url)) {
                String stores = value(embedded, "SELECT COUNT(*) FROM FLOTILLA.STORES");
                assertEquals(url.contains("NODES=3") ? "3" : "1", stores, url);
                assertEquals(
                        "3",
                        value(
                                embedded,
                                "SELECT SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME = 'replicas'"));
                assertEquals("0", value(embedded, "SELECT COUNT(*) FROM FLOTILLA.OPERATORS WHERE KIND = 'asked for'"));
                value(embedded, "CALL FLOTILLA_SPLIT_REGION(1, '7a')");
                while (!"2".equals(value(embedded, "SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE LEADER IS NOT NULL"))) {
                    LockSupport.parkNanos(20_000_000);
                }
                assertFalse(
                        value(embedded, "SELECT LEADER FROM FLOTILLA.REGIONS").isEmpty());
                assertEquals(
                        stores.equals("1") ? "SINGLE" : "EQUAL",
                        value(embedded, "SELECT VERDICT FROM FLOTILLA_CHECK_REGION(1)"),
                        url);
                mergesTwoRegions(embedded);
            }
        }
    }

    private static void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static String value(String sql, Object... parameters) throws SQLException {
        return value(connection, sql, parameters);
    }

    private static String value(Connection connection, String sql, Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next() ? rows.getString(1) : "none";
            }
        }
    }

    /** Waits until the cluster has the expected state. The time limit of the test ends the wait. */
    private static void awaitValue(String sql, String expected) throws SQLException {
        while (!expected.equals(value(sql))) {
            LockSupport.parkNanos(20_000_000);
        }
    }
}
