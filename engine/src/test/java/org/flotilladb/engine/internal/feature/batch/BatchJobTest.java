package org.flotilladb.engine.internal.feature.batch;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.factory.BackgroundWork;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.memory.MemoryKeySpace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An UPDATE or DELETE as a job in small transactions, once and by a schedule. */
@Tag("heavy")
@Timeout(120)
class BatchJobTest {
    private static final int ROWS = 2500;
    private static final String RAISE = "CALL FLOTILLA_IN_BATCHES('UPDATE t SET n = n + 1')";

    private final SqlFixture sql = new SqlFixture();
    private SqlDatabase process;
    private SqlSession session;
    private SqlSession other;

    @BeforeEach
    void createTable() throws SQLException {
        process = sql.process();
        session = sql.session(process);
        other = sql.session();
        run(
                session,
                "CREATE TABLE t (id BIGINT PRIMARY KEY, n INT, g INT)",
                "CREATE INDEX ON t (n)",
                "INSERT INTO t SELECT (x - 1000) * 1000, 0, MOD(x, 2) FROM SYSTEM_RANGE(1, " + ROWS + ")");
    }

    @AfterEach
    void close() {
        sql.close();
    }

    /** Acts once while the job waits before one of its commits. The rows of that batch are locked. */
    private void beforeCommit(int number, Executable action) {
        AtomicInteger commits = new AtomicInteger();
        sql.cluster.beforeEachCommit(() -> {
            if (Thread.currentThread().getName().startsWith("flotilla-batches")
                    && commits.incrementAndGet() == number) {
                CompletableFuture.runAsync(() -> assertDoesNotThrow(action), work -> new Thread(work).start())
                        .join();
            }
        });
    }

    private void await(String query, String expected) throws SQLException {
        while (!query(other, query).equals(expected)) {
            LockSupport.parkNanos(20_000_000);
        }
    }

    @Test
    void eachRowThatExistedAtTheStartIsVisitedOnceAlthoughItMovesInTheIndex() throws SQLException {
        run(session, "INSERT INTO t VALUES (" + Long.MIN_VALUE + ", 0, 1)");
        beforeCommit(1, () -> run(other, "INSERT INTO t VALUES (" + Long.MAX_VALUE + ", 0, 1)"));
        check(
                session,
                "CALL FLOTILLA_IN_BATCHES('UPDATE t a SET n = n + 1 WHERE a.n >= 0 AND g = 1 OR FALSE -- odd')",
                "1251");
        check(session, "SELECT n, COUNT(*) FROM t GROUP BY n ORDER BY n", "0,1251;1,1251");
        check(session, "CALL FLOTILLA_IN_BATCHES('delete from t;')", String.valueOf(ROWS + 2));
        check(session, "CALL FLOTILLA_IN_BATCHES('DELETE FROM t')", "0");
        check(session, "SELECT DISTINCT KIND, STATE FROM FLOTILLA.JOBS WHERE KIND <> 'STATISTICS'", "BATCHES,DONE");
    }

    @Test
    void batchesUseTheSchemaOfTheCallerAndCascadeWithoutAPrimaryKeyOfOneNumber() throws SQLException {
        run(
                session,
                "CREATE SCHEMA shop",
                "SET SCHEMA shop",
                "CREATE TABLE t (name VARCHAR PRIMARY KEY) AS SELECT 'n' || x FROM SYSTEM_RANGE(1, 1500)",
                "CREATE TABLE child (name VARCHAR REFERENCES t ON DELETE CASCADE)",
                "INSERT INTO child VALUES ('n1'), ('n1499'), ('n2')");
        check(session, "CALL FLOTILLA_IN_BATCHES('DELETE FROM t WHERE name <> ''n2''')", "1499");
        check(session, "SELECT name, (SELECT COUNT(*) FROM public.t) FROM child", "n2," + ROWS);
    }

    @Test
    void statementThatWouldDifferInBatchesIsRefusedBeforeItsFirstRow() throws SQLException {
        run(session, "CREATE VIEW v AS SELECT * FROM t", "CREATE LOCAL TEMPORARY TABLE own (id INT)");
        Map<String, String> reasons = Map.of(
                "UPDATE t SET id = id + 1", "changes the primary key",
                "DELETE FROM t FETCH FIRST 5 ROWS ONLY", "limits or numbers",
                "UPDATE t SET n = ROWNUM()", "limits or numbers",
                "UPDATE t SET n = (SELECT MAX(n) + 1 FROM v)", "its own table",
                "UPDATE t SET n = ?", "has parameters",
                "UPDATE t SET n = @x", "reads a variable",
                "DELETE FROM t; DROP TABLE t", "Only one UPDATE or DELETE",
                "INSERT INTO t VALUES (7, 7, 7)", "Only one UPDATE or DELETE",
                "DELETE FROM t WHERE id IN (SELECT id FROM own)", "not found",
                "DELETE FROM t WHERE TRUE) OR (TRUE", "Syntax error");
        reasons.forEach(
                (statement, reason) -> assertFails(reason, session, "CALL FLOTILLA_IN_BATCHES('" + statement + "')"));
        assertFails("use CALL", session, "SELECT FLOTILLA_IN_BATCHES('DELETE FROM t') FROM t");
        assertFails("no interval", session, "CALL FLOTILLA_SCHEDULE('a', 'often', 'DELETE FROM t')");
        session.setAutoCommit(false);
        run(session, "UPDATE t SET g = 5 WHERE id = 0");
        assertFails("commit first", session, RAISE);
        session.rollback();
        check(session, "SELECT COUNT(*), SUM(n) FROM t", ROWS + ",0");
    }

    @Test
    void failedJobKeepsItsEarlierBatchesAndDoesNotRunAgain() throws SQLException {
        run(session, "ALTER TABLE t ADD CHECK (n = 0 OR id < 1200000)");
        assertFails("had changed 2,000 rows", session, RAISE);
        check(session, "SELECT SUM(n), MAX(n) FROM t", "2000,1");
        check(session, "SELECT STATE FROM FLOTILLA.JOBS WHERE KIND = 'BATCHES'", "FAILED");
    }

    @Test
    void cancelledJobCommitsNoFurtherBatch() throws SQLException {
        beforeCommit(
                2, () -> run(other, "SELECT FLOTILLA_CANCEL_JOB(JOB_ID) FROM FLOTILLA.JOBS WHERE KIND = 'BATCHES'"));
        assertEquals("57014", fails(session, RAISE).getSQLState());
        check(session, "SELECT SUM(n) FROM t", "1000");
    }

    @Test
    void jobFailsIfItsTableIsCopied() throws SQLException {
        // The statement of the other process rejects the open batch.
        run(other, "SET LOCK_TIMEOUT 1");
        beforeCommit(2, () -> run(other, "ALTER TABLE t ADD note VARCHAR USING 'copied'"));
        assertFails("was copied by ALTER TABLE", session, RAISE);
        check(session, "SELECT SUM(n) FROM t", "1000");
    }

    @Test
    void jobContinuesAfterANewColumn() throws SQLException {
        run(other, "SET LOCK_TIMEOUT 1");
        beforeCommit(2, () -> run(other, "ALTER TABLE t ADD kind INT DEFAULT 7 FIRST"));
        run(session, RAISE);
        check(session, "SELECT DISTINCT kind, n FROM t", "7,1");
    }

    @Test
    void otherProcessContinuesTheJobOfAClosedOne() throws Exception {
        Thread closer = new Thread(process::close);
        AtomicBoolean hasNoticed = new AtomicBoolean();
        beforeCommit(1, () -> {
            hasNoticed.set(query(other, "SELECT SUM(n) FROM t").equals("0"));
            closer.start();
            // The process has told its jobs to stop, and waits for them.
            while (closer.getState() != Thread.State.TIMED_WAITING) {
                Thread.onSpinWait();
            }
        });
        assertFails("has stopped here", session, RAISE);
        closer.join();
        assertTrue(hasNoticed.get());
        await("SELECT STATE FROM FLOTILLA.JOBS WHERE KIND = 'BATCHES'", "DONE");
        check(other, "SELECT MIN(n), MAX(n) FROM t", "1,1");
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, false", "2, true", "3, false"})
    void eachRowChangesOnceIfTheProcessCrashesInACommit(int number, boolean isStored) throws SQLException {
        MemoryKeySpace victim = sql.cluster.process();
        AtomicInteger commits = new AtomicInteger();
        sql.cluster.beforeEachCommit(() -> {
            if (Thread.currentThread().getName().startsWith("flotilla-batches")
                    && commits.incrementAndGet() == number) {
                victim.close();
                if (!isStored) {
                    throw new KeySpaceException(FailureKind.CLOSED, "crashed");
                }
            }
        });
        try (SqlDatabase crashing = SqlDatabases.open(victim, "main", Map.of());
                SqlSession caller = crashing.connect(SqlFixture.USER, "secret".toCharArray(), Map.of())) {
            fails(caller, RAISE);
        }
        // This saves the wait for the end of the lease.
        long job = Long.parseLong(query(other, "SELECT JOB_ID FROM FLOTILLA.JOBS WHERE KIND = 'BATCHES'"));
        new AutonomousTransactions(sql.cluster.process()).run(transaction -> {
            transaction.delete(CatalogKeys.jobLease(1, job));
            return 0;
        });
        await("SELECT STATE FROM FLOTILLA.JOBS WHERE KIND = 'BATCHES'", "DONE");
        check(other, "SELECT MIN(n), MAX(n) FROM t", "1,1");
    }

    @Test
    void scheduleRunsWithThePresentRightsOfItsUser() throws SQLException {
        run(
                session,
                "CREATE USER ann PASSWORD 'a'",
                "CREATE USER bob PASSWORD 'b'",
                "GRANT SELECT, DELETE ON t TO ann");
        try (SqlSession ann = process.connect("ANN", "a".toCharArray(), Map.of());
                SqlSession bob = process.connect("BOB", "b".toCharArray(), Map.of())) {
            String schedule = "CALL FLOTILLA_SCHEDULE('odd', '1s', 'DELETE FROM t WHERE g = 1')";
            assertEquals("90096", fails(bob, schedule).getSQLState());
            run(ann, schedule, schedule);
            await("SELECT COUNT(*), MAX(LAST_STATE) FROM t, FLOTILLA.SCHEDULES", ROWS / 2 + ",DONE");
            run(session, "INSERT INTO t VALUES (5, 0, 1)");
            await("SELECT COUNT(*) FROM t", String.valueOf(ROWS / 2));
            check(session, "SELECT COUNT(*) FROM FLOTILLA.JOBS WHERE KIND = 'BATCHES'", "1");
            check(bob, "SELECT COUNT(*) FROM FLOTILLA.SCHEDULES", "0");
            assertEquals("90040", fails(bob, "CALL FLOTILLA_UNSCHEDULE('odd')").getSQLState());
        }
        run(session, "DROP USER ann", "CREATE USER ann PASSWORD 'new' ADMIN");
        await("SELECT LAST_STATE FROM FLOTILLA.SCHEDULES WHERE LAST_ERROR LIKE '%dropped%'", "FAILED");
        assertEquals(1, BackgroundWork.of(sql.cluster.process()).failedStatements());
        check(session, "CALL FLOTILLA_UNSCHEDULE('odd')", "TRUE");
        check(session, "CALL FLOTILLA_UNSCHEDULE('odd')", "FALSE");
    }

    @Test
    void copyPausesSchedulesAndCancelsBatchesWhichASuccessorContinues(@TempDir Path folder) throws SQLException {
        run(session, "CALL FLOTILLA_SCHEDULE('none', '1d', 'DELETE FROM t WHERE n < 0')");
        await("SELECT LAST_STATE FROM FLOTILLA.SCHEDULES", "DONE");
        beforeCommit(2, () -> run(other, "CALL FLOTILLA_BACKUP('" + folder + "')"));
        run(session, RAISE);
        try (SqlFixture target = new SqlFixture()) {
            StoredBackups.start(
                    new RestoreSource(folder.toString(), RestoreSource.Mode.COPY, true),
                    new RestoreTarget(target.cluster.process(), "main", SqlFixture.USER, "secret", false));
            SqlSession restored = target.session();
            check(restored, "SELECT LAST_STATE FROM FLOTILLA.SCHEDULES", "PAUSED");
            check(restored, "CALL FLOTILLA_RESUME_SCHEDULES()", "TRUE");
            check(restored, "SELECT SCHEDULE_NAME, LAST_STATE FROM FLOTILLA.SCHEDULES", "none,DONE");
            check(restored, "SELECT STATE FROM FLOTILLA.JOBS WHERE DESCRIPTION LIKE 'UPDATE%'", "CANCELLED");
            check(restored, "SELECT SUM(n), (SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE DAMAGE) FROM t", "1000,0");
        }
        String sum = SqlFixture.query(session, "SELECT SUM(n) FROM t");
        try (SqlFixture target = new SqlFixture()) {
            StoredBackups.start(
                    new RestoreSource(folder.toString(), RestoreSource.Mode.EITHER, true),
                    new RestoreTarget(target.cluster.process(), "main", SqlFixture.USER, "secret", false));
            SqlSession successor = target.session();
            check(successor, "SELECT LAST_STATE FROM FLOTILLA.SCHEDULES", "DONE");
            while (!SqlFixture.query(successor, "SELECT STATE FROM FLOTILLA.JOBS WHERE DESCRIPTION LIKE 'UPDATE%'")
                    .equals("DONE")) {
                LockSupport.parkNanos(20_000_000);
            }
            check(successor, "SELECT SUM(n) FROM t", sum);
        }
        StoredBackups.choose(folder.toString(), "0s", (phase, doneKeys, totalKeys, doneBytes) -> {});
        try (SqlFixture target = new SqlFixture()) {
            StoredBackups.start(
                    new RestoreSource(folder.toString(), RestoreSource.Mode.EITHER, true),
                    new RestoreTarget(target.cluster.process(), "main", SqlFixture.USER, "secret", false));
            check(target.session(), "SELECT STATE FROM FLOTILLA.JOBS WHERE DESCRIPTION LIKE 'UPDATE%'", "CANCELLED");
        }
    }

    @Test
    void statementInBatchesCannotUseTheRightsOfTheProcessThatRunsIt() throws SQLException {
        run(session, "CREATE VIEW databases AS SELECT * FROM FLOTILLA.DATABASES");
        assertFails(
                "cannot administer",
                session,
                "CALL FLOTILLA_IN_BATCHES('UPDATE t SET n = (SELECT COUNT(*) FROM databases)')");
    }

    private static void assertFails(String reason, SqlSession session, String statement) {
        String message = fails(session, statement).getMessage();
        assertTrue(message.contains(reason), () -> statement + ": " + message);
    }
}
