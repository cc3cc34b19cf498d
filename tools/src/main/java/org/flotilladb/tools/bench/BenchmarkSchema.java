package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Creates and fills the tables of the benchmark. The SQL is standard, so that other databases accept it. */
final class BenchmarkSchema {

    static final int TELLERS_PER_BRANCH = 10;

    private static final int BATCH = 500;
    private static final String FILLER = "the quick brown fox jumps over the lazy dog and comes back at dusk ";

    /** Workloads on bench_accounts and the other tables of TPC-B. */
    private static final Set<BenchmarkWorkload> BANK = EnumSet.of(
            BenchmarkWorkload.TPCB,
            BenchmarkWorkload.TRANSFER,
            BenchmarkWorkload.COUNT,
            BenchmarkWorkload.GROUP,
            BenchmarkWorkload.JOIN);

    /** Workloads on bench_halves. */
    private static final Set<BenchmarkWorkload> HALVES =
            EnumSet.of(BenchmarkWorkload.COMMIT_ONE_REGION, BenchmarkWorkload.COMMIT_TWO_REGIONS);

    private BenchmarkSchema() {}

    /** Whether the database is Flotilla, which has Regions and counters. */
    static boolean isFlotilla(Connection connection) throws SQLException {
        return connection.getMetaData().getURL().startsWith("jdbc:flotilla:");
    }

    /**
     * Drops the tables of earlier runs, and creates the tables of these workloads with {@code rows} rows each.
     *
     * @param regions Flotilla splits bench_items and bench_accounts into so many Regions
     */
    static void load(Connection connection, Set<BenchmarkWorkload> workloads, int rows, int branches, int regions)
            throws SQLException {
        for (String table : new String[] {"items", "halves", "accounts", "tellers", "branches", "history"}) {
            dropIfThere(connection, "bench_" + table);
        }
        for (String table : OrderSchema.TABLES) {
            dropIfThere(connection, "bench_" + table);
        }
        boolean items = workloads.stream().anyMatch(BenchmarkSchema::usesItems);
        boolean bank = workloads.stream().anyMatch(BANK::contains);
        boolean halves = workloads.stream().anyMatch(HALVES::contains);
        connection.setAutoCommit(true);
        try (Statement statement = connection.createStatement()) {
            if (items) {
                statement.execute("CREATE TABLE bench_items (id INT NOT NULL PRIMARY KEY, grp INT NOT NULL,"
                        + " val INT NOT NULL, txt VARCHAR(100) NOT NULL)");
                statement.execute("CREATE INDEX bench_items_grp ON bench_items (grp)");
            }
            if (halves) {
                statement.execute("CREATE TABLE bench_halves (id INT NOT NULL PRIMARY KEY, grp INT NOT NULL,"
                        + " val INT NOT NULL, txt VARCHAR(100) NOT NULL)");
                if (isFlotilla(connection)) {
                    statement.execute("CALL FLOTILLA_SPLIT('BENCH_HALVES', " + rows / 2 + ")");
                }
            }
            if (bank) {
                for (String table : new String[] {"branches", "tellers", "accounts"}) {
                    statement.execute("CREATE TABLE bench_" + table + " (id INT NOT NULL PRIMARY KEY,"
                            + " branch_id INT NOT NULL, balance BIGINT NOT NULL, filler VARCHAR(100) NOT NULL)");
                }
                statement.execute("CREATE TABLE bench_history (id BIGINT NOT NULL PRIMARY KEY, account_id INT NOT NULL,"
                        + " teller_id INT NOT NULL, branch_id INT NOT NULL, amount INT NOT NULL,"
                        + " filler VARCHAR(22) NOT NULL)");
            }
        }
        if (items) {
            split(connection, "BENCH_ITEMS", rows, regions);
            fill(connection, "items", rows, groups(rows));
        }
        if (halves) {
            fill(connection, "halves", rows, groups(rows));
        }
        if (bank) {
            fill(connection, "branches", branches, branches);
            fill(connection, "tellers", branches * TELLERS_PER_BRANCH, branches);
            split(connection, "BENCH_ACCOUNTS", rows, regions);
            fill(connection, "accounts", rows, branches);
        }
        if (workloads.contains(BenchmarkWorkload.TPCC)) {
            OrderSchema.of(rows, branches).load(connection, regions);
        }
    }

    private static boolean usesItems(BenchmarkWorkload workload) {
        return !BANK.contains(workload) && !HALVES.contains(workload) && workload != BenchmarkWorkload.TPCC;
    }

    static void split(Connection connection, String table, int rows, int regions) throws SQLException {
        if (regions == 1 || !isFlotilla(connection)) {
            return;
        }
        String keys = LongStream.range(1, regions)
                .mapToObj(part -> Long.toString(part * rows / regions))
                .distinct()
                .collect(Collectors.joining(", "));
        try (Statement statement = connection.createStatement()) {
            statement.execute("CALL FLOTILLA_SPLIT('" + table + "', " + keys + ")");
        }
    }

    static int groups(int rows) {
        return Math.max(1, rows / 10);
    }

    /** Throws if the workloads have lost or repeated an update: each table must sum up to the amounts of the history. */
    static void checkSums(Connection connection, List<BenchmarkWorkload> workloads) throws SQLException {
        if (workloads.stream().anyMatch(BANK::contains)) {
            for (String table : List.of("accounts", "tellers", "branches")) {
                checkSum(connection, "balance", table, "CAST(amount AS BIGINT)", "history");
            }
        }
        if (workloads.contains(BenchmarkWorkload.TPCC)) {
            OrderSchema.checkSums(connection);
        }
    }

    static void checkSum(Connection connection, String column, String table, String otherColumn, String otherTable)
            throws SQLException {
        long found = sum(connection, column, table);
        long expected = sum(connection, otherColumn, otherTable);
        if (found != expected) {
            throw new SQLException("the sum of bench_" + table + " is " + found + ", but that of bench_" + otherTable
                    + " is " + expected + ": the database has lost or repeated an update");
        }
    }

    private static long sum(Connection connection, String column, String table) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT SUM(" + column + ") FROM bench_" + table)) {
            return rows.next() ? rows.getLong(1) : 0;
        }
    }

    private static void fill(Connection connection, String table, int rows, int groups) throws SQLException {
        fill(connection, table, rows, id -> List.of(id, id % groups, 0, text(id)));
    }

    static void fill(Connection connection, String table, int rows, IntFunction<List<?>> row) throws SQLException {
        String parameters = "?" + ", ?".repeat(row.apply(0).size() - 1);
        connection.setAutoCommit(false);
        try (PreparedStatement insert =
                connection.prepareStatement("INSERT INTO bench_" + table + " VALUES (" + parameters + ")")) {
            for (int id = 0; id < rows; id++) {
                List<?> values = row.apply(id);
                for (int i = 0; i < values.size(); i++) {
                    insert.setObject(i + 1, values.get(i));
                }
                insert.addBatch();
                if ((id + 1) % BATCH == 0 || id == rows - 1) {
                    insert.executeBatch();
                    connection.commit();
                }
            }
        }
        connection.setAutoCommit(true);
    }

    /** Returns about 80 characters that differ between rows. */
    static String text(long id) {
        return Long.toString(id * 0x9E3779B97F4A7C15L, 36) + FILLER;
    }

    /** Drops a table if it exists. Not every database supports {@code IF EXISTS}. */
    private static void dropIfThere(Connection connection, String table) throws SQLException {
        boolean there = false;
        try (ResultSet tables =
                connection.getMetaData().getTables(null, null, "%", new String[] {"TABLE", "BASE TABLE"})) {
            while (tables.next()) {
                there |= table.equalsIgnoreCase(tables.getString("TABLE_NAME"));
            }
        }
        if (there) {
            try (Statement statement = connection.createStatement()) {
                statement.execute("DROP TABLE " + table);
            }
        }
    }
}
