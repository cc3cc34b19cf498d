package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.flotilladb.sqltests.load.CommitLedger;
import org.flotilladb.sqltests.load.TpcbProcess;
import org.flotilladb.sqltests.load.TpcbSchema;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Repeatedly kills a process with a {@code file:} database during its load. */
class FileKillTest {

    private static final long SEED = Long.getLong("flotilla.seed", 20261124L);

    @Test
    @Tag("slow")
    void acknowledgedTransactionsSurviveThreeKills(@TempDir Path folder) throws Exception {
        killAgainAndAgain(folder, 3);
    }

    @Test
    @Tag("slow")
    void acknowledgedTransactionsSurviveTwentyKills(@TempDir Path folder) throws Exception {
        killAgainAndAgain(folder, 20);
    }

    private static void killAgainAndAgain(Path folder, int kills) throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("bank");
        SplittableRandom random = new SplittableRandom(SEED);
        CommitLedger acknowledged = new CommitLedger();
        for (int kill = 1; kill <= kills; kill++) {
            int more = random.nextInt(50, 400);
            runAndKill(folder, url, kill, more, acknowledged);
            assertEquals(
                    List.of(), problems(url, acknowledged), "after kill " + kill + " of " + kills + ", seed " + SEED);
        }
        System.out.printf(
                "file:, seed %d: %d kills, %d transactions acknowledged, none missing, %d in flight at a kill%n",
                SEED, kills, acknowledged.count(), acknowledged.unknownCount());
        assertTrue(acknowledged.count() >= 50L * kills);
    }

    /** Started transactions without an acknowledgement have an unknown outcome. */
    private static void runAndKill(Path folder, String url, int round, int more, CommitLedger acknowledged)
            throws Exception {
        Set<Long> tried = ConcurrentHashMap.newKeySet();
        CountDownLatch enough = new CountDownLatch(more);
        List<String> arguments = List.of(
                url,
                Long.toString(round * 1_000_000_000L),
                Long.toString(SEED + round),
                round == 1 ? "create" : "go on");
        try (JavaProcess process =
                JavaProcess.start(folder, JavaProcess.USUAL_OPTIONS, TpcbProcess.class.getName(), arguments, line -> {
                    String[] words = line.split(" ");
                    if (words[0].equals("try")) {
                        tried.add(Long.parseLong(words[1]));
                    } else if (words[0].equals("ack")) {
                        acknowledged.add(Long.parseLong(words[1]), Integer.parseInt(words[2]));
                        tried.remove(Long.parseLong(words[1]));
                        enough.countDown();
                    }
                })) {
            boolean reached = enough.await(120, TimeUnit.SECONDS);
            assertTrue(reached, "the load stopped before the kill" + process);
            process.kill();
        }
        tried.forEach(acknowledged::addUnknown);
    }

    private static List<String> problems(String url, CommitLedger acknowledged) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            return TpcbSchema.findProblems(connection, acknowledged);
        }
    }
}
