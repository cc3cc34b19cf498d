package org.flotilladb.engine.internal.feature.batch;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.BackgroundWork;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Statements in batches and schedules run with their schemas and settings, or say why not. */
@Tag("heavy")
@Timeout(120)
class BatchStatementsTest {
    private static final String EXPIRE = "CALL FLOTILLA_SCHEDULE('old', '1s', 'DELETE FROM t')";

    private final SqlFixture sql = new SqlFixture();
    private SqlDatabase process;
    private SqlSession session;

    @BeforeEach
    void createTable() throws SQLException {
        process = sql.process();
        session = sql.session(process);
        run(session, "CREATE TABLE t (id INT PRIMARY KEY, n INT, g INT)");
    }

    @AfterEach
    void close() {
        sql.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "REGULAR | UPDATE t SET n = 1 WHERE g = 1 ORDER BY id DESC, (SELECT 1 ORDER BY 1) | 2",
                "REGULAR | UPDATE t AS x SET (n, g) = (SELECT 1, 1) ORDER BY x.id | 3",
                "REGULAR | UPDATE public.t SET n = {fn ABS(-1)} WHERE g IS DISTINCT FROM 1 | 1",
                "REGULAR | UPDATE t SET n = (WITH one(x) AS (SELECT 1) SELECT x FROM one) | 3",
                "REGULAR | WITH one(x) AS (SELECT 1) UPDATE t SET n = 1 | 22023",
                "REGULAR | UPDATE t SET n = 1 ORDER BY id LIMIT 1 | 22023",
                "REGULAR | MERGE INTO t USING DUAL ON TRUE WHEN MATCHED THEN DELETE | 22023",
                "PostgreSQL | UPDATE t SET n = s.x FROM SYSTEM_RANGE(1, 2) s WHERE s.x = t.id | 22023",
                "MySQL | DELETE t FROM t WHERE `g` | 2",
                "MySQL | DELETE FROM t LIMIT 1 | 22023",
                "MSSQLServer | UPDATE t WITH (NOLOCK) SET [N] = 1 WHERE [G] = 1 | 2",
                "MSSQLServer | UPDATE TOP (1) t SET n = 1 | 22023",
                "MSSQLServer | DELETE TOP 1 FROM t | 22023",
                "Oracle | DELETE t WHERE ROWNUM < 2 | 22023"
            },
            quoteCharacter = '"')
    void eachFormOfAStatementRunsOrIsRefusedBeforeItsJob(String mode, String statement, String outcome)
            throws SQLException {
        run(session, "SET MODE " + mode, "INSERT INTO t VALUES (1, 0, 1), (2, 0, 1), (3, 0, 0)");
        String call = "CALL FLOTILLA_IN_BATCHES('" + statement + "')";
        if (outcome.equals("22023")) {
            assertEquals(outcome, fails(session, call).getSQLState());
            check(session, "SELECT COUNT(*) FROM FLOTILLA.JOBS WHERE KIND = 'BATCHES'", "0");
        } else {
            check(session, call, outcome);
        }
    }

    @Test
    void statementThatIsInvalidWithTheConditionOfABatchIsRefused() throws SQLException {
        run(session, "SET NON_KEYWORDS WHERE", "ALTER TABLE t ADD where INT", "UPDATE t SET where = 1");
        assertEquals(
                "22023",
                fails(session, "CALL FLOTILLA_IN_BATCHES('UPDATE t SET where = 1')")
                        .getSQLState());
    }

    @Test
    void eachSchemaHasItsOwnScheduleOfOneName() throws SQLException {
        SqlSession tenant = sql.session(process);
        run(tenant, "CREATE SCHEMA tenant", "SET SCHEMA tenant", "CREATE TABLE t AS SELECT 1 id", EXPIRE);
        run(session, "INSERT INTO t (id) VALUES 1", EXPIRE, EXPIRE);
        await("SELECT (SELECT COUNT(*) FROM t), COUNT(*) FROM tenant.t", "0,0");
        String listed = "SELECT SCHEMA_NAME, SCHEDULE_NAME FROM FLOTILLA.SCHEDULES ORDER BY 1";
        check(session, listed, "PUBLIC,old;TENANT,old");

        // The key of the first one becomes free, and the second one keeps its own.
        check(tenant, "CALL FLOTILLA_UNSCHEDULE('old')", "TRUE");
        check(tenant, "CALL FLOTILLA_UNSCHEDULE('old')", "FALSE");
        run(session, EXPIRE);
        check(session, listed, "PUBLIC,old");

        run(tenant, EXPIRE, "SET SCHEMA public", "DROP SCHEMA tenant CASCADE");
        check(session, "CALL FLOTILLA_UNSCHEDULE('old')", "TRUE");
        check(session, "CALL FLOTILLA_UNSCHEDULE('old')", "FALSE");
        await("SELECT SCHEMA_NAME, LAST_STATE FROM FLOTILLA.SCHEDULES", "TENANT,FAILED");
        check(session, "CALL FLOTILLA_UNSCHEDULE('tenant.old')", "TRUE");
    }

    @Test
    void scheduleRunsInAProcessThatWritesTheSameSettingsOtherwise() throws SQLException {
        run(session, EXPIRE);
        process.close();
        session = sql.session(sql.process("DATABASE_TO_UPPER=true"));
        run(session, "INSERT INTO t (id) VALUES 1");
        await("SELECT COUNT(*) FROM t", "0");
    }

    @Test
    void scheduleThatNoProcessCanRunShowsTheReason() throws SQLException {
        // Another process has MODE=MySQL and stays, so only that schedule runs.
        SqlSession mysql = sql.session(sql.process("MODE=MySQL"));
        run(mysql, "CALL FLOTILLA_SCHEDULE('other mode', '1s', 'DELETE FROM t WHERE id < 0')");
        run(session, EXPIRE);
        process.close();
        session = sql.session(sql.process("MODE=PostgreSQL"));
        run(session, "CREATE TABLE u AS SELECT 1 id");
        run(session, "CALL FLOTILLA_SCHEDULE('no class', '1s', 'DELETE FROM u')");
        run(session, "CREATE FORCE TRIGGER missing BEFORE DELETE ON u CALL 'no.such.Trigger'");
        run(session, "INSERT INTO t (id) VALUES 1");

        await(
                "SELECT SCHEDULE_NAME, LAST_STATE, REGEXP_SUBSTR(LAST_ERROR, 'MODE=\\w+|no.such.Trigger')"
                        + " FROM FLOTILLA.SCHEDULES ORDER BY 1",
                "no class,FAILED,no.such.Trigger;old,FAILED,MODE=REGULAR;other mode,DONE,null");
        assertEquals(2, BackgroundWork.of(sql.cluster.process()).failedStatements());

        run(session, EXPIRE, "DROP TRIGGER missing");
        await("SELECT DISTINCT LAST_STATE, (SELECT COUNT(*) FROM t) FROM FLOTILLA.SCHEDULES", "DONE,0");
    }

    private void await(String query, String expected) throws SQLException {
        String found = query(session, query);
        while (!found.equals(expected) && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(200_000_000);
            found = Thread.currentThread().isInterrupted() ? found : query(session, query);
        }
        assertEquals(expected, found);
    }
}
