package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.flotilladb.testcontainers.FlotillaContainer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

@DirtiesContext
@SpringBootTest
@Testcontainers
class ClusterTest {
    @Container
    @ServiceConnection
    static FlotillaContainer flotilla = new FlotillaContainer().withNodes(3);

    @Test
    void applicationContinuesWithoutOneNode(@Autowired JdbcTemplate jdbc) {
        jdbc.update("INSERT INTO boats VALUES ('Dawn')");
        flotilla.killNode(1);
        jdbc.update("INSERT INTO boats VALUES ('Dusk')");
        flotilla.startNode(1);
        assertEquals(2, jdbc.queryForObject("SELECT COUNT(*) FROM boats", Integer.class));
    }
}
