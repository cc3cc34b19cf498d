package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;

/**
 * An insert without a check for an existing row, on real Regions: a later delete in the same statement must not treat
 * the row as new.
 */
public class UncheckedInsertTest {

    /** The function that the statement below calls. */
    public static int delete(Connection connection, int id) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.executeUpdate("DELETE FROM t WHERE id = " + id);
        }
    }

    @Test
    void rowThatFailsInALaterIndexLeavesNoLockOnItsKey() throws SQLException {
        String url = "jdbc:flotilla:mem:undone;LOCK_TIMEOUT=1";
        try (Connection connection = DriverManager.getConnection(url);
                Connection other = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE)");
            connection.setAutoCommit(false);
            statement.execute("INSERT INTO t VALUES (1, 3)");
            SQLException e = assertThrows(SQLException.class, () -> statement.execute("INSERT INTO t VALUES (3, 3)"));
            assertEquals("23505", e.getSQLState());

            assertEquals(1, other.createStatement().executeUpdate("INSERT INTO t VALUES (3, 9)"));
        }
    }

    @Test
    void functionCannotDeleteDuplicateDuringInsert() throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:unchecked");
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY, v INT)");
            statement.execute("INSERT INTO t VALUES (1, 10)");
            statement.execute("CREATE ALIAS del FOR '" + UncheckedInsertTest.class.getName() + ".delete'");
            SQLException e = assertThrows(
                    SQLException.class, () -> statement.execute("INSERT INTO t VALUES (1, 0), (2, del(1))"));
            assertEquals("23505", e.getSQLState());
        }
    }
}
