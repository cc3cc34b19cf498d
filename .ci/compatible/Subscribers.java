import java.sql.*;
import java.util.*;
import java.util.concurrent.*;
import org.flotilladb.Changes;

/**
 * With "record", an earlier commit stores subscriptions and schedules. With "continue", this checkout must go on where they stand. The
 * further arguments are the folder of the databases, and that commit.
 */
public class Subscribers {
    /** @param undelivered what the subscription has still to deliver after the recording */
    record Subscriber(String name, String schema, List<String> tables, List<String> undelivered) {}

    private static final List<String> OF_PUBLIC = List.of("INSERT public.outbox 2", "UPDATE public.outbox 2", "DELETE public.outbox 1");
    private static final List<String> OF_TENANT = List.of("INSERT tenant.outbox 12");
    private static final List<String> OF_QUOTED = List.of("INSERT public.sent mail 21");

    private static final List<Subscriber> SUBSCRIBERS = List.of(
            new Subscriber("mailer", "public", List.of("outbox"), OF_PUBLIC),
            new Subscriber("tenant mailer", "tenant", List.of("outbox"), OF_TENANT),
            new Subscriber("qualified", "public", List.of("tenant.outbox", "\"Sent Mail\""), joined(OF_TENANT, OF_QUOTED)),
            new Subscriber("everything", "public", List.of(), joined(joined(OF_PUBLIC, OF_TENANT), OF_QUOTED)),
            new Subscriber("up to date", "public", List.of("quiet"), List.of()));

    private static final Map<String, String> SCHEDULES = Map.of("public", "old visits", "tenant", "old visits of the tenant");
    private static final long LIMIT_SECONDS = 300;

    public static void main(String[] args) throws Exception {
        String folder = "jdbc:flotilla:file:" + args[1];
        List<String> urls = List.of(folder + "/shop", folder + "/lower;MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE");
        if (args[0].equals("record")) {
            for (String url : urls) {
                record(url);
            }
            execute(urls.get(0), "public", "BACKUP TO '" + args[1] + "/shop.backup'");
            execute(folder + "/restored;RESTORE_FROM=" + args[1] + "/shop.backup", "tenant", "CALL FLOTILLA_SUBSCRIBE('mailer', 'outbox')");
            return;
        }
        for (String url : urls) {
            try (Connection open = connect(url, "public")) {
                continueSubscriptions(url);
                continueSchedules(url, args[2]);
            }
        }
        // The subscription of a restored database owes its listener a RESET.
        expect(folder + "/restored", new Subscriber("mailer", "tenant", List.of("outbox"), List.of()), List.of("RESET tenant.outbox"));
        // Under another name the database is a copy, whose schedules are paused.
        String copy = folder + "/from-backup;RESTORE_FROM=" + args[1] + "/shop.backup";
        execute(copy, "public", "CALL FLOTILLA_RESUME_SCHEDULES()");
        continueSchedules(copy, args[2]);
    }

    private static void record(String url) throws Exception {
        try (Connection open = connect(url, "public")) {
            execute(url, "public", "CREATE SCHEMA tenant; CREATE TABLE \"Sent Mail\"(id INT PRIMARY KEY); CREATE TABLE quiet(id INT PRIMARY KEY)");
            for (String schema : SCHEDULES.keySet()) {
                execute(url, schema, "CREATE TABLE outbox(id INT PRIMARY KEY, text VARCHAR); CREATE TABLE visits(id INT PRIMARY KEY, expires DATE)");
                execute(url, schema, schedule(schema));
            }
            for (Subscriber subscriber : SUBSCRIBERS) {
                changes(url, subscriber).listen(batch -> {}).close();
            }
            execute(url, "public", "BEGIN; INSERT INTO outbox VALUES (1, 'a'); INSERT INTO tenant.outbox VALUES (11, 'a'); INSERT INTO quiet VALUES (31); COMMIT");
            for (Subscriber subscriber : SUBSCRIBERS) {
                heard(url, subscriber, 1);
            }
            execute(url, "public", "INSERT INTO outbox VALUES (2, 'b'); UPDATE outbox SET text = 'c' WHERE id = 2; DELETE FROM outbox WHERE id = 1;"
                    + " INSERT INTO tenant.outbox VALUES (12, 'b'); INSERT INTO \"Sent Mail\" VALUES (21)");
            await(open, "SELECT COUNT(*) = 2 FROM FLOTILLA.SCHEDULES WHERE LAST_STATE = 'DONE'");
        }
    }

    /** The last change shows that nothing else comes before it. */
    private static void continueSubscriptions(String url) throws Exception {
        for (Subscriber subscriber : SUBSCRIBERS.subList(0, 4)) {
            expect(url, subscriber, subscriber.undelivered());
        }
        execute(url, "public", "INSERT INTO quiet VALUES (32); INSERT INTO outbox VALUES (3, 'd'); INSERT INTO tenant.outbox VALUES (13, 'd')");
        expect(url, SUBSCRIBERS.get(0), List.of("INSERT public.outbox 3"));
        expect(url, SUBSCRIBERS.get(1), List.of("INSERT tenant.outbox 13"));
        expect(url, SUBSCRIBERS.get(4), List.of("INSERT public.quiet 32"));
    }

    /** Each schedule runs in its schema. The call that has set it adds no second one, and its name removes it. */
    private static void continueSchedules(String url, String commit) throws Exception {
        try (Connection open = connect(url, "public")) {
            for (String schema : SCHEDULES.keySet()) {
                execute(url, schema, "INSERT INTO visits VALUES (1, DATE '2001-01-01'), (2, DATE '9000-01-01')");
            }
            for (String schema : SCHEDULES.keySet()) {
                await(open, "SELECT COUNT(*) = 1 FROM " + schema + ".visits");
                execute(url, schema, schedule(schema));
            }
            await(open, "SELECT COUNT(*) = 2 FROM FLOTILLA.SCHEDULES");
            for (String schema : SCHEDULES.keySet()) {
                // The schedules of commit eea2778a have names without a schema.
                execute(url, commit.equals("eea2778a") ? "public" : schema, "CALL FLOTILLA_UNSCHEDULE('" + SCHEDULES.get(schema) + "')");
            }
            await(open, "SELECT COUNT(*) = 0 FROM FLOTILLA.SCHEDULES");
        }
    }

    private static String schedule(String schema) {
        return "CALL FLOTILLA_SCHEDULE('" + SCHEDULES.get(schema) + "', '1s', 'DELETE FROM visits WHERE expires < CURRENT_DATE')";
    }

    private static void expect(String url, Subscriber subscriber, List<String> expected) throws Exception {
        List<String> heard = heard(url, subscriber, expected.size());
        if (!heard.equals(expected)) {
            throw new AssertionError(subscriber.name() + " in " + url + " has got " + heard + " instead of " + expected);
        }
    }

    /** Listens until this many changes have arrived. */
    private static List<String> heard(String url, Subscriber subscriber, int count) throws Exception {
        List<String> heard = new CopyOnWriteArrayList<>();
        CountDownLatch missing = new CountDownLatch(count);
        try (var unused = changes(url, subscriber).listen(batch -> batch.forEach(change -> {
            heard.add(change.kind() + " " + (change.schema() + "." + change.table()).toLowerCase(Locale.ROOT)
                    + (change.kind() == Changes.Kind.RESET ? "" : " " + change.getLong("id")));
            missing.countDown();
        }))) {
            missing.await(LIMIT_SECONDS, TimeUnit.SECONDS);
        }
        return heard;
    }

    private static Changes changes(String url, Subscriber subscriber) {
        return Changes.of(() -> connect(url, subscriber.schema())).tables(subscriber.tables().toArray(String[]::new)).subscription(subscriber.name());
    }

    private static void await(Connection connection, String condition) throws Exception {
        for (long leftMs = LIMIT_SECONDS * 1000; leftMs > 0; leftMs -= 100) {
            try (Statement sql = connection.createStatement(); ResultSet result = sql.executeQuery(condition)) {
                if (result.next() && result.getBoolean(1)) {
                    return;
                }
            }
            Thread.sleep(100);
        }
        throw new AssertionError("this does not come true: " + condition);
    }

    private static void execute(String url, String schema, String statements) throws SQLException {
        try (Connection connection = connect(url, schema); Statement sql = connection.createStatement()) {
            sql.execute(statements);
        }
    }

    private static Connection connect(String url, String schema) throws SQLException {
        Connection connection = DriverManager.getConnection(url, "sa", "secret");
        try (Statement sql = connection.createStatement()) {
            sql.execute("SET SCHEMA " + schema);
        }
        return connection;
    }

    private static List<String> joined(List<String> first, List<String> second) {
        List<String> both = new ArrayList<>(first);
        both.addAll(second);
        return both;
    }
}
