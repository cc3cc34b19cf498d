package org.flotilladb.server.node.backup;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.keyspace.ClusterAdmin.StoreLine;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.NodeBackupRequest;
import org.flotilladb.proto.NodeBackupResponse;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.store.Store;
import org.flotilladb.server.node.monitor.BoundedWait;
import org.flotilladb.server.node.monitor.NodeDeparture;

/**
 * Takes the scheduled backups of the cluster while this node leads the Placement Driver. That node is alive, and it learns of a new schedule
 * without a message. Safe for use by many threads.
 */
public final class NodeBackups implements AutoCloseable {
    private static final long MAX_CHECK_NS = TimeUnit.SECONDS.toNanos(30);

    private final Store store;
    private final Set<String> places = new ConcurrentSkipListSet<>();
    private final BackupSchedules schedules;
    private final LastBackup last;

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
            List<String> allowed) {
        this.store = store;
        BackupPeers peers = new BackupPeers(transport, forChecks, store);
        places.addAll(allowed);
        schedules = StoredBackups.followSchedules(new NodeHost(store, peers, cluster, places));
        last = new LastBackup(store, peers, schedules);
    }

    private record NodeHost(
            Store store, BackupPeers peers, Supplier<KeySpace> cluster, Collection<String> allowedPlaces)
            implements ScheduleHost {
        @Override
        public KeySpace keySpace() {
            return cluster.get();
        }

        @Override
        public boolean hasTurn() {
            return store.tryTimestamp() >= 0 && !store.gate().isFrozen();
        }

        @Override
        public String checkAtOtherNodes(long database, long backupMs) {
            List<StoreLine> voters = peers.find().orElse(List.of()).stream()
                    .filter(other -> peers.knowRequests() && other.placement() && other.alive())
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
    public void expectRestore(String database, String source) {
        places.add(source);
        store.gate()
                .forbidInsert(
                        StoredBackups.creationKey(database),
                        "The database " + database
                                + " waits for its restore (RESTORE_FROM). If this lasts, the log of the application with the node "
                                + store.address() + " has the cause.");
    }

    public void opened(String database) {
        store.gate().allowInsert(StoredBackups.creationKey(database));
    }

    public void describe(NodeStatusResponse.Builder status) {
        status.setFailingBackups(schedules.failingCount()).addAllBackupPlaces(places);
    }

    /** Does not block. */
    public void receive(NodeBackupRequest request, Responder responder) {
        CompletableFuture<NodeBackupResponse> response = request.getDatabase() == 0
                ? CompletableFuture.completedFuture(last.take(request.getStep()))
                : checkPlace(request)
                        .thenApply(problem -> NodeBackupResponse.newBuilder()
                                .setProblem(problem)
                                .build());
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
                            : "The place of the backups does not answer: check its volume, or the network.");
        }
        String earlier = before == null ? "" : before.problem.join();
        // A failure of the cluster says nothing about the place.
        CompletableFuture<String> problem = BackupPeers.onOwnThread(
                        () -> schedules.checkPlace(request.getDatabase(), request.getBackupMs()))
                .exceptionally(failure -> earlier);
        checks.put(request.getDatabase(), new PlaceCheck(problem, earlier, System.nanoTime()));
        return BackupPeers.onOwnThread(() -> BoundedWait.of(problem, BackupPeers.TIMEOUT_MS / 2, earlier));
    }

    @Override
    public void close() {
        schedules.close();
    }
}
