package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Measures how long writes stall when the leader of 64 Regions and of the Placement Driver is paused (SIGSTOP). Each writer then
 * writes once to each Region. The test prints the times, and asserts that no statement fails and that each write counts once.
 */
@Tag("figures")
@Timeout(600)
class PausedLeaderFigures {
    private static final int REGIONS = 64;

    /** Longer than a Region needs to hibernate. */
    private static final long IDLE_MS = 5000;

    /** Where the SQL of the writers runs. */
    enum Place {
        CLIENT,
        NODE,
        APPLICATION
    }

    /** How a writer changes a row. The ordinal is the offset of its row in each Region. */
    private enum Write {
        AUTOCOMMIT,
        TRANSACTION,
        NOWAIT
    }

    @ParameterizedTest
    @EnumSource
    void measureStallWhileLeaderIsPaused(Place place, @TempDir Path folder) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Connection> writers = new ArrayList<>();
        try (ClusterProcesses cluster = place == Place.APPLICATION
                        ? ClusterProcesses.startApplications(folder, 3)
                        : ClusterProcesses.start(folder, 3);
                Connection admin = DriverManager.getConnection(cluster.url("history"))) {
            createRegions(admin);
            int rounds = 0;
            for (long idleMs : List.of(0L, IDLE_MS)) {
                int leader = awaitOneLeader(cluster, admin);
                for (Write write : Write.values()) {
                    writers.add(
                            place == Place.APPLICATION
                                    ? cluster.connect((leader + 1 + write.ordinal() % 2) % 3)
                                    : DriverManager.getConnection(cluster.url("history") + ";SQL_AT=" + place));
                }
                List<Connection> newest = writers.subList(writers.size() - Write.values().length, writers.size());
                writeAll(threads, newest);
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(idleMs));
                int paused = place == Place.APPLICATION ? leader : awaitOneLeader(cluster, admin);
                cluster.pause(paused);
                String during = writeAll(threads, newest);
                cluster.resume(paused);
                System.out.printf(
                        "%s, %s Regions: with a paused leader %s; after its return %s%n",
                        place, idleMs == 0 ? "busy" : "hibernated", during, writeAll(threads, newest));
                rounds += 3;
            }
            assertEquals(List.of("" + rounds), column(admin, "SELECT DISTINCT n FROM counter"));
        } finally {
            threads.shutdownNow();
            for (Connection writer : writers) {
                writer.close();
            }
        }
    }

    private static void createRegions(Connection admin) throws SQLException {
        int rows = Write.values().length;
        try (Statement statement = admin.createStatement()) {
            statement.execute("CREATE TABLE counter(id INT PRIMARY KEY, n INT) AS SELECT X, 0 FROM SYSTEM_RANGE(0, "
                    + (REGIONS * rows - 1) + ")");
            statement.execute("CREATE TABLE pulse(n INT)");
            for (int region = 1; region < REGIONS; region++) {
                statement.execute("CALL FLOTILLA_SPLIT('COUNTER', " + region * rows + ")");
            }
        }
    }

    /** The leaders gather at the leader of the Placement Driver, but only while the cluster commits. */
    private static int awaitOneLeader(ClusterProcesses cluster, Connection admin)
            throws SQLException, InterruptedException {
        while (true) {
            List<String> leaders = column(admin, "SELECT DISTINCT LEADER || PENDING_PEERS FROM FLOTILLA.REGIONS");
            int node = IntStream.range(0, 3)
                    .filter(index -> leaders.equals(List.of(cluster.address(index))))
                    .findFirst()
                    .orElse(-1);
            if (node >= 0) {
                return node;
            }
            try (Statement statement = admin.createStatement()) {
                statement.executeUpdate("INSERT INTO pulse DEFAULT VALUES");
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
    }

    private static List<String> column(Connection connection, String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            while (rows.next()) {
                values.add("" + rows.getString(1));
            }
        }
        return values;
    }

    /** Runs all writers at the same time, and describes their times. */
    private static String writeAll(ExecutorService threads, List<Connection> writers) throws Exception {
        long beganNs = System.nanoTime();
        List<Future<List<Long>>> running = new ArrayList<>();
        for (Write write : Write.values()) {
            running.add(threads.submit(() -> writeEachRegion(writers.get(write.ordinal()), write)));
        }
        List<Long> timesMs = new ArrayList<>();
        for (Future<List<Long>> writer : running) {
            timesMs.addAll(writer.get());
        }
        timesMs.sort(Comparator.reverseOrder());
        return "all writes take " + (System.nanoTime() - beganNs) / 1_000_000 + " ms, the longest "
                + timesMs.subList(0, 6);
    }

    private static List<Long> writeEachRegion(Connection connection, Write write) throws SQLException {
        List<Long> timesMs = new ArrayList<>();
        connection.setAutoCommit(write == Write.AUTOCOMMIT);
        try (Statement statement = connection.createStatement()) {
            for (int region = 0; region < REGIONS; region++) {
                String row = " WHERE id = " + (region * Write.values().length + write.ordinal());
                long beganNs = System.nanoTime();
                if (write == Write.NOWAIT) {
                    statement.execute("SELECT n FROM counter" + row + " FOR UPDATE NOWAIT");
                }
                statement.executeUpdate("UPDATE counter SET n = n + 1" + row);
                if (write != Write.AUTOCOMMIT) {
                    connection.commit();
                }
                timesMs.add((System.nanoTime() - beganNs) / 1_000_000);
            }
        }
        return timesMs;
    }
}
