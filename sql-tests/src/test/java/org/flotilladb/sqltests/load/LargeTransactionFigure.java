package org.flotilladb.sqltests.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.flotilladb.sqltests.load.LargeTransactionClient.Checks;
import org.flotilladb.sqltests.load.LargeTransactionClient.Step;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;

/** Measures statements that change more rows than fit the heap: their success, their duration, and the largest heaps. */
public final class LargeTransactionFigure {
    private static final String HEAP = "256m";
    private static final long TIMEOUT_MS = TimeUnit.HOURS.toMillis(3);
    private static final List<Step> STATEMENTS = List.of(Step.INSERT, Step.UPDATE, Step.MERGE, Step.DELETE);

    /** The goal is twice the time of H2, which may need hours. So it is stopped when it is known to be met. */
    private static final double GOAL = 2;

    private final Path directory;
    private final int rows;

    private LargeTransactionFigure(Path directory, int rows) {
        this.directory = directory;
        this.rows = rows;
    }

    /** Arguments: the number of rows, and {@code file}, {@code batches} or {@code cluster}. Throws if a statement or a check fails. */
    public static void main(String[] args) throws Exception {
        int rows = args.length > 0 ? Integer.parseInt(args[0]) : 2_000_000;
        Path directory = Files.createTempDirectory("flotilla-large");
        System.out.println(rows + " rows of 200 bytes with two indexes, -Xmx" + HEAP + " for each JVM, "
                + Runtime.getRuntime().availableProcessors() + " cores");
        try {
            LargeTransactionFigure figure = new LargeTransactionFigure(directory, rows);
            switch (args.length > 1 ? args[1] : "file") {
                case "file" -> {
                    if (args.length > 2) {
                        Step step = Step.valueOf(args[2]);
                        figure.besideH2(Checks.NONE, List.of(Step.INSERT, step), List.of(step));
                    } else {
                        figure.besideH2(Checks.ALL, STATEMENTS, STATEMENTS);
                    }
                }
                case "batches" ->
                    figure.run(figure.fileUrl(), Checks.NONE, List.of(Step.INSERT, Step.UPDATE, Step.BATCHES));
                case "cluster" ->
                    figure.onThreeNodes(args.length > 2 ? List.of(Step.INSERT, Step.valueOf(args[2])) : STATEMENTS);
                default -> throw new IllegalArgumentException("choose file, batches or cluster");
            }
        } finally {
            try (var paths = Files.walk(directory)) {
                paths.sorted((a, b) -> b.compareTo(a))
                        .forEach(path -> path.toFile().delete());
            }
        }
    }

    private String fileUrl() {
        return "jdbc:flotilla:file:" + directory.resolve("figure");
    }

    private void onThreeNodes(List<Step> steps) throws Exception {
        try (ClusterProcesses cluster =
                ClusterProcesses.start(directory, 3, List.of(), GcLog.options(directory, HEAP))) {
            run(cluster.url("figure"), Checks.ALL, steps);
            for (long pid : cluster.pids()) {
                System.out.println("a node's heap at most: " + GcLog.of(directory, pid));
            }
            if (!cluster.allRun()) {
                throw new IllegalStateException("a node has ended: " + cluster.logs());
            }
        }
    }

    /** H2 always runs without checks, and so without a reader beside its commit. */
    private void besideH2(Checks checks, List<Step> steps, List<Step> compared) throws Exception {
        List<String> ours = run(fileUrl(), checks, steps);
        run("jdbc:h2:" + directory.resolve("loaded"), Checks.NONE, List.of(Step.LOAD));
        for (Step step : compared) {
            Path file = directory.resolve(step + ".mv.db");
            if (step != Step.INSERT) {
                Files.copy(directory.resolve("loaded.mv.db"), file, StandardCopyOption.REPLACE_EXISTING);
            }
            double seconds = seconds(step, ours);
            try (JavaProcess h2 = start("jdbc:h2:" + directory.resolve(step.name()), Checks.NONE, List.of(step))) {
                h2.awaitOutput(line -> line.startsWith("begins"), TIMEOUT_MS);
                System.out.println(step + ": " + ratio(step, seconds, h2) + " times the time of H2");
            }
            Files.delete(file);
        }
    }

    private static String ratio(Step step, double seconds, JavaProcess h2) throws InterruptedException {
        try {
            h2.awaitOutput(line -> line.startsWith(step.name()), (long) (1000 * seconds / GOAL));
            return String.format("%.1f", seconds / seconds(step, h2.output()));
        } catch (IllegalStateException unfinished) {
            return h2.isAlive() ? "less than " + GOAL : "unknown, because H2 has failed " + h2.errors();
        }
    }

    private static double seconds(Step step, List<String> output) {
        return output.stream()
                .filter(line -> line.startsWith(step + " "))
                .mapToDouble(line -> Double.parseDouble(line.split(" ", -1)[1]))
                .sum();
    }

    /** Returns the output of the client. */
    private List<String> run(String url, Checks checks, List<Step> steps) throws IOException {
        try (JavaProcess client = start(url, checks, steps)) {
            if (client.waitFor(TIMEOUT_MS) != 0) {
                throw new IllegalStateException("the client has failed" + client);
            }
            System.out.println("the client's heap at most: " + GcLog.of(directory, client.pid()));
            return client.output();
        }
    }

    private JavaProcess start(String url, Checks checks, List<Step> steps) throws IOException {
        System.out.println("\n" + url.substring(0, url.indexOf('/')));
        List<String> arguments = new ArrayList<>(List.of(url, String.valueOf(rows), checks.name()));
        steps.forEach(step -> arguments.add(step.name()));
        return JavaProcess.start(
                directory,
                GcLog.options(directory, steps.contains(Step.LOAD) ? "2g" : HEAP),
                LargeTransactionClient.class.getName(),
                arguments,
                System.out::println);
    }
}
