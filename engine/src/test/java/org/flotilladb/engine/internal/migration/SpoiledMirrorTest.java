package org.flotilladb.engine.internal.migration;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.MirrorObjects;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A DDL statement that fails has changed H2's objects. No session uses them afterwards, and open transactions continue without them. */
public class SpoiledMirrorTest {
    /** H2 removes the default before it finds the NULL. */
    private static final String REJECTED = "ALTER TABLE t ALTER COLUMN status VARCHAR(40) DEFAULT 'new' NOT NULL";

    private final SqlFixture sql = new SqlFixture();
    private FlotillaDatabase process;
    private SqlSession migration;
    private SqlSession application;

    @BeforeEach
    void open() throws SQLException {
        process = (FlotillaDatabase) sql.process();
        migration = sql.session(process);
        application = sql.session(process);
        run(
                migration,
                "CREATE TABLE t(id INT PRIMARY KEY, status VARCHAR(10) DEFAULT 'new')",
                "INSERT INTO t VALUES (1, NULL)",
                "CREATE TABLE u(id INT PRIMARY KEY)",
                "CREATE SEQUENCE s");
        application.setAutoCommit(false);
    }

    @AfterEach
    void close() {
        sql.close();
    }

    private void reject() {
        assertEquals("90081", fails(migration, REJECTED).getSQLState());
    }

    public static String tryToRun(Connection connection, String statement) {
        try (Statement each = connection.createStatement()) {
            each.execute(statement);
            return "done";
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"%1$s", "EXECUTE IMMEDIATE $$%1$s$$", "CALL try_to_run($$%1$s$$)", "DELETE FROM u; %1$s"})
    void rejectedStatementLeavesNoTraceHoweverItIsRun(String form) throws SQLException {
        run(migration, "CREATE ALIAS try_to_run FOR '" + getClass().getName() + ".tryToRun'");
        run(application, "INSERT INTO u VALUES 1");
        String statement = form.formatted(REJECTED);

        String state = form.startsWith("CALL")
                ? query(migration, statement)
                : fails(migration, statement).getSQLState();

        assertEquals("90081", state);
        MirrorObjects.assertFresh(sql, migration, application);
        run(application, "INSERT INTO t(id) VALUES 2");
        application.commit();
        check(migration, "SELECT status FROM t WHERE id = 2", "new");
    }

    @Test
    void transactionKeepsItsSavepointsAndItsTime() throws SQLException {
        Savepoint empty = application.setSavepoint(null);
        run(application, "INSERT INTO u VALUES 1");
        Savepoint one = application.setSavepoint(null);
        run(application, "INSERT INTO u VALUES 2", "SAVEPOINT two", "INSERT INTO u VALUES 3");
        String time = query(application, "SELECT CURRENT_TIMESTAMP(9)");

        reject();

        check(application, "SELECT CURRENT_TIMESTAMP(9)", time);
        Savepoint three = application.setSavepoint(null);
        run(application, "INSERT INTO u VALUES 4");
        assertEquals("23505", fails(application, "INSERT INTO u VALUES 5, 1").getSQLState());
        check(application, "SELECT * FROM u", "1;2;3;4");
        reject();
        application.rollback(three);
        check(application, "SELECT * FROM u", "1;2;3");
        run(application, "ROLLBACK TO SAVEPOINT two");
        check(application, "SELECT * FROM u", "1;2");
        application.rollback(one);
        check(application, "SELECT * FROM u", "1");
        application.rollback(empty);
        run(application, "INSERT INTO u VALUES 9");
        application.commit();
        check(migration, "SELECT * FROM u", "9");
    }

    @Test
    void statementThatFailsAfterTheMoveUndoesOnlyItself() throws SQLException {
        run(application, "SAVEPOINT empty", "INSERT INTO u VALUES 1");

        reject();

        assertEquals("23505", fails(application, "INSERT INTO u VALUES 2, 1").getSQLState());
        application.commit();
        check(migration, "SELECT * FROM u", "1");
    }

    @Test
    void existingColumnNeedsNoLockInAComputedStatement() throws SQLException {
        run(application, "INSERT INTO t(id) VALUES 2");

        assertEquals(
                "42S21",
                fails(migration, "EXECUTE IMMEDIATE 'ALTER TABLE t ADD status INT'")
                        .getSQLState());
        run(migration, "EXECUTE IMMEDIATE 'ALTER TABLE t ADD IF NOT EXISTS status INT'");

        application.commit();
    }

    @Test
    void randomNumbersContinueTheirSeed() throws SQLException {
        query(migration, "SELECT RAND(7)");
        query(application, "SELECT RAND(7)");
        String second = query(migration, "SELECT RAND()");

        reject();

        check(application, "SELECT RAND()", second);
    }

    @Test
    void transactionOfBeginKeepsItsTableLockAndEndsWithItsRollback() throws SQLException {
        application.setAutoCommit(true);
        run(application, "BEGIN", "INSERT INTO u VALUES 1");

        reject();

        check(application, "SELECT * FROM u", "1");
        run(migration, "SET LOCK_TIMEOUT 1");
        assertEquals("HYT00", fails(migration, "ALTER TABLE u ADD x INT").getSQLState());
        run(application, "ROLLBACK", "INSERT INTO u VALUES 2");
        run(migration, "ALTER TABLE u ADD x INT");
        check(migration, "SELECT * FROM u", "2,null");
    }

    @Test
    void snapshotStaysAndNoticesLaterChanges() throws SQLException {
        application.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        check(application, "SELECT COUNT(*) FROM u", "0");
        run(migration, "INSERT INTO t VALUES (2, 'later')");

        reject();
        run(migration, "ALTER TABLE u ADD x INT");

        check(application, "SELECT * FROM t", "1,null");
        assertEquals("40001", fails(application, "SELECT * FROM u").getSQLState());
    }

    @ParameterizedTest
    @ValueSource(strings = {"LOCAL", "GLOBAL"})
    void transactionKeepsItsChangesOfTemporaryTablesUncommitted(String scope) throws SQLException {
        run(application, "CREATE " + scope + " TEMPORARY TABLE ids(id INT)", "INSERT INTO ids VALUES 1", "COMMIT");
        run(application, "INSERT INTO ids VALUES 2");

        reject();
        fails(migration, "EXECUTE IMMEDIATE $$" + REJECTED + "$$");
        fails(migration, "ALTER TABLE t ADD n INT DEFAULT NEXT VALUE FOR s CHECK (n < 0)");

        run(application, "INSERT INTO t(id) SELECT id FROM ids WHERE id > 1");
        check(application, "SELECT * FROM t", "1,null;2,new");
        application.rollback();
        check(application, "SELECT * FROM ids", "1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE t(id INT)",
                "CREATE GLOBAL TEMPORARY TABLE t(id INT) TRANSACTIONAL",
                "CREATE SEQUENCE s",
                "CREATE INDEX i ON t(id)",
                "ALTER TABLE t ADD CONSTRAINT k CHECK (id > 1)",
                "ALTER TABLE t ADD status INT",
                "DROP TABLE missing",
                "ALTER TABLE t DROP CONSTRAINT missing"
            })
    void statementThatIsRejectedForItsNameCostsNoMirror(String statement) throws SQLException {
        run(migration, "CREATE INDEX i ON t(status)", "ALTER TABLE t ADD CONSTRAINT k CHECK (id > 0)");
        Object mirror = process.knownMirror().catalogVersion();

        fails(migration, statement);

        MirrorObjects.assertFresh(sql, migration);
        assertSame(mirror, process.knownMirror().catalogVersion());
        reject();
        MirrorObjects.assertFresh(sql, migration);
        assertNotSame(mirror, process.knownMirror().catalogVersion());
    }

    @Test
    void transactionContinuesAfterDdlThatDoesNotCommit() throws SQLException {
        run(application, "ALTER TABLE u SET REFERENTIAL_INTEGRITY FALSE", "INSERT INTO u VALUES 1", "COMMIT");

        check(migration, "SELECT * FROM u", "1");
    }

    @Test
    void tableMayReadAnotherOneWhateverTheirIdsAre() throws SQLException {
        run(migration, "DROP TABLE t", "INSERT INTO u VALUES 7");

        run(sql.session(), "CREATE TABLE n(id INT, top INT DEFAULT (SELECT MAX(id) FROM u))");

        run(migration, "INSERT INTO n(id) VALUES 1");
        check(migration, "SELECT * FROM n", "1,7");
    }
}
