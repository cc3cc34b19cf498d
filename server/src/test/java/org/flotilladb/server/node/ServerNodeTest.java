package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.ResponseHandler;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.NodeStartException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes in this process: their start, the handshakes that they reject, and the identity of their directories. */
@Timeout(300)
class ServerNodeTest {
    @TempDir
    private Path folder;

    private final List<ServerNode> nodes = new ArrayList<>();
    private final CompletableFuture<String> fatal = new CompletableFuture<>();
    private final BlockingQueue<String> notices = new LinkedBlockingQueue<>();

    @AfterEach
    void close() {
        nodes.forEach(ServerNode::close);
    }

    @Test
    void nodeRestarts() throws Exception {
        List<String> address = ReservedPorts.addresses(1);
        for (int round = 1; round <= 3; round++) {
            ServerNode node = start("n1", address.get(0), address);
            assertEquals(1, node.nodeId());
            value(address, "d", "CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY)");
            value(address, "d", "INSERT INTO t VALUES (" + round + ")");
            assertEquals("" + round, value(address, "d", "SELECT COUNT(*) FROM t"));
            stop(node);
        }
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve("n1"))));
    }

    @Test
    void newClusterStartsWhenAllNodesHaveResponded() throws Exception {
        List<String> three = ReservedPorts.addresses(3);
        start("n0", three.get(0), three);
        assertEquals(
                null,
                responseTo(
                        three.get(0), as(0, three).setClusterId(9).setStoreId(7).build()),
                "a node without a cluster accepts one that knows of it");
        ServerNode second = start("n1", three.get(1), three);
        // The first node may have reported the second one, too.
        awaitNotice("waits for " + three.get(2) + " (connection refused)");
        assertFalse(second.hasCluster());
        ServerNode third = start("n2", three.get(2), three);
        value(three, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        stop(third);
        stop(second);
        start("n1", three.get(1), three);
        assertEquals("1", value(three, "d", "INSERT INTO t VALUES (1)"), "later a majority is enough");
    }

    @Test
    void joinedNodeAcceptsInitialMembers() throws Exception {
        List<String> three = ReservedPorts.addresses(3);
        for (int i = 0; i < 3; i++) {
            start("n" + i, three.get(i), three);
        }
        value(three, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        String joined = ReservedPorts.address();
        nodes.add(ServerNode.start(
                NodeOptions.of(folder.resolve("n3"), joined)
                        .withTiming(NodeTiming.FAST)
                        .withJoin(List.of(three.get(0))),
                fatal::complete,
                notice -> {}));
        assertEquals(null, responseTo(joined, as(3, three).build()));
        assertRejected(responseTo(joined, as(3, List.of(joined)).build()), "another --peers list");
    }

    @Test
    void storeMayChangeItsAddress() throws Exception {
        List<String> before = ReservedPorts.addresses(1);
        ServerNode node = start("n1", before.get(0), before);
        value(before, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        stop(node);
        List<String> after = ReservedPorts.addresses(1);
        start("n1", after.get(0), after);
        assertEquals("0", value(after, "d", "SELECT COUNT(*) FROM t"));
    }

    @Test
    void directoryWorksWithFileUrlAndServer() throws Exception {
        String url = "jdbc:flotilla:file:" + folder.resolve("shop");
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id INT PRIMARY KEY)");
            statement.execute("INSERT INTO t VALUES (1)");
        }
        List<String> address = ReservedPorts.addresses(1);
        ServerNode node = start("shop", address.get(0), address);
        assertEquals("1", value(address, "shop", "SELECT COUNT(*) FROM t"));
        value(address, "shop", "INSERT INTO t VALUES (2)");
        value(address, "main", "SELECT 1"); // A URL without a name opens this database and creates it.
        stop(node);
        Files.move(folder.resolve("shop"), folder.resolve("moved"));
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("moved"));
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM t")) {
            rows.next();
            assertEquals(2, rows.getInt(1), "the database keeps its name when its directory is moved");
        }
    }

    @Test
    void peersListMustMatchSizeOfCluster() throws Exception {
        List<String> one = ReservedPorts.addresses(1);
        ServerNode node = start("n1", one.get(0), one);
        value(one, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        stop(node);
        List<String> three = ReservedPorts.addresses(3);
        start("n1", three.get(0), three);
        String errorMessage = fatal.get(60, TimeUnit.SECONDS);
        assertTrue(
                errorMessage.contains("belongs to a cluster of 1 node and cannot be opened as one of 3 nodes"),
                errorMessage);
    }

    @Test
    void fileUrlRejectsDirectoryOfCluster() throws Exception {
        List<String> three = ReservedPorts.addresses(3);
        for (int i = 0; i < 3; i++) {
            start("n" + i, three.get(i), three);
        }
        value(three, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        awaitRegistered(three.get(0), 1, three);
        stop(nodes.get(0));
        SQLException e = assertThrows(
                SQLException.class,
                () -> DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("n0"))
                        .close());
        assertTrue(e.getMessage().contains("belongs to a cluster of 3 nodes"), e.getMessage());
        assertTrue(e.getMessage().contains("node: URL"), e.getMessage());
        // The rejected start has not changed the directory.
        start("n0", three.get(0), three);
        assertEquals("0", value(List.of(three.get(0)), "d", "SELECT COUNT(*) FROM t"));
    }

    @Test
    void invalidOptionsAreReportedImmediately() throws Exception {
        List<String> three = ReservedPorts.addresses(3);
        assertTrue(rejection("n", three.get(0), List.of(three.get(0), three.get(0)))
                .contains("names a node twice"));
        assertTrue(rejection("n", three.get(0), three.subList(0, 2)).contains("name 1, 3 or 5"));
        assertTrue(rejection("n", "192.0.2.1:7411", List.of("192.0.2.1:7411")).contains("needs certificates"));
        assertTrue(rejection("n", "0.0.0.0:7411", List.of("0.0.0.0:7411")).contains("add --advertise"));
        assertTrue(rejection("n", "no.such.host.invalid:1", List.of("no.such.host.invalid:1"))
                .contains("is unknown"));
        assertTrue(rejection("n", three.get(0), List.of(three.get(0), "b:1", "c:1", "d:1", "e:1", "f:1"))
                .contains("at most 5 nodes"));
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String address = "127.0.0.1:" + taken.getLocalPort();
            assertTrue(rejection("n", address, List.of(address)).contains("in use"));
        }
        Files.writeString(folder.resolve("file"), "");
        assertTrue(rejection("file", three.get(0), three).contains("is a file, not a directory"));
        // The failed start has closed the directory, so it can be opened.
        start("n", three.get(0), three);
        assertTrue(rejection("n", three.get(0), three).contains("in use in this process"));
    }

    @Test
    void emptyDirectoryOfRegisteredNodeIsRejected() throws Exception {
        List<String> three = ReservedPorts.addresses(3);
        for (int i = 0; i < 3; i++) {
            start("n" + i, three.get(i), three);
        }
        value(three, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        awaitRegistered(three.get(0), 3, three);
        stop(nodes.get(2));
        start("empty", three.get(2), three);
        String errorMessage = fatal.get(60, TimeUnit.SECONDS);
        assertTrue(errorMessage.contains("the data directory of node 3 is empty"), errorMessage);
        assertTrue(errorMessage.contains("give it its old directory back"), errorMessage);
    }

    @Test
    void wrongPeersListStopsNoNodeBeforeClusterStarts() throws Exception {
        List<String> three = ReservedPorts.addresses(3);
        List<String> others = ReservedPorts.addresses(1);
        start("n0", three.get(0), three);
        ServerNode mistyped = start("n1", three.get(1), List.of(three.get(0), three.get(1), others.get(0)));
        String waits = awaitNotice("another --peers list");
        assertTrue(waits.contains("127.0.0.1:"), waits);
        stop(mistyped);
        start("n1", three.get(1), three);
        start("n2", three.get(2), three);
        value(three, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        assertFalse(fatal.isDone(), fatal::toString);
        stop(nodes.get(2));
        start("empty", three.get(2), List.of(three.get(0), three.get(2), others.get(0)));
        String errorMessage = fatal.get(60, TimeUnit.SECONDS);
        assertTrue(
                errorMessage.contains("another --peers list"), "a started cluster has the right list: " + errorMessage);
    }

    private String awaitNotice(String part) throws InterruptedException {
        String notice = notices.take();
        while (!notice.contains(part)) {
            notice = notices.take();
        }
        return notice;
    }

    /** A handshake policy that accepts every node and records its handshake. */
    private static final class Stranger implements HandshakePolicy {
        private final Handshake own;
        private final CompletableFuture<Handshake> met = new CompletableFuture<>();

        Stranger(Handshake own) {
            this.own = own;
        }

        @Override
        public Handshake own() {
            return own;
        }

        @Override
        public String rejectionReason(Handshake remote) {
            met.complete(remote);
            return null;
        }
    }

    private static Envelope heartbeat(long fromStore) {
        return Envelope.newBuilder()
                .setRaft(RaftBatch.newBuilder().setFromStore(fromStore).setLife(1))
                .build();
    }

    @Test
    void nodeDropsMessagesWithForeignStoreId() throws Exception {
        List<String> address = ReservedPorts.addresses(1);
        ServerNode node = start("n1", address.get(0), address);
        String at = address.get(0);
        awaitRegistered(at, 1, address);
        try (NettyThreads threads = new NettyThreads("stranger", 1)) {
            Stranger client = new Stranger(HandshakePolicy.CLIENT.own());
            try (NettyTransport transport = new NettyTransport(
                    threads, client, NodeSecurity.of(null, false, null).client(), () -> {})) {
                transport.send(at, heartbeat(8));
                client.met.get(60, TimeUnit.SECONDS);
            }
            Stranger seven = new Stranger(as(0, List.of())
                    .setStoreId(7)
                    .setClusterId(client.met.join().getClusterId())
                    .build());
            try (NettyTransport transport = new NettyTransport(
                    threads, seven, NodeSecurity.of(null, false, null).client(), () -> {})) {
                long sent = 0;
                // Messages have no response, and messages before the connection exists may be lost.
                while (node.store.counters().get(StoreCounter.MESSAGES_IN_ANOTHER_NAME) == 0) {
                    transport.send(at, heartbeat(7));
                    transport.send(at, heartbeat(8));
                    sent++;
                    LockSupport.parkNanos(20_000_000);
                }
                assertTrue(
                        node.store.counters().get(StoreCounter.MESSAGES_IN_ANOTHER_NAME) <= sent,
                        "its own name is its own");
            }
        }
    }

    /** Sends a handshake to the node and returns the reason for its rejection; null if the node accepts it. */
    private static String responseTo(String address, Handshake own) throws Exception {
        CompletableFuture<String> answer = new CompletableFuture<>();
        try (NettyThreads threads = new NettyThreads("stranger", 1);
                NettyTransport transport = new NettyTransport(
                        threads,
                        new Stranger(own),
                        NodeSecurity.of(null, false, null).client(),
                        () -> {})) {
            transport.request(
                    address,
                    Envelope.newBuilder()
                            .setStatusRequest(NodeStatusRequest.getDefaultInstance())
                            .build(),
                    30_000,
                    new ResponseHandler() {
                        @Override
                        public void onResponse(Envelope response) {
                            answer.complete(null);
                        }

                        @Override
                        public void onFailure(Failure failure) {
                            answer.complete(failure.kind() + " " + failure.message());
                        }
                    });
            return answer.get(60, TimeUnit.SECONDS);
        }
    }

    private static Handshake.Builder as(int nodeId, List<String> peers) {
        return HandshakePolicy.ofThisRelease().setNodeId(nodeId).setPeersHash(NodeMembership.hash(peers));
    }

    /** The Store registers some time after the start. Until then the node accepts an empty directory. */
    private static void awaitRegistered(String address, int nodeId, List<String> peers) throws Exception {
        while (responseTo(address, as(nodeId, peers).build()) == null) {
            LockSupport.parkNanos(20_000_000);
        }
    }

    @Test
    void handshakeRejectsOtherClusterStoreOrVersion() throws Exception {
        List<String> address = ReservedPorts.addresses(1);
        start("n1", address.get(0), address);
        value(address, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        String at = address.get(0);
        awaitRegistered(at, 1, address);
        assertRejected(responseTo(at, as(1, address).build()), "is empty", "give it its old directory back");
        assertRejected(responseTo(at, as(1, address).setStoreId(7).build()), "the directory of Store 7");
        assertRejected(responseTo(at, as(1, address).setClusterId(9).build()), "belongs to cluster 9");
        assertRejected(responseTo(at, as(1, List.of("127.0.0.1:1")).build()), "another --peers list");
        Handshake.Builder old = as(0, address).setStoreId(7).setAddress("old:1");
        assertRejected(
                responseTo(at, old.setHighestVersion(9).build()),
                "node at old:1",
                "cluster version 9",
                "upgrade them together");
        assertRejected(
                responseTo(at, old.clearHighestVersion().clearPacesFrames().build()), "cluster version 0");
        Handshake.Builder unnamed = HandshakePolicy.ofThisRelease().clearHighestVersion();
        assertEquals(null, responseTo(at, unnamed.build()), "a client of version 10 names no version");
        assertRejected(responseTo(at, unnamed.clearPacesFrames().build()), "client's release of Flotilla is too old");
        assertRejected(
                responseTo(at, as(0, address).setProtocolVersion(9).build()), "protocol version 9", "the same version");
        assertEquals(null, responseTo(at, HandshakePolicy.CLIENT.own()), "a client is welcome");
        Handshake ofAnother =
                HandshakePolicy.CLIENT.own().toBuilder().setClusterId(9).build();
        assertRejected(responseTo(at, ofAnother), "this client belongs to cluster 9", at);
    }

    private static void assertRejected(String answer, String... words) {
        for (String word : words) {
            assertTrue(answer != null && answer.startsWith("REFUSED") && answer.contains(word), answer);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"format=99\n", "format=1\ncluster=zzz\n", "", "no properties at all \u0000"})
    void unreadableDirectoryIsRejectedUnchanged(String identity) throws Exception {
        Path data = Files.createDirectory(folder.resolve("n"));
        Files.writeString(data.resolve("FLOTILLA"), identity);
        List<String> address = ReservedPorts.addresses(1);
        String errorMessage = rejection("n", address.get(0), address);
        assertTrue(errorMessage.contains(identity.contains("99") ? "newer version" : "is damaged"), errorMessage);
        assertEquals(identity, Files.readString(data.resolve("FLOTILLA")));
    }

    @Test
    void nodeServesClientsDespiteInvalidMessages() throws Exception {
        long seed = Long.getLong("flotilla.seed", 20261129L);
        SplittableRandom random = new SplittableRandom(seed);
        List<String> address = ReservedPorts.addresses(1);
        start("n1", address.get(0), address);
        value(address, "d", "CREATE TABLE t (id INT PRIMARY KEY)");
        int port = Integer.parseInt(address.get(0).substring(address.get(0).lastIndexOf(':') + 1));
        byte[] hello = frame(
                0,
                Envelope.newBuilder()
                        .setHandshake(HandshakePolicy.CLIENT.own())
                        .build()
                        .toByteArray());
        for (int i = 1; i <= 200; i++) {
            byte[] noise = new byte[random.nextInt(1, 200)];
            random.nextBytes(noise);
            try (Socket socket = new Socket(InetAddress.getByName("127.0.0.1"), port)) {
                if (random.nextBoolean()) {
                    socket.getOutputStream().write(hello);
                }
                socket.getOutputStream().write(random.nextBoolean() ? noise : frame(random.nextInt(3), noise));
            } catch (IOException e) {
                // The node has closed the connection before the client had sent everything.
            }
            if (i % 50 == 0) {
                assertEquals("1", value(address, "d", "INSERT INTO t VALUES (" + i + ")"), "seed " + seed);
            }
        }
        assertEquals("4", value(address, "d", "SELECT COUNT(*) FROM t"));
    }

    private static byte[] frame(long id, byte[] body) {
        return ByteBuffer.allocate(12 + body.length)
                .putInt(8 + body.length)
                .putLong(id)
                .put(body)
                .array();
    }

    private ServerNode start(String directory, String listen, List<String> peers) {
        ServerNode node = ServerNode.start(
                NodeOptions.of(folder.resolve(directory), listen)
                        .withTiming(NodeTiming.FAST)
                        .withPeers(peers),
                fatal::complete,
                notices::add);
        nodes.add(node);
        return node;
    }

    private void stop(ServerNode node) {
        nodes.remove(node);
        node.close();
    }

    /** Repeats a statement while the cluster starts. */
    private static String value(List<String> addresses, String database, String sql) throws SQLException {
        String url = "jdbc:flotilla://" + String.join(",", addresses) + "/" + database;
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return Integer.toString(statement.getUpdateCount());
            }
            try (ResultSet rows = statement.getResultSet()) {
                rows.next();
                return rows.getString(1);
            }
        }
    }

    private String rejection(String directory, String listen, List<String> peers) {
        RuntimeException e = assertThrows(RuntimeException.class, () -> start(directory, listen, peers));
        assertTrue(e instanceof NodeStartException || e instanceof StorageException, e.toString());
        assertTrue(e.getMessage().endsWith("."), e.getMessage());
        return e.getMessage();
    }
}
