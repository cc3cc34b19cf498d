package org.flotilladb.engine.internal.alter;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A statement on a large table computes the same values as on a small one, also from the state of its session. */
public class SessionValuesOfJobsTest {
    private static final ThreadLocal<Integer> TENANT = new ThreadLocal<>();
    private static final String JOBS = "SELECT COUNT(*) FROM FLOTILLA.JOBS WHERE KIND = 'SCHEMA CHANGE'";

    private final SqlFixture sql = new SqlFixture();
    private SqlSession session;

    public static Integer ofThread() {
        return TENANT.get();
    }

    public static Integer ask(Connection connection, String text, int unused) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(text)) {
            row.next();
            return row.getObject(1, Integer.class);
        }
    }

    @BeforeEach
    void createLargeTable() throws SQLException {
        session = sql.session();
        TENANT.set(7);
        String ofThisClass = " FOR '" + getClass().getName();
        run(
                session,
                "CREATE ALIAS of_thread" + ofThisClass + ".ofThread'",
                "CREATE ALIAS ask DETERMINISTIC" + ofThisClass + ".ask'",
                "SET @tenant = 7",
                "CREATE TABLE t(id INT PRIMARY KEY, n INT, pad VARCHAR)",
                "INSERT INTO t SELECT x, 0, REPEAT('x', 50000) FROM SYSTEM_RANGE(1, 30)");
    }

    @AfterEach
    void close() {
        TENANT.remove();
        sql.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            CREATE DOMAIN d AS INT DEFAULT @tenant                     | ADD x d
            CREATE DOMAIN d AS INT DEFAULT 7 CHECK (@tenant IS NOT NULL) | ADD x d
            CREATE LOCAL TEMPORARY TABLE l AS SELECT 7 AS v            | ADD x INT DEFAULT ask('TABLE l', 0)
            CREATE VIEW w AS SELECT COALESCE(@tenant, 0) AS v          | ADD x INT DEFAULT (SELECT v FROM w)
            SET LOCK_TIMEOUT 7000                                      | ADD x INT DEFAULT LOCK_TIMEOUT() / 1000
            CALL 1                                                     | ADD x INT DEFAULT ask('SELECT @tenant', 0)
            CALL 1                                                     | ADD x INT DEFAULT of_thread()
            CALL 1                                                     | ADD x INT USING ask('SELECT @tenant', id)
            CALL 1 | ADD x INT DEFAULT (SELECT 7 + COUNT(*) FROM INFORMATION_SCHEMA.COLUMNS WHERE COLUMN_NAME = 'X' AND TABLE_NAME = 'T')
            ALTER TABLE t ADD x INT AS (COALESCE(of_thread(), id))     | ALTER COLUMN n SET DATA TYPE VARCHAR
            """)
    void changeSeesWhatItsSessionSees(String before, String change) throws SQLException {
        run(session, before, "ALTER TABLE t " + change);

        check(session, "SELECT DISTINCT x FROM t", "7");
    }

    @Test
    void changeContinuesTheSeedOfItsSession() throws SQLException {
        run(session, "CREATE TABLE small AS SELECT id FROM t");

        for (String table : List.of("t", "small")) {
            run(session, "CALL RAND(1)", "ALTER TABLE " + table + " ADD x DOUBLE DEFAULT RAND()");
        }

        check(session, "SELECT id, x FROM t ORDER BY id", query(session, "SELECT id, x FROM small ORDER BY id"));
    }

    @Test
    void jobHasOneTimeAndLeavesItsLastValueInTheSession() throws SQLException {
        run(
                session,
                "CREATE SEQUENCE numbers",
                "CREATE SEQUENCE others",
                "VALUES (NEXT VALUE FOR numbers, NEXT VALUE FOR others)",
                "ALTER TABLE t ADD (x INT DEFAULT NEXT VALUE FOR numbers, made TIMESTAMP(9) DEFAULT LOCALTIMESTAMP(9))");

        check(session, JOBS, "1");
        check(session, "SELECT COUNT(DISTINCT made), MAX(x) FROM t", "1,31");
        check(session, "VALUES (CURRENT VALUE FOR numbers, CURRENT VALUE FOR others)", "31,1");
    }

    @Test
    void variableInTheDefaultOfAnotherColumnPreventsNoJob() throws SQLException {
        run(session, "ALTER TABLE t ALTER COLUMN n SET DEFAULT @tenant", "ALTER TABLE t ADD x UUID DEFAULT UUID()");

        check(session, JOBS, "1");
    }

    @Test
    void batchesRefuseTableThatReadsVariableAtEachUpdate() throws SQLException {
        run(session, "ALTER TABLE t ALTER COLUMN n SET ON UPDATE @tenant");

        assertEquals(
                "22023",
                fails(session, "CALL FLOTILLA_IN_BATCHES('UPDATE t SET pad = NULL')")
                        .getSQLState());
    }
}
