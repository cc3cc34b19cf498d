package org.flotilladb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes random rows in two schemas, while listeners and subscribers fail, pause, time out, lose their rights and subscriptions, and
 * restart. The seed fixes the operations, but not the order of the threads. It is in this package to make the steps small.
 */
@Tag("heavy")
@Timeout(600)
class RandomListenersTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int OPERATIONS = Integer.getInteger("flotilla.batches", 60);
    private static final int IDS = 12;

    private final Random random = new Random(SEED);
    private final Outbox north = new Outbox("NORTH");
    private final Outbox south = new Outbox("SOUTH");
    private final List<Audience> audiences = new ArrayList<>();
    private String url;
    private Connection admin;
    private long serial;
    private volatile boolean hasFaults;

    /** A change is known by the serial number of its new row, or by the negative one of its deleted row. */
    private record Expected(long serial, List<String> before, List<String> after) {}

    private record StoredRow(long serial, List<String> values) {}

    private static final class Outbox {
        final String schema;
        final Map<Integer, StoredRow> rows = new HashMap<>();

        /** The changes are added before their commit. */
        final List<Expected> log = new CopyOnWriteArrayList<>();

        Outbox(String schema) {
            this.schema = schema;
        }
    }

    @Test
    void eachChangeArrivesInOrderOrAResetStandsForIt(@TempDir Path directory) throws Exception {
        url = "jdbc:flotilla:file:" + directory;
        admin = DriverManager.getConnection(url, "sa", "p");
        try {
            createTables();
            // Nothing that causes a RESET is done to the schema NORTH and its audiences.
            audiences.add(new Audience(north, "sa", "mailer of north", 2, "outbox"));
            audiences.add(new Audience(north, "sa", null, 1, "outbox"));
            audiences.add(new Audience(south, "clerk", "mailer of south", 2, "outbox"));
            audiences.add(new Audience(south, "clerk", null, 1, "outbox"));
            audiences.add(new Audience(south, "clerk", null, 1));
            for (Audience audience : audiences) {
                audience.catchUp();
            }
            hasFaults = true;
            for (int i = 0; i < OPERATIONS; i++) {
                operate();
            }
            finish();
        } finally {
            audiences.forEach(Audience::stopAll);
            admin.close();
        }
    }

    private void createTables() throws SQLException {
        run("CREATE USER clerk PASSWORD 'p'");
        for (Outbox outbox : List.of(north, south)) {
            run("CREATE SCHEMA " + outbox.schema);
            create(outbox);
        }
        run("GRANT SELECT ON south.outbox TO clerk");
    }

    private void create(Outbox outbox) throws SQLException {
        run("CREATE TABLE " + outbox.schema + ".outbox (id INT PRIMARY KEY, serial BIGINT, " + RandomRows.definitions()
                + ")");
        outbox.rows.clear();
    }

    private void operate() throws Exception {
        Audience audience = audiences.get(random.nextInt(audiences.size()));
        switch (random.nextInt(50)) {
            case 0 -> run("CALL FLOTILLA_UNSUBSCRIBE('mailer of south')");
            case 1 -> run("REVOKE SELECT ON south.outbox FROM clerk");
            case 2, 3, 4 -> run("GRANT SELECT ON south.outbox TO clerk");
            case 5 -> {
                run("DROP TABLE south.outbox");
                create(south);
            }
            case 23 -> run("ALTER TABLE south.outbox ADD extra INT; ALTER TABLE south.outbox DROP extra");
            case 6 -> run("CREATE INDEX ON north.outbox (serial); COMMENT ON TABLE north.outbox IS 'mail'");
            case 7, 8 -> audience.setPaused(true);
            case 9, 10, 11 -> audience.setPaused(false);
            case 12, 13, 14 -> audience.stop(random.nextInt(audience.instances.length));
            case 15, 16, 17, 18, 19 -> audiences.forEach(Audience::startMissing);
            case 20 -> restartDatabase();
            case 21, 22 -> audiences.get(random.nextInt(2)).catchUp();
            default -> write(random.nextBoolean() ? north : south);
        }
    }

    private void restartDatabase() throws SQLException {
        audiences.forEach(Audience::stopAll);
        admin.close();
        admin = DriverManager.getConnection(url, "sa", "p");
        write(north);
        audiences.forEach(Audience::startMissing);
    }

    private void finish() throws Exception {
        hasFaults = false;
        run("GRANT SELECT ON south.outbox TO clerk");
        for (Audience audience : audiences) {
            audience.catchUp();
        }
        // These changes come after the last cause of a RESET.
        write(north);
        write(south);
        for (Audience audience : audiences) {
            audience.catchUp();
            assertTrue(
                    audience.outbox == south || audience.resets == 0,
                    () -> "seed " + SEED + ": a RESET without a cause");
        }
    }

    private void write(Outbox outbox) throws SQLException {
        List<Expected> changes = new ArrayList<>();
        admin.setAutoCommit(false);
        for (int id :
                new TreeSet<>(random.ints(1 + random.nextInt(6), 0, IDS).boxed().toList())) {
            StoredRow old = outbox.rows.remove(id);
            if (old != null && random.nextInt(3) == 0) {
                run("DELETE FROM " + outbox.schema + ".outbox WHERE id = " + id);
                changes.add(new Expected(-old.serial, old.values, null));
            } else {
                StoredRow row = store(outbox.schema + ".outbox", id);
                outbox.rows.put(id, row);
                changes.add(new Expected(row.serial, old == null ? null : old.values, row.values));
            }
        }
        changes.sort(Comparator.comparing(change -> change.after != null));
        outbox.log.addAll(changes);
        admin.setAutoCommit(true);
    }

    private StoredRow store(String table, int id) throws SQLException {
        try (PreparedStatement merge = admin.prepareStatement("MERGE INTO " + table + " VALUES (" + id + ", " + ++serial
                        + ", " + RandomRows.parameters() + ")");
                Statement query = admin.createStatement()) {
            List<Object> values = RandomRows.values(random);
            for (int i = 0; i < values.size(); i++) {
                merge.setObject(i + 1, values.get(i));
            }
            merge.execute();
            try (ResultSet row =
                    query.executeQuery("SELECT " + RandomRows.selected() + " FROM " + table + " WHERE id = " + id)) {
                row.next();
                return new StoredRow(serial, RandomRows.describe(row));
            }
        }
    }

    private void run(String sql) throws SQLException {
        try (Statement statement = admin.createStatement()) {
            statement.execute(sql);
        }
    }

    /** One listener, or the instances of a subscription, with what they have heard together. */
    private final class Audience {
        final Outbox outbox;
        final String subscription;
        final boolean hasAllTables;
        final Changes changes;
        final Changes.Registration[] instances;
        final Random faults = new Random(random.nextLong());

        /** That of a listener which was stopped. */
        String position;

        /** The changes before this index have arrived in order, or a RESET stands for them. */
        int known;

        /** The index after the last change that has arrived. */
        int next;

        int resets;
        boolean isPaused;
        volatile boolean isStopping;
        Throwable violation;

        Audience(Outbox outbox, String user, String subscription, int count, String... tables) {
            this.outbox = outbox;
            this.subscription = subscription;
            this.hasAllTables = tables.length == 0;
            this.instances = new Changes.Registration[count];
            String own = url + ";SCHEMA=" + outbox.schema + ";QUERY_TIMEOUT=400";
            this.changes = Changes.of(() -> withTimeouts(Connection.class, DriverManager.getConnection(own, user, "p")))
                    .tables(tables)
                    .interval(Duration.ofMillis(10))
                    .with(settings -> settings.maxStepChars = 50_000);
        }

        /** A query fails before or after it has run. */
        private <T> T withTimeouts(Class<T> type, Object real) {
            return type.cast(Proxy.newProxyInstance(
                    type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                        boolean isQuery = method.getName().equals("executeQuery");
                        try {
                            timeOutIf(isQuery);
                            Object result = method.invoke(real, arguments);
                            timeOutIf(isQuery);
                            return result instanceof PreparedStatement
                                    ? withTimeouts(PreparedStatement.class, result)
                                    : result;
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    }));
        }

        /** A subscriber whose release fails keeps its turn for ten seconds, so only the calls of running listeners fail. */
        private void timeOutIf(boolean isQuery) throws SQLException {
            if (isQuery && hasFaults && !isStopping && faults.nextInt(60) == 0) {
                throw new SQLTimeoutException("on purpose", "57014");
            }
        }

        /** Returns whether all instances run. */
        boolean startMissing() {
            for (int i = 0; i < instances.length; i++) {
                Changes start = changes.batchSize(1 + faults.nextInt(8));
                // A position does not say which tables the user could read.
                start = subscription != null
                        ? start.subscription(subscription)
                        : position == null ? start : hasAllTables ? start.withReset() : start.from(position);
                try {
                    if (instances[i] == null) {
                        instances[i] = faults.nextBoolean()
                                ? start.listenToEach(change -> hear(List.of(change)))
                                : start.listen(batch -> hear(batch.changes()));
                    }
                } catch (SQLException e) {
                    assertTrue(List.of("57014", "90096").contains(e.getSQLState()), e::toString);
                    return false;
                }
            }
            return true;
        }

        void stop(int instance) {
            setPaused(false);
            if (instances[instance] != null) {
                isStopping = true;
                instances[instance].close();
                isStopping = false;
                position = instances[instance].position();
                instances[instance] = null;
            }
        }

        void stopAll() {
            for (int i = 0; i < instances.length; i++) {
                stop(i);
            }
        }

        synchronized void setPaused(boolean paused) {
            isPaused = paused;
            notifyAll();
        }

        void catchUp() throws InterruptedException {
            setPaused(false);
            while (!startMissing()) {
                Thread.onSpinWait();
            }
            synchronized (this) {
                while (known < outbox.log.size() && violation == null) {
                    wait();
                }
                if (violation != null) {
                    throw new AssertionError("seed " + SEED + ", audience " + audiences.indexOf(this), violation);
                }
            }
        }

        private synchronized void hear(List<Changes.Change> heard) throws InterruptedException {
            while (isPaused) {
                wait();
            }
            if (hasFaults && faults.nextInt(40) == 0) {
                throw new IllegalStateException("on purpose");
            }
            try {
                heard.forEach(this::check);
            } catch (AssertionError | RuntimeException e) {
                violation = violation == null ? e : violation;
            }
            notifyAll();
        }

        private void check(Changes.Change change) {
            assertEquals(outbox.schema, change.schema());
            if (change.kind() == Changes.Kind.RESET) {
                assertNull(change.after());
                resets++;
                known = outbox.log.size();
                return;
            }
            long heard = change.getLong("serial") * (change.kind() == Changes.Kind.DELETE ? -1 : 1);
            int index = outbox.log.stream().map(Expected::serial).toList().indexOf(heard);
            assertTrue(index >= 0, () -> "unknown: " + change);
            assertEquals(
                    outbox.log.get(index),
                    new Expected(heard, RandomRows.describe(change.before()), RandomRows.describe(change.after())));
            assertTrue(index <= known, () -> "the changes from " + known + " to " + index + " are missing");
            assertTrue(
                    subscription != null || index >= next || position != null,
                    () -> "the change " + index + " is repeated");
            next = index + 1;
            known = Math.max(known, next);
        }
    }
}
