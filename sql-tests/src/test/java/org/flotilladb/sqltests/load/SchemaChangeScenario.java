package org.flotilladb.sqltests.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;

/**
 * Changes a large table while two processes write it. Each statement runs in a process of its own, which is killed with
 * SIGKILL in one phase of its job. A process of the load then finishes the job. Or the leader of the table is killed in its place,
 * and the statement must succeed. All clients have a heap of 256 MB.
 */
public final class SchemaChangeScenario {

    private static final List<String> CLIENT_OPTIONS = JavaProcess.USUAL_OPTIONS.stream()
            .map(option -> option.startsWith("-Xmx") ? "-Xmx256m" : option)
            .toList();
    private static final long TIMEOUT_MS = 1_200_000;
    private static final int KILLED = 137;
    private static final int CLIENTS = AccountLoad.CLIENTS * AccountLoad.PROCESSES;

    /** The process that the scenario kills. */
    public enum Victim {
        JOB,
        LEADER
    }

    /** @param killsAt accepts the message of the job after which the victim is killed; null for no kill */
    private record Change(String sql, String fate, Predicate<Envelope> killsAt) {}

    private final Path directory;
    private final ClusterProcesses cluster;
    private final String url;
    private final int rows;
    private final int perSecond;
    private final Victim victim;
    private final List<String> problems = new ArrayList<>();

    private SchemaChangeScenario(Path directory, ClusterProcesses cluster, int rows, int perSecond, Victim victim) {
        this.victim = victim;
        this.perSecond = perSecond;
        this.directory = directory;
        this.cluster = cluster;
        this.url = cluster.url("changes");
        this.rows = rows;
    }

    /** Arguments: an empty directory, the numbers of nodes and rows, and the transactions a second of the load. The exit code is 1 after a problem. */
    public static void main(String[] args) throws Exception {
        List<String> problems = run(
                Path.of(args[0]),
                Integer.parseInt(args[1]),
                Integer.parseInt(args[2]),
                Integer.parseInt(args[3]),
                Victim.JOB);
        problems.forEach(System.out::println);
        System.exit(problems.isEmpty() ? 0 : 1);
    }

    /** Prints the durations, and returns the problems. */
    public static List<String> run(Path directory, int nodes, int rows, int perSecond, Victim victim) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.startLinked(directory, nodes)) {
            SchemaChangeScenario scenario = new SchemaChangeScenario(directory, cluster, rows, perSecond, victim);
            try (Connection connection = DriverManager.getConnection(scenario.url);
                    Statement sql = connection.createStatement()) {
                scenario.run(sql);
            }
            return scenario.problems;
        }
    }

    private void run(Statement sql) throws Exception {
        sql.execute("CREATE TABLE clients(id INT PRIMARY KEY, commits INT) AS SELECT x, 0 FROM SYSTEM_RANGE(0, "
                + (CLIENTS - 1) + ")");
        apply(
                sql,
                new Change(
                        "CREATE TABLE accounts(id INT PRIMARY KEY, client INT, code INT, balance INT, writes INT, note VARCHAR)"
                                + " AS SELECT x, MOD(x, " + CLIENTS
                                + "), x + 1, 0, 0, 'account ' || x FROM SYSTEM_RANGE(0, " + (rows - 1) + ")",
                        "without a load",
                        null));
        List<Change> changes = List.of(
                new Change(
                        "ALTER TABLE accounts ADD COLUMN kind INT DEFAULT 1 USING 1",
                        "killed while it copies",
                        checkpoint("COPY", 3)),
                new Change(
                        "ALTER TABLE accounts ALTER COLUMN balance SET DATA TYPE BIGINT USING balance",
                        "killed while it catches up",
                        checkpoint("CATCH_UP", 2)),
                new Change("ALTER TABLE accounts DROP COLUMN note", "without a job", null),
                new Change(
                        "ALTER TABLE accounts ADD COLUMN region INT DEFAULT 1 CHECK (region > 0) FIRST",
                        "killed after its last fence",
                        lastFence()),
                new Change(
                        "CREATE UNIQUE INDEX accounts_code ON accounts(code)",
                        "killed while it writes entries",
                        entries(2)),
                new Change(
                        "ALTER TABLE accounts ADD FOREIGN KEY (client) REFERENCES clients",
                        "killed while it validates",
                        checkpoint("FIND_PARENTS", 2)));
        try (JavaProcess first = startLoad(0);
                JavaProcess second = startLoad(1)) {
            for (Change change : changes) {
                apply(sql, change);
            }
            // Each job has two fences, and one is raised again after the kill. The statement without a job has one.
            // The death of a leader may also end a transaction.
            int fences = (victim == Victim.LEADER ? 3 : 2) * changes.size();
            verify(sql, stop(first, fences) + stop(second, fences));
        }
    }

    /** Accepts the message with which a job writes a checkpoint of a phase for the given time. */
    private static Predicate<Envelope> checkpoint(String phase, int count) {
        AtomicInteger seen = new AtomicInteger();
        return envelope -> envelope.getRegionRequest().getPrewrite().getMutationsList().stream()
                        .anyMatch(mutation -> mutation.getValue()
                                .toString(StandardCharsets.ISO_8859_1)
                                .contains(phase))
                && seen.incrementAndGet() == count;
    }

    /** Accepts the message with which a job writes entries of an index for the given time. It has no checkpoint, but a shared lock. */
    private static Predicate<Envelope> entries(int count) {
        AtomicInteger seen = new AtomicInteger();
        return envelope -> envelope.getRegionRequest().getPrewrite().getMutationsList().stream()
                        .anyMatch(mutation -> mutation.getKind() == MutationKind.SHARED_LOCK)
                && seen.incrementAndGet() == count;
    }

    private static Predicate<Envelope> lastFence() {
        Predicate<Envelope> endsCopy = checkpoint("CATCH_UP", 1);
        AtomicBoolean hasCopied = new AtomicBoolean();
        return envelope -> {
            hasCopied.compareAndSet(false, endsCopy.test(envelope));
            return hasCopied.get() && envelope.getRegionRequest().hasRaiseFence();
        };
    }

    private JavaProcess start(String mainClass, String... arguments) throws IOException {
        return JavaProcess.start(directory, CLIENT_OPTIONS, mainClass, List.of(arguments), line -> {});
    }

    private JavaProcess startLoad(int number) throws IOException, InterruptedException {
        JavaProcess load = start(
                AccountLoad.class.getName(),
                url,
                Integer.toString(rows),
                Integer.toString(number),
                Integer.toString(perSecond));
        load.awaitOutput("running"::equals, 120_000);
        return load;
    }

    private void apply(Statement sql, Change change) throws Exception {
        long beganNs = System.nanoTime();
        try (JavaProcess shell = start("org.flotilladb.server.cli.Main", "shell", url)) {
            CompletableFuture<Void> reached = new CompletableFuture<>();
            if (change.killsAt != null) {
                Predicate<Envelope> killsShell =
                        message -> change.killsAt.test(message) && reached.complete(null) && victim == Victim.JOB;
                cluster.killAt(shell, killsShell, true).arm();
            }
            boolean killsLeader = change.killsAt != null && victim == Victim.LEADER;
            int leader = killsLeader ? cluster.leaderOf(sql.getConnection(), "ACCOUNTS") : -1;
            shell.send(change.sql + ";\n");
            shell.endInput();
            if (killsLeader) {
                reached.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
                cluster.kill(leader);
                cluster.start(leader);
            }
            if (shell.waitFor(TIMEOUT_MS) != (change.killsAt == null || killsLeader ? 0 : KILLED)) {
                problems.add(change.sql + " was not " + change.fate + shell);
            }
        }
        String state =
                "SELECT STATE || COALESCE(' ' || ERROR, '') FROM FLOTILLA.JOBS WHERE KIND = 'SCHEMA CHANGE' ORDER BY JOB_ID DESC";
        while (Set.of("RUNNING", "INTERRUPTED").contains(value(sql, state))
                && System.nanoTime() - beganNs < TIMEOUT_MS * 1_000_000) {
            LockSupport.parkNanos(200_000_000L);
        }
        expect(sql, state, "DONE");
        System.out.printf(
                Locale.ROOT, "%5.1f s  %.70s: %s%n", (System.nanoTime() - beganNs) / 1e9, change.sql, change.fate);
    }

    /** Ends a process of the load, and returns the number of its commits. */
    private long stop(JavaProcess load, int fences) throws IOException {
        load.endInput();
        if (load.waitFor(120_000) != 0) {
            throw new IllegalStateException("the load has failed" + load);
        }
        long[] counts = Stream.of(load.output().get(load.output().size() - 1).split(" "))
                .mapToLong(Long::parseLong)
                .toArray();
        String summary = String.format(
                Locale.ROOT,
                "load: %,d commits, %d retries, at most %d for one transaction, the longest took %,d ms",
                counts[0],
                counts[1],
                counts[2],
                counts[3]);
        System.out.println(summary);
        if (counts[1] > (long) fences * AccountLoad.CLIENTS) {
            problems.add("more than one retry for each client and fence; " + summary);
        }
        return counts[0];
    }

    private void verify(Statement sql, long commits) throws SQLException {
        expect(sql, "SELECT SUM(commits) FROM clients", Long.toString(commits));
        expect(
                sql,
                "SELECT CONCAT_WS(' ', COUNT(*), SUM(kind * region), SUM(balance), SUM(writes)) FROM accounts",
                (rows + CLIENTS) + " " + (rows + CLIENTS) + " 0 " + 2 * commits);
        expect(
                sql,
                "SELECT COALESCE(MIN(MESSAGE), 'nothing') FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'",
                "nothing");
        System.out.println(problems.isEmpty() ? "The sums are right, and FLOTILLA_CHECK() finds nothing." : "");
    }

    private void expect(Statement sql, String query, String expected) throws SQLException {
        String found = value(sql, query);
        if (!found.equals(expected)) {
            problems.add(query + " gives " + found + " instead of " + expected);
        }
    }

    private static String value(Statement sql, String query) throws SQLException {
        try (ResultSet result = sql.executeQuery(query)) {
            return result.next() ? String.valueOf(result.getString(1)) : "";
        }
    }
}
