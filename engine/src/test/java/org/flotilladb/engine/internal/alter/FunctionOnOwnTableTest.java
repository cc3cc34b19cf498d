package org.flotilladb.engine.internal.alter;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A Java function sees all rows of a large table while a statement copies this table, as it does on a small one. */
public class FunctionOnOwnTableTest {
    private final SqlFixture sql = new SqlFixture();
    private SqlSession session;

    public static int rowsFrom(Connection connection, int id) throws SQLException {
        return count(connection, "id >= " + id);
    }

    /** Uses an index on n, if there is one. */
    public static int zerosFrom(Connection connection, int id) throws SQLException {
        return count(connection, "n = 0 AND id + 0 >= " + id);
    }

    private static int count(Connection connection, String condition) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet count = statement.executeQuery("SELECT COUNT(*) FROM t WHERE " + condition)) {
            count.next();
            return count.getInt(1);
        }
    }

    @BeforeEach
    void createLargeTable() throws SQLException {
        session = sql.session();
        String ofThisClass = " FOR '" + getClass().getName();
        run(
                session,
                "CREATE ALIAS rows_from" + ofThisClass + ".rowsFrom'",
                "CREATE ALIAS known_from DETERMINISTIC" + ofThisClass + ".rowsFrom'",
                "CREATE ALIAS zeros_from" + ofThisClass + ".zerosFrom'",
                "CREATE SEQUENCE numbers",
                "CREATE TABLE t(id INT PRIMARY KEY, n INT, pad VARCHAR)",
                "INSERT INTO t SELECT x, 0, REPEAT('x', 50000) FROM SYSTEM_RANGE(1, 30)");
    }

    @AfterEach
    void close() {
        sql.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ADD x INT DEFAULT rows_from(1) | x | 30,30",
                "ADD x INT GENERATED ALWAYS AS (known_from(id)) | x | 1,30",
                "ALTER COLUMN n SET DATA TYPE INT USING rows_from(id) | n | 1,30",
                "ALTER COLUMN n SET DATA TYPE INT USING known_from(id) | n | 1,30",
                "ALTER COLUMN n SET DATA TYPE INT USING CASE WHEN id = 30 THEN rows_from(1) ELSE 0 END | n | 0,30",
                "ADD (x UUID DEFAULT RANDOM_UUID(), CHECK (rows_from(id) > 0)) | id | 1,30",
                "ADD (x INT, UNIQUE (n, id), CHECK (zeros_from(id) > 0)) | id | 1,30",
                "ADD (x INT DEFAULT NEXT VALUE FOR numbers, CHECK (x <= known_from(1))) | x | 1,30"
            })
    void functionSeesAllRows(String change, String column, String expected) throws SQLException {
        run(session, "ALTER TABLE t " + change);

        check(session, "SELECT MIN(" + column + "), MAX(" + column + ") FROM t", expected);
        check(session, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'", "");
    }

    @Test
    void rowsThatViolateTheResultOfTheFunctionRejectTheStatement() throws SQLException {
        String change = "ALTER TABLE t ADD (x INT DEFAULT NEXT VALUE FOR numbers, CHECK (x > known_from(1)))";

        assertEquals("23513", fails(session, change).getSQLState());
        assertEquals("42S22", fails(session, "SELECT x FROM t").getSQLState());
    }
}
