package org.flotilladb.sqltests.leaks;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.FlotillaDataSource;

/**
 * Concurrently opens and closes databases with each form of URL, and changes tables so that catalog mirrors are
 * replaced. Prints "nothing left" if objects, heap, threads and open files are the same as after the first repetitions;
 * otherwise prints the differences.
 */
public final class RepeatedUse {
    private static final int WARM_UP = 10;
    private static final long MAX_HEAP_GROWTH_BYTES = 5_000_000;
    /**
     * Threads end some time after the last database was closed. The rows of a thousand truncated tables are deleted one
     * table after the other.
     */
    private static final int MAX_CHECKS = 400;

    private static final long CHECK_INTERVAL_NS = 500_000_000;

    /** An operation that must not leak resources. */
    private interface Use {
        void run() throws SQLException;
    }

    private RepeatedUse() {}

    /**
     * @param arguments a directory, two free ports, the number of node starts, and the number of all other repetitions
     */
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        String address = "127.0.0.1:" + arguments[1];
        int starts = Integer.parseInt(arguments[3]);
        int repetitions = Integer.parseInt(arguments[4]);
        String server = "jdbc:flotilla:node:" + directory.resolve("server") + ";LISTEN=" + address;
        String node = "jdbc:flotilla:node:" + directory.resolve("node") + ";LISTEN=127.0.0.1:" + arguments[2];
        try (FlotillaDataSource served = source(server);
                Connection serving = served.getConnection();
                FlotillaDataSource truncating = source("jdbc:flotilla:file:" + directory.resolve("truncated"));
                Connection truncated = truncating.getConnection();
                FlotillaDataSource altering = source("jdbc:flotilla:mem:altered");
                Connection altered = altering.getConnection()) {
            execute(serving, "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR)");
            execute(truncated, "CREATE TABLE t (id INT PRIMARY KEY)");
            // A truncated table is a part of the history, which lasts an hour by default.
            execute(truncated, "CALL FLOTILLA_SET_PLACEMENT('retention_ms', '10000')");
            execute(altered, "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR)");
            execute(altered, "INSERT INTO t VALUES (1, 'no number')");
            List<Use> uses = List.of(
                    () -> openAndClose("jdbc:flotilla:mem:opened"),
                    () -> openAndClose("jdbc:flotilla:file:" + directory.resolve("opened")),
                    () -> openAndClose("jdbc:flotilla://" + address + "/main"),
                    () -> truncate(truncated),
                    () -> failToAlter(altered));
            LongAdder startNs = new LongAdder();
            Use start = () -> {
                long beganNs = System.nanoTime();
                openAndClose(node);
                startNs.add(System.nanoTime() - beganNs);
            };
            repeat(start, WARM_UP, uses, WARM_UP);
            ResourceFootprint before = ResourceFootprint.take();
            System.out.println("after " + WARM_UP + " repetitions: " + before);
            startNs.reset();
            repeat(start, starts, uses, repetitions);
            System.out.println("after " + starts + " more starts of a node: " + startNs.sum() / 1_000_000 / starts
                    + " ms for each");
            report(before, Math.min(starts, repetitions));
        }
    }

    private static void report(ResourceFootprint before, int repetitions) {
        List<String> grown = List.of();
        for (int look = 0; look < MAX_CHECKS; look++) {
            ResourceFootprint now = ResourceFootprint.take();
            grown = now.grownSince(before, repetitions, MAX_HEAP_GROWTH_BYTES);
            if (grown.isEmpty()) {
                System.out.println("after " + repetitions + " more: " + now);
                System.out.println("nothing left");
                return;
            }
            LockSupport.parkNanos(CHECK_INTERVAL_NS);
        }
        System.out.println("left by " + repetitions + " repetitions: " + String.join(", ", grown));
    }

    /** Runs each operation on its own thread. */
    private static void repeat(Use start, int starts, List<Use> uses, int times) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(uses.size() + 1);
        try {
            List<Future<?>> running = new ArrayList<>();
            running.add(threads.submit(() -> repeat(start, starts)));
            uses.forEach(use -> running.add(threads.submit(() -> repeat(use, times))));
            for (Future<?> each : running) {
                each.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private static Void repeat(Use use, int times) throws SQLException {
        for (int i = 0; i < times; i++) {
            use.run();
        }
        return null;
    }

    private static FlotillaDataSource source(String url) {
        return new FlotillaDataSource(url, "sa", "");
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static void openAndClose(String url) throws SQLException {
        try (FlotillaDataSource source = source(url);
                Connection connection = source.getConnection()) {
            execute(connection, "CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY, v VARCHAR)");
            try (PreparedStatement merge = connection.prepareStatement("MERGE INTO t VALUES (?, ?)")) {
                merge.setInt(1, 1);
                merge.setString(2, "v");
                merge.executeUpdate();
            }
        }
    }

    /** TRUNCATE gives a table with more than 1,000 rows a new number, and the catalog mirror is replaced. */
    private static void truncate(Connection connection) throws SQLException {
        execute(connection, "INSERT INTO t SELECT x FROM SYSTEM_RANGE(1, 1001)");
        execute(connection, "TRUNCATE TABLE t");
    }

    private static void failToAlter(Connection connection) throws SQLException {
        try {
            execute(connection, "ALTER TABLE t ALTER COLUMN v SET DATA TYPE INT");
        } catch (SQLException e) {
            if ("22018".equals(e.getSQLState())) {
                return;
            }
            throw e;
        }
        throw new IllegalStateException("the text became a number");
    }
}
