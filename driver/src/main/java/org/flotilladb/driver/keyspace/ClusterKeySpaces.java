package org.flotilladb.driver.keyspace;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.driver.cluster.ClusterIdentityCheck;
import org.flotilladb.driver.cluster.ClusterNetwork;
import org.flotilladb.driver.cluster.KeysRefusedException;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.driver.cluster.NodeStatusRows;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.login.LoginCredentials;
import org.flotilladb.proto.netty.ClientHandshake;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.routing.PlacementClient;
import org.flotilladb.region.client.routing.RelayingTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;

/** Opens the key spaces of clusters over the network. Safe for use by many threads. */
public final class ClusterKeySpaces {
    private static final long CONNECT_TIMEOUT_MS = 10_000;
    private static final long STATUS_TIMEOUT_MS = 2000;
    private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");
    /**
     * The largest number of requests for a first timestamp. A node of a new cluster may respond before it knows the id
     * of its cluster.
     */
    private static final int MAX_FIRST_TIMESTAMPS = 10;

    private ClusterKeySpaces() {}

    /**
     * Connects to a cluster through some of its nodes. Throws if no node responds in time, or if the nodes belong to
     * different clusters. The key space always uses this cluster, even if other clusters use its addresses later.
     *
     * @param security the encryption and the user
     * @param operationTimeoutMs the time after which a statement without a response fails
     * @param loginTimeoutSeconds the time to wait for the first response; 0 or more than 10: 10 seconds
     */
    public static KeySpace connect(
            List<String> hosts, ClientSecurity security, long operationTimeoutMs, int loginTimeoutSeconds)
            throws SQLException {
        long firstTimeoutMs = ClusterNetwork.firstTimeoutMs(operationTimeoutMs, loginTimeoutSeconds);
        ClusterNetwork network = ClusterNetwork.open(security);
        NettyTransport transport = network.transport();
        SystemClock clock = new SystemClock();
        ClientEnvironment environment = new ClientEnvironment(
                clock, network.scheduler(), SeededRandom.fromSystem(), new RelayingTransport(transport, clock), null);
        ClientSettings defaults = ClientSettings.of(hosts);
        ClientSettings settings =
                new ClientSettings(hosts, operationTimeoutMs, defaults.requestTimeoutMs(), defaults.lockTtlMs());
        ClientSettings loginSettings = new ClientSettings(
                hosts, firstTimeoutMs, Math.min(defaults.requestTimeoutMs(), firstTimeoutMs), defaults.lockTtlMs());
        try {
            ClusterIdentityCheck check =
                    ClusterIdentityCheck.ask(transport, network.scheduler(), hosts, firstTimeoutMs);
            awaitCluster(hosts, network.handshake(), check, new TransactionClient(loginSettings, environment));
        } catch (KeySpaceException e) {
            network.close();
            throw network.handshake().hasSqlAtNode() ? new KeysRefusedException() : ClusterNetwork.cannotConnect(e);
        }
        TransactionClient client = new TransactionClient(settings, environment);
        client.named(thisProcess());
        NettyTransport forListening = transport.sibling(network.handshake());
        return new RegionKeySpace(
                client,
                isProtected(hosts, security)
                        ? RegionKeySpace.Location.PROTECTED_CLUSTER
                        : RegionKeySpace.Location.CLUSTER,
                () -> status(transport, client.placement()),
                () -> transport.loginEnd() == null ? null : new IllegalStateException(transport.loginEnd()),
                () -> null,
                new ClusterInstances(client, forListening),
                () -> {
                    forListening.close();
                    network.close();
                });
    }

    /**
     * Connects to the process that has a directory open with AUTO_SERVER.
     */
    public static KeySpace connect(DirectoryHost host) throws DirectoryHost.Refusal {
        NettyThreads threads = NettyThreads.ofClient("flotilla-client");
        ClientSecurity secret = new ClientSecurity(null, new LoginCredentials("", "guest", host.secret(), new byte[0]));
        NettyTransport network = new NettyTransport(threads, GuestTransport.POLICY, secret, threads::close);
        GuestTransport transport = new GuestTransport(network, host);
        List<String> stores = List.copyOf(host.ports().keySet());
        MessageTransport.Failure failure = transport
                .ask(stores.get(0), MessageTransport.PRESENCE_REQUEST, CONNECT_TIMEOUT_MS)
                .join()
                .failure();
        if (failure != null) {
            transport.close();
            throw new DirectoryHost.Refusal(failure);
        }
        ThreadScheduler scheduler = new ThreadScheduler("flotilla-client-timer", 1);
        TransactionClient client = new TransactionClient(
                ClientSettings.of(stores),
                new ClientEnvironment(new SystemClock(), scheduler, SeededRandom.fromSystem(), transport, null));
        client.named(thisProcess());
        GuestTransport forListening = new GuestTransport(network.sibling(GuestTransport.POLICY), host);
        RegionKeySpace keySpace = new RegionKeySpace(
                client,
                RegionKeySpace.Location.GUEST_OF_DIRECTORY,
                () -> status(transport, stores, store -> true),
                transport::failure,
                () -> null,
                new ClusterInstances(client, forListening),
                () -> {
                    forListening.close();
                    transport.close();
                    scheduler.close();
                });
        keySpace.setDirectory(host.directory());
        return keySpace;
    }

    /**
     * Waits for a timestamp before a further login to a cluster. The login reads the users, and would wait as long as a statement.
     *
     * @param loginTimeoutSeconds 0: 10 seconds
     */
    public static void awaitMajority(RegionKeySpace keySpace, int loginTimeoutSeconds) throws SQLException {
        long timeoutMs = loginTimeoutSeconds > 0 ? loginTimeoutSeconds * 1000L : CONNECT_TIMEOUT_MS;
        try {
            if (keySpace.failure() == null) {
                keySpace.client().placement().timestamp().get(timeoutMs, TimeUnit.MILLISECONDS);
            }
        } catch (TimeoutException e) {
            throw new SQLException(
                    "The cluster did not answer within " + timeoutMs
                            + " ms: a login needs a majority of its nodes. './flotilla status' names the missing ones.",
                    "08001",
                    90067,
                    e);
        } catch (ExecutionException e) {
            // A key space that was closed meanwhile is opened again.
            KeySpaceException cause = BlockingCalls.convert(e.getCause());
            if (cause.kind() == FailureKind.UNAVAILABLE) {
                throw new SQLException(cause.getMessage(), "08001", 90067, cause);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLException("The thread was interrupted while it waited for the cluster.", "08001", 90067, e);
        }
    }

    /** Other machines can reach a cluster with certificates, or with another address than a loopback address, also behind a forwarded port. */
    private static boolean isProtected(List<String> hosts, ClientSecurity security) {
        Map<String, String> mapped = security.addressMap();
        return security.certificates() != null
                || !Stream.of(hosts, mapped.keySet(), mapped.values())
                        .flatMap(Collection::stream)
                        .map(ClusterKeySpaces::host)
                        .allMatch(LOOPBACK::contains);
    }

    private static String host(String address) {
        String host = address.substring(0, address.lastIndexOf(':'));
        return host.startsWith("127.") ? "127.0.0.1" : host;
    }

    /** Waits until the cluster serves requests and the client knows its id. */
    private static void awaitCluster(
            List<String> hosts, ClientHandshake handshake, ClusterIdentityCheck check, TransactionClient client) {
        // Requested before the wait, so that the two timeouts do not add up.
        CompletableFuture<Long> first = client.placement().timestamp();
        check.await();
        // While a new cluster starts, it briefly serves connections that were opened before it had an id.
        for (int i = 0; i == 0 || handshake.clusterId() == 0; i++) {
            if (i == MAX_FIRST_TIMESTAMPS) {
                throw new KeySpaceException(
                        FailureKind.UNAVAILABLE,
                        "The cluster at " + String.join(",", hosts) + " is starting: connect again.");
            }
            BlockingCalls.await(i == 0 ? first : client.placement().timestamp());
        }
        check.rejectOtherClusters();
    }

    /** Describes this process, so that an administrator can find it. */
    public static String thisProcess() {
        String host = System.getenv("HOSTNAME");
        String of = "process " + ProcessHandle.current().pid() + " of " + System.getProperty("user.name", "unknown");
        return host == null ? of : of + " on " + host;
    }

    static CompletableFuture<List<String>> members(PlacementClient placement) {
        PlacementRequest request = PlacementRequest.newBuilder()
                .setClusterInfo(ClusterInfoRequest.getDefaultInstance())
                .build();
        return placement
                .call(request)
                .thenApply(response -> response.getClusterInfo().getStoresList().stream()
                        .map(StoreInfo::getAddress)
                        .filter(address -> !address.isEmpty())
                        .toList());
    }

    /** A URL may have the addresses of nodes that have left, or that have not started yet. */
    private static List<NodeCounter> status(MessageTransport transport, PlacementClient placement) {
        List<String> members = BlockingCalls.await(members(placement));
        List<String> hosts = Stream.concat(placement.nodes().stream(), members.stream())
                .distinct()
                .toList();
        return status(transport, hosts, members::contains);
    }

    /** Returns the status of each node. */
    public static List<NodeCounter> status(MessageTransport transport, List<String> hosts, Predicate<String> isMember) {
        // A node may also answer for the name of the whole cluster.
        record Answer(String node, List<NodeCounter> lines) {}
        List<CompletableFuture<Answer>> answers = new ArrayList<>();
        for (String host : hosts) {
            answers.add(transport
                    .ask(host, MessageTransport.STATUS_REQUEST, STATUS_TIMEOUT_MS)
                    .thenApply(reply -> {
                        if (reply.failure() != null) {
                            String reason =
                                    NodeReports.reason(host, reply.failure().message());
                            NodeCounter line = new NodeCounter(host, "unreachable", reason);
                            return new Answer(host, isMember.test(host) ? List.of(line) : List.of());
                        }
                        NodeStatusResponse status = reply.response().getStatusResponse();
                        long storeId = status.getStoreId();
                        return new Answer(storeId == 0 ? host : "" + storeId, NodeStatusRows.of(host, status));
                    }));
        }
        Set<String> seen = new HashSet<>();
        return answers.stream()
                .map(BlockingCalls::await)
                .filter(answer -> seen.add(answer.node))
                .flatMap(answer -> answer.lines.stream())
                .toList();
    }
}
