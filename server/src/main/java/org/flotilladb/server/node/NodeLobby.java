package org.flotilladb.server.node;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.flotilladb.proto.ClusterApplicant;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyServer;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.store.cluster.ClusterDiscovery;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.ClusterJoin;
import org.flotilladb.server.node.join.DiscoverySettings;
import org.flotilladb.server.node.join.ListenAddress;
import org.flotilladb.server.node.join.NodeStartException;

/**
 * The start of a node with discovery. The lobby finds the address of the node, and holds its port until the Store runs. Other nodes learn
 * there whether they may found a cluster with this one. One thread at a time calls its methods, except for {@link #waitsFor}.
 */
final class NodeLobby implements AutoCloseable {
    /** The cluster may have ended or moved in this time, so the search then begins again. */
    private static final long JOIN_ATTEMPT_MS = 15_000;

    private static final long FIRST_NOTICE_MS = 3000;
    private static final long NOTICE_EVERY_MS = 10_000;

    private final DiscoverySettings settings;
    private final NettyThreads threads;
    private final NodeSecurity security;
    private final Consumer<String> notice;
    private final NettyTransport transport;
    private final ClusterDiscovery discovery;
    private final DataDirectory directory;
    /** Tells this start from that of a copy of the directory. */
    final long startId = SeededRandom.fromSystem().nextLong() | 1;

    private final long beganNs = System.nanoTime();
    private long nextNoticeMs = FIRST_NOTICE_MS;
    private volatile NettyServer server;

    /** @param notice receives a message every few seconds while the node waits */
    NodeLobby(
            DiscoverySettings settings,
            DataDirectory directory,
            NettyThreads threads,
            NodeSecurity security,
            Consumer<String> notice) {
        this.settings = settings;
        this.directory = directory;
        this.threads = threads;
        this.security = security;
        this.notice = notice;
        transport = new NettyTransport(threads, HandshakePolicy.CLIENT, security.client(), () -> {});
        discovery = new ClusterDiscovery(transport, new SystemClock(), SeededRandom.fromSystem(), FailPoints.OFF);
    }

    /**
     * Binds the address of this node, and returns it. Of several addresses on this machine, the first free one is taken.
     *
     * @param given the addresses that the user has given; they may be empty
     */
    ListenAddress open(ListenAddress given) {
        List<ListenAddress> possible = given.complete(settings.sockets());
        while (possible.isEmpty()) {
            pause("an address of " + settings + ", where the name server must also list nodes that are not ready");
            possible = given.complete(settings.sockets());
        }
        List<String> errors = new ArrayList<>();
        for (ListenAddress own : possible) {
            InetSocketAddress socket = ListenAddress.socket("--listen", own.listen());
            security.check(own.listen(), socket.getAddress(), own.advertise());
            try {
                server = NettyServer.bind(
                        threads,
                        socket,
                        new Greetings(),
                        security.server(null, CompletableFuture.completedFuture(null)),
                        new Requests());
                return own;
            } catch (IOException e) {
                errors.add(own.listen() + " (" + e.getMessage() + ")");
            }
        }
        throw new NodeStartException(
                "Cannot listen on " + String.join(" or ", errors)
                        + ": the port is in use or the address is not of this machine; stop the other process or choose another --listen.");
    }

    /**
     * Makes the empty data store that of a Store: of a founder of a new cluster, or of a Store that has joined one.
     *
     * @param request the address, the labels and the durable token of this node
     * @param placesOfCopies see {@link ClusterJoin#ask}
     */
    KnownCluster enter(KvStore data, JoinRequest request, Scheduler scheduler, List<String> placesOfCopies) {
        while (true) {
            ClusterDiscovery.Found found = search(request);
            if (found.storeId() != 0) {
                return ClusterRecord.found(data, found.init(), found.storeId());
            }
            JoinRequest join = request.toBuilder()
                    .setClusterId(found.init().getClusterId())
                    .setDiscovered(true)
                    .build();
            long leftMs = settings.timeoutMs() - elapsedMs();
            try {
                long limitMs = Math.max(1000, Math.min(leftMs, JOIN_ATTEMPT_MS));
                return ClusterRecord.join(
                        data,
                        ClusterJoin.ask(
                                transport,
                                scheduler,
                                settings.toString(),
                                found.members(),
                                placesOfCopies,
                                join,
                                limitMs,
                                message -> {}));
            } catch (ClusterJoin.NotAcceptedException e) {
                if (leftMs <= JOIN_ATTEMPT_MS) {
                    throw e;
                }
                notice.accept(e.getMessage() + " This node tries again.");
                nextNoticeMs = elapsedMs() + NOTICE_EVERY_MS;
            }
        }
    }

    private ClusterDiscovery.Found search(JoinRequest request) {
        discovery.search(ClusterApplicant.newBuilder()
                .setToken(request.getToken())
                .setAddress(request.getAddress())
                .addAllLabels(request.getLabelsList())
                .setExpected((int) settings.expected())
                .build());
        while (discovery.found() == null) {
            List<String> listed = settings.resolve();
            discovery.ask(listed);
            pause(discovery.waitsFor() + (listed.isEmpty() ? " (the name server knows no such name)" : ""));
        }
        return discovery.found();
    }

    private void pause(String waitsFor) {
        String text = "This node has found no cluster at " + String.join(",", settings.names()) + ", and waits for "
                + waitsFor;
        if (discovery.found() == null && elapsedMs() >= settings.timeoutMs()) {
            throw new NodeStartException(text + ". It gives up after " + settings.timeoutMs()
                    + " ms: start the other nodes, or correct --discover and --expect.");
        }
        if (discovery.found() == null && elapsedMs() >= nextNoticeMs) {
            nextNoticeMs = elapsedMs() + NOTICE_EVERY_MS;
            notice.accept(text + ".");
        }
        try {
            TimeUnit.NANOSECONDS.sleep(ClusterDiscovery.ROUND_NS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new NodeStartException("The start was interrupted.");
        }
    }

    private long elapsedMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
    }

    /** What the node waits for, for messages. Any thread. */
    String waitsFor() {
        return server == null ? "an address of " + settings : discovery.waitsFor();
    }

    /** Frees the port. May be called again. */
    @Override
    public void close() {
        transport.close();
        if (server != null) {
            server.close();
        }
    }

    /** The status names the Store of the directory, so that a copy which starts at the same moment finds it. */
    private final class Requests implements MessageHandler {
        @Override
        public void onMessage(Envelope message) {
            discovery.onMessage(message);
        }

        @Override
        public void onRequest(Envelope request, Responder responder) {
            discovery.onRequest(request, response -> {
                Envelope.Builder named = response.toBuilder();
                if (response.hasStatusResponse()) {
                    named.getStatusResponseBuilder()
                            .setStartingStoreId(directory.storeId())
                            .setClusterId(directory.clusterId())
                            .setStartId(startId);
                }
                responder.respond(named.build());
            });
        }
    }

    /** Members of a cluster connect to the nodes that their name server lists, which may be more than this one's does. */
    private final class Greetings implements HandshakePolicy {

        @Override
        public void welcomed(Handshake remote) {
            discovery.member(remote.getAddress());
        }
    }
}
