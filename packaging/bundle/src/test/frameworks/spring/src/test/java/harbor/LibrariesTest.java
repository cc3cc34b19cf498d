package harbor;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.time.Duration;
import java.util.concurrent.locks.Lock;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.jdbc.lock.LockRepository;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.transaction.support.TransactionTemplate;

/** In memory and without a migration tool, Spring Boot creates the tables of all libraries. */
@SpringBootTest(properties = {"spring.datasource.url=jdbc:flotilla:mem:libraries", "spring.liquibase.enabled=false"})
class LibrariesTest {
    @Autowired
    private ApplicationContext context;

    @Autowired
    private Requests requests;

    @Autowired
    private JdbcTemplate sql;

    record Arrival(long boat) {}

    static class Arrivals {
        @Autowired
        private WorkLog log;

        @ApplicationModuleListener
        void on(Arrival arrival) {
            log.add("arrival", arrival.boat());
        }
    }

    @TestConfiguration
    static class Beans {
        @Bean
        Arrivals arrivals() {
            return new Arrivals();
        }

        @Bean
        LockRepository lockRepository(DataSource dataSource) {
            return new DefaultLockRepository(dataSource);
        }
    }

    private void awaitRow(String from) {
        await().atMost(Duration.ofMinutes(2)).until(() -> !sql.queryForList("SELECT 1 FROM " + from).isEmpty());
    }

    @Test
    void batchRunsJobs() {
        assertEquals("COMPLETED 1", requests.start("nightly"));
        assertEquals("COMPLETED 2", requests.start("nightly"));
    }

    @Test
    void quartzRunsJob() throws Exception {
        requests.order(7);
        awaitRow("work WHERE kind = 'delivery' AND number = 7");
    }

    @Test
    void shedLockTakesAndReleasesLock() {
        awaitRow("work WHERE kind = 'tide' AND number = 2");
    }

    @Test
    @SuppressWarnings("unchecked")
    void sessionKeepsAttributes() {
        SessionRepository<Session> sessions = context.getBean(SessionRepository.class);
        Session session = sessions.createSession();
        session.setAttribute("boat", "Ada");
        sessions.save(session);
        assertEquals("Ada", sessions.findById(session.getId()).getAttribute("boat"));
        awaitRow("spring_session_attributes");
    }

    @Test
    void integrationStoresLocks() {
        Lock lock = new JdbcLockRegistry(context.getBean(LockRepository.class)).obtain("berth");
        lock.lock();
        awaitRow("int_lock");
        lock.unlock();
        assertFalse(sql.queryForObject("SELECT EXISTS (SELECT 1 FROM int_lock)", Boolean.class));
    }

    @Test
    void modulithCompletesPublication() {
        context.getBean(TransactionTemplate.class).executeWithoutResult(status -> context.publishEvent(new Arrival(7)));
        awaitRow("event_publication WHERE completion_date IS NOT NULL");
    }
}
