package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.sqltests.load.CommitJournal;
import org.flotilladb.sqltests.load.CommitLedger;
import org.flotilladb.sqltests.load.TpcbLoad;
import org.flotilladb.sqltests.load.TpcbSchema;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills all three node processes at the same time while clients commit. A durable journal outside of the
 * database records the acknowledged commits. After each kill all of them must exist completely.
 */
@Tag("slow")
class AllNodesKilledTest {

    private static final int KILLS = Integer.getInteger("flotilla.kills", 5);
    private static final long SEED = Long.getLong("flotilla.seed", 20261218L);
    private static final int COMMITS_IN_EACH_CYCLE = 50;
    private static final long TIMEOUT_MS = 120_000;
    private static final long IDS_IN_EACH_CYCLE = 1_000_000;

    private final SplittableRandom random = new SplittableRandom(SEED);
    private final List<Integer> commits = new ArrayList<>();
    private final List<Long> startMs = new ArrayList<>();

    @Test
    void acknowledgedTransactionsSurviveKillOfAllNodes(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("commits");
        try (CommitJournal journal = new CommitJournal(file);
                ClusterProcesses cluster = ClusterProcesses.start(folder, 3)) {
            CommitLedger acknowledged = new CommitLedger(journal);
            try {
                for (int kill = 1; kill <= KILLS; kill++) {
                    cycle(cluster, acknowledged, kill, file);
                }
            } catch (Exception | AssertionError e) {
                System.out.println("seed " + SEED + ", kill " + (commits.size() + 1) + cluster.logs());
                throw e;
            }
            Collections.sort(startMs);
            System.out.printf(
                    "%s: kill -9 of all three nodes, %d times, seed %d: %d commits acknowledged, at least %d between"
                            + " two kills, %d unknown, none missing, none by half; SQL answers %d ms after the start"
                            + " (median; at most %d)%n",
                    Instant.now(),
                    commits.size(),
                    SEED,
                    acknowledged.count(),
                    Collections.min(commits),
                    acknowledged.unknownCount(),
                    startMs.get(startMs.size() / 2),
                    startMs.get(startMs.size() - 1));
        }
    }

    private void cycle(ClusterProcesses cluster, CommitLedger acknowledged, int kill, Path file) throws Exception {
        try (TpcbLoad load = new TpcbLoad(cluster.url("bank"), acknowledged, kill * IDS_IN_EACH_CYCLE, SEED + kill)) {
            if (kill == 1) {
                try (Connection connection = load.connection()) {
                    TpcbSchema.create(connection);
                    TpcbSchema.split(connection);
                }
            }
            int before = acknowledged.count();
            load.start();
            load.awaitAcknowledged(before + COMMITS_IN_EACH_CYCLE + random.nextInt(200), TIMEOUT_MS);
            // The random delay places the kill between any two steps of the running commits.
            LockSupport.parkNanos(random.nextInt(50_000_000));
            cluster.killAll();
            commits.add(acknowledged.count() - before);
            long beginNs = System.nanoTime();
            for (int node = 0; node < 3; node++) {
                cluster.start(node);
            }
            cluster.awaitSql(TIMEOUT_MS);
            startMs.add((System.nanoTime() - beginNs) / 1_000_000);
            load.stop();
            try (Connection connection = load.connection()) {
                assertEquals(
                        List.of(),
                        TpcbSchema.findProblems(connection, CommitJournal.read(file)),
                        "after kill " + kill + " of " + KILLS + ", seed " + SEED);
            }
            assertTrue(commits.get(commits.size() - 1) >= COMMITS_IN_EACH_CYCLE);
        }
    }
}
