package org.flotilladb.tools.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import org.HdrHistogram.Histogram;

/**
 * Measures an application from its start: one {@link ShopInstance} for each URL, all of which read and write. Prints a line with a name
 * and a value for each figure. Arguments: the seconds of the warm-up (0: only the first minute), the options of the JVMs, and the URLs.
 */
public final class ApplicationBenchmark {
    /** Another kind of request needs other compiled code, and other rows in the caches. */
    private static final int LONGEST_CHANGE_OF_PHASE_SECONDS = 30;

    /** Compares the instances with each other, in place of the other figures. */
    private static final boolean EACH_INSTANCE = Boolean.getBoolean("shop.eachInstance");

    private final List<Process> instances = new ArrayList<>();

    /** The latencies of all instances in microseconds. */
    private record Latencies(Histogram reads, Histogram writes) {
        long count() {
            return reads.getTotalCount() + writes.getTotalCount();
        }
    }

    private ApplicationBenchmark() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        ApplicationBenchmark benchmark = new ApplicationBenchmark();
        try {
            benchmark.start(
                    List.of(arguments[1].strip().split(" +")),
                    List.of(arguments).subList(2, arguments.length));
            if (EACH_INSTANCE) {
                benchmark.measureEachInstance(Integer.parseInt(arguments[0]));
                return;
            }
            benchmark.measureCold();
            if (!arguments[0].equals("0")) {
                benchmark.measureWarm(Integer.parseInt(arguments[0]));
            }
            print("Resident memory of the instances, MB", benchmark.residentKb() / 1024.0);
        } finally {
            for (Process instance : benchmark.instances) {
                instance.destroyForcibly().waitFor();
            }
        }
    }

    private void start(List<String> options, List<String> urls) throws IOException {
        long beganNs = System.nanoTime();
        for (String url : urls) {
            List<String> command = new ArrayList<>(
                    List.of(Path.of(System.getProperty("java.home"), "bin/java").toString()));
            command.addAll(options);
            command.addAll(List.of("-cp", System.getProperty("java.class.path"), ShopInstance.class.getName(), url));
            instances.add(new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start());
        }
        answers(instances);
        if (!EACH_INSTANCE) {
            print("Start: until all have a connection, s", (System.nanoTime() - beganNs) / 1e9);
        }
        run(instances.subList(0, 1), "LOAD 0");
    }

    private void measureCold() throws IOException {
        Latencies first = run(instances, "MIXED 20");
        first.reads.add(first.writes);
        print("Seconds 0 to 20: 99th percentile, ms", first.reads.getValueAtPercentile(99) / 1e3);
        printMedians("Seconds 20 to 40", run(instances, "MIXED 20"));
    }

    private void measureWarm(int warmUpSeconds) throws IOException {
        run(instances, "ORDERS " + warmUpSeconds);
        for (String kind : List.of("Orders", "Updates", "Pages")) {
            String phase = kind.toUpperCase(Locale.ROOT);
            run(instances, phase + " " + Math.min(warmUpSeconds / 3, LONGEST_CHANGE_OF_PHASE_SECONDS));
            print(
                    "Warm: " + kind.toLowerCase(Locale.ROOT) + " a second",
                    run(instances, phase + " 10").count() / 10.0);
        }
        printMedians("Warm", run(instances, "MIXED 10"));
    }

    /** Prints the rows of a table. The instance that leads has the lowest median. */
    private void measureEachInstance(int warmUpSeconds) throws IOException {
        for (String kind : List.of("Orders", "Updates", "Jobs", "Pages", "Snapshots")) {
            String phase = kind.toUpperCase(Locale.ROOT);
            run(
                    instances,
                    phase + " "
                            + (kind.equals("Orders")
                                    ? warmUpSeconds
                                    : Math.min(warmUpSeconds / 3, LONGEST_CHANGE_OF_PHASE_SECONDS)));
            send(instances, phase + " 10");
            LongSummaryStatistics mediansUs = new LongSummaryStatistics();
            long count = 0;
            for (Process instance : instances) {
                Latencies found = answers(List.of(instance));
                count += found.count();
                found.reads.add(found.writes);
                mediansUs.accept(found.reads.getValueAtPercentile(50));
            }
            System.out.printf(
                    Locale.ROOT,
                    "| %s | %,d | %.1f | %.1f |%n",
                    kind,
                    count / 10,
                    mediansUs.getMin() / 1e3,
                    mediansUs.getMax() / 1e3);
        }
    }

    private static void printMedians(String phase, Latencies found) {
        print(phase + ": median of a page, ms", found.reads.getValueAtPercentile(50) / 1e3);
        print(phase + ": median of an order, ms", found.writes.getValueAtPercentile(50) / 1e3);
    }

    private static void print(String name, double value) {
        System.out.printf(Locale.ROOT, value < 1 ? "%s|%.2f%n" : value < 100 ? "%s|%.1f%n" : "%s|%,.0f%n", name, value);
    }

    private static Latencies run(List<Process> processes, String command) throws IOException {
        send(processes, command);
        return answers(processes);
    }

    private static void send(List<Process> processes, String command) throws IOException {
        for (Process process : processes) {
            process.getOutputStream().write((command + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
        }
    }

    private static Latencies answers(List<Process> processes) {
        Latencies all = new Latencies(new Histogram(2), new Histogram(2));
        for (Process process : processes) {
            String[] answer = process.inputReader(StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(ShopInstance.ANSWER))
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("an instance has ended; its error is above"))
                    .split(" ", -1);
            all.reads.add(decode(answer[1]));
            all.writes.add(decode(answer[2]));
        }
        return all;
    }

    private static Histogram decode(String text) {
        return Histogram.decodeFromByteBuffer(
                ByteBuffer.wrap(Base64.getDecoder().decode(text)), 0);
    }

    private long residentKb() throws IOException {
        long sum = 0;
        for (Process instance : instances) {
            for (String line : Files.readAllLines(Path.of("/proc/" + instance.pid() + "/status"))) {
                sum += line.startsWith("VmRSS:") ? Long.parseLong(line.replaceAll("\\D", "")) : 0;
            }
        }
        return sum;
    }
}
