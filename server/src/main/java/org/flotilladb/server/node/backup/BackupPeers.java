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

    /** From the knowledge of this node, so it needs no majority. */
    List<String> addresses() {
        CompletableFuture<List<String>> addresses = new CompletableFuture<>();
        store.otherNodes(addresses::complete);
        return Waits.resultOr(addresses, TIMEOUT_MS, List.of());
    }

    /** The members of the Placement Driver, also this node. Empty if it does not answer. */
    List<StoreLine> voters() {
        try {
            return cluster.get().clusterAdmin().stores().stream()
                    .filter(StoreLine::placement)
                    .toList();
        } catch (KeySpaceException e) {
            return List.of();
        }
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
        Map<String, CompletableFuture<Optional<NodeBackupResponse>>> asked = new TreeMap<>();
        stores.forEach(other -> asked.put(other.address(), send(other.address(), request, TIMEOUT_MS)));
        Map<String, NodeBackupResponse> responses = new TreeMap<>();
        asked.forEach(
                (address, pending) -> Waits.resultOr(pending, 2 * TIMEOUT_MS, Optional.<NodeBackupResponse>empty())
                        .ifPresent(response -> responses.put(address, response)));
        return responses;
    }

    /** The result is empty if the node has not responded in time. */
    CompletableFuture<Optional<NodeBackupResponse>> send(
            String address, NodeBackupRequest.Builder request, long timeoutMs) {
        Envelope envelope = Envelope.newBuilder()
                .setPlacementRequest(PlacementRequest.newBuilder().setNodeBackup(request))
                .build();
        return transport
                .ask(address, envelope, timeoutMs)
                .thenApply(reply -> Optional.of(reply.response().getPlacementResponse())
                        .filter(PlacementResponse::hasNodeBackup)
                        .map(PlacementResponse::getNodeBackup));
    }

    /** Runs work that a place may block for ever, such as a network file system that does not answer. */
    static <T> CompletableFuture<T> onOwnThread(Supplier<T> work) {
        return Workers.onOwnThread("flotilla-backup", work::get);
    }
}
