package harbor;

import io.quarkus.agroal.DataSource;
import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.runtime.QuarkusApplication;
import io.quarkus.runtime.annotations.QuarkusMain;
import jakarta.inject.Inject;
import jakarta.persistence.EntityManager;
import java.sql.Connection;
import java.sql.SQLException;

/** Adds a boat at each start. The URL of the second data source has a variable that is unset during the build. */
@QuarkusMain
public class Harbor implements QuarkusApplication {
    @Inject
    EntityManager entities;

    @Inject
    @DataSource("cache")
    javax.sql.DataSource cache;

    @Override
    public int run(String... arguments) throws SQLException {
        long boats = QuarkusTransaction.requiringNew().call(() -> {
            entities.persist(new Boat());
            return entities.createQuery("SELECT COUNT(*) FROM Boat", Long.class).getSingleResult();
        });
        try (Connection connection = cache.getConnection()) {
            System.out.println(boats + " boats, " + connection.getMetaData().getURL());
        }
        return 0;
    }
}
