package org.flotilladb.engine.internal.table;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.memory.CountingKeySpace;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A query reads the keys and rows that it needs, and no others. */
public class IndexReadsTest {
    private static final SqlFixture FIXTURE = new SqlFixture();
    private static final CountingKeySpace KEYS = new CountingKeySpace(FIXTURE.cluster.process());
    private static SqlDatabase database;
    private static SqlSession session;

    @BeforeAll
    static void fill() throws SQLException {
        database = SqlDatabases.open(KEYS, "main", Map.of());
        session = FIXTURE.session(database);
        run(
                session,
                "CREATE TABLE T(ID INT PRIMARY KEY, G INT, S VARCHAR, N NUMERIC(5, 2), X VARCHAR_IGNORECASE, V INT)",
                "CREATE INDEX ON T(G, S)",
                "CREATE INDEX ON T(N)",
                "CREATE INDEX ON T(X)",
                "INSERT INTO T SELECT X, MOD(X, 3), 's' || (1000 - X), X / 2.0, 'Text', X FROM SYSTEM_RANGE(1, 300)");
    }

    @AfterAll
    static void close() {
        session.close();
        database.close();
        FIXTURE.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "SELECT COUNT(*) FROM T WHERE G = 1                               | 100                  | 100 | 0",
                "SELECT COUNT(*) FROM T WHERE N > 100                             | 100                  | 101 | 1",
                "SELECT G, MAX(S), SUM(ID) FROM T WHERE G > 1 GROUP BY G          | 2,s998,15050         | 200 | 0",
                "SELECT MIN(G), MAX(G) FROM T                                     | 0,2                  | 2   | 0",
                "SELECT DISTINCT G FROM T                                         | 0;1;2                | 3   | 0",
                "SELECT COUNT(DISTINCT G) FROM T WHERE G >= 1                     | 2                    | 2   | 0",
                "SELECT EXISTS(SELECT * FROM T WHERE G = 2)                       | TRUE                 | 1   | 0",
                "SELECT V FROM T ORDER BY G, S LIMIT 2 OFFSET 200                 | 299;296              | 202 | 2",
                "SELECT V FROM T ORDER BY N DESC LIMIT 2                          | 300;299              | 2   | 2",
                "SELECT V FROM T WHERE G = 1 ORDER BY S DESC LIMIT 2              | 1;4                  | 2   | 2",
                "SELECT V FROM T WHERE X = 'text' ORDER BY ID DESC LIMIT 2        | 300;299              | 2   | 2",
                "SELECT X, (SELECT MAX(N) FROM T) FROM T WHERE X = 'TEXT' LIMIT 1 | Text,150.00          | 2   | 2"
            })
    void queryReadsFewKeysAndRows(String sql, String result, int scanned, int fetched) throws SQLException {
        KEYS.takeKeys();
        check(session, sql, result);
        assertEquals(new CountingKeySpace.Keys(scanned, fetched), KEYS.takeKeys());
    }

    /** Called from SQL. */
    public static int deleteRow(Connection connection, int id) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.executeUpdate("DELETE FROM U WHERE ID = " + id);
        }
    }

    @Test
    void rowIsReadWithItsEntryIfAFunctionMayDeleteIt() throws SQLException {
        run(
                session,
                "CREATE TABLE U(ID INT PRIMARY KEY, G INT, V INT)",
                "CREATE INDEX ON U(G)",
                "INSERT INTO U VALUES (1, 1, 7)",
                "CREATE ALIAS DELETE_ROW DETERMINISTIC FOR '" + IndexReadsTest.class.getName() + ".deleteRow'");
        check(session, "SELECT DELETE_ROW(ID), V FROM U WHERE G = 1", "1,7");
    }
}
