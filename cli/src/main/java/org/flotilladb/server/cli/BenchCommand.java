package org.flotilladb.server.cli;

import static org.flotilladb.server.cli.common.UsageException.require;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.tools.bench.BenchmarkRunner;
import org.flotilladb.tools.bench.BenchmarkWorkload;
import org.flotilladb.tools.bench.ComparisonRunner;
import org.flotilladb.tools.bench.StartupBenchmark;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code bench} measures a database over JDBC. It works with any URL and any driver. */
@Command(
        name = "bench",
        description = "Measure point reads, point updates, inserts, TPC-B and commits of any JDBC database.",
        footer = {
            "",
            "It drops and creates tables whose names begin with bench_. For example:",
            "  flotilla bench jdbc:flotilla:mem:bench",
            "  flotilla bench 'jdbc:derby:/tmp/derby-bench;create=true' \\",
            "      --driver org.apache.derby.iapi.jdbc.AutoloadedDriver --classpath derby.jar:derbyshared.jar"
        })
final class BenchCommand implements Callable<Integer> {

    @Parameters(
            arity = "0..1",
            paramLabel = "URL",
            description = "The database; with --startup what a name is appended to (default: jdbc:flotilla:mem:).")
    private String url;

    @Option(
            names = {"--clients", "--threads"},
            split = ",",
            defaultValue = "1,16",
            paramLabel = "N",
            description = "Numbers of clients, each a thread with its own connection (default: ${DEFAULT-VALUE}).")
    private List<Integer> clients;

    @Option(
            names = {"--workload", "-w"},
            split = ",",
            defaultValue = "point-read,point-update,insert,tpcb",
            converter = WorkloadName.class,
            paramLabel = "NAME",
            description = "Which workloads (default: ${DEFAULT-VALUE}); the others are five-reads, mostly-reads, range,"
                    + " index-read, count, latest, top, like, distinct, group, join,"
                    + " hot-row, transfer, tpcc, import, commit-one-region and commit-two-regions.")
    private List<BenchmarkWorkload> workloads;

    @Option(
            names = "--rows",
            defaultValue = "100000",
            paramLabel = "N",
            description = "Rows of the main tables (default: ${DEFAULT-VALUE}).")
    private int rows;

    @Option(
            names = "--branches",
            defaultValue = "16",
            paramLabel = "N",
            description =
                    "Branches of TPC-B, each with 10 tellers, and warehouses of tpcc (default: ${DEFAULT-VALUE}).")
    private int branches;

    @Option(
            names = "--regions",
            defaultValue = "1",
            paramLabel = "N",
            description = "Split the main tables of Flotilla into so many Regions (default: ${DEFAULT-VALUE}).")
    private int regions;

    @Option(
            names = "--leader",
            paramLabel = "ADDRESS",
            description = "Make this node of Flotilla the leader of all Regions before each measurement.")
    private String leader;

    @Option(
            names = "--seconds",
            defaultValue = "5",
            paramLabel = "N",
            description = "Duration of each measurement in seconds (default: ${DEFAULT-VALUE}).")
    private double seconds;

    @Option(
            names = "--warmup",
            defaultValue = "2",
            paramLabel = "N",
            description = "Duration of the warm-up in seconds (default: ${DEFAULT-VALUE}).")
    private double warmUpSeconds;

    @Option(
            names = "--seed",
            defaultValue = "1",
            paramLabel = "N",
            description = "Seed of the random keys (default: ${DEFAULT-VALUE}).")
    private long seed;

    @Option(
            names = "--pids",
            split = ",",
            paramLabel = "PID",
            description = "Other processes whose processor time counts, such as the nodes.")
    private List<Long> pids = new ArrayList<>();

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Option(
            names = "--prepare-once",
            description = "Keep each prepared statement, instead of preparing it for each use.")
    private boolean preparesOnce;

    @Option(names = "--startup", description = "Measure the start: fresh JVM to first answer, then further databases.")
    private boolean startUp;

    @Option(
            names = "--runs",
            defaultValue = "5",
            paramLabel = "N",
            description = "With --startup: how many fresh JVMs (default: ${DEFAULT-VALUE}).")
    private int runs;

    @Option(
            names = "--against",
            paramLabel = "URL",
            description = "Compare with a second database in three alternating rounds. --driver applies to this one,"
                    + " and --warmup ends early when the JIT compilers are quiet.")
    private String against;

    @Option(
            names = "--against-rows",
            paramLabel = "N",
            description = "Rows of the second database (default: as --rows). Its tables are not split.")
    private Integer againstRows;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws SQLException, IOException, InterruptedException {
        if (startUp) {
            require(runs >= 1, "--runs wants at least 1");
            String prefix = url == null ? "jdbc:flotilla:mem:" : url;
            StartupBenchmark.measure(prefix, runs, json, connections.user(), connections.classpath(), System.out);
            return 0;
        }
        require(url != null, "bench wants the URL of a database, for example jdbc:flotilla:mem:bench");
        require(rows >= 1 && branches >= 1, "--rows and --branches want at least 1");
        int otherRows = againstRows == null ? rows : againstRows;
        require(
                againstRows == null || (against != null && againstRows >= 1),
                "--against-rows wants --against, and at least 1");
        require(
                regions >= 1 && regions <= Math.min(rows, 1000),
                "--regions wants 1 to 1000, and at most as many as --rows");
        require(
                Math.min(rows, otherRows) >= 4
                        || workloads.stream().noneMatch(w -> w.label().startsWith("commit-")),
                "--rows wants at least 4 for commits of two rows");
        require(seconds > 0 && warmUpSeconds >= 0, "--seconds wants more than 0, --warmup at least 0");
        require(clients.stream().allMatch(n -> n >= 1 && n <= 10_000), "--clients wants numbers from 1 to 10000");
        BenchmarkRunner.Options options = new BenchmarkRunner.Options(
                url,
                workloads,
                clients,
                rows,
                branches,
                regions,
                leader,
                warmUpSeconds,
                seconds,
                seed,
                pids,
                json,
                preparesOnce);
        if (against == null) {
            new BenchmarkRunner(options, () -> connections.open(url)).run(System.out, System.err);
        } else {
            require(!json && !against.equals(url), "--against wants another database, and prints no JSON");
            new ComparisonRunner(options, otherRows)
                    .run(() -> connections.openWithOwnDriver(url), () -> connections.open(against), System.out);
        }
        return 0;
    }

    private static final class WorkloadName implements ITypeConverter<BenchmarkWorkload> {
        @Override
        public BenchmarkWorkload convert(String name) {
            return ConstantNames.parse(BenchmarkWorkload.values(), name, "workload");
        }
    }
}
