package org.flotilladb.engine.internal.feature.batch;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.Map;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A job evaluates its statement in a session of its own. This must change neither the result nor the ways to end it. */
@Timeout(300)
class JobSessionTest {

    private static final String MANY = "SYSTEM_RANGE(1, 10010) r(x)";
    private static final String LARGE_TABLE =
            "CREATE TABLE t(id INT, e ENUM('a', 'b'), pad VARCHAR) AS SELECT x, 'a', REPEAT('x', 10000) FROM SYSTEM_RANGE(1, 120)";
    private static final String PARENT_WITHOUT_LAST =
            "CREATE TABLE parent(id INT PRIMARY KEY) AS SELECT id FROM t WHERE id < 120";
    private static final String FOREIGN_KEYS = "SELECT COUNT(*) FROM INFORMATION_SCHEMA.REFERENTIAL_CONSTRAINTS";

    private final SqlFixture sql = new SqlFixture();

    @AfterEach
    void close() throws SQLException {
        sql.close();
    }

    @Test
    void settingsOfTheUrlApply() throws SQLException {
        Map<String, String> settings = Map.of("ZERO_BASED_ENUMS", "TRUE", "DEFAULT_ESCAPE", "!");
        try (SqlDatabase database = SqlDatabases.open(sql.cluster.process(), "main", settings);
                SqlSession session = database.connect(SqlFixture.USER, "secret".toCharArray(), Map.of())) {
            run(
                    session,
                    LARGE_TABLE,
                    "ALTER TABLE t ALTER COLUMN e INT",
                    "ALTER TABLE t ADD b BOOLEAN USING '%' LIKE '!%'");
            check(session, "SELECT DISTINCT e, b FROM t", "0,TRUE");
            check(session, "SELECT STATE FROM FLOTILLA.JOBS", "DONE;DONE");
        }
    }

    @Test
    void valuesOfTheSessionRemainVisible() throws SQLException {
        SqlSession session = sql.session();
        run(
                session,
                LARGE_TABLE,
                "CREATE SEQUENCE s START WITH 7",
                "CALL NEXT VALUE FOR s",
                "ALTER TABLE t ADD n BIGINT USING CURRENT VALUE FOR s");
        check(session, "SELECT DISTINCT n FROM t", "7");
    }

    @Test
    void subqueryDoesNotRunForEachRow() throws SQLException {
        SqlSession session = sql.session();
        run(
                session,
                "CREATE TABLE e AS SELECT x n FROM " + MANY,
                "CREATE TABLE c AS SELECT x, (SELECT SUM(n) FROM e) y FROM " + MANY
                        + " WHERE x IN (SELECT n + 0 FROM e)");
        check(session, "SELECT COUNT(*), MAX(y) FROM c", "10010,50105055");
        check(session, "SELECT STATE FROM FLOTILLA.JOBS", "DONE;DONE");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT x FROM SYSTEM_RANGE(1, 5010) UNION ALL SELECT x FROM SYSTEM_RANGE(5011, 10010)",
                "SELECT x FROM SYSTEM_RANGE(1, 10500) ORDER BY -x OFFSET 490 ROWS",
                "SELECT x FROM SYSTEM_RANGE(1, 10500) FETCH FIRST 10010 ROWS ONLY",
                "WITH w AS (SELECT DISTINCT 1 + x / 2 x FROM SYSTEM_RANGE(0, 20019)) TABLE w -- a comment"
            })
    void everyKindOfQueryFillsTheTable(String query) throws SQLException {
        SqlSession session = sql.session();
        run(session, "CREATE TABLE c AS " + query);
        check(session, "SELECT COUNT(*), SUM(x) FROM c", "10010,50105055");
        check(session, "SELECT STATE FROM FLOTILLA.JOBS", "DONE");
    }

    @Test
    void cancellationEndsAQueryThatFindsNoMoreRows() throws SQLException {
        SqlSession session = sql.session();
        run(session, "SET QUERY_TIMEOUT 3000");
        String endless = "CREATE TABLE c AS SELECT x FROM SYSTEM_RANGE(1, 1000000000000000) WHERE x / 10500 = 0";
        assertEquals("57014", fails(session, endless).getSQLState());
        check(session, "SELECT STATE FROM FLOTILLA.JOBS WHERE STATE <> 'CANCELLED'", "");
    }
}
