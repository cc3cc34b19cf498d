package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the cost of idle Regions. Three processes run with default settings and many Regions, each with a peer on
 * every node and without requests. The test prints the figures and asserts only that all Regions exist and serve reads
 * afterwards.
 */
@Tag("figures")
class IdleFigures {

    private static final int REGIONS = Integer.getInteger("flotilla.regions", 10_000);
    /** The number of Regions before the first measurement. By then the nodes have executed all code once. */
    private static final int FIRST_REGIONS = Math.min(1000, REGIONS);

    private static final int SECONDS = Integer.getInteger("flotilla.seconds", 60);
    private static final int NODES = 3;
    private static final long TIMEOUT_S = 600;
    /** Linux reports processor time in ticks of 1/100 s. */
    private static final double TICKS_PER_SECOND = 100;

    @Test
    void measureIdleRegions(@TempDir Path folder) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, NODES);
                KeySpaceClient client = new KeySpaceClient(cluster)) {
            try {
                figures(cluster, client.transactions);
            } catch (Exception | AssertionError e) {
                System.out.println("What the nodes printed:" + cluster.logs());
                throw e;
            }
        }
    }

    private static void figures(ClusterProcesses cluster, TransactionClient client) throws Exception {
        List<Long> pids = cluster.pids();
        client.splitAll(keys("}", FIRST_REGIONS)).get(TIMEOUT_S, TimeUnit.SECONDS);
        awaitRest(pids);
        List<Double> few = idle(pids);
        long fewRegions = regions(client);
        List<Long> heapBefore = liveHeap(pids);
        List<Long> residentBefore = resident(pids);

        long beganNs = System.nanoTime();
        List<byte[]> keys = keys("~", REGIONS);
        client.splitAll(keys).get(TIMEOUT_S, TimeUnit.SECONDS);
        long splitMs = (System.nanoTime() - beganNs) / 1_000_000;
        long restMs = awaitRest(pids);
        long regions = regions(client);

        List<Double> many = idle(pids);
        List<Long> heapAfter = liveHeap(pids);
        List<Long> residentAfter = resident(pids);
        System.out.printf(
                "%s: %d Regions created in %.1f s, hibernated after %.1f s; idle for %d s%n",
                Instant.now(), regions, splitMs / 1e3, restMs / 1e3, SECONDS);
        for (int i = 0; i < NODES; i++) {
            System.out.printf(
                    "node %d: processor %.1f %% of one core (%.1f %% with %d Regions); heap after a collection %d KB, %.1f KB"
                            + " for each Region; resident %d KB, %.1f KB more for each Region%n",
                    i + 1,
                    100 * many.get(i),
                    100 * few.get(i),
                    fewRegions,
                    heapAfter.get(i) >> 10,
                    (heapAfter.get(i) - heapBefore.get(i)) / 1024.0 / (regions - fewRegions),
                    residentAfter.get(i),
                    (double) (residentAfter.get(i) - residentBefore.get(i)) / (regions - fewRegions));
        }
        assertEquals(fewRegions + REGIONS, regions);
        for (byte[] key : List.of(keys.get(0), keys.get(REGIONS / 2), keys.get(REGIONS - 1))) {
            beganNs = System.nanoTime();
            client.begin(false).get(key).get(TIMEOUT_S, TimeUnit.SECONDS);
            System.out.printf("a read that wakes a Region: %.1f ms%n", (System.nanoTime() - beganNs) / 1e6);
        }
    }

    /** A key after all keys of tables. */
    private static List<byte[]> keys(String prefix, int count) {
        List<byte[]> keys = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            keys.add(String.format("%s%08d", prefix, i).getBytes(StandardCharsets.UTF_8));
        }
        return keys;
    }

    private static long regions(TransactionClient client) throws Exception {
        return client.regions(new byte[0], new byte[0])
                .get(TIMEOUT_S, TimeUnit.SECONDS)
                .size();
    }

    /** Waits until all nodes are nearly idle, and returns the time in milliseconds. */
    private static long awaitRest(List<Long> pids) throws Exception {
        long beganNs = System.nanoTime();
        while (System.nanoTime() - beganNs < TIMEOUT_S * 1_000_000_000L) {
            if (busy(pids, 5).stream().allMatch(share -> share < 0.2)) {
                break;
            }
        }
        return (System.nanoTime() - beganNs) / 1_000_000;
    }

    private static List<Double> idle(List<Long> pids) throws Exception {
        return busy(pids, SECONDS);
    }

    /** Returns the share of a core that each process uses over a number of seconds. */
    private static List<Double> busy(List<Long> pids, int seconds) throws Exception {
        List<Long> before = ticks(pids);
        long beganNs = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        List<Long> after = ticks(pids);
        double passedS = (System.nanoTime() - beganNs) / 1e9;
        List<Double> shares = new ArrayList<>();
        for (int i = 0; i < pids.size(); i++) {
            shares.add((after.get(i) - before.get(i)) / TICKS_PER_SECOND / passedS);
        }
        return shares;
    }

    /** User and system time. */
    private static List<Long> ticks(List<Long> pids) throws IOException {
        List<Long> ticks = new ArrayList<>();
        for (long pid : pids) {
            String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            ticks.add(Long.parseLong(fields[11]) + Long.parseLong(fields[12]));
        }
        return ticks;
    }

    /** Returns the size of the reachable objects on the heap. The histogram follows a full garbage collection. */
    private static List<Long> liveHeap(List<Long> pids) throws Exception {
        List<Long> bytes = new ArrayList<>();
        for (long pid : pids) {
            Process histogram = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "jcmd")
                                    .toString(),
                            Long.toString(pid),
                            "GC.class_histogram")
                    .redirectErrorStream(true)
                    .start();
            String text = new String(histogram.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            String directory = System.getProperty("flotilla.histograms");
            if (directory != null) {
                Files.writeString(Path.of(directory, "histogram-" + pid + "-" + System.nanoTime()), text);
            }
            String total = text.lines()
                    .filter(line -> line.startsWith("Total"))
                    .findFirst()
                    .orElseThrow(() -> new IOException("jcmd answers: " + text));
            bytes.add(Long.parseLong(total.trim().split("\\s+")[2]));
        }
        return bytes;
    }

    /** In kilobytes. */
    private static List<Long> resident(List<Long> pids) throws IOException {
        List<Long> kilobytes = new ArrayList<>();
        for (long pid : pids) {
            kilobytes.add(Files.readAllLines(Path.of("/proc", Long.toString(pid), "status")).stream()
                    .filter(line -> line.startsWith("VmRSS:"))
                    .map(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
                    .findFirst()
                    .orElseThrow());
        }
        return kilobytes;
    }
}
