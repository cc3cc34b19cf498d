package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the migrations of a database with a schema for each tenant, on three instances that serve the other tenants meanwhile. The test
 * prints the times, and asserts that no request fails.
 */
@Tag("figures")
@Timeout(3000)
class TenantFigures {
    private static final int TENANTS = Integer.getInteger("flotilla.tenants", 500);
    private static final int GROUP = TENANTS / 10;
    private static final int TABLES = 10;
    private static final int CLIENTS = 4;
    private static final int PAUSE_MS = 40;
    private static final int REPORT_MS = 3000;
    private static final long WAIT_MS = 1_000_000;

    @Test
    void measureMigrations(@TempDir Path folder) throws Exception {
        List<String> addresses = ReservedPorts.addresses(3);
        List<JavaProcess> instances = new ArrayList<>();
        try {
            for (String address : addresses) {
                String url = "jdbc:flotilla:node:" + folder.resolve("node" + instances.size()) + ";LISTEN=" + address
                        + ";PEERS=" + String.join(",", addresses) + ";SLOW_STATEMENT_MS=-1";
                List<String> options = List.of("-Xmx512m", "-Dflotilla.tenants=" + TENANTS);
                instances.add(JavaProcess.start(
                        folder, JavaProcess.command(options, Instance.class.getName(), List.of(url)), line -> {}));
            }
            ask(instances.getFirst(), "prepare 0");
            for (JavaProcess each : instances) {
                ask(each, "serve 0");
            }
            measure(instances, "create");
            measure(instances, "alter");
            for (JavaProcess each : instances) {
                ask(each, "report 0");
            }
            measure(instances, "index");
        } finally {
            instances.forEach(JavaProcess::close);
        }
    }

    private static void measure(List<JavaProcess> instances, String migration) throws Exception {
        for (JavaProcess each : instances) {
            ask(each, "before " + migration);
        }
        System.out.println(
                migration + ", ms for each " + GROUP + " tenants: " + ask(instances.getFirst(), "run " + migration));
        for (JavaProcess each : instances) {
            System.out.println("  instance " + instances.indexOf(each) + ": " + ask(each, "after " + migration));
        }
    }

    private static String ask(JavaProcess instance, String command) throws Exception {
        instance.send(command + "\n");
        String answer = instance.awaitOutput(line -> line.startsWith(command + ": ") || line.equals("failed"), WAIT_MS);
        assertTrue(answer.startsWith(command), instance::toString);
        return answer.substring(command.length() + 2);
    }

    /** An application. It runs the commands of its input, and ends at the first error. */
    static final class Instance {
        private final Recorder queries = new Recorder(3);
        private final Recorder updates = new Recorder(3);
        /** The longest query beside each group of tenants. */
        private final AtomicLongArray longestMs = new AtomicLongArray(TENANTS / GROUP);

        private final String url;

        Instance(String url) {
            this.url = url;
        }

        static void main(String[] arguments) throws Exception {
            Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
                e.printStackTrace();
                IO.println("failed");
                Runtime.getRuntime().halt(1);
            });
            Instance instance = new Instance(arguments[0]);
            try (Connection connection = DriverManager.getConnection(instance.url);
                    Statement sql = connection.createStatement()) {
                for (String line; (line = IO.readln()) != null; ) {
                    IO.println(line + ": " + instance.run(line, sql));
                }
            }
        }

        private Object run(String command, Statement sql) throws SQLException {
            return switch (command) {
                case "prepare 0" ->
                    sql.execute("CREATE TABLE progress(id INT PRIMARY KEY, ready INT, busy INT) AS VALUES (1, 0, -1)");
                case "serve 0" ->
                    IntStream.range(0, CLIENTS)
                            .mapToObj(i -> repeat(this::serve))
                            .toList();
                case "report 0" -> repeat(Instance::report);
                case "run create" -> migrate(sql, Instance::creation);
                case "run alter" ->
                    migrate(sql, tenant -> List.of("ALTER TABLE s" + tenant + ".t5 ADD note VARCHAR(100)"));
                case "run index" -> migrate(sql, tenant -> List.of("CREATE INDEX ON s" + tenant + ".t5(name)"));
                default ->
                    "queries " + times(queries) + " "
                            + IntStream.range(0, longestMs.length())
                                    .mapToObj(i -> longestMs.getAndSet(i, 0))
                                    .toList() + "; transactions " + times(updates)
                            + (command.startsWith("after") ? "; heap " + heapMb() + " MB" : "");
            };
        }

        private static List<String> creation(int tenant) {
            List<String> statements = new ArrayList<>(List.of("CREATE SCHEMA s" + tenant));
            for (int i = 0; i < TABLES; i++) {
                statements.add(
                        "CREATE TABLE s%d.t%d(id BIGINT GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, name VARCHAR(100), n INT%s)"
                                .formatted(
                                        tenant,
                                        i,
                                        i == 0 ? "" : ", parent BIGINT REFERENCES s" + tenant + ".t" + (i - 1)));
            }
            statements.add("INSERT INTO s" + tenant + ".t0(n) SELECT 0 FROM SYSTEM_RANGE(1, 10)");
            return statements;
        }

        private static List<Long> migrate(Statement sql, IntFunction<List<String>> statements) throws SQLException {
            List<Long> timesMs = new ArrayList<>();
            for (int first = 0; first < TENANTS; first += GROUP) {
                long beganNs = System.nanoTime();
                for (int tenant = first; tenant < first + GROUP; tenant++) {
                    sql.execute("UPDATE progress SET ready = GREATEST(ready, " + tenant + "), busy = " + tenant);
                    for (String each : statements.apply(tenant)) {
                        sql.execute(each);
                    }
                }
                timesMs.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));
            }
            return timesMs;
        }

        private interface Request {
            void run(Connection connection) throws SQLException, InterruptedException;
        }

        private Thread repeat(Request request) {
            return Thread.ofPlatform().daemon().start(() -> {
                try (Connection connection = DriverManager.getConnection(url)) {
                    while (true) {
                        request.run(connection);
                        TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                    }
                } catch (SQLException | InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            });
        }

        /** A query, and in one request of four a transaction, for a tenant that is not being migrated. */
        private void serve(Connection connection) throws SQLException {
            ThreadLocalRandom random = ThreadLocalRandom.current();
            long beganNs = System.nanoTime();
            int[] progress = row(connection, "SELECT ready, busy FROM progress WHERE id = 1");
            int tenant = random.nextInt(progress[0] + 1) - 1;
            if (tenant < 0 || tenant == progress[1]) {
                return;
            }
            assertEquals(10, row(connection, "SELECT COUNT(*), MAX(n) FROM s" + tenant + ".t0")[0]);
            long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
            queries.recordValue(tookMs);
            longestMs.accumulateAndGet(progress[1] / GROUP, tookMs, Math::max);
            if (random.nextInt(4) == 0) {
                beganNs = System.nanoTime();
                connection.setAutoCommit(false);
                try (Statement sql = connection.createStatement()) {
                    sql.execute("UPDATE s" + tenant + ".t0 SET n = n + 1 WHERE id = " + random.nextInt(1, 11));
                    sql.execute("INSERT INTO s" + tenant + ".t1(parent) VALUES 1");
                }
                connection.setAutoCommit(true);
                updates.recordValue(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));
            }
        }

        /** A snapshot keeps its mirror of the catalog. */
        private static void report(Connection connection) throws SQLException, InterruptedException {
            connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            connection.setAutoCommit(false);
            row(connection, "SELECT COUNT(*), MAX(n) FROM s0.t0");
            TimeUnit.MILLISECONDS.sleep(REPORT_MS);
            connection.commit();
        }

        private static int[] row(Connection connection, String query) throws SQLException {
            try (PreparedStatement statement = connection.prepareStatement(query);
                    ResultSet rows = statement.executeQuery()) {
                rows.next();
                return new int[] {rows.getInt(1), rows.getInt(2)};
            }
        }

        private static String times(Recorder recorder) {
            Histogram ms = recorder.getIntervalHistogram();
            return "%d, median %d ms, 99th percentile %d ms, longest %d ms"
                    .formatted(
                            ms.getTotalCount(),
                            ms.getValueAtPercentile(50),
                            ms.getValueAtPercentile(99),
                            ms.getMaxValue());
        }

        private static long heapMb() {
            System.gc();
            return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20;
        }
    }
}
