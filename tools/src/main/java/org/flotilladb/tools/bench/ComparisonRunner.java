package org.flotilladb.tools.bench;

import java.io.PrintStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures two databases in turn, and prints their speeds and ratios as a Markdown table. The speed of a machine changes
 * within minutes, so only measurements that follow each other are compared. The command {@code bench --against} uses it.
 */
public final class ComparisonRunner {
    static final String HEADER =
            "| Workload | Clients | Operations per second | Compared with | Ratio |\n| --- | --- | --- | --- | --- |";
    private static final int ROUNDS = 3;

    /** One round at one database. */
    interface Round {
        double perSecond() throws SQLException, InterruptedException;
    }

    private final BenchmarkRunner.Options options;
    private final int againstRows;

    /**
     * @param options their warm-up is the longest one for each measurement. Their Regions apply to the first database only
     * @param againstRows the rows of the second database
     */
    public ComparisonRunner(BenchmarkRunner.Options options, int againstRows) {
        this.options = options;
        this.againstRows = againstRows;
    }

    public void run(ConnectionSource measured, ConnectionSource against, PrintStream out)
            throws SQLException, InterruptedException {
        try (Connection first = measured.open();
                Connection second = against.open()) {
            LoadRunner one = load(measured, first, options.rows(), options.regions());
            LoadRunner other = load(against, second, againstRows, 1);
            out.println(BenchmarkRunner.machine() + ", " + describeTables() + "\n");
            out.println(HEADER);
            for (BenchmarkWorkload workload : options.workloads()) {
                for (int clients : options.clients()) {
                    RegionLeaders.move(first, options.leader());
                    warmUp(one, first, workload, clients);
                    warmUp(other, second, workload, clients);
                    out.println(compare(
                            () -> one.run(workload, clients).perSecond(),
                            () -> other.run(workload, clients).perSecond(),
                            workload,
                            clients));
                }
            }
            BenchmarkSchema.checkSums(first, options.workloads());
            BenchmarkSchema.checkSums(second, options.workloads());
        }
    }

    private String describeTables() {
        return options.rows() + " rows" + (options.regions() > 1 ? " in " + options.regions() + " Regions" : "")
                + (againstRows == options.rows() ? "" : ", compared with " + againstRows + " rows");
    }

    private LoadRunner load(ConnectionSource source, Connection connection, int rows, int regions) throws SQLException {
        BenchmarkSchema.load(connection, EnumSet.copyOf(options.workloads()), rows, options.branches(), regions);
        BenchmarkWorkload.Size size =
                new BenchmarkWorkload.Size(rows, options.branches(), new AtomicLong(rows), options.preparesOnce());
        // New connections need a moment, for example to prepare their statements.
        return new LoadRunner(
                source,
                new ProcessorTime(List.of(), null),
                null,
                size,
                options.seconds() / 5,
                options.seconds(),
                options.seed());
    }

    private void warmUp(LoadRunner runner, Connection connection, BenchmarkWorkload workload, int clients)
            throws SQLException, InterruptedException {
        for (double seconds = 0; seconds < options.warmUpSeconds(); seconds += options.seconds()) {
            CompilerActivity compilers = new CompilerActivity(connection);
            runner.run(workload, clients);
            if (compilers.wasQuiet(options.seconds())) {
                return;
            }
        }
    }

    /** Returns a line of the table. */
    static String compare(Round one, Round other, BenchmarkWorkload workload, int clients)
            throws SQLException, InterruptedException {
        double[] first = new double[ROUNDS];
        double[] second = new double[ROUNDS];
        for (int round = 0; round < ROUNDS; round++) {
            first[round] = one.perSecond();
            second[round] = other.perSecond();
        }
        return String.format(
                Locale.ROOT,
                "| %s | %d | %,.0f | %,.0f | %.2f |",
                workload.label(),
                clients,
                median(first),
                median(second),
                median(first) / median(second));
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
