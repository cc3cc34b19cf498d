package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicReference;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.SqlSession.SqlWork;
import org.flotilladb.engine.internal.SqlFixture;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** MERGE, REPLACE and ON DUPLICATE KEY UPDATE write the right row, also if another transaction writes it in the middle of the statement. */
public class UpsertTest {
    private static final String HITS = " HITS(PAGE VARCHAR(9) PRIMARY KEY, N INT)";
    private static final String UPSERT =
            "MERGE INTO HITS USING (VALUES 'new', 'old', 'raced') V(P) ON PAGE = P WHEN MATCHED THEN UPDATE SET N = N + 1"
                    + " WHEN NOT MATCHED THEN INSERT VALUES (P, CASE P WHEN 'raced' THEN MEANWHILE() ELSE 1 END)";
    private static final String VISITS =
            " VISITS(ID INT AUTO_INCREMENT PRIMARY KEY, TENANT INT DEFAULT 1, PAGE VARCHAR(9), N INT DEFAULT 0, UNIQUE (TENANT, PAGE))";
    private static final String TENANTS = "INSERT INTO VISITS(TENANT, PAGE) VALUES (1, 'home'), (2, 'home')";
    private static final String VISIT = "INSERT INTO VISITS(PAGE) VALUES ('home') ON DUPLICATE KEY UPDATE N = N + 1";
    private static final String SHIPS =
            "CREATE TABLE SHIPS(ID INT PRIMARY KEY, FOLDED VARCHAR(9) INVISIBLE GENERATED ALWAYS AS (LOWER(NAME)), NAME VARCHAR(9))";

    private static final AtomicReference<SqlWork<?>> MEANWHILE = new AtomicReference<>();

    private final SqlFixture fixture = new SqlFixture();
    private SqlDatabase process;
    private SqlSession here;

    @BeforeEach
    void open() throws SQLException {
        process = fixture.process("MODE=MySQL");
        here = fixture.session(process);
        run(here, "CREATE ALIAS MEANWHILE FOR '" + UpsertTest.class.getName() + ".meanwhile'");
    }

    @AfterEach
    void close() {
        MEANWHILE.set(null);
        fixture.close();
    }

    /** Called from SQL. Does the work of the test once. */
    public static int meanwhile(Connection connection) throws SQLException {
        SqlWork<?> work = MEANWHILE.getAndSet(null);
        if (work != null) {
            work.run(connection);
        }
        return 1;
    }

    /** Created by H2. */
    public static final class Upserting implements Trigger {
        @Override
        public void fire(Connection connection, Object[] before, Object[] after) throws SQLException {
            connection.createStatement().execute(UPSERT);
        }
    }

    private void race(String kind, SqlSession other) throws SQLException {
        run(here, "CREATE " + kind + HITS, "INSERT INTO HITS VALUES ('old', 1)");
        MEANWHILE.set(h2 -> run(other, "INSERT INTO HITS VALUES ('raced', 10)"));
        here.setAutoCommit(false);
    }

    private void checkEachRowWasWrittenOnce() throws SQLException {
        here.commit();
        check(here, "SELECT * FROM HITS ORDER BY PAGE", "new,1;old,2;raced,11");
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s", "SELECT * FROM FINAL TABLE (%s)", "SET @A = 1; %s; SET @A = 2"})
    void mergeUpdatesTheNewRowOfAnotherProcess(String form) throws SQLException {
        race("TABLE", fixture.session("MODE=MySQL"));
        run(here, form.formatted(UPSERT));
        checkEachRowWasWrittenOnce();
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s", "SELECT * FROM FINAL TABLE (%s)"})
    void mergeUpdatesTheNewRowOfAGlobalTemporaryTable(String form) throws SQLException {
        race("GLOBAL TEMPORARY TABLE", fixture.session(process));
        run(here, form.formatted(UPSERT));
        checkEachRowWasWrittenOnce();
    }

    @Test
    void mergeOfATriggerRunsAgainAlone() throws SQLException {
        run(
                here,
                "CREATE TABLE T(ID INT)",
                "CREATE TRIGGER U AFTER INSERT ON T FOR EACH ROW CALL '" + Upserting.class.getName() + "'");
        race("TABLE", fixture.session(process));
        run(here, "INSERT INTO T VALUES 1");
        checkEachRowWasWrittenOnce();
        check(here, "TABLE T", "1");
    }

    @Test
    void mergeUpdatesTheNewRowAfterAFunctionHasTakenANewTimestamp() throws SQLException {
        race("TABLE", fixture.session(process));
        SqlWork<?> insert = MEANWHILE.get();
        MEANWHILE.set(h2 -> {
            insert.run(h2);
            return h2.createStatement().execute("TABLE HITS");
        });
        run(here, "SET @RUNS = 0", UPSERT.replace("N + 1", "N + SET(@RUNS, @RUNS + 1) * 0 + 1"));
        checkEachRowWasWrittenOnce();
        check(here, "SELECT @RUNS", "2");
    }

    @Test
    void mergeFailsWithAConflictAboveReadCommitted() throws SQLException {
        race("TABLE", fixture.session(process));
        here.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        assertEquals("40001", fails(here, UPSERT).getSQLState());
    }

    @ParameterizedTest
    @ValueSource(strings = {"TABLE", "GLOBAL TEMPORARY TABLE"})
    void mergeFailsIfItsSourceHasANewKeyTwice(String kind) throws SQLException {
        run(here, "CREATE " + kind + HITS);
        here.setAutoCommit(false);
        assertEquals("23505", fails(here, UPSERT.replace("'old'", "'new'")).getSQLState());
    }

    @ParameterizedTest
    @ValueSource(strings = {"TABLE", "LOCAL TEMPORARY TABLE"})
    void duplicateKeyUpdatesOnlyTheRowWithThatKey(String kind) throws SQLException {
        run(here, "CREATE " + kind + VISITS, TENANTS);
        assertEquals(2, run(here, VISIT));
        assertEquals(0, run(here, VISIT.replace("N + 1", "N")));
        run(
                here,
                VISIT.replace("VALUES ('home')", "SELECT 'home'"),
                VISIT.replace("(PAGE) VALUES (", "(TENANT, PAGE) VALUES (DEFAULT, "),
                VISIT.replace("(PAGE) VALUES (", "(TENANT, PAGE) VALUES (1.2, "),
                VISIT.replace("N + 1", "N + VALUES(TENANT)"),
                "SELECT * FROM FINAL TABLE (" + VISIT + ")");
        assertEquals(5, run(here, VISIT.replace("('home')", "('home'), ('shop'), ('shop')")));
        check(here, "SELECT TENANT, PAGE, N FROM VISITS ORDER BY ID", "1,home,7;2,home,0;1,shop,1");

        String taken = VISIT.replace("N = N + 1", "TENANT = 2");
        assertEquals("23505", fails(here, taken).getSQLState());
        assertEquals(
                "23505",
                fails(here, taken.replace("VALUES ('home')", "SELECT 'home'")).getSQLState());
    }

    @Test
    void duplicateKeyOfAGeneratedColumnTakesParametersAndLobs() throws SQLException {
        run(here, SHIPS, "ALTER TABLE SHIPS ADD (LOG CLOB, N INT DEFAULT 100)", "CREATE UNIQUE INDEX ON SHIPS(FOLDED)");
        String sql = "INSERT INTO SHIPS(ID, NAME, LOG) VALUES (?, ?, REPEAT('x', 300000))"
                + " ON DUPLICATE KEY UPDATE NAME = VALUES(NAME), LOG = VALUES(LOG), N = N * ?";
        here.setAutoCommit(false);
        for (String name : new String[] {"Aurora", "AURORA"}) {
            here.execute(sql, h2 -> {
                try (PreparedStatement insert = h2.prepareStatement(sql)) {
                    insert.setInt(1, name.hashCode());
                    insert.setString(2, name);
                    insert.setDouble(3, 1.5);
                    return insert.executeUpdate();
                }
            });
        }
        here.commit();
        check(here, "SELECT NAME, LOG = REPEAT('x', 300000), N FROM SHIPS", "AURORA,TRUE,150");
    }

    /** Created by H2. */
    public static final class Meanwhile implements Trigger {
        @Override
        public void fire(Connection connection, Object[] before, Object[] after) throws SQLException {
            meanwhile(connection);
        }
    }

    @Test
    void duplicateKeyInsertsIfAnotherTransactionDeletesTheRowBeforeTheUpdate() throws SQLException {
        run(
                here,
                "CREATE TABLE" + VISITS,
                TENANTS,
                "CREATE TRIGGER M BEFORE UPDATE ON VISITS CALL '" + Meanwhile.class.getName() + "'");
        SqlSession other = fixture.session(process);
        MEANWHILE.set(h2 -> run(other, "DELETE FROM VISITS"));
        here.setAutoCommit(false);
        assertEquals(1, run(here, VISIT));
        here.commit();
        check(here, "SELECT TENANT, PAGE, N FROM VISITS", "1,home,0");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "MERGE INTO SHIPS VALUES (1, 'New')",
                "MERGE INTO PUBLIC.\"SHIPS\" S KEY (ID) SELECT 1, 'New'",
                "MERGE INTO SHIPS AS S (SELECT 1, 'New')",
                "REPLACE INTO SHIPS VALUES (1, 'New')",
                "SELECT * FROM FINAL TABLE (MERGE INTO SHIPS VALUES (1, 'New'))",
                "DELETE FROM SHIPS; MERGE INTO SHIPS VALUES (1, 'New')",
                "MERGE INTO SHIPS VALUES (1, DEFAULT, 'New')"
            })
    void mergeNeedsNoValuesForInvisibleColumns(String sql) throws SQLException {
        run(here, SHIPS, "INSERT INTO SHIPS VALUES (1, 'Old')", sql, sql);
        check(here, "SELECT ID, FOLDED FROM SHIPS", "1,new");
        assertEquals("21S02", fails(here, "MERGE INTO SHIPS VALUES (1)").getSQLState());
    }

    @Test
    void h2FailsAMergeBesideANewRow() throws SQLException {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:upsert");
                Connection other = DriverManager.getConnection("jdbc:h2:mem:upsert");
                Statement sql = h2.createStatement()) {
            sql.execute("CREATE TABLE" + HITS + "; CREATE ALIAS MEANWHILE FOR '" + UpsertTest.class.getName()
                    + ".meanwhile'");
            MEANWHILE.set(same -> other.createStatement().execute("INSERT INTO HITS VALUES ('raced', 10)"));
            assertEquals(
                    "23505",
                    assertThrows(SQLException.class, () -> sql.execute(UPSERT)).getSQLState(),
                    "review MergeRaces");
        }
    }

    @Test
    void h2UpdatesOtherRowsAndCountsInvisibleColumns() throws SQLException {
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:;MODE=MySQL");
                Statement sql = h2.createStatement()) {
            sql.execute("CREATE TABLE" + VISITS + ";" + TENANTS + ";" + VISIT + ";" + SHIPS);
            assertEquals(2, sql.executeUpdate("DELETE FROM VISITS WHERE N = 1"), "review DuplicateKeyUpdate");
            assertThrows(
                    SQLException.class, () -> sql.execute("MERGE INTO SHIPS VALUES (1, 'New')"), "MergeColumns can go");
        }
    }
}
