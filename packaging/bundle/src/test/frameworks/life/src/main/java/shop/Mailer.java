package shop;

import org.flotilladb.Changes;
import org.flotilladb.spring.OnChange;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Sends the messages of the outbox as docs/changes.md advises.  */
@Component
public class Mailer {
    private final JdbcTemplate jdbc;

    Mailer(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @OnChange(tables = "outbox", subscription = "mailer")
    void send(Changes.Change change) {
        if (change.kind() == Changes.Kind.INSERT) {
            System.out.println("mail " + change.getLong("token"));
        } else if (change.kind() == Changes.Kind.RESET) {
            System.out.println("reset");
            jdbc.queryForList("SELECT token FROM outbox", Long.class).forEach(token -> System.out.println("mail " + token));
        }
    }
}
