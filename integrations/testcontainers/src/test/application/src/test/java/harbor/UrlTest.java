package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.JdbcTemplate;

@SpringBootTest(properties = "spring.datasource.url=jdbc:tc:flotilla:///harbor?TC_NODES=3&MODE=PostgreSQL")
class UrlTest {
    @Test
    void flywayMigratesTheDatabaseOfTheUrl(@Autowired JdbcTemplate jdbc) {
        assertEquals(1, jdbc.update("INSERT INTO boats VALUES ('Dawn') ON CONFLICT DO NOTHING"));
    }
}
