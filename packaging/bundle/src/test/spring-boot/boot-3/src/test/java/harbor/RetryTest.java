package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.flotilladb.junit.CommitFault;
import org.flotilladb.junit.FlotillaTest;
import org.flotilladb.junit.TestCluster;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.annotation.Transactional;

/** The retry that the manual shows. */
@SpringBootTest
@FlotillaTest
class RetryTest {
    @TestConfiguration
    @EnableRetry
    static class Retries {
        @Bean
        Registry registry(Boats boats) {
            return new Registry(boats);
        }
    }

    static class Registry {
        private final Boats boats;

        Registry(Boats boats) {
            this.boats = boats;
        }

        @Retryable(retryFor = ConcurrencyFailureException.class, maxAttempts = 5, backoff = @Backoff(delay = 50))
        @Transactional
        public void register(String name) {
            boats.save(new Boat(name, null));
        }
    }

    @Autowired
    Registry registry;

    @Autowired
    Boats boats;

    @Test
    void conflictAtTheCommitIsRetried(TestCluster cluster) {
        cluster.failNextCommit(CommitFault.CONFLICT);
        registry.register("Swift");
        assertEquals(1, boats.findByNameContainingIgnoreCaseOrderByName("Swift").size());
    }

    @Test
    void unknownOutcomeIsNotRetried(TestCluster cluster) {
        cluster.failNextCommit(CommitFault.UNKNOWN_NOT_APPLIED);
        assertThrows(DataAccessResourceFailureException.class, () -> registry.register("Swift"));
        assertEquals(0, boats.findByNameContainingIgnoreCaseOrderByName("Swift").size());
    }
}
