package org.flotilladb.server.node.backup;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.keyspace.ClusterAdmin.StoreLine;
import org.flotilladb.proto.LastBackupStep;
import org.flotilladb.proto.NodeBackupRequest;
import org.flotilladb.proto.NodeBackupResponse;
import org.flotilladb.region.store.Store;
import org.flotilladb.server.node.monitor.NodeDeparture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a last backup when all nodes with rows end, or the end of the logs when a stop leaves no majority. "The last backup" in
 * docs/internals/backup-format.md has the steps. The thread that ends the node runs them, and any thread may call {@link #take}.
 */
final class LastBackup implements NodeDeparture.DataRescue {
    private static final Logger LOG = LoggerFactory.getLogger(LastBackup.class);

    /** As long as Spring Boot lets running requests end. An application that hangs must not cost the backup. */
    private static final long APPLICATIONS_NS = TimeUnit.SECONDS.toNanos(30);

    /** Longer than an election, so that a silent node leads no Region. */
    private static final long SILENT_MS = 5000;

    /** Longer than a stop tries to store the last commits. */
    private static final int MAX_FREEZE_MS = 30_000;

    /** Enough for a node to close its port. */
    private static final int STOP_MS = 3000;

    private static final long CLOSE_MS = 2000;
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    /** For failures that time does not mend. The first attempt may have met a scheduled backup. */
    private static final int MAX_REFUSED_ATTEMPTS = 2;

    private final Store store;
    private final BackupPeers peers;
    private final BackupSchedules schedules;

    /** Whether this node is ephemeral, and has begun to end. */
    private volatile boolean isEnding;

    /** The same for a node with a permanent directory. */
    private volatile boolean isStopping;

    private volatile boolean staysFrozen;
    private volatile long thawNs;
    private volatile boolean hasApplicationEnded;
    private volatile boolean hasGivenUp;
    private volatile boolean isStored;
    private final AtomicInteger failedAttempts = new AtomicInteger();
    private String failure = "The time is over, or the other nodes have stopped.";

    LastBackup(Store store, BackupPeers peers, BackupSchedules schedules) {
        this.store = store;
        this.peers = peers;
        this.schedules = schedules;
        store.gate().thawWhen(() -> !staysFrozen && System.nanoTime() - thawNs > 0);
    }

    NodeBackupResponse take(NodeBackupRequest request) {
        boolean isOfStop = request.getFreezeMs() > 0;
        if (request.getStep() == LastBackupStep.LAST_BACKUP_FREEZE && (isEnding || isOfStop)) {
            freeze(request.getFreezeMs());
        } else if (request.getStep() == LastBackupStep.LAST_BACKUP_STORED
                && store.gate().isFrozen()
                // A stop stores only the logs, which is too little for an ephemeral node.
                && !(isEnding && isOfStop)) {
            isStored = true;
        }
        return NodeBackupResponse.newBuilder()
                .setApplicationRuns(isEnding && !hasApplicationEnded)
                .setFrozen(store.gate().isFrozen() || store.isWitness())
                .setVolunteers(hasApplicationEnded && !hasGivenUp)
                .setFailedAttempts(failedAttempts.get())
                .setStopping(isStopping)
                .setKnowsLog(schedules.knowsLog())
                .build();
    }

    /** @param durationMs 0 until the process ends */
    private synchronized void freeze(long durationMs) {
        if (!store.gate().isFrozen()) {
            isStored = false;
        }
        staysFrozen |= durationMs == 0;
        thawNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(durationMs, MAX_FREEZE_MS));
        store.freeze();
    }

    /** Called when a node with a permanent directory begins to stop. From now on no freeze ends. */
    synchronized void beginStop() {
        isStored &= store.gate().isFrozen();
        staysFrozen = true;
        isStopping = true;
    }

    boolean isStopping() {
        return isStopping;
    }

    /** Ends the logs for a node whose stop leaves no majority. The other nodes then accept no commit until this one is gone. */
    void runBeforeStop(BooleanSupplier isWanted, long deadlineNs) {
        if (!isStored) {
            run(isWanted, deadlineNs);
            // The majority may return, so the nodes that stay thaw soon.
            NodeBackupRequest.Builder thaw =
                    request(LastBackupStep.LAST_BACKUP_FREEZE).setFreezeMs(STOP_MS);
            peers.addresses().stream()
                    .map(address -> peers.send(address, thaw, BackupPeers.TIMEOUT_MS))
                    .toList()
                    .forEach(sent -> Waits.hasEnded(sent, BackupPeers.TIMEOUT_MS));
        }
    }

    @Override
    public CompletableFuture<Boolean> prepare() {
        isEnding = true;
        return BackupPeers.onOwnThread(schedules::prepareLast);
    }

    @Override
    public boolean run(BooleanSupplier isWanted, long deadlineNs) {
        hasApplicationEnded = true;
        boolean hasClosed = false;
        long patienceEndNs = System.nanoTime() + Math.min(APPLICATIONS_NS, (deadlineNs - System.nanoTime()) / 2);
        while (!isStored && isWanted.getAsBoolean()) {
            boolean waits = !isStopping
                    && !store.gate().isFrozen()
                    && System.nanoTime() - patienceEndNs < 0
                    && !askAll(LastBackupStep.LAST_BACKUP_ASK).all(node -> !node.getApplicationRuns());
            if (!waits) {
                if (!hasClosed) {
                    // The log has gone on while the applications wrote. After the freeze no job could be released.
                    hasClosed = true;
                    Waits.hasEnded(
                            Workers.onOwnThread("flotilla-backup", Executors.callable(schedules::close)), CLOSE_MS);
                }
                Round round = askAll(LastBackupStep.LAST_BACKUP_FREEZE);
                if (round.all(node -> !node.getVolunteers())) {
                    return true;
                }
                if (!isStored
                        && round.all(NodeBackupResponse::getFrozen)
                        && round.writer().equals(store.address())) {
                    attempt(round, isWanted, deadlineNs);
                }
            }
            LockSupport.parkNanos(POLL_NS);
        }
        return isStored;
    }

    /** @param responses of this node and the others, by address; empty if one is missing that may lead a Region */
    private record Round(List<StoreLine> others, Map<String, NodeBackupResponse> responses) {

        boolean all(Predicate<NodeBackupResponse> condition) {
            return !responses.isEmpty() && responses.values().stream().allMatch(condition);
        }

        /** The nodes take turns, because only some may reach the place. */
        String writer() {
            return responses.entrySet().stream()
                    .filter(each -> each.getValue().getVolunteers())
                    .min(Comparator.<Map.Entry<String, NodeBackupResponse>>comparingInt(
                                    each -> each.getValue().getFailedAttempts())
                            .thenComparing(Map.Entry::getKey))
                    .map(Map.Entry::getKey)
                    .orElse("");
        }
    }

    private NodeBackupRequest.Builder request(LastBackupStep step) {
        return NodeBackupRequest.newBuilder().setStep(step).setFreezeMs(isStopping ? MAX_FREEZE_MS : 0);
    }

    private Round askAll(LastBackupStep step) {
        Optional<List<StoreLine>> found = peers.find();
        List<StoreLine> others = found.orElse(List.of());
        Map<String, NodeBackupResponse> responses = peers.ask(others, request(step));
        responses.put(store.address(), take(request(step).build()));
        boolean isComplete = found.isPresent()
                && others.stream()
                        .allMatch(other -> responses.containsKey(other.address()) || other.silentMs() >= SILENT_MS);
        return new Round(others, isComplete ? responses : Map.of());
    }

    private void attempt(Round frozen, BooleanSupplier isWanted, long deadlineNs) {
        List<BackupSchedules.LastFailure> failures = Waits.resultOr(
                BackupPeers.onOwnThread(
                                () -> isStopping ? schedules.endLogs() : schedules.takeLast(failedAttempts.get() > 0))
                        .exceptionally(e -> List.of(new BackupSchedules.LastFailure(e.getMessage(), true))),
                TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime()),
                List.of(new BackupSchedules.LastFailure("It has not ended within the time limit.", false)));
        if (failures.isEmpty()) {
            confirm(frozen, isWanted);
            return;
        }
        String earlier = failure;
        failure = failures.stream().map(BackupSchedules.LastFailure::message).collect(Collectors.joining(" "));
        if (!failure.equals(earlier)) {
            LOG.warn("An attempt of the last backup has failed: {}", failure);
        }
        int attempts = failedAttempts.incrementAndGet();
        // A permanent directory keeps the commits, so they are no reason to delay its stop.
        hasGivenUp = isStopping
                || (attempts >= MAX_REFUSED_ATTEMPTS
                        && failures.stream().noneMatch(BackupSchedules.LastFailure::mayPass));
        if (!hasGivenUp) {
            LockSupport.parkNanos(RETRY_NS);
        }
    }

    /** A node that was not frozen before the backup may have accepted a write. The backup is then taken again. */
    private void confirm(Round frozen, BooleanSupplier isWanted) {
        Round now = askAll(LastBackupStep.LAST_BACKUP_ASK);
        while (now.responses.isEmpty() && isWanted.getAsBoolean()) {
            LockSupport.parkNanos(POLL_NS);
            now = askAll(LastBackupStep.LAST_BACKUP_ASK);
        }
        if (now.all(NodeBackupResponse::getFrozen) && frozen.responses.keySet().containsAll(now.responses.keySet())) {
            isStored = true;
            peers.ask(now.others, request(LastBackupStep.LAST_BACKUP_STORED));
        }
    }

    @Override
    public Optional<String> failure() {
        return isStored ? Optional.empty() : Optional.of(failure);
    }
}
