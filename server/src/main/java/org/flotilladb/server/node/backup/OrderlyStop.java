package org.flotilladb.server.node.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.keyspace.ClusterAdmin.StoreLine;
import org.flotilladb.proto.NodeBackupRequest;
import org.flotilladb.proto.NodeBackupResponse;
import org.flotilladb.region.store.Store;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the last commits stored before a node with a permanent directory stops, because the cluster may end with it. "An orderly stop" in
 * docs/internals/backup-format.md has the steps. The thread that stops the node calls {@link #run}, and any thread {@link #storeChanges}.
 */
final class OrderlyStop {
    private static final Logger LOG = LoggerFactory.getLogger(OrderlyStop.class);
    private static final long LIMIT_MS = 20_000;

    /** Longer than an election. */
    private static final long SILENT_MS = 3000;

    /** An address that is no longer in use may swallow a request, while another node becomes the leader. */
    private static final long ROUND_NS = TimeUnit.SECONDS.toNanos(5);

    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Store store;
    private final BackupPeers peers;
    private final BackupSchedules schedules;
    private final LastBackup last;
    private final BooleanSupplier hasTurn;

    OrderlyStop(Store store, BackupPeers peers, BackupSchedules schedules, LastBackup last, BooleanSupplier hasTurn) {
        this.store = store;
        this.peers = peers;
        this.schedules = schedules;
        this.last = last;
        this.hasTurn = hasTurn;
    }

    /** Answers a node that stops, which may be this one. Does not block. */
    CompletableFuture<NodeBackupResponse> storeChanges() {
        CompletableFuture<Boolean> stored = hasTurn.getAsBoolean()
                ? BackupPeers.onOwnThread(() -> schedules.storeChanges(() -> false))
                        .exceptionally(failure -> false)
                : CompletableFuture.completedFuture(false);
        return stored.thenApply(isStored -> NodeBackupResponse.newBuilder()
                .setStored(isStored)
                .setKnowsLog(schedules.knowsLog())
                .build());
    }

    /**
     * @param namesPlace whether the settings of this node suggest a log, so that the stop waits for an election
     * @param endWrites closes what still writes in this process
     */
    void run(boolean namesPlace, Runnable endWrites) {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LIMIT_MS);
        BooleanSupplier mayWait = () -> System.nanoTime() - deadlineNs < 0
                && store.placementSilentMs() < SILENT_MS
                && store.failure() == null
                && !Thread.currentThread().isInterrupted();
        boolean hasLog = awaitStored(
                namesPlace, () -> mayWait.getAsBoolean() && !store.gate().isFrozen());
        if (store.gate().isFrozen()) {
            // Another node has found that the cluster ends.
            last.runBeforeStop(mayWait, deadlineNs);
        } else if (hasLog && endsMajority()) {
            endWrites.run();
            last.runBeforeStop(mayWait, deadlineNs);
        }
    }

    /** Returns whether the cluster has a log, and its leader has stored the commits up to now. */
    private boolean awaitStored(boolean namesPlace, BooleanSupplier mayWait) {
        List<String> others = peers.addresses();
        boolean expectsLog = namesPlace;
        List<CompletableFuture<Optional<NodeBackupResponse>>> asked = new ArrayList<>();
        while (mayWait.getAsBoolean()) {
            asked.add(storeChanges().thenApply(Optional::of));
            others.forEach(address ->
                    asked.add(peers.send(address, NodeBackupRequest.newBuilder().setStoreChanges(true), LIMIT_MS)));
            long endNs = System.nanoTime() + ROUND_NS;
            while (arrived(asked).noneMatch(NodeBackupResponse::getStored)
                    && !asked.stream().allMatch(CompletableFuture::isDone)
                    && System.nanoTime() - endNs < 0
                    && mayWait.getAsBoolean()) {
                LockSupport.parkNanos(POLL_NS);
            }
            boolean hasEnded = asked.stream().allMatch(CompletableFuture::isDone);
            List<NodeBackupResponse> responses = arrived(asked).toList();
            if (responses.stream().anyMatch(NodeBackupResponse::getStored)) {
                return responses.stream().anyMatch(each -> each.getStored() && each.getKnowsLog());
            }
            expectsLog |= responses.stream().anyMatch(NodeBackupResponse::getKnowsLog);
            if (hasEnded && (!expectsLog || (responses.size() == 1 && !others.isEmpty()))) {
                // A node that is left alone has had no commit since the stop before its own.
                return false;
            }
            asked.removeIf(each -> each.isDone() && arrived(List.of(each)).noneMatch(NodeBackupResponse::getStored));
            LockSupport.parkNanos(RETRY_NS);
        }
        if (expectsLog && !store.gate().isFrozen()) {
            LOG.warn(
                    "The last commits may not be in the backups until the cluster runs again: no leader has stored them in time");
        }
        return false;
    }

    private static Stream<NodeBackupResponse> arrived(List<CompletableFuture<Optional<NodeBackupResponse>>> asked) {
        return asked.stream().flatMap(each -> each.getNow(Optional.empty()).stream());
    }

    private boolean endsMajority() {
        List<StoreLine> voters = peers.voters();
        List<StoreLine> others =
                voters.stream().filter(voter -> voter.id() != store.storeId()).toList();
        long staying = peers.ask(others, NodeBackupRequest.newBuilder()).values().stream()
                .filter(response -> !response.getStopping())
                .count();
        return !voters.isEmpty() && 2 * staying <= voters.size();
    }
}
