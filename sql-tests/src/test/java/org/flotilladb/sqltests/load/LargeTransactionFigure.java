package org.flotilladb.sqltests.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;

/**
 * Measures a transaction that inserts a million rows into a table with a secondary index, on three node processes with
 * small heaps: its success, its duration, and the largest heaps.
 */
public final class LargeTransactionFigure {
    private static final String HEAP = "1g";

    private LargeTransactionFigure() {}

    /**
     * Arguments: the number of rows, and optionally BATCHES or SELECT for only one way to insert. The exit code is 1 if
     * a limit is exceeded.
     */
    public static void main(String[] args) throws Exception {
        int rows = args.length > 0 ? Integer.parseInt(args[0]) : 1_000_000;
        List<LargeTransactionClient.Way> ways = args.length > 1
                ? List.of(LargeTransactionClient.Way.valueOf(args[1]))
                : List.of(LargeTransactionClient.Way.values());
        Path directory = Files.createTempDirectory("flotilla-large");
        boolean works = true;
        try {
            System.out.println(
                    rows + " rows of about 100 bytes and a secondary index in one transaction, three nodes, -Xmx" + HEAP
                            + " for each JVM, " + Runtime.getRuntime().availableProcessors() + " cores");
            for (LargeTransactionClient.Way way : ways) {
                works &= run(directory.resolve(way.name()), way, rows);
            }
        } finally {
            delete(directory);
        }
        System.exit(works ? 0 : 1);
    }

    /** Each way to insert uses new nodes and a new client. */
    private static boolean run(Path directory, LargeTransactionClient.Way way, int rows) throws Exception {
        System.out.println("\n" + way.description());
        Files.createDirectories(directory);
        List<String> javaOptions = GcLog.options(directory, HEAP);
        try (ClusterProcesses cluster = ClusterProcesses.start(directory, 3, List.of(), javaOptions);
                JavaProcess client = JavaProcess.start(
                        directory,
                        javaOptions,
                        LargeTransactionClient.class.getName(),
                        List.of(cluster.url("figure"), way.name(), String.valueOf(rows)),
                        System.out::println)) {
            int code = client.waitFor(TimeUnit.MINUTES.toMillis(30));
            client.errors().forEach(System.out::println);
            LargeTransactionClient.print("client's heap at most", GcLog.of(directory, client.pid()));
            for (long pid : cluster.pids()) {
                LargeTransactionClient.print("a node's heap at most", GcLog.of(directory, pid));
            }
            boolean allRun = cluster.allRun();
            if (!allRun) {
                System.out.println("A node has ended: " + cluster.logs());
            }
            boolean works = code == 0 && allRun;
            LargeTransactionClient.print("aim: it works", works ? "yes" : "MISSED");
            return works;
        }
    }

    private static void delete(Path directory) throws IOException {
        try (var paths = Files.walk(directory)) {
            paths.sorted((a, b) -> b.compareTo(a)).forEach(path -> path.toFile().delete());
        }
    }
}
