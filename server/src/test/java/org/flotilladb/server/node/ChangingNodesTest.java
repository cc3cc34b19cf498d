package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.driver.jdbc.FlotillaConnection;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.server.node.join.DiscoverySettings;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes in this JVM that find each other, move, end and are replaced. */
@Timeout(300)
class ChangingNodesTest {
    @TempDir
    private Path folder;

    private final List<ServerNode> nodes = new CopyOnWriteArrayList<>();
    private final List<String> failures = new CopyOnWriteArrayList<>();

    @AfterEach
    void stopAll() {
        nodes.forEach(ServerNode::close);
        nodes.clear();
    }

    private NodeOptions discovering(String directory, List<String> names) {
        return NodeOptions.of(folder.resolve(directory), "")
                .withDiscovery(new DiscoverySettings(names, 3, 120_000))
                .withTiming(NodeTiming.FAST);
    }

    private ServerNode start(NodeOptions options) {
        ServerNode node = ServerNode.start(options, failures::add, notice -> {});
        nodes.add(node);
        return node;
    }

    private List<ServerNode> startThree(IntFunction<NodeOptions> options) {
        List<CompletableFuture<ServerNode>> starts = IntStream.range(0, 3)
                .mapToObj(i ->
                        CompletableFuture.supplyAsync(() -> start(options.apply(i)), task -> new Thread(task).start()))
                .toList();
        List<ServerNode> started = starts.stream().map(CompletableFuture::join).toList();
        started.forEach(node -> await(node::isReady));
        return started;
    }

    private static void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertFalse(Thread.currentThread().isInterrupted());
            LockSupport.parkNanos(20_000_000);
        }
    }

    private static String run(ServerNode node, String sql) {
        try (Connection connection = DriverManager.getConnection(
                        "jdbc:flotilla://" + node.options().advertise() + "/main");
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            ResultSet rows = statement.getResultSet();
            return rows.next() ? rows.getString(1) : null;
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static String get(String address, String path) {
        try {
            HttpURLConnection http = (HttpURLConnection)
                    URI.create("http://" + address + path).toURL().openConnection(java.net.Proxy.NO_PROXY);
            try (InputStream body = http.getResponseCode() == 200 ? http.getInputStream() : http.getErrorStream()) {
                return http.getResponseCode() + " " + new String(body.readAllBytes(), StandardCharsets.UTF_8).strip();
            }
        } catch (IOException e) {
            return e.toString();
        }
    }

    @Test
    @Tag("heavy")
    void nodesWithOneListFoundAClusterAndStayTheSameAtNewAddresses() {
        List<String> first = ReservedPorts.addresses(3);
        List<ServerNode> started = startThree(i -> discovering("n" + i, first));
        String ids = "SELECT LISTAGG(STORE_ID) WITHIN GROUP (ORDER BY STORE_ID) FROM FLOTILLA.STORES";
        run(started.get(0), "CREATE TABLE t AS SELECT 42 AS n");
        String before = run(started.get(0), ids);
        stopAll();

        List<String> second = ReservedPorts.addresses(3);
        ServerNode moved = startThree(i -> discovering("n" + i, second)).get(0);

        assertEquals(before, run(moved, ids));
        assertEquals("42", run(moved, "SELECT n FROM t"));
        assertEquals("TRUE", run(moved, "SELECT FLOTILLA_READY()"));

        // A new node gets the address of one that is down, which then returns at another one.
        ServerNode down =
                nodes.stream().filter(node -> node != moved).findFirst().orElseThrow();
        down.close();
        ServerNode fourth = start(discovering("n3", second));
        assertEquals(down.options().advertise(), fourth.options().advertise());
        assertEquals("42", run(fourth, "SELECT n FROM t"));
        String other = ReservedPorts.address();
        ServerNode returned = start(down.options().withListen(other).withAdvertise(other));
        await(returned::isReady);
        assertEquals(down.name(), returned.name());
        assertEquals("4", run(moved, "SELECT COUNT(*) FROM FLOTILLA.STORES WHERE STATE = 'UP'"));
        assertEquals(List.of(), failures);
    }

    @Test
    @Tag("slow")
    void ephemeralNodesLeaveOrAreReplacedAndJoinAgainWithTheirDirectories() {
        List<String> peers = ReservedPorts.addresses(3);
        List<String> all = Stream.concat(peers.stream(), Stream.of(ReservedPorts.address()))
                .toList();
        String http = ReservedPorts.address();
        IntFunction<NodeOptions> options = i -> NodeOptions.of(folder.resolve("n" + i), all.get(i))
                .withPeers(peers)
                .withEphemeral(true)
                .withHttp(i == 2 ? http : "")
                .withTiming(NodeTiming.FAST);
        List<ServerNode> old = startThree(options);
        ServerNode stays = old.get(2);
        run(stays, "CREATE TABLE t AS SELECT 42 AS n");
        run(stays, "CALL FLOTILLA_SET_PLACEMENT('silent_after_ms', '1500')");
        String stores = "SELECT COUNT(*) FROM FLOTILLA.STORES";
        ServerNode fourth = start(options.apply(3));
        await(fourth::isReady);

        old.get(0).leave();
        old.get(0).close();
        assertFalse(Files.exists(folder.resolve("n0/FLOTILLA")));
        await(() -> get(http, "/ready").equals("200 ready"));
        assertEquals("3", run(stays, stores));

        String killed = old.get(1).name();
        old.get(1).close();
        await(() -> get(http, "/ready").startsWith("503 not ready: "));
        await(() -> run(stays, stores).equals("2"));
        ServerNode again = start(options.apply(1));
        await(again::isReady);
        assertNotEquals(killed, again.name());
        assertEquals("42", run(again, "SELECT n FROM t"));
        assertEquals(List.of(), failures);

        // A slow start gets no answer to its question in time, and learns only from a rejection that it was replaced.
        again.close();
        await(() -> run(stays, stores).equals("2"));
        ServerNode rejected = start(options.apply(1).withPeers(List.of()).withJoin(ReservedPorts.addresses(1)));
        await(() -> !failures.isEmpty());
        rejected.close();
        assertFalse(Files.exists(folder.resolve("n1/FLOTILLA")), failures::toString);

        fourth.close();
        await(() -> get(http, "/ready").equals("503 not ready: this node reaches no majority of the nodes"));
        assertEquals("200 live", get(http, "/live"));
        assertEquals("503 not serving: this node reaches no majority of the nodes", get(http, "/serving"));
    }

    @Test
    @Tag("heavy")
    void restartedNodeServesBesideMissingOneButNewNodeWaits() {
        List<String> peers = ReservedPorts.addresses(4);
        List<String> http = ReservedPorts.addresses(4);
        IntFunction<NodeOptions> options = i -> NodeOptions.of(folder.resolve("n" + i), peers.get(i))
                .withPeers(peers.subList(0, 3))
                .withHttp(http.get(i))
                .withTiming(NodeTiming.FAST);
        List<ServerNode> started = startThree(options);
        started.get(2).close();
        started.get(0).close();

        start(options.apply(0));
        await(() -> get(http.get(0), "/serving").equals("200 serving"));
        await(() -> get(http.get(0), "/ready").startsWith("503 not ready: "));
        ServerNode fourth = start(options.apply(3));
        assertTrue(get(http.get(3), "/serving").startsWith("503 not serving: "));

        ServerNode returned = start(options.apply(2));
        // No probe asks the new node while the cluster is complete.
        await(() -> !fourth.probes.isJoining());
        returned.close();
        await(() -> get(http.get(3), "/ready").startsWith("503 not ready: "));
        await(() -> get(http.get(3), "/serving").equals("200 serving"));
        assertEquals(List.of(), failures);
    }

    @Test
    void nodeThatWarmsUpLivesButIsNotReadyByAnyQuestion() throws Exception {
        String http = ReservedPorts.address();
        List<String> listen = ReservedPorts.addresses(1);
        AtomicBoolean warmsUp = new AtomicBoolean(true);
        ServerNode node =
                start(NodeOptions.of(folder, listen.get(0)).withHttp(http).withWarmUp(warmsUp::get));
        await(() -> get(http, "/ready").equals("503 not ready: this node is warming up"));
        assertFalse(node.probes.isJoining());
        assertEquals("503 not serving: this node is warming up", get(http, "/serving"));
        assertEquals("200 live", get(http, "/live"));
        assertFalse(node.isReady());
        try (InProcessClients clients = new InProcessClients(node, node.requests());
                RegionKeySpace keys = (RegionKeySpace) clients.keySpace(clients.connect(listen, 10_000), () -> null);
                SqlDatabase database = SqlDatabases.open(keys, "main", Map.of());
                Connection own = new FlotillaConnection(
                        database.connect("", new char[0], Map.of()), "", null, () -> {}, () -> false, () -> {})) {
            Supplier<String> ofCommand =
                    () -> NodeReports.ask(keys.client().environment().transport(), listen, 60_000)
                            .notServing(listen);
            assertEquals("This instance is warming up.", keys.health().problem());
            assertEquals(listen.get(0) + " is warming up", ofCommand.get());
            assertFalse(isReadyInSql(own));

            warmsUp.set(false);
            await(() ->
                    get(http, "/serving").equals("200 serving") && keys.health().serves());
            await(node::isReady);
            assertNull(ofCommand.get());
            assertTrue(isReadyInSql(own));
        }
    }

    private static boolean isReadyInSql(Connection connection) throws SQLException {
        try (ResultSet row = connection.createStatement().executeQuery("SELECT FLOTILLA_READY()")) {
            return row.next() && row.getBoolean(1);
        }
    }

    @Test
    void dataSourceStartsItsNodeWithoutConnectionAndCloseEndsIt() {
        String http = ReservedPorts.address();
        String url = "jdbc:flotilla:node:" + folder + ";HTTP=" + http + ";LISTEN=" + ReservedPorts.address();
        try (FlotillaDataSource source = new FlotillaDataSource(url, "", "")) {
            source.start();
            await(() -> get(http, "/serving").equals("200 serving"));
        }
        assertTrue(get(http, "/live").contains("ConnectException"));
        try (FlotillaDataSource source = new FlotillaDataSource(url, "", "")) {
            await(source::isReady);
        }
    }

    @Test
    void closeEndsStartThatWaitsForOthers() {
        String http = ReservedPorts.address();
        String url = "jdbc:flotilla:node:" + folder + ";HTTP=" + http + ";DISCOVER=" + ReservedPorts.address();
        try (FlotillaDataSource source = new FlotillaDataSource(url, "", "")) {
            source.start();
            await(() -> get(http, "/serving").contains("not serving: this node waits for 3 nodes"));
        }
        assertTrue(get(http, "/live").contains("ConnectException"));
    }

    @Test
    void instanceThatWaitsForOthersLivesAndIsNotReady() throws Exception {
        String http = ReservedPorts.address();
        List<String> names = ReservedPorts.addresses(2);
        try (FlotillaDataSource source = new FlotillaDataSource(
                "jdbc:flotilla:node:" + folder + ";DISCOVER=" + String.join(",", names), "", "")) {
            source.setHttp(http);
            FutureTask<Connection> first = new FutureTask<>(source::getConnection);
            Thread starter = new Thread(first);
            starter.start();
            await(() -> get(http, "/ready").contains("waits for 3 nodes, of which it has found 1"));
            assertEquals("200 live", get(http, "/live"));
            assertFalse(source.isReady());
            starter.interrupt();
            assertThrows(ExecutionException.class, first::get);

            source.setStartTimeoutMs(1);
            String message =
                    assertThrows(SQLException.class, source::getConnection).getMessage();
            assertTrue(message.endsWith("start the other nodes, or correct DISCOVER and EXPECT."), message);
        }
    }

    @Test
    void contradictorySettingsAreRejected() {
        Map.of(
                        "EXPECT=3", "EXPECT needs DISCOVER",
                        "DISCOVER=127.0.0.1:1;JOIN=127.0.0.1:2", "DISCOVER replaces PEERS and JOIN",
                        "DISCOVER=127.0.0.1:1;EXPECT=0", "EXPECT must be 1 to 100",
                        "HTTP=8080", "HTTP needs a host and a port")
                .forEach((settings, expected) -> {
                    String message = assertThrows(
                                    SQLException.class,
                                    () -> DriverManager.getConnection("jdbc:flotilla:node:" + folder + ";" + settings))
                            .getMessage();
                    assertTrue(message.contains(expected), message);
                });
    }
}
