package org.flotilladb.tools.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("heavy")
class BenchTest {

    private static final String URL = "jdbc:h2:mem:benchtest";

    @Test
    void benchRunsEachWorkloadWithEachClientCount() throws Exception {
        String table = run(options(List.of(BenchmarkWorkload.values()), false));
        assertEquals(2 + 2 * BenchmarkWorkload.values().length, table.lines().count(), table);
        for (BenchmarkWorkload workload : BenchmarkWorkload.values()) {
            assertTrue(table.contains(workload.label()), table);
        }
    }

    @Test
    void tpcbKeepsBalancesConsistent() throws Exception {
        try (Connection keeper = DriverManager.getConnection(URL);
                Statement statement = keeper.createStatement()) {
            String json = run(options(List.of(BenchmarkWorkload.TPCB), true));
            assertTrue(json.contains("\"workload\":\"tpcb\",\"clients\":3,\"operations\":"), json);
            try (ResultSet sums = statement.executeQuery(
                    "SELECT (SELECT SUM(balance) FROM bench_accounts), (SELECT SUM(balance) FROM bench_tellers),"
                            + " (SELECT SUM(balance) FROM bench_branches), (SELECT SUM(amount) FROM bench_history)")) {
                sums.next();
                for (int i = 2; i <= 4; i++) {
                    assertEquals(sums.getLong(1), sums.getLong(i));
                }
            }
        }
    }

    @Test
    void orderEntryDeliversOrdersAndDetectsLostUpdates() throws Exception {
        try (Connection db = DriverManager.getConnection(URL);
                Statement statement = db.createStatement()) {
            BenchmarkSchema.load(db, EnumSet.of(BenchmarkWorkload.TPCC), 100, 2, 1);
            BenchmarkWorkload.Client client = BenchmarkWorkload.TPCC.client(
                    new BenchConnection(db, false),
                    new BenchmarkWorkload.Size(100, 2, new AtomicLong(), false),
                    new SplittableRandom(1));
            for (int i = 0; i < 150; i++) {
                client.run();
            }
            OrderSchema.checkSums(db);
            assertTrue(statement.executeUpdate("DELETE FROM bench_order_line WHERE delivered = 1") > 0);
            assertThrows(SQLException.class, () -> OrderSchema.checkSums(db));
        }
    }

    @Test
    void comparisonPrintsRatiosAndDetectsLostUpdates() throws Exception {
        List<BenchmarkWorkload> workloads = List.of(BenchmarkWorkload.TRANSFER);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (Connection keeper = DriverManager.getConnection(URL);
                Statement statement = keeper.createStatement()) {
            new ComparisonRunner(options(workloads, false), 100)
                    .run(
                            () -> DriverManager.getConnection("jdbc:flotilla:mem:compared"),
                            () -> DriverManager.getConnection(URL),
                            new PrintStream(out, true, StandardCharsets.UTF_8));
            String table = out.toString(StandardCharsets.UTF_8);
            assertTrue(table.contains("200 rows in 4 Regions, compared with 100 rows"), table);
            assertEquals(
                    2,
                    table.lines()
                            .filter(line -> line.matches("\\| transfer .* \\d+\\.\\d\\d \\|"))
                            .count(),
                    table);

            statement.execute("UPDATE bench_accounts SET balance = balance + 1 WHERE id = 0");
            assertTrue(assertThrows(SQLException.class, () -> BenchmarkSchema.checkSums(keeper, workloads))
                    .getMessage()
                    .contains("lost or repeated"));
        }
    }

    @Test
    void leaderOptionMovesEachRegionToThatNode() throws Exception {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:bench-leaders;NODES=3");
                Statement statement = db.createStatement()) {
            statement.execute("CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
            BenchmarkSchema.load(db, EnumSet.of(BenchmarkWorkload.POINT_READ), 10, 1, 2);
            for (String address : List.of("memory:2", "memory:3")) {
                RegionLeaders.move(db, address);
                try (ResultSet leaders =
                        statement.executeQuery("SELECT LISTAGG(DISTINCT LEADER) FROM FLOTILLA.REGIONS")) {
                    leaders.next();
                    assertEquals(address, leaders.getString(1));
                }
            }
        }
    }

    @Test
    void clientErrorEndsRun() throws Exception {
        try (Connection keeper = DriverManager.getConnection(URL)) {
            BenchmarkSchema.load(keeper, EnumSet.of(BenchmarkWorkload.POINT_READ), 10, 1, 1);
            BenchmarkWorkload.Size tooLarge = new BenchmarkWorkload.Size(1000, 1, new AtomicLong(10), false);
            LoadRunner runner = new LoadRunner(
                    () -> DriverManager.getConnection(URL),
                    new ProcessorTime(List.of(), null),
                    null,
                    tooLarge,
                    0,
                    60,
                    1);
            SQLException failure = assertThrows(SQLException.class, () -> runner.run(BenchmarkWorkload.POINT_READ, 3));
            assertTrue(failure.getMessage().contains("a row of bench_items is missing"), failure.toString());
        }
    }

    @Test
    void processorTimeParsesAnyProgramName() {
        assertEquals(
                1234 + 56,
                ProcessorTime.ticks("42 (a) (b c) S 1 42 42 0 -1 4194304 100 0 0 0 1234 56 7 8 20 0 30 0 999 1 2"));
    }

    private static BenchmarkRunner.Options options(List<BenchmarkWorkload> workloads, boolean json) {
        List<Long> pids = List.of(ProcessHandle.current().pid());
        return new BenchmarkRunner.Options(
                URL, workloads, List.of(1, 3), 200, 2, 4, null, 0.01, 0.05, 1, pids, json, /* preparesOnce= */ json);
    }

    private static String run(BenchmarkRunner.Options options) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(out, true, StandardCharsets.UTF_8);
        new BenchmarkRunner(options, () -> DriverManager.getConnection(URL))
                .run(print, new PrintStream(new ByteArrayOutputStream()));
        return out.toString(StandardCharsets.UTF_8);
    }
}
