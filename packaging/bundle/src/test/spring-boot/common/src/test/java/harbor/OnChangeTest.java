package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.flotilladb.Changes;
import org.flotilladb.spring.BootDefaults;
import org.flotilladb.spring.OnChange;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContextException;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.samples.SampleListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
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

    @EnableAsync
    static class Threads {}

    static class Forgetful {
        @Async
        @OnChange(tables = "outbox", subscription = "mailer")
        public void send(Changes.Change change) {}
    }

    static class Patient {
        private static final AtomicBoolean FAILS = new AtomicBoolean(true);

        @Async
        @OnChange(tables = "outbox", subscription = "mailer", existingRows = true)
        public CompletableFuture<Void> send(Changes.Change change) {
            MAILS.add(change.getString("text"));
            if (change.getString("text").equals("b") && FAILS.getAndSet(false)) {
                throw new IllegalStateException("on purpose");
            }
            return CompletableFuture.completedFuture(null);
        }
    }

    @Import(DatabaseInitializationDependencyConfigurer.class)
    static class Scripts {
        @Bean
        DataSourceScriptDatabaseInitializer scripts(DataSource source) {
            DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
            settings.setSchemaLocations(List.of("classpath:outbox.sql"));
            settings.setMode(DatabaseInitializationMode.ALWAYS);
            return new DataSourceScriptDatabaseInitializer(source, settings);
        }
    }

    @AfterEach
    void dropDatabase() {
        sql.execute("SHUTDOWN");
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
    }

    @Test
    void listenerGetsWhatItHasMissedWhileTheContextWasStoppedOrAReset() throws InterruptedException {
        sql.execute("CREATE TABLE outbox (text VARCHAR); CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000)");
        try (AnnotationConfigApplicationContext context = start(SampleListener.class)) {
            BlockingQueue<String> heard = context.getBean(SampleListener.class).heard;
            context.stop();
            sql.execute("INSERT INTO outbox VALUES 'a'");
            context.start();
            assertEquals("a", heard.take());

            context.stop();
            sql.execute("INSERT INTO outbox VALUES 'b'; CALL FLOTILLA_COMPACT()");
            context.start();
            assertEquals("RESET", heard.poll());
        }
    }

    @Test
    void asyncSubscriberNeedsAFutureAndRepeatsOnlyItsFailedChange() throws InterruptedException {
        sql.execute("CREATE TABLE outbox (text VARCHAR); INSERT INTO outbox VALUES 'a', 'b', 'c'");
        Exception e = assertThrows(ApplicationContextException.class, () -> start(Threads.class, Forgetful.class));
        assertTrue(e.getCause().getMessage().contains("CompletableFuture"), e::toString);
        try (AnnotationConfigApplicationContext context = start(Threads.class, Patient.class)) {
            assertEquals(List.of("a", "b", "b", "c"), List.of(MAILS.take(), MAILS.take(), MAILS.take(), MAILS.take()));
        }
    }

    @Test
    void listenerStartsAfterScriptsThatAreLazy() throws InterruptedException {
        try (AnnotationConfigApplicationContext context = contextWith(Scripts.class, SampleListener.class)) {
            context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor());
            context.refresh();
            sql.execute("INSERT INTO outbox VALUES 'a'");
            assertEquals("a", context.getBean(SampleListener.class).heard.take());
        }
    }

    @Test
    void listenerWithoutItsDatabaseIsIdleOnlyInASliceOrByAProperty() {
        assertThrows(ApplicationContextException.class, () -> start(SampleListener.class));
        for (String property : List.of("spring.boot.enableautoconfiguration", "flotilla.listeners.auto-startup")) {
            try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
                TestPropertyValues.of(property + "=false").applyTo(context);
                context.register(SampleListener.class);
                new BootDefaults().initialize(context);
                context.refresh();
                assertTrue(context.isRunning());
            }
        }
    }

    @Test
    void methodWithoutAParameterFailsTheStart() {
        Exception e = assertThrows(ApplicationContextException.class, () -> start(Wrong.class));
        assertTrue(e.getCause().getMessage().contains("needs one parameter"), e::toString);
    }

    private AnnotationConfigApplicationContext start(Class<?>... beans) {
        AnnotationConfigApplicationContext context = contextWith(beans);
        context.refresh();
        return context;
    }

    private AnnotationConfigApplicationContext contextWith(Class<?>... beans) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(DataSource.class, () -> source);
        context.registerBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(source));
        context.register(Transactions.class);
        context.register(beans);
        new BootDefaults().initialize(context);
        return context;
    }
}
