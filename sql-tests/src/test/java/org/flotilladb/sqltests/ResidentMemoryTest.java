package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The size of an application's process, whose threads write much to few rows. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class ResidentMemoryTest {
    private static final int WRITTEN_MB = Integer.getInteger("flotilla.megabytes", 2000);
    private static final int ROUND_MB = 4;
    private static final int HEAP_MB = 256;
    private static final int MAX_MEMORY_MB = 128;

    /** The collector and the compiler have threads and tables for each processor. */
    private static final int JVM_MB = 320 + 3 * Math.max(0, Runtime.getRuntime().availableProcessors() - 2);

    /** The size varies with the write buffers, and the compiler still adds code. */
    private static final int NOISE_MB = 20;

    @Test
    @Timeout(36_000)
    void processStaysWithinItsLimitsAndStopsGrowing(@TempDir Path directory) throws IOException {
        String address = ReservedPorts.address();
        String url = "jdbc:flotilla:node:" + directory.resolve("db") + ";LISTEN=" + address + ";PEERS=" + address;
        // The whole heap is resident from the start, so it hides no other memory and does not count as growth.
        List<String> options = List.of("-Xms" + HEAP_MB + "m", "-Xmx" + HEAP_MB + "m", "-XX:+AlwaysPreTouch");
        int rounds = WRITTEN_MB / ROUND_MB;
        try (JavaProcess process = JavaProcess.start(
                directory, options, Application.class.getName(), List.of(url, "" + rounds), line -> {})) {
            assertEquals(0, process.waitFor(60_000 + rounds * 10_000L), process::toString);
            List<Long> sizesMb = process.output().stream()
                    .filter(line -> line.matches("\\d+"))
                    .map(Long::valueOf)
                    .toList();
            int quarter = sizesMb.size() / 4;
            List<LongSummaryStatistics> quarters = Stream.of(0, 1, 2, 3)
                    .map(i -> sizesMb.subList(i * quarter, (i + 1) * quarter).stream()
                            .mapToLong(size -> size)
                            .summaryStatistics())
                    .toList();
            String figures = "MB in each quarter of " + WRITTEN_MB + " MB of writes: " + quarters;
            System.out.println(figures);
            assertTrue(sizesMb.stream().allMatch(size -> size <= HEAP_MB + MAX_MEMORY_MB + JVM_MB), figures);
            assertTrue(quarters.get(3).getAverage() <= quarters.get(1).getAverage() + NOISE_MB, figures);
        }
    }

    /** Updates, inserts and deletes rows of 4 KB, of which it never has more than 25 MB. Prints its size after each round. */
    static final class Application {
        public static void main(String[] arguments) throws Exception {
            // The threads take turns, and each has another arena of the allocator.
            List<ExecutorService> threads =
                    Stream.generate(Executors::newSingleThreadExecutor).limit(8).toList();
            try (Connection connection = DriverManager.getConnection(arguments[0]);
                    Statement sql = connection.createStatement()) {
                sql.execute("""
                        CALL FLOTILLA_SET_PLACEMENT('retention_ms', 10000);
                        CREATE TABLE documents(id INT PRIMARY KEY, n INT, body VARBINARY(4000));
                        CREATE TABLE outbox(id INT PRIMARY KEY, body VARBINARY(4000));
                        INSERT INTO documents SELECT x - 1, 0, SECURE_RAND(4000) FROM SYSTEM_RANGE(1, 5000)""");
                for (int round = 0; round < Integer.parseInt(arguments[1]); round++) {
                    String rows = " WHERE id BETWEEN " + round % 10 * 500 + " AND " + (round % 10 * 500 + 499);
                    String writes = "UPDATE documents SET n = n + 1" + rows + "; INSERT INTO outbox SELECT id + "
                            + round / 10 * 5000 + ", body FROM documents" + rows + "; DELETE FROM outbox";
                    threads.get(round / 10 % threads.size())
                            .submit(() -> sql.execute(writes))
                            .get();
                    System.out.println(residentMb());
                }
            } finally {
                threads.forEach(ExecutorService::shutdown);
            }
        }

        private static long residentMb() throws IOException {
            return Files.readAllLines(Path.of("/proc/self/status")).stream()
                    .filter(line -> line.startsWith("VmRSS:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10)
                    .sum();
        }
    }
}
