package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All uses of a view in a session share one plan, and with it a position and a result. No use may notice another. */
public class SharedPlansTest {
    private SqlFixture fixture;
    private SqlDatabase process;
    private SqlSession session;

    /** Runs a statement, and returns the first value of a query. */
    public static int call(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return 0;
            }
            ResultSet rows = statement.getResultSet();
            rows.next();
            return rows.getInt(1);
        }
    }

    @BeforeEach
    void open() throws SQLException {
        fixture = new SqlFixture();
        process = fixture.process();
        session = fixture.session(process);
        run(
                session,
                "CREATE TABLE t (id INT PRIMARY KEY, n INT) AS SELECT x, MOD(x, 3) FROM SYSTEM_RANGE(1, 300)",
                "CREATE TABLE copied (id INT, n VARCHAR(9))",
                "CREATE VIEW v AS SELECT id, n FROM t",
                "CREATE VIEW on_v AS SELECT id, n FROM v",
                "CREATE VIEW mixed AS SELECT id, n FROM t UNION ALL SELECT 0, 0.5",
                "CREATE ALIAS call_sql FOR '" + getClass().getName() + ".call'");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT id, n FROM v WHERE id > (SELECT AVG(id) FROM v)",
                "SELECT id, id - (SELECT MIN(id) FROM on_v) FROM v",
                "SELECT id, id - (SELECT MIN(id) FROM v) FROM on_v",
                "SELECT v.id, d.total FROM v LEFT JOIN (SELECT SUM(n) total FROM v) d ON TRUE",
                "SELECT * FROM (SELECT * FROM v UNION ALL SELECT * FROM v) d",
                "SELECT * FROM (SELECT * FROM v EXCEPT SELECT id + 5, n FROM v) d",
                "SELECT id, (WITH RECURSIVE r(x) AS (SELECT MAX(id) FROM v UNION ALL SELECT x + 1 FROM r WHERE x < 301)"
                        + " SELECT MAX(x) FROM r) FROM v",
                "SELECT id, CAST(n AS VARCHAR) FROM mixed",
                "SELECT id, call_sql('SELECT COUNT(*) FROM v') FROM v"
            })
    void streamedQueryHasTheRowsOfTheCollectedOne(String sql) throws SQLException {
        String sorted = "SELECT * FROM (" + sql + ") q(a, b) ORDER BY 1, 2";
        String expected = query(session, sorted);
        run(session, "INSERT INTO copied " + sql);
        check(session, "SELECT * FROM copied ORDER BY 1, 2", expected);
        run(session, "SET MAX_MEMORY_ROWS 5");
        check(session, sorted, expected);
        run(session, "SET LAZY_QUERY_EXECUTION TRUE");
        assertEquals(expected.length(), query(session, sql).length());
    }

    @Test
    void lazyExecutionChangesNoStatementThatIsNoQuery() throws SQLException {
        String twice = "FROM v WHERE id > (SELECT AVG(id) FROM v)";
        run(
                session,
                "SET LAZY_QUERY_EXECUTION TRUE",
                "SET @rows = (SELECT COUNT(*) " + twice + ")",
                "EXECUTE IMMEDIATE 'INSERT INTO copied SELECT * " + twice + "'");
        check(session, "SELECT @rows, COUNT(*) FROM copied", "150,150");
        check(session, "CALL (SELECT COUNT(*) " + twice + ")", "150");
    }

    @Test
    void viewStreamsAgainAfterAStatementThatNamedItTwice() throws SQLException {
        run(session, "INSERT INTO copied SELECT id, (SELECT MAX(n) FROM v) FROM v");
        long before = Shortcut.STREAMED_VIEW.uses();
        run(session, "INSERT INTO copied SELECT * FROM v");
        assertEquals(before + 1, Shortcut.STREAMED_VIEW.uses());
    }

    @Test
    void insertIntoTemporaryTableDoesNotSeeItsRows() throws SQLException {
        run(
                session,
                "CREATE LOCAL TEMPORARY TABLE own (id INT, n INT)",
                "INSERT INTO own SELECT id, (SELECT COUNT(*) FROM own WHERE id < t.id) FROM t");
        check(session, "SELECT COUNT(*), MAX(n) FROM own", "300,0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"v", "own", "(SELECT * FROM t)"})
    void searchWithInDoesNotContinueTheOneThatALimitHasEnded(String source) throws SQLException {
        run(session, "CREATE LOCAL TEMPORARY TABLE own AS SELECT * FROM t", "CREATE INDEX ON own (n)");
        for (int i = 0; i < 3; i++) {
            check(session, "SELECT id FROM " + source + " s WHERE n IN (1, 2) LIMIT 2", "1;4");
        }
    }

    @Test
    void lazyResultOfViewOutlastsAnotherQueryOfTheView() throws SQLException {
        run(session, "SET AUTOCOMMIT OFF", "SET LAZY_QUERY_EXECUTION TRUE");
        run(session, "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        String sql = "SELECT id FROM v";
        int count = 0;
        try (ResultSet rows = session.execute(sql, h2 -> h2.createStatement().executeQuery(sql))) {
            for (; rows.next(); count++) {
                if (count == 1) {
                    check(session, "SELECT SUM(n) FROM v", "300");
                }
            }
        }
        assertEquals(300, count);
    }

    @Test
    void statementDoesNotGetTheRowsThatItsFunctionHasSeenInAView() throws SQLException {
        run(
                session,
                "UPDATE t SET n = call_sql('INSERT INTO t VALUES (' || (id + 1000) || ', 0)')"
                        + " + 0 * call_sql('SELECT COUNT(*) FROM v WHERE n + 0 >= 0')"
                        + " + (SELECT COUNT(*) FROM v WHERE v.id + t.id > 0) WHERE id <= 3");
        check(session, "SELECT n FROM t WHERE id <= 3", "300;300;300");
    }

    @Test
    void querySeesTheWritesOfItsFunctionThroughViews() throws SQLException {
        check(
                session,
                "SELECT call_sql('DELETE FROM t WHERE id = ' || x), (SELECT COUNT(*) FROM on_v) FROM SYSTEM_RANGE(1, 3)",
                "0,299;0,298;0,297");
    }

    @Test
    void constraintReadsAViewInTheTransactionOfTheWriter() throws SQLException {
        run(session, "CREATE TABLE child (id INT CHECK (id IN (SELECT id FROM v)))");
        for (SqlSession writer : new SqlSession[] {fixture.session(process), fixture.session()}) {
            run(writer, "SET AUTOCOMMIT OFF");
            assertEquals("23513", fails(writer, "INSERT INTO child VALUES 301").getSQLState());
            run(writer, "INSERT INTO t VALUES (301, 0)", "INSERT INTO child VALUES 301", "ROLLBACK");
        }
    }

    @Test
    void viewOnTemporaryTableOutlastsItsIndex() throws SQLException {
        run(
                session,
                "CREATE GLOBAL TEMPORARY TABLE shared AS SELECT * FROM t",
                "CREATE INDEX by_n ON shared (n)",
                "CREATE VIEW of_shared AS SELECT * FROM shared");
        check(session, "SELECT COUNT(*) FROM of_shared WHERE n = 1", "100");
        run(session, "DROP INDEX by_n");
        check(session, "SELECT COUNT(*) FROM of_shared WHERE n = 1", "100");
    }
}
