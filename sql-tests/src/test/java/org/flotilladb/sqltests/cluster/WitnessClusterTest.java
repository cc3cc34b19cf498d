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
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.WorkloadKind;
import org.flotilladb.tools.history.check.HistoryCheckers;
import org.flotilladb.tools.workload.HistoryRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Two node processes with rows and a witness under the bank load. Each of them is killed and cut off in turn. */
@Tag("slow")
class WitnessClusterTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261225L);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private int commits;

    @Test
    void clusterKeepsCommitsAndContinuesWithoutAnyOneNode() throws Exception {
        System.out.println("seed " + SEED);
        HistoryRun.Options bank =
                new HistoryRun.Options(WorkloadKind.BANK, ConsistencyLevel.SNAPSHOT, 4, SEED, true, 8);
        try (ClusterProcesses cluster = ClusterProcesses.startWithWitness(folder);
                Connection connection = DriverManager.getConnection(cluster.url("bank"));
                Statement sql = connection.createStatement();
                HistoryRun run = new HistoryRun(
                        () -> DriverManager.getConnection(cluster.url("bank")),
                        bank,
                        folder.resolve("history.jsonl"))) {
            sql.execute("CREATE TABLE commits (id INT PRIMARY KEY)");
            run.prepare();
            run.start();
            for (int node = 0; node < 3; node++) {
                awaitAllNodes(sql, run);
                cluster.kill(node);
                write(sql, run, "kill -9 of node " + node);
                cluster.start(node);
                awaitAllNodes(sql, run);
                cluster.cutOff(node);
                write(sql, run, "the partition of node " + node);
                cluster.heal();
            }

            assertEquals(List.of(), HistoryCheckers.check(run.finish()).forbidden(ConsistencyLevel.SNAPSHOT));
            assertEquals(commits, count(sql, "commits"));
            assertEquals(1, count(sql, "FLOTILLA.STORES WHERE LABELS = 'role=witness' AND LEADERS = 0"));
        }
    }

    private void write(Statement sql, HistoryRun run, String fault) throws Exception {
        long startNs = System.nanoTime();
        sql.execute("INSERT INTO commits VALUES (" + commits++ + ")");
        System.out.println("first write " + (System.nanoTime() - startNs) / 1_000_000 + " ms after " + fault);
        transfer(run);
    }

    private static void transfer(HistoryRun run) throws Exception {
        int wanted = run.okCount() + 100;
        run.awaitOk(wanted, 120_000);
        assertTrue(run.okCount() >= wanted, "the transfers have stopped");
    }

    private static void awaitAllNodes(Statement sql, HistoryRun run) throws Exception {
        for (int i = 0; i < 1000; i++) {
            transfer(run);
            if (count(sql, "FLOTILLA_STATUS() WHERE NAME = 'unreachable'") == 0
                    && count(sql, "FLOTILLA.REGIONS WHERE PENDING_PEERS <> ''") == 0) {
                return;
            }
        }
        throw new AssertionError("a node has not returned");
    }

    private static int count(Statement sql, String from) throws SQLException {
        try (ResultSet rows = sql.executeQuery("SELECT COUNT(*) FROM " + from)) {
            rows.next();
            return rows.getInt(1);
        }
    }
}
