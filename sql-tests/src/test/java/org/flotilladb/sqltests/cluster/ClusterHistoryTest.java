package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.SlowDisk;
import org.flotilladb.tools.bench.ConnectionSource;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistorySummary;
import org.flotilladb.tools.history.HistoryVerdict;
import org.flotilladb.tools.history.WorkloadKind;
import org.flotilladb.tools.history.check.HistoryCheckers;
import org.flotilladb.tools.workload.HistoryReport;
import org.flotilladb.tools.workload.HistoryRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks the histories of clients of three node processes under kill -9, pauses, partitions, leader transfers, splits and merges.
 * Where applications embed the nodes, peers also move to a fourth node and back.
 */
@Tag("history")
class ClusterHistoryTest {

    /** The shortest fault: leases last up to 1 s, elections up to 2 s. */
    private static final long FAULT_MS = 3000;

    /** About half as many faults occur in a long history of applications, since operations succeed during faults too. */
    private static final int FAULTS = 200;

    private static final int OPERATIONS = Integer.getInteger("flotilla.operations", 6000);
    /** The time limit of a history. After it the recorded part is checked, and the test fails. */
    private static final long MINUTES = Long.getLong("flotilla.minutes", 60);

    private static final long TIMEOUT_MS = 180_000;
    private static final long SEED = Long.getLong("flotilla.seed", 20261129L);

    /** Stores the history of a failed test. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private final ReadCounters reads = new ReadCounters();

    @ParameterizedTest
    @EnumSource(names = {"READ_COMMITTED", "SNAPSHOT", "SERIALIZABLE"})
    void listsShowNoForbiddenAnomalyUnderFaults(ConsistencyLevel level) throws Exception {
        ClientHistory history = run(WorkloadKind.LIST_APPEND, level, OPERATIONS);
        assertTrue(HistoryReport.spreadShare(history) >= 0.2, "too few transactions touch several Regions");
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"LIST_APPEND", "WRITE_SKEW"})
    void otherWorkloadsShowNoForbiddenAnomalyUnderFaults(WorkloadKind workload) throws Exception {
        run(workload, ConsistencyLevel.SNAPSHOT, Math.min(OPERATIONS, 3000));
    }

    @Test
    void writeSkewOccursUnderSnapshot() throws Exception {
        ClientHistory history = run(WorkloadKind.WRITE_SKEW, ConsistencyLevel.SNAPSHOT, Math.min(OPERATIONS, 3000));
        HistoryVerdict verdict = HistoryCheckers.check(history);
        assertTrue(verdict.count(AnomalyKind.WRITE_SKEW) > 0, "no write skew occurred: the test cannot detect it");
    }

    @ParameterizedTest
    @CsvSource({"LIST_APPEND, SERIALIZABLE", "REGISTER, READ_COMMITTED", "SETS, READ_COMMITTED"})
    void sessionsAtNodesShowNoForbiddenAnomalyUnderFaults(WorkloadKind workload, ConsistencyLevel level)
            throws Exception {
        run(workload, level, OPERATIONS, ";SQL_AT=NODE");
    }

    /**
     * The configuration of the clients.
     *
     * @param mostSteps the largest number of reads and appends in one transaction on lists
     * @param between the number of operations that succeed between two faults
     * @param during the number of operations that succeed during each fault, at least
     */
    private record Load(int clients, int mostSteps, int between, int during) {}

    /**
     * Each application reads the replica in its own process. A fourth application joins them and takes peers. The operations are
     * divided between the two histories: four fifths are single statements on registers, the rest transactions on lists, which
     * cost more.
     */
    @ParameterizedTest
    @EnumSource(names = {"REGISTER", "LIST_APPEND"})
    void applicationsShowNoForbiddenAnomalyUnderFaults(WorkloadKind workload) throws Exception {
        int operations = workload == WorkloadKind.REGISTER ? OPERATIONS - OPERATIONS / 5 : OPERATIONS / 5;
        try (ClusterProcesses cluster = ClusterProcesses.startApplications(folder, 3)) {
            cluster.join();
            AtomicInteger next = new AtomicInteger();
            run(
                    cluster,
                    () -> cluster.connect(next.getAndIncrement() % 3),
                    workload,
                    ConsistencyLevel.READ_COMMITTED,
                    operations,
                    new Load(24, 3, Math.max(100, operations / FAULTS), 100));
            assertTrue(reads.sum("reads_newest_replica") > 0, "no statement was served by a replica lease");
        }
    }

    /** The applications lose their replica leases and get them back, while leaders move and Regions split. */
    @ParameterizedTest
    @EnumSource(names = {"REGISTER", "CAUSAL_READS"})
    void slowApplicationsShowNoForbiddenAnomaly(WorkloadKind workload) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.startApplications(folder, 3, true)) {
            AtomicInteger next = new AtomicInteger();
            run(
                    cluster,
                    () -> cluster.connect(next.getAndIncrement() % 3),
                    workload,
                    ConsistencyLevel.READ_COMMITTED,
                    OPERATIONS,
                    new Load(12, 0, 1000, 100));
            assertTrue(reads.sum("reads_newest_replica") > 0, "no statement was served by a replica lease");
            assertTrue(cluster.logs().contains("Suspending the read leases"), "no application has lost its leases");
        }
    }

    /** Most operations are read-only transactions with one query over four or more Regions. */
    @Test
    void queriesOfApplicationsOverSeveralRegionsShowOneMomentUnderFaults() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.startApplications(folder, 3)) {
            cluster.join();
            AtomicInteger next = new AtomicInteger();
            ClientHistory history = run(
                    cluster,
                    () -> cluster.connect(next.getAndIncrement() % 3),
                    WorkloadKind.CAUSAL_READS,
                    ConsistencyLevel.READ_COMMITTED,
                    OPERATIONS,
                    new Load(12, 0, Math.max(1000, OPERATIONS / FAULTS), 100));
            long queries = history.operations().stream()
                    .filter(each -> each.isOk() && each.steps().stream().anyMatch(HistoryStep::isAnsweredRead))
                    .count();
            long local = reads.sum("reads_newest_several_regions");
            System.out.println(queries + " queries over several Regions, at least " + local + " of them local");
            assertTrue(local >= queries / 10, "too few queries were local");
            assertTrue(reads.sum("reads_newest_replica") >= local / 10, "too few queries used a replica lease");
        }
    }

    /** The counters of reads, summed over all processes. A killed process counts as of the last update. */
    private static final class ReadCounters {
        private final Map<String, Map<String, Long>> byNameAndPid = new TreeMap<>();

        void update(String url) throws SQLException {
            try (Connection connection = DriverManager.getConnection(url);
                    Statement sql = connection.createStatement();
                    ResultSet rows = sql.executeQuery("SELECT * FROM FLOTILLA_STATUS()")) {
                String pid = "";
                while (rows.next()) {
                    String name = rows.getString("NAME");
                    if (name.equals("pid")) {
                        pid = rows.getString("STATUS_VALUE");
                    } else if (name.startsWith("reads_") || name.startsWith("remote_queries_")) {
                        byNameAndPid
                                .computeIfAbsent(name, any -> new TreeMap<>())
                                .put(pid, rows.getLong("STATUS_VALUE"));
                    }
                }
            }
        }

        long sum(String name) {
            return byNameAndPid.get(name).values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
        }

        @Override
        public String toString() {
            return byNameAndPid.keySet().stream()
                    .filter(name -> sum(name) > 0)
                    .map(name -> name + " " + sum(name))
                    .collect(Collectors.joining(", "));
        }
    }

    private ClientHistory run(WorkloadKind workload, ConsistencyLevel level, int operations) throws Exception {
        return run(workload, level, operations, "");
    }

    private ClientHistory run(WorkloadKind workload, ConsistencyLevel level, int operations, String settings)
            throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.startLinked(folder, 3)) {
            String url = cluster.url("history") + settings;
            return run(
                    cluster,
                    () -> DriverManager.getConnection(url),
                    workload,
                    level,
                    operations,
                    new Load(8, 8, 200, 200));
        }
    }

    private ClientHistory run(
            ClusterProcesses cluster,
            ConnectionSource source,
            WorkloadKind workload,
            ConsistencyLevel level,
            int operations,
            Load load)
            throws Exception {
        Path file = folder.resolve("history.jsonl");
        String url = cluster.url("history");
        HistoryRun.Options options = new HistoryRun.Options(workload, level, load.clients, SEED, true, load.mostSteps);
        ClientHistory history;
        Faults faults = new Faults(cluster, url, workload);
        try (HistoryRun run = new HistoryRun(source, options, file)) {
            run.prepare();
            run.start();
            long startNs = System.nanoTime();
            long limitNs = startNs + MINUTES * 60_000_000_000L;
            while ((run.okCount() < operations || !faults.eachHasBeen()) && System.nanoTime() < limitNs) {
                more(run, load.between);
                reads.update(url);
                faults.next(() -> moreThanALease(run, load.during));
            }
            System.out.println(
                    run.okCount() + " operations in " + (System.nanoTime() - startNs) / 1_000_000_000L + " s");
            history = run.finish();
            reads.update(url);
        } catch (Exception | AssertionError e) {
            System.out.println("seed " + SEED + ", faults " + faults.counts + cluster.logs());
            throw e;
        }
        System.out.println("seed " + SEED + ", faults " + faults.counts + ", " + reads);
        HistoryVerdict verdict = HistoryCheckers.check(history);
        new HistoryReport(history, verdict).print(System.out);
        assertEquals(List.of(), verdict.forbidden(level), "the history is in " + file);
        assertEquals(List.of(), verdict.undecided());
        int ok = HistorySummary.of(history).ok();
        assertTrue(ok >= operations, "only " + ok + " of " + operations + " went well in " + MINUTES + " minutes");
        assertTrue(faults.eachHasBeen(), "not every kind of fault has occurred: " + faults.counts);
        assertTrue(HistorySummary.of(history).unknownShare() <= 0.05, "too many are unknown");
        return history;
    }

    private static void more(HistoryRun run, int operations) throws SQLException, InterruptedException {
        int wanted = run.okCount() + operations;
        run.awaitOk(wanted, TIMEOUT_MS);
        assertTrue(run.okCount() >= wanted, "only " + run.okCount() + " of " + wanted + " operations succeeded");
    }

    private static void moreThanALease(HistoryRun run, int operations) throws SQLException, InterruptedException {
        long startNs = System.nanoTime();
        do {
            more(run, operations);
        } while (System.nanoTime() - startNs < FAULT_MS * 1_000_000);
    }

    /** The events during the history. Each kind occurs in turn, at places that the seed determines. */
    private static final class Faults {

        private interface FaultAction {
            void run() throws Exception;
        }

        private enum Kind {
            KILL,
            PAUSE,
            PARTITION,
            LEADERS,
            SPLIT,
            MERGE,
            /** Moves peers to other nodes. The cluster needs more nodes than replicas for this. */
            MEMBERS,
            /** Of a node that does not lead the first Region, like the next one. */
            SLOW_DISK,
            REPEATED_PAUSES
        }

        private static final int REPLICAS = 3;
        private static final int MOST_ROUNDS = 5;

        private final ClusterProcesses cluster;
        private final String url;
        private final WorkloadKind workload;
        private final SplittableRandom random = new SplittableRandom(SEED);
        private final Map<Kind, Integer> counts = new TreeMap<>();
        private final int nodes;
        private final List<Kind> kinds;
        private int turn;

        Faults(ClusterProcesses cluster, String url, WorkloadKind workload) {
            this.cluster = cluster;
            this.url = url;
            this.workload = workload;
            this.nodes = cluster.pids().size();
            this.kinds = cluster.hasSlowDisks()
                    ? List.of(Kind.SLOW_DISK, Kind.LEADERS, Kind.SPLIT, Kind.REPEATED_PAUSES)
                    : List.copyOf(EnumSet.range(Kind.KILL, nodes > REPLICAS ? Kind.MEMBERS : Kind.MERGE));
        }

        boolean eachHasBeen() {
            return counts.size() == kinds.size();
        }

        void next(FaultAction duringFault) throws Exception {
            Kind kind = kinds.get(turn++ % kinds.size());
            int node = random.nextInt(nodes);
            boolean active = true;
            switch (kind) {
                case KILL -> {
                    cluster.kill(node);
                    duringFault.run();
                    cluster.start(node);
                }
                case PAUSE -> {
                    cluster.pause(node);
                    try {
                        duringFault.run();
                    } finally {
                        cluster.resume(node);
                    }
                }
                case SLOW_DISK -> {
                    SlowDisk disk = cluster.disk(follower(node));
                    disk.setSlow(true);
                    duringFault.run();
                    disk.setSlow(false);
                }
                case REPEATED_PAUSES -> {
                    try (var _ = cluster.pauseRepeatedly(follower(node))) {
                        duringFault.run();
                    }
                }
                case PARTITION -> {
                    cluster.cutOff(node);
                    try {
                        duringFault.run();
                    } finally {
                        cluster.heal();
                    }
                }
                case LEADERS -> {
                    Map<String, String> before = regions("LEADER");
                    active = takesEffect(this::transferLeaders, duringFault, () -> differ(before, regions("LEADER")));
                }
                case SPLIT -> active = split();
                case MERGE -> {
                    List<String> regions = List.copyOf(regions("LEADER").keySet());
                    active = regions.size() > 1;
                    if (active) {
                        int source = random.nextInt(regions.size() - 1);
                        active = takesEffect(
                                () -> merge(regions.get(source), regions.get(source + 1)),
                                duringFault,
                                () -> !regions("LEADER").containsKey(regions.get(source)));
                    }
                }
                case MEMBERS -> {
                    Map<String, String> before = regions("CONF_VERSION");
                    active = takesEffect(
                            () -> movePeers(node), duringFault, () -> differ(before, regions("CONF_VERSION")));
                }
            }
            if (active) {
                counts.merge(kind, 1, Integer::sum);
            }
        }

        private int follower(int preferred) throws SQLException {
            boolean leads = cluster.address(preferred)
                    .equals(regions("LEADER").values().iterator().next());
            return leads ? (preferred + 1) % nodes : preferred;
        }

        /**
         * Repeats a request until the cluster reports its effect, because a Region rejects it during a membership
         * change.
         */
        private static boolean takesEffect(FaultAction request, FaultAction duringFault, Callable<Boolean> effect)
                throws Exception {
            for (int round = 0; round < MOST_ROUNDS; round++) {
                request.run();
                duringFault.run();
                if (effect.call()) {
                    return true;
                }
            }
            return false;
        }

        private static boolean differ(Map<String, String> before, Map<String, String> after) {
            return after.entrySet().stream()
                    .anyMatch(each -> !each.getValue().equals(before.getOrDefault(each.getKey(), "")));
        }

        /** Returns a column of FLOTILLA.REGIONS for each Region of the tables, in the order of their keys. */
        private Map<String, String> regions(String column) throws SQLException {
            Map<String, String> values = new LinkedHashMap<>();
            try (Connection connection = DriverManager.getConnection(url);
                    Statement sql = connection.createStatement();
                    ResultSet rows = sql.executeQuery("SELECT REGION_ID, " + column + " FROM FLOTILLA.REGIONS"
                            + " WHERE TABLE_NAME LIKE '%HISTORY%' ORDER BY START_KEY")) {
                while (rows.next()) {
                    values.put(rows.getString(1), String.valueOf(rows.getString(2)));
                }
            }
            return values;
        }

        /**
         * Transfers the leader of each Region of the tables. This may fail if the Region already changes or a node is
         * down.
         */
        private void transferLeaders() throws SQLException {
            Set<String> regions = regions("LEADER").keySet();
            try (Connection connection = DriverManager.getConnection(url);
                    Statement sql = connection.createStatement()) {
                for (String region : regions) {
                    attempt(
                            sql,
                            "CALL FLOTILLA_TRANSFER_LEADER(" + region + ", '" + cluster.address(random.nextInt(nodes))
                                    + "')");
                }
            }
        }

        /** Moves the peers of one node to nodes that have no voter of the same Region. */
        private void movePeers(int node) throws SQLException {
            List<String> calls = new ArrayList<>();
            try (Connection connection = DriverManager.getConnection(url);
                    Statement sql = connection.createStatement()) {
                try (ResultSet rows = sql.executeQuery("SELECT R.REGION_ID, T.ADDRESS FROM FLOTILLA.REGIONS R"
                        + " JOIN FLOTILLA.STORES F ON LOCATE(F.STORE_ID, R.PEERS) > 0"
                        + " JOIN FLOTILLA.STORES T ON LOCATE(T.STORE_ID, R.PEERS) = 0"
                        + " OR REGEXP_LIKE(R.PEERS, T.STORE_ID || ' ?.learner')"
                        + " WHERE R.TABLE_NAME LIKE '%HISTORY%' AND F.ADDRESS = '" + cluster.address(node) + "'")) {
                    while (rows.next()) {
                        calls.add("CALL FLOTILLA_MOVE_PEER(" + rows.getString(1) + ", '" + cluster.address(node)
                                + "', '" + rows.getString(2) + "')");
                    }
                }
                calls.forEach(call -> attempt(sql, call));
            }
        }

        private boolean split() throws SQLException {
            String table = switch (workload) {
                case LIST_APPEND -> "HISTORY_LISTS";
                case SETS -> "HISTORY_SETS";
                case UNIQUE_KEYS -> "HISTORY_UNIQUE";
                case FOREIGN_KEYS -> "HISTORY_CHILDREN";
                default -> "HISTORY_VALUES";
            };
            try (Connection connection = DriverManager.getConnection(url);
                    Statement sql = connection.createStatement()) {
                // Splits between used rows. The numbers count up in each of the four parts.
                int row = random.nextInt(4) * 1_000_000 + random.nextInt(1, 200);
                return attempt(sql, "CALL FLOTILLA_SPLIT('" + table + "', " + row + ")");
            }
        }

        private void merge(String source, String target) throws SQLException {
            try (Connection connection = DriverManager.getConnection(url);
                    Statement sql = connection.createStatement()) {
                attempt(sql, "CALL FLOTILLA_MERGE(" + source + ", " + target + ")");
            }
        }

        private static boolean attempt(Statement sql, String call) {
            try {
                sql.execute(call);
                return true;
            } catch (SQLException e) {
                return false;
            }
        }
    }
}
