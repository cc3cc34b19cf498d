package org.flotilladb.tools.bench;

import java.io.PrintStream;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * Loads the tables, runs each workload with each number of clients, and prints a table or JSON. The command {@code
 * bench} uses it.
 */
public final class BenchmarkRunner {
    /** The counter of FLOTILLA_STATUS() with a node's processor time. */
    private static final String CPU_COUNTER = "process_cpu_ms";

    /**
     * The options of the command line.
     *
     * @param leader the address of the node that is to lead all Regions, or null
     */
    public record Options(
            String url,
            List<BenchmarkWorkload> workloads,
            List<Integer> clients,
            int rows,
            int branches,
            int regions,
            String leader,
            double warmUpSeconds,
            double seconds,
            long seed,
            List<Long> pids,
            boolean json,
            boolean preparesOnce) {}

    private final Options options;
    private final ConnectionSource source;

    public BenchmarkRunner(Options options, ConnectionSource source) {
        this.options = options;
        this.source = source;
    }

    public void run(PrintStream out, PrintStream progress) throws SQLException, InterruptedException {
        // A database in memory exists while a connection is open.
        try (Connection keeper = source.open()) {
            ProcessorTime processorTime = new ProcessorTime(options.pids(), nodesReport(keeper));
            NodeCounters nodes = NodeCounters.of(keeper);
            DatabaseMetaData meta = keeper.getMetaData();
            String product = meta.getDriverName() + " " + meta.getDriverVersion();
            long startNs = System.nanoTime();
            BenchmarkSchema.load(
                    keeper, EnumSet.copyOf(options.workloads()), options.rows(), options.branches(), options.regions());
            progress.println(String.format(
                    Locale.ROOT,
                    "%s: %d rows a table loaded in %.1f s",
                    product,
                    options.rows(),
                    (System.nanoTime() - startNs) / 1e9));
            if (!options.json()) {
                out.println(machine() + ", " + product + ", " + options.url() + ", " + options.rows() + " rows, "
                        + options.seconds() + " s a run");
                out.println(BenchResult.header(nodes != null));
            }
            List<String> jsonResults = new ArrayList<>();
            AtomicLong nextId = new AtomicLong(options.rows());
            BenchmarkWorkload.Size size =
                    new BenchmarkWorkload.Size(options.rows(), options.branches(), nextId, options.preparesOnce());
            LoadRunner runner = new LoadRunner(
                    source, processorTime, nodes, size, options.warmUpSeconds(), options.seconds(), options.seed());
            for (BenchmarkWorkload workload : options.workloads()) {
                for (int clients : options.clients()) {
                    RegionLeaders.move(keeper, options.leader());
                    BenchResult result = runner.run(workload, clients);
                    if (options.json()) {
                        jsonResults.add(result.json(processorTime.hasOthers()));
                    } else {
                        out.println(result.row(processorTime.hasOthers()));
                    }
                }
            }
            BenchmarkSchema.checkSums(keeper, options.workloads());
            if (options.json()) {
                out.println("{\"url\":" + quote(options.url()) + ",\"driver\":" + quote(product) + ",\"machine\":"
                        + quote(machine()) + ",\"rows\":" + options.rows() + ",\"seed\":" + options.seed()
                        + ",\"results\":[\n  " + String.join(",\n  ", jsonResults) + "\n]}");
            }
        }
    }

    /**
     * Returns the processor time that the nodes of a Flotilla cluster report, unless {@code --pids} names their
     * processes.
     */
    private ProcessorTime.Report nodesReport(Connection connection) {
        if (!options.url().startsWith("jdbc:flotilla://") || !options.pids().isEmpty()) {
            return null;
        }
        return () -> {
            Long usedMs = NodeCounters.sums(connection, CPU_COUNTER).get(CPU_COUNTER);
            if (usedMs == null) {
                throw new SQLException("the nodes do not report " + CPU_COUNTER + ": list their processes with --pids");
            }
            return TimeUnit.MILLISECONDS.toNanos(usedMs);
        };
    }

    static String machine() {
        return OffsetDateTime.now().truncatedTo(ChronoUnit.SECONDS) + ", "
                + Runtime.getRuntime().availableProcessors() + " processors, " + System.getProperty("os.name") + " "
                + System.getProperty("os.arch") + ", Java " + Runtime.version();
    }

    static String quote(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)) + '"';
    }
}
