package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.flotilladb.engine.Shortcut;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How many requests common statements need, and that the saved requests change no result. */
@Timeout(300)
@Tag("heavy")
class RemoteRequestsTest {
    private RemoteDatabase database;

    @BeforeEach
    void open(@TempDir Path folder) throws Exception {
        database = new RemoteDatabase(folder);
        database.assertSame(
                "CREATE TABLE t (id INT PRIMARY KEY, n INT, u INT UNIQUE)",
                "INSERT INTO t SELECT x, 0, -x FROM SYSTEM_RANGE(1, 200)");
    }

    @AfterEach
    void close() throws SQLException {
        database.close();
    }

    @Test
    void shortRangeNeedsOneRequestAlsoAfterLongOnes() throws SQLException {
        String range = "SELECT id FROM t WHERE id <= ?";
        long fewest = Long.MAX_VALUE;
        try (PreparedStatement select = database.flotilla.prepareStatement(range)) {
            for (int last : new int[] {200, 200, 100, 100, 100, 100, 100, 100}) {
                long before = database.counter("reads_timestamp");
                select.setInt(1, last);
                select.executeQuery().close();
                fewest = Math.min(fewest, database.counter("reads_timestamp") - before);
            }
        }
        assertEquals(0, fewest);
        assertEquals(1, database.requests(range.replace("?", "100")));
    }

    @Test
    void manyTextsArePreparedAgainWithTheirPlans() throws SQLException {
        long reused = 0;
        for (int round = 0; round < 6 && reused < 30; round++) {
            // New statistics may end the plans.
            long before = Shortcut.KNOWN_TEXT.uses();
            for (int text = 0; text < 30; text++) {
                database.flotilla
                        .prepareStatement("SELECT n + " + text + " FROM t WHERE id = ?")
                        .close();
            }
            reused = Shortcut.KNOWN_TEXT.uses() - before;
        }
        assertEquals(30, reused);
    }

    @Test
    void callOfAFunctionKeepsTheKnownTexts() throws SQLException {
        long before = Shortcut.KNOWN_TEXT.uses();
        for (int round = 0; round < 6; round++) {
            database.flotilla.prepareStatement("SELECT n FROM t WHERE id = ?").close();
            database.flotilla
                    .createStatement()
                    .executeQuery("SELECT FLOTILLA_POSITION()")
                    .close();
        }
        assertTrue(Shortcut.KNOWN_TEXT.uses() > before);
    }

    @Test
    void updateByKeyLocksWithItsRead() throws SQLException {
        database.assertSame("SET AUTOCOMMIT OFF");
        // The lock and the commit.
        assertEquals(2, database.requests("UPDATE t SET n = n + 1 WHERE id = 7", "COMMIT"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET n = 1 WHERE id = 500",
                "DELETE FROM t WHERE id = 500",
                "UPDATE t SET n = 1 WHERE id = 1 AND n = 9",
                "UPDATE t SET n = 1 WHERE n = 9 AND id = 1"
            })
    void statementWithoutRowsNeitherLocksNorWaits(String sql) throws SQLException {
        try (Connection other = database.connect()) {
            other.setAutoCommit(false);
            database.assertSame("SET AUTOCOMMIT OFF", sql);
            assertEquals(List.of("2"), rows(other, "MERGE INTO t KEY (id) VALUES (1, 1, 1), (500, 1, 500)"));
            database.assertSame(sql, "COMMIT");
            other.commit();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "n = n + 1, u = n + 1 WHERE id = 1",
                "n = n + 1, u = n + 1 WHERE id = 1 AND n >= 0",
                "n = (SELECT MAX(n) FROM t) + 1, u = n + 1 WHERE id = 1",
                "n = n + 1, u = CASE id WHEN 1 THEN n + 1 END WHERE id <= 2"
            })
    @Tag("slow")
    void writersOfHotRowLoseNoUpdateAndKeepItsIndex(String change) throws Exception {
        Callable<Void> writer = () -> {
            try (Connection connection = database.connect()) {
                rows(connection, "SET LOCK_TIMEOUT 60000");
                for (int done = 0; done < 20; ) {
                    done += succeeds(connection, "UPDATE t SET " + change) ? 1 : 0;
                }
            }
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            for (Future<Void> done : threads.invokeAll(Collections.nCopies(8, writer))) {
                done.get();
            }
        } finally {
            threads.shutdownNow();
        }

        assertEquals(List.of("160|160"), rows(database.flotilla, "SELECT n, u FROM t WHERE u >= -1"));
    }

    @Test
    void longScanReturnsAllPagesAndMayEndEarly() throws SQLException {
        database.assertSame("INSERT INTO t SELECT x, x, NULL FROM SYSTEM_RANGE(201, 9000)");
        rows(database.flotilla, "CALL FLOTILLA_SPLIT('T', 5000)");
        database.assertSame(
                "SELECT COUNT(*), SUM(n) FROM t",
                "SELECT id FROM t WHERE n = 3000 LIMIT 1",
                "SELECT id FROM t ORDER BY id DESC");
    }

    @Test
    void queryWithInListThatRunsAgainReturnsEachRowOnce() throws SQLException {
        database.assertSame("UPDATE t SET n = MOD(id, 4)", "CREATE INDEX ON t (n)");
        // The first attempt reads the newest index entries, and ends when it needs their rows.
        try (PreparedStatement select = database.flotilla.prepareStatement("SELECT COUNT(u) FROM t WHERE n IN (1, 2)");
                ResultSet result = select.executeQuery()) {
            result.next();
            assertEquals(100, result.getInt(1));
        }
    }

    /** An optimistic statement gives up after many conflicts. */
    private static boolean succeeds(Connection connection, String sql) throws SQLException {
        try {
            rows(connection, sql);
            return true;
        } catch (SQLTransactionRollbackException e) {
            return false;
        }
    }
}
