package org.flotilladb.driver.keyspace;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.driver.health.ClusterHealth;
import org.flotilladb.driver.health.HealthCheck;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.InstanceChannel;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpace.KeyRange;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.SequenceAllocator;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.proto.AuditRequest;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Peer;
import org.flotilladb.region.client.IsolationLevel;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.TransactionClient.RegionPlace;

/** The key space of a cluster or of an embedded database. Safe for use by many threads. */
public final class RegionKeySpace implements KeySpace {
    /** Where the Stores are. */
    public enum Location {
        /** In the memory of this process. */
        MEMORY,
        /** The same, for the warm-up of a node. */
        WARM_UP,
        /** In directories that only this process can use. */
        DIRECTORY,
        /** In directories of this process, which also serves other processes of its user. */
        SHARED_DIRECTORY,
        /** In directories that another process of this user has opened with AUTO_SERVER. */
        GUEST_OF_DIRECTORY,
        /** In processes of this machine that serve several clients. */
        CLUSTER,
        /** In processes that other machines can reach, see {@link KeySpace#isProtected}. */
        PROTECTED_CLUSTER,
        /** In a cluster whose node in this process runs sessions for clients, see {@link KeySpace#servesSessions}. */
        SESSIONS_OF_NODE
    }

    private final TransactionClient client;
    private final Location location;
    private final Supplier<List<NodeCounter>> status;
    private final Supplier<RuntimeException> failure;
    private final Supplier<String> warning;
    private final InstanceChannel instances;
    private final Runnable onClose;
    private final ClusterAdmin cluster;
    private final KeyScope scope;
    private final RegionHistory history;
    private final Function<AuditRequest, CompletableFuture<?>> audit;
    private final AtomicBoolean closed = new AtomicBoolean();
    private boolean isReleased;
    private volatile boolean takesBlocks;
    private volatile String directory = "";
    private volatile IntSupplier failingBackups = () -> 0;
    private volatile BooleanSupplier nodeWarmsUp = () -> false;

    /** Null outside of tests. Set before a view is handed out. */
    private CommitInterceptor interceptor;

    /**
     * @param status returns the status of the nodes
     * @param failure returns the reason why the Stores of this process have stopped, or null
     * @param warning returns a warning for new connections, or null
     * @param onClose closes the resources of the client; runs until it has succeeded once
     */
    public RegionKeySpace(
            TransactionClient client,
            Location location,
            Supplier<List<NodeCounter>> status,
            Supplier<RuntimeException> failure,
            Supplier<String> warning,
            InstanceChannel instances,
            Runnable onClose) {
        this(client, location, status, failure, warning, instances, onClose, KeyScope.ALL, client.placement()::audit);
    }

    /** Returns a view for the sessions that a node runs for clients. It must not be closed. */
    public RegionKeySpace forSessions(KeyScope ofUsers, Consumer<AuditRequest> auditLog) {
        return new RegionKeySpace(
                client, Location.SESSIONS_OF_NODE, status, failure, warning, instances, () -> {}, ofUsers, event -> {
                    auditLog.accept(event);
                    return CompletableFuture.completedFuture(null);
                });
    }

    /** Returns a view whose commits a test decides. Closing it leaves this key space open. */
    public RegionKeySpace interceptedBy(CommitInterceptor ofTest) {
        RegionKeySpace view = new RegionKeySpace(client, location, status, failure, warning, instances, () -> {});
        view.interceptor = ofTest;
        return view;
    }

    private RegionKeySpace(
            TransactionClient client,
            Location location,
            Supplier<List<NodeCounter>> status,
            Supplier<RuntimeException> failure,
            Supplier<String> warning,
            InstanceChannel instances,
            Runnable onClose,
            KeyScope scope,
            Function<AuditRequest, CompletableFuture<?>> audit) {
        this.client = client;
        this.scope = scope;
        this.audit = audit;
        this.cluster = new RegionClusterAdmin(client, this, scope);
        this.location = location;
        this.status = status;
        this.failure = failure;
        this.warning = warning;
        this.instances = instances;
        this.onClose = onClose;
        this.history = new RegionHistory(this, scope);
    }

    /** Returns the transaction client, for its counters. */
    public TransactionClient client() {
        return client;
    }

    @Override
    public StatementTransaction begin(TransactionMode mode) {
        KeySpaceException stopped = failure();
        if (stopped != null) {
            throw stopped;
        }
        return new RegionKeyTransaction(client.begin(isolation(mode)), mode, scope, interceptor);
    }

    /** The modules engine and region do not depend on each other, so each of them has its own enum. */
    private static IsolationLevel isolation(TransactionMode mode) {
        return switch (mode.isolation()) {
            case READ_COMMITTED -> IsolationLevel.READ_COMMITTED;
            case SNAPSHOT -> IsolationLevel.SNAPSHOT;
            case SERIALIZABLE -> IsolationLevel.SERIALIZABLE;
        };
    }

    @Override
    public long catalogEpoch(boolean fresh) {
        if (fresh && client.placement().tryTimestamp() < 0) {
            BlockingCalls.await(client.placement().timestamp());
        }
        return client.placement().catalogEpoch();
    }

    @Override
    public boolean servesNewest() {
        return true;
    }

    @Override
    public void countRemoteQuery(RemoteReadReason reason) {
        client.countRemoteQuery(reason.counterName());
    }

    @Override
    public boolean isUpgrading() {
        return !isOfThisProcess() && client.placement().clusterVersion() < ClusterVersion.JSON_FUNCTIONS;
    }

    @Override
    public boolean isOfThisProcess() {
        return isOnlyClient() || location == Location.SHARED_DIRECTORY;
    }

    private boolean isOnlyClient() {
        return location == Location.MEMORY || isForWarmUp() || location == Location.DIRECTORY;
    }

    /** Whether this is a {@code file:} database that several processes may use. */
    public boolean isSharedDirectory() {
        return location == Location.SHARED_DIRECTORY || isGuest();
    }

    @Override
    public boolean isGuest() {
        return location == Location.GUEST_OF_DIRECTORY;
    }

    /** Lets this process take the values of sequences in blocks. Called before a database is opened. */
    public void takeSequenceBlocks() {
        takesBlocks = true;
    }

    public void setDirectory(String absolutePath) {
        directory = absolutePath;
    }

    @Override
    public String directory() {
        return directory;
    }

    /** For the health of a key space of this process. Nodes report their failing schedules themselves. */
    public void reportBackupsOf(IntSupplier failingSchedules) {
        failingBackups = failingSchedules;
    }

    @Override
    public SequenceAllocator sequenceAllocator() {
        return takesBlocks || isOnlyClient() ? null : new PlacementSequences(client.placement());
    }

    @Override
    public TemporarySpace temporarySpace() {
        TemporarySpace space = client.memory().temporarySpace();
        return space != null ? space : TemporarySpace.unlimited();
    }

    @Override
    public boolean isForWarmUp() {
        return location == Location.WARM_UP;
    }

    public void reportWarmUpOf(BooleanSupplier node) {
        nodeWarmsUp = node;
    }

    @Override
    public boolean awaitsWarmUp() {
        return nodeWarmsUp.getAsBoolean();
    }

    @Override
    public boolean isInMemory() {
        return location == Location.MEMORY;
    }

    @Override
    public boolean isProtected() {
        return location == Location.PROTECTED_CLUSTER || servesSessions();
    }

    @Override
    public boolean servesSessions() {
        return location == Location.SESSIONS_OF_NODE;
    }

    @Override
    public void audit(String database, String user, String sql, String sqlState) {
        AuditReports.send(audit, database, user, sql, sqlState);
    }

    @Override
    public void raiseCatalogEpoch() {
        if (keepsEpochInMemory()) {
            client.environment().local().raiseCatalogEpochInMemory();
        } else {
            BlockingCalls.await(client.placement().raiseCatalogEpoch());
        }
    }

    /** An embedded database has a local node only if it has a single Store. */
    @Override
    public boolean keepsEpochInMemory() {
        return isOnlyClient() && client.environment().local() != null;
    }

    @Override
    public void raiseFence(byte[] prefix, long waitMs) {
        BlockingCalls.await(client.raiseFence(prefix, waitMs));
    }

    @Override
    public byte[] raiseFenceUnlessLocked(byte[] prefix, long waitMs) {
        return BlockingCalls.await(client.raiseFenceUnlessLocked(prefix, waitMs));
    }

    @Override
    public byte[] raiseFenceUnlessGuarded(byte[] prefix, long waitMs) {
        return BlockingCalls.await(client.raiseFenceUnlessGuarded(prefix, waitMs));
    }

    @Override
    public void split(byte[] key) {
        scope.requireWrite(key);
        BlockingCalls.await(client.split(key));
    }

    @Override
    public List<KeyRange> ranges(byte[] start, byte[] end) {
        List<KeyRange> ranges = new ArrayList<>();
        for (RegionPlace place : BlockingCalls.await(client.regions(start, end == null ? new byte[0] : end))) {
            StringBuilder peers = new StringBuilder();
            for (Peer peer : place.region().getPeersList()) {
                peers.append(peers.isEmpty() ? "" : ",").append(Long.toHexString(peer.getStoreId()));
            }
            ranges.add(new KeyRange(
                    place.region().getId(),
                    place.region().getStart().toByteArray(),
                    place.region().getEnd().toByteArray(),
                    place.leaderStoreId(),
                    place.leaderAddress(),
                    peers.toString()));
        }
        return ranges;
    }

    @Override
    public List<NodeCounter> status() {
        return status.get();
    }

    @Override
    public String warning() {
        return warning.get();
    }

    @Override
    public KeySpaceException failure() {
        RuntimeException stopped = failure.get();
        // The kind CLOSED makes connection pools replace the connection. A new connection opens the Stores again.
        return stopped == null ? null : new KeySpaceException(FailureKind.CLOSED, stopped.getMessage(), stopped);
    }

    @Override
    public InstanceChannel instances() {
        return instances;
    }

    /** See {@link HealthCheck}. */
    public ClusterHealth health() {
        if (Mishaps.needOfNewJvm() != null) {
            return ClusterHealth.without(Mishaps.needOfNewJvm());
        }
        KeySpaceException stopped = failure();
        if (stopped != null || closed.get()) {
            return ClusterHealth.without(stopped != null ? stopped.getMessage() : HealthCheck.CLOSED);
        }
        if (awaitsWarmUp()) {
            return ClusterHealth.without("This instance is warming up.");
        }
        if (!isOfThisProcess()) {
            return NodeReports.ask(
                            client.environment().transport(), client.placement().nodes(), HealthCheck.TIMEOUT_MS)
                    .health();
        }
        SortedMap<String, String> missing = new TreeMap<>();
        status().stream()
                .filter(line -> line.name().equals("stopped"))
                .forEach(line -> missing.put(line.node(), line.value()));
        return new ClusterHealth("", client.placement().nodes(), missing, List.of(), failingBackups.getAsInt(), "");
    }

    @Override
    public KeyHistory history() {
        return history;
    }

    @Override
    public void releaseHolds(byte[] prefix) {
        history.release(prefix);
    }

    @Override
    public ClusterAdmin clusterAdmin() {
        return cluster;
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            client.sendDeferredCommit();
            client.withdrawTransactions();
        }
        // After an Error, the next call continues.
        synchronized (closed) {
            if (!isReleased) {
                onClose.run();
                isReleased = true;
            }
        }
    }
}
