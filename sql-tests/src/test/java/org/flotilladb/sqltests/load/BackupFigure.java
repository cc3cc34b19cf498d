package org.flotilladb.sqltests.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.flotilladb.tools.bench.CompilerActivity;

/**
 * Takes backups of three node processes under the bank load, and restores them into one node and into three. All nodes and commands have a
 * heap of 256 MB. Used by one thread.
 */
public final class BackupFigure {
    private static final List<String> NODE_OPTIONS = Stream.concat(
                    JavaProcess.USUAL_OPTIONS.stream().filter(option -> !option.startsWith("-Xmx")),
                    Stream.of("-Xmx256m"))
            .toList();

    /** As in the script {@code flotilla}. */
    private static final List<String> COMMAND_OPTIONS =
            List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    /** As in the script {@code flotilla}. */
    private static final List<String> BACKUP_LAUNCHER = List.of("nice", "-n", "10");

    private static final long TIMEOUT_MS = 600_000;
    private static final int BATCH_ROWS = 10_000;
    private static final int COMMITS_BEFORE_BACKUP = 100;
    private static final int ROUNDS = 3;
    private static final int MAX_WARM_UP_SECONDS = 300;
    private static final int BASELINE_SECONDS = 10;
    private static final double WANTED_PERCENT = 80;

    private final Path directory;
    private final int rows;
    private final long seed;
    private final CommitLedger acknowledged = new CommitLedger();

    /** The transactions that were acknowledged before the last backup began. */
    private Map<Long, Integer> required = Map.of();

    /** @param rows of a table that gives the database its size */
    public BackupFigure(Path directory, int rows, long seed) {
        this.directory = directory;
        this.rows = rows;
        this.seed = seed;
    }

    /** The argument is the number of rows next to the tables of the bank. The exit code is 1 if an aim is missed. */
    public static void main(String[] args) throws Exception {
        int rows = args.length > 0 ? Integer.parseInt(args[0]) : 300_000;
        Path directory = Files.createTempDirectory("flotilla-backup");
        BackupFigure figure = new BackupFigure(directory, rows, 1);
        List<String> problems = new ArrayList<>();
        try {
            System.out.printf(
                    "%,d rows of 100 bytes and the bank load, three nodes, -Xmx256m, %d cores%n",
                    rows, Runtime.getRuntime().availableProcessors());
            figure.underLoad((url, load) -> problems.addAll(figure.measure(url)));
            problems.addAll(figure.restoreInto(1));
            problems.addAll(figure.restoreInto(3));
        } finally {
            try (Stream<Path> paths = Files.walk(directory)) {
                paths.sorted(Comparator.reverseOrder())
                        .forEach(path -> path.toFile().delete());
            }
        }
        problems.forEach(problem -> System.out.println("MISSED: " + problem));
        System.exit(problems.isEmpty() ? 0 : 1);
    }

    /** Takes a full backup and an incremental one, without measurements. */
    public void backUpTwice() throws Exception {
        underLoad((url, load) -> {
            for (int i = 0; i < 2; i++) {
                load.awaitAcknowledged(acknowledged.count() + COMMITS_BEFORE_BACKUP, TIMEOUT_MS);
                backUp(url);
            }
        });
    }

    private interface LoadedWork {
        void run(String url, TpcbLoad load) throws Exception;
    }

    private void underLoad(LoadedWork work) throws Exception {
        try (ClusterProcesses cluster =
                        ClusterProcesses.start(directory.resolve("source"), 3, List.of(), NODE_OPTIONS);
                TpcbLoad load = new TpcbLoad(cluster.url("bank"), acknowledged, 1, seed)) {
            try (Connection connection = load.connection()) {
                TpcbSchema.create(connection);
                TpcbSchema.split(connection);
                fill(connection);
            }
            load.start();
            work.run(cluster.url("bank"), load);
            load.stop();
        }
    }

    private void fill(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE archive (id BIGINT PRIMARY KEY, note VARCHAR)");
            for (int first = 1; first <= rows; first += BATCH_ROWS) {
                statement.execute("INSERT INTO archive SELECT x, RPAD(CAST(RAND() AS VARCHAR), 90, CAST(x AS VARCHAR))"
                        + " FROM SYSTEM_RANGE(" + first + ", " + Math.min(rows, first + BATCH_ROWS - 1) + ")");
            }
        }
    }

    /** Takes several full backups. The baseline of each is the mean of the rates before and after it. */
    private List<String> measure(String url) throws Exception {
        warmUp(url);
        double[] percents = new double[ROUNDS];
        double before = rate(() -> pause(BASELINE_SECONDS));
        for (int round = 0; round < ROUNDS; round++) {
            double during = rate(() -> backUp(url, "--full"));
            double after = rate(() -> pause(BASELINE_SECONDS));
            percents[round] = 100 * during / ((before + after) / 2);
            System.out.printf(
                    "transactions a second: %.0f before, %.0f during, %.0f after the backup: %.0f %%%n",
                    before, during, after, percents[round]);
            before = after;
        }
        Arrays.sort(percents);
        double median = percents[ROUNDS / 2];
        System.out.printf("median: %.0f %% (aim: %.0f %%)%n", median, WANTED_PERCENT);
        return median >= WANTED_PERCENT ? List.of() : List.of("the load has lost too much of its throughput");
    }

    /** The load becomes several times faster while the JIT compilers work, so a baseline is only valid after that. */
    private static void warmUp(String url) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            int seconds = 0;
            CompilerActivity compilers;
            do {
                compilers = new CompilerActivity(connection);
                pause(BASELINE_SECONDS);
                seconds += BASELINE_SECONDS;
            } while (!compilers.wasQuiet(BASELINE_SECONDS) && seconds < MAX_WARM_UP_SECONDS);
            System.out.println("warm-up: " + seconds + " s");
        }
    }

    private interface TimedWork {
        void run() throws IOException;
    }

    private double rate(TimedWork work) throws IOException {
        int countBefore = acknowledged.count();
        long startNs = System.nanoTime();
        work.run();
        return (acknowledged.count() - countBefore) * 1e9 / (System.nanoTime() - startNs);
    }

    private static void pause(int seconds) {
        long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        for (long nowNs = System.nanoTime(); nowNs < endNs; nowNs = System.nanoTime()) {
            LockSupport.parkNanos(endNs - nowNs);
        }
    }

    private void backUp(String url, String... options) throws IOException {
        required = Map.copyOf(acknowledged.amounts());
        command(
                BACKUP_LAUNCHER,
                Stream.concat(Stream.of("backup", url, "backups"), Stream.of(options))
                        .toArray(String[]::new));
    }

    /** Restores the newest backup into a new cluster, and returns the violated invariants. */
    public List<String> restoreInto(int nodes) throws IOException, SQLException {
        try (ClusterProcesses cluster =
                ClusterProcesses.start(directory.resolve("target" + nodes), nodes, List.of(), NODE_OPTIONS)) {
            command(List.of(), "restore", "backups", cluster.url("bank"));
            try (Connection connection = DriverManager.getConnection(cluster.url("bank"));
                    Statement statement = connection.createStatement()) {
                List<String> problems = TpcbSchema.findProblems(connection, ledgerOfBackup());
                try (ResultSet findings = statement.executeQuery(
                        "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY' UNION ALL"
                                + " SELECT 'the archive has ' || COUNT(*) || ' rows' FROM archive HAVING COUNT(*) <> "
                                + rows)) {
                    while (findings.next()) {
                        problems.add(findings.getString(1));
                    }
                }
                System.out.println(nodes
                        + (nodes == 1 ? " node: " : " nodes: ")
                        + (problems.isEmpty() ? "the totals are right, FLOTILLA_CHECK() finds nothing" : problems));
                return problems;
            }
        }
    }

    /** A backup must contain the transactions before its start, and may contain later ones. */
    private CommitLedger ledgerOfBackup() {
        CommitLedger ledger = new CommitLedger();
        required.forEach(ledger::add);
        long lastId = acknowledged.count() + acknowledged.unknownCount() + (long) TpcbLoad.CLIENTS;
        for (long id = 1; id <= lastId; id++) {
            if (!required.containsKey(id)) {
                ledger.addUnknown(id);
            }
        }
        return ledger;
    }

    private void command(List<String> launcher, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(JavaProcess.command(COMMAND_OPTIONS, "org.flotilladb.server.cli.Main", List.of(arguments)));
        long startNs = System.nanoTime();
        try (JavaProcess process = JavaProcess.start(directory, command, line -> {})) {
            if (process.waitFor(TIMEOUT_MS) != 0) {
                throw new IllegalStateException(arguments[0] + " has failed: " + process);
            }
            System.out.printf(
                    Locale.ROOT,
                    "%.1f s: %s%n",
                    (System.nanoTime() - startNs) / 1e9,
                    String.join(" ", process.output()));
        }
    }
}
