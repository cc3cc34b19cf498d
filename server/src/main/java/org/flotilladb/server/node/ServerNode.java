package org.flotilladb.server.node;

import java.io.IOException;
import java.net.BindException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.engine.factory.TestedH2;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.storage.rocksdb.DatabaseRepair;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.backup.NodeBackups;
import org.flotilladb.server.node.http.HttpPort;
import org.flotilladb.server.node.join.ListenAddress;
import org.flotilladb.server.node.join.NodeHandshake;
import org.flotilladb.server.node.join.NodeStartException;
import org.flotilladb.server.node.join.PeersList;
import org.flotilladb.server.node.join.StoreIdentity;
import org.flotilladb.server.node.monitor.MissingNodes;

/**
 * A node of a cluster: a data directory, a Store with its peer of the Placement Driver, and the network. {@link ServerMain} runs it as a
 * process, {@link ApplicationNode} inside an application.
 *
 * <p>It starts in three steps: {@link NodeStorage}, {@link NodeMembership} and {@link NodeServices}. Its port opens last, because requests
 * may use all parts. The parts close in the reverse order, also after a failed start. They run on their own threads, and one thread at a
 * time may call {@link #close}.
 */
public final class ServerNode implements AutoCloseable {
    final NodeParts parts = new NodeParts();
    final NodeSecurity security;
    final NodeStorage storage;
    final NodeMembership.Position position;
    final NodeHandshake policy;
    final NettyTransport transport;
    final Store store;
    final NodeProbes probes;
    final boolean startedEmpty;

    private final DataDirectory directory;
    private final NodeMembership membership;
    private final NodeServices services;

    /** With the addresses that discovery has found. */
    private final NodeOptions options;

    /** Completes when the directory belongs to a Store of a cluster. */
    private final CompletableFuture<Void> accepted = new CompletableFuture<>();

    private final boolean exposed;

    /** Whether the Store has begun in a cluster whose nodes may know no login on loopback. */
    private volatile boolean beganUpgrading;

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
        try {
            TestedH2.require();
        } catch (SQLException e) {
            throw new NodeStartException(e.getMessage());
        }
        return new ServerNode(options, limits, fatal, notice);
    }

    private ServerNode(NodeOptions wanted, NodeLimits limits, Consumer<String> fatal, Consumer<String> notice) {
        PeersList.check(wanted.peers());
        security = wanted.security().forStart(wanted.discovery().names(), this::isUpgrading);
        if (!wanted.discovery().isOn()) {
            NodeMembership.address(wanted);
        }
        Path path = wanted.data();
        if (StoreDirectories.haveSeveralStores(path)) {
            throw new NodeStartException("The database in " + path + " has several Stores, in " + path
                    + "/node-1 and so on: start one server for each of these directories, each with the same"
                    + " --peers.");
        }
        boolean started = false;
        try {
            probes = new NodeProbes(parts, wanted::warmsUp);
            NodeConsole console = wanted.console() ? parts.keep(new NodeConsole(wanted, security)) : null;
            serveHttp(wanted.http(), console, notice);
            directory = parts.keep(DataDirectory.open(path));
            parts.keep(this::clearIfLeft);
            NettyThreads threads = parts.network("flotilla-net", limits.networkThreads());
            NodeLobby lobby = wanted.discovery().isOn()
                    ? parts.keep(new NodeLobby(wanted.discovery(), directory, threads, security, notice))
                    : null;
            options = lobby == null ? wanted : withOwnAddress(wanted, lobby);
            membership = new NodeMembership(options, directory, threads, security, lobby, notice);
            exposed = security.isExposed(membership.address().getAddress());
            membership.clearIfRemoved();
            startedEmpty = directory.storeId() == 0;
            if (startedEmpty && (console != null || !options.http().isEmpty())) {
                probes.startsEmpty();
            }

            storage = new NodeStorage(directory, options.acceptLostLog(), limits, parts);

            position = membership.enter(storage.data, storage.scheduler);
            KnownCluster known = ClusterRecord.read(storage.data);
            policy = new NodeHandshake(
                    directory,
                    position.nodeId(),
                    position.peers(),
                    position.listHash(),
                    message -> rejected(message, fatal));
            transport = parts.keep(new NettyTransport(threads, policy, security.client(), () -> {}));
            StoreSettings settings = membership.storeSettings(position.nodeId(), position.peers());
            store = storage.openStore(
                    settings.withSplits(options.splits()), threads, transport, this::clusterKnown, fatal);
            policy.serves(store);
            beganUpgrading = known != null && known.getClusterVersion() < ClusterVersion.LOOPBACK_LOGIN;
            services = new NodeServices(this, fatal, notice);
            if (lobby != null) {
                lobby.close();
            }
            services.start(threads, membership.address(), probes);
            if (console != null) {
                // Kept again, so that its connections close while the node still serves them.
                parts.keep(console).nodeStarted(options.advertise(), services.sessions.serves(null));
            }
            parts.started(error -> {
                store.taskFailed(error);
                fatal.accept("The node stops: " + store.failure().getMessage());
            });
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

    private boolean isUpgrading() {
        return beganUpgrading && store.clusterVersion() < ClusterVersion.LOOPBACK_LOGIN;
    }

    private void serveHttp(String address, NodeConsole console, Consumer<String> notice) {
        try {
            if (console != null) {
                HttpPort port = parts.keep(console.listen(probes.pages()));
                notice.accept("Console: " + console.address(port));
            } else if (!address.isEmpty()) {
                parts.keep(new HttpPort(ListenAddress.socket("--http", address), probes.pages()));
            }
        } catch (IOException e) {
            throw new NodeStartException("Cannot listen on " + address + " (" + e.getMessage()
                    + "): stop the other process or choose another --http.");
        }
    }

    private NodeOptions withOwnAddress(NodeOptions wanted, NodeLobby lobby) {
        probes.startWaitsFor(lobby::waitsFor);
        ListenAddress own = lobby.open(new ListenAddress(wanted.listen(), wanted.advertise()));
        return wanted.withListen(own.listen()).withAdvertise(own.advertise());
    }

    private void rejected(String message, Consumer<String> fatal) {
        // The other nodes reject a Store that has left as planned.
        if (services == null || !services.departure.hasBegun()) {
            boolean startsOver = membership.startsOver() && policy.isRemoved();
            fatal.accept(message
                    + (startsOver
                            ? " This node is ephemeral: it empties its directory now, and joins at its next start."
                            : ""));
        }
    }

    private void clearIfLeft() {
        if (store != null && membership.startsOver() && (store.hasLeft() || policy.isRemoved())) {
            directory.clear();
        }
    }

    private static NodeStartException cannotListen(String listen, BindException e) {
        return new NodeStartException(
                "Cannot listen on " + listen + " (" + e.getMessage()
                        + "): the port is in use or the address is not of this machine; stop the other process or choose another --listen.");
    }

    private void clusterKnown(KnownCluster known) {
        if (membership.listsAllNodes()) {
            StoreIdentity.keep(directory, known, position.peers());
        } else {
            StoreIdentity.keep(directory, known);
        }
        policy.clusterKnown(known);
        accepted.complete(null);
    }

    /** Returns the addresses that the cluster knows; none before the cluster has started. */
    CompletableFuture<List<String>> otherNodes() {
        CompletableFuture<List<String>> addresses = new CompletableFuture<>();
        store.otherNodes(addresses::complete);
        return addresses;
    }

    /** Returns the nodes that do not respond, each with the reason. */
    CompletableFuture<List<String>> missing() {
        return services.missing.find().thenApply(MissingNodes.Found::missing);
    }

    /** Returns the addresses of this node and of the other members of its cluster. */
    List<String> nodes() {
        return NodeMembership.seeds(options.advertise(), Waits.resultOr(otherNodes(), 1000, List.of()));
    }

    /** The options, with the addresses that discovery has found. */
    NodeOptions options() {
        return options;
    }

    /** Whether another node may end now. Takes a few seconds at most. */
    boolean isReady() {
        return probes.isReady();
    }

    /** Transfers votes and leaders to other nodes before a stop. The node continues to serve. */
    void handOver() {
        services.handOver();
    }

    /** Like {@link #handOver}, immediately before the stop. An ephemeral Store leaves its cluster. */
    void leave() {
        if (!options.ephemeral()) {
            services.backups.beginStop();
        }
        handOver();
        services.sessions.awaitIdle();
        if (services.departure.rescues()) {
            // Their databases write when they close.
            services.sessions.close();
        }
        services.departure.leave();
        services.backups.storeChanges(services.sessions::close);
    }

    NodeBackups backups() {
        return services.backups;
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
        return position.nodeId();
    }

    /** Whether users of other machines may reach this node. */
    boolean isExposed() {
        return exposed;
    }

    /** Returns the name of this node for messages. */
    public String name() {
        return nodeId() > 0 && !position.knowsCluster()
                ? "Node " + nodeId() + " of " + position.peers().size()
                : "Store " + Long.toHexString(directory.storeId());
    }

    /**
     * Stops the node. Committed data are on disk. If a part cannot be closed, the other parts are closed nevertheless.
     *
     * @throws IllegalStateException if a part could not be closed
     */
    @Override
    public void close() {
        parts.close();
    }

    /**
     * Whether the node has stopped because of damaged data that a restart repairs, or because the cluster rejects its
     * empty directory. With {@code --replace-lost}, a restart then replaces its Store. An ephemeral node whose Store was removed joins again.
     */
    boolean needsRestart() {
        boolean stopped = store.failure() instanceof StorageException cause
                && cause.kind() == StorageException.Kind.CORRUPT
                && DatabaseRepair.isNoted(directory.dataPath());
        boolean emptied = membership.replacesLost() && !hasCluster() && policy.isRejected();
        boolean replaced = membership.startsOver() && (store.hasLeft() || policy.isRejected());
        return stopped || emptied || replaced || services.healing.isRestartWanted();
    }

    /** The Error or stall that has stopped the node, or null. A restart repairs that. */
    Error error() {
        return Mishaps.errorOf(store.failure());
    }

    /** Whether the Store has stopped because of a failure and its directory contains data. */
    boolean hasStoppedWithData() {
        return store.failure() != null && hasCluster();
    }

    /** Returns the handler of requests from clients in this process. */
    MessageHandler requests() {
        return services.requests();
    }

    /** Returns the local reads and timestamps that run on the caller's thread. */
    LocalNode local() {
        return store;
    }

    /** Connections to the other nodes for clients in this process. They learn from the Store which nodes are silent. */
    MessageTransport clientTransport() {
        return transport.sibling(policy.ofClients());
    }
}
