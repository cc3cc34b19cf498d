package org.flotilladb.server.node;

import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.flotilladb.driver.metrics.MetricSource;
import org.flotilladb.driver.metrics.MetricSources;
import org.flotilladb.engine.factory.RowPrograms;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyServer;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.routing.RelayingTransport;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.storage.rocksdb.DatabaseRepair;
import org.flotilladb.region.storage.rocksdb.RocksLogStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.recovery.LogLossRecovery;
import org.flotilladb.region.store.recovery.RegionCopy;
import org.flotilladb.server.node.access.AuditLog;
import org.flotilladb.server.node.access.ClientAuthenticator;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.access.NodesOnlyAuthenticator;
import org.flotilladb.server.node.access.UserRights;
import org.flotilladb.server.node.backup.NodeBackups;
import org.flotilladb.server.node.http.HttpPort;
import org.flotilladb.server.node.join.ClusterJoin;
import org.flotilladb.server.node.join.CopyCheck;
import org.flotilladb.server.node.join.JoinToken;
import org.flotilladb.server.node.join.ListenAddress;
import org.flotilladb.server.node.join.NodeHandshake;
import org.flotilladb.server.node.join.NodeStartException;
import org.flotilladb.server.node.join.PeersList;
import org.flotilladb.server.node.join.StoreIdentity;
import org.flotilladb.server.node.monitor.BoundedWait;
import org.flotilladb.server.node.monitor.CorruptionRestart;
import org.flotilladb.server.node.monitor.DiscoveryMonitor;
import org.flotilladb.server.node.monitor.FoundingMonitor;
import org.flotilladb.server.node.monitor.MajorityMonitor;
import org.flotilladb.server.node.monitor.MissingNodes;
import org.flotilladb.server.node.monitor.NodeDeparture;
import org.flotilladb.server.node.monitor.ProcessorMonitor;
import org.flotilladb.server.node.monitor.RemovalMonitor;
import org.flotilladb.server.node.monitor.SecurityMonitor;
import org.flotilladb.server.node.session.SessionHost;
import org.flotilladb.server.node.session.SessionLimits;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node of a cluster: a data directory, a Store with its peer of the Placement Driver, and the network. {@link
 * ServerMain} runs it as a process, {@link ApplicationNode} inside an application. Its parts run on their own threads.
 * One thread at a time may call {@link #close}.
 */
public final class ServerNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);

    private static final int SHORT_READ_ROWS = 256;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final DataDirectory directory;
    private final NettyThreads threads;
    private final List<String> peers;
    private final int nodeId;
    /** Whether {@code --peers} contains all nodes of the cluster. */
    private final boolean listsAllNodes;
    /** Whether the directory identifies this Store and the cluster knows the addresses of the other nodes. */
    private final boolean knowsCluster;

    private final boolean replacesLost;
    private final NodeSecurity security;
    private final boolean exposed;
    private final NodeHandshake policy;
    private final NettyTransport transport;

    /** Completes when the directory belongs to a Store of a cluster. */
    private final CompletableFuture<Void> accepted = new CompletableFuture<>();

    private final Store store;
    private final RequestForwarder forwarder;
    /** Runs long reads, which would delay the other connections of a network thread. */
    private final ThreadScheduler scans;

    private final CorruptionRestart healing;
    private final MissingNodes missing;
    private final FoundingMonitor founding;
    private final MajorityMonitor majority;
    private final RemovalMonitor removal;
    private final NodeDeparture departure;
    private final NodeProbes probes;
    private final NodeBackups backups;
    private final SessionHost sessions;
    private final InquiryRelay inquiries;

    /** Null if the node requires no login. */
    private final ClientAuthenticator authenticator;

    /** With the addresses that discovery has found. */
    private final NodeOptions options;

    /** Whether the node empties its directory when its Store is removed, and can then join again. */
    private final boolean startsOver;

    /**
     * Starts the node. The data directory determines the Store, whatever the lists of nodes contain.
     *
     * @param fatal receives a message when the node cannot continue
     * @param notice receives messages for the operator of the node
     * @throws NodeStartException with a message for the user
     */
    public static ServerNode start(NodeOptions options, Consumer<String> fatal, Consumer<String> notice) {
        return start(options, NodeLimits.ofServer(OptionalLong.empty(), 0), fatal, notice);
    }

    /** Starts the node with limits for its memory, disk space and threads. */
    static ServerNode start(NodeOptions options, NodeLimits limits, Consumer<String> fatal, Consumer<String> notice) {
        return new ServerNode(options, limits, fatal, notice);
    }

    private ServerNode(NodeOptions wanted, NodeLimits limits, Consumer<String> fatal, Consumer<String> notice) {
        PeersList.check(wanted.peers());
        replacesLost = wanted.replaceLost() || wanted.ephemeral();
        security = wanted.security().withClusterNames(wanted.discovery().names());
        if (!wanted.discovery().isOn()) {
            address(wanted);
        }
        Path path = wanted.data();
        if (StoreDirectories.haveSeveralStores(path)) {
            throw new NodeStartException("The database in " + path + " has several Stores, in " + path
                    + "/node-1 and so on: start one server for each of these directories, each with the same"
                    + " --peers.");
        }
        boolean started = false;
        try {
            probes = keep(new NodeProbes());
            NodeConsole console = wanted.console() ? keep(new NodeConsole(wanted, security)) : null;
            serveHttp(wanted.http(), console, notice);
            directory = keep(DataDirectory.open(path));
            keep(this::clearIfLeft);
            threads = keep(new NettyThreads("flotilla-net", limits.networkThreads()));
            NodeLobby lobby = wanted.discovery().isOn()
                    ? keep(new NodeLobby(wanted.discovery(), threads, security, notice))
                    : null;
            options = lobby == null ? wanted : withOwnAddress(wanted, lobby);
            String own = options.advertise();
            List<String> join = nodesToJoin(options);
            List<String> given = join.isEmpty() && !options.peers().isEmpty() ? options.peers() : List.of(own);
            InetSocketAddress address = address(options);
            exposed = security.isExposed(address.getAddress());
            startsOver = options.ephemeral() && (lobby != null || !join.isEmpty() || given.size() > 1);
            clearIfRemoved(notice);
            if (directory.storeId() == 0 && (console != null || !options.http().isEmpty())) {
                probes.startsEmpty();
            }
            LogStore logs = keep(
                    options.acceptLostLog()
                            ? RocksLogStore.openLost(directory.logPath())
                            : new RocksLogStore(directory.logPath()));
            KvStore data = keep(
                    DatabaseRepair.open(directory.dataPath(), limits.data(), directory::usableBytes, RegionCopy::copy));
            if (options.acceptLostLog()) {
                LogLossRecovery.accept(logs, data);
            }
            ThreadScheduler scheduler = keep(new ThreadScheduler("flotilla-store", 1));
            ThreadScheduler background = keep(new ThreadScheduler("flotilla-background", 1));
            ThreadScheduler syncs = keep(new ThreadScheduler("flotilla-sync", CommitSettings.SYNC_THREADS));
            scans = keep(new ThreadScheduler("flotilla-scan", limits.networkThreads()));
            if (directory.storeId() != 0) {
                ClusterRecord.adopt(data, directory.storeId());
            } else if (ClusterRecord.read(data) == null && lobby != null) {
                StoreIdentity.keep(directory, lobby.enter(data, joinRequest().build(), scheduler));
            } else if (ClusterRecord.read(data) == null) {
                join(scheduler, data, address, notice);
            }
            KnownCluster known = ClusterRecord.read(data);
            if (known != null) {
                rejectCopy(known, notice);
            }
            if (known == null && options.role() == StoreRole.WITNESS && given.size() < 3) {
                throw new NodeStartException(
                        "A witness needs two nodes with rows: list all three in --peers, or add it to a running cluster with --join.");
            }
            List<String> sorted = List.copyOf(new TreeSet<>(given));
            listsAllNodes = given.size() > 1 && join.isEmpty();
            knowsCluster =
                    known != null && !(listsAllNodes && isInitialMember(known, sorted.indexOf(own), sorted.size()));
            peers = knowsCluster ? seeds(own, listsAllNodes ? sorted : join) : sorted;
            nodeId = knowsCluster && !isOnlyInitialMember(known) ? 0 : peers.indexOf(own) + 1;
            long listHash = hash(knowsCluster ? known.getInit().getNodeAddressesList() : peers);
            policy = new NodeHandshake(directory, nodeId, peers, listHash, message -> {
                // The other nodes reject a Store that has left as planned.
                if (!isEnding()) {
                    fatal.accept(message);
                }
            });
            transport = keep(new NettyTransport(threads, policy, security.client(), () -> {}));
            DiskQuota disk = new DiskQuota(directory, limits.diskBytes());
            store = new Store(
                    storeSettings(nodeId, peers)
                            .withCommits(CommitSettings.syncedBy(
                                            syncs, Runtime.getRuntime().availableProcessors())
                                    .withPeerThread(threads::readsPeers))
                            .withBackground(background)
                            .withProcessorPercent(keep(new ProcessorMonitor(background))::percent)
                            .withRowPrograms(RowPrograms::of)
                            .withFoundingByAll()
                            .withSplits(options.splits())
                            .withBlocks(limits.blocks())
                            .withLogs(limits.logs())
                            .withDisk(disk::usableBytes, disk.reserveBytes())
                            .withCapacityBytes(disk.capacityBytes()),
                    new SystemClock(),
                    scheduler,
                    SeededRandom.fromSystem(),
                    new RelayingTransport(transport, new SystemClock()),
                    logs,
                    data,
                    this::clusterKnown,
                    cause -> fatal.accept("The node stops: " + cause.getMessage()));
            keep(store::closeAndWait);
            inquiries = new InquiryRelay(keep(new ThreadScheduler("flotilla-inquiries", 1)));
            forwarder = new RequestForwarder(store, transport);
            background.onError(store::taskFailed);
            syncs.onError(store::taskFailed);
            policy.serves(store);
            if (lobby != null) {
                lobby.close();
            }
            missing = new MissingNodes(transport, () -> others(own, data));
            founding = keep(FoundingMonitor.watch(
                    scheduler, options.timing().foundingCheckMs(), this::hasCluster, missing, notice));
            majority = keep(new MajorityMonitor(
                            scheduler,
                            options.timing().majorityCheckMs(),
                            store::placementSilentMs,
                            this::otherNodes,
                            missing::find,
                            message -> LOG.warn("{}", message))
                    .start());
            authenticator = authenticator(own);
            // A witness has no rows, so it would be the slowest place for a session.
            sessions = new SessionHost(
                    options.role() == StoreRole.WITNESS ? SessionLimits.NO_SESSIONS : options.sessions(),
                    keep(new NodeKeySpace(
                            this, own, peers, ClientSettings.of(peers).operationTimeoutMs())),
                    own,
                    this::nodes);
            keep(sessions);
            NodeKeySpace forChecks = new NodeKeySpace(this, own, peers, NodeKeySpace.LOGIN_TIMEOUT_MS);
            NodeKeySpace forBackups =
                    new NodeKeySpace(this, own, peers, ClientSettings.of(peers).operationTimeoutMs());
            backups =
                    keep(new NodeBackups(store, transport, keep(forBackups), keep(forChecks), options.backupPlaces()));
            options.restores().forEach(backups::expectRestore);
            removal = keep(RemovalMonitor.watch(scheduler, store, notice, fatal));
            keep(new SecurityMonitor(
                            scheduler, new SystemClock(), security::warning, message -> LOG.warn("{}", message))
                    .start());
            healing = keep(CorruptionRestart.watch(scheduler, store::hasDamage, directory.dataPath(), fatal));
            if (lobby != null) {
                keep(new DiscoveryMonitor(this::strangers, missing));
            }
            departure = new NodeDeparture(store, missing, options.ephemeral(), backups.last());
            // Requests may use all of these parts.
            keep(NettyServer.bind(threads, address, policy, security.server(authenticator), new Requests(true, null)));
            store.start();
            probes.startWaitsFor(() -> "the other nodes of a new cluster. " + founding.waitsFor());
            MetricSource metrics = new MetricSource(own, this::status, values -> {
                values.put("disk_available_bytes", disk.usableBytes());
                values.put("disk_capacity_bytes", disk.capacityBytes());
                MetricSource.surveyCluster(forChecks.get(), values);
            });
            keep(MetricSources.add(metrics)::run);
            keep(MetricSources.add(MetricSource.PROCESS)::run);
            probes.started(store, departure, forChecks, metrics);
            // Kept again, so that a running backup can release its job while the node still serves.
            keep(backups);
            if (console != null) {
                // Kept again, so that its connections close while the node still serves them.
                keep(console).nodeStarted(own, sessions.serves());
            }
            started = true;
        } catch (BindException e) {
            throw cannotListen(wanted.listen(), e);
        } catch (IOException e) {
            throw new NodeStartException("Cannot listen on " + wanted.listen() + ": " + e.getMessage() + ".");
        } finally {
            if (!started) {
                close();
            }
        }
    }

    private void serveHttp(String address, NodeConsole console, Consumer<String> notice) {
        try {
            if (console != null) {
                HttpPort port = keep(console.listen(probes.pages()));
                notice.accept("Console: " + console.address(port));
            } else if (!address.isEmpty()) {
                keep(new HttpPort(ListenAddress.socket("--http", address), probes.pages()));
            }
        } catch (IOException e) {
            throw new NodeStartException("Cannot listen on " + address + " (" + e.getMessage()
                    + "): stop the other process or choose another --http.");
        }
    }

    private NodeOptions withOwnAddress(NodeOptions wanted, NodeLobby lobby) {
        probes.startWaitsFor(lobby::waitsFor);
        ListenAddress own = lobby.open(
                new ListenAddress(wanted.listen(), wanted.advertise()),
                security.isEncrypted() ? new NodesOnlyAuthenticator() : null);
        return wanted.withListen(own.listen()).withAdvertise(own.advertise());
    }

    /** A node that is not one of the peers joins them. */
    private static List<String> nodesToJoin(NodeOptions options) {
        return options.peers().isEmpty() || options.peers().contains(options.advertise())
                ? options.join()
                : options.peers();
    }

    /** All nodes that the options name. */
    private List<String> namedNodes() {
        return Stream.of(options.peers(), options.join(), options.discovery().resolve())
                .flatMap(List::stream)
                .toList();
    }

    /** The addresses of the discovery at which this node knows no Store. */
    private Collection<String> strangers() {
        Set<String> listed = new TreeSet<>(options.discovery().resolve());
        listed.removeAll(nodes());
        return listed;
    }

    private StoreSettings storeSettings(int position, List<String> nodes) {
        return StoreSettings.of(position, nodes, options.timing().groups(), true)
                .withLabels(options.labels())
                .withRole(options.role())
                .withEphemeral(options.ephemeral());
    }

    private JoinRequest.Builder joinRequest() {
        return JoinRequest.newBuilder()
                .setAddress(options.advertise())
                .addAllLabels(storeSettings(0, List.of()).labels())
                .setToken(JoinToken.of(directory.path()))
                .setReplaceLost(options.replaceLost());
    }

    /** An ephemeral directory may outlive its process nevertheless, such as the volume of a pod whose container restarts. */
    private void clearIfRemoved(Consumer<String> notice) {
        if (!startsOver || directory.storeId() == 0) {
            return;
        }
        try (NettyTransport transport =
                new NettyTransport(threads, HandshakePolicy.CLIENT, security.client(), () -> {})) {
            if (ClusterJoin.hasRemoved(transport, namedNodes(), directory.clusterId(), directory.storeId())) {
                notice.accept("The cluster has replaced Store " + Long.toHexString(directory.storeId())
                        + ". This node empties its directory and joins again.");
                directory.clear();
            }
        }
    }

    private void clearIfLeft() {
        if (startsOver && store != null && store.hasLeft()) {
            directory.clear();
        }
    }

    private static NodeStartException cannotListen(String listen, BindException e) {
        return new NodeStartException(
                "Cannot listen on " + listen + " (" + e.getMessage()
                        + "): the port is in use or the address is not of this machine; stop the other process or choose another --listen.");
    }

    /**
     * Whether this Store was at this position when the cluster started with this number of nodes. Other nodes may have
     * replaced the initial members.
     */
    private static boolean isInitialMember(KnownCluster known, int position, int nodes) {
        return known.getInit().getStoreIdsCount() == nodes
                && known.getInit().getStoreIds(position) == known.getStoreId();
    }

    private static boolean isOnlyInitialMember(KnownCluster known) {
        return known.getInit().getStoreIdsList().equals(List.of(known.getStoreId()));
    }

    /** Returns the address of this node, followed by the addresses of nodes that may know the cluster. */
    private static List<String> seeds(String own, List<String> join) {
        List<String> all = new ArrayList<>(List.of(own));
        join.stream().filter(each -> !all.contains(each)).forEach(all::add);
        return List.copyOf(all);
    }

    /**
     * Requests a Store for an empty directory from a running cluster, and writes its identity to the disk. Does nothing
     * if the node belongs to a cluster that has not started yet.
     */
    private void join(ThreadScheduler scheduler, KvStore data, InetSocketAddress address, Consumer<String> notice)
            throws IOException {
        boolean isNew = !nodesToJoin(options).isEmpty();
        List<String> listed = isNew ? nodesToJoin(options) : List.copyOf(new TreeSet<>(options.peers()));
        String own = options.advertise();
        List<String> others = seeds(own, listed).stream().skip(1).toList();
        if (!isNew && (!replacesLost || others.isEmpty())) {
            return;
        }
        // A node that cannot listen must not join, so the address is checked first.
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(address);
        }
        if (others.isEmpty()) {
            throw new NodeStartException("--join contains only this node: use the address of a running node.");
        }
        try (NettyTransport transport =
                new NettyTransport(threads, HandshakePolicy.CLIENT, security.client(), () -> {})) {
            if (!isNew && !ClusterJoin.findsCluster(transport, others)) {
                return;
            }
            JoinRequest request = isNew
                    ? joinRequest().build()
                    : joinRequest()
                            .setFounder(listed.indexOf(own) + 1)
                            .setReplaceLost(true)
                            .build();
            String option = (options.join().isEmpty() ? "--peers " : "--join ")
                    + String.join(",", others)
                    + (isNew && options.join().isEmpty() ? ", which lacks this node's " + own + "," : "");
            JoinResponse joined =
                    ClusterJoin.ask(transport, scheduler, option, others, request, options.joinTimeoutMs(), notice);
            if (isNew && options.role() == StoreRole.WITNESS && joined.getClusterVersion() < ClusterVersion.WITNESSES) {
                throw new NodeStartException("The cluster does not know witnesses yet: upgrade all its nodes first.");
            }
            // An initial member that starts for the first time receives its Store later.
            if (isNew || !joined.getInit().getStoreIdsList().contains(joined.getStoreId())) {
                StoreIdentity.keep(directory, ClusterRecord.join(data, joined));
            }
        }
    }

    private void rejectCopy(KnownCluster known, Consumer<String> notice) {
        CopyCheck.check(
                () -> new NettyTransport(threads, HandshakePolicy.CLIENT, security.client(), () -> {}),
                known,
                options.advertise(),
                namedNodes(),
                options.joinTimeoutMs(),
                notice);
    }

    private <T extends AutoCloseable> T keep(T part) {
        opened.add(part);
        return part;
    }

    /** Checks logins with the catalog, which this node reads like any client. Null if the node requires no login. */
    private ClientAuthenticator authenticator(String own) {
        if (!security.isEncrypted()) {
            return null;
        }
        return new ClientAuthenticator(
                keep(new NodeKeySpace(this, own, peers, NodeKeySpace.LOGIN_TIMEOUT_MS)),
                store::catalogEpoch,
                security.initialPassword(),
                new SystemClock(),
                keep(new ThreadScheduler("flotilla-login", 1)));
    }

    private static InetSocketAddress address(NodeOptions options) {
        String listen = options.listen();
        InetSocketAddress address = ListenAddress.socket("--listen", listen);
        options.security().check(listen, address.getAddress(), options.advertise());
        return address;
    }

    private void clusterKnown(KnownCluster known) {
        if (listsAllNodes) {
            StoreIdentity.keep(directory, known, peers);
        } else {
            StoreIdentity.keep(directory, known);
        }
        policy.clusterKnown(known);
        accepted.complete(null);
    }

    private Set<String> others(String own, KvStore data) {
        Set<String> all = new TreeSet<>(peers);
        KnownCluster known = ClusterRecord.read(data);
        if (known != null) {
            known.getStoresList().forEach(other -> all.add(other.getAddress()));
        }
        all.removeAll(List.of(own, ""));
        return all;
    }

    /** Returns the addresses that the cluster knows; none before the cluster has started. */
    private CompletableFuture<List<String>> otherNodes() {
        CompletableFuture<List<String>> addresses = new CompletableFuture<>();
        store.otherNodes(addresses::complete);
        return addresses;
    }

    /** Returns the nodes that do not respond, each with the reason. */
    CompletableFuture<List<String>> missing() {
        return missing.find().thenApply(MissingNodes.Found::missing);
    }

    /** Returns the addresses of this node and of the other members of its cluster. */
    List<String> nodes() {
        return seeds(options.advertise(), BoundedWait.of(otherNodes(), 1000, List.of()));
    }

    /** The options, with the addresses that discovery has found. */
    NodeOptions options() {
        return options;
    }

    /** Whether another node may end now. Takes a few seconds at most. */
    boolean isReady() {
        return probes.isReady();
    }

    NodeProbes probes() {
        return probes;
    }

    /** Transfers votes and leaders to other nodes before a stop. The node continues to serve. */
    void handOver() {
        removal.close();
        sessions.beginToLeave();
        departure.handOver();
    }

    /** Like {@link #handOver}, immediately before the stop. An ephemeral Store leaves its cluster. */
    void leave() {
        handOver();
        sessions.awaitIdle();
        if (departure.rescues()) {
            // Their databases write when they close.
            sessions.close();
        }
        departure.leave();
    }

    NodeBackups backups() {
        return backups;
    }

    private boolean isEnding() {
        return departure != null && departure.hasBegun();
    }

    /** Whether the node belongs to a cluster. A node of a new cluster belongs to it when the cluster has started. */
    public boolean hasCluster() {
        return directory.storeId() != 0;
    }

    /** Completes when the node belongs to a cluster. The caller may complete the future itself. */
    CompletableFuture<Void> accepted() {
        return hasCluster() ? CompletableFuture.completedFuture(null) : accepted.copy();
    }

    /** Returns the position in {@code --peers}, from 1; 0 if the list does not identify this node. */
    public int nodeId() {
        return nodeId;
    }

    /** Whether users of other machines may reach this node. */
    boolean isExposed() {
        return exposed;
    }

    /** Returns the name of this node for messages. */
    public String name() {
        return nodeId > 0 && !knowsCluster
                ? "Node " + nodeId + " of " + peers.size()
                : "Store " + Long.toHexString(directory.storeId());
    }

    /**
     * Stops the node. Committed data are on disk. If a part cannot be closed, the other parts are closed nevertheless.
     *
     * @throws IllegalStateException if a part could not be closed
     */
    @Override
    public void close() {
        closeAll(opened);
    }

    /** Closes all parts in reverse order and empties the list. */
    static void closeAll(List<AutoCloseable> parts) {
        IllegalStateException failure = null;
        while (!parts.isEmpty()) {
            try {
                parts.remove(parts.size() - 1).close();
            } catch (Exception e) {
                if (failure == null) {
                    failure = new IllegalStateException("a part of the node cannot be closed: " + e.getMessage(), e);
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /**
     * Whether the node has stopped because of damaged data that a restart repairs, or because the cluster rejects its
     * empty directory. With {@code --replace-lost}, a restart then replaces its Store. An ephemeral node whose Store was removed joins again.
     */
    boolean needsRestart() {
        boolean stopped = store.failure() instanceof StorageException cause
                && cause.kind() == StorageException.Kind.CORRUPT
                && DatabaseRepair.isNoted(directory.dataPath());
        boolean emptied = replacesLost && !hasCluster() && policy.isRejected();
        boolean replaced = startsOver && (store.hasLeft() || policy.isRejected());
        return stopped || emptied || replaced || healing.isRestartWanted();
    }

    /** Whether the Store has stopped because of a failure and its directory contains data. */
    boolean hasStoppedWithData() {
        return store.failure() != null && hasCluster();
    }

    /** Returns the handler of requests from clients in this process. */
    MessageHandler requests() {
        return new Requests(false, null);
    }

    /** Returns the local reads and timestamps that run on the caller's thread. */
    LocalNode local() {
        return store;
    }

    /** Connections to the other nodes for clients in this process. They learn from the Store which nodes are silent. */
    MessageTransport clientTransport() {
        return transport.sibling(policy.ofClients());
    }

    /** Returns the counters of the Store since its start. */
    StoreCounters counters() {
        return store.counters();
    }

    /** Builds the status without requests to other nodes, because it is needed most when they do not respond. */
    private NodeStatusResponse status() {
        NodeStatusResponse.Builder status = ProcessStatus.of(store).toBuilder();
        security.expiresAt()
                .ifPresent(end -> status.putCounters(
                        "certificate_validity_seconds",
                        Duration.between(Instant.now(), end).toSeconds()));
        backups.describe(status);
        return status.addAllOtherNodes(majority.last().asked())
                .addAllMissingNodes(majority.last().missing())
                .setWaitsFor(founding.waitsFor())
                .setSecurityWarning(
                        (security.warning(Instant.now()) + " " + (authenticator == null ? "" : authenticator.warning()))
                                .strip())
                .setServesSessions(sessions.serves())
                .setSessions(sessions.sessionCount())
                .setSessionRequests(sessions.requestCount())
                .build();
    }

    /** Passes messages and requests to the Store, and answers requests for the status of the node. */
    private final class Requests implements MessageHandler {
        private final boolean isOfNetwork;

        /** Null unless a user has logged in. */
        private final UserRights user;

        private final SessionHost.ClientSessions ownSessions;

        Requests(boolean isOfNetwork, UserRights user) {
            this.isOfNetwork = isOfNetwork;
            this.user = user;
            this.ownSessions = sessions.connect(user);
        }

        @Override
        public MessageHandler forConnection(AccessRights rights) {
            return new Requests(true, rights instanceof UserRights ofUser ? ofUser : null);
        }

        @Override
        public void onClose() {

            ownSessions.close();
            inquiries.closed(this);
        }

        @Override
        public void onMessage(Envelope message) {
            store.onMessage(message);
        }

        @Override
        public void onMessage(Handshake sender, Envelope message) {
            store.onMessage(message, policy.storeOf(sender), sender.getAddress());
        }

        @Override
        public void onRequest(Envelope request, Responder responder) {
            onRequest(request, () -> false, responder);
        }

        @Override
        public void onRequest(Envelope request, BooleanSupplier isConnected, Responder responder) {
            if (request.hasStatusRequest()) {
                responder.respond(
                        request.getStatusRequest().getOnlyPresence()
                                ? request
                                : Envelope.newBuilder()
                                        .setStatusResponse(status())
                                        .build());
            } else if (request.hasSessionRequest()) {
                ownSessions.receive(request.getSessionRequest(), responder);
            } else if (request.getPlacementRequest().hasAudit()) {
                responder.respond(AuditLog.report(request.getPlacementRequest().getAudit(), user));
            } else if (request.hasForward()) {
                forwarder.forward(request, responder);
            } else if (request.getPlacementRequest().hasInquiry()) {
                inquiries.receive(request.getPlacementRequest().getInquiry(), this, responder);
            } else if (request.getPlacementRequest().hasNodeBackup()) {
                backups.receive(request.getPlacementRequest().getNodeBackup(), responder);
            } else if (isOfNetwork && isLongRead(request.getRegionRequest())) {
                scans.execute(() -> store.onRequest(request, responder));
            } else {
                store.onRequest(request, isConnected, responder);
            }
        }
    }

    private static boolean isLongRead(RegionRequest request) {
        // The limit is unsigned, and 0 means that there is none.
        int limit = request.getScan().getLimit();
        return (request.hasScan() && (limit <= 0 || limit > SHORT_READ_ROWS))
                || request.getBatchGet().getKeysCount() + request.getBatchGet().getOtherKeysCount() > SHORT_READ_ROWS;
    }

    static long hash(List<String> peers) {
        long hash = 0xcbf29ce484222325L;
        for (byte b : String.join(",", peers).getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (b & 0xff)) * 0x100000001b3L;
        }
        return hash;
    }
}
