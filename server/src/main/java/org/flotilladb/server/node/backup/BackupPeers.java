package org.flotilladb.server.node.backup;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.keyspace.ClusterAdmin.StoreLine;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.NodeBackupRequest;
import org.flotilladb.proto.NodeBackupResponse;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.region.store.Store;

/** The other nodes, as the backups need them. Thread-safe. */
final class BackupPeers {
    static final long TIMEOUT_MS = 2000;

    private final MessageTransport transport;
    private final Supplier<KeySpace> cluster;
    private final Store store;

    /** @param cluster has a short timeout */
    BackupPeers(MessageTransport transport, Supplier<KeySpace> cluster, Store store) {
        this.transport = transport;
        this.cluster = cluster;
        this.store = store;
    }

    boolean knowRequests() {
        return store.clusterVersion() >= ClusterVersion.NODE_BACKUPS;
    }

    /** The other Stores that have a vote or may get one. Empty if the Placement Driver does not answer. */
    Optional<List<StoreLine>> find() {
        try {
            return Optional.of(cluster.get().clusterAdmin().stores().stream()
                    .filter(other -> other.id() != store.storeId()
                            && !Set.of("GONE", "REMOVED").contains(other.state()))
                    .filter(other -> other.regions() > 0
                            || other.placement()
                            || !other.state().startsWith("DRAIN"))
                    .toList());
        } catch (KeySpaceException e) {
            return Optional.empty();
        }
    }

    /** Returns the responses that arrive in time, by address. */
    Map<String, NodeBackupResponse> ask(List<StoreLine> stores, NodeBackupRequest.Builder request) {
        Envelope envelope = Envelope.newBuilder()
                .setPlacementRequest(PlacementRequest.newBuilder().setNodeBackup(request))
                .build();
        Map<String, CompletableFuture<PlacementResponse>> asked = new TreeMap<>();
        for (StoreLine other : stores) {
            asked.put(
                    other.address(),
                    transport
                            .ask(other.address(), envelope, TIMEOUT_MS)
                            .thenApply(reply -> reply.response().getPlacementResponse()));
        }
        Map<String, NodeBackupResponse> responses = new TreeMap<>();
        asked.forEach((address, pending) -> {
            PlacementResponse response =
                    Waits.resultOr(pending, 2 * TIMEOUT_MS, PlacementResponse.getDefaultInstance());
            if (response.hasNodeBackup()) {
                responses.put(address, response.getNodeBackup());
            }
        });
        return responses;
    }

    /** Runs work that a place may block for ever, such as a network file system that does not answer. */
    static <T> CompletableFuture<T> onOwnThread(Supplier<T> work) {
        return Workers.onOwnThread("flotilla-backup", work::get);
    }
}
