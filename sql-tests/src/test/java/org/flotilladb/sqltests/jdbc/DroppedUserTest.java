package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@ExtendWith(SqlPlace.NodeStop.class)
class DroppedUserTest {
    /** The administrator uses another name of the node, so it has a client and a catalog of its own. */
    @ParameterizedTest
    @CsvSource({"CLIENT, 127.0.0.1", "CLIENT, localhost", "NODE, localhost"})
    void dropUserEndsOnlyTheTransactionsOfThatUser(String place, String adminHost) throws SQLException {
        String url = SqlPlace.atNode("dropped_" + place + adminHost.charAt(0)).replace(";SQL_AT=NODE", "");
        try (Connection admin =
                DriverManager.getConnection(url.replace("127.0.0.1", adminHost) + ";LOCK_TIMEOUT=30000", "sa", "a")) {
            rows(admin, "CREATE TABLE t (id INT PRIMARY KEY, n INT) AS VALUES (1, 0), (2, 0)");
            rows(admin, "CREATE USER app PASSWORD 'a'; CREATE USER other PASSWORD 'a'; GRANT ALL ON t TO PUBLIC");
            try (Connection app = DriverManager.getConnection(url + ";SQL_AT=" + place, "app", "a");
                    Connection other = DriverManager.getConnection(url + ";SQL_AT=" + place, "other", "a")) {
                app.setAutoCommit(false);
                other.setAutoCommit(false);
                rows(app, "UPDATE t SET n = 10 WHERE id = 1");
                rows(other, "UPDATE t SET n = 20 WHERE id = 2");

                rows(admin, "DROP USER app");

                rows(admin, "UPDATE t SET n = n + 1 WHERE id = 1");
                SQLException e = assertThrows(SQLException.class, app::commit);
                assertTrue(e.getSQLState().startsWith("08") && e.getMessage().contains("APP was dropped"), e::toString);
                other.commit();
                assertEquals(List.of("1", "20"), rows(admin, "SELECT n FROM t ORDER BY id"));
            }
        }
    }
}
