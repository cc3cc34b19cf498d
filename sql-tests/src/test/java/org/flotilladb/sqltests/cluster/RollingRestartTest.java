package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.sqltests.load.CommitLedger;
import org.flotilladb.sqltests.load.TpcbLoad;
import org.flotilladb.sqltests.load.TpcbSchema;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes join, leave and restart while eight clients run transactions. The clients must see no errors except conflicts.
 */
@Tag("slow")
class RollingRestartTest {

    private static final int MORE = 200;
    private static final long TIMEOUT_MS = 120_000;

    /**
     * After a kill, the holder of a row lock may wait for an election, which can last longer than the default
     * LOCK_TIMEOUT. A planned restart must work with the default.
     */
    private static final String OUTLASTS_ELECTIONS = ";LOCK_TIMEOUT=20000";

    private static final long SEED = Long.getLong("flotilla.seed", 20261129L);

    /** An action of an administrator. */
    private interface Story {
        void run(ClusterProcesses cluster, TpcbLoad load, Statement sql) throws Exception;
    }

    @Test
    void nodesJoinDrainAndReplaceGoneNode(@TempDir Path folder) throws Exception {
        underLoad(folder, 3, "bank" + OUTLASTS_ELECTIONS, "join, drain, replace a gone node", (cluster, load, sql) -> {
            int fourth = cluster.join();
            await(cluster, sql, "the fourth node has Regions", peersAt(cluster, fourth), count -> count > 0);
            more(load);

            sql.execute("CALL FLOTILLA_DRAIN('" + cluster.address(0) + "')");
            await(cluster, sql, "the first node is empty", peersAt(cluster, 0), count -> count == 0);
            more(load);
            assertEquals(0, cluster.stop(0), "exit code of the first node");
            more(load);

            cluster.kill(1);
            more(load);
            int fifth = cluster.join();
            await(cluster, sql, "the fifth node is known", known(cluster, fifth), count -> count == 1);
            await(cluster, sql, "the second node is unresponsive", alive(cluster, 1), count -> count == 0);
            sql.execute("CALL FLOTILLA_STORE_GONE('" + cluster.address(1) + "')");
            await(cluster, sql, "the second node has no peers", peersAt(cluster, 1), count -> count == 0);
            await(
                    cluster,
                    sql,
                    "each Region has three peers that have caught" + " up",
                    notOfPeers(3),
                    count -> count == 0);
            await(cluster, sql, "the fifth node has Regions", peersAt(cluster, fifth), count -> count > 0);
        });
    }

    @Test
    void rollingRestartCausesOnlyConflicts(@TempDir Path folder) throws Exception {
        underLoad(folder, 3, "bank", "rolling restart", (cluster, load, sql) -> {
            for (int node = 0; node < 3; node++) {
                sql.execute("CALL FLOTILLA_PREPARE_RESTART('" + cluster.address(node) + "')");
                await(
                        cluster,
                        sql,
                        "other nodes have the leaders",
                        "SELECT LEADERS FROM FLOTILLA.STORES WHERE ADDRESS = '" + cluster.address(node) + "'",
                        count -> count == 0);
                assertEquals(0, cluster.stop(node), "exit code of node " + node);
                more(load);
                cluster.start(node);
                await(
                        cluster,
                        sql,
                        "it is back",
                        "SELECT COUNT(*) FROM FLOTILLA.STORES WHERE ADDRESS = '" + cluster.address(node)
                                + "' AND STATE = 'UP' AND ALIVE",
                        count -> count == 1);
                await(
                        cluster,
                        sql,
                        "it has caught up",
                        "SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE PENDING_PEERS <> '' OR DOWN_PEERS <> ''",
                        count -> count == 0);
                more(load);
            }
        });
    }

    @Test
    void fileDatabaseGrowsToThreeNodesAndShrinksToOne(@TempDir Path folder) throws Exception {
        String database = "node1";
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve(database))) {
            TpcbSchema.create(connection);
        }
        underLoad(folder, 1, database + OUTLASTS_ELECTIONS, "one node, three, one", (cluster, load, sql) -> {
            cluster.join();
            cluster.join();
            await(
                    cluster,
                    sql,
                    "each Region has three peers that have caught" + " up",
                    notOfPeers(3),
                    count -> count == 0);
            more(load);
            cluster.kill(0);
            more(load);
            cluster.start(0);
            await(cluster, sql, "the first node has caught up", notOfPeers(3), count -> count == 0);

            sql.execute("CALL FLOTILLA_SET_PLACEMENT('replicas', 1)");
            sql.execute("CALL FLOTILLA_DRAIN('" + cluster.address(0) + "')");
            await(cluster, sql, "the first node is empty", peersAt(cluster, 0), count -> count == 0);
            assertEquals(0, cluster.stop(0), "exit code of the first node");
            more(load);
            sql.execute("CALL FLOTILLA_DRAIN('" + cluster.address(1) + "')");
            await(cluster, sql, "the second node is empty", peersAt(cluster, 1), count -> count == 0);
            assertEquals(0, cluster.stop(1), "exit code of the second node");
            more(load);
            await(cluster, sql, "the third node has all", notOfPeers(1), count -> count == 0);
        });
    }

    /** A single node serves existing tables. */
    private static void underLoad(Path folder, int nodes, String database, String title, Story story) throws Exception {
        CommitLedger acknowledged = new CommitLedger();
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, nodes)) {
            try (TpcbLoad load = new TpcbLoad(cluster.url(database), acknowledged, 1, SEED);
                    Connection connection = load.connection()) {
                connection.setAutoCommit(true);
                if (nodes > 1) {
                    TpcbSchema.create(connection);
                }
                TpcbSchema.split(connection);
                load.start();
                more(load);
                try (Statement sql = connection.createStatement()) {
                    story.run(cluster, load, sql);
                }
                more(load);
                load.stop();
                System.out.printf(
                        "%s, seed %d: %d transactions acknowledged, %d unknown; failures by SQLState %s%n",
                        title, SEED, acknowledged.count(), acknowledged.unknownCount(), load.failures());
                assertEquals(List.of(), TpcbSchema.findProblems(connection, acknowledged));
                assertTrue(
                        Set.of("40001").containsAll(load.failures().keySet()),
                        "clients have seen more than conflicts: " + load.failures());
            } catch (Exception | AssertionError e) {
                System.out.println("What the nodes printed:" + cluster.logs());
                throw e;
            }
        }
    }

    private static void more(TpcbLoad load) throws InterruptedException {
        load.awaitAcknowledged(load.acknowledged().count() + MORE, TIMEOUT_MS);
    }

    /** Counts the Regions with another number of peers, or with peers that have not caught up. */
    private static String notOfPeers(int peers) {
        return "SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE PENDING_PEERS <> '' OR DOWN_PEERS <> ''"
                + " OR CHAR_LENGTH(PEERS) - CHAR_LENGTH(REPLACE(PEERS, ',', '')) <> " + (peers - 1);
    }

    /** Counts the peers of a Store: those of Regions, and one of the Placement Driver. */
    private static String peersAt(ClusterProcesses cluster, int node) {
        return "SELECT COALESCE(SUM(REGIONS + CASE WHEN PLACEMENT THEN 1 ELSE 0 END), 0) FROM FLOTILLA.STORES WHERE ADDRESS = '"
                + cluster.address(node) + "'";
    }

    private static String known(ClusterProcesses cluster, int node) {
        return "SELECT COUNT(*) FROM FLOTILLA.STORES WHERE ADDRESS = '" + cluster.address(node) + "'";
    }

    private static String alive(ClusterProcesses cluster, int node) {
        return known(cluster, node) + " AND ALIVE";
    }

    private interface Wanted {
        boolean is(long count);
    }

    /** Repeats a query until it has the expected result. */
    private static void await(ClusterProcesses cluster, Statement sql, String what, String question, Wanted wanted)
            throws SQLException {
        long deadlineNs = System.nanoTime() + TIMEOUT_MS * 1_000_000;
        long count;
        do {
            try (ResultSet rows = sql.executeQuery(question)) {
                count = rows.next() ? rows.getLong(1) : -1;
            }
            if (wanted.is(count)) {
                return;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        } while (System.nanoTime() < deadlineNs);
        throw new AssertionError(
                "this state was not reached: " + what + " (" + count + ")\n" + stores(sql) + cluster.logs());
    }

    private static String stores(Statement sql) throws SQLException {
        StringBuilder text = new StringBuilder();
        for (String table : List.of("STORES", "REGIONS", "OPERATORS")) {
            try (ResultSet rows = sql.executeQuery("SELECT * FROM FLOTILLA." + table)) {
                while (rows.next()) {
                    for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                        text.append(rows.getString(i)).append(' ');
                    }
                    text.append('\n');
                }
            }
        }
        return text.toString();
    }
}
