package org.flotilladb.server.cli;

import static org.flotilladb.server.cli.common.UsageException.require;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NodeAddresses;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryFormatException;
import org.flotilladb.tools.history.WorkloadKind;
import org.flotilladb.tools.history.check.HistoryCheckers;
import org.flotilladb.tools.history.file.HistoryReader;
import org.flotilladb.tools.history.file.HistoryWriter;
import org.flotilladb.tools.workload.HistoryReport;
import org.flotilladb.tools.workload.HistoryRun;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command {@code history} runs a workload on any database, records what its clients see, and checks the history
 * against the isolation level.
 */
@Command(
        name = "history",
        description =
                "Run transactions on a database, record what clients see, and check that its isolation level allows it.",
        footer = {
            "",
            "Workloads:",
            "  list-append      transactions on lists; the dependencies must have no cycle",
            "  register         single statements on registers, which must be linearizable",
            "  bank             transfers; each snapshot must have the same total",
            "  long-fork        all readers must see independent writes in one order",
            "  write-skew       snapshot isolation permits write skew, and some must occur",
            "  sets             acknowledged inserts must be visible",
            "  monotonic-reads  counters that only grow, for every reader",
            "  causal-reads     no query may show a counter above the one that it follows",
            "  unique-keys       one of several inserts of a value may succeed",
            "  foreign-keys     no child without its parent",
            "",
            "It drops and creates tables whose names begin with history_. It ends with exit code 1 when something",
            "forbidden was found; the operations that show it are printed, and the history is kept. For example:",
            "  flotilla history 127.0.0.1:7411 --isolation snapshot --operations 100000 --out h.jsonl",
            "  flotilla history --check h.jsonl"
        })
final class HistoryCommand implements Callable<Integer> {

    @Parameters(arity = "0..1", paramLabel = "URL", description = "Any JDBC URL, or HOST:PORT,HOST:PORT of a cluster.")
    private String url;

    @Option(names = "--check", paramLabel = "FILE", description = "Check a recorded history instead of running one.")
    private Path check;

    @Option(
            names = {"--workload", "-w"},
            split = ",",
            defaultValue = "list-append",
            converter = WorkloadName.class,
            paramLabel = "NAME",
            description = "Workloads, run one after the other (default: ${DEFAULT-VALUE}).")
    private List<WorkloadKind> workloads;

    @Option(
            names = "--isolation",
            converter = LevelName.class,
            paramLabel = "LEVEL",
            description =
                    "read-committed, repeatable-read, snapshot or serializable (default: snapshot; with --check the"
                            + " recorded one).")
    private ConsistencyLevel level;

    @Option(
            names = "--clients",
            defaultValue = "8",
            paramLabel = "N",
            description = "Number of clients, each with its own connection (default: ${DEFAULT-VALUE}).")
    private int clients;

    @Option(
            names = "--operations",
            defaultValue = "10000",
            paramLabel = "N",
            description = "End after this number of successful operations (default: ${DEFAULT-VALUE}).")
    private int operations;

    @Option(names = "--seconds", paramLabel = "N", description = "End after this time at the latest.")
    private Long seconds;

    @Option(
            names = "--seed",
            defaultValue = "1",
            paramLabel = "N",
            description = "Seed of the random choices (default: ${DEFAULT-VALUE}).")
    private long seed;

    @Option(
            names = "--out",
            paramLabel = "FILE",
            description = "Write the history to this file during the run, as JSON lines.")
    private Path out;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws SQLException, IOException, InterruptedException {
        if (check != null) {
            require(url == null, "--check wants no URL: it looks at the file only");
            return checkFile();
        }
        require(url != null, "history wants the URL of a database, or --check FILE");
        require(clients >= 1 && clients <= 1000, "--clients wants a number from 1 to 1000");
        require(operations >= 1 && operations <= 1_000_000, "--operations wants a number from 1 to 1000000");
        require(seconds == null || seconds >= 1, "--seconds wants at least 1");
        require(out == null || workloads.size() == 1, "--out wants a single workload");
        boolean good = true;
        for (WorkloadKind workload : workloads) {
            good &= run(workload);
        }
        return verdict(good);
    }

    private boolean run(WorkloadKind workload) throws SQLException, IOException, InterruptedException {
        String target = NodeAddresses.url("history", url);
        ConsistencyLevel wanted = level == null ? ConsistencyLevel.SNAPSHOT : level;
        HistoryRun.Options options =
                new HistoryRun.Options(workload, wanted, clients, seed, target.startsWith("jdbc:flotilla:"));
        ClientHistory history;
        // A database in memory exists while a connection is open.
        try (var keptOpen = connections.open(target);
                HistoryRun run = new HistoryRun(() -> connections.open(target), options, out)) {
            run.prepare();
            run.start();
            run.awaitOk(operations, seconds == null ? Long.MAX_VALUE / 1_000_000_000 : seconds * 1000);
            history = run.finish();
        }
        boolean good = report(history);
        if (!good && out == null) {
            Path kept = Path.of("history-" + workload.label() + "-" + wanted.label() + "-" + seed + ".jsonl");
            HistoryWriter.write(kept, history);
            System.out.println("  the history is in " + kept);
        }
        return good;
    }

    private int checkFile() throws IOException {
        try {
            ClientHistory read = HistoryReader.read(check);
            ClientHistory history = level == null
                    ? read
                    : new ClientHistory(read.workload(), level, read.parameters(), read.operations());
            return verdict(report(history));
        } catch (HistoryFormatException e) {
            throw new CliException(check + ": " + e.getMessage(), e);
        }
    }

    private static boolean report(ClientHistory history) {
        HistoryReport report = new HistoryReport(history, HistoryCheckers.check(history));
        report.print(System.out);
        return report.isGood();
    }

    private static int verdict(boolean good) {
        if (!good) {
            throw new CliException("the history violates its isolation level");
        }
        return 0;
    }

    private static final class WorkloadName implements ITypeConverter<WorkloadKind> {
        @Override
        public WorkloadKind convert(String name) {
            return ConstantNames.parse(WorkloadKind.values(), name, "workload");
        }
    }

    private static final class LevelName implements ITypeConverter<ConsistencyLevel> {
        @Override
        public ConsistencyLevel convert(String name) {
            return ConstantNames.parse(ConsistencyLevel.values(), name, "isolation level");
        }
    }
}
