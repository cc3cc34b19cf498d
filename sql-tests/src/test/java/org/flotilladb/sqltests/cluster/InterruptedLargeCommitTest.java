package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.flotilladb.sqltests.processes.KillPoint;
import org.flotilladb.tools.simulation.check.TransactionRequests;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Kills a client in the commit of a statement whose rows are in temporary files. A message, not the clock, chooses the moment. */
@Tag("process")
@Timeout(900)
class InterruptedLargeCommitTest {
    private static final int ROWS = 10_000;

    @TempDir
    private Path folder;

    @Test
    void killedClientLeavesAllRowsOrNone() throws Exception {
        assumeTrue(OS.LINUX.isCurrentOs(), "the proxy finds the process of a connection only on Linux");
        try (ClusterProcesses cluster = ClusterProcesses.startWatched(folder, 1);
                Connection observer = DriverManager.getConnection(cluster.url("main"));
                Statement sql = observer.createStatement()) {
            sql.execute("CREATE TABLE t (id INT PRIMARY KEY, n INT, v VARCHAR)");
            sql.execute("CALL FLOTILLA_SPLIT('T', 2500, 5000, 7500)");
            sql.execute("INSERT INTO t SELECT x, 0, REPEAT('v', 200) FROM SYSTEM_RANGE(1, " + ROWS + ")");
            killUpdateAtSecond("COMMIT", cluster);
            assertEquals(ROWS, sum(sql), "the first COMMIT has decided for all rows");
            killUpdateAtSecond("PREWRITE", cluster);
            assertEquals(ROWS, sum(sql), "a statement without a COMMIT changes no row");
        }
    }

    private void killUpdateAtSecond(String request, ClusterProcesses cluster) throws Exception {
        String url = cluster.url("main") + ";MAX_TRANSACTION_BYTES=1000000;MAX_MEMORY_ROWS=100";
        try (JavaProcess client = JavaProcess.start(folder, Updater.class.getName(), List.of(url))) {
            AtomicInteger sent = new AtomicInteger();
            KillPoint point = cluster.killAt(
                    client,
                    message -> TransactionRequests.kindOf(message).equals(request) && sent.incrementAndGet() == 2,
                    false);
            client.send("\n");
            client.awaitOutput("ready"::equals, 300_000);
            point.arm();
            client.send("\n");
            client.waitFor(300_000);
            assertTrue(point.diedNs() != 0, () -> "the client has sent no second " + request + client);
        }
    }

    private static long sum(Statement sql) throws SQLException {
        try (ResultSet rows = sql.executeQuery("SELECT SUM(n) FROM t")) {
            rows.next();
            return rows.getLong(1);
        }
    }

    /** Waits for a line of input before it connects, and for another one before it updates. */
    static final class Updater {
        private Updater() {}

        public static void main(String[] arguments) throws IOException, SQLException {
            System.in.read();
            try (Connection connection = DriverManager.getConnection(arguments[0])) {
                System.out.println("ready");
                System.in.read();
                connection.createStatement().execute("UPDATE t SET n = n + 1");
            }
        }
    }
}
