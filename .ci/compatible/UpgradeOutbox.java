import java.sql.*;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.Changes;

/**
 * An instance of an application with an outbox, during an upgrade. It inserts messages without a pause, and a schedule deletes those that
 * a subscriber has received. For each line of the standard input it makes the calls of its start, and listens until all messages so far
 * are deleted. A lost change or a schedule that stands still leaves a message. The argument is the URL.
 */
public class UpgradeOutbox {
    private static final long STEP_LIMIT_MS = 600_000;

    public static void main(String[] args) throws Exception {
        Changes.Connector connector = () -> {
            Connection connection = DriverManager.getConnection(args[0]);
            execute(connection, "CREATE SCHEMA IF NOT EXISTS mail");
            connection.setSchema("MAIL");
            return connection;
        };
        try (Connection connection = connector.open(); Connection receiver = connector.open()) {
            execute(connection, "CREATE TABLE IF NOT EXISTS outbox(id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY)");
            execute(connection, "CREATE TABLE IF NOT EXISTS received(id BIGINT PRIMARY KEY)");
            Changes mailer = Changes.of(connector).tables("outbox").subscription("mailer");
            CompletableFuture<Void> writer = null;
            for (Scanner steps = new Scanner(System.in); steps.hasNextLine(); ) {
                String step = steps.nextLine();
                execute(connection, "CALL FLOTILLA_SCHEDULE('sent', '1s', 'DELETE FROM outbox WHERE id IN (SELECT id FROM received)')");
                try (var unused = mailer.listen(batch -> receive(receiver, batch))) {
                    writer = writer != null ? writer : CompletableFuture.runAsync(() -> write(connector));
                    awaitDeleted(connection, execute(connection, "SELECT id FROM FINAL TABLE (INSERT INTO outbox DEFAULT VALUES)"), step);
                }
                writer.getNow(null);
                if (execute(connection, "SELECT (SELECT COUNT(*) FROM FLOTILLA.SCHEDULES) * COUNT(*) FROM FLOTILLA.SUBSCRIPTIONS") != 1) {
                    throw new AssertionError("the instances do not share one schedule and one subscription: " + step);
                }
                System.out.println(execute(connection, "SELECT COUNT(*) FROM received") + " messages have been received");
            }
        }
    }

    private static void write(Changes.Connector connector) {
        try (Connection connection = connector.open()) {
            while (true) {
                execute(connection, "INSERT INTO outbox DEFAULT VALUES");
                Thread.sleep(100);
            }
        } catch (SQLException | InterruptedException e) {
            throw new CompletionException(e);
        }
    }

    /** A RESET has no row, so the listener would fail at it each time. */
    private static void receive(Connection connection, Changes.Batch batch) throws SQLException {
        StringBuilder ids = new StringBuilder("(0)");
        for (Changes.Change change : batch) {
            if (change.kind() != Changes.Kind.DELETE) {
                ids.append(", (").append(change.getLong("id")).append(')');
            }
        }
        execute(connection, "MERGE INTO received VALUES " + ids);
    }

    private static void awaitDeleted(Connection connection, long upToId, String step) throws Exception {
        for (long leftMs = STEP_LIMIT_MS; execute(connection, "SELECT COUNT(*) FROM outbox WHERE id <= " + upToId) > 0; leftMs -= 200) {
            if (leftMs < 0) {
                throw new AssertionError("messages are not received, or the schedule does not delete them: " + step);
            }
            Thread.sleep(200);
        }
    }

    /** Returns the number that a query gives. The end of a leader may end a transaction. */
    private static long execute(Connection connection, String text) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try (Statement sql = connection.createStatement()) {
                return sql.execute(text) && sql.getResultSet().next() && sql.getResultSet().getObject(1) instanceof Number number ? number.longValue() : 0;
            } catch (SQLException e) {
                if (!"40001".equals(e.getSQLState()) || attempt == 10) {
                    throw e;
                }
            }
        }
    }
}
