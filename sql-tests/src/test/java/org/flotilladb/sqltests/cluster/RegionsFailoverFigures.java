package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Measures the failover of many Regions. Three processes run with default settings, and one of them leads all Regions. The test
 * kills it while a client writes. It prints the times, and asserts that all Regions serve again.
 */
@Tag("figures")
@Timeout(1800)
class RegionsFailoverFigures {
    private static final int REGIONS = Integer.getInteger("flotilla.regions", 3000);
    private static final int ROUNDS = Integer.getInteger("flotilla.rounds", 3);

    /** Longer than the new Regions need to hibernate. */
    private static final long IDLE_SECONDS = 8;

    private static final String SCAN = "SELECT COUNT(*) FROM counter WHERE n >= 0";

    /** @param isScanned whether a scan wakes all Regions directly before the kill */
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void measureFirstCommitAfterKill(boolean isSplit, boolean isScanned, @TempDir Path folder) throws Exception {
        for (int round = 0; round < ROUNDS; round++) {
            try (ClusterProcesses cluster = ClusterProcesses.start(folder.resolve("round" + round), 3);
                    Connection connection = DriverManager.getConnection(cluster.url("main"));
                    Statement sql = connection.createStatement()) {
                sql.execute(
                        "CREATE TABLE counter(id INT PRIMARY KEY, n BIGINT) AS SELECT X, 0 FROM SYSTEM_RANGE(1, 3)");
                if (isSplit) {
                    split(cluster, sql);
                }
                measure(cluster, sql, isScanned);
            }
        }
    }

    /** Puts the Regions between the second and the third row. */
    private static void split(ClusterProcesses cluster, Statement sql) throws Exception {
        sql.execute("CALL FLOTILLA_SPLIT('COUNTER', 2)");
        try (KeySpaceClient client = new KeySpaceClient(cluster)) {
            byte[] start = {};
            while (start.length == 0) {
                start = client.transactions
                        .regions(new byte[0], new byte[0])
                        .get()
                        .getLast()
                        .region()
                        .getStart()
                        .toByteArray();
            }
            byte[] prefix = start;
            client.transactions
                    .splitAll(IntStream.range(2, REGIONS)
                            .mapToObj(i -> ByteBuffer.allocate(prefix.length + Integer.BYTES)
                                    .put(prefix)
                                    .putInt(i)
                                    .array())
                            .toList())
                    .get();
        }
    }

    private static void measure(ClusterProcesses cluster, Statement sql, boolean isScanned) throws Exception {
        try (FailoverFigures.Writer writer = new FailoverFigures.Writer(cluster.url("main"))) {
            int leader = awaitOneLeader(cluster, sql);
            TimeUnit.SECONDS.sleep(IDLE_SECONDS);
            String state = number(sql, "SELECT COUNT(*) FROM FLOTILLA.REGIONS") + " Regions";
            if (isScanned) {
                long beganNs = System.nanoTime();
                assertEquals(3, number(sql, SCAN));
                state += ", woken by a scan of %.1f s".formatted(secondsSince(beganNs));
            }
            cluster.kill(leader);
            long deadNs = System.nanoTime();
            CompletableFuture<Long> firstNs = writer.nextWrite();
            repeat(sql, "UPDATE counter SET n = 1 WHERE id = 3");
            double idleSeconds = secondsSince(deadNs);
            double firstSeconds = (firstNs.get() - deadNs) / 1e9;
            repeat(sql, SCAN);
            System.out.printf(
                    "%s: first commit of the writer after %.1f s, of another row after %.1f s; all Regions read after %.1f s; longest further commit %.1f s%n",
                    state, firstSeconds, idleSeconds, secondsSince(deadNs), writer.longestLaterNs() / 1e9);
            assertEquals(3, number(sql, SCAN));
        }
    }

    /** The leaders gather at the leader of the Placement Driver while the cluster commits. */
    private static int awaitOneLeader(ClusterProcesses cluster, Statement sql) throws Exception {
        String leaders = "SELECT COUNT(DISTINCT COALESCE(LEADER, '')) FROM FLOTILLA.REGIONS";
        do {
            TimeUnit.SECONDS.sleep(2);
        } while (number(sql, leaders) > 1 || number(sql, "SELECT COUNT(*) FROM FLOTILLA.OPERATORS WHERE RUNNING") > 0);
        return cluster.leaderOf(sql.getConnection(), "COUNTER");
    }

    /** Repeats a statement after the errors of an unavailable cluster. */
    private static void repeat(Statement sql, String statement) throws SQLException {
        while (true) {
            try {
                sql.execute(statement);
                return;
            } catch (SQLException e) {
                if (!e.getSQLState().matches("08...|40001|HYT00")) {
                    throw e;
                }
            }
        }
    }

    private static long number(Statement sql, String query) throws SQLException {
        try (ResultSet rows = sql.executeQuery(query)) {
            rows.next();
            return rows.getLong(1);
        }
    }

    private static double secondsSince(long ns) {
        return (System.nanoTime() - ns) / 1e9;
    }
}
