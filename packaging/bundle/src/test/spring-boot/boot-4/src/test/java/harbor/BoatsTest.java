package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.LocalDate;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.jdbc.core.JdbcTemplate;

/** A test as the documentation of Spring Boot shows it. The URL is that of production, whose variables are unset. */
@DataJpaTest(properties = "spring.datasource.url=jdbc:flotilla:node:${HARBOR_DATA};LISTEN=${HARBOR_ADDRESS}")
class BoatsTest {
    @Autowired
    private Boats boats;

    @Autowired
    private JdbcTemplate jdbc;

    @Test
    void findsBoatsByName() {
        boats.saveAndFlush(new Boat("Bea", LocalDate.of(2000, 2, 29)));
        assertEquals(1, boats.findByNameContainingIgnoreCaseOrderByName("be").size());
    }

    @Test
    void runsInMemoryAndNotOnTheApplicationsDatabase() throws Exception {
        String url = jdbc.execute((java.sql.Connection connection) -> connection.getMetaData().getURL());
        assertTrue(url.startsWith("jdbc:flotilla:mem:test-"), url);
    }
}
