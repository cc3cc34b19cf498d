package org.flotilladb.sqltests.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.flotilladb.Changes;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.base.threads.FaultPoint;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Parts;
import org.flotilladb.base.threads.ThreadFaults;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.Progress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Throws an Error in each kind of task, in its handler, when it is scheduled, and in the steps of a stop. Afterwards everything works again,
 * no acknowledged commit is lost, and no listener has a gap. The seed decides which kinds fail together.
 */
@Tag("heavy")
@Timeout(1800)
class ErrorsInThreadsTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20270105L);

    /** The kinds of threads are divided among so many rounds. With more rounds, one restart hides fewer faults of others. */
    private static final int ROUNDS = Integer.getInteger("flotilla.runs", 2);

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final long ARMED_NS = 2_500_000_000L;

    /** Each kind of thread works several times while the faults are armed, and the shops leave the processors to other tests. */
    private static final Duration PACE = Duration.ofMillis(200);

    private final Random random = new Random(SEED);
    private final ThreadFaults faults = new ThreadFaults();
    private final Parts parts = new Parts();
    private final List<HostingShop> shops = new ArrayList<>();

    @TempDir
    private Path folder;

    @AfterEach
    void close() {
        try (faults) {
            faults.disarm();
            parts.close();
        }
    }

    /** The commit takes longer than a wait for a single response may after an Error. */
    @Test
    @Tag("slow")
    void largeCommitThatAdvancesOutlastsAnErrorElsewhere() throws SQLException {
        AtomicBoolean hasFailed = new AtomicBoolean();
        Progress.listen(text -> {
            if (text.startsWith("Committing") && !hasFailed.getAndSet(true)) {
                Mishaps.note(new OutOfMemoryError("of a test"));
                throw new IllegalStateException("nor can a listener end a commit");
            }
        });
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("large"));
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY, code INT UNIQUE)");
            assertEquals(600_000, statement.executeUpdate("INSERT INTO t SELECT x, -x FROM SYSTEM_RANGE(1, 600000)"));
            assertTrue(hasFailed.get());
        } finally {
            Progress.listen(null);
        }
    }

    @Test
    void directoryOutlastsErrors() throws Exception {
        open("jdbc:flotilla:file:" + folder.resolve("shop"));
        outlastErrors(
                "shop",
                "flotilla-shop",
                "flotilla-shop-sync",
                "flotilla-directory",
                "flotilla-job-leases",
                "flotilla-backup-schedule");
    }

    @Test
    void nodesAndClientsOutlastErrors() throws Exception {
        List<String> addresses =
                Stream.generate(ReservedPorts::address).limit(3).toList();
        String peers = String.join(",", addresses);
        List<String> urls = addresses.stream()
                .map(own -> "jdbc:flotilla:node:" + folder.resolve("node" + addresses.indexOf(own)) + ";LISTEN=" + own
                        + ";PEERS=" + peers + ";SERVE_SESSIONS=TRUE")
                .toList();
        // The third node has no connections, so only the supervisor can open it again.
        List<CompletableFuture<Boolean>> starts = urls.stream()
                .map(url -> parts.keep(new FlotillaDataSource(url, "", "")))
                .map(source -> Workers.onOwnThread("start", () -> {
                    source.getConnection().close();
                    return true;
                }))
                .toList();
        starts.forEach(CompletableFuture::join);
        open(urls.get(0));
        open("jdbc:flotilla://" + peers + "/main;SQL_AT=CLIENT");
        open("jdbc:flotilla://" + peers + "/main;SQL_AT=NODE");
        outlastErrors("main", "flotilla-store", "flotilla-sync", "flotilla-client-timer", "flotilla-session");
    }

    @Test
    void sessionLosesItsLocksIfItsOperationGetsNoThread() throws SQLException {
        String address = ReservedPorts.address();
        FlotillaDataSource node = parts.keep(new FlotillaDataSource(
                "jdbc:flotilla:node:" + folder.resolve("node") + ";LISTEN=" + address + ";PEERS=" + address
                        + ";SERVE_SESSIONS=TRUE",
                "",
                ""));
        assertEquals("", failure(node, "CREATE TABLE t (id INT PRIMARY KEY) AS VALUES 1"));
        Connection remote = parts.keep(DriverManager.getConnection("jdbc:flotilla://" + address + "/main;SQL_AT=NODE"));
        remote.setAutoCommit(false);
        remote.createStatement().execute("SELECT * FROM t WHERE id = 1 FOR UPDATE");

        faults.arm(FaultPoint.SCHEDULING, "flotilla-session", 1);
        assertThrows(SQLException.class, () -> remote.createStatement().execute("SELECT * FROM t"));

        long deadlineNs = System.nanoTime() + PATIENCE.toNanos();
        String failure;
        do {
            failure = failure(node, "DELETE FROM t");
        } while (!failure.isEmpty() && System.nanoTime() - deadlineNs < 0);
        assertEquals("", failure);
    }

    /** Returns an empty text if the statement succeeds. */
    private static String failure(FlotillaDataSource database, String sql) {
        try (Connection connection = database.getConnection()) {
            connection.createStatement().execute(sql);
            return "";
        } catch (SQLException e) {
            return e.toString();
        }
    }

    @Test
    void databaseWithoutConnectionsOpensAgain() throws SQLException {
        String url = "jdbc:flotilla:file:" + folder.resolve("idle") + ";DB_CLOSE_DELAY=";
        DriverManager.getConnection(url + "-1").close();
        long before = Mishaps.restarts();
        faults.arm(FaultPoint.CLOSING, "parts", 2);
        faults.arm(FaultPoint.TASK, "flotilla-idle", 1);
        while (Mishaps.restarts() == before) {
            LockSupport.parkNanos(10_000_000);
        }
        DriverManager.getConnection(url + "0").close();
        assertFalse(faults.isArmed());
    }

    @Test
    void listenerGoesOnWithoutAGapIfTheHandlingOfItsFailureFails() throws Exception {
        String url = "jdbc:flotilla:mem:listener";
        Statement statement = parts.keep(DriverManager.getConnection(url)).createStatement();
        statement.execute("CREATE TABLE t (id INT PRIMARY KEY)");
        AtomicInteger errorsLeft = new AtomicInteger(3);
        BlockingQueue<Long> heard = new LinkedBlockingQueue<>();
        parts.keep(
                Changes.of(() -> DriverManager.getConnection(url)).tables("t").listenToEach(change -> {
                    if (errorsLeft.getAndDecrement() > 0) {
                        throw new UnprintableError();
                    }
                    heard.add(change.getLong("ID"));
                }));
        statement.execute("INSERT INTO t VALUES 1, 2");
        assertEquals(List.of(1L, 2L), List.of(heard.take(), heard.take()));
    }

    /** Its handler lacks the memory for its text. */
    private static final class UnprintableError extends OutOfMemoryError {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new UnprintableError();
        }
    }

    private void open(String url) throws SQLException {
        shops.add(parts.keep(new HostingShop(url, shops.size(), PACE)));
    }

    /** @param essential kinds of threads in which an Error must have occurred */
    private void outlastErrors(String database, String... essential) throws Exception {
        Path backups = folder.resolve("backups");
        shops.get(0).run("CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1d', 2, '1s')");
        awaitRecovery(backups);
        for (FaultPoint point : List.of(FaultPoint.SCHEDULING, FaultPoint.TASK)) {
            List<String> kinds = new ArrayList<>(faults.seen());
            kinds.remove("parts");
            Collections.shuffle(kinds, random);
            for (int round = 0; round < Math.min(ROUNDS, kinds.size()); round++) {
                faults.arm(FaultPoint.CLOSING, "parts", 1 + random.nextInt(2));
                for (int i = round; i < kinds.size(); i += ROUNDS) {
                    faults.arm(point, kinds.get(i), 1 + random.nextInt(3));
                    faults.arm(FaultPoint.HANDLER, kinds.get(i), 1 + random.nextInt(2));
                }
                for (long beganNs = System.nanoTime(); faults.isArmed() && System.nanoTime() - beganNs < ARMED_NS; ) {
                    LockSupport.parkNanos(10_000_000);
                }
                faults.disarm();
                awaitRecovery(backups);
            }
        }
        for (String kind : essential) {
            if (!wasHit(kind)) {
                hitUnderLoad(kind);
                awaitRecovery(backups);
            }
            assertTrue(wasHit(kind), () -> kind + " is not among " + faults.hit());
        }
        System.out.println(faults.hit());
        for (HostingShop shop : shops) {
            shop.stopSelling();
        }
        assertTrue(
                shops.get(0).awaitNewBackupFile(backups, PATIENCE),
                () -> "the backups have stopped after " + faults.hit());
        assertTrue(
                shops.get(0).awaitNewBackupFile(backups, PATIENCE),
                () -> "the backups have stopped after " + faults.hit());
        try (Connection copy = DriverManager.getConnection("jdbc:flotilla:file:"
                + folder.resolve("copy").resolve(database) + ";COPY=TRUE;RESTORE_FROM=" + backups)) {
            for (HostingShop shop : shops) {
                shop.checkSales(copy);
            }
        }
        assertTrue(Mishaps.restarts() > 0);
    }

    private boolean wasHit(String kind) {
        return faults.hit().stream().anyMatch(each -> each.endsWith(" " + kind));
    }

    /** Small commits need a thread for their syncs only if they overlap, so a round may pass without it. A large one always does. */
    private void hitUnderLoad(String kind) throws SQLException {
        shops.get(0).run("CREATE TABLE IF NOT EXISTS filler (id INT PRIMARY KEY)");
        faults.arm(FaultPoint.TASK, kind, 1);
        for (long beganNs = System.nanoTime(); faults.isArmed() && System.nanoTime() - beganNs < PATIENCE.toNanos(); ) {
            try {
                shops.get(0).run("INSERT INTO filler SELECT x FROM SYSTEM_RANGE(1, 1000); DELETE FROM filler");
            } catch (SQLException e) {
                // The Error has stopped the database.
            }
        }
        faults.disarm();
    }

    private void awaitRecovery(Path backups) {
        for (HostingShop shop : shops) {
            assertEquals(
                    "",
                    shop.awaitRecovery(PATIENCE),
                    () -> "seed " + SEED + ", shop " + shops.indexOf(shop) + ", after " + faults.hit());
        }
        assertTrue(
                shops.get(0).awaitNewBackupFile(backups, PATIENCE),
                () -> "the backups have stopped after " + faults.hit());
    }
}
