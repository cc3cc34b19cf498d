package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import org.flotilladb.sqltests.load.CommitLedger;
import org.flotilladb.sqltests.load.TpcbLoad;
import org.flotilladb.sqltests.load.TpcbSchema;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills a follower and then the leader of three node processes while eight clients commit. */
class ClusterTpcbTest {
    private static final long TIMEOUT_MS = 240_000;
    private static final long SEED = Long.getLong("flotilla.seed", 20261124L);

    @Test
    @Tag("slow")
    void acknowledgedTransactionsSurviveKillsOfFollowerAndLeader(@TempDir Path folder) throws Exception {
        commitThroughKills(folder, JavaProcess.USUAL_OPTIONS, 5000, 500);
    }

    /** With more than two processors, a Store overlaps its fsyncs and replicates several batches at a time. */
    @Test
    @Tag("process")
    void acknowledgedTransactionsSurviveKillsOfNodesWithEightProcessors(@TempDir Path folder) throws Exception {
        commitThroughKills(folder, JavaProcess.usualOptionsAnd("-XX:ActiveProcessorCount=8"), 250, 50);
    }

    /** @param more the number of commits before and after each kill and restart */
    private static void commitThroughKills(Path folder, List<String> javaOptions, int all, int more) throws Exception {
        CommitLedger acknowledged = new CommitLedger();
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, 3, List.of(), javaOptions)) {
            String url = cluster.url("bank");
            try (TpcbLoad load = new TpcbLoad(url, acknowledged, 1, SEED)) {
                try (Connection connection = load.connection()) {
                    TpcbSchema.create(connection);
                    TpcbSchema.split(connection);
                    assertTrue(NodeStatus.regions(connection, "ACCOUNTS") >= 3, "the accounts are not spread");
                }
                load.start();
                load.awaitAcknowledged(more, TIMEOUT_MS);

                int follower = (leader(cluster, load) + 1) % 3;
                String afterFollower = killAndRestart(cluster, load, follower, more);
                String afterLeader = killAndRestart(cluster, load, leader(cluster, load), more);

                load.awaitAcknowledged(Math.max(all, acknowledged.count() + more), TIMEOUT_MS);
                load.stop();
                try (Connection connection = load.connection()) {
                    // The counters of killed processes restart at 0, so only the current processes count.
                    long twoPhase = NodeStatus.sum(connection, "two_phase_commits");
                    System.out.printf(
                            "three processes, seed %d: %d transactions acknowledged, %d unknown, %d run again,"
                                    + " %d two-phase commits; follower %s; leader %s%n",
                            SEED,
                            acknowledged.count(),
                            acknowledged.unknownCount(),
                            load.retries(),
                            twoPhase,
                            afterFollower,
                            afterLeader);
                    assertTrue(acknowledged.count() >= all);
                    assertEquals(List.of(), TpcbSchema.findProblems(connection, acknowledged));
                    assertTrue(twoPhase > 0, "no commit took two phases");
                }
            } catch (Exception | AssertionError e) {
                System.out.println("What the nodes printed:" + cluster.logs());
                throw e;
            }
            for (int i = 0; i < 3; i++) {
                cluster.awaitStarted(i);
            }
            for (int i = 0; i < 3; i++) {
                assertEquals(0, cluster.stop(i), "exit code after SIGTERM of node " + i);
            }
        }
    }

    private static int leader(ClusterProcesses cluster, TpcbLoad load) throws Exception {
        try (Connection connection = load.connection()) {
            return cluster.leaderOf(connection, "BRANCHES");
        }
    }

    private static String killAndRestart(ClusterProcesses cluster, TpcbLoad load, int node, int more) throws Exception {
        int before = load.acknowledged().count();
        cluster.kill(node);
        load.awaitAcknowledged(load.acknowledged().count() + more, TIMEOUT_MS);
        int without = load.acknowledged().count();
        cluster.start(node);
        load.awaitAcknowledged(load.acknowledged().count() + more, TIMEOUT_MS);
        return "killed after " + before + ", started again after " + without;
    }
}
