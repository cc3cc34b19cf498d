package org.flotilladb.sqltests.isolation;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Two transactions that insert the same key under READ COMMITTED: the second waits for the first. On one Store, on a cluster of three
 * with rows and index entries in several Regions.
 */
@Timeout(300)
class ConcurrentInsertTest {
    private static final String ONE_STORE = "jdbc:flotilla:mem:inserts#";
    private static final String CLUSTER = "jdbc:flotilla:mem:inserts#;NODES=3";
    /** Keeps the database of each URL open for all tests, because a new cluster waits for its first election. */
    private static final Map<String, Connection> OWNERS = new HashMap<>();

    private Statement others;
    private TestSession first;
    private TestSession second;

    @AfterEach
    void close() throws SQLException {
        first.close();
        second.close();
        others.execute("DROP TABLE test, others");
    }

    @AfterAll
    static void closeDatabases() throws SQLException {
        for (Connection owner : OWNERS.values()) {
            owner.close();
        }
    }

    @ParameterizedTest
    @MethodSource("writes")
    void insertWaitsForConcurrentInsertAndFindsRow(String url, String mode, String sql, String result, String row)
            throws Exception {
        open(url, mode);
        is("1", second, "INSERT INTO test VALUES (3, 30, 'kept')");
        is("1", first, "INSERT INTO test VALUES (1, 10, 'first')");
        waits(second, sql);
        is("ok", first, "COMMIT");
        assertEquals(result, second.result());
        // The error does not end the transaction.
        is("1", second, "UPDATE test SET name = 'still' WHERE id = 3");
        is("ok", second, "COMMIT");
        is(row + " 3:30:still 9:90:old", first, "SELECT * FROM test ORDER BY id");
    }

    @ParameterizedTest
    @MethodSource("writes")
    void insertSucceedsAfterRollbackOfConcurrentInsert(String url, String mode, String sql, String result, String row)
            throws Exception {
        open(url, mode);
        is("1", first, "INSERT INTO test VALUES (1, 10, 'first')");
        waits(second, sql);
        is("ok", first, "ROLLBACK");
        assertEquals("1", second.result());
        is("ok", second, "COMMIT");
        String changed = sql.startsWith("UPDATE") ? "1" : "2";
        is(changed, first, "SELECT COUNT(*) FROM test");
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_STORE, CLUSTER})
    void insertWaitsForConcurrentDelete(String url) throws Exception {
        open(url, "Regular");
        is("1", first, "DELETE FROM test WHERE id = 9");
        waits(second, "INSERT INTO test VALUES (9, 91, 'second')");
        is("ok", first, "COMMIT");
        assertEquals("1", second.result());
        is("ok", second, "COMMIT");
        is("9:91:second", first, "SELECT * FROM test");
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_STORE, CLUSTER})
    void insertsInOppositeOrderDeadlock(String url) throws Exception {
        open(url, "Regular");
        is("1", first, "INSERT INTO test VALUES (1, 10, 'first')");
        is("1", second, "INSERT INTO test VALUES (8, 80, 'second')");
        waits(second, "INSERT INTO test VALUES (1, 11, 'second')");
        first.begin("INSERT INTO test VALUES (8, 81, 'first')");
        // The failed transaction is rolled back, and the other one continues.
        List<String> results = List.of(first.result(), second.result());
        assertTrue(results.contains("40001") && results.contains("1"), results.toString());
        is("ok", results.get(0).equals("1") ? first : second, "COMMIT");
        is("3", first.isOver() ? second : first, "SELECT COUNT(*) FROM test");
    }

    private static String upsert(String rows, String key) {
        return "MERGE INTO test t USING (VALUES " + rows + ") v(id, code) ON t." + key + " = v." + key
                + " WHEN MATCHED THEN UPDATE SET name = name || '+' WHEN NOT MATCHED THEN INSERT VALUES (v.id, v.code, 'second')";
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_STORE, CLUSTER})
    void repeatedMergeWritesEachRowOnce(String url) throws Exception {
        open(url, "Regular");
        is("1", second, "INSERT INTO test VALUES (3, 30, 'kept')");
        is("1", first, "INSERT INTO test VALUES (1, 10, 'first')");
        waits(second, upsert("(9, 90), (3, 30), (2, 20), (1, 10), (7, 70)", "id"));
        is("ok", first, "COMMIT");
        assertEquals("5", second.result());
        is("ok", second, "COMMIT");
        is("first+ second kept+ second old+", first, "SELECT name FROM test ORDER BY id");
    }

    /** Inserts rows as a batch and returns the results of its statements. */
    private static int[] insert(Connection connection, int... ids) throws SQLException {
        try (PreparedStatement batch = connection.prepareStatement("INSERT INTO test VALUES (?, ?, 'batch')")) {
            for (int id : ids) {
                batch.setInt(1, id);
                batch.setInt(2, id * 10);
                batch.addBatch();
            }
            return batch.executeBatch();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_STORE, CLUSTER})
    void batchLocksKeysOfRows(String url) throws Exception {
        open(url, "Regular");
        assertArrayEquals(new int[] {1, 1, 1}, insert(first.connection(), 1, 2, 7));
        waits(second, "INSERT INTO test VALUES (7, 71, 'second')");
        is("ok", first, "COMMIT");
        assertEquals("23505", second.result());
        BatchUpdateException e = assertThrows(BatchUpdateException.class, () -> insert(second.connection(), 3, 7, 4));
        assertArrayEquals(new int[] {1, Statement.EXECUTE_FAILED, 1}, e.getUpdateCounts());
        is("ok", second, "COMMIT");
        is("6", first, "SELECT COUNT(*) FROM test");
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_STORE, CLUSTER})
    void rolledBackInsertReleasesKeys(String url) throws Exception {
        open(url, "Regular");
        // The key of the row is unlocked, but not the key of its index entry.
        is("23505", first, "INSERT INTO test VALUES (1, 90, 'first')");
        is("1", second, "INSERT INTO test VALUES (1, 10, 'second')");
        is("0", first, "SAVEPOINT here");
        is("1", first, "INSERT INTO test VALUES (2, 20, 'first')");
        is("0", first, "ROLLBACK TO SAVEPOINT here");
        is("1", second, "INSERT INTO test VALUES (2, 20, 'second')");
        // The row that caused the duplicate key is not locked either.
        is("1", second, "UPDATE test SET name = 'new' WHERE id = 9");
        assertFalse(first.isRunning());
        is("ok", second, "COMMIT");
        is("ok", first, "COMMIT");
        is("1:10:second 2:20:second 9:90:new", first, "SELECT * FROM test ORDER BY id");
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_STORE, CLUSTER})
    void autocommitInsertWaitsForConcurrentInsert(String url) throws Exception {
        open(url, "Regular");
        second.connection().setAutoCommit(true);
        is("1", first, "INSERT INTO test VALUES (1, 10, 'first')");
        waits(second, "INSERT INTO test VALUES (1, 11, 'second')");
        is("ok", first, "COMMIT");
        assertEquals("23505", second.result());
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_STORE, CLUSTER})
    void insertFailsAfterLockTimeout(String url) throws Exception {
        open(url, "Regular");
        is("0", second, "SET LOCK_TIMEOUT 50");
        is("ok", second, "COMMIT");
        is("1", first, "INSERT INTO test VALUES (1, 10, 'first')");
        is("HYT00", second, "INSERT INTO test VALUES (1, 11, 'second')");
        is("1", second, "INSERT INTO test VALUES (2, 20, 'second')");
        is("ok", second, "COMMIT");
        is("ok", first, "COMMIT");
        is("3", first, "SELECT COUNT(*) FROM test");
    }

    private void open(String url, String mode) throws SQLException {
        String full = url.replace("#", mode) + ";LOCK_TIMEOUT=600000;MODE=" + mode;
        if (!OWNERS.containsKey(full)) {
            OWNERS.put(full, DriverManager.getConnection(full));
        }
        others = OWNERS.get(full).createStatement();
        others.execute("CREATE TABLE test (id INT PRIMARY KEY, code INT UNIQUE, name VARCHAR(10))");
        others.execute("CREATE TABLE others (n INT)");
        others.execute("INSERT INTO others VALUES (0)");
        if (url.equals(CLUSTER)) {
            // The balance is off, because a leader transfer loses the locks in memory until the clients acquire them
            // again.
            others.execute("CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
            others.execute("CALL FLOTILLA_SPLIT('TEST', 5)");
        }
        others.execute("INSERT INTO test VALUES (9, 90, 'old')");
        first = new TestSession(DriverManager.getConnection(full));
        second = new TestSession(DriverManager.getConnection(full));
    }

    private static void is(String expected, TestSession session, String sql) throws Exception {
        session.begin(sql);
        assertEquals(expected, session.result(), sql);
    }

    private void waits(TestSession session, String sql) throws SQLException {
        session.begin(sql);
        assertTrue(session.waits(others), sql);
    }

    /**
     * Statements that insert the row (1, 10), with their results after the first transaction has committed it, and the
     * final row.
     */
    static Stream<Arguments> writes() {
        List<String[]> writes = List.of(
                new String[] {"Regular", "INSERT INTO test VALUES (1, 11, 'second')", "23505", "1:10:first"},
                new String[] {"Regular", "INSERT INTO test VALUES (2, 10, 'second')", "23505", "1:10:first"},
                new String[] {"Regular", "INSERT INTO test SELECT 1, 11, 'second'", "23505", "1:10:first"},
                new String[] {"Regular", "UPDATE test SET id = 1 WHERE id = 9", "23505", "1:10:first"},
                new String[] {"Regular", "UPDATE test SET code = 10 WHERE id = 9", "23505", "1:10:first"},
                new String[] {
                    "Regular", "MERGE INTO test KEY (id) VALUES (1, 12, 'second')", "1", "1:12:second",
                },
                new String[] {"Regular", "MERGE INTO test KEY (code) VALUES (1, 10, 'second')", "1", "1:10:second"},
                new String[] {"Regular", upsert("(1, 11)", "id"), "1", "1:10:first+"},
                new String[] {"Regular", upsert("(2, 10)", "code"), "1", "1:10:first+"},
                new String[] {"Regular", upsert("(1, 10)", "code"), "1", "1:10:first+"},
                new String[] {
                    "Regular", "SELECT COUNT(*) FROM FINAL TABLE (" + upsert("(1, 11)", "id") + ")", "1", "1:10:first+"
                },
                new String[] {"Regular", upsert("(2, 10)", "id"), "23505", "1:10:first"},
                new String[] {"Regular", upsert("(1, 11)", "code"), "23505", "1:10:first"},
                new String[] {
                    "PostgreSQL", "INSERT INTO test VALUES (1, 11, 'second') ON CONFLICT DO NOTHING", "0", "1:10:first"
                },
                new String[] {
                    "PostgreSQL", "INSERT INTO test VALUES (2, 10, 'second') ON CONFLICT DO NOTHING", "0", "1:10:first"
                },
                new String[] {"MySQL", "INSERT IGNORE INTO test VALUES (1, 11, 'second')", "0", "1:10:first"},
                new String[] {
                    "MySQL",
                    "INSERT INTO test VALUES (1, 11, 'second') ON DUPLICATE KEY UPDATE name = 'updated'",
                    "2",
                    "1:10:updated"
                });
        List<Arguments> cases = new ArrayList<>();
        for (String url : List.of(ONE_STORE, CLUSTER)) {
            for (String[] each : writes) {
                cases.add(Arguments.of(url, each[0], each[1], each[2], each[3]));
            }
        }
        return cases.stream();
    }
}
