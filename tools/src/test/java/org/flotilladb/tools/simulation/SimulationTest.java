package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.flotilladb.region.storage.rocksdb.RocksKvStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rocksdb.Env;
import org.rocksdb.RocksMemEnv;

/** Runs the real Stores, Placement Driver and clients in simulated clusters. */
class SimulationTest {
    /** The minimum number of runs in a build with enough events to count. */
    private static final int COUNTED_SEEDS = 3;

    private static final int MAX_SEEDS_IN_BUILD = 18;
    private static final List<String> OUTCOMES_IN_BUILD =
            List.of("Region split automatically", "async commit of a row lock", "async commit of a shared lock");

    /** The rarest events, such as a snapshot that skips a merge, occur once in dozens of seeds. */
    private static final int SEEDS_FOR_ALL = 500;
    /** Such runs take more than half a minute. */
    private static final int ON_ROCKS_EACH = 200;

    private static final int MAX_FAILURES = 10;

    /**
     * Events that a long search must have caused. Lost messages, lost bytes and late timers alone are not sufficient.
     */
    private static final List<String> OUTCOMES = List.of(
            "Region split automatically",
            "Store joined",
            "all nodes crashed",
            "async commit of a row lock",
            "async commit of a shared lock",
            "check: replicas equal",
            "check: unfinished",
            "client cut off",
            "client died",
            "commit refused after a lost lock",
            "connection reset",
            "counted under a lock",
            "crash during a data write",
            "crash during a log write",
            "crash during a snapshot ingestion",
            "cut off",
            "cut off from a merge",
            "cut off one way",
            "data batches lost",
            "disk full",
            "duel",
            "hibernated leader crashed",
            "job done after SKIP LOCKED",
            "leader cut off",
            "leader transferred",
            "log batches lost",
            "log write failed",
            "damaged row found",
            "membership changed",
            "merge requested from the Placement Driver",
            "merge committed",
            "merge skipped by a snapshot",
            "merge prepared",
            "merge refused",
            "merge rolled back",
            "message cut",
            "message late",
            "message lost",
            "message repeated",
            "message to a suspended machine lost",
            "newest versions read at a leader",
            "newest versions read under a replica lease",
            "newest versions read in several Regions",
            "node crashed",
            "old membership change repeated",
            "pause",
            "hibernated peer woken",
            "peer hibernated",
            "placement cut off",
            "placement leader transferred",
            "placement members changed",
            "repeated pauses",
            "replica leases suspended",
            "replica quarantined",
            "rows damaged",
            "slow disk",
            "snapshot rows damaged",
            "snapshot ingested",
            "suspension",
            "wall clock jumped");

    @Test
    @Tag("simulation")
    void seedsWithFaultsKeepInvariants() {
        Totals totals = new Totals();
        long first = Long.getLong("flotilla.seed", 1);
        for (long seed = first; !totals.sufficeForBuild(); seed++) {
            assertTrue(
                    totals.run < MAX_SEEDS_IN_BUILD,
                    "the seeds lack a commit protocol, an outcome or events: " + totals);
            totals.add(SimulationRunner.run(SimulationSettings.of(seed)));
        }
        System.out.println("Simulated from seed " + first + ": " + totals);
    }

    /** The workloads have few keys, so a switch gives their commits the protocol of loads, and makes runs of their new keys. */
    @Test
    @Tag("simulation")
    void bulkCommitsKeepInvariants() {
        Totals totals = new Totals();
        // In seed 204 a scan for locks has counted for the safe point after its own.
        long first = Long.getLong("flotilla.seed", 204);
        for (long seed = first; seed < first + Long.getLong("flotilla.seeds", 1); seed++) {
            totals.add(SimulationRunner.run(SimulationSettings.of(seed).withBug("each-commit-is-bulk")));
        }
        assertTrue(totals.twoPhaseCommits > 0, totals::toString);
    }

    /** A switch lets a commit of three keys take the paths of a large one, with runs in both phases. */
    @Test
    @Tag("simulation")
    void commitsInPartsKeepInvariants() {
        Totals totals = new Totals();
        long first = Long.getLong("flotilla.seed", 1);
        for (long seed = first; seed < first + Long.getLong("flotilla.seeds", 1); seed++) {
            totals.add(SimulationRunner.run(SimulationSettings.of(seed).withBug("each-commit-has-parts")));
        }
        assertTrue(totals.twoPhaseCommits > 0, totals::toString);
    }

    /** The workloads write little, so a switch makes the leaders forget their recent versions. */
    @Test
    @Tag("simulation")
    void changesKeepACopyEqual() {
        Totals totals = new Totals();
        long first = Long.getLong("flotilla.seed", 301);
        for (long seed = first; seed < first + Long.getLong("flotilla.seeds", 2); seed++) {
            SimulationSettings settings = SimulationSettings.of(seed).withBug("changes-followed");
            totals.add(SimulationRunner.run(seed % 2 == 0 ? settings : settings.withBug("few-recent-versions")));
        }
        assertTrue(totals.faults.containsKey("changes followed"), totals::toString);
    }

    /** Runs {@code flotilla.seeds} seeds from {@code flotilla.seed} on, a few of them on RocksDB. */
    @Test
    @Tag("slow")
    void manySeedsKeepInvariantsAndCoverAllFaults() throws Exception {
        long first = Long.getLong("flotilla.seed", 101);
        long seeds = Long.getLong("flotilla.seeds", 10);
        Totals totals = new Totals();
        simulate(first, seeds, totals);
        if (seeds >= SEEDS_FOR_ALL && !totals.missing().isEmpty()) {
            simulate(first + seeds, seeds / 2, totals);
        }
        System.out.println("Simulated from seed " + first + ": " + totals);
        assertTrue(totals.counted >= totals.run / 3, "too few of the seeds count: " + totals);
        if (seeds < SEEDS_FOR_ALL) {
            System.out.println("Faults that did not occur in so few runs: " + totals.missing());
        } else {
            assertEquals(List.of(), totals.missing(), "what no seed has met");
        }
    }

    /** Uses all processors. A failure does not end the search, so that one long run shows all faults. */
    private static void simulate(long first, long seeds, Totals totals) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        try {
            List<Future<SimulationReport>> runs = LongStream.range(first, first + seeds)
                    .mapToObj(SimulationSettings::of)
                    .map(settings -> pool.submit(() ->
                            settings.seed() % ON_ROCKS_EACH == 0 ? onRocks(settings) : SimulationRunner.run(settings)))
                    .toList();
            List<Throwable> failures = new ArrayList<>();
            for (int i = 0; i < runs.size() && failures.size() < MAX_FAILURES; i++) {
                try {
                    totals.add(runs.get(i).get());
                } catch (ExecutionException e) {
                    System.out.println(e.getCause().getMessage());
                    failures.add(e.getCause());
                }
            }
            if (!failures.isEmpty()) {
                fail(failures.size() + " failed, the first: " + failures.get(0).getMessage(), failures.get(0));
            }
        } finally {
            pool.shutdownNow();
        }
    }

    /** The totals of many runs. */
    private static final class Totals {
        private final TreeMap<String, Long> faults = new TreeMap<>();
        private long run;
        private long counted;
        private long commits;
        private long asyncCommits;
        private long twoPhaseCommits;
        private long elections;

        void add(SimulationReport report) {
            run++;
            counted += report.counts() ? 1 : 0;
            commits += report.commits();
            asyncCommits += report.protocols().async();
            twoPhaseCommits += report.protocols().twoPhase();
            elections += report.elections();
            report.faults().forEach((kind, count) -> faults.merge(kind, count, Long::sum));
        }

        boolean sufficeForBuild() {
            return counted >= COUNTED_SEEDS
                    && asyncCommits > 0
                    && twoPhaseCommits > 0
                    && Collections.disjoint(missing(), OUTCOMES_IN_BUILD);
        }

        List<String> missing() {
            return OUTCOMES.stream()
                    .filter(outcome -> faults.getOrDefault(outcome, 0L) == 0)
                    .toList();
        }

        @Override
        public String toString() {
            return run + " seeds, " + counted + " of them count: " + commits + " commits, " + elections
                    + " elections, faults " + faults;
        }
    }

    @Test
    @Tag("slow")
    void givenSeedKeepsInvariants() {
        System.out.println(SimulationRunner.run(SimulationSettings.of(Long.getLong("flotilla.seed", 1))));
    }

    @Test
    @Tag("simulation")
    void seedHasSameRunOnRocksDbAndMemoryStore() {
        SimulationSettings settings = SimulationSettings.of(10).withWorkMs(3000);
        assertEquals(
                SimulationRunner.run(settings).toString(), onRocks(settings).toString());
    }

    /** The same run with RocksDB as the basis of the simulated data disks. */
    private static SimulationReport onRocks(SimulationSettings settings) {
        List<RocksKvStore> opened = new ArrayList<>();
        try (Env memory = new RocksMemEnv(Env.getDefault())) {
            try {
                return SimulationRunner.run(settings.withMemory(() -> {
                    RocksKvStore store = new RocksKvStore(Path.of("/simulated-" + opened.size()), 1 << 20, memory);
                    opened.add(store);
                    return store;
                }));
            } finally {
                opened.forEach(RocksKvStore::close);
            }
        }
    }

    @Test
    @Tag("process")
    void seedHasSameRunInOtherProcess() throws IOException, InterruptedException {
        long seed = Long.getLong("flotilla.seed", 2);
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        OneRun.class.getName(),
                        String.valueOf(seed))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String here = SimulationRunner.run(SimulationSettings.of(seed)).toString();
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(other.getInputStream(), StandardCharsets.UTF_8))) {
            assertEquals(here, lines.readLine());
        }
        assertEquals(0, other.waitFor());
    }

    /** Prints the report of a seed. */
    static final class OneRun {
        public static void main(String[] arguments) {
            System.out.println(SimulationRunner.run(SimulationSettings.of(Long.parseLong(arguments[0]))));
        }
    }
}
