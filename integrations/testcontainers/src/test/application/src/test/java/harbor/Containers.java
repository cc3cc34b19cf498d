package harbor;

import org.flotilladb.testcontainers.FlotillaContainer;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.Bean;

@TestConfiguration
class Containers {
    @Bean
    @ServiceConnection
    FlotillaContainer flotilla() {
        return new FlotillaContainer().withDatabaseName("harbor").withPassword("secret");
    }
}
