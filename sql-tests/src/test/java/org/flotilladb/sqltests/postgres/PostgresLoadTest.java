package org.flotilladb.sqltests.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The port for PostgreSQL's clients with a small heap, and while a node is killed. */
@Tag("postgres")
@Timeout(900)
class PostgresLoadTest {
    private static final long ROWS = Long.getLong("flotilla.rows", 10_000_000);

    @TempDir
    Path folder;

    @Test
    void smallHeapRefusesAnOversizedMessageAndStreamsTenMillionRows() throws Exception {
        String node = ReservedPorts.address();
        try (PortProcess server = PortProcess.start(
                        folder, List.of("-Xmx256m"), "server", "--data", "data", "--listen", node, "--postgres");
                Connection admin = DriverManager.getConnection("jdbc:flotilla://" + node + "/main", "sa", "secret")) {
            PortProcess.run(admin, PortProcess.CREATE_USER);
            try (Connection client = server.connect("main")) {
                String oversized = "SELECT '" + "x".repeat(17 << 20) + "'";
                assertEquals(
                        "54000",
                        assertThrows(SQLException.class, () -> PortProcess.run(client, oversized))
                                .getSQLState());
            }
            try (Connection client = server.connect("main");
                    Statement query = client.createStatement()) {
                client.setAutoCommit(false);
                query.setFetchSize(100_000);
                long sum = 0;
                for (ResultSet rows =
                                query.executeQuery("SELECT x, 'row number ' || x FROM SYSTEM_RANGE(1, " + ROWS + ")");
                        rows.next(); ) {
                    sum += rows.getLong(1);
                }
                assertEquals(ROWS * (ROWS + 1) / 2, sum);
            }
        }
    }

    @Test
    void eachAcknowledgedIncrementIsStoredOnceWhenTheLeaderIsKilled() throws Exception {
        int clients = 4;
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, 3)) {
            cluster.awaitSql(120_000);
            ExecutorService threads = Executors.newFixedThreadPool(clients);
            try (Connection admin = DriverManager.getConnection(cluster.url("main"));
                    PortProcess port = PortProcess.start(
                            folder, JavaProcess.USUAL_OPTIONS, "postgres", cluster.url("main"), "--listen")) {
                PortProcess.run(admin, PortProcess.CREATE_USER + "; CREATE TABLE counters (id INT PRIMARY KEY, n INT)");
                PortProcess.run(admin, "INSERT INTO counters SELECT x - 1, 0 FROM SYSTEM_RANGE(1, " + clients + ")");
                Semaphore acknowledged = new Semaphore(0);
                AtomicBoolean goesOn = new AtomicBoolean(true);
                List<Future<Integer>> counts = IntStream.range(0, clients)
                        .mapToObj(id -> threads.submit(() -> increment(port, id, acknowledged, goesOn)))
                        .toList();
                boolean hasRun = acknowledged.tryAcquire(500, 120, TimeUnit.SECONDS);
                cluster.kill(cluster.leaderOf(admin, "COUNTERS"));
                acknowledged.drainPermits();
                hasRun &= acknowledged.tryAcquire(500, 120, TimeUnit.SECONDS);
                goesOn.set(false);
                for (int id = 0; id < clients; id++) {
                    int count = counts.get(id).get();
                    ResultSet stored = admin.createStatement().executeQuery("SELECT n FROM counters WHERE id = " + id);
                    stored.next();
                    assertEquals(count, stored.getInt(1));
                }
                assertTrue(hasRun, "the increments have stopped");
            } finally {
                threads.shutdownNow();
            }
        }
    }

    private static int increment(PortProcess port, int id, Semaphore acknowledged, AtomicBoolean goesOn)
            throws SQLException {
        int count = 0;
        try (Connection client = port.connect("main");
                PreparedStatement update = client.prepareStatement("UPDATE counters SET n = n + 1 WHERE id = ?")) {
            update.setInt(1, id);
            while (goesOn.get()) {
                count += update.executeUpdate();
                acknowledged.release();
            }
        }
        return count;
    }
}
