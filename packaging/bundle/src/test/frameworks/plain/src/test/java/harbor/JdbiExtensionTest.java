package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.UUID;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.testing.junit5.JdbiExtension;
import org.jdbi.v3.testing.junit5.JdbiGenericExtension;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.extension.RegisterExtension;

class JdbiExtensionTest {
    @RegisterExtension
    JdbiExtension database = new JdbiGenericExtension("jdbc:flotilla:mem:" + UUID.randomUUID());

    /** The second run would find the table of the first in a shared database. */
    @RepeatedTest(2)
    void eachTestHasOneNewDatabaseForAllItsHandles(Jdbi jdbi) {
        jdbi.useHandle(handle -> handle.execute("CREATE TABLE boat (name VARCHAR(100)) AS VALUES 'Ada'"));
        try (Handle handle = jdbi.open()) {
            assertEquals("Ada", handle.createQuery("SELECT name FROM boat").mapTo(String.class).one());
        }
    }
}
