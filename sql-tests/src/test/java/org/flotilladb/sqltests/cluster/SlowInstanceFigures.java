package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.flotilladb.sqltests.processes.RepeatedPauses;
import org.flotilladb.sqltests.processes.SlowDisk;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the commits of one instance of three, while another one that reads is slow. The test prints the times, and asserts
 * that the readers see no older value after a newer one and that each commit counts once.
 */
@Tag("figures")
@Timeout(900)
class SlowInstanceFigures {
    private static final int SECONDS = Integer.getInteger("flotilla.seconds", 20);
    private static final int COMMITS_PER_SECOND = 100;
    private static final int WARM_UP_SECONDS = 30;
    private static final int ADAPTATION_SECONDS = 10;
    private static final String QUERY = "SELECT n FROM counter WHERE id = 1";

    private PreparedStatement update;
    private long commits;

    @Test
    void measureCommitsBesideASlowInstance(@TempDir Path folder) throws Exception {
        List<String> addresses = ReservedPorts.addresses(3);
        List<String> urls = addresses.stream()
                .map(address -> "jdbc:flotilla:node:" + folder.resolve("node" + addresses.indexOf(address)) + ";LISTEN="
                        + address + ";PEERS=" + String.join(",", addresses))
                .toList();
        SlowDisk disk = new SlowDisk(folder.resolve("disk"));
        try (JavaProcess healthy = JavaProcess.start(folder, reader(urls.get(1)), line -> {});
                JavaProcess slow = JavaProcess.start(folder, disk.around(reader(urls.get(2))), line -> {});
                Connection writer = DriverManager.getConnection(urls.getFirst());
                Statement sql = writer.createStatement()) {
            sql.execute("CREATE TABLE counter(id INT PRIMARY KEY, n BIGINT) AS SELECT 1, 0");
            healthy.send("\n");
            slow.send("\n");
            update = writer.prepareStatement("UPDATE counter SET n = n + 1 WHERE id = 1");
            // The leaders move to the instance that writes.
            String ledElsewhere =
                    "SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE LEADER <> '" + addresses.getFirst() + "'";
            commit(WARM_UP_SECONDS, 10 * COMMITS_PER_SECOND);
            while (number(sql, ledElsewhere) > 0) {
                commit(1, COMMITS_PER_SECOND);
            }
            commit(ADAPTATION_SECONDS, COMMITS_PER_SECOND);
            measure("healthy", SECONDS);

            disk.setSlow(true);
            measureFault("fsync of 250 ms");
            disk.setSlow(false);
            measureRecovery(sql, addresses.get(2));

            try (var _ = new RepeatedPauses(slow)) {
                measureFault("pauses of 0.8 s every 2 s");
            }
            measureRecovery(sql, addresses.get(2));

            assertEquals(commits, number(sql, QUERY));
            assertEquals(List.of(true, true), List.of(healthy.isAlive(), slow.isAlive()), "" + healthy + slow);
        }
    }

    private static List<String> reader(String url) {
        return JavaProcess.command(JavaProcess.USUAL_OPTIONS, ReadingInstance.class.getName(), List.of(url));
    }

    private void measureFault(String fault) throws SQLException {
        measure(fault + ", the first " + ADAPTATION_SECONDS + " s", ADAPTATION_SECONDS);
        measure(fault + ", afterwards", SECONDS);
    }

    private void measureRecovery(Statement sql, String node) throws SQLException {
        String localReads =
                "SELECT STATUS_VALUE FROM FLOTILLA_STATUS() WHERE NAME = 'reads_newest_replica' AND NODE = '" + node
                        + "'";
        long beganNs = System.nanoTime();
        for (long before = number(sql, localReads); number(sql, localReads) == before; ) {
            commit(1, COMMITS_PER_SECOND);
        }
        System.out.printf("the instance reads its replica again after %.0f s%n", (System.nanoTime() - beganNs) / 1e9);
        measure("healthy again", SECONDS);
    }

    private void measure(String state, int seconds) throws SQLException {
        double[] timesMs = commit(seconds, COMMITS_PER_SECOND);
        System.out.printf(
                "%s: %d commits, median %.2f ms, 99th percentile %.2f ms, longest %.0f ms%n",
                state,
                timesMs.length,
                timesMs[timesMs.length / 2],
                timesMs[timesMs.length * 99 / 100],
                timesMs[timesMs.length - 1]);
    }

    /** Returns the times in ascending order. Each counts from when its commit was due, so a stall delays all commits behind it. */
    private double[] commit(int seconds, int perSecond) throws SQLException {
        double[] timesMs = new double[seconds * perSecond];
        long beganNs = System.nanoTime();
        long endNs = beganNs + TimeUnit.SECONDS.toNanos(seconds);
        int done = 0;
        for (; done < timesMs.length && System.nanoTime() < endNs; done++) {
            long dueNs = beganNs + TimeUnit.SECONDS.toNanos(done) / perSecond;
            while (System.nanoTime() < dueNs) {
                LockSupport.parkNanos(dueNs - System.nanoTime());
            }
            commits += update.executeUpdate();
            timesMs[done] = (System.nanoTime() - dueNs) / 1e6;
        }
        return Arrays.stream(timesMs, 0, done).sorted().toArray();
    }

    private static long number(Statement sql, String query) throws SQLException {
        try (ResultSet rows = sql.executeQuery(query)) {
            rows.next();
            return rows.getLong(1);
        }
    }

    /** Reads the counter a hundred times a second, from the first line of its input on. */
    static final class ReadingInstance {
        static void main(String[] arguments) throws Exception {
            try (Connection connection = DriverManager.getConnection(arguments[0]);
                    Statement sql = connection.createStatement()) {
                IO.readln();
                for (long before = 0, now; (now = number(sql, QUERY)) >= before; before = now) {
                    TimeUnit.MILLISECONDS.sleep(10);
                }
                System.err.println("the counter has gone back");
            } finally {
                Runtime.getRuntime().halt(1);
            }
        }
    }
}
