package org.flotilladb.server.node.backup;

import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.keyspace.ClusterAdmin.StoreLine;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.NodeBackupRequest;
import org.flotilladb.proto.NodeBackupResponse;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.store.Store;
import org.flotilladb.server.node.monitor.NodeDeparture;

/**
 * Takes the scheduled backups of the cluster while this node leads the Placement Driver. That node is alive, and it learns of a new schedule
 * without a message. Safe for use by many threads.
 */
public final class NodeBackups implements AutoCloseable {
    private static final long MAX_CHECK_NS = TimeUnit.SECONDS.toNanos(30);

    private static final long START_RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    /** In the place of a name: all databases. */
    private static final String ALL = "";

    private final Store store;
    private final Set<String> places = new ConcurrentSkipListSet<>();
    private final BackupSchedules schedules;
    private final LastBackup last;
    private final OrderlyStop stop;
    private final Map<String, RestoreSource> sources = new ConcurrentHashMap<>();

    /** The databases that are about to become copies. Until then they may have the schedule of their original. */
    private final Set<String> pendingCopies = ConcurrentHashMap.newKeySet();

    private final BackupPeers peers;
    private final Supplier<KeySpace> cluster;

    /** The databases in the place of the cluster that clients may not create yet. */
    private final Set<String> saved = new HashSet<>();

    /** Guarded by {@link #saved}. */
    private boolean hasStarted;

    private volatile boolean isServer;
    private volatile boolean grantsJava;
    private volatile boolean isClosed;

    /** The newest check of each database for another node. Guarded by this. */
    private final Map<Long, PlaceCheck> checks = new HashMap<>();

    /** @param earlier what the check before it has found */
    private record PlaceCheck(CompletableFuture<String> problem, String earlier, long beganNs) {}

    /**
     * @param forChecks the same cluster, with a short timeout
     * @param allowed absolute locations
     */
    public NodeBackups(
            Store store,
            MessageTransport transport,
            Supplier<KeySpace> cluster,
            Supplier<KeySpace> forChecks,
            List<String> allowed,
            boolean allowsJava) {
        this.store = store;
        this.cluster = cluster;
        this.grantsJava = allowsJava;
        peers = new BackupPeers(transport, forChecks, store);
        places.addAll(allowed);
        NodeHost host = new NodeHost();
        schedules = StoredBackups.followSchedules(host);
        last = new LastBackup(store, peers, schedules);
        stop = new OrderlyStop(store, peers, schedules, last, host::hasTurn);
    }

    private final class NodeHost implements ScheduleHost {
        @Override
        public KeySpace keySpace() {
            return cluster.get();
        }

        @Override
        public boolean hasTurn() {
            return store.tryTimestamp() >= 0 && !store.gate().isFrozen() && pendingCopies.isEmpty();
        }

        @Override
        public Optional<Map<String, RestoreSource>> sources() {
            return Optional.of(Map.copyOf(sources));
        }

        @Override
        public boolean isServer() {
            return isServer;
        }

        @Override
        public Collection<String> allowedPlaces() {
            return places;
        }

        @Override
        public String checkAtOtherNodes(long database, long backupMs) {
            List<StoreLine> voters = peers.find().orElse(List.of()).stream()
                    .filter(other -> other.placement() && other.alive())
                    .toList();
            return peers
                    .ask(
                            voters,
                            NodeBackupRequest.newBuilder().setDatabase(database).setBackupMs(backupMs))
                    .entrySet()
                    .stream()
                    .filter(each -> !each.getValue().getProblem().isEmpty())
                    .map(each -> "At the node " + each.getKey() + ": "
                            + each.getValue().getProblem())
                    .collect(Collectors.joining(" "));
        }
    }

    public NodeDeparture.DataRescue last() {
        return last;
    }

    /** Keeps clients from creating the database, until {@link #opened}. Its schedule may continue at the source. */
    public void expectRestore(String database, RestoreSource source) {
        if (source.mode() != RestoreSource.Mode.COPY) {
            places.add(source.location());
        } else {
            pendingCopies.add(source.coversCluster() ? ALL : database);
        }
        sources.put(database, source);
        forbidCreation(database);
        if (source.coversCluster()) {
            store.gate().forbidInserts(StoredBackups.creationKey(ALL), waits("A new database may be one that"));
        }
    }

    private void forbidCreation(String database) {
        store.gate().forbidInsert(StoredBackups.creationKey(database), waits("The database " + database));
    }

    private String waits(String subject) {
        return subject
                + " waits for its restore (BACKUPS or RESTORE_FROM). If this lasts, the log of one of the nodes has the cause.";
    }

    /** Lets clients create the databases that the place does not have. This needs no cluster, so it is usually done before they can. */
    private boolean forbidOnlySaved() throws SQLException {
        Set<String> found = StoredBackups.savedDatabases(sources);
        synchronized (saved) {
            if (!hasStarted) {
                saved.addAll(found);
                found.forEach(this::forbidCreation);
                store.gate().allowInserts();
            }
        }
        return true;
    }

    private void allowAll() {
        synchronized (saved) {
            hasStarted = true;
            saved.forEach(this::opened);
            store.gate().allowInserts();
            pendingCopies.remove(ALL);
        }
    }

    /** Switches allow_java on if the operator has asked for it, once. No restore does that, because others may write to its place. */
    public void grantAtStart() {
        if (grantsJava && !ClusterSettings.ALLOW_JAVA.isOn(cluster.get())) {
            ClusterSettings.ALLOW_JAVA.set(cluster.get(), true);
        }
        grantsJava = false;
    }

    /** Does for a server what the first connection does for an application, as soon as the cluster responds. Does not block. */
    public void startDatabases(Consumer<String> fatal) {
        isServer = true;
        if (sources.values().stream().anyMatch(RestoreSource::coversCluster)) {
            // After a failure all names stay forbidden, and a start that needs the place reports the cause.
            var unused = Workers.onOwnThread("flotilla-backup", this::forbidOnlySaved);
        }
        var unused = BackupPeers.onOwnThread(() -> {
            while (!isClosed && !tryStart(fatal)) {
                LockSupport.parkNanos(START_RETRY_NS);
            }
            return sources;
        });
    }

    private boolean tryStart(Consumer<String> fatal) {
        try {
            grantAtStart();
            if (!sources.isEmpty()) {
                StoredBackups.startCluster(sources, cluster.get(), this::opened);
            }
            allowAll();
        } catch (SQLException | RuntimeException | Error e) {
            if ((e instanceof SQLException ? e.getCause() : e) instanceof KeySpaceException cause
                    && cause.kind() != FailureKind.REFUSED) {
                return false;
            }
            fatal.accept(e instanceof SQLException ? e.getMessage() : e.toString());
        }
        return true;
    }

    /** Tells the other nodes that this one, which keeps its directory, will stop. */
    public void beginStop() {
        last.beginStop();
    }

    /**
     * For an orderly end, with which the cluster may end. Takes 20 s at most.
     *
     * @param endWrites closes what still writes in this process
     */
    public void storeChanges(Runnable endWrites) {
        if (last.isStopping()) {
            stop.run(!places.isEmpty(), endWrites);
        } else if (store.tryTimestamp() >= 0 && !store.gate().isFrozen() && pendingCopies.isEmpty()) {
            schedules.storeChanges(() -> peers.find().filter(List::isEmpty).isPresent());
        }
    }

    public void opened(String database) {
        pendingCopies.remove(database);
        store.gate().allowInsert(StoredBackups.creationKey(database));
    }

    public void describe(NodeStatusResponse.Builder status) {
        status.setFailingBackups(schedules.failingCount()).addAllBackupPlaces(places);
        store.gate().forbiddenInsert().ifPresent(status::setPendingRestore);
    }

    /** Does not block. */
    public void receive(NodeBackupRequest request, Responder responder) {
        CompletableFuture<NodeBackupResponse> response;
        if (request.getStoreChanges()) {
            response = stop.storeChanges();
        } else if (request.getDatabase() == 0) {
            response = CompletableFuture.completedFuture(last.take(request));
        } else {
            response = checkPlace(request)
                    .thenApply(problem ->
                            NodeBackupResponse.newBuilder().setProblem(problem).build());
        }
        var unused = response.thenAccept(answer -> responder.respond(Envelope.newBuilder()
                .setPlacementResponse(PlacementResponse.newBuilder().setNodeBackup(answer))
                .build()));
    }

    /** An unreachable bucket fails later than the other node waits. So a slow check answers with the finding of the one before it. */
    private synchronized CompletableFuture<String> checkPlace(NodeBackupRequest request) {
        PlaceCheck before = checks.get(request.getDatabase());
        if (before != null && !before.problem.isDone()) {
            return CompletableFuture.completedFuture(
                    System.nanoTime() - before.beganNs < MAX_CHECK_NS
                            ? before.earlier
                            : "The backup location does not answer: check its volume, or the network.");
        }
        String earlier = before == null ? "" : before.problem.join();
        // A failure of the cluster says nothing about the place.
        CompletableFuture<String> problem = BackupPeers.onOwnThread(
                        () -> schedules.checkPlace(request.getDatabase(), request.getBackupMs()))
                .exceptionally(failure -> earlier);
        checks.put(request.getDatabase(), new PlaceCheck(problem, earlier, System.nanoTime()));
        return BackupPeers.onOwnThread(() -> Waits.resultOr(problem, BackupPeers.TIMEOUT_MS / 2, earlier));
    }

    @Override
    public void close() {
        isClosed = true;
        schedules.close();
    }
}
