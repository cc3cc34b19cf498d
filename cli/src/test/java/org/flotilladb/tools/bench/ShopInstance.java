package org.flotilladb.tools.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.flotilladb.FlotillaDataSource;

/**
 * An instance of the application of {@link ApplicationBenchmark}. It has five connections, and prepares each statement for each use. A line
 * of its input names a {@link Phase} and its seconds, or its requests a second. The answer has the latencies of the reads and of the writes
 * since the last answer.
 */
public final class ShopInstance {
    static final String ANSWER = "latencies ";

    private static final int CONNECTIONS = 5;
    private static final int CUSTOMERS = Integer.getInteger("shop.customers", 100_000);
    private static final int CUSTOMERS_IN_TOWN = 10;

    /** Of the phase SERVE. */
    private static volatile int requestsPerSecond;

    private static volatile long endNs;

    private enum Phase {
        LOAD,
        /** Answers when the cluster can spare another instance. */
        READY,
        /**
         * Requests arrive at random times, whether or not the earlier ones have ended. One in five is an order, the others are pages. It
         * answers at once, and lasts until its rate is 0.
         */
        SERVE,
        PAGES,
        UPDATES,
        ORDERS,
        /** A page in one transaction with a snapshot. */
        SNAPSHOTS,
        /** One transaction adds a job to a queue, and another one takes and deletes the first free one. */
        JOBS
    }

    private final Connection connection;
    private final SplittableRandom random = new SplittableRandom();
    private final Recorder reads = new Recorder(2);
    private final Recorder writes = new Recorder(2);

    private ShopInstance(Connection connection) {
        this.connection = connection;
    }

    public static void main(String[] arguments) throws Exception {
        List<ShopInstance> users = new ArrayList<>();
        while (users.size() < CONNECTIONS) {
            users.add(new ShopInstance(DriverManager.getConnection(arguments[0])));
        }
        ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        List<Future<Void>> running = new ArrayList<>();
        try {
            for (String line = answer(users, input); line != null; line = answer(users, input)) {
                String[] words = line.split(" ", -1);
                Phase phase = Phase.valueOf(words[0]);
                int number = Integer.parseInt(words[1]);
                if (phase == Phase.LOAD) {
                    users.get(0).load();
                }
                while (phase == Phase.READY && !isReady(arguments[0])) {
                    Thread.sleep(100);
                }
                boolean lasts = phase == Phase.SERVE && number > 0;
                if (lasts) {
                    requestsPerSecond = number;
                }
                endNs = System.nanoTime() + (lasts ? TimeUnit.DAYS : TimeUnit.SECONDS).toNanos(number);
                if (running.isEmpty() && number > 0) {
                    users.forEach(user -> running.add(threads.submit(() -> user.run(phase))));
                }
                while (!lasts && !running.isEmpty()) {
                    running.removeFirst().get();
                }
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Its node runs on, because the connections use it. */
    private static boolean isReady(String url) {
        try (FlotillaDataSource source = new FlotillaDataSource(url, "", "")) {
            return !url.startsWith("jdbc:flotilla:") || source.isReady();
        }
    }

    /** Prints the latencies since the last answer, and returns the next command. */
    private static String answer(List<ShopInstance> users, BufferedReader input) throws IOException {
        System.out.println(ANSWER + drain(users.stream().map(user -> user.reads).toList()) + " "
                + drain(users.stream().map(user -> user.writes).toList()));
        return input.readLine();
    }

    private static String drain(List<Recorder> parts) {
        Histogram all = new Histogram(2);
        parts.forEach(part -> all.add(part.getIntervalHistogram()));
        ByteBuffer bytes = ByteBuffer.allocate(all.getNeededByteBufferCapacity());
        int length = all.encodeIntoByteBuffer(bytes);
        return Base64.getEncoder().encodeToString(Arrays.copyOf(bytes.array(), length));
    }

    private Void run(Phase phase) throws SQLException {
        connection.setTransactionIsolation(
                phase == Phase.SNAPSHOTS
                        ? Connection.TRANSACTION_REPEATABLE_READ
                        : Connection.TRANSACTION_READ_COMMITTED);
        for (long dueNs = next(phase, System.nanoTime()); dueNs - endNs < 0; dueNs = next(phase, dueNs)) {
            for (long leftNs = dueNs - System.nanoTime(); leftNs > 0; leftNs = dueNs - System.nanoTime()) {
                LockSupport.parkNanos(leftNs);
            }
            Phase kind = phase != Phase.SERVE ? phase : random.nextInt(5) == 0 ? Phase.ORDERS : Phase.PAGES;
            switch (kind) {
                case PAGES -> showPage();
                case SNAPSHOTS -> showSnapshot();
                case JOBS -> passJob();
                case UPDATES -> credit(random.nextInt(CUSTOMERS), 1);
                default -> placeOrder();
            }
            (kind == Phase.PAGES ? reads : writes).recordValue((System.nanoTime() - dueNs) / 1000);
        }
        return null;
    }

    private long next(Phase phase, long lastDueNs) {
        return phase == Phase.SERVE
                ? lastDueNs + (long) (random.nextExponential() * CONNECTIONS * 1e9 / requestsPerSecond)
                : System.nanoTime();
    }

    /** Five customers by key, and those of a town by an index. */
    private void showPage() throws SQLException {
        for (int i = 0; i < 5; i++) {
            read("SELECT address, credit FROM customers WHERE id = ?", random.nextInt(CUSTOMERS), 1);
        }
        read(
                "SELECT address, credit FROM customers WHERE town = ?",
                random.nextInt(CUSTOMERS / CUSTOMERS_IN_TOWN),
                CUSTOMERS_IN_TOWN);
    }

    private void read(String sql, int key, int expectedRows) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            query.setInt(1, key);
            int found = 0;
            for (ResultSet rows = query.executeQuery(); rows.next(); ) {
                found += rows.getString(1).isEmpty() ? 0 : 1;
            }
            require(found == expectedRows, sql);
        }
    }

    private void showSnapshot() throws SQLException {
        connection.setAutoCommit(false);
        showPage();
        connection.commit();
        connection.setAutoCommit(true);
    }

    private void passJob() throws SQLException {
        connection.setAutoCommit(false);
        try (PreparedStatement add = connection.prepareStatement("INSERT INTO mails (customer) VALUES (1)");
                PreparedStatement take =
                        connection.prepareStatement("SELECT id FROM mails ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED");
                PreparedStatement finish = connection.prepareStatement("DELETE FROM mails WHERE id = ?")) {
            add.executeUpdate();
            connection.commit();
            ResultSet mail = take.executeQuery();
            if (mail.next()) {
                finish.setLong(1, mail.getLong(1));
                require(finish.executeUpdate() == 1, "the DELETE of a locked job");
            }
        }
        connection.commit();
        connection.setAutoCommit(true);
    }

    /** All orders lock their customers in ascending order, so none has a deadlock. */
    private void placeOrder() throws SQLException {
        int buyer = random.nextInt(CUSTOMERS / 2);
        connection.setAutoCommit(false);
        credit(buyer, -10);
        credit(random.nextInt(CUSTOMERS / 2, CUSTOMERS), 10);
        String sql = "INSERT INTO purchases (buyer, price) VALUES (?, 10)";
        try (PreparedStatement insert = connection.prepareStatement(sql, Statement.RETURN_GENERATED_KEYS)) {
            insert.setInt(1, buyer);
            require(insert.executeUpdate() == 1 && insert.getGeneratedKeys().next(), sql);
        }
        connection.commit();
        connection.setAutoCommit(true);
    }

    private void credit(int customer, int amount) throws SQLException {
        String sql = "UPDATE customers SET credit = credit + ? WHERE id = ?";
        try (PreparedStatement update = connection.prepareStatement(sql)) {
            update.setInt(1, amount);
            update.setInt(2, customer);
            require(update.executeUpdate() == 1, sql);
        }
    }

    private static void require(boolean isRight, String sql) {
        if (!isRight) {
            throw new IllegalStateException("wrong result of " + sql);
        }
    }

    private void load() throws SQLException {
        execute(
                "DROP TABLE IF EXISTS purchases",
                "DROP TABLE IF EXISTS customers",
                "DROP TABLE IF EXISTS mails",
                "CREATE TABLE mails (id BIGINT GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, customer INT)",
                "CREATE TABLE customers (id INT PRIMARY KEY, town INT, credit BIGINT, address VARCHAR(100))",
                "CREATE INDEX customers_by_town ON customers (town)",
                "CREATE TABLE purchases (id BIGINT GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, buyer INT REFERENCES customers (id), price INT)");
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO customers VALUES (?, ?, 0, ?)")) {
            for (int id = 0; id < CUSTOMERS; ) {
                for (int end = id + 1000; id < end; id++) {
                    insert.setInt(1, id);
                    insert.setInt(2, id % (CUSTOMERS / CUSTOMERS_IN_TOWN));
                    insert.setString(3, id + " Harbor Street".repeat(5));
                    insert.addBatch();
                }
                insert.executeBatch();
            }
        }
        execute("ANALYZE");
    }

    private void execute(String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }
}
