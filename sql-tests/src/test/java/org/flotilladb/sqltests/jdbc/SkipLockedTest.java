package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client finds the free rows of a queue with few requests, and locks no others. */
@Timeout(300)
@Tag("heavy")
class SkipLockedTest {
    private static final int JOBS = 3000;

    private static RemoteDatabase database;
    private static Connection worker;
    private static Connection other;

    @BeforeAll
    static void open(@TempDir Path folder) throws Exception {
        database = new RemoteDatabase(folder);
        worker = database.flotilla;
        other = database.connectApart();
        rows(worker, "CREATE TABLE jobs (id INT PRIMARY KEY, state VARCHAR, due TIMESTAMP WITH TIME ZONE, kind INT)");
        rows(
                worker,
                "CREATE INDEX ON jobs (state, due); CREATE TABLE kinds (id INT PRIMARY KEY); INSERT INTO kinds VALUES 1");
        rows(
                worker,
                "INSERT INTO jobs SELECT X, 'ready', DATEADD(SECOND, X, TIMESTAMP WITH TIME ZONE '2020-01-01 00:00:00+02'),"
                        + " NULLIF(MOD(X, 4), 3) FROM SYSTEM_RANGE(1, " + JOBS + "); ANALYZE");
        worker.setAutoCommit(false);
        other.setAutoCommit(false);
    }

    @AfterAll
    static void close() throws SQLException {
        other.close();
        database.close();
    }

    @AfterEach
    void release() throws SQLException {
        // A rollback would not wait until the locks are free.
        worker.commit();
        other.commit();
        worker.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    }

    private static List<String> lockedByWorker() throws SQLException {
        return rows(
                worker,
                "SELECT COUNT(*) FROM FLOTILLA.LOCKS WHERE HOLDER = (SELECT SESSION_ID FROM FLOTILLA.SESSIONS WHERE IS_CURRENT)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
        jobs WHERE id > 0 ORDER BY id; 1
        jobs WHERE kind = 1 ORDER BY id; 1
        jobs WHERE state = 'ready' AND due <= CURRENT_TIMESTAMP ORDER BY due; 1
        jobs LEFT JOIN kinds ON kinds.id = NULL WHERE state = 'ready' ORDER BY due; 2
        jobs WHERE ABS(kind) < 9 ORDER BY id; 8
        """)
    void requestsDoNotDependOnTheLockedRowsOrTheLimit(String source, int maxRequests) throws SQLException {
        rows(other, "SELECT 1 FROM jobs WHERE id <= 2000 FOR UPDATE SKIP LOCKED");
        for (int limit : List.of(1, 10, 100)) {
            String query = "SELECT jobs.id FROM " + source.replace("BY id", "BY jobs.id") + " LIMIT " + limit
                    + " FOR UPDATE SKIP LOCKED";
            List<String> expected = rows(
                    worker,
                    query.replace("WHERE", "WHERE jobs.id + 0 > 2000 AND").replace("FOR UPDATE SKIP LOCKED", ""));
            long requests = database.requests(() -> {
                assertEquals(expected, rows(worker, query));
                worker.commit();
            });
            assertTrue(requests - 1 <= maxRequests, requests - 1 + " requests besides the commit for " + query);
        }
    }

    @Test
    void queryReturnsAndLocksTheFirstRowsThatOthersHaveNotLocked() throws SQLException {
        Random random = new Random(Long.getLong("flotilla.seed", 1));
        for (int round = 0; round < 40; round++) {
            String held = "MOD(id, " + (1 + random.nextInt(5)) + ") = 0 AND id <= " + random.nextInt(400);
            rows(other, "SELECT 1 FROM jobs WHERE " + held + " FOR UPDATE SKIP LOCKED");
            worker.setTransactionIsolation(
                    random.nextInt(4) == 0
                            ? Connection.TRANSACTION_REPEATABLE_READ
                            : Connection.TRANSACTION_READ_COMMITTED);
            String condition = pick(
                    random,
                    "id > 7",
                    "kind IS NULL",
                    "state = 'ready'",
                    "kind <> 1 AND id < 300",
                    "id IN (1, 2, 3, 4, 5, 6, 60)",
                    "MOD(id, 7) = 1");
            int limit = 1 + random.nextInt(30);
            String rest = " ORDER BY " + pick(random, "id", "due", "kind, id", "id DESC") + " LIMIT " + limit;
            List<String> expected =
                    rows(worker, "SELECT id FROM jobs WHERE " + condition + " AND NOT (" + held + ")" + rest);
            String query = "SELECT id FROM jobs WHERE " + condition + rest + " FOR UPDATE SKIP LOCKED";
            assertEquals(expected, rows(worker, query), query + " beside " + held);
            assertEquals(List.of("" + expected.size()), lockedByWorker(), query);
            release();
        }
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @Test
    void rowsBeyondTheMaximumOfTheStatementBecomeFree() throws SQLException {
        try (Statement statement = worker.createStatement()) {
            statement.setMaxRows(3);
            statement.executeQuery("SELECT id FROM jobs ORDER BY id LIMIT 50 FOR UPDATE SKIP LOCKED");
        }
        assertEquals(List.of("4"), rows(other, "SELECT id FROM jobs WHERE id = 4 FOR UPDATE"));
        assertEquals(List.of("4"), rows(other, "SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"));
    }

    @Test
    void querySeesTheWritesOfItsTransaction() throws SQLException {
        rows(other, "SELECT 1 FROM jobs WHERE id = 2 FOR UPDATE");
        rows(
                worker,
                "INSERT INTO jobs VALUES (0, 'ready', NULL, 9); DELETE FROM jobs WHERE id = 1; UPDATE jobs SET kind = 9 WHERE id = 4");
        assertEquals(
                List.of("0|9", "3|null", "4|9", "5|1"),
                rows(worker, "SELECT id, kind FROM jobs ORDER BY id LIMIT 4 FOR UPDATE SKIP LOCKED"));
        worker.rollback();
        rows(other, "SELECT 1 FROM jobs WHERE id < 6 FOR UPDATE");
    }

    @Test
    void snapshotFailsAtAFreeRowThatHasChanged() throws SQLException {
        worker.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        rows(worker, "SELECT * FROM kinds");
        rows(other, "UPDATE jobs SET kind = kind WHERE id = 1");
        other.commit();
        SQLException conflict = assertThrows(
                SQLException.class,
                () -> rows(worker, "SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"));
        assertEquals("40001", conflict.getSQLState());
    }

    @Test
    void writeOfATakenRowNeedsOneRequest() throws SQLException {
        assertEquals(3, database.requests(() -> {
            rows(worker, "SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED");
            rows(worker, "UPDATE jobs SET kind = 1 WHERE id = 1");
            worker.commit();
        }));
    }
}
