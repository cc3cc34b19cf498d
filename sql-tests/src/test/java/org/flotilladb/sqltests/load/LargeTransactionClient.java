package org.flotilladb.sqltests.load;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;

/** The client process of {@link LargeTransactionFigure}. It changes a table with rows of 200 bytes and two indexes in random order. */
public final class LargeTransactionClient {
    private static final int BATCH_ROWS = 1000;

    /** What the client can do. Each step but the first two expects the rows of INSERT. */
    enum Step {
        /** Fills the table before it has indexes, which H2 does many times faster than INSERT. */
        LOAD,
        INSERT,
        UPDATE,
        /** The same as UPDATE, with a commit for each thousand rows. */
        BATCHES,
        MERGE,
        DELETE
    }

    private final String url;
    private final int rows;
    private final Connection connection;
    private final Statement statement;

    private LargeTransactionClient(String url, int rows, Connection connection) throws SQLException {
        this.url = url;
        this.rows = rows;
        this.connection = connection;
        this.statement = connection.createStatement();
    }

    /** What the client does besides the steps. */
    enum Checks {
        NONE,
        /** Rolls each statement back first, reads during its commit, and compares rows and index afterwards. */
        ALL
    }

    /** Arguments: the URL, the number of rows, the checks, and the steps. */
    public static void main(String[] args) throws Exception {
        try (Connection connection = DriverManager.getConnection(args[0])) {
            LargeTransactionClient client = new LargeTransactionClient(args[0], Integer.parseInt(args[1]), connection);
            for (String step : List.of(args).subList(3, args.length)) {
                client.run(Step.valueOf(step), Checks.valueOf(args[2]));
            }
        }
    }

    private void run(Step step, Checks checks) throws Exception {
        statement.execute("CREATE TABLE IF NOT EXISTS t (id BIGINT PRIMARY KEY, k BIGINT, u BIGINT, v VARCHAR(200))");
        if (step == Step.LOAD) {
            inBatches(Step.INSERT);
        }
        statement.execute("CREATE INDEX IF NOT EXISTS t_k ON t (k)");
        statement.execute("CREATE UNIQUE INDEX IF NOT EXISTS t_u ON t (u)");
        if (step == Step.BATCHES) {
            long beganNs = System.nanoTime();
            inBatches(Step.UPDATE);
            print(step, beganNs, System.nanoTime());
        } else if (step != Step.LOAD) {
            connection.setAutoCommit(false);
            measure(step, checks);
            connection.setAutoCommit(true);
        }
    }

    private void inBatches(Step step) throws SQLException {
        for (int first = 1; first <= rows; first += BATCH_ROWS) {
            statement.executeUpdate(sql(step, first, Math.min(rows, first + BATCH_ROWS - 1)));
        }
    }

    private void measure(Step step, Checks checks) throws Exception {
        boolean isChecked = checks == Checks.ALL;
        Sums before = isChecked ? sums("") : null;
        if (isChecked) {
            statement.executeUpdate(sql(step, 1, rows));
            connection.rollback();
            check("the rows after the rollback", sums(""), before);
        }
        System.out.println("begins " + step);
        long beganNs = System.nanoTime();
        check("the changed rows", statement.executeUpdate(sql(step, 1, rows)), rows);
        long writtenNs = System.nanoTime();
        AtomicityReader reader = new AtomicityReader(url, rows);
        if (isChecked) {
            reader.start();
        }
        connection.commit();
        print(step, beganNs, writtenNs);
        if (isChecked) {
            reader.end();
            System.out.println("  reads during the commit: " + reader);
            check("the reads that saw a part", reader.torn(), 0);
            Sums after = sums("");
            check("the rows", after.count(), before.count() + addedRows(step));
            check("the index", sums(" USE INDEX (t_k) WHERE k >= 0"), after);
        }
    }

    private int addedRows(Step step) {
        return step == Step.INSERT ? rows : step == Step.MERGE ? rows / 2 : step == Step.DELETE ? -rows : 0;
    }

    private String sql(Step step, int first, int last) {
        String range = " WHERE id BETWEEN " + first + " AND " + last;
        return switch (step) {
            case LOAD, INSERT ->
                "INSERT INTO t SELECT x, MOD(x * 7919, 1000003), MOD(x * 104729, 100000007), x || REPEAT('x', 170)"
                        + " FROM SYSTEM_RANGE(" + first + ", " + last + ")";
            case UPDATE, BATCHES -> "UPDATE t SET k = k + 1, v = 'y' || v" + range;
            case MERGE ->
                "MERGE INTO t USING SYSTEM_RANGE(" + (first + rows / 2) + ", " + (last + rows / 2) + ") r ON t.id = r.x"
                        + " WHEN MATCHED THEN UPDATE SET k = k + 1"
                        + " WHEN NOT MATCHED THEN INSERT VALUES (x, x, -x, REPEAT('z', 170))";
            case DELETE -> "DELETE FROM t" + range;
        };
    }

    private record Sums(long count, long ofKeys) {}

    private Sums sums(String way) throws SQLException {
        try (ResultSet result = statement.executeQuery("SELECT COUNT(*), SUM(k) FROM t" + way)) {
            result.next();
            return new Sums(result.getLong(1), result.getLong(2));
        }
    }

    private static void check(String what, Object value, Object wanted) {
        if (!value.equals(wanted)) {
            throw new IllegalStateException(what + ": " + value + " instead of " + wanted);
        }
    }

    private static void print(Step step, long beganNs, long writtenNs) {
        long endNs = System.nanoTime();
        System.out.printf(
                Locale.ROOT,
                "%s %.1f s, of which the commit %.1f s%n",
                step,
                (endNs - beganNs) / 1e9,
                (endNs - writtenNs) / 1e9);
    }
}
