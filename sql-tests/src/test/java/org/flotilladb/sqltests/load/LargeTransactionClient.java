package org.flotilladb.sqltests.load;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.flotilladb.driver.DatabaseAccess;

/**
 * The client process of {@link LargeTransactionFigure}. It runs one large transaction, and reads concurrently with its
 * commit.
 */
public final class LargeTransactionClient {
    private static final int BATCH = 1000;
    /** The order of the index entries differs from the order of the rows. */
    private static final long SPREAD = 7919;

    private static final long KINDS = 1_000_003;

    /** The ways to insert the rows. */
    enum Way {
        BATCHES("JDBC batches of " + BATCH),
        SELECT("one INSERT INTO ... SELECT ... FROM SYSTEM_RANGE");

        private final String description;

        Way(String description) {
            this.description = description;
        }

        String description() {
            return description;
        }
    }

    private final String url;
    private final int rows;
    private boolean missed;

    private LargeTransactionClient(String url, int rows) {
        this.url = url;
        this.rows = rows;
    }

    /** Arguments: the URL, the way to insert, and the number of rows. The exit code is 1 if a check fails. */
    public static void main(String[] args) throws Exception {
        LargeTransactionClient client = new LargeTransactionClient(args[0], Integer.parseInt(args[2]));
        client.run(Way.valueOf(args[1]));
        System.exit(client.missed ? 1 : 0);
    }

    static void print(String what, Object value) {
        System.out.println(String.format("%-40s %s", what, value));
    }

    private void check(String what, long value, long wanted) {
        print(what, value == wanted ? value : value + " instead of " + wanted + "; MISSED");
        missed |= value != wanted;
    }

    private static String seconds(long sinceNs) {
        return String.format("%.1f s", (System.nanoTime() - sinceNs) / 1e9);
    }

    private void run(Way way) throws Exception {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id BIGINT PRIMARY KEY, k BIGINT, v VARCHAR(100))");
            statement.execute("CREATE INDEX t_k ON t (k)");
            connection.setAutoCommit(false);
            long beginNs = System.nanoTime();
            if (way == Way.BATCHES) {
                insertBatches(connection);
            } else {
                check("rows inserted", statement.executeUpdate(insertSelect()), rows);
            }
            print("load", seconds(beginNs));
            commit(connection);
            readBack(statement);
            print("requests that the router repeated", DatabaseAccess.retries(url));
        }
    }

    private String insertSelect() {
        return "INSERT INTO t SELECT x, MOD(x * " + SPREAD + ", " + KINDS + "), 'row ' || x || '" + "x".repeat(70)
                + "' FROM SYSTEM_RANGE(1, " + rows + ")";
    }

    private void insertBatches(Connection connection) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?, ?, ?)")) {
            for (long id = 1; id <= rows; id++) {
                insert.setLong(1, id);
                insert.setLong(2, id * SPREAD % KINDS);
                insert.setString(3, "row " + id + "x".repeat(70));
                insert.addBatch();
                if (id % BATCH == 0 || id == rows) {
                    insert.executeBatch();
                }
            }
        }
    }

    /** Commits while another connection checks that it never sees the first row without the last. */
    private void commit(Connection connection) throws Exception {
        AtomicityReader reader = new AtomicityReader(url, rows);
        reader.start();
        long beginNs = System.nanoTime();
        connection.commit();
        print("commit", seconds(beginNs));
        reader.end();
        check("concurrent reads that saw only a part", reader.torn(), 0);
        print("concurrent reads", reader);
    }

    private void readBack(Statement statement) throws SQLException {
        long beginNs = System.nanoTime();
        try (ResultSet result = statement.executeQuery("SELECT COUNT(*), SUM(id) FROM t")) {
            result.next();
            check("rows found", result.getLong(1), rows);
            check("sum of their ids", result.getLong(2), (long) rows * (rows + 1) / 2);
        }
        print("read back", seconds(beginNs));
        long sum = 0;
        for (long id = 1; id <= rows; id++) {
            sum += id * SPREAD % KINDS;
        }
        beginNs = System.nanoTime();
        try (ResultSet result = statement.executeQuery("SELECT COUNT(*), SUM(k) FROM t USE INDEX (t_k) WHERE k >= 0")) {
            result.next();
            check("rows found by the index", result.getLong(1), rows);
            check("sum of the indexed column", result.getLong(2), sum);
        }
        print("read back by the index", seconds(beginNs));
    }
}
