package org.flotilladb.tools.bench;

import java.math.BigDecimal;
import java.math.MathContext;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Times a read, a write and a report on a small and a large table, in turn at two URLs, and prints a row of a table for each size.
 * Arguments: the name of the row, the measured URL, and that of its peer. The tables stay, so that other ways into a database need no load.
 */
public final class WaysBenchmark {
    private static final List<Integer> SIZES = List.of(1000, 1_000_000);
    private static final int GROUPS = 10;
    private static final int BATCH_ROWS = 1000;
    private static final int WARM_UP_ROUNDS = Integer.getInteger("ways.warmUpSeconds", 10);
    private static final int ROUNDS = 3;
    private static final long ROUND_NS = 500_000_000;

    private enum Operation {
        READ("SELECT note FROM @ WHERE id = ?", 1),
        WRITE("UPDATE @ SET amount = amount + 1 WHERE id = ?", 1),
        /** The parameter selects all rows, and keeps H2 from reusing the last result. */
        REPORT("SELECT kind, COUNT(*), SUM(amount) FROM @ WHERE amount + ? >= 0 GROUP BY kind", GROUPS);

        private final String sql;
        private final int rows;

        Operation(String sql, int rows) {
            this.sql = sql;
            this.rows = rows;
        }
    }

    private WaysBenchmark() {}

    public static void main(String[] arguments) throws SQLException {
        try (Connection ours = DriverManager.getConnection(arguments[1]);
                Connection theirs = DriverManager.getConnection(arguments[2])) {
            for (int rows : SIZES) {
                fill(ours, rows);
                fill(theirs, rows);
            }
            // The first operation would otherwise pay for the compilation of all.
            for (int rows : SIZES) {
                for (Operation operation : Operation.values()) {
                    compare(ours, theirs, operation, rows, WARM_UP_ROUNDS);
                }
            }
            for (int rows : SIZES) {
                StringBuilder line = new StringBuilder(String.format(Locale.ROOT, "| %s | %,d |", arguments[0], rows));
                for (Operation operation : Operation.values()) {
                    line.append(compare(ours, theirs, operation, rows, ROUNDS));
                }
                System.out.println(line);
            }
        }
    }

    private static void fill(Connection connection, int rows) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE IF NOT EXISTS ways_" + rows
                    + " (id INT PRIMARY KEY, kind INT, amount INT, note VARCHAR(100))");
            ResultSet count = statement.executeQuery("SELECT COUNT(*) FROM ways_" + rows);
            count.next();
            int present = count.getInt(1);
            connection.setAutoCommit(false);
            try (PreparedStatement insert =
                    connection.prepareStatement("INSERT INTO ways_" + rows + " VALUES (?, ?, 0, ?)")) {
                for (int id = present; id < rows; ) {
                    for (int end = Math.min(rows, id + BATCH_ROWS); id < end; id++) {
                        insert.setInt(1, id);
                        insert.setInt(2, id % GROUPS);
                        insert.setString(3, BenchmarkSchema.text(id));
                        insert.addBatch();
                    }
                    insert.executeBatch();
                    connection.commit();
                }
            }
            connection.setAutoCommit(true);
        }
    }

    /** Returns a cell with the time of ours, and how many times as fast it is. */
    private static String compare(Connection ours, Connection theirs, Operation operation, int rows, int rounds)
            throws SQLException {
        String sql = operation.sql.replace("@", "ways_" + rows);
        try (PreparedStatement one = ours.prepareStatement(sql);
                PreparedStatement other = theirs.prepareStatement(sql)) {
            double[] oursMs = new double[rounds];
            double[] theirsMs = new double[rounds];
            for (int round = 0; round < rounds; round++) {
                oursMs[round] = meanMs(one, operation, rows);
                theirsMs[round] = meanMs(other, operation, rows);
            }
            Arrays.sort(oursMs);
            Arrays.sort(theirsMs);
            return " " + twoDigits(oursMs[rounds / 2]) + " ms (" + twoDigits(theirsMs[rounds / 2] / oursMs[rounds / 2])
                    + ") |";
        }
    }

    private static String twoDigits(double value) {
        return BigDecimal.valueOf(value).round(new MathContext(2)).toPlainString();
    }

    private static double meanMs(PreparedStatement statement, Operation operation, int rows) throws SQLException {
        long beganNs = System.nanoTime();
        int count = 0;
        for (; System.nanoTime() - beganNs < ROUND_NS; count++) {
            statement.setInt(1, ThreadLocalRandom.current().nextInt(rows));
            int found = 0;
            if (statement.execute()) {
                for (ResultSet result = statement.getResultSet(); result.next(); ) {
                    found += result.getObject(1) == null ? 0 : 1;
                }
            } else {
                found = statement.getUpdateCount();
            }
            if (found != operation.rows) {
                throw new IllegalStateException(found + " rows for " + operation.sql);
            }
        }
        return (System.nanoTime() - beganNs) / 1e6 / count;
    }
}
