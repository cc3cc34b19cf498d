package org.flotilladb.server.node;

import static org.flotilladb.server.node.JoiningNodesTest.value;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Forward;
import org.flotilladb.proto.PlacementRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three nodes behind links that are slow, or that some processes cannot use. The nodes of other tests could stall them until they elect a
 * new leader, and send the bytes again.
 */
@Isolated
@Timeout(300)
class SlowNetworkTest {
    /** Takes longer than a request may, and than a connection may be silent. */
    private static final int ROW_BYTES = 5_000_000;

    @TempDir
    private Path folder;

    private final List<ThrottledLink> links = new ArrayList<>();
    private final List<Integer> ports = ReservedPorts.ports(4);
    private final List<ServerNode> nodes = new ArrayList<>();
    private final Queue<String> fatal = new ConcurrentLinkedQueue<>();
    private List<String> three;
    private Connection connection;

    @BeforeEach
    void startCluster() throws Exception {
        for (int port : ports) {
            links.add(new ThrottledLink(port));
        }
        three = links.stream().limit(3).map(ThrottledLink::address).toList();
        for (int i = 0; i < 3; i++) {
            nodes.add(ServerNode.start(options(i).withPeers(three), fatal::add, notice -> {}));
        }
        connection = connect();
        value(connection, "CREATE TABLE files (id INT PRIMARY KEY, name INT, content VARBINARY)");
    }

    /** With the usual timers: under the fast ones a busy machine elects a new leader, which sends the entries again. */
    private NodeOptions options(int node) {
        return NodeOptions.of(folder.resolve("n" + node), "127.0.0.1:" + ports.get(node))
                .withAdvertise(links.get(node).address());
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection("jdbc:flotilla://" + String.join(",", three) + "/main");
    }

    @AfterEach
    void close() throws Exception {
        connection.close();
        nodes.forEach(ServerNode::close);
        for (ThrottledLink link : links) {
            link.close();
        }
        assertEquals(List.of(), List.copyOf(fatal));
    }

    private byte[] insert(int id, int sizeBytes) throws SQLException {
        byte[] content = new byte[sizeBytes];
        new Random(id).nextBytes(content);
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO files VALUES (?, 1, ?)")) {
            insert.setInt(1, id);
            insert.setBytes(2, content);
            insert.executeUpdate();
        }
        return content;
    }

    private void assertCarried(int copies, long sizeBytes) {
        long carried =
                links.stream().mapToLong(link -> link.slowBytes.getAndSet(0)).sum();
        assertTrue(carried > sizeBytes && carried < (copies + 0.5) * sizeBytes, carried + " bytes");
    }

    @Test
    @Tag("heavy")
    void rowCrossesSlowLinkOfClientOnceInEachDirection() throws Exception {
        links.forEach(link -> link.slow = ThrottledLink.CLIENTS);
        byte[] content = insert(1, ROW_BYTES);
        assertCarried(1, ROW_BYTES);
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT content FROM files WHERE id = 1")) {
            assertTrue(rows.next());
            assertArrayEquals(content, rows.getBytes(1));
        }
        assertCarried(1, ROW_BYTES);
    }

    @Test
    @Tag("slow")
    void entryCrossesSlowLinksBetweenNodesOnce() throws Exception {
        links.forEach(link -> link.slow = sender -> !ThrottledLink.CLIENTS.test(sender));
        insert(1, ROW_BYTES);
        assertCarried(2, ROW_BYTES);
    }

    @Test
    @Tag("heavy")
    void clientThatReachesOnlyOneNodeCommitsThroughIt() throws Exception {
        String leader = value(connection, "SELECT s.ADDRESS FROM FLOTILLA.STORES s ORDER BY LEADERS DESC LIMIT 1");
        ThrottledLink reached = links.get((three.indexOf(leader) + 1) % 3);
        links.forEach(link -> link.cut = sender -> link != reached && ThrottledLink.CLIENTS.test(sender));
        insert(1, 10);
        assertEquals("1", value(connection, "SELECT COUNT(*) FROM files"));
    }

    @Test
    @Tag("slow")
    void readersDoNotRollBackCommitOnSlowLinks() throws Exception {
        value(connection, "CREATE INDEX ON files (name)");
        links.forEach(link -> link.slow = sender -> true);
        CompletableFuture<Void> inserted = new CompletableFuture<>();
        CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> {
            try (Connection other = connect()) {
                while (!inserted.isDone()) {
                    value(other, "SELECT COUNT(*) FROM files WHERE name = 1");
                    LockSupport.parkNanos(50_000_000);
                }
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        });
        try {
            insert(1, 12_000_000);
        } finally {
            inserted.complete(null);
        }
        reader.get();
        assertCarried(3, 12_000_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CALL FLOTILLA_MOVE_PEER(1, '%s', '%s')", "CALL FLOTILLA_DRAIN('%s')"})
    @Tag("slow")
    void snapshotCrossesSlowLinkOnce(String move) throws Exception {
        // One chunk takes longer than the sender keeps a snapshot without requests.
        insert(1, 8_000_000);
        value(connection, "CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
        String added = links.get(3).address();
        links.forEach(link -> link.slow = sender -> sender.getAddress().equals(added));
        nodes.add(ServerNode.start(options(3).withJoin(three), fatal::add, notice -> {}));
        String leader = value(connection, "SELECT s.ADDRESS FROM FLOTILLA.STORES s ORDER BY LEADERS DESC LIMIT 1");
        String source = three.get((three.indexOf(leader) + 1) % 3);
        await("SELECT COUNT(*) = 4 FROM FLOTILLA.STORES WHERE ALIVE");
        value(connection, move.formatted(source, added));
        await("SELECT REGIONS = 0 FROM FLOTILLA.STORES WHERE ADDRESS = '" + source + "'");
        assertCarried(1, 8_000_000);
    }

    @Test
    @Tag("slow")
    void applicationAndNewClientCommitWithoutLinkToLeader() throws Exception {
        value(connection, "CALL FLOTILLA_SET_PLACEMENT('balance', 'false')");
        String url = "jdbc:flotilla:node:" + folder.resolve("app") + ";LISTEN=127.0.0.1:" + ports.get(3)
                + ";DATABASE=main;JOIN=" + three.get(0);
        try (FlotillaDataSource source = new FlotillaDataSource(url, "", "");
                Connection application = source.getConnection()) {
            String leader = value(connection, "SELECT s.ADDRESS FROM FLOTILLA.STORES s ORDER BY LEADERS DESC LIMIT 1");
            links.get(three.indexOf(leader)).cut = sender -> !three.contains(sender.getAddress());
            assertEquals("1", value(application, "INSERT INTO files VALUES (1, 1, X'00')"));
            String other = three.get((three.indexOf(leader) + 1) % 3);
            try (Connection client = DriverManager.getConnection("jdbc:flotilla://" + other + "/main")) {
                assertEquals("1", value(client, "INSERT INTO files VALUES (2, 1, X'00')"));
            }
            assertEquals("2", value(application, "SELECT COUNT(*) FROM files"));
            links.forEach(link -> link.cut = sender -> false);
        }
    }

    @Test
    @Tag("slow")
    void nodeForwardsOnlyToNodesOfItsCluster() throws Exception {
        // This link belongs to the test, and leads to no node.
        Forward.Builder forward = Forward.newBuilder().setAddress(links.get(3).address());
        CompletableFuture<Envelope> response = new CompletableFuture<>();
        nodes.get(0)
                .requests()
                .onRequest(
                        Envelope.newBuilder()
                                .setPlacementRequest(PlacementRequest.getDefaultInstance())
                                .setForward(forward)
                                .build(),
                        response::complete);
        String why = response.get().getForwardFailure().getMessage();
        assertTrue(why.endsWith("is no other node of this cluster"), why);
    }

    private void await(String condition) throws SQLException {
        while (!value(connection, condition).equalsIgnoreCase("TRUE")) {
            LockSupport.parkNanos(100_000_000);
            assertFalse(Thread.interrupted(), condition);
        }
    }
}
