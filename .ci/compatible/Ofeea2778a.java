import java.sql.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import javax.sql.DataSource;
import org.flotilladb.Changes;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.spring.OnChange;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Bean;

/** Uses Changes and OnChange as commit eea2778a has them. */
public class Ofeea2778a {
    private static final DataSource SOURCE = new FlotillaDataSource("jdbc:flotilla:mem:listeners", "sa", "");
    private static final BlockingQueue<Object> heard = new LinkedBlockingQueue<>();

    public static void main(String[] args) throws Exception {
        Of537623e.main(args);
        try (Connection connection = SOURCE.getConnection(); Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE prices(id INT PRIMARY KEY, name VARCHAR); CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000)");
            listen(sql);
            subscribe(sql);
            try (var unused = SpringApplication.run(Beans.class, "--spring.main.banner-mode=off", "--logging.level.root=warn")) {
                sql.execute("INSERT INTO prices VALUES (3, 'net')");
                Application.check(Set.of(next(), next()).equals(Set.of("batch of 1", "INSERT of net")));
            }
        }
    }

    private static void listen(Statement sql) throws Exception {
        Changes prices = Changes.of(SOURCE).tables("prices").interval(Duration.ofMillis(10));
        try (Changes.Registration listener = prices.listen(heard::add)) {
            String before = listener.position();
            sql.execute("INSERT INTO prices VALUES (1, 'rope')");
            Changes.Batch batch = (Changes.Batch) next();
            Changes.Change got = batch.iterator().next();
            Changes.Change expected = new Changes.Change(got.position(), got.committed(), got.transactionId(), "PUBLIC", "PRICES",
                    Changes.Kind.INSERT, "{\"ID\":1}", null, "{\"ID\":1,\"NAME\":\"rope\"}");
            Application.check(batch.equals(new Changes.Batch(List.of(expected), batch.position(), true)));
            Application.check(got.getLong("id") == 1 && got.getString("name").equals("rope") && expected.getLong("id") == 1);
            List<Changes.Change> again = new ArrayList<>();
            prices.from(before).readUntil(batch.position(), each -> again.addAll(each.changes()));
            Application.check(again.equals(batch.changes()));
        }
    }

    /** A batch comes again after a failure. */
    private static void subscribe(Statement sql) throws Exception {
        Changes.Listener failsOnce = new Changes.Listener() {
            private boolean hasFailed;

            @Override
            public void onChanges(Changes.Batch batch) throws Exception {
                if (!hasFailed) {
                    throw new TimeoutException("no mail server");
                }
                batch.forEach(change -> heard.add(verb(change.kind()) + " " + change.getString("name")));
            }

            @Override
            public void onFailure(Throwable failure) {
                hasFailed = true;
                heard.add(failure.getMessage());
            }
        };
        Changes.Connector connector = SOURCE::getConnection;
        try (var unused = Changes.of(connector).tables("prices").subscription("mailer").listen(failsOnce)) {
            sql.execute("DELETE FROM prices");
            Application.check(next().equals("no mail server") && next().equals("deleted rope"));
        }
    }

    /** A further kind would break this switch. */
    private static String verb(Changes.Kind kind) {
        return switch (kind) {
            case INSERT, UPDATE -> "wrote";
            case DELETE -> "deleted";
            case RESET -> "reset";
        };
    }

    private static Object next() throws InterruptedException {
        return Objects.requireNonNull(heard.poll(5, TimeUnit.MINUTES), "the listener hears nothing");
    }

    static class Beans {
        @Bean
        DataSource shop() {
            return SOURCE;
        }

        @OnChange
        void each(Changes.Batch batch) {
            heard.add("batch of " + batch.changes().size());
        }

        @OnChange(tables = "${table:prices}", subscription = "index", intervalMs = 10, dataSource = "shop")
        void one(Changes.Change change) {
            heard.add(change.kind() + " of " + change.getString("name"));
        }
    }
}
