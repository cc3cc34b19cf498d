package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Several workers take the rows of a queue table. */
class QueueWorkersTest {
    private static final String URL = "jdbc:flotilla:mem:queue";

    private Connection first;
    private Connection second;

    @BeforeEach
    void open() throws SQLException {
        first = DriverManager.getConnection(URL);
        second = DriverManager.getConnection(URL);
    }

    @AfterEach
    void close() throws SQLException {
        first.close();
        second.close();
    }

    private void createQueue(String keyType) throws SQLException {
        run(first, "CREATE TABLE jobs(id " + keyType + " PRIMARY KEY, due INT NOT NULL, state VARCHAR)");
        run(first, "CREATE INDEX ON jobs(due, id); INSERT INTO jobs SELECT X, -X, 'new' FROM SYSTEM_RANGE(1, 9)");
        first.setAutoCommit(false);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"BIGINT | id | 1 2", "BIGINT | id DESC | 9 8", "VARCHAR | id | 1 2", "INT | due, id | 9 8"})
    void queryInOrderOfIndexLocksOnlyItsResult(String keyType, String order, String taken) throws SQLException {
        createQueue(keyType);
        second.setAutoCommit(false);
        String next = "SELECT id FROM jobs WHERE state = 'new' ORDER BY " + order + " LIMIT 1 FOR UPDATE SKIP LOCKED";
        assertEquals(taken, run(first, next) + " " + run(second, next));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE jobs SET state = 'taken' WHERE id = (%s)",
                "UPDATE jobs SET state = 'taken' WHERE id IN (%s)",
                "DELETE FROM jobs WHERE id = (%s)",
                "SELECT * FROM FINAL TABLE (UPDATE jobs SET state = 'taken' WHERE id = (%s))"
            })
    void subqueryInAutocommitModeSkipsLockedRows(String claim) throws SQLException {
        createQueue("BIGINT");
        run(first, "SELECT id FROM jobs WHERE id = 1 FOR UPDATE");
        run(
                second,
                claim.formatted("SELECT id FROM jobs WHERE state = 'new' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"));
        assertEquals("13456789", run(second, "SELECT LISTAGG(id, '') FROM jobs WHERE state = 'new'"));
    }

    private static String run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            ResultSet rows = statement.getResultSet();
            return rows.next() ? rows.getString(1) : "none";
        }
    }
}
