package org.flotilladb.server.node;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.base.threads.Repair;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.driver.EmbeddedNode;
import org.flotilladb.driver.NodeConfig;
import org.flotilladb.driver.UrlSetting;
import org.flotilladb.driver.keyspace.ClusterKeySpaces;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.join.CopyIdentity;
import org.flotilladb.server.node.join.DiscoverySettings;
import org.flotilladb.server.node.join.NodeStartException;
import org.flotilladb.server.node.session.SessionLimits;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node of a cluster inside an application, and connects the application's clients to that cluster. Clients call
 * their own node directly. They reach other nodes over the network, like any client.
 */
final class ApplicationNode implements EmbeddedNode {
    private static final Logger LOG = LoggerFactory.getLogger(ApplicationNode.class);
    /** Messages name options of {@code ./flotilla server}. In an application these options are settings of the URL. */
    private static final Pattern OPTION =
            Pattern.compile("--(listen|advertise|peers|join|label|certs|insecure|discover|expect|http)\\b");

    /** Longer than a statement repeats its requests. */
    private static final long LAST_ATTEMPTS_NS = 60_000_000_000L;

    /** Longer than the questions to the other nodes may take. */
    private static final long MISSING_NODES_MS = 10_000;

    private final NodeConfig config;
    private final CompletableFuture<Void> failure = new CompletableFuture<>();
    /** A failed node must not vote. It stops on another thread, because it waits for the thread that reports the failure. */
    private final Repair stopAfterFailure = new Repair("stop a failed node", this::stop);

    private final WarmUp warmUp;
    private final ServerNode node;
    private final InProcessClients clients;

    /** After an Error, {@link #close} is called again. */
    private volatile boolean hasLeft;

    private ApplicationNode(NodeConfig config, WarmUp warmUp) throws SQLException {
        this.config = config;
        this.warmUp = warmUp;
        String certificates = config.text(UrlSetting.CERTS);
        NodeOptions options = NodeOptions.of(config.directory(), config.listen())
                .withAdvertise(config.advertise())
                .withPeers(config.list(UrlSetting.PEERS))
                .withJoin(config.list(UrlSetting.JOIN))
                .withDiscovery(new DiscoverySettings(
                        config.list(UrlSetting.DISCOVER),
                        config.number(UrlSetting.EXPECT),
                        config.number(UrlSetting.START_TIMEOUT_MS)))
                .withWarmUp(warmUp::isRunning)
                .withEphemeral(config.flag(UrlSetting.EPHEMERAL))
                .withBackupPlaces(config.list(UrlSetting.BACKUP_PLACES))
                .withRestores(config.restores())
                .withJavaAllowed(config.flag(UrlSetting.ALLOW_JAVA))
                .withHttp(config.text(UrlSetting.HTTP))
                .withConsole(config.flag(UrlSetting.CONSOLE))
                .withSessions(
                        config.flag(UrlSetting.SERVE_SESSIONS)
                                ? SessionLimits.DEFAULT
                                : SessionLimits.FOR_OTHER_ACCOUNTS)
                .withLostReplaced(config.flag(UrlSetting.REPLACE_LOST))
                .withRole(config.flag(UrlSetting.WITNESS) ? StoreRole.WITNESS : StoreRole.APPLICATION)
                .withLabels(NodeLabels.parse(config.text(UrlSetting.LABEL)))
                .withJoinTimeoutMs(config.number(UrlSetting.START_TIMEOUT_MS))
                .withSecurity(NodeSecurity.of(
                                certificates.isEmpty() ? null : Path.of(certificates),
                                config.flag(UrlSetting.INSECURE),
                                // Without certificates, the first connection applies the variable.
                                certificates.isEmpty() && !config.flag(UrlSetting.INSECURE) ? null : initialPassword())
                        .withSecretFile(config.text(UrlSetting.SECRET_FILE)));
        NodeLimits limits = NodeLimits.ofApplication(
                config.number(UrlSetting.MAX_MEMORY_BYTES),
                config.number(UrlSetting.ROW_CACHE_BYTES),
                config.number(UrlSetting.MAX_DISK_BYTES),
                config.number(UrlSetting.NETWORK_THREADS));
        node = ServerNode.start(options, limits, this::fail, errorMessage -> LOG.info("{}", inSettings(errorMessage)));
        try {
            clients = new InProcessClients(node, node.requests());
            LOG.info("{} listens on {}; data in {}", node.name(), node.options().listen(), config.directory());
            stopAfterFailure.when(this::hasFailed);
        } catch (Error e) {
            node.close();
            throw e;
        }
    }

    private static String initialPassword() {
        String password = System.getenv(DatabaseUsers.PASSWORD_VARIABLE);
        return password == null || password.isBlank() ? null : password;
    }

    /** @throws SQLException with a message for the user */
    static ApplicationNode start(NodeConfig config) throws SQLException {
        WarmUp warmUp = new WarmUp(wantsWarmUp(config));
        ApplicationNode started = null;
        try {
            StoppedDirectories.check(config.directory());
            started = new ApplicationNode(config, warmUp);
            return started;
        } catch (NodeStartException | StorageException e) {
            throw new SQLException(inSettings(e.getMessage()), "08001", 90020, e);
        } finally {
            if (started == null) {
                warmUp.close();
            }
        }
    }

    /** A single node has no other instance that would take its requests meanwhile. */
    private static boolean wantsWarmUp(NodeConfig config) {
        return switch (config.text(UrlSetting.WARM_UP)) {
            case "WAIT" -> true;
            case "OFF" -> false;
            default ->
                Stream.of(UrlSetting.PEERS, UrlSetting.JOIN, UrlSetting.DISCOVER)
                        .anyMatch(list -> !config.list(list).isEmpty());
        };
    }

    /** Replaces the options of the command by the settings of a URL. */
    static String inSettings(String message) {
        return OPTION.matcher(message.replace("--label ", "LABEL=")
                        .replace("--replace-lost", "REPLACE_LOST=TRUE")
                        .replace("--console", "CONSOLE=TRUE")
                        .replace("--witness", "WITNESS=TRUE"))
                .replaceAll(option -> option.group(1).toUpperCase(java.util.Locale.ROOT));
    }

    private void fail(String message) {
        String inSettings = inSettings(message);
        if (failure.completeExceptionally(new StorageException(StorageException.Kind.IO, inSettings))) {
            if (clients != null) {
                stopAfterFailure.request();
            }
            LOG.error("The node in {} has stopped: {}", config.directory(), inSettings);
        }
    }

    @Override
    public KeySpace connect(long startTimeoutMs, long operationTimeoutMs) throws SQLException {
        if (operationTimeoutMs < 1) {
            throw new SQLException("OPERATION_TIMEOUT_MS must be above 0, it is " + operationTimeoutMs + ".", "08001");
        }
        awaitCluster(clients.connect(addresses(), startTimeoutMs), startTimeoutMs);
        if (config.text(UrlSetting.WARM_UP).equals("WAIT")) {
            warmUp.await();
        }
        TransactionClient client = clients.connect(addresses(), operationTimeoutMs);
        client.named(ClusterKeySpaces.thisProcess());
        node.backups().grantAtStart();
        return clients.keySpace(client, this::closed);
    }

    @Override
    public void expectRestore(String database, RestoreSource source) {
        CopyIdentity.note(node.storage.directory, database, source);
        node.backups().expectRestore(database, source);
    }

    @Override
    public void opened(String database) {
        node.backups().opened(database);
    }

    @Override
    public boolean beganAsFile() {
        KnownCluster known = ClusterRecord.read(node.storage.data);
        return known != null
                && known.getInit().getNodeAddressesList().stream()
                        .anyMatch(address -> address.startsWith(EmbeddedNodes.FILE_ADDRESS));
    }

    private List<String> addresses() {
        List<String> addresses = new ArrayList<>(List.of(node.options().advertise()));
        addresses.addAll(config.list(UrlSetting.PEERS));
        addresses.addAll(config.list(UrlSetting.JOIN));
        addresses.addAll(node.nodes());
        return addresses.stream().distinct().toList();
    }

    /**
     * Waits for a timestamp, which a cluster gives only after it has started and while it has a majority. It gives a
     * timestamp to any client, so a node without data also waits until the cluster has accepted it.
     */
    private void awaitCluster(TransactionClient client, long startTimeoutMs) throws SQLException {
        long beganNs = System.nanoTime();
        CompletableFuture<Long> first = client.placement().timestamp();
        CompletableFuture<Void> accepted = node.accepted();
        failure.whenComplete((never, cause) -> {
            first.completeExceptionally(cause);
            accepted.completeExceptionally(cause);
        });
        try {
            first.get();
            long leftNs = TimeUnit.MILLISECONDS.toNanos(startTimeoutMs) - (System.nanoTime() - beganNs);
            accepted.get(Math.max(0, leftNs), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new SQLException(
                    "The cluster answers, but has not accepted this node within " + startTimeoutMs
                            + " ms (START_TIMEOUT_MS): look for the reason in the log of this node and of the others.",
                    "08001",
                    90067,
                    e);
        } catch (ExecutionException e) {
            String message = hasFailed() ? failure() : whyNoCluster(e.getCause(), startTimeoutMs);
            throw new SQLException(message, "08001", 90067, e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLException("The thread was interrupted while it waited for the cluster.", "08001", 90067, e);
        }
    }

    private String whyNoCluster(Throwable cause, long startTimeoutMs) {
        List<String> missing = Waits.resultOr(node.missing(), MISSING_NODES_MS, List.of());
        String what = "The cluster did not answer within " + startTimeoutMs + " ms (START_TIMEOUT_MS): ";
        if (missing.isEmpty()) {
            return what + cause.getMessage();
        }
        return what + "no answer from " + inSettings(String.join(" and ", missing)) + ". "
                + (node.hasCluster()
                        ? "Start these nodes: a cluster needs most of its nodes."
                        : "Start these nodes, or correct PEERS: a new cluster starts when all nodes of PEERS run.");
    }

    /** Returns the error for statements on open connections if the node has stopped because of a failure, or null. */
    private RuntimeException closed() {
        String cause = failure();
        return cause == null
                ? null
                : new IllegalStateException(
                        cause + " This connection is closed; a new one starts the node again.", node.error());
    }

    @Override
    public String failure() {
        return hasFailed()
                ? failure.handle((never, cause) -> cause.getMessage()).join()
                : null;
    }

    private boolean hasFailed() {
        return failure.isCompletedExceptionally();
    }

    @Override
    public boolean hasStoppedByError() {
        return hasFailed() && node.error() != null;
    }

    @Override
    public boolean isReady() {
        return !hasFailed() && node.isReady();
    }

    @Override
    public void handOver() {
        if (!hasFailed()) {
            node.handOver();
        }
    }

    @Override
    public void close() {
        try {
            if (!hasFailed() && !hasLeft) {
                hasLeft = true;
                node.leave();
            }
        } finally {
            stop();
        }
    }

    private synchronized void stop() {
        if (node.hasStoppedWithData()) {
            StoppedDirectories.add(config.directory());
        }
        // The transport closes before the node. Running statements then fail and do not send requests to other nodes.
        clients.disconnect();
        try (warmUp) {
            node.close();
        } catch (IllegalStateException e) {
            LOG.warn("The node in {} did not stop cleanly; committed data are on disk", config.directory(), e);
        } finally {
            if (hasFailed()) {
                // Running statements learn by their next attempt that the node has stopped.
                clients.scheduler().schedule(LAST_ATTEMPTS_NS, clients::close);
            } else {
                clients.close();
            }
        }
        stopAfterFailure.close();
    }
}
