package org.flotilladb.driver.session;

import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.driver.cluster.ClusterNetwork;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.driver.health.ClusterHealth;
import org.flotilladb.driver.health.HealthCheck;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.OpenedSession;
import org.flotilladb.proto.SessionAction;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.StatementShape;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.region.client.lock.LockGuards;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.system.SystemClock;
import org.jspecify.annotations.Nullable;

/** What the sessions with the same URL and credentials share: connections, and what they know of nodes and statements. Thread-safe. */
public final class SessionCluster implements AutoCloseable {

    private static final long STATUS_TIMEOUT_MS = 3000;
    private static final long PING_INTERVAL_NS = 1_000_000_000L;

    /** A statement may take any time. Pings notice a node that has fallen silent. */
    private static final long NO_TIMEOUT_MS = TimeUnit.DAYS.toMillis(365);

    /** Longer than an election. */
    private static final long CUT_OFF_MS = 4000;

    private static final int MAX_SHAPES = 2000;
    private static final int MAX_SHAPE_CHARS = 8192;

    private static final Envelope STATUS = Envelope.newBuilder()
            .setStatusRequest(NodeStatusRequest.getDefaultInstance())
            .build();

    private static final class NodeState {
        /** The requests of sessions without a response, with their sessions. */
        final Map<CompletableFuture<Reply>, Long> waiting = new ConcurrentHashMap<>();

        volatile boolean serves;

        /** The number of its last failure among those of all nodes. */
        volatile long lastFailure;

        volatile long nextProbeNs = System.nanoTime();
    }

    private final ClusterNetwork network;
    private final List<String> hosts;
    private final LockGuards guards;
    private final Map<String, NodeState> nodes = new ConcurrentHashMap<>();
    private final AtomicLong sessionIds = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();

    /** Guarded by itself. */
    private final Map<String, StatementShape> shapes = new LinkedHashMap<>(16, 0.75f, true);

    private volatile List<String> members = List.of();

    /** Where the last session was opened. */
    private volatile String preferred;

    private volatile boolean isClosed;

    /** The number of the database in which the last session was opened, or 0. Guarded by this. */
    private long database;

    /** @param former had the same URL and credentials until its login ended, and may still have sessions */
    public SessionCluster(List<String> hosts, ClientSecurity security, long timeoutMs, @Nullable SessionCluster former)
            throws SQLException {
        this.network = ClusterNetwork.open(security);
        this.hosts = hosts;
        this.guards =
                former != null ? former.guards : new LockGuards(new SystemClock(), network.scheduler(), FailPoints.OFF);
        this.preferred = hosts.get(0);
        try {
            network.checkHosts(hosts, timeoutMs);
        } catch (SQLException e) {
            network.close();
            throw e;
        }
        guards.passTo(network.scheduler());
        network.scheduler().repeat(PING_INTERVAL_NS, this::ping);
    }

    /** The transport closes a connection on which a request gets no byte back. */
    private boolean ping() {
        nodes.forEach((address, node) -> {
            if (!node.waiting.isEmpty()) {
                var unused = probe(address);
            }
        });
        return true;
    }

    /** Whether a node has ended the login, so that new sessions need other connections. */
    public boolean hasLoginEnded() {
        return network.transport().loginEnd() != null;
    }

    /** See {@link HealthCheck}. */
    public ClusterHealth health() {
        if (Mishaps.needOfNewJvm() != null) {
            return ClusterHealth.without(Mishaps.needOfNewJvm());
        }
        if (isClosed || hasLoginEnded()) {
            return ClusterHealth.without(HealthCheck.CLOSED);
        }
        return NodeReports.ask(
                        network.transport(),
                        Stream.concat(hosts.stream(), members.stream())
                                .distinct()
                                .toList(),
                        HealthCheck.TIMEOUT_MS)
                .health();
    }

    LockGuards guards() {
        return guards;
    }

    long nextSessionId() {
        return sessionIds.incrementAndGet();
    }

    private NodeState node(String address) {
        return nodes.computeIfAbsent(address, absent -> new NodeState());
    }

    /** The nodes in the order in which a session tries them. A node that has just failed may be silent, which takes seconds to notice. */
    List<String> candidates() {
        Set<String> all = new LinkedHashSet<>(List.of(preferred));
        all.addAll(hosts);
        all.addAll(members);
        Map<String, Long> ranks = new HashMap<>();
        all.forEach(address -> ranks.put(address, node(address).serves ? -1 : node(address).lastFailure));
        return all.stream().sorted(Comparator.comparing(ranks::get)).toList();
    }

    void opened(String address, OpenedSession session) {
        noteDatabase(session.getDatabase());
        List<String> allNodes = session.getNodesList();
        preferred = address;
        members = allNodes;
        nodes.entrySet()
                .removeIf(each -> each.getValue().waiting.isEmpty()
                        && !hosts.contains(each.getKey())
                        && !allNodes.contains(each.getKey())
                        && !address.equals(each.getKey()));
    }

    /** After a restore or a drop, the name belongs to another database. Locks in the former one do not protect work in it. */
    private synchronized void noteDatabase(long number) {
        if (number != 0 && database != 0 && number != database) {
            guards.loseAll();
        }
        database = number == 0 ? database : number;
    }

    /** Whether the last response of a node says that it opens sessions. */
    boolean serves(String address) {
        return node(address).serves;
    }

    /** Like {@link #serves}. Otherwise it asks the node for later calls, at most once a second. */
    boolean servesSoon(String address) {
        NodeState node = node(address);
        if (!node.serves && System.nanoTime() - node.nextProbeNs >= 0) {
            node.nextProbeNs = System.nanoTime() + PING_INTERVAL_NS;
            var unused = probe(address);
        }
        return node.serves;
    }

    void avoid(String address) {
        node(address).serves = false;
        node(address).lastFailure = failures.incrementAndGet();
    }

    CompletableFuture<Reply> probe(String address) {
        return request(address, STATUS, STATUS_TIMEOUT_MS).thenApply(reply -> {
            NodeStatusResponse status = reply.response().getStatusResponse();
            node(address).serves = status.getServesSessions();
            if (status.getPlacementSilentMs() > CUT_OFF_MS) {
                members.stream().filter(other -> !other.equals(address)).forEach(other -> leaveFor(address, other));
            }
            return reply;
        });
    }

    /** A node that is cut off from the majority still answers its clients, and would let their statements wait until they time out. */
    private void leaveFor(String address, String other) {
        var unused = request(other, STATUS, STATUS_TIMEOUT_MS).thenAccept(reply -> {
            NodeStatusResponse status = reply.response().getStatusResponse();
            if (!status.getServesSessions() || status.getPlacementSilentMs() > CUT_OFF_MS / 2) {
                return;
            }
            node(other).serves = true;
            preferred = other;
            avoid(address);
            Failure loss =
                    new Failure(Failure.Kind.LOST, "the node at " + address + " is cut off from the other nodes");
            Map.copyOf(node(address).waiting).forEach((waiting, session) -> {
                if (waiting.complete(new Reply(Envelope.getDefaultInstance(), loss))) {
                    var ignored = request(
                            address,
                            SessionRequest.newBuilder().setSession(session).setAction(SessionAction.SESSION_CLOSE));
                }
            });
        });
    }

    CompletableFuture<Reply> request(String address, SessionRequest.Builder request) {
        return request(address, Envelope.newBuilder().setSessionRequest(request).build(), NO_TIMEOUT_MS);
    }

    private CompletableFuture<Reply> request(String address, Envelope request, long timeoutMs) {
        CompletableFuture<Reply> reply = network.transport().ask(address, request, timeoutMs);
        NodeState node = node(address);
        if (request.hasSessionRequest()) {
            node.waiting.put(reply, request.getSessionRequest().getSession());
        }
        return reply.thenApply(outcome -> {
            node.waiting.remove(reply);
            if (outcome.failure() != null) {
                avoid(address);
            }
            return outcome;
        });
    }

    /** Has only what depends on the text alone. */
    @Nullable
    StatementShape shape(String sql) {
        synchronized (shapes) {
            return shapes.get(sql);
        }
    }

    void remember(String sql, StatementShape shape) {
        if (sql.length() <= MAX_SHAPE_CHARS) {
            synchronized (shapes) {
                shapes.put(
                        sql, shape.toBuilder().clearColumns().clearParameters().build());
                if (shapes.size() > MAX_SHAPES) {
                    shapes.remove(shapes.keySet().iterator().next());
                }
            }
        }
    }

    @Override
    public void close() {
        isClosed = true;
        network.close();
    }
}
