package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import javax.sql.DataSource;
import org.flotilladb.Changes;
import org.flotilladb.spring.BootDefaults;
import org.flotilladb.spring.OnChange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ApplicationContextException;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The methods of beans are listeners. */
@Timeout(120)
class OnChangeTest {
    private static final BlockingQueue<String> MAILS = new LinkedBlockingQueue<>();
    private static final BlockingQueue<Integer> BATCHES = new LinkedBlockingQueue<>();

    private final DataSource source = new DriverManagerDataSource("jdbc:flotilla:mem:listeners;DB_CLOSE_DELAY=-1");
    private final JdbcTemplate sql = new JdbcTemplate(source);

    @EnableTransactionManagement
    static class Transactions {}

    static class Mailer {
        @Transactional
        @OnChange(tables = "outbox", subscription = "${mailer.name:mailer}")
        public void send(Changes.Change change) {
            MAILS.add(change.getString("text") + " " + TransactionSynchronizationManager.isActualTransactionActive());
        }

        @OnChange(tables = "outbox")
        void count(Changes.Batch batch) {
            BATCHES.add(batch.changes().size());
        }
    }

    static class Wrong {
        @OnChange
        void listen() {}
    }

    @Test
    void subscriberRunsInItsTransactionAndContinuesAfterARestart() throws InterruptedException {
        sql.execute("CREATE TABLE outbox (text VARCHAR)");
        try (AnnotationConfigApplicationContext first = start(Mailer.class)) {
            sql.execute("INSERT INTO outbox VALUES 'a', 'b'");
            assertEquals(List.of("a true", "b true", 2), List.of(MAILS.take(), MAILS.take(), BATCHES.take()));
        }
        sql.execute("INSERT INTO outbox VALUES 'c'");
        try (AnnotationConfigApplicationContext second = start(Mailer.class)) {
            assertEquals("c true", MAILS.take());
            assertEquals("mailer", sql.queryForObject("SELECT SUBSCRIPTION_NAME FROM FLOTILLA.SUBSCRIPTIONS", String.class));
        }
        sql.execute("SHUTDOWN");
    }

    @Test
    void methodWithoutAParameterFailsTheStart() {
        Exception e = assertThrows(ApplicationContextException.class, () -> start(Wrong.class));
        assertTrue(e.getCause().getMessage().contains("needs one parameter"), e::toString);
    }

    private AnnotationConfigApplicationContext start(Class<?> listener) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(DataSource.class, () -> source);
        context.registerBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(source));
        context.register(Transactions.class, listener);
        new BootDefaults().initialize(context);
        context.refresh();
        return context;
    }
}
