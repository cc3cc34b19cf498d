package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Statements whose rows, locks and savepoints are several times the memory of a transaction have the same results as on H2. */
@Tag("heavy")
public class LargeStatementsTest {
    /** About 1,000 locks are the share of a transaction here. */
    private static final int ROWS = 2500;

    private static final String SMALL = ";MAX_TRANSACTION_BYTES=1000000;MAX_MEMORY_ROWS=100";

    private String url;
    private Connection ours;
    private Connection h2;

    /** Logs each row. For each tenth it also runs a statement that fails after a write. */
    public static final class LoggingTrigger implements Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
            int id = (Integer) (oldRow != null ? oldRow : newRow)[0];
            try (PreparedStatement log = connection.prepareStatement("INSERT INTO log VALUES (?)");
                    Statement failing = connection.createStatement()) {
                log.setInt(1, id);
                log.execute();
                if (id % 10 == 0) {
                    assertThrows(SQLException.class, () -> failing.execute("INSERT INTO log VALUES (-1), (NULL)"));
                }
            }
        }
    }

    @BeforeEach
    void connect(@TempDir Path folder) throws SQLException {
        url = "jdbc:flotilla:file:" + folder.resolve("db") + SMALL;
        ours = DriverManager.getConnection(url);
        h2 = DriverManager.getConnection("jdbc:h2:mem:");
        same("CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, previous INT, state ENUM('new', 'old'), v VARCHAR)");
        same("INSERT INTO t SELECT x, MOD(x * 7919, 100003), NULLIF(x - 1, 0), 'new', REPEAT('v', 200)"
                + " FROM SYSTEM_RANGE(1, " + ROWS + ")");
    }

    @AfterEach
    void checkAndClose() throws SQLException {
        try (Connection first = ours;
                Connection second = h2) {
            first.rollback();
            assertEquals("[]", outcome(first, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE"));
        }
    }

    @Test
    void rowsExchangeUniqueValuesAndSavepointsUndoWholeStatements() throws SQLException {
        same("SET AUTOCOMMIT FALSE");
        same("UPDATE t SET id = " + (ROWS + 1) + " - id, state = 'old'");
        same("SAVEPOINT moved");
        fails("23505", "UPDATE t SET u = CASE WHEN id = " + ROWS + " THEN -1 ELSE -id END");
        sameRows("t");
        same("DELETE FROM t WHERE MOD(id, 3) > 0");
        sameRows("t");
        same("ROLLBACK TO SAVEPOINT moved");
        same("INSERT INTO t SELECT -id, -u - 1, previous, state, v FROM t WHERE id <= 1000");
        same("COMMIT");
        sameRows("t");
    }

    /** H2 rejects the second statement, too. */
    @Test
    void foreignKeyToTheSameTableIsCheckedAfterAllRowsAreGone() {
        same("ALTER TABLE t ADD FOREIGN KEY (previous) REFERENCES t");
        assertEquals("23503", outcome(ours, "DELETE FROM t WHERE id BETWEEN 2 AND 1000"));
        assertEquals(String.valueOf(ROWS - 1000), outcome(ours, "DELETE FROM t WHERE id > 1000"));
    }

    @Test
    void cascadesReachTheChildrenOfAllRows() throws SQLException {
        same("CREATE TABLE child (id INT PRIMARY KEY, u INT REFERENCES t (u) ON UPDATE CASCADE ON DELETE CASCADE)");
        // The last row has so many children that its cascade needs a file of its own.
        same("INSERT INTO child SELECT a.id, b.u FROM t a JOIN t b ON b.id = LEAST(a.id * 10, " + ROWS
                + ") WHERE a.id <= 1000");
        same("UPDATE t SET u = -u");
        sameRows("child");
        same("DELETE FROM t WHERE id > 1000");
        sameRows("t", "child");
    }

    @Test
    void writesOfTriggersAreUndoneWithTheirOwnOrTheOuterStatement() throws SQLException {
        same("CREATE TABLE log (id INT NOT NULL)");
        same("CREATE TRIGGER earlier BEFORE UPDATE ON t FOR EACH ROW CALL '" + LoggingTrigger.class.getName() + "'");
        same("CREATE TRIGGER later AFTER DELETE ON t FOR EACH ROW CALL '" + LoggingTrigger.class.getName() + "'");
        same("SET AUTOCOMMIT FALSE");
        same("DELETE FROM t WHERE id = 1");
        fails("22012", "UPDATE t SET previous = 1 / (id - 2000)");
        sameRows("log");
        same("DELETE FROM t WHERE id > 10");
        same("COMMIT");
        sameRows("t", "log");
    }

    @Test
    void mergeFindsARowThatMatchesAgainAfterManyOthers() throws SQLException {
        String actions = " WHEN MATCHED AND MOD(id, 2) = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET u = -u"
                + " WHEN NOT MATCHED THEN INSERT (id) VALUES (x)";
        fails(
                "23505",
                "MERGE INTO t USING SYSTEM_RANGE(1, 2001) ON id = CASE WHEN x = 2001 THEN 1 ELSE x END" + actions);
        same("MERGE INTO t USING SYSTEM_RANGE(1000, " + (ROWS + 1000) + ") ON id = x" + actions);
        sameRows("t");
    }

    @Test
    void largeObjectsOfRowsInFilesStay() throws SQLException {
        same("CREATE TABLE pages (id INT PRIMARY KEY, n INT, body CLOB)");
        same(
                "INSERT INTO pages SELECT x, 0, REPEAT(x, CASE WHEN MOD(x, 50) = 0 THEN 100000 ELSE 3 END) FROM SYSTEM_RANGE(1, 300)");
        same("UPDATE pages SET n = 1, body = CASE WHEN MOD(id, 100) = 0 THEN body || '!' ELSE body END");
        same("DELETE FROM pages WHERE id < 220");
        same("SELECT id, n, LENGTH(body), RIGHT(body, 5) FROM pages ORDER BY id");
    }

    @Test
    void commitFailsIfAnotherTransactionHasChangedARowBeyondTheLocks() throws SQLException {
        ours.setAutoCommit(false);
        assertEquals(String.valueOf(ROWS), outcome(ours, "UPDATE t SET v = v || 'a'"));
        try (Connection other = DriverManager.getConnection(url)) {
            assertEquals("HYT00", outcome(other, "SELECT id FROM t WHERE id = 100 FOR UPDATE NOWAIT"));
            assertEquals("1", outcome(other, "UPDATE t SET v = 'b' WHERE id = " + ROWS));
        }
        assertEquals("40001", assertThrows(SQLException.class, ours::commit).getSQLState());
        assertEquals("[b]", outcome(ours, "SELECT v FROM t WHERE v <> REPEAT('v', 200)"));
    }

    /** Changes the last row through another connection, and then lets the transaction take a newer timestamp. */
    public static int interfere(Connection connection, int id, String url) throws SQLException {
        if (id == ROWS - 5) {
            try (Connection other = DriverManager.getConnection(url)) {
                assertEquals("1", outcome(other, "UPDATE t SET previous = -100 WHERE id = " + ROWS));
            }
            assertEquals("[-100]", outcome(connection, "SELECT MIN(previous) FROM t WHERE id = " + ROWS));
        }
        return 1;
    }

    @Test
    void rowBeyondTheLocksIsCheckedFromBeforeItsScanAlthoughAFunctionHasReadLater() throws SQLException {
        assertEquals(
                "0", outcome(ours, "CREATE ALIAS interfere FOR '" + getClass().getName() + ".interfere'"));
        ours.setAutoCommit(false);
        assertEquals(
                String.valueOf(ROWS), outcome(ours, "UPDATE t SET previous = previous + interfere(id, '" + url + "')"));
        assertEquals("40001", assertThrows(SQLException.class, ours::commit).getSQLState());
    }

    @Test
    void lockingQueryAndManyStatementsEndAtTheLimitOfMemory() throws SQLException {
        same("CREATE TABLE more (id INT PRIMARY KEY) AS SELECT id FROM t");
        ours.setAutoCommit(false);
        assertEquals("54000", outcome(ours, "SELECT 1 FROM t JOIN more USING (id) FOR UPDATE"));
        ours.rollback();
        try (PreparedStatement update = ours.prepareStatement("UPDATE t SET previous = previous + 1 WHERE id = 2")) {
            SQLException e = assertThrows(SQLException.class, () -> {
                for (int i = 0; i < 2 * ROWS; i++) {
                    update.execute();
                }
            });
            assertTrue(e.getMessage().contains("MAX_TRANSACTION_BYTES"), e.getMessage());
        }
    }

    @Test
    void statementAboveTheLimitOfFilesChangesNothingAndFreesTheirSpace() throws SQLException {
        ours.close();
        ours = DriverManager.getConnection(url + ";MAX_TEMPORARY_BYTES=400000");
        for (int round = 0; round < 3; round++) {
            assertEquals("54000", outcome(ours, "UPDATE t SET previous = 0"));
            same("UPDATE t SET previous = " + round + " WHERE id <= 400");
        }
        sameRows("t");
    }

    private void same(String sql) {
        String expected = outcome(h2, sql);
        assertTrue(expected.startsWith("[") || expected.length() < 5, () -> "H2 fails with " + expected + ": " + sql);
        assertEquals(expected, outcome(ours, sql), sql);
    }

    private void fails(String sqlState, String sql) {
        assertEquals(List.of(sqlState, sqlState), List.of(outcome(h2, sql), outcome(ours, sql)), sql);
    }

    private void sameRows(String... tables) {
        for (String table : tables) {
            same("SELECT * FROM " + table + " ORDER BY id");
        }
    }

    /** The rows, the count or the SQLState. */
    private static String outcome(Connection connection, String sql) {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return String.valueOf(statement.getUpdateCount());
            }
            List<String> values = new ArrayList<>();
            ResultSet rows = statement.getResultSet();
            int columns = rows.getMetaData().getColumnCount();
            while (rows.next()) {
                for (int column = 1; column <= columns; column++) {
                    values.add(rows.getString(column));
                }
            }
            return values.toString();
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }
}
