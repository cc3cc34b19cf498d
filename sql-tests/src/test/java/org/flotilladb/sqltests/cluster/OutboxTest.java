package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three instances share the subscription of an outbox, while its consumer is killed, leaders move and the table is altered. */
@Tag("slow")
@Timeout(1800)
class OutboxTest {
    private static final int ROWS = 100_000;
    private static final int ROWS_IN_TRANSACTION = 50;
    private static final int EVENTS = 9;
    private static final long TIMEOUT_MS = 120_000;

    private final List<String> addresses =
            Stream.generate(ReservedPorts::address).limit(3).toList();
    private final JavaProcess[] instances = new JavaProcess[3];
    private final ExecutorService writer = Executors.newSingleThreadExecutor();

    @TempDir
    private Path folder;

    // Guarded by this.
    private final List<String> violations = new ArrayList<>();
    private long highestId;
    private long repeated;
    private int consumer;

    /** The writer waits here, so that each event happens beside it. */
    private volatile int allowedRows;

    @AfterEach
    void stop() {
        writer.shutdownNow();
        Stream.of(instances).forEach(JavaProcess::close);
    }

    @Test
    void subscriberMissesNoRowAndKeepsTheirOrder() throws Exception {
        for (int i = 0; i < instances.length; i++) {
            start(i);
        }
        for (JavaProcess instance : instances) {
            instance.awaitOutput("started"::equals, TIMEOUT_MS);
        }
        run("CREATE TABLE outbox (id BIGINT PRIMARY KEY, payload VARCHAR, spare INT)");
        run("CALL FLOTILLA_SPLIT('OUTBOX', 30025, 60025)");
        for (JavaProcess instance : instances) {
            subscribe(instance);
        }
        Future<?> writes = writer.submit(this::write);
        for (int event = 0; event < EVENTS; event++) {
            int rows = ROWS / (EVENTS + 1) * (event + 1);
            allowedRows = rows + ROWS / (EVENTS + 1) / 2;
            awaitId(rows);
            allowedRows = rows + ROWS / (EVENTS + 1);
            if (event == 1) {
                run("ALTER TABLE outbox DROP COLUMN IF EXISTS spare");
            } else if (event % 3 == 0) {
                killConsumer();
            } else {
                run("SELECT FLOTILLA_TRANSFER_LEADER(REGION_ID, '" + addresses.get(event % 3)
                        + "') FROM FLOTILLA.REGIONS");
            }
        }
        writes.get();
        awaitId(ROWS);
        synchronized (this) {
            System.out.println(repeated + " of " + ROWS + " rows were delivered again");
            assertEquals(List.of(), violations);
        }
    }

    private void start(int index) throws IOException {
        instances[index] = ListeningInstance.start(
                folder, addresses, index, JavaProcess.USUAL_OPTIONS, line -> heard(index, line));
    }

    private static void subscribe(JavaProcess instance) throws Exception {
        instance.send("outbox 100 mailer\n");
        instance.awaitOutput("ok"::equals, TIMEOUT_MS);
    }

    private void killConsumer() throws Exception {
        int killed = consumer();
        instances[killed].kill();
        long killedNs = System.nanoTime();
        while (consumer() == killed) {
            LockSupport.parkNanos(20_000_000);
        }
        System.out.printf("another instance has taken over after %.1f s%n", (System.nanoTime() - killedNs) / 1e9);
        start(killed);
        subscribe(instances[killed]);
    }

    private synchronized int consumer() {
        return consumer;
    }

    private synchronized void heard(int instance, String line) {
        if (line.startsWith("got ")) {
            consumer = instance;
            long[] ids = Stream.of(line.substring(4).split(" ", -1))
                    .mapToLong(Long::parseLong)
                    .toArray();
            for (int i = 0; i < ids.length; i++) {
                if (ids[i] > highestId + 1 || (i > 0 && ids[i] != ids[i - 1] + 1)) {
                    violations.add(ids[i] + " has followed " + (i > 0 ? ids[i - 1] : highestId));
                }
                repeated += ids[i] <= highestId ? 1 : 0;
                highestId = Math.max(highestId, ids[i]);
            }
            if (ids.length % ROWS_IN_TRANSACTION != 0) {
                violations.add("a batch has " + ids.length + " rows");
            }
            notifyAll();
        }
    }

    private synchronized void awaitId(long id) throws InterruptedException {
        while (highestId < id) {
            wait();
        }
    }

    private Void write() throws SQLException {
        try (Connection connection = connect()) {
            for (int last = ROWS_IN_TRANSACTION; last <= ROWS; last += ROWS_IN_TRANSACTION) {
                while (last > allowedRows && !Thread.currentThread().isInterrupted()) {
                    LockSupport.parkNanos(20_000_000);
                }
                repeat(
                        connection,
                        "MERGE INTO outbox (id, payload) SELECT x, REPEAT('p', 100) FROM SYSTEM_RANGE("
                                + (last - ROWS_IN_TRANSACTION + 1) + ", " + last + ")");
            }
        }
        return null;
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection("jdbc:flotilla://" + String.join(",", addresses) + "/main");
    }

    private void run(String sql) throws SQLException {
        try (Connection connection = connect()) {
            repeat(connection, sql);
        }
    }

    private static void repeat(Connection connection, String sql) {
        long untilNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS);
        while (true) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(sql);
                return;
            } catch (SQLException e) {
                assertTrue(System.nanoTime() < untilNs && !e.getSQLState().startsWith("42"), e::toString);
                LockSupport.parkNanos(100_000_000);
            }
        }
    }
}
