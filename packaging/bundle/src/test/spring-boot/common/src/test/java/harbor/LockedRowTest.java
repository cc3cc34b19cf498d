package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.flotilladb.FlotillaDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Spring maps a lock timeout to an exception that its retry support repeats. */
class LockedRowTest {
    @Test
    void lockTimeoutIsPessimisticLockingFailure() throws SQLException {
        updateLockedRow("jdbc:flotilla:mem:locked;LOCK_TIMEOUT=50");
    }

    @Test
    void lockTimeoutAtNodeIsTheSame(@TempDir Path directory) throws Exception {
        String address = UrlsTest.reserveAddresses(1).get(0);
        String url = "jdbc:flotilla:node:" + directory + ";LISTEN=" + address + ";SERVE_SESSIONS=TRUE";
        try (FlotillaDataSource node = new FlotillaDataSource(url, "", "");
                Connection own = node.getConnection()) {
            updateLockedRow("jdbc:flotilla://" + address + "/main;SQL_AT=NODE;LOCK_TIMEOUT=50");
        }
    }

    private static void updateLockedRow(String url) throws SQLException {
        try (Connection other = DriverManager.getConnection(url);
                Statement sql = other.createStatement()) {
            sql.execute("CREATE TABLE boat (id INT PRIMARY KEY, name VARCHAR(100))");
            sql.execute("INSERT INTO boat VALUES (1, 'Ada')");
            other.setAutoCommit(false);
            sql.execute("UPDATE boat SET name = 'Grace' WHERE id = 1");
            JdbcTemplate template = new JdbcTemplate(new DriverManagerDataSource(url));
            assertThrows(
                    PessimisticLockingFailureException.class,
                    () -> template.update("UPDATE boat SET name = 'Mary' WHERE id = 1"));
            other.commit();
            assertEquals(1, template.update("UPDATE boat SET name = 'Mary' WHERE id = 1"));
        }
    }
}
