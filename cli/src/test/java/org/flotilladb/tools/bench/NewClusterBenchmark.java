package org.flotilladb.tools.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the first two minutes of two clusters, one after the other. For the second one this client is warm, so its own compilers take
 * no processor from the nodes. Reads each URL from its input when the cluster has started, and prints an empty line when the first may end.
 */
public final class NewClusterBenchmark {
    private static final int ROWS = 10_000;
    private static final int CLIENTS = 16;
    private static final int WINDOW_SECONDS = 10;
    private static final int WINDOWS = 12;

    private NewClusterBenchmark() {}

    public static void main(String[] arguments) throws IOException, SQLException, InterruptedException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        List<BenchResult> cold = measure(input.readLine());
        System.out.println();
        List<BenchResult> warm = measure(input.readLine());
        System.out.println("| Seconds | Operations per second, new client | Warm client | Longest operation in ms |");
        System.out.println("| --- | --- | --- | --- |");
        for (int i = 0; i < WINDOWS; i++) {
            System.out.printf(
                    Locale.ROOT,
                    "| %d to %d | %,.0f | %,.0f | %.0f |%n",
                    i * WINDOW_SECONDS,
                    (i + 1) * WINDOW_SECONDS,
                    cold.get(i).perSecond(),
                    warm.get(i).perSecond(),
                    Math.max(
                                    cold.get(i).latencies().getMaxValue(),
                                    warm.get(i).latencies().getMaxValue())
                            / 1e6);
        }
    }

    private static List<BenchResult> measure(String url) throws SQLException, InterruptedException {
        ConnectionSource source = () -> DriverManager.getConnection(url);
        try (Connection connection = source.open()) {
            BenchmarkSchema.load(connection, EnumSet.of(BenchmarkWorkload.POINT_UPDATE), ROWS, 1, 1);
            BenchmarkWorkload.Size size = new BenchmarkWorkload.Size(ROWS, 1, new AtomicLong(ROWS), true);
            LoadRunner runner =
                    new LoadRunner(source, new ProcessorTime(List.of(), null), null, size, 0, WINDOW_SECONDS, 1);
            List<BenchResult> windows = new ArrayList<>();
            while (windows.size() < WINDOWS) {
                windows.add(runner.run(BenchmarkWorkload.POINT_UPDATE, CLIENTS));
            }
            return windows;
        }
    }
}
