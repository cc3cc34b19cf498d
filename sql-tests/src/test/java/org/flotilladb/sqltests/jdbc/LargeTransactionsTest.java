package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The limit for the temporary files of transactions, and rollbacks below it. */
@Tag("heavy")
class LargeTransactionsTest {
    private static final AtomicInteger DATABASES = new AtomicInteger();
    /** More rows than the limit permits. */
    private static final int TOO_MANY = 20_000;

    private Connection connection;
    private Statement statement;

    @BeforeEach
    void connect() throws SQLException {
        connection = DriverManager.getConnection("jdbc:flotilla:mem:large" + DATABASES.incrementAndGet()
                + ";MAX_TRANSACTION_BYTES=1000000;MAX_TEMPORARY_BYTES=3000000");
        statement = connection.createStatement();
        statement.execute("CREATE TABLE t (id INT PRIMARY KEY, k INT, v VARCHAR(200))");
        statement.execute("CREATE INDEX t_k ON t (k)");
        connection.setAutoCommit(false);
    }

    @AfterEach
    void close() throws SQLException {
        connection.rollback();
        connection.close();
    }

    @Test
    void statementAboveLimitKeepsTransaction() throws SQLException {
        assertEquals(1000, insert(1, 1000));
        assertTooLarge(assertThrows(SQLException.class, () -> insert(1001, TOO_MANY)));
        assertRows(1000);
        assertEquals(500, insert(1001, 1500));
        connection.commit();
        assertRows(1500);
    }

    @Test
    void rollbackFreesSpace() throws SQLException {
        assertThrows(SQLException.class, () -> insert(1, TOO_MANY));
        connection.rollback();
        for (int i = 0; i < 4; i++) {
            insert(1 + i * 3000, (i + 1) * 3000);
            connection.commit();
        }
        assertRows(12_000);
    }

    @Test
    @Tag("slow")
    void batchReportsRowAboveLimit() throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?, ?, REPEAT('x', 80))")) {
            int done = 0;
            BatchUpdateException thrown = null;
            while (thrown == null) {
                for (int id = done + 1; id <= done + 1000; id++) {
                    insert.setInt(1, id);
                    insert.setInt(2, -id);
                    insert.addBatch();
                }
                try {
                    insert.executeBatch();
                    done += 1000;
                } catch (BatchUpdateException e) {
                    thrown = e;
                }
            }
            assertTooLarge(thrown);
            int fitted = 0;
            while (thrown.getUpdateCounts()[fitted] == 1) {
                fitted++;
            }
            assertRows(done + fitted);
        }
    }

    @Test
    void largeStatementIsRolledBack() throws SQLException {
        insert(1, 2000);
        Savepoint savepoint = connection.setSavepoint();
        insert(2001, 4000);
        assertRows(4000);
        // The last row already exists.
        assertThrows(
                SQLException.class,
                () -> statement.executeUpdate(
                        "INSERT INTO t SELECT 5000 - x, x - 5000, 'y' FROM SYSTEM_RANGE(1, 1001)"));
        assertRows(4000);
        connection.rollback(savepoint);
        assertRows(2000);
        insert(2001, 2002);
        connection.commit();
        assertRows(2002);
    }

    @Test
    void insertDoesNotReadItsOwnRows() throws SQLException {
        insert(1, 3000);
        assertEquals(3000, statement.executeUpdate("INSERT INTO t SELECT id + 3000, k - 3000, v FROM t"));
        assertRows(6000);
        connection.commit();
        connection.setAutoCommit(true);
        assertEquals(6000, statement.executeUpdate("INSERT INTO t SELECT id + 6000, k - 6000, v FROM t"));
        assertRows(12_000);
    }

    private int insert(int from, int to) throws SQLException {
        return statement.executeUpdate(
                "INSERT INTO t SELECT x, -x, REPEAT('x', 80) FROM SYSTEM_RANGE(" + from + ", " + to + ")");
    }

    private void assertRows(int count) throws SQLException {
        try (ResultSet rows = statement.executeQuery("SELECT COUNT(*), COALESCE(MAX(id), 0) FROM t")) {
            rows.next();
            assertEquals(count, rows.getInt(1));
            assertEquals(count, rows.getInt(2));
        }
        try (ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM t USE INDEX (t_k) WHERE k < 0")) {
            rows.next();
            assertEquals(count, rows.getInt(1));
        }
    }

    private static void assertTooLarge(SQLException e) {
        assertEquals("54000", e.getSQLState(), e.getMessage());
        assertTrue(e.getMessage().contains("their limit of 3000000 bytes"), e.getMessage());
        assertTrue(e.getMessage().contains("commit more often or raise MAX_TEMPORARY_BYTES"), e.getMessage());
    }
}
