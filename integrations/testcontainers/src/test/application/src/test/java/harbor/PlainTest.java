package harbor;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.flotilladb.testcontainers.FlotillaContainer;
import org.junit.jupiter.api.Test;

class PlainTest {
    @Test
    void containerRunsItsScript() throws SQLException {
        try (FlotillaContainer flotilla = new FlotillaContainer().withInitScript("berths.sql")) {
            flotilla.start();
            try (Connection connection =
                    DriverManager.getConnection(flotilla.getJdbcUrl(), flotilla.getUsername(), flotilla.getPassword())) {
                connection.createStatement().execute("INSERT INTO berths VALUES (1)");
            }
        }
    }
}
