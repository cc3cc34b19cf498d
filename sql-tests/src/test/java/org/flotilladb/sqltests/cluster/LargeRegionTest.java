package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Random;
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

/** A Region that is larger than the heaps of its nodes is copied, compared, split and merged beside the bank load. */
@Tag("slow")
class LargeRegionTest {
    private static final int MEGABYTES = Integer.getInteger("flotilla.megabytes", 300);
    private static final int ROW_BYTES = 4096;
    private static final long TIMEOUT_S = 300 + MEGABYTES;
    private static final List<String> JAVA_OPTIONS = List.of("-Xmx256m", "-DFLOTILLA_LOG_LEVEL=INFO");
    private static final String INCOMPLETE_REGIONS = "SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE PENDING_PEERS <> ''"
            + " OR DOWN_PEERS <> '' OR CHAR_LENGTH(PEERS) - CHAR_LENGTH(REPLACE(PEERS, ',', '')) <> 2";

    private final CommitLedger acknowledged = new CommitLedger();
    private ClusterProcesses cluster;
    private Statement sql;

    @Test
    void largeRegionIsCopiedOnceAndSpreadsOverFurtherNodes(@TempDir Path folder) throws Exception {
        try (ClusterProcesses started = ClusterProcesses.start(folder, 3, List.of(), JAVA_OPTIONS);
                TpcbLoad load = new TpcbLoad(started.url("bank;LOCK_TIMEOUT=20000"), acknowledged, 1, 1);
                Connection connection = load.connection();
                Statement statement = connection.createStatement()) {
            cluster = started;
            sql = statement;
            connection.setAutoCommit(true);
            TpcbSchema.create(connection);
            fill(connection);
            assertEquals("1", value("SELECT COUNT(*) FROM FLOTILLA.REGIONS"));
            load.start();

            replaceFirstNode();
            spreadAndMerge();

            load.stop();
            assertEquals(List.of(), TpcbSchema.findProblems(connection, acknowledged));
            assertTrue(Set.of("40001").containsAll(load.failures().keySet()), load.failures()::toString);
        }
    }

    private void fill(Connection connection) throws SQLException {
        sql.execute("CREATE TABLE files (id INT PRIMARY KEY, content VARBINARY)");
        Random random = new Random(1);
        int rowsOfMegabyte = (1 << 20) / ROW_BYTES;
        connection.setAutoCommit(false);
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO files VALUES (?, ?)")) {
            for (int id = 1; id <= MEGABYTES * rowsOfMegabyte; id++) {
                byte[] content = new byte[ROW_BYTES];
                random.nextBytes(content);
                insert.setInt(1, id);
                insert.setBytes(2, content);
                insert.addBatch();
                if (id % rowsOfMegabyte == 0) {
                    insert.executeBatch();
                    connection.commit();
                }
            }
        }
        connection.setAutoCommit(true);
    }

    private void replaceFirstNode() throws Exception {
        cluster.kill(0);
        await("the loss is noticed", store(0, "ALIVE"), "FALSE");
        sql.execute("CALL FLOTILLA_STORE_GONE('" + cluster.address(0) + "')");
        int added = cluster.join();
        await("the new node has the Region", store(added, "REGIONS"), "1");
        await("it has caught up", INCOMPLETE_REGIONS, "0");
        List<String> transfers = cluster.logs()
                .lines()
                .filter(line -> line.contains("snapshot of Region"))
                .toList();
        transfers.forEach(System.out::println);
        assertEquals(2, transfers.size(), "one start and one end");
        assertEquals("EQUAL", value("SELECT VERDICT FROM FLOTILLA_CHECK_REGION(1)"));
    }

    private void spreadAndMerge() throws Exception {
        List<Integer> further = List.of(cluster.join(), cluster.join());
        for (int node : further) {
            await("a further node has a share", store(node, "SIZE_BYTES / 1024 / 1024 > " + MEGABYTES / 4), "TRUE");
        }
        sql.execute("CALL FLOTILLA_SET_PLACEMENT('merge_after_ms', 5000)");
        for (int node : further) {
            sql.execute("CALL FLOTILLA_DRAIN('" + cluster.address(node) + "')");
        }
        await(
                "the Regions are merged",
                "SELECT COUNT(*) <= " + (1 + MEGABYTES / 1000) + " FROM FLOTILLA.REGIONS",
                "TRUE");
    }

    private String store(int node, String column) {
        return "SELECT " + column + " FROM FLOTILLA.STORES WHERE ADDRESS = '" + cluster.address(node) + "'";
    }

    private String value(String query) throws SQLException {
        try (ResultSet rows = sql.executeQuery(query)) {
            return rows.next() ? rows.getString(1) : null;
        }
    }

    private void await(String what, String query, String expected) throws SQLException {
        long beganNs = System.nanoTime();
        long commitsBefore = acknowledged.count();
        while (!expected.equals(value(query))) {
            assertTrue(
                    System.nanoTime() - beganNs < TimeUnit.SECONDS.toNanos(TIMEOUT_S),
                    () -> "expected that " + what + "\n" + cluster.logs());
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(250));
        }
        System.out.printf(
                "%s: after %d s, beside %d commits%n",
                what,
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNs),
                acknowledged.count() - commitsBefore);
    }
}
