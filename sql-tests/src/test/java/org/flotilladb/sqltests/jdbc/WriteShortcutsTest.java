package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.flotilladb.engine.Shortcut;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Late timestamps and locks in groups save requests, and change no result. */
@Timeout(300)
@Tag("heavy")
class WriteShortcutsTest {
    private static final String ALL = "SELECT * FROM t ORDER BY id";

    private static RemoteDatabase database;
    private static Connection other;

    @BeforeAll
    static void open(@TempDir Path folder) throws Exception {
        database = new RemoteDatabase(folder);
        other = database.connectApart();
    }

    @AfterAll
    static void close() throws SQLException {
        other.close();
        database.close();
    }

    @BeforeEach
    void load() throws SQLException {
        other.setAutoCommit(true);
        database.assertSame(
                "SET AUTOCOMMIT ON",
                "DROP TABLE IF EXISTS child, log, t",
                "CREATE TABLE t (id INT PRIMARY KEY, n INT CHECK (n >= 0), u INT UNIQUE)",
                "CREATE TABLE log (n INT)",
                "INSERT INTO t SELECT x, 0, x FROM SYSTEM_RANGE(1, 60)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            ON; INSERT INTO log VALUES 1; 1
            ON; UPDATE t SET n = n + 1 WHERE id = 7; 2
            ON; UPDATE t SET n = n + 1 WHERE u = 7; 2
            OFF; UPDATE t SET n = n + 1 WHERE u = 7; 3
            OFF; SELECT n FROM t WHERE id = 7 FOR UPDATE; 3
            OFF; UPDATE t SET n = n + 1 WHERE id <= 30; 4
            """)
    void transactionNeedsFewRequests(String autocommit, String sql, long requests) throws SQLException {
        database.assertSame("SET AUTOCOMMIT " + autocommit);
        assertEquals(requests, database.requests(() -> {
            database.assertSame(sql);
            commit();
        }));
    }

    /** A timestamp, the index entries, the rows, their locks and the commit. */
    @ParameterizedTest
    @CsvSource({"id = ?, 4", "id = ? AND n >= 0, 4", "u = ?, 5"})
    void batchOfUpdatesReadsAndLocksItsRowsTogether(String condition, long requests) throws SQLException {
        int[] keys = IntStream.rangeClosed(1, 60).toArray();
        try (PreparedStatement update =
                database.flotilla.prepareStatement("UPDATE t SET n = n + 1 WHERE " + condition)) {
            assertEquals(requests, database.requests(() -> batch(update, keys)));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET n = n + 1 WHERE id = ?",
                "UPDATE t SET n = n + 1 WHERE id IN (?, 9, 11)",
                "UPDATE t SET n = n + 1 WHERE u <= ?",
                "UPDATE t SET u = u + 97 WHERE u = ?",
                "UPDATE t SET u = 200 WHERE u = ?",
                "UPDATE t SET id = id + 97 WHERE id = ?",
                "UPDATE t SET n = 4 - id WHERE id = ?",
                "DELETE FROM t WHERE u = ?"
            })
    void batchHasTheCountsErrorsAndRowsOfH2(String sql) throws SQLException {
        database.assertSame(
                "CREATE TABLE child (p INT REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE)",
                "INSERT INTO child VALUES 1, 3, 3, 8");
        int[] keys = {3, 1, 3, 100, 5, 2, 999};
        for (String autocommit : List.of("OFF", "ON")) {
            database.assertSame("SET AUTOCOMMIT " + autocommit);
            assertEquals(batch(database.h2, sql, keys), batch(database.flotilla, sql, keys));
            database.assertSame(ALL, "SELECT * FROM child ORDER BY 1", "ROLLBACK");
        }
    }

    /** The 60 rows that match and the 240 that do not would each need a request or two. */
    @Test
    void mergeLocksItsRowsAndItsNewKeysTogether() throws SQLException {
        database.assertSame("INSERT INTO log SELECT x FROM SYSTEM_RANGE(1, 300)", "SET AUTOCOMMIT OFF");
        String merge = "MERGE INTO t USING log s"
                + " ON id = s.n WHEN MATCHED THEN UPDATE SET n = 1 WHEN NOT MATCHED THEN INSERT VALUES (s.n, 2, s.n)";
        long requests = database.requests(merge, "ROLLBACK");
        assertTrue(requests < 20, requests + " requests");
        database.assertSame(merge);
        assertEquals(List.of(), rows(other, "SELECT id FROM t FOR UPDATE SKIP LOCKED"));
        try (Connection impatient = database.connect(";LOCK_TIMEOUT=1")) {
            impatient.setAutoCommit(false);
            SQLException e =
                    assertThrows(SQLException.class, () -> rows(impatient, "INSERT INTO t VALUES (999, 0, 300)"));
            assertEquals("HYT00", e.getSQLState());
        }
        database.assertSame("COMMIT", ALL);
    }

    /** Each source row has a key, a number and a unique value. The first violation in their order is reported. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "(1, 1, 1), (70, 1, 70), (2, 1, 102), (71, 1, 2), (72, 1, 72)",
                "(70, 1, 5), (5, 1, 105)",
                "(70, 1, 5), (5, 0, 0)",
                "(5, 0, 0), (70, 1, 5)",
                "(70, 1, 5), (6, -1, 6)",
                "(70, 1, 5), (71, -1, 71)",
                "(1, 1, 1), (2, 1, 7), (70, -1, 70)",
                "(70, 1, 70), (1, 1, 70)",
                "(70, 1, 70), (70, 1, 71)",
                "(1, 1, 1), (2, 1, 2), (2, 2, 2)",
                "(70, 1, 70), (71, 9, 71), (3, -1, 3)",
                "(70, 1, 70), (8, 0, 0), (71, 1, 8), (3, 1, 103)"
            })
    void mergeHasTheErrorsAndRowsOfH2(String source) throws SQLException {
        database.assertSame(
                "CREATE TABLE child (p INT REFERENCES t (u) ON DELETE CASCADE ON UPDATE CASCADE, n INT UNIQUE)",
                "INSERT INTO child VALUES (1, 0), (1, 1), (1, 2), (3, 3), (8, 4)",
                "ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES child (n)");
        for (String autocommit : List.of("OFF", "ON")) {
            database.assertSame("SET AUTOCOMMIT " + autocommit);
            assertEquals(merge(database.h2, source), merge(database.flotilla, source));
            database.assertSame(ALL, "SELECT * FROM child ORDER BY n", "ROLLBACK");
        }
    }

    private static String merge(Connection connection, String source) {
        try {
            return rows(
                            connection,
                            "MERGE INTO t USING (VALUES " + source
                                    + ") s (a, b, c) ON id = a WHEN MATCHED AND b = 0 THEN DELETE"
                                    + " WHEN MATCHED THEN UPDATE SET n = b, u = c WHEN NOT MATCHED THEN INSERT VALUES (a, b, c)")
                    .toString();
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UPDATE t SET n = 5 WHERE id = 30", "INSERT INTO t VALUES (65, 0, 65)"})
    void mergeWaitsForARowOfAnotherTransactionAndKeepsEarlierWrites(String write) throws SQLException {
        other.setAutoCommit(false);
        rows(other, write);
        String merge = "MERGE INTO t USING SYSTEM_RANGE(1, 70) ON id = x"
                + " WHEN MATCHED THEN UPDATE SET n = n + 1 WHEN NOT MATCHED THEN INSERT VALUES (x, 1, x)";
        try (Connection impatient = database.connect(";LOCK_TIMEOUT=1")) {
            impatient.setAutoCommit(false);
            rows(impatient, "UPDATE t SET n = 100 WHERE id = 2");
            assertEquals(
                    "HYT00",
                    assertThrows(SQLException.class, () -> rows(impatient, merge))
                            .getSQLState());
            assertEquals(List.of("60|100"), rows(impatient, "SELECT COUNT(*), SUM(n) FROM t"));
            other.rollback();
            assertEquals(List.of("70"), rows(impatient, merge));
            impatient.commit();
        }
        assertEquals(List.of("70|170"), rows(other, "SELECT COUNT(*), SUM(n) FROM t"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyTheItemWithALockedRowTimesOut(boolean autocommit) throws SQLException {
        other.setAutoCommit(false);
        rows(other, "SELECT * FROM t WHERE id = 2 FOR UPDATE");
        try (Connection impatient = database.connect(";LOCK_TIMEOUT=1")) {
            impatient.setAutoCommit(autocommit);
            assertEquals("HYT00 [1, -3, 1]", batch(impatient, "UPDATE t SET n = n + 1 WHERE id = ?", 1, 2, 3));
            assertEquals(
                    "HYT00",
                    assertThrows(SQLException.class, () -> rows(impatient, "UPDATE t SET n = 9"))
                            .getSQLState());
            assertEquals(List.of("1", "0", "1"), rows(impatient, "SELECT n FROM t WHERE id <= 3"));
        }
    }

    @Test
    void firstStatementOfATransactionRunsAgainAndWaitsForItsRow() throws SQLException {
        other.setAutoCommit(false);
        rows(other, "SELECT * FROM t WHERE id = 2 FOR UPDATE");
        try (Connection impatient = database.connect(";LOCK_TIMEOUT=1")) {
            impatient.setAutoCommit(false);
            Savepoint first = impatient.setSavepoint();
            SQLException e = assertThrows(SQLException.class, () -> rows(impatient, "UPDATE t SET n = 9"));
            assertEquals("HYT00", e.getSQLState());
            impatient.rollback(first);
            rows(impatient, "UPDATE t SET n = 1 WHERE id = 1");
            impatient.commit();
        }
        assertEquals(List.of("1"), rows(other, "SELECT SUM(n) FROM t"));
    }

    @Test
    void statementWithManyRowsHoldsAllTheirLocks() throws SQLException {
        database.assertSame("SET AUTOCOMMIT OFF", "UPDATE t SET n = 1 WHERE id < 60");
        assertEquals(List.of("60"), rows(other, "SELECT id FROM t FOR UPDATE SKIP LOCKED"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void writeUsesTheCatalogThatAnotherProcessHasJustChanged(boolean autocommit) throws SQLException {
        database.flotilla.setAutoCommit(autocommit);
        writeAndCommit("INSERT INTO t VALUES (100, 0, 100)");
        rows(other, "ALTER TABLE t ADD CONSTRAINT small CHECK (n < 5)");
        assertEquals(
                "23513",
                assertThrows(SQLException.class, () -> writeAndCommit("UPDATE t SET n = 7 WHERE id = 1"))
                        .getSQLState());
        writeAndCommit("UPDATE t SET n = 1 WHERE id = 1");
        rows(other, "ALTER TABLE t DROP CONSTRAINT small");
        writeAndCommit("INSERT INTO t VALUES (101, 7, 101)");
        rows(other, "CREATE INDEX by_n ON t (n)");
        writeAndCommit("UPDATE t SET n = 7 WHERE u = 2");
        assertEquals(List.of("2", "101"), rows(other, "SELECT id FROM t USE INDEX (by_n) WHERE n = 7"));
    }

    @Test
    void transactionKeepsItsWritesAndSavepointsWhenAStatementRunsAgain() throws SQLException {
        database.flotilla.setAutoCommit(false);
        rows(database.flotilla, "UPDATE t SET n = n + 1 WHERE id = 1");
        Savepoint savepoint = database.flotilla.setSavepoint();
        rows(other, "CREATE TABLE child (p INT)");
        rows(database.flotilla, "INSERT INTO log VALUES 1");
        assertEquals(List.of("1"), rows(database.flotilla, "SELECT COUNT(*) FROM log"));
        database.flotilla.rollback(savepoint);
        writeAndCommit("INSERT INTO log VALUES 2");
        assertEquals(List.of("1|2"), rows(other, "SELECT t.n, log.n FROM t, log WHERE id = 1"));
    }

    @Test
    void insertThatRunsAgainLeavesNoGapInItsKeys() throws SQLException {
        rows(other, "CREATE TABLE child (id INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n INT)");
        for (int i = 0; i < 2; i++) {
            writeAndCommit("INSERT INTO child (n) VALUES 0");
            writeAndCommit("INSERT INTO child (n) VALUES 0");
            rows(other, "COMMENT ON TABLE log IS '" + i + "'");
        }
        assertEquals(List.of("1", "2", "3", "4"), rows(other, "SELECT id FROM child"));
    }

    private static void writeAndCommit(String sql) throws SQLException {
        assertEquals(List.of("1"), rows(database.flotilla, sql));
        commit();
    }

    private static void commit() throws SQLException {
        if (!database.flotilla.getAutoCommit()) {
            database.flotilla.commit();
        }
    }

    private static String batch(Connection connection, String sql, int... keys) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            return batch(statement, keys);
        } catch (BatchUpdateException e) {
            return e.getSQLState() + " " + Arrays.toString(e.getUpdateCounts());
        }
    }

    private static String batch(PreparedStatement statement, int... keys) throws SQLException {
        for (int key : keys) {
            statement.setInt(1, key);
            statement.addBatch();
        }
        return Arrays.toString(statement.executeBatch());
    }

    @ParameterizedTest
    @ValueSource(strings = {"SELECT n FROM t WHERE id = 7", "SELECT n FROM t WHERE id < 4"})
    void firstReadOfASnapshotTakesItsTimestamp(String query) throws SQLException {
        try (Connection reader = database.connect(";PUSHDOWN=FALSE")) {
            reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            reader.setAutoCommit(false);
            assertEquals(1, database.requests(() -> {
                rows(reader, query);
                reader.commit();
            }));
            rows(other, "ALTER TABLE t ALTER n SET DATA TYPE BIGINT; UPDATE t SET n = 1");
            List<String> before = rows(reader, query);
            assertEquals("1", before.get(0));
            rows(other, "UPDATE t SET n = 2");
            assertEquals(before, rows(reader, query));
        }
    }

    /** Selects the row 7 in a new transaction, which has written its table before. */
    private static void selectRow() throws SQLException {
        database.assertSame(
                "SET AUTOCOMMIT OFF", "UPDATE t SET n = 1 WHERE id = 1", "SELECT * FROM t WHERE id = 7 FOR UPDATE");
    }

    @Test
    void writeOfASelectedRowUsesTheCatalogThatAnotherProcessHasJustChanged() throws SQLException {
        rows(other, "CREATE TABLE child (p INT)");
        selectRow();
        long before = Shortcut.SELECTED_ROW.uses();
        rows(other, "DROP TABLE child");
        rows(database.flotilla, "UPDATE t SET n = 2 WHERE id = 7");
        assertEquals(before, Shortcut.SELECTED_ROW.uses());
        database.flotilla.commit();
        assertEquals(List.of("2"), rows(other, "SELECT n FROM t WHERE id = 7"));
    }

    @Test
    void deleteOfASelectedRowCascadesToAllItsChildren() throws SQLException {
        database.assertSame(
                "CREATE TABLE child (p INT REFERENCES t ON DELETE CASCADE)", "INSERT INTO child VALUES 7, 7, 8, 9");
        selectRow();
        database.assertSame(
                "DELETE FROM t WHERE id = 9", "DELETE FROM t WHERE id = 7", "COMMIT", ALL, "SELECT * FROM child");
    }

    @Test
    void selectedRowsBeyondTheirMemoryAreReadAgain() throws SQLException {
        database.assertSame(
                "ALTER TABLE t ADD text VARCHAR",
                "UPDATE t SET text = REPEAT('x', 10000) || id",
                "SET AUTOCOMMIT OFF",
                "SELECT id FROM t FOR UPDATE");
        long before = Shortcut.SELECTED_ROW.uses();
        for (int id = 1; id <= 60; id++) {
            database.assertSame("UPDATE t SET n = LENGTH(text) WHERE id = " + id);
        }
        long uses = Shortcut.SELECTED_ROW.uses() - before;
        assertTrue(uses > 0 && uses <= 26, uses + " rows of 10 KB were kept");
        database.assertSame("COMMIT", ALL);
    }
}
