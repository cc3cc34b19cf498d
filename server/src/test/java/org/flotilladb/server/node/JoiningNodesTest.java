package org.flotilladb.server.node;

import static org.flotilladb.base.ReservedPorts.address;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.ClusterInfoResponse;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.ListRegionsRequest;
import org.flotilladb.proto.ListStoresRequest;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.ResponseHandler;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.SetSettingsRequest;
import org.flotilladb.proto.SetStoreStateRequest;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.StoreStatus;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.NodeStartException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes in this process that join a running cluster, leave it, or are rejected. */
@Timeout(300)
@Tag("heavy")
class JoiningNodesTest {
    private static final long JOIN_TIMEOUT_MS = 20_000;

    @TempDir
    private Path folder;

    private final TreeMap<String, ServerNode> nodes = new TreeMap<>();
    private final Queue<String> notices = new ConcurrentLinkedQueue<>();
    private final Queue<String> fatal = new ConcurrentLinkedQueue<>();

    @AfterEach
    void close() {
        nodes.values().forEach(ServerNode::close);
    }

    @Test
    @Tag("slow")
    void joinedNodesReplaceFirstNode() throws Exception {
        String file = "jdbc:flotilla:file:" + folder.resolve("shop");
        try (Connection connection = DriverManager.getConnection(file)) {
            value(connection, "CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR)");
            value(connection, "INSERT INTO t SELECT x, 'name ' || x FROM SYSTEM_RANGE(1, 500)");
        }
        String one = address();
        start("shop", one);
        assertEquals("500", value(url("shop"), "SELECT COUNT(*) FROM t"));
        try (Connection old = DriverManager.getConnection("jdbc:flotilla://" + one + "/shop")) {
            String two = address();
            start("n2", two, one);
            String three = address();
            start("n3", three, two);
            awaitReplicas(3);
            assertEquals("500", value(old, "SELECT COUNT(*) FROM t"));
            String four = address();
            start("n4", four, three, one);
            drain(one);
            await(
                    "the node says that it is drained",
                    () -> notices,
                    all -> all.stream()
                            .anyMatch(
                                    notice -> notice.startsWith(one) && notice.contains("may be stopped permanently")));
            long left = at(one).getStore().getId();
            value(old, "INSERT INTO t VALUES (501, 'while it is empty')");
            stop(one);
            await(
                    "its Store has left the cluster",
                    this::stores,
                    all -> all.stream()
                            .map(StoreStatus::getStore)
                            .anyMatch(store -> store.getId() == left && store.getState() == StoreState.STORE_REMOVED));
            SQLException refused = assertThrows(
                    SQLException.class, () -> value(old, "CALL FLOTILLA_UNDRAIN('" + Long.toHexString(left) + "')"));
            assertTrue(
                    refused.getMessage()
                            .startsWith("Store " + Long.toHexString(left) + " was removed from the cluster"),
                    refused.getMessage());
            // None of the nodes in the URL still exists. The connection finds the other nodes.
            assertEquals("501", value(old, "SELECT COUNT(*) FROM t"));
            value(old, "INSERT INTO t VALUES (502, 'afterwards')");
            awaitReplicas(3);
            assertEquals("502", value(url("shop"), "SELECT COUNT(*) FROM t"));
            assertEquals(
                    "252004",
                    Integer.toString(2 * Integer.parseInt(value(url("shop"), "SELECT SUM(id) FROM t")) - 502));
            // The removed node receives the reason for its rejection.
            start("shop", one, two);
            await(
                    "the removed node reports it",
                    () -> fatal,
                    all -> all.stream().anyMatch(errorMessage -> errorMessage.contains("has left")));
        }
    }

    @Test
    void joinedNodeRestartsWithChangedOptions() throws Exception {
        String one = address();
        start("n1", one);
        value(url("d"), "CREATE TABLE t (id INT PRIMARY KEY)");
        String two = address();
        start("n2", two, one);
        int stores = stores().size();
        assertEquals(2, stores);
        stop(two);
        // The same command, then another address in --join, then no --join, and then another listen address.
        start("n2", two, one);
        stop(two);
        start("n2", two, address(), one);
        stop(two);
        start("n2", two);
        stop(two);
        String elsewhere = address();
        start("n2", elsewhere, one);
        await("its new address is known", () -> stores().toString(), text -> text.contains(elsewhere));
        assertEquals(stores, stores().size());
        stop(one);
        stop(elsewhere);
        // The directories of both nodes contain the cluster.
        start("n1", one);
        start("n2", elsewhere);
        assertEquals("0", value(url("d"), "SELECT COUNT(*) FROM t"));
        assertTrue(fatal.isEmpty(), fatal::toString);
    }

    @Test
    void grownClusterRestartsAtOtherAddresses() throws Exception {
        List<String> here = ReservedPorts.addresses(3);
        startGrown(here);
        value(url("d"), "CREATE TABLE t (id INT PRIMARY KEY)");
        awaitReplicas(3);
        stopAll();
        for (int i = 0; i < 3; i++) {
            startListed("n" + i, here.get(i), here);
        }
        assertEquals("1", value(url("d"), "INSERT INTO t VALUES (1)"));
        stopAll();
        startGrown(ReservedPorts.addresses(3));
        assertEquals("1", value(url("d"), "SELECT COUNT(*) FROM t"));
        assertTrue(fatal.isEmpty(), fatal::toString);
    }

    @Test
    void replacementNodeRestartsWithNewPeersList() throws Exception {
        List<String> four = ReservedPorts.addresses(4);
        List<String> first = four.subList(0, 3);
        for (int i = 0; i < 3; i++) {
            startListed("n" + i, four.get(i), first);
        }
        value(url("d"), "CREATE TABLE t (id INT PRIMARY KEY)");
        start("n3", four.get(3), four.get(0));
        place(PlacementRequest.newBuilder()
                .setSetSettings(SetSettingsRequest.newBuilder()
                        .setSettings(PlacementSettings.newBuilder().setSilentAfterMs(3000))));
        drain(four.get(2));
        await("it is drained", () -> notices, all -> all.stream().anyMatch(notice -> notice.startsWith(four.get(2))));
        stop(four.get(2));
        await("it has left", this::info, info -> info.getStoresCount() == 3);
        stopAll();
        List<String> today = List.of(four.get(0), four.get(1), four.get(3));
        startListed("n0", four.get(0), today);
        startListed("n3", four.get(3), today);
        assertEquals("1", value(url("d"), "INSERT INTO t VALUES (1)"));
        startListed("n1", four.get(1), today);
        awaitReplicas(3);
        assertTrue(fatal.isEmpty(), fatal::toString);
    }

    @Test
    void copiedDirectoryIsRejectedWhileStoreRuns() throws Exception {
        String one = address();
        start("n1", one);
        value(url("d"), "CREATE TABLE t (id INT PRIMARY KEY)");
        String two = address();
        start("n2", two, one);
        stop(two);
        copy("n2", "copy");
        start("n2", two, one);
        String why = rejection("copy", address(), JOIN_TIMEOUT_MS, one);
        assertTrue(why.contains("is a copy") && why.contains("runs at " + two), why);
        assertTrue(
                rejection("copy", address(), JOIN_TIMEOUT_MS).contains("is a copy"), "by what the directory records");
        stop(two);
        String moved = address();
        start("n2", moved, one);
        await("its new address is known", () -> stores().toString(), text -> text.contains(moved));
        why = rejection("copy", address(), JOIN_TIMEOUT_MS, one);
        assertTrue(why.contains("runs at " + moved), why);
        assertTrue(fatal.isEmpty(), fatal::toString);
    }

    @Test
    void directoryIsRejectedWhileItsStoreMayRunInStoppedProcess() throws Exception {
        String one = address();
        start("n1", one);
        String two = address();
        start("n2", two, one);
        stop(two);
        copy("n2", "copy");
        String copy = address();
        // The kernel accepts connections for a process that is stopped, but no response arrives.
        try (ServerSocket stopped = new ServerSocket()) {
            int colon = two.lastIndexOf(':');
            stopped.bind(new InetSocketAddress(
                    InetAddress.getLoopbackAddress(), Integer.parseInt(two.substring(colon + 1))));
            String why = rejection("copy", copy, 1000, one);
            assertTrue(why.contains("may be a copy") && why.contains(two), why);
        }
        start("copy", copy, one);
        await("its new address is known", () -> stores().toString(), text -> text.contains(copy));
        assertTrue(fatal.isEmpty(), fatal::toString);
    }

    private void copy(String from, String to) throws IOException {
        Path original = folder.resolve(from);
        try (Stream<Path> files = Files.walk(original)) {
            for (Path file : files.toList()) {
                Files.copy(file, folder.resolve(to).resolve(original.relativize(file)));
            }
        }
    }

    private void startListed(String directory, String listen, List<String> peers) {
        nodes.put(
                listen,
                ServerNode.start(
                        NodeOptions.of(folder.resolve(directory), listen)
                                .withTiming(NodeTiming.FAST)
                                .withPeers(peers),
                        fatal::add,
                        errorMessage -> notices.add(listen + " " + errorMessage)));
    }

    /** The first node of the cluster is at the end of the list. */
    private void startGrown(List<String> addresses) {
        start("n2", addresses.get(2));
        start("n0", addresses.get(0), addresses.get(2));
        start("n1", addresses.get(1), addresses.get(2));
    }

    private void stopAll() {
        List.copyOf(nodes.keySet()).forEach(this::stop);
    }

    private String rejection(String directory, String listen, long timeoutMs, String... join) {
        NodeStartException e = assertThrows(NodeStartException.class, () -> start(directory, listen, timeoutMs, join));
        assertTrue(e.getMessage().endsWith("."), e.getMessage());
        return e.getMessage();
    }

    @Test
    void rejectedJoinReportsReason() throws Exception {
        String unusedAddress = address();
        String why = rejection("n9", address(), 700, unusedAddress);
        assertTrue(why.contains(unusedAddress) && why.contains("has accepted this one"), why);
        assertTrue(why.contains("connection refused"), why);
        rejection("n9", address(), 4000, unusedAddress);
        assertTrue(
                notices.stream().anyMatch(each -> each.contains("waits for the cluster of --join " + unusedAddress)),
                notices::toString);
        String self = address();
        assertTrue(rejection("n9", self, 700, self).contains("contains only this node"));
        String one = address();
        start("n1", one);
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            assertTrue(rejection("n9", "127.0.0.1:" + taken.getLocalPort(), JOIN_TIMEOUT_MS, one)
                    .contains("in use"));
        }
        // A node that cannot listen does not join.
        assertEquals(1, stores().size());
        String two = address();
        start("n2", two, one);
        await("the second is registered", () -> at(two).getStore().getRegistered(), registered -> registered);
        stop(two);
        why = rejection("emptied", two, JOIN_TIMEOUT_MS, one);
        assertTrue(why.contains("start the node with that Store's directory"), why);
        assertTrue(why.contains("--replace-lost"), why);
        Files.createDirectories(folder.resolve("three"));
        Files.writeString(folder.resolve("three").resolve("NODES"), "3\n");
        assertTrue(rejection("three", address(), JOIN_TIMEOUT_MS).contains("start one server for each"));
    }

    @Test
    void fileUrlRejectsDirectoryOfLargerCluster() throws Exception {
        String one = address();
        start("n1", one);
        value(url("d"), "CREATE TABLE t (id INT PRIMARY KEY)");
        String two = address();
        start("n2", two, one);
        await("there are two Stores", () -> stores().size(), count -> count == 2);
        await("the first knows the second", () -> notYetKnown(one), unknown -> !unknown);
        stop(one);
        stop(two);
        SQLException e = assertThrows(
                SQLException.class,
                () -> DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("n1"))
                        .close());
        assertTrue(e.getMessage().contains("belongs to a cluster of 2 nodes"), e.getMessage());
        e = assertThrows(
                SQLException.class,
                () -> DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("n2"))
                        .close());
        assertTrue(e.getMessage().contains("belongs to a cluster of 2 nodes"), e.getMessage());
    }

    private static boolean notYetKnown(String address) throws Exception {
        Envelope answer = request(
                address,
                HandshakePolicy.CLIENT,
                Envelope.newBuilder()
                        .setPlacementRequest(
                                PlacementRequest.newBuilder().setClusterInfo(ClusterInfoRequest.getDefaultInstance()))
                        .build(),
                new ArrayList<>());
        return answer.getPlacementResponse().getClusterInfo().getStoresCount() < 2;
    }

    @Test
    void nodeOfOtherClusterIsRejected() throws Exception {
        String one = address();
        start("n1", one);
        value(url("d"), "CREATE TABLE t (id INT PRIMARY KEY)");
        HandshakePolicy stranger = new HandshakePolicy() {
            @Override
            public Handshake own() {
                return HandshakePolicy.ofThisRelease()
                        .setClusterId(77)
                        .setStoreId(88)
                        .build();
            }

            @Override
            public String rejectionReason(Handshake remote) {
                return null;
            }
        };
        List<String> troubles = new ArrayList<>();
        Envelope question = Envelope.newBuilder()
                .setStatusRequest(NodeStatusRequest.getDefaultInstance())
                .build();
        request(one, stranger, question, troubles);
        String all = troubles.stream().collect(Collectors.joining());
        assertTrue(all.contains("belongs to cluster 4d"), all);
    }

    private void start(String directory, String listen, String... join) {
        start(directory, listen, JOIN_TIMEOUT_MS, join);
    }

    private void start(String directory, String listen, long timeoutMs, String... join) {
        nodes.put(
                listen,
                ServerNode.start(
                        NodeOptions.of(folder.resolve(directory), listen)
                                .withTiming(NodeTiming.FAST)
                                .withJoin(List.of(join))
                                .withJoinTimeoutMs(timeoutMs),
                        fatal::add,
                        errorMessage -> notices.add(listen + " " + errorMessage)));
    }

    private void stop(String listen) {
        nodes.remove(listen).close();
    }

    private static String value(String url, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            return value(connection, sql);
        }
    }

    /** Returns the first value of the first row, or the update count. */
    static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return Integer.toString(statement.getUpdateCount());
            }
            try (ResultSet rows = statement.getResultSet()) {
                rows.next();
                return rows.getString(1);
            }
        }
    }

    private String url(String database) {
        return "jdbc:flotilla://" + String.join(",", nodes.keySet()) + "/" + database;
    }

    /** Returns the response of a node; null if there is none. */
    private static Envelope request(String address, HandshakePolicy policy, Envelope request, List<String> troubles)
            throws Exception {
        CompletableFuture<Envelope> answer = new CompletableFuture<>();
        try (NettyThreads threads = new NettyThreads("asking", 1);
                NettyTransport transport = new NettyTransport(
                        threads, policy, NodeSecurity.of(null, false, null).client(), () -> {})) {
            transport.request(address, request, 5000, new ResponseHandler() {
                @Override
                public void onResponse(Envelope response) {
                    answer.complete(response);
                }

                @Override
                public void onFailure(Failure failure) {
                    troubles.add(failure.message());
                    answer.complete(null);
                }
            });
            return answer.get(30, TimeUnit.SECONDS);
        }
    }

    /** Returns the response of the leader of the Placement Driver. */
    private PlacementResponse place(PlacementRequest.Builder request) throws Exception {
        Envelope envelope = Envelope.newBuilder().setPlacementRequest(request).build();
        List<String> troubles = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            for (String address : nodes.keySet()) {
                Envelope answer = request(address, HandshakePolicy.CLIENT, envelope, troubles);
                PlacementResponse response = answer == null ? null : answer.getPlacementResponse();
                if (response != null
                        && (!response.hasError() || response.getError().getRefused())) {
                    return response;
                }
            }
            LockSupport.parkNanos(100_000_000);
        }
        throw new AssertionError("no answer to " + request + ": " + troubles);
    }

    private List<StoreStatus> stores() throws Exception {
        return place(PlacementRequest.newBuilder().setListStores(ListStoresRequest.getDefaultInstance()))
                .getListStores()
                .getStoresList();
    }

    private StoreStatus at(String address) throws Exception {
        return stores().stream()
                .filter(store -> store.getStore().getAddress().equals(address))
                .findFirst()
                .orElseThrow();
    }

    private ClusterInfoResponse info() throws Exception {
        return place(PlacementRequest.newBuilder().setClusterInfo(ClusterInfoRequest.getDefaultInstance()))
                .getClusterInfo();
    }

    private interface Question<T> {
        T ask() throws Exception;
    }

    private <T> void await(String what, Question<T> question, Predicate<T> wanted) throws Exception {
        T last = null;
        for (int i = 0; i < 900; i++) {
            last = question.ask();
            if (wanted.test(last)) {
                return;
            }
            LockSupport.parkNanos(100_000_000);
        }
        throw new AssertionError(
                "it is not so that " + what + ": " + last + "; notices " + notices + ", fatal " + fatal);
    }

    private void awaitReplicas(int count) throws Exception {
        await(
                "every Region has " + count + " voters",
                () -> place(PlacementRequest.newBuilder().setListRegions(ListRegionsRequest.getDefaultInstance()))
                        .getListRegions()
                        .getRegionsList(),
                regions -> !regions.isEmpty()
                        && regions.stream()
                                .allMatch(region -> region.getRegion().getPeersCount() == count
                                        && region.getRegion().getPeersList().stream()
                                                .allMatch(peer -> peer.getRole() == PeerRole.VOTER)));
        await(
                "the Placement Driver has " + count + " voters",
                this::info,
                info -> info.getPlacement().getPeersCount() == count
                        && info.getPlacement().getPeersList().stream()
                                .map(Peer::getRole)
                                .allMatch(PeerRole.VOTER::equals));
    }

    private void drain(String address) throws Exception {
        PlacementResponse answer = place(PlacementRequest.newBuilder()
                .setSetStoreState(SetStoreStateRequest.newBuilder()
                        .setStoreId(at(address).getStore().getId())
                        .setState(StoreState.STORE_DRAINING)));
        assertFalse(answer.hasError(), answer::toString);
    }
}
