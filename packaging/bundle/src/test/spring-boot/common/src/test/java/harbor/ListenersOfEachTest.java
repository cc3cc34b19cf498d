package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import javax.sql.DataSource;
import org.flotilladb.Changes;
import org.flotilladb.junit.FlotillaTest;
import org.flotilladb.spring.BootDefaults;
import org.flotilladb.spring.OnChange;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.samples.SampleListener;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** The listeners of a context follow the database of the running test. */
@SpringJUnitConfig(classes = {SampleListener.class, ListenersOfEachTest.Mailer.class}, initializers = BootDefaults.class)
@FlotillaTest(scripts = "outbox.sql")
@Timeout(120)
class ListenersOfEachTest {
    static class Mailer {
        final BlockingQueue<String> sent = new LinkedBlockingQueue<>();

        @OnChange(tables = "outbox", subscription = "mailer")
        void send(Changes.Change change) {
            sent.add(change.kind().name());
        }
    }

    @RepeatedTest(3)
    void cacheIsResetBeforeALaterTestAndEachListenerHearsItsRow(
            RepetitionInfo test, @Autowired DataSource source, @Autowired SampleListener cache, @Autowired Mailer mailer)
            throws InterruptedException {
        assertEquals(test.getCurrentRepetition() == 1 ? null : "RESET", cache.heard.poll());
        new JdbcTemplate(source).update("INSERT INTO outbox VALUES 'a'");
        assertEquals(List.of("a", "INSERT"), List.of(cache.heard.take(), mailer.sent.take()));
    }
}
