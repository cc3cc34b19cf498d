package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.ConnectionProperties;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseConfigurer;

class EmbeddedDatabaseBuilderTest {
    class Flotilla implements EmbeddedDatabaseConfigurer {
        public void configureConnectionProperties(ConnectionProperties properties, String name) {
            properties.setDriverClass(org.flotilladb.Driver.class);
            properties.setUrl("jdbc:flotilla:mem:" + name + ";DB_CLOSE_DELAY=-1");
        }

        public void shutdown(DataSource database, String name) {
            new JdbcTemplate(database).execute("SHUTDOWN");
        }
    }

    private EmbeddedDatabase build() {
        EmbeddedDatabase database = new EmbeddedDatabaseBuilder()
                .setDatabaseConfigurer(new Flotilla()).generateUniqueName(true).addScript("boats.sql").build();
        return database;
    }

    @Test
    void eachDatabaseHasItsOwnRows() throws SQLException {
        EmbeddedDatabase first = build();
        EmbeddedDatabase second = build();
        Databases.run(first, "DELETE FROM boat");
        assertEquals("0", Databases.run(first, "SELECT COUNT(*) FROM boat"));
        assertEquals("Ada", Databases.run(second, "SELECT name FROM boat"));
        first.shutdown();
        second.shutdown();
    }

    @Test
    void shutdownEndsTheDatabase() throws SQLException {
        EmbeddedDatabase database = build();
        String url;
        try (Connection connection = database.getConnection()) {
            url = connection.getMetaData().getURL() + ";IFEXISTS=TRUE";
        }
        assertTrue(url.startsWith("jdbc:flotilla:mem:"), url);
        DriverManager.getConnection(url).close();
        database.shutdown();
        assertThrows(SQLException.class, () -> DriverManager.getConnection(url));
    }
}
