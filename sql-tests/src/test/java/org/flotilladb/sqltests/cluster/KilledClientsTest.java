package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.flotilladb.sqltests.processes.ClientScenario;
import org.flotilladb.sqltests.processes.ClientScenarioProcess;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.flotilladb.sqltests.processes.KillPoint;
import org.flotilladb.sqltests.processes.ScenarioRows;
import org.flotilladb.tools.simulation.check.TransactionRequests;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills client processes at each kind of message that clients send, both before and after a node has received it.
 * Afterwards another client must be able to write the same rows, and must find the transaction of the killed client
 * completely or not at all. The times are only printed. The simulator checks the order of events (DyingClientTest in
 * tools).
 */
@Tag("slow")
class KilledClientsTest {

    /** A client sends these requests when it connects, and possibly never again. */
    private static final Set<String> WHILE_CONNECTING = Set.of("LOCATE", "CLUSTER_INFO");

    /** These JVMs end before optimized compilation would help. */
    private static final List<String> SHORT_LIVED = List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final int AT_ONCE = 4;
    private static final long TIMEOUT_MS = 120_000;
    private static final int KILLED = 128 + 9;

    @TempDir
    private Path folder;

    private ClusterProcesses cluster;

    @Test
    void otherClientContinuesAfterKillAtEachMessage() throws Exception {
        List<Point> points = new ArrayList<>();
        for (String message : TransactionRequests.kinds()) {
            ClientScenario life = ClientScenario.with(message);
            assertNotNull(life, "no client here sends " + message + ": add a scenario that sends it");
            points.add(new Point(message, false, life, points.size()));
            points.add(new Point(message, true, life, points.size()));
        }
        ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE);
        try (ClusterProcesses started = ClusterProcesses.startWatched(folder, 3)) {
            cluster = started;
            try (Connection connection = DriverManager.getConnection(cluster.url("main"))) {
                ScenarioRows.create(connection, points.size());
                List<Future<Outcome>> outcomes = new ArrayList<>();
                points.forEach(point -> outcomes.add(threads.submit(() -> dieAndGoOn(point))));
                List<Outcome> all = new ArrayList<>();
                assertAll(outcomes.stream().map(outcome -> () -> all.add(outcome.get())));
                print(all);
                assertEquals(List.of(), damage(connection));
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private Outcome dieAndGoOn(Point point) throws Exception {
        ScenarioRows rows = new ScenarioRows(point.number());
        if (point.life() == ClientScenario.CLEANS_UP) {
            // Another client was killed here before.
            die(new Point("COMMIT", false, ClientScenario.WRITES, point.number()));
        }
        long diedNs = die(point);
        Set<String> found = goOn(point, rows);
        long goneOnMs = (System.nanoTime() - diedNs) / 1_000_000;
        assertEquals(1, found.size(), "its transaction exists only in part, killed " + point + ": " + found);
        Outcome outcome = new Outcome(point, goneOnMs, found.contains(rows.written()));
        System.out.println(outcome);
        return outcome;
    }

    /** Returns the {@link System#nanoTime} of the kill. */
    private long die(Point point) throws Exception {
        List<String> arguments = List.of(cluster.url("main"), point.life().name(), Integer.toString(point.number()));
        try (JavaProcess client =
                JavaProcess.start(folder, SHORT_LIVED, ClientScenarioProcess.class.getName(), arguments, line -> {})) {
            KillPoint killPoint = cluster.killAt(
                    client,
                    envelope -> TransactionRequests.kindOf(envelope).equals(point.message()),
                    point.afterwards());
            killPoint.lose(envelope ->
                    TransactionRequests.kindOf(envelope).equals(point.life().lost()));
            if (WHILE_CONNECTING.contains(point.message())) {
                killPoint.arm();
                client.send("\n");
            } else {
                client.send("\n");
                client.awaitOutput("ready"::equals, TIMEOUT_MS);
                killPoint.arm();
                client.send("\n");
            }
            assertEquals(KILLED, client.waitFor(TIMEOUT_MS), "it was not killed " + point + client);
            assertTrue(killPoint.diedNs() != 0, "another process has killed it " + client);
            return killPoint.diedNs();
        }
    }

    /** Repeats a transaction of another client on the same rows until it succeeds. */
    private Set<String> goOn(Point point, ScenarioRows rows) throws SQLException {
        long deadlineNs = System.nanoTime() + TIMEOUT_MS * 1_000_000;
        while (true) {
            try (Connection connection = DriverManager.getConnection(cluster.url("main"))) {
                connection.setAutoCommit(false);
                return rows.takeOver(connection);
            } catch (SQLException e) {
                if (System.nanoTime() > deadlineNs) {
                    throw new SQLException(
                            "other clients cannot write its rows, killed" + " " + point + cluster.logs(), e);
                }
            }
        }
    }

    private static List<String> damage(Connection connection) throws SQLException {
        List<String> damage = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows =
                        statement.executeQuery("SELECT TABLE_NAME, MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE")) {
            while (rows.next()) {
                damage.add(rows.getString(1) + ": " + rows.getString(2));
            }
        }
        return damage;
    }

    private static void print(List<Outcome> outcomes) {
        long[] sortedMs =
                outcomes.stream().mapToLong(Outcome::goneOnMs).sorted().toArray();
        System.out.printf(
                "%s: kill -9 of a client at each of %d kinds of messages, before and after: another was through after %d ms"
                        + " (median), at most %d ms; its transaction was there %d times, not there %d times, never by half%n",
                Instant.now(),
                outcomes.size() / 2,
                sortedMs[sortedMs.length / 2],
                sortedMs[sortedMs.length - 1],
                outcomes.stream().filter(Outcome::there).count(),
                outcomes.stream().filter(outcome -> !outcome.there()).count());
    }

    /** The message at which a client is killed, and the rows that it writes. */
    private record Point(String message, boolean afterwards, ClientScenario life, int number) {
        @Override
        public String toString() {
            return (afterwards ? "after " : "before ") + message;
        }
    }

    /**
     * The result of a kill: the case, the time until another client has written the rows, and whether the transaction
     * was committed.
     */
    private record Outcome(Point point, long goneOnMs, boolean there) {
        @Override
        public String toString() {
            return String.format(
                    "killed %-27s another client is through after %5d ms; the transaction is %s",
                    point + ",", goneOnMs, there ? "there" : "not there");
        }
    }
}
