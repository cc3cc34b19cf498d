package org.flotilladb.tools.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.base.JitCompilers;

/**
 * Starts an application process for each URL of a node. All of them write at the same time, in turn to their nodes and to another
 * database. Arguments: the seconds of a round, the longest warm-up in seconds, the URL of the other database, and those of the nodes.
 */
public final class WritersBenchmark {
    private static final Set<BenchmarkWorkload> WORKLOADS =
            EnumSet.of(BenchmarkWorkload.POINT_UPDATE, BenchmarkWorkload.TPCB);
    private static final int ROWS = 100_000;
    private static final int BRANCHES = 16;
    private static final int MOST_CLIENTS = 16;
    private static final int NODE = 0;
    private static final int OTHER = 1;

    private final List<Process> applications = new ArrayList<>();
    private final double seconds;
    private double compilerMs;

    private WritersBenchmark(double seconds) {
        this.seconds = seconds;
    }

    public static void main(String[] arguments) throws IOException, SQLException, InterruptedException {
        WritersBenchmark benchmark = new WritersBenchmark(Double.parseDouble(arguments[0]));
        try {
            for (int i = 3; i < arguments.length; i++) {
                benchmark.start(arguments[i], arguments[2]);
            }
            benchmark.compare(Double.parseDouble(arguments[1]));
        } finally {
            benchmark.applications.forEach(Process::destroyForcibly);
        }
    }

    private void start(String nodeUrl, String otherUrl) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(ProcessHandle.current().info().command().orElseThrow());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Application.class.getName()));
        command.addAll(List.of(String.valueOf(applications.size()), String.valueOf(seconds), nodeUrl, otherUrl));
        applications.add(new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start());
    }

    private void compare(double warmUpSeconds) throws SQLException, InterruptedException {
        ask(applications.subList(0, 1), "load", 0);
        System.out.println(BenchmarkRunner.machine() + ", " + ROWS + " rows\n");
        System.out.println(ComparisonRunner.HEADER);
        for (BenchmarkWorkload workload : WORKLOADS) {
            for (int clients : new int[] {applications.size(), MOST_CLIENTS}) {
                warmUp(NODE, workload, clients, warmUpSeconds);
                warmUp(OTHER, workload, clients, warmUpSeconds);
                System.out.println(ComparisonRunner.compare(
                        () -> run(NODE, workload, clients), () -> run(OTHER, workload, clients), workload, clients));
            }
        }
        ask(applications.subList(0, 1), "check", 0);
    }

    private void warmUp(int database, BenchmarkWorkload workload, int clients, double maxSeconds) {
        for (double spent = 0; spent < maxSeconds; spent += seconds) {
            double beforeMs = compilerMs;
            run(database, workload, clients);
            compilerMs = ask(applications, "compiler", 0);
            if (CompilerActivity.isQuiet(compilerMs - beforeMs, seconds)) {
                return;
            }
        }
    }

    private double run(int database, BenchmarkWorkload workload, int clients) {
        return ask(applications, "run " + database + " " + workload, clients);
    }

    /** Sends a command to the processes, each with its share of the clients, and returns the sum of their answers. */
    private static double ask(List<Process> processes, String command, int clients) {
        for (int i = 0; i < processes.size(); i++) {
            new PrintStream(processes.get(i).getOutputStream(), true, StandardCharsets.UTF_8)
                    .println(command + " " + (clients + i) / processes.size());
        }
        double sum = 0;
        for (Process process : processes) {
            String answer = process.inputReader(StandardCharsets.UTF_8)
                    .lines()
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("an application has ended; its error is above"));
            sum += Double.parseDouble(answer);
        }
        return sum;
    }

    /** Answers each line of its input with a number. */
    public static final class Application {
        private static final long IDS_PER_APPLICATION = 1L << 32;

        private Application() {}

        public static void main(String[] arguments) throws SQLException, IOException, InterruptedException {
            int index = Integer.parseInt(arguments[0]);
            double seconds = Double.parseDouble(arguments[1]);
            BenchmarkWorkload.Size size =
                    new BenchmarkWorkload.Size(ROWS, BRANCHES, new AtomicLong((index + 1) * IDS_PER_APPLICATION), true);
            List<Connection> connections = new ArrayList<>();
            List<LoadRunner> runners = new ArrayList<>();
            for (String url : List.of(arguments[2], arguments[3])) {
                ConnectionSource source = () -> DriverManager.getConnection(url);
                connections.add(source.open());
                // The first part of a run is not measured, so that the other applications have begun.
                runners.add(new LoadRunner(
                        source, new ProcessorTime(List.of(), null), null, size, seconds / 2, seconds, index));
            }
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                System.out.println(answer(line.split(" ", -1), connections, runners));
            }
        }

        private static double answer(String[] command, List<Connection> connections, List<LoadRunner> runners)
                throws SQLException, InterruptedException {
            if (command[0].equals("run")) {
                return runners.get(Integer.parseInt(command[1]))
                        .run(BenchmarkWorkload.valueOf(command[2]), Integer.parseInt(command[3]))
                        .perSecond();
            }
            for (Connection connection : connections) {
                if (command[0].equals("load")) {
                    BenchmarkSchema.load(connection, WORKLOADS, ROWS, BRANCHES, 1);
                } else if (command[0].equals("check")) {
                    BenchmarkSchema.checkSums(connection, List.copyOf(WORKLOADS));
                }
            }
            return (double) JitCompilers.totalMs();
        }
    }
}
