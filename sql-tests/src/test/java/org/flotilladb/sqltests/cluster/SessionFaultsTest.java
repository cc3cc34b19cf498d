package org.flotilladb.sqltests.cluster;

import static org.flotilladb.sqltests.cluster.SessionsAtNodesTest.execute;
import static org.flotilladb.sqltests.cluster.SessionsAtNodesTest.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.cluster.ClusterNetwork;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageGroup;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.SessionResponse;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sessions at nodes in processes with a heap of 512 MB, which end, fail, or have clients that want too much. */
@Tag("sessions")
@Timeout(600)
class SessionFaultsTest {

    private static final String AT_NODE = "main;SQL_AT=NODE;LOCK_TIMEOUT=20000";

    @TempDir
    private Path folder;

    @Test
    void eachStatementHasItsEffectOnceThroughRestartsAndKills() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        AtomicBoolean stops = new AtomicBoolean();
        Semaphore rounds = new Semaphore(0);
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, 3);
                Connection admin = DriverManager.getConnection(cluster.url("main"))) {
            execute(admin, "CREATE TABLE counters (id INT PRIMARY KEY, n BIGINT)");
            execute(admin, "INSERT INTO counters SELECT x, 0 FROM SYSTEM_RANGE(0, 5)");
            execute(admin, "CREATE TABLE events (id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, client INT)");
            List<Future<?>> clients = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                int client = i;
                clients.add(threads.submit(() -> count(cluster.url(AT_NODE), client, stops, rounds)));
            }
            for (int step = 0; step < 6; step++) {
                awaitRounds(rounds, clients);
                int node = step < 3 ? step : cluster.leaderOf(admin, "COUNTERS");
                if (step < 3) {
                    assertEquals(0, cluster.stop(node));
                } else {
                    cluster.kill(node);
                }
                awaitRounds(rounds, clients);
                cluster.start(node);
                while (!"3".equals(value(admin, "SELECT COUNT(*) FROM FLOTILLA_STATUS() WHERE NAME = 'sessions'"))
                        || !"TRUE".equals(value(admin, "SELECT FLOTILLA_READY()"))) {
                    awaitRounds(rounds, clients);
                }
            }
            stops.set(true);
            for (Future<?> client : clients) {
                client.get();
            }
        } finally {
            stops.set(true);
            threads.shutdownNow();
        }
    }

    private static void awaitRounds(Semaphore rounds, List<Future<?>> clients) throws Exception {
        rounds.drainPermits();
        do {
            for (Future<?> client : clients) {
                if (client.isDone()) {
                    client.get();
                }
            }
        } while (!rounds.tryAcquire(100, 1, TimeUnit.SECONDS));
    }

    /** Clients 4 and 5 use transactions. No statement of the others may fail. */
    private static Void count(String url, int client, AtomicBoolean stops, Semaphore rounds) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                PreparedStatement update =
                        connection.prepareStatement("UPDATE counters SET n = n + 1 WHERE id = " + client);
                PreparedStatement insert = connection.prepareStatement(
                        "INSERT INTO events (client) VALUES (" + client + ")", Statement.RETURN_GENERATED_KEYS)) {
            boolean hasTransactions = client >= 4;
            connection.setAutoCommit(!hasTransactions);
            long count = 0;
            while (!stops.get()) {
                try {
                    assertEquals(1, update.executeUpdate());
                    assertEquals(1, insert.executeUpdate());
                    ResultSet key = insert.getGeneratedKeys();
                    assertTrue(key.next());
                    assertEquals(
                            "" + client, value(connection, "SELECT client FROM events WHERE id = " + key.getLong(1)));
                    assertEquals("" + (count + 1), value(connection, "SELECT n FROM counters WHERE id = " + client));
                    if (hasTransactions) {
                        connection.commit();
                    }
                    count++;
                    rounds.release();
                } catch (SQLException e) {
                    if (!hasTransactions || !Set.of("40001", "08006").contains(e.getSQLState())) {
                        throw e;
                    }
                    connection.rollback();
                }
            }
            connection.setAutoCommit(true);
            assertEquals("" + count, value(connection, "SELECT COUNT(*) FROM events WHERE client = " + client));
        }
        return null;
    }

    @Test
    void nodeServesOthersBesideGreedyIdleAndStalledClients() throws Exception {
        List<Connection> idle = new ArrayList<>();
        CompletableFuture<Void> end = new CompletableFuture<>();
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, 1);
                Connection other = DriverManager.getConnection(cluster.url(AT_NODE));
                Connection greedy = DriverManager.getConnection(cluster.url(AT_NODE));
                ClusterNetwork stalled = ClusterNetwork.open(DatabaseAccess.security(cluster.url("main"), null))) {
            execute(
                    other,
                    "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR) AS SELECT x, REPEAT('v', 100) || x FROM SYSTEM_RANGE(1, 5000)");
            for (int i = 0; i < 5000; i++) {
                idle.add(DriverManager.getConnection(cluster.url(AT_NODE)));
                assertEquals("1", value(idle.get(i), "SELECT id FROM t WHERE id = 1"));
            }
            stall(stalled, cluster.address(0), end);
            for (String sql : List.of(
                    "SELECT a.v || b.v, COUNT(*) FROM t a, t b GROUP BY a.v || b.v",
                    "SELECT CARDINALITY(ARRAY_AGG(a.v || b.v)) FROM t a, t b",
                    "SELECT SUM(a.id) OVER (ORDER BY a.v || b.v) FROM t a, t b",
                    "SELECT LENGTH(REPEAT(v, 9000000)) FROM t")) {
                CompletableFuture<SQLException> failure =
                        CompletableFuture.supplyAsync(() -> assertThrows(SQLException.class, () -> value(greedy, sql)));
                do {
                    execute(other, "UPDATE t SET v = v WHERE id = 1");
                } while (!failure.isDone());
                assertEquals("53200", failure.get().getSQLState(), sql + ": " + failure.get());
            }
            assertEquals("5000", value(idle.get(0), "SELECT COUNT(*) FROM t"));
            assertEquals("5000", value(greedy, "SELECT COUNT(*) FROM t"));
            assertTrue(cluster.allRun(), cluster.logs());
            end.complete(null);
        } finally {
            end.complete(null);
            for (Connection connection : idle) {
                connection.close();
            }
        }
    }

    /** Twenty sessions get the first page of a large result. Their client then reads no more from its socket. */
    private static void stall(ClusterNetwork client, String address, CompletableFuture<Void> end) {
        List<CompletableFuture<SessionResponse>> pages = new ArrayList<>();
        List<RawSession> sessions = LongStream.range(0, 20)
                .mapToObj(id -> RawSession.open(client, address, id))
                .toList();
        sessions.forEach(session -> pages.add(session.query("SELECT * FROM t, SYSTEM_RANGE(1, 10)")));
        pages.forEach(page -> assertTrue(page.join().hasPage()));
        // The group holds the requests back until each has its handler, which blocks the only thread that reads.
        MessageGroup.run(() -> sessions.stream()
                .map(session -> session.send(SessionRequest.newBuilder().setAnswer(ByteString.EMPTY))
                        .thenRun(end::join))
                .toList());
    }

    @Test
    void openTransactionCommitsAfterSigterm() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, 1);
                Connection session = DriverManager.getConnection(cluster.url(AT_NODE));
                ClusterNetwork observer = ClusterNetwork.open(DatabaseAccess.security(cluster.url("main"), null))) {
            execute(session, "CREATE TABLE t (id INT PRIMARY KEY)");
            session.setAutoCommit(false);
            execute(session, "INSERT INTO t VALUES (1)");
            CompletableFuture<Integer> exit = CompletableFuture.supplyAsync(() -> cluster.stop(0));
            Envelope status = Envelope.newBuilder()
                    .setStatusRequest(NodeStatusRequest.getDefaultInstance())
                    .build();
            while (observer.transport()
                    .ask(cluster.address(0), status, 60_000)
                    .get()
                    .response()
                    .getStatusResponse()
                    .getServesSessions()) {
                Thread.yield();
            }
            execute(session, "INSERT INTO t VALUES (2)");
            session.commit();
            assertEquals(0, exit.get());
            cluster.start(0);
            cluster.awaitSql(60_000);
            assertEquals("2", value(session, "SELECT COUNT(*) FROM t"));
        }
    }

    @Test
    void sessionLeavesNodeThatIsCutOffFromOthers() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.startLinked(folder, 3);
                Connection admin = DriverManager.getConnection(cluster.url("main"));
                Connection session = DriverManager.getConnection(cluster.url(AT_NODE))) {
            execute(admin, "CREATE TABLE t (id INT PRIMARY KEY, n INT) AS VALUES (1, 0)");
            for (int i = 0; i < 20; i++) {
                execute(session, "UPDATE t SET n = n + 1");
            }
            String node =
                    value(admin, "SELECT NODE FROM FLOTILLA_STATUS() WHERE NAME = 'sessions' AND STATUS_VALUE = '1'");
            cluster.cutOff(IntStream.range(0, 3)
                    .filter(i -> cluster.address(i).equals(node))
                    .findAny()
                    .orElseThrow());
            execute(session, "UPDATE t SET n = n + 1");
            assertEquals("21", value(session, "SELECT n FROM t"));
        }
    }
}
