package org.flotilladb.tools.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

    /** Restarts the instances under load, in place of the other figures. */
    private static final boolean RESTARTS = Boolean.getBoolean("shop.restarts");

    /** Of all instances together. */
    private static final int REQUESTS_PER_SECOND = 300;

    private final List<String> options;
    private final List<String> urls;
    private final List<Process> instances = new ArrayList<>();

    /** The latencies of all instances in microseconds. */
    private record Latencies(Histogram reads, Histogram writes) {
        long count() {
            return reads.getTotalCount() + writes.getTotalCount();
        }

        Histogram all() {
            Histogram all = reads.copy();
            all.add(writes);
            return all;
        }
    }

    private ApplicationBenchmark(List<String> options, List<String> urls) {
        this.options = options;
        this.urls = urls;
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        ApplicationBenchmark benchmark = new ApplicationBenchmark(
                List.of(arguments[1].strip().split(" +")), List.of(arguments).subList(2, arguments.length));
        try {
            benchmark.start();
            if (RESTARTS) {
                benchmark.measureRestarts(Integer.parseInt(arguments[0]));
                return;
            }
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

    private Process launch(String url) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin/java").toString()));
        command.addAll(options);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), ShopInstance.class.getName(), url));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private void start() throws IOException {
        long beganNs = System.nanoTime();
        for (String url : urls) {
            instances.add(launch(url));
        }
        answers(instances);
        run(instances, "READY 0");
        if (!EACH_INSTANCE && !RESTARTS) {
            print("Start: until all are ready, s", (System.nanoTime() - beganNs) / 1e9);
        }
        run(instances.subList(0, 1), "LOAD 0");
    }

    private void measureCold() throws IOException, InterruptedException {
        print("Seconds 0 to 20: 99th percentile, ms", serve(20).all().getValueAtPercentile(99) / 1e3);
        printMedians("Seconds 20 to 40", serve(20));
    }

    private Latencies serve(int seconds) throws IOException, InterruptedException {
        Latencies first = share(instances);
        Thread.sleep(Duration.ofSeconds(seconds));
        Latencies all = run(instances, "SERVE 0");
        all.reads.add(first.reads);
        all.writes.add(first.writes);
        return all;
    }

    /** Divides the requests among these instances. Returns their latencies until now. */
    private static Latencies share(List<Process> serving) throws IOException {
        return run(serving, "SERVE " + REQUESTS_PER_SECOND / serving.size());
    }

    /** Prints the rows of a table. Each instance gets its full share as soon as it is ready, and the next one then stops. */
    private void measureRestarts(int warmUpSeconds) throws IOException, InterruptedException {
        run(instances, "ORDERS " + warmUpSeconds);
        run(instances, "PAGES " + warmUpSeconds / 10);
        serve(warmUpSeconds / 4);
        printPercentiles("warm", serve(20).all());
        Histogram whole = share(instances).all();
        for (int i = 0; i < instances.size(); i++) {
            Process old = instances.get(i);
            List<Process> others =
                    instances.stream().filter(each -> each != old).toList();
            whole.add(share(others).all());
            whole.add(run(List.of(old), "SERVE 0").all());
            // Process.destroy would also close its streams.
            old.toHandle().destroy();
            old.waitFor();
            long beganNs = System.nanoTime();
            instances.set(i, launch(urls.get(i)));
            answers(instances.subList(i, i + 1));
            run(instances.subList(i, i + 1), "READY 0");
            Histogram meanwhile = share(instances).all();
            printPercentiles(
                    "until instance %d is ready again, %.1f s after its start"
                            .formatted(i + 1, (System.nanoTime() - beganNs) / 1e9),
                    meanwhile);
            whole.add(meanwhile);
        }
        Histogram after = serve(20).all();
        printPercentiles("the next 20 s", after);
        whole.add(after);
        printPercentiles("the whole restart", whole);
    }

    private static void printPercentiles(String phase, Histogram found) {
        System.out.printf(
                Locale.ROOT,
                "| %s | %,d | %.1f | %,.0f | %,.0f |%n",
                phase,
                found.getTotalCount(),
                found.getValueAtPercentile(50) / 1e3,
                found.getValueAtPercentile(99) / 1e3,
                found.getMaxValue() / 1e3);
    }

    private void measureWarm(int warmUpSeconds) throws IOException, InterruptedException {
        run(instances, "ORDERS " + warmUpSeconds);
        for (String kind : List.of("Orders", "Updates", "Pages")) {
            String phase = kind.toUpperCase(Locale.ROOT);
            run(instances, phase + " " + Math.min(warmUpSeconds / 3, LONGEST_CHANGE_OF_PHASE_SECONDS));
            print(
                    "Warm: " + kind.toLowerCase(Locale.ROOT) + " a second",
                    run(instances, phase + " 10").count() / 10.0);
        }
        printMedians("Warm", serve(10));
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
                mediansUs.accept(found.all().getValueAtPercentile(50));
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
