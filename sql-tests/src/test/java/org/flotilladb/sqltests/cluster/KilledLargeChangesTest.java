package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills the client or a leader during a statement whose rows are in temporary files, and the owners of a job in batches. */
@Tag("slow")
@Timeout(1800)
class KilledLargeChangesTest {
    private static final int ROWS = 20_000;
    private static final long TIMEOUT_MS = 300_000;

    /** What FLOTILLA.SESSIONS shows while the statement runs, prewrites its keys, and commits them. */
    private static final List<String> PHASES = List.of("^UPDATE", "committing, [1-4]\\d %", "committing, [5-9]\\d %");

    @TempDir
    private Path folder;

    private ClusterProcesses cluster;

    /** It has another MODE than the clients, so it leaves their jobs to them. */
    private Connection observer;

    @BeforeEach
    void start() throws Exception {
        cluster = ClusterProcesses.start(folder, 3);
        observer = DriverManager.getConnection(cluster.url("main") + ";MODE=LEGACY");
        try (Statement statement = observer.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY, n INT, v VARCHAR)");
            statement.execute("CREATE INDEX ON t (n)");
            statement.execute("CALL FLOTILLA_SPLIT('T', " + ROWS / 2 + ")");
            statement.execute("INSERT INTO t SELECT x, 0, REPEAT('v', 200) FROM SYSTEM_RANGE(1, " + ROWS + ")");
        }
    }

    @AfterEach
    void checkAndStop() throws SQLException {
        try (ClusterProcesses nodes = cluster;
                Connection last = observer) {
            assertEquals(0, number("SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE DAMAGE"));
        }
    }

    @Test
    void killInEachPhaseLeavesAllRowsOrNone() throws Exception {
        for (boolean killsClient : List.of(true, false)) {
            for (String phase : PHASES) {
                long before = number("SELECT MAX(n) FROM t");
                int leader = cluster.leaderOf(observer, "T");
                boolean isAcknowledged;
                try (JavaProcess client = shell("-c", "UPDATE t SET n = n + 1")) {
                    awaitRow(
                            client,
                            "SELECT COUNT(*) FROM FLOTILLA.SESSIONS WHERE STATE = 'RUNNING' AND NOT IS_CURRENT"
                                    + " AND STATEMENT_MS > 300 AND REGEXP_LIKE(STATEMENT, '" + phase + "')");
                    if (killsClient) {
                        client.kill();
                    } else {
                        cluster.kill(leader);
                        cluster.start(leader);
                    }
                    isAcknowledged = client.waitFor(TIMEOUT_MS) == 0;
                }
                long added = number("SELECT SUM(n) FROM t") - before * ROWS;
                System.out.printf(
                        "%s killed at %s: %d rows changed%n", killsClient ? "client" : "leader", phase, added);
                assertTrue(added == ROWS || (added == 0 && !isAcknowledged), phase + ": " + added);
            }
        }
    }

    @Test
    void batchesRaiseEachRowOnceAlthoughTheirOwnersAreKilled() throws Exception {
        try (JavaProcess first = shell("-c", "CALL FLOTILLA_IN_BATCHES('UPDATE t SET n = n + 1')")) {
            awaitRow(first, "SELECT n FROM t WHERE id = 2500");
            first.kill();
        }
        long next = number("SELECT SUM(n) FROM t") + 2500;
        try (JavaProcess second = shell()) {
            awaitRow(second, "SELECT n FROM t WHERE id = " + next);
            second.kill();
        }
        assertEquals(0, number("SELECT MIN(n) FROM t"), "the job has ended before the second kill");
        try (JavaProcess third = shell()) {
            awaitRow(third, "SELECT COUNT(*) FROM FLOTILLA.JOBS WHERE KIND = 'BATCHES' AND STATE = 'DONE'");
        }
        assertEquals(ROWS, number("SELECT COUNT(*) FROM t WHERE n = 1"));
    }

    /** Without arguments the shell waits for input, with an open connection. */
    private JavaProcess shell(String... arguments) throws IOException {
        String url = cluster.url("main") + ";MAX_TRANSACTION_BYTES=2000000;MAX_MEMORY_ROWS=1000";
        List<String> all = new ArrayList<>(List.of("shell", url));
        all.addAll(List.of(arguments));
        return JavaProcess.start(folder, Main.class.getName(), all);
    }

    private void awaitRow(JavaProcess client, String query) throws SQLException {
        while (number(query) == 0) {
            assertTrue(client.isAlive(), () -> "the client has ended before " + query + client);
            LockSupport.parkNanos(20_000_000);
        }
    }

    private long number(String query) throws SQLException {
        try (Statement statement = observer.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            return rows.next() ? rows.getLong(1) : 0;
        }
    }
}
