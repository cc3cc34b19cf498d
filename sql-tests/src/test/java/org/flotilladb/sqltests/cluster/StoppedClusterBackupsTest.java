package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What the backups have after all nodes got SIGTERM. */
@Tag("process")
@Timeout(600)
@DisabledOnOs(OS.WINDOWS)
class StoppedClusterBackupsTest {
    private static final long TIMEOUT_MS = 120_000;
    private static final long POLL_NS = 100_000_000;

    @TempDir
    private Path folder;

    private ClusterProcesses startServers(String generation, int count) throws IOException {
        return ClusterProcesses.start(
                folder.resolve(generation),
                count,
                List.of(
                        "--backups",
                        Files.createDirectories(folder.resolve("place")).toString()));
    }

    /** Waits for the restore of the database. */
    private static String value(String url, String sql) throws SQLException {
        while (true) {
            try (Connection connection = DriverManager.getConnection(url);
                    Statement statement = connection.createStatement()) {
                ResultSet row = statement.execute(sql) ? statement.getResultSet() : null;
                return row != null && row.next() ? row.getString(1) : null;
            } catch (SQLException e) {
                if (!e.getMessage().contains("restore")) {
                    throw e;
                }
                LockSupport.parkNanos(POLL_NS);
            }
        }
    }

    private static void awaitDone(ClusterProcesses cluster, String databases) throws SQLException {
        String done = "SELECT LISTAGG(DATABASE_NAME, ',') FROM FLOTILLA_BACKUP_STATUS() WHERE STATE = 'DONE'";
        long deadlineNs = System.nanoTime() + TIMEOUT_MS * 1_000_000;
        while (!databases.equals(value(cluster.url("main"), done))) {
            assertTrue(System.nanoTime() < deadlineNs, cluster::logs);
            LockSupport.parkNanos(POLL_NS);
        }
    }

    /** Returns the number of acknowledged rows. */
    private static int insertUntilRefused(String url, String table, CountDownLatch running) {
        int acknowledged = 0;
        try (Connection connection = DriverManager.getConnection(url + ";OPERATION_TIMEOUT_MS=3000");
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE " + table + " (id INT PRIMARY KEY)");
            for (; ; acknowledged++, running.countDown()) {
                statement.execute("INSERT INTO " + table + " VALUES " + acknowledged);
            }
        } catch (SQLException e) {
            running.countDown();
            return acknowledged;
        }
    }

    private static int stopUnderLoad(ClusterProcesses cluster, String table, boolean atOnce) throws Exception {
        CountDownLatch running = new CountDownLatch(1);
        CompletableFuture<Integer> acknowledged = CompletableFuture.supplyAsync(
                () -> insertUntilRefused(cluster.url("shop"), table, running), work -> new Thread(work).start());
        running.await();
        if (atOnce) {
            cluster.pids().forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy));
        }
        for (int node = 0; node < 3; node++) {
            assertEquals(0, cluster.stop(node), cluster::logs);
        }
        assertTrue(acknowledged.get() > 0);
        return acknowledged.get();
    }

    private static void assertHas(ClusterProcesses cluster, String table, int rows) throws SQLException {
        assertEquals("" + rows, value(cluster.url("shop"), "SELECT COUNT(*) FROM " + table + " WHERE id < " + rows));
    }

    @Test
    void emptyServersRestoreEachDatabaseWithEachAcknowledgedCommit() throws Exception {
        int rows;
        try (ClusterProcesses cluster = startServers("first", 3)) {
            value(cluster.url("shop"), "CREATE TABLE orders AS SELECT 1 id");
            value(cluster.url("scratch"), "CREATE TABLE notes AS SELECT 1 id");
            awaitDone(cluster, "main,shop,scratch");
            value(cluster.url("main"), "CALL FLOTILLA_DROP_DATABASE('scratch')");

            // This one may have no schedule yet.
            value(cluster.url("Late"), "CREATE TABLE mails AS SELECT 7 id");
            rows = stopUnderLoad(cluster, "at_once", true);
        }
        try (ClusterProcesses cluster = startServers("second", 3)) {
            assertHas(cluster, "at_once", rows);
            assertEquals("7", value(cluster.url("Late"), "SELECT id FROM mails"));
            awaitDone(cluster, "main,Late,shop");
            rows = stopUnderLoad(cluster, "in_turn", false);
        }
        try (ClusterProcesses cluster = startServers("third", 1)) {
            assertHas(cluster, "in_turn", rows);
        }
    }

    /** An application whose shutdown hook runs the statements of its input, until that ends. */
    static final class Draining {
        public static void main(String[] arguments) throws Exception {
            Statement statement = DriverManager.getConnection(arguments[0]).createStatement();
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
                try {
                    for (String line; (line = input.readLine()) != null; ) {
                        statement.execute(line);
                        System.out.println(line);
                    }
                } catch (IOException | SQLException e) {
                    System.out.println("INSERT has failed: " + e);
                }
            }));
            System.out.println("open");
            new CountDownLatch(1).await();
        }
    }

    private JavaProcess startApplication(String name, String settings) throws Exception {
        String url = "jdbc:flotilla:node:" + folder.resolve(name) + ";EPHEMERAL=TRUE;RESTORE_FROM="
                + Files.createDirectories(folder.resolve("place")) + settings;
        JavaProcess process = JavaProcess.start(folder, Draining.class.getName(), List.of(url));
        process.awaitOutput("open"::equals, TIMEOUT_MS);
        return process;
    }

    private long filesWithCommits() throws IOException {
        try (Stream<Path> days = Files.list(folder.resolve("place"))) {
            return days.filter(Files::isDirectory)
                    .flatMap(day -> Stream.of(day.toFile().list()))
                    .filter(name -> name.endsWith(".changes") && !name.matches(".*_(idle|empty).*"))
                    .count();
        }
    }

    @Test
    void logGoesOnWhileAShutdownHookOfAnotherInstanceWrites() throws Exception {
        String address = ReservedPorts.address();
        String url = "jdbc:flotilla://" + address + "/main";
        try (JavaProcess leader = startApplication("a", ";LISTEN=" + address + ";PEERS=" + address);
                JavaProcess slow = startApplication("b", ";LISTEN=" + ReservedPorts.address() + ";JOIN=" + address)) {
            value(url, "CREATE TABLE orders (id INT PRIMARY KEY)");
            value(url, "CALL FLOTILLA_SCHEDULE_BACKUP('" + folder.resolve("place") + "', '1h', 24, '1s')");
            while (!"DONE".equals(value(url, "SELECT STATE FROM FLOTILLA_BACKUP_STATUS()"))) {
                LockSupport.parkNanos(POLL_NS);
            }
            slow.signal("TERM");
            leader.endInput();
            long wanted = filesWithCommits() + 5;
            for (int row = 0; filesWithCommits() < wanted; row++) {
                String insert = "INSERT INTO orders VALUES " + row;
                slow.send(insert + "\n");
                assertEquals(
                        insert, slow.awaitOutput(line -> line.equals(insert) || line.contains("failed"), TIMEOUT_MS));
                if (row == 0) {
                    leader.signal("TERM");
                }
                LockSupport.parkNanos(POLL_NS);
            }
        }
    }
}
