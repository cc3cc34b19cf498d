package org.flotilladb.sqltests.host;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A request fills the heap of one of three instances under load, fails, and frees it. Each instance then serves again. */
@Tag("heaps")
@Timeout(3 * 3600)
class FullHeapsTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20270105L);
    private static final int FILLS = Integer.getInteger("flotilla.fills", 100);
    private static final Duration PROMISE = Duration.ofSeconds(30);
    private static final long ANSWER_MS = 300_000;

    private final List<JavaProcess> instances = new ArrayList<>();
    private int requests;

    @AfterEach
    void stop() {
        instances.forEach(JavaProcess::close);
    }

    @Test
    void eachInstanceServesAgainAfterItsHeapWasFull(@TempDir Path folder) throws Exception {
        List<String> addresses =
                Stream.generate(ReservedPorts::address).limit(3).toList();
        for (int i = 0; i < 3; i++) {
            String url = "jdbc:flotilla:node:" + folder.resolve("node" + i) + ";LISTEN=" + addresses.get(i) + ";PEERS="
                    + String.join(",", addresses) + ";START_TIMEOUT_MS=120000";
            instances.add(JavaProcess.start(
                    folder,
                    List.of("-Xmx96m", "-XX:TieredStopAtLevel=1", i == 0 ? "-XX:+UseG1GC" : "-XX:+UseSerialGC"),
                    Instance.class.getName(),
                    List.of(url, "" + i, folder.resolve("backups").toString()),
                    line -> {}));
        }
        for (JavaProcess instance : instances) {
            ask(instance, 0);
        }
        Random random = new Random(SEED);
        long slowestMs = 0;
        for (int fill = 1; fill <= FILLS; fill++) {
            int victim = random.nextInt(3);
            int fullMs = 1 + random.nextInt(random.nextBoolean() ? 500 : 4000);
            String[] answer = ask(instances.get(victim), fullMs);
            slowestMs = Math.max(slowestMs, Long.parseLong(answer[0]));
            System.out.println("fill " + fill + ": instance " + victim + ", " + fullMs + " ms full; all works after "
                    + answer[0] + " ms; " + answer[1] + " restarts so far");
            ask(instances.get((victim + 1) % 3), 0);
        }
        for (JavaProcess instance : instances) {
            ask(instance, 0);
        }
        System.out.println("the slowest recovery has taken " + slowestMs + " ms");
    }

    /** Returns the time of the recovery, and the number of restarts. */
    private String[] ask(JavaProcess instance, int fullMs) throws IOException, InterruptedException {
        String prefix = "answer " + ++requests + "|";
        instance.send(requests + " " + fullMs + "\n");
        String[] answer = instance.awaitOutput(line -> line.startsWith(prefix), ANSWER_MS)
                .substring(prefix.length())
                .split("[|]", 3);
        assertEquals("", answer[2], () -> "seed " + SEED + ", instance " + instances.indexOf(instance) + instances);
        return answer;
    }

    /** Reads the number of a request and how long to fill the heap, and answers when everything works. */
    static final class Instance {
        @SuppressWarnings("UnusedVariable") // It keeps the heap full.
        private static Object[] report;

        private Instance() {}

        public static void main(String[] arguments) throws IOException, SQLException {
            HostingShop shop = new HostingShop(arguments[0], Integer.parseInt(arguments[1]), Duration.ofMillis(30));
            Path backups = Path.of(arguments[2]);
            shop.run("CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1d', 2, '1s')");
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            try {
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                    String[] request = line.split(" ", 2);
                    fillHeap(Long.parseLong(request[1]) * 1_000_000);
                    long freeNs = System.nanoTime();
                    String problem = shop.awaitRecovery(PROMISE);
                    long tookMs = (System.nanoTime() - freeNs) / 1_000_000;
                    if (problem.isEmpty() && !shop.awaitNewBackupFile(backups, PROMISE)) {
                        problem = "the backups have stopped: " + shop.backupStatus();
                    }
                    if (!problem.isEmpty()) {
                        Thread.getAllStackTraces()
                                .forEach((thread, stack) -> System.err.println(thread + " "
                                        + Stream.of(stack)
                                                .filter(frame ->
                                                        frame.getClassName().startsWith("org."))
                                                .limit(10)
                                                .toList()));
                    }
                    System.out.println(
                            "answer " + request[0] + "|" + tookMs + "|" + Mishaps.restarts() + "|" + problem);
                }
            } catch (RuntimeException | Error e) {
                e.printStackTrace();
            }
            Runtime.getRuntime().halt(1);
        }

        private static void fillHeap(long durationNs) {
            long endNs = System.nanoTime();
            for (int sizeBytes = 1 << 18; durationNs > 0 && (sizeBytes > 0 || System.nanoTime() - endNs < 0); ) {
                try {
                    report = new Object[] {report, new byte[sizeBytes]};
                } catch (OutOfMemoryError e) {
                    endNs = sizeBytes > 0 ? System.nanoTime() + durationNs : endNs;
                    sizeBytes /= 512;
                }
            }
            report = null;
            // G1's overhead limit may still fail the next allocation that needs a collection.
            System.gc();
        }
    }
}
