package org.flotilladb.server.node;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.driver.metrics.MetricSource;
import org.flotilladb.driver.metrics.MetricSources;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.netty.NettyServer;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.server.node.access.AuditLog;
import org.flotilladb.server.node.access.ClientAuthenticator;
import org.flotilladb.server.node.access.FirstAdministrator;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.access.UserRights;
import org.flotilladb.server.node.backup.NodeBackups;
import org.flotilladb.server.node.join.NodeHandshake;
import org.flotilladb.server.node.monitor.CorruptionRestart;
import org.flotilladb.server.node.monitor.DiscoveryMonitor;
import org.flotilladb.server.node.monitor.FoundingMonitor;
import org.flotilladb.server.node.monitor.MajorityMonitor;
import org.flotilladb.server.node.monitor.MissingNodes;
import org.flotilladb.server.node.monitor.NodeDeparture;
import org.flotilladb.server.node.monitor.OnlyCopyMonitor;
import org.flotilladb.server.node.monitor.RemovalMonitor;
import org.flotilladb.server.node.monitor.SecurityMonitor;
import org.flotilladb.server.node.session.SessionHost;
import org.flotilladb.server.node.session.SessionLimits;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a node does beside its Store: logins, sessions, backups, the monitors of its health, and the requests that reach them. */
final class NodeServices {
    private static final Logger LOG = LoggerFactory.getLogger(ServerNode.class);
    private static final int SHORT_READ_ROWS = 256;

    final MissingNodes missing;
    final CorruptionRestart healing;
    final NodeBackups backups;
    final SessionHost sessions;
    final NodeDeparture departure;

    private final ServerNode node;
    private final List<String> peers;
    private final Store store;
    private final NodeStorage storage;
    private final NodeSecurity security;
    private final NodeHandshake policy;
    private final NodeParts parts;
    private final RequestForwarder forwarder;
    private final InquiryRelay inquiries;
    private final FoundingMonitor founding;
    private final MajorityMonitor majority;
    private final OnlyCopyMonitor onlyCopy;
    private final RemovalMonitor removal;
    private final NodeKeySpace forChecks;

    private final ClientAuthenticator authenticator;

    /** Completes when clients may create the database main. */
    private final CompletableFuture<?> mayCreate;

    /** @param node has its Store and its connections, but no services yet */
    NodeServices(ServerNode node, Consumer<String> fatal, Consumer<String> notice) {
        this.node = node;
        peers = node.position.peers();
        store = node.store;
        storage = node.storage;
        security = node.security;
        policy = node.policy;
        parts = node.parts;
        NodeOptions options = node.options();
        ThreadScheduler scheduler = storage.scheduler;
        inquiries = new InquiryRelay(parts.scheduler("flotilla-inquiries", 1));
        forwarder = new RequestForwarder(store, node.transport);
        missing = new MissingNodes(node.transport, () -> others(options.advertise(), storage.data));
        founding = parts.keep(
                new FoundingMonitor(scheduler, options.timing().foundingCheckMs(), node::hasCluster, missing, notice));
        majority = parts.keep(new MajorityMonitor(
                        scheduler,
                        options.timing().majorityCheckMs(),
                        store::placementSilentMs,
                        node::otherNodes,
                        missing::find,
                        message -> LOG.warn("{}", message))
                .start());
        onlyCopy = parts.keep(new OnlyCopyMonitor(
                        scheduler, options.timing().majorityCheckMs(), store, message -> LOG.warn("{}", message))
                .start());
        ThreadScheduler logins = parts.scheduler("flotilla-login", 1);
        authenticator = authenticator(logins);
        long timeoutMs = ClientSettings.of(peers).operationTimeoutMs();
        // A witness has no rows, so it would be the slowest place for a session.
        sessions = parts.keep(new SessionHost(
                options.role() == StoreRole.WITNESS ? SessionLimits.NO_SESSIONS : options.sessions(),
                keySpace(timeoutMs),
                options.advertise(),
                node::nodes));
        sessions.onError(parts::fail);
        NodeKeySpace forBackups = keySpace(timeoutMs);
        forChecks = keySpace(NodeKeySpace.LOGIN_TIMEOUT_MS);
        backups = parts.keep(new NodeBackups(
                store, node.transport, forBackups, forChecks, options.backupPlaces(), options.javaAllowed()));
        options.restores().forEach(backups::expectRestore);
        CompletableFuture<?> administrator = security.usesSecret() && security.initialPassword() != null
                ? new FirstAdministrator(forBackups, store.gate(), security.initialPassword(), fatal).createOn(logins)
                : null;
        mayCreate =
                administrator != null && node.startedEmpty ? administrator : CompletableFuture.completedFuture(null);
        removal = parts.keep(new RemovalMonitor(scheduler, store, notice, fatal));
        parts.keep(
                new SecurityMonitor(scheduler, new SystemClock(), security::warning, message -> LOG.warn("{}", message))
                        .start());
        healing = parts.keep(new CorruptionRestart(scheduler, store::hasDamage, storage.directory.dataPath(), fatal));
        if (options.discovery().isOn()
                || !options.join().isEmpty()
                || !options.peers().isEmpty()) {
            parts.keep(new DiscoveryMonitor(this::strangers, missing));
        }
        departure = new NodeDeparture(store, missing, options.ephemeral(), backups.last());
    }

    /** Opens the port, starts the Store, and reports to the probes. */
    void start(NettyThreads threads, InetSocketAddress address, NodeProbes probes) throws IOException {
        parts.keep(NettyServer.bind(
                threads, address, policy, security.server(authenticator, mayCreate), new Requests(true, null)));
        store.start();
        probes.startWaitsFor(() -> ("the other nodes of a new cluster. " + founding.waitsFor()).strip());
        MetricSource metrics = new MetricSource(node.options().advertise(), () -> status(null), values -> {
            values.put("disk_available_bytes", storage.disk.usableBytes());
            values.put("disk_capacity_bytes", storage.disk.capacityBytes());
            MetricSource.surveyCluster(forChecks.get(), values);
        });
        parts.keep(MetricSources.add(metrics)::run);
        parts.keep(MetricSources.add(MetricSource.PROCESS)::run);
        probes.started(store, departure, forChecks, metrics);
        // Kept again, so that a running backup can release its job while the node still serves.
        parts.keep(backups);
    }

    void handOver() {
        removal.close();
        sessions.beginToLeave();
        onlyCopy.watch(departure::handOver);
    }

    /** The handler of requests from this process. */
    MessageHandler requests() {
        return new Requests(false, null);
    }

    private NodeKeySpace keySpace(long timeoutMs) {
        return parts.keep(new NodeKeySpace(() -> new InProcessClients(node, requests()), peers, timeoutMs));
    }

    /** Checks logins with the catalog, which this node reads like any client. */
    private ClientAuthenticator authenticator(ThreadScheduler thread) {
        return new ClientAuthenticator(
                        keySpace(NodeKeySpace.LOGIN_TIMEOUT_MS),
                        store::catalogEpoch,
                        security.initialPassword(),
                        new SystemClock(),
                        thread)
                .exempting(security.relayedLogins());
    }

    /** The named addresses at which this node knows no Store. A node that is alone would otherwise never meet its copies. */
    private Collection<String> strangers() {
        NodeOptions options = node.options();
        List<String> members = node.nodes();
        Set<String> listed = new TreeSet<>(options.discovery().resolve());
        if (members.size() == 1 && node.hasCluster()) {
            listed.addAll(options.join());
            listed.addAll(options.peers());
        }
        listed.removeAll(members);
        return listed;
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

    /**
     * Builds the status without requests to other nodes, because it is needed most when they do not respond.
     *
     * @param user null unless a user has logged in
     */
    private NodeStatusResponse status(UserRights user) {
        NodeStatusResponse.Builder status = ProcessStatus.of(store).toBuilder();
        security.expiresAt()
                .ifPresent(end -> status.putCounters(
                        "certificate_validity_seconds",
                        Duration.between(Instant.now(), end).toSeconds()));
        backups.describe(status);
        return status.addAllOtherNodes(majority.last().asked())
                .addAllMissingNodes(majority.last().missing())
                .setClusterId(storage.directory.clusterId())
                .setWaitsFor(founding.waitsFor())
                .setWarmsUp(node.options().warmsUp())
                .setOnlyCopy(onlyCopy.warning())
                .setSecurityWarning((security.warning(Instant.now()) + " "
                                + (security.isEncrypted() ? authenticator.warning() : ""))
                        .strip())
                .setServesSessions(sessions.serves(user))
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
                                        .setStatusResponse(status(user))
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
                storage.scans.execute(() -> store.onRequest(request, responder));
            } else {
                store.onRequest(request, isConnected, responder);
            }
        }
    }

    static boolean isLongRead(RegionRequest request) {
        // The limit is unsigned, and 0 means that there is none.
        int limit = request.getScan().getLimit();
        return (request.hasScan() && (limit <= 0 || limit > SHORT_READ_ROWS))
                || request.getBatchGet().getKeysCount() + request.getBatchGet().getOtherKeysCount() > SHORT_READ_ROWS;
    }
}
