package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The command {@code cluster} on a database with four Stores in this process. Each Region has replicas on three of
 * them.
 */
@Timeout(300)
@Tag("heavy")
class ClusterCommandTest {
    private static final AtomicInteger NAMES = new AtomicInteger();

    private final String url = "jdbc:flotilla:mem:cluster-command-" + NAMES.incrementAndGet() + ";NODES=4";
    private Connection connection;

    @BeforeEach
    void open() throws SQLException {
        connection = DriverManager.getConnection(url);
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY)");
        }
        awaitValue("SELECT COUNT(*) FROM FLOTILLA.STORES WHERE ALIVE", "4");
        awaitValue("SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE LEADER IS NOT NULL", "1");
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    @Test
    void storesPrintsTabSeparatedColumns() throws SQLException {
        String[] lines = run("stores").split("\n");
        assertEquals(5, lines.length);
        assertTrue(lines[0].startsWith("STORE_ID\tADDRESS\tSTATE\tALIVE\t"), lines[0]);
        String first = value("SELECT STORE_ID FROM FLOTILLA.STORES WHERE ADDRESS = 'memory:1'");
        assertTrue(
                Arrays.stream(lines).anyMatch(line -> line.startsWith(first + "\tmemory:1\tUP\tTRUE\t")),
                String.join("\n", lines));
        assertEquals(5, run().split("\n").length, "and without a command");
    }

    @Test
    void splitAcceptsKeysThatRegionsPrints() throws SQLException {
        assertTrue(run("regions").contains("\tbeginning .. end\tmemory:"), run("regions"));
        String region = value("SELECT REGION_ID FROM FLOTILLA.REGIONS");
        assertEquals("Region " + region + " is split.\n", run("split", region, "7a"));
        awaitValue("SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE LEADER IS NOT NULL", "2");
        String keys = run("regions", "--keys");
        assertTrue(keys.lines().anyMatch(line -> line.endsWith("\t\t7a")), keys);
        assertTrue(keys.lines().anyMatch(line -> line.endsWith("\t7a\t")), keys);
    }

    @Test
    void checkAndMergeWorkOnAdjacentRegions() throws SQLException {
        String region = value("SELECT REGION_ID FROM FLOTILLA.REGIONS");
        String checked = run("check", region);
        assertTrue(checked.matches("Region " + region + " at entry \\d+: all 3 replicas are equal\\.\n"), checked);
        run("split", region, "7a");
        awaitValue("SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE LEADER IS NOT NULL", "2");
        String right = value("SELECT REGION_ID FROM FLOTILLA.REGIONS WHERE START_KEY = '7a'");
        String begun = run("merge", right, region);
        assertTrue(begun.matches("Operator \\d+ has started; .*\n"), begun);
        awaitValue("SELECT COUNT(*) FROM FLOTILLA.REGIONS", "1");
        assertEquals("Nothing to do: the cluster already has this state.\n", run("merge", right, region));
    }

    @Test
    void operatorsListsLeaderTransferAndPeerMove() throws SQLException {
        String region = value("SELECT REGION_ID FROM FLOTILLA.REGIONS");
        String peers = value("SELECT PEERS FROM FLOTILLA.REGIONS");
        String free =
                value("SELECT STORE_ID FROM FLOTILLA.STORES WHERE '" + peers + "' NOT LIKE '%' || STORE_ID || '%'");
        String leader = value("SELECT LEADER_STORE FROM FLOTILLA.REGIONS");
        String follower = Arrays.stream(peers.split(","))
                .filter(peer -> !peer.equals(leader))
                .findAny()
                .orElseThrow();
        assertTrue(run("transfer-leader", region, follower).matches("Operator \\d+ has started; .*\n"));
        awaitValue("SELECT LEADER_STORE FROM FLOTILLA.REGIONS", follower);
        assertEquals("Nothing to do: the cluster already has this state.\n", run("transfer-leader", region, follower));

        String begun = run("move-peer", region, leader, free);
        String operator = begun.split(" ")[1];
        assertTrue(
                run("operators").lines().anyMatch(line -> line.startsWith(operator + "\t" + region + "\tasked for\t")),
                run("operators"));
        awaitValue("SELECT STATE FROM FLOTILLA.OPERATORS WHERE OPERATOR_ID = " + operator, "DONE");
        awaitValue(
                "SELECT PEERS LIKE '%" + free + "%' AND PEERS NOT LIKE '%" + leader + "%' FROM FLOTILLA.REGIONS",
                "TRUE");
    }

    @Test
    void drainWaitsForEmptyStoreAndCanBeCancelled() throws SQLException {
        String store = value("SELECT LEADER_STORE FROM FLOTILLA.REGIONS");
        String said = run("drain", store, "--wait");
        assertTrue(said.startsWith("Store " + store + " is being drained.\n"), said);
        assertTrue(said.contains("holds 1 Region and leads 1."), said);
        assertTrue(said.endsWith("Store " + store + " is empty: its node can be stopped permanently.\n"), said);
        assertEquals("DRAINING", value("SELECT STATE FROM FLOTILLA.STORES WHERE STORE_ID = '" + store + "'"));
        assertEquals("Store " + store + " takes Regions again.\n", run("undrain", store));
        assertEquals("UP", value("SELECT STATE FROM FLOTILLA.STORES WHERE STORE_ID = '" + store + "'"));
    }

    @Test
    void prepareRestartRemovesLeadersFromStore() throws SQLException {
        String address = value("SELECT LEADER FROM FLOTILLA.REGIONS");
        String said = run("prepare-restart", address, "--wait");
        assertTrue(said.endsWith(" has no leaders: its node can be restarted.\n"), said);
        assertEquals("0", value("SELECT LEADERS FROM FLOTILLA.STORES WHERE ADDRESS = '" + address + "'"));
    }

    @Test
    void setChangesListedSetting() throws SQLException {
        assertTrue(run("settings").contains("replicas\t3\n"), run("settings"));
        assertEquals("gone_after_ms is 60000 from now on.\n", run("set", "gone_after_ms", "60000"));
        assertTrue(run("settings").contains("gone_after_ms\t60000\n"), run("settings"));
        assertEquals("BALANCE is off from now on.\n", run("set", "BALANCE", "off"));
        assertEquals("false", value("SELECT SETTING_VALUE FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME = 'balance'"));
    }

    private String value(String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            return rows.next() ? rows.getString(1) : "none";
        }
    }

    /** Waits until the cluster has the expected state. The time limit of the test ends the wait. */
    private void awaitValue(String sql, String expected) throws SQLException {
        while (!expected.equals(value(sql))) {
            LockSupport.parkNanos(20_000_000);
        }
    }

    /** Repeats the command while a Region is changing, for example for balance. */
    private String run(String... command) {
        CapturedMain run = CapturedMain.run(arguments(command));
        while (run.err().contains("try again later")) {
            LockSupport.parkNanos(100_000_000);
            run = CapturedMain.run(arguments(command));
        }
        assertEquals("", run.err());
        assertEquals(0, run.code());
        return run.out();
    }

    private String[] arguments(String... command) {
        List<String> all = new ArrayList<>(List.of("cluster", url));
        all.addAll(Arrays.asList(command));
        return all.toArray(new String[0]);
    }
}
