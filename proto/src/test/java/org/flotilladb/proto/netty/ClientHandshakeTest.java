package org.flotilladb.proto.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.ResponseHandler;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.NodeStatusResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client sends requests only to the nodes of one cluster. */
@Timeout(300)
class ClientHandshakeTest {
    private final NettyThreads threads = new NettyThreads("test", 2);
    private final ClientHandshake handshake = new ClientHandshake();
    private final NettyTransport transport = new NettyTransport(threads, handshake, ClientSecurity.NONE, () -> {});
    private final List<Node> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        transport.close();
        nodes.forEach(node -> node.server.close());
        threads.close();
    }

    @Test
    void clientRejectsNodesOfAnotherClusterAndNamesBothAddresses() throws Exception {
        Node first = new Node(0xa1, 0);
        Node same = new Node(0xa1, 0);
        Node other = new Node(0xb2, 0);
        assertEquals(null, ask(first.address()));
        assertEquals(null, ask(same.address()));
        assertEquals(List.of(0xa1L), same.clients(), "later connections carry the id of the cluster");
        for (int i = 0; i < 2; i++) {
            Failure failure = ask(other.address());
            assertEquals(Failure.Kind.OTHER_CLUSTER, failure.kind());
            assertEquals(
                    "the node at " + other.address() + " belongs to cluster b2, the node at " + first.address()
                            + " to cluster a1: if one of them has lost its data directory, start it with that"
                            + " directory again; otherwise connect to the nodes of one cluster only",
                    failure.message());
        }
        assertEquals(0, other.requests());
        assertEquals(0xa1, handshake.clusterId());
    }

    @Test
    void clientRejectsNewClusterAtOldAddress() throws Exception {
        Node before = new Node(0xa1, 0);
        assertEquals(null, ask(before.address()));
        before.server.close();
        Node after = new Node(0xb2, before.server.address().getPort());
        Failure failure = null;
        while (failure == null || failure.kind() != Failure.Kind.OTHER_CLUSTER) {
            failure = ask(after.address());
        }
        assertTrue(failure.message().contains("belongs to cluster b2, before it belonged to cluster a1"));
        assertEquals(0, after.requests());
    }

    @Test
    void portIsFreeWhenItsServerIsClosed() throws Exception {
        Node node = new Node(0xa1, 0);
        int port = node.server.address().getPort();
        for (int i = 0; i < 300; i++) {
            node.server.close();
            node = new Node(0xa1, port);
        }
        assertEquals(null, ask(node.address()));
    }

    @Test
    void nodeWithoutAClusterDoesNotDetermineTheClusterOfAClient() throws Exception {
        Node none = new Node(0, 0);
        assertEquals(null, ask(none.address()));
        assertEquals(0, handshake.clusterId());
        Node first = new Node(0xa1, 0);
        assertEquals(null, ask(first.address()));
        assertEquals(0xa1, handshake.clusterId());
        Failure failure = ask(none.address());
        assertEquals(Failure.Kind.NOT_SENT, failure.kind());
        assertTrue(failure.message().contains("belongs to no cluster yet"), failure.message());
    }

    @Test
    void connectionWithoutClusterClosesBeforeClusterStarts() throws Exception {
        Node none = new Node(0, 0);
        assertEquals(null, ask(none.address()));
        assertEquals(null, ask(new Node(0xa1, 0).address()));
        none.clusterId.set(0xb2);
        Failure failure = askUntilNot(Failure.Kind.NOT_SENT, none.address());
        assertNotEquals(null, failure, "the connection is still open");
        assertEquals(Failure.Kind.OTHER_CLUSTER, failure.kind());
        assertEquals(1, none.requests());
    }

    @Test
    void clientLearnsClusterThatStartsAtItsNode() throws Exception {
        Node node = new Node(0, 0);
        assertEquals(null, ask(node.address()));
        assertEquals(null, ask(node.address()));
        assertEquals(0, handshake.clusterId());
        node.clusterId.set(0xa1);
        assertEquals(null, ask(node.address()));
        assertEquals(0xa1, handshake.clusterId());
        assertEquals(null, ask(node.address()));
        assertEquals(
                List.of(0L, 0L, 0L), node.clients(), "one connection for each request, until the cluster is known");
    }

    @Test
    void nodeThatLearnsItsClusterDuringTheHandshakeDoesNotRejectTheClientPermanently() throws Exception {
        assertEquals(null, ask(new Node(0xa1, 0).address()));
        Node founder = new Node(0, 0);
        founder.learnsClusterAfterRejection = true;
        assertEquals(null, askUntilNot(Failure.Kind.NOT_SENT, founder.address()));
    }

    /** Belongs to a cluster. Responds to each request with the cluster id of the client's handshake. */
    private final class Node implements HandshakePolicy, MessageHandler {
        private final AtomicLong clusterId;
        private final List<Long> clients = new ArrayList<>();
        private final NettyServer server;
        private long requests;
        private volatile boolean learnsClusterAfterRejection;

        Node(long clusterId, int port) throws IOException {
            this.clusterId = new AtomicLong(clusterId);
            server = NettyServer.bind(
                    threads,
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                    this,
                    ServerSecurity.NONE,
                    this);
            nodes.add(this);
        }

        String address() {
            return "127.0.0.1:" + server.address().getPort();
        }

        @Override
        public Handshake own() {
            return HandshakePolicy.ofThisRelease().setClusterId(clusterId.get()).build();
        }

        @Override
        public synchronized String rejectionReason(Handshake remote) {
            clients.add(remote.getClusterId());
            return learnsClusterAfterRejection && clusterId.compareAndSet(0, remote.getClusterId())
                    ? "no cluster yet"
                    : null;
        }

        @Override
        public void onMessage(Envelope message) {}

        @Override
        public synchronized void onRequest(Envelope request, Responder responder) {
            requests++;
            responder.respond(Envelope.newBuilder()
                    .setStatusResponse(NodeStatusResponse.newBuilder().setRequests(requests))
                    .build());
        }

        synchronized List<Long> clients() {
            return List.copyOf(clients);
        }

        synchronized long requests() {
            return requests;
        }
    }

    /** The failure of a request, or null if it has a response. */
    private Failure ask(String address) throws Exception {
        CompletableFuture<Failure> outcome = new CompletableFuture<>();
        Envelope request = Envelope.newBuilder()
                .setStatusRequest(NodeStatusRequest.getDefaultInstance())
                .build();
        transport.request(address, request, 30_000, new ResponseHandler() {
            @Override
            public void onResponse(Envelope response) {
                outcome.complete(null);
            }

            @Override
            public void onFailure(Failure failure) {
                outcome.complete(failure);
            }
        });
        return outcome.get(60, TimeUnit.SECONDS);
    }

    private Failure askUntilNot(Failure.Kind transientKind, String address) throws Exception {
        while (true) {
            Failure failure = ask(address);
            if (failure == null || failure.kind() != transientKind) {
                return failure;
            }
        }
    }
}
