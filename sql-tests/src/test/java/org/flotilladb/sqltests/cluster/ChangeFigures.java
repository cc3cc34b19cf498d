package org.flotilladb.sqltests.cluster;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures the delay and the cost of listeners and of the log of backups in three application processes, and what an hour of history costs a database. */
@Tag("figures")
class ChangeFigures {
    private static final int SECONDS = Integer.getInteger("flotilla.seconds", 10);
    private static final int ROUNDS = Integer.getInteger("flotilla.rounds", 3);
    private static final int SMALL_ROWS = 10_000;
    private static final int LARGE_ROWS = 100_000 * Math.min(10, SECONDS);
    private static final long TIMEOUT_MS = 300_000;

    private final List<JavaProcess> instances = new ArrayList<>();
    private final BlockingQueue<Long> heardNs = new LinkedBlockingQueue<>();
    private final Semaphore answers = new Semaphore(0);
    private final Random random = new Random(1);

    @TempDir
    private Path folder;

    private Connection writer;

    private interface Work {
        void run() throws SQLException;
    }

    @AfterEach
    void stop() throws SQLException {
        try (Connection unused = writer) {
            instances.forEach(JavaProcess::close);
        }
    }

    @Test
    void measureWritersBesideListeners() throws Exception {
        startInstances();
        fill("small", SMALL_ROWS);
        // On two cores, the JIT compilers take half of the time in the first minutes.
        for (String listener : List.of("", "small 10")) {
            tell(instances, listener);
            rate(8 * SECONDS, () -> update("small", SMALL_ROWS));
        }
        // The first restarts of the listeners take paths that the compiled code has left out, and so discard it.
        Switch listeners = isOn -> tell(instances, isOn ? "small 100" : "");
        compare("listeners while the JVMs warm up", 3 * ROUNDS, SECONDS / 3 + 1, listeners);
        compare("three listeners of their table", 4 * ROUNDS, SECONDS / 3 + 1, listeners);
    }

    @Test
    void measureListeners() throws Exception {
        startInstances();
        fill("small", SMALL_ROWS);
        fill("large", LARGE_ROWS);
        tell(instances, "small 100");
        rate(5 * SECONDS, () -> update("small", SMALL_ROWS));
        tell(instances, "");
        for (int intervalMs : List.of(100, 10)) {
            delay("small", SMALL_ROWS, intervalMs);
            delay("large", LARGE_ROWS, intervalMs);
        }
        // At ten reads a second, the JVMs would need an hour to compile them.
        tell(instances, "large 1");
        TimeUnit.SECONDS.sleep(4L * SECONDS);
        for (String listener : List.of("", "large 100")) {
            tell(instances, listener);
            long beforeMs = processorMs();
            TimeUnit.SECONDS.sleep(2L * SECONDS);
            System.out.printf(
                    "three idle instances %s listeners: %.1f %% of a core%n",
                    listener.isEmpty() ? "without" : "with", (processorMs() - beforeMs) / 20.0 / SECONDS);
        }
    }

    @Test
    void measureLogOfBackups() throws Exception {
        startInstances();
        fill("small", SMALL_ROWS);
        Switch log = isOn -> {
            run("CALL FLOTILLA_SCHEDULE_BACKUP('" + folder.resolve("backups") + "', '1d', 1"
                    + (isOn ? ", '10s')" : ")"));
            while (!writer.createStatement()
                    .executeQuery("SELECT 1 FROM FLOTILLA_BACKUP_STATUS() WHERE STATE = 'DONE'")
                    .next()) {
                update("small", SMALL_ROWS);
            }
        };
        log.set(true);
        rate(4 * SECONDS, () -> update("small", SMALL_ROWS));
        compare("the log of a backup", 2 * ROUNDS, SECONDS, log);
    }

    private interface Switch {
        void set(boolean isOn) throws Exception;
    }

    /** Each round measures without and with, in changing order, so that JVMs which still get faster favor neither. */
    private void compare(String what, int rounds, int seconds, Switch feature) throws Exception {
        long[] sums = new long[2];
        List<String> ratios = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            long[] rates = new long[2];
            for (int side : List.of(round % 2, 1 - round % 2)) {
                feature.set(side == 1);
                rates[side] = rate(seconds, () -> update("small", SMALL_ROWS));
                sums[side] += rates[side];
            }
            ratios.add("%.2f".formatted(rates[1] / (double) rates[0]));
        }
        System.out.printf(
                "updates per second: %d alone, %.2f of that beside %s; rounds: %s%n",
                sums[0] / rounds, sums[1] / (double) sums[0], what, ratios);
    }

    /** Versions pile up for the retention time, so a rate that falls from round to round would fall for an hour. */
    @Test
    void measureHistory() throws Exception {
        writer = DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("history"));
        fill("hot", 100);
        run("CREATE TABLE queue (id BIGINT GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, due BIGINT, v VARCHAR)");
        run("CREATE INDEX ON queue (due); CREATE SEQUENCE turns");
        for (int round = 0; round <= 2 * ROUNDS; round++) {
            long updates = rate(SECONDS / 2 + 1, () -> update("hot", 1));
            long scans = rate(1, () -> run("SELECT SUM(n + 1) FROM hot"));
            long jobs = rate(SECONDS / 2 + 1, () -> {
                run(
                        "INSERT INTO queue (due, v) SELECT NEXT VALUE FOR turns, REPEAT('v', 100) FROM SYSTEM_RANGE(1, 10)");
                run("DELETE FROM queue WHERE id IN (SELECT id FROM queue ORDER BY due LIMIT 10)");
            });
            long polls = rate(1, () -> run("SELECT id FROM queue ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"));
            System.out.printf(
                    "per second: %d updates of a hot row, %d scans of its table, %d jobs through a queue, %d polls of the empty queue%n",
                    updates, scans, 10 * jobs, polls);
        }
    }

    private void startInstances() throws Exception {
        List<String> addresses =
                Stream.generate(ReservedPorts::address).limit(3).toList();
        for (int i = 0; i < addresses.size(); i++) {
            instances.add(ListeningInstance.start(folder, addresses, i, List.of(), line -> {
                if (line.startsWith("got")) {
                    heardNs.add(System.nanoTime());
                } else if (line.equals("ok")) {
                    answers.release();
                }
            }));
        }
        for (JavaProcess instance : instances) {
            instance.awaitOutput("started"::equals, TIMEOUT_MS);
        }
        writer = DriverManager.getConnection("jdbc:flotilla://" + String.join(",", addresses) + "/main");
    }

    private void tell(List<JavaProcess> some, String listener) throws Exception {
        for (JavaProcess instance : some) {
            instance.send(listener + "\n");
        }
        answers.acquire(some.size());
    }

    private void delay(String table, int rows, int intervalMs) throws Exception {
        tell(instances.subList(0, 1), table + " " + intervalMs);
        heardNs.clear();
        List<Long> delaysNs = new ArrayList<>();
        long beforeMs = processorMs();
        while (delaysNs.size() < 10 * SECONDS) {
            TimeUnit.MILLISECONDS.sleep(random.nextInt(intervalMs));
            update(table, rows);
            long committedNs = System.nanoTime();
            delaysNs.add(heardNs.take() - committedNs);
        }
        delaysNs.sort(null);
        System.out.printf(
                "%d rows, interval %d ms: from commit to listener %.1f ms (median), %.1f ms (p95); %.1f ms of processor for each%n",
                rows,
                intervalMs,
                delaysNs.get(delaysNs.size() / 2) / 1e6,
                delaysNs.get(delaysNs.size() * 95 / 100) / 1e6,
                (processorMs() - beforeMs) / (double) delaysNs.size());
    }

    private long processorMs() {
        return instances.stream()
                .flatMap(each ->
                        ProcessHandle.of(each.pid())
                                .flatMap(handle -> handle.info().totalCpuDuration())
                                .stream())
                .mapToLong(each -> each.toMillis())
                .sum();
    }

    private void fill(String table, int rows) throws SQLException {
        run("CREATE TABLE " + table + " (id BIGINT PRIMARY KEY, n BIGINT, v VARCHAR)");
        for (int first = 1; first <= rows; first += SMALL_ROWS) {
            run("INSERT INTO " + table + " SELECT x, 0, REPEAT('v', 50) FROM SYSTEM_RANGE(" + first + ", "
                    + Math.min(rows, first + SMALL_ROWS - 1) + ")");
        }
    }

    private void update(String table, int rows) throws SQLException {
        try (PreparedStatement update = writer.prepareStatement("UPDATE " + table + " SET n = n + 1 WHERE id = ?")) {
            update.setInt(1, 1 + random.nextInt(rows));
            update.executeUpdate();
        }
    }

    private static long rate(int seconds, Work work) throws SQLException {
        long untilNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        long count = 0;
        for (; System.nanoTime() < untilNs; count++) {
            work.run();
        }
        return count / seconds;
    }

    private void run(String sql) throws SQLException {
        try (Statement statement = writer.createStatement()) {
            statement.execute(sql);
        }
    }
}
