package org.flotilladb.region.client.commit;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.commit.CommitBatcher.Target;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.LockErrors;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * The prewrites of one transaction, for all commit protocols: creates the requests, waits for the locks of other
 * transactions, and keeps the deadline of the commit. Thread-safe: the Regions respond on any thread.
 */
final class Prewriter {
    private static final long LOCK_WAIT_MS = 1000;
    private static final int FEW_LOCKS = 16;
    private static final int LARGE_ROW_BYTES = 1 << 20;
    private static final int SLOW_LINK_BYTES_PER_MS = 250;

    private final RegionClient client;
    private final LockResolver resolver;
    private final CommitInput transaction;
    private final ByteString primary;
    /** Start timestamps of lock owners that were found alive. */
    private final ConcurrentSkipListSet<Long> liveOwners = new ConcurrentSkipListSet<>();

    private final boolean isLarge;
    private final long locksUntilNs;
    private final BooleanSupplier givesUp;
    private volatile long deadlineNs;
    private volatile boolean maybeExecuted;
    private volatile long committedTs;
    private volatile long minTtlMs;

    /** What a protocol adds to the prewrites of its keys. */
    interface Protocol {
        /** Called before each attempt. */
        void prepare(PrewriteRequest.Builder request, List<Mutation> keys);

        /** Called when these keys have their locks. */
        default void locked(List<Mutation> keys, PrewriteResponse response) {}
    }

    /**
     * @param bulkPrimary null for the usual primary
     * @param lockWaitMs how long to wait for rows that other transactions have locked but not written
     */
    Prewriter(
            RegionClient client,
            LockResolver resolver,
            CommitInput transaction,
            ByteString bulkPrimary,
            long lockWaitMs,
            BooleanSupplier givesUp) {
        this.givesUp = givesUp;
        this.client = client;
        this.resolver = resolver;
        this.transaction = transaction;
        this.primary = bulkPrimary != null ? bulkPrimary : choosePrimary(transaction.buffer());
        this.isLarge = transaction.buffer().isLarge();
        this.deadlineNs = client.router().deadlineNs();
        this.locksUntilNs = client.nowNs() + lockWaitMs * 1_000_000L;
    }

    /** The first written key, otherwise the first locked key. */
    static ByteString choosePrimary(WriteBuffer buffer) {
        ByteString locked = null;
        Iterator<Mutation> keys = buffer.mutations(false);
        while (keys.hasNext()) {
            Mutation mutation = keys.next();
            if (WriteBuffer.writes(mutation.getKind())) {
                return mutation.getKey();
            }
            if (locked == null && mutation.getKind() == MutationKind.LOCK) {
                locked = mutation.getKey();
            }
        }
        return locked != null ? locked : buffer.mutations(false).next().getKey();
    }

    ByteString primary() {
        return primary;
    }

    long startTs() {
        return transaction.startTs();
    }

    /** The deadline of the commit. Progress extends it. */
    long deadlineNs() {
        return deadlineNs;
    }

    /** The deadline applies to progress, not to the whole commit, which may take long for many rows or on a slow link. */
    void extendDeadline() {
        deadlineNs = client.router().deadlineNs();
    }

    boolean isPastDeadline() {
        return client.nowNs() > deadlineNs;
    }

    /** Whether a request of {@link #lockAll} may have written locks that no response has reported. */
    boolean maybeExecuted() {
        return maybeExecuted;
    }

    /** The commit timestamp if a request of {@link #lockAll} has found the transaction committed, otherwise 0. */
    long committedTs() {
        return committedTs;
    }

    /** Lets all locks last until so many bytes have arrived, because no heartbeat can extend a missing primary. */
    void outlastTransfer(long sizeBytes) {
        minTtlMs = ttlMs() + sizeBytes / SLOW_LINK_BYTES_PER_MS;
    }

    PrewriteRequest.Builder request(List<Mutation> keys) {
        for (Mutation key : keys) {
            if (key.getValue().size() > LARGE_ROW_BYTES && key.getKey().equals(primary) && minTtlMs == 0) {
                outlastTransfer(key.getValue().size());
            }
        }
        PrewriteRequest.Builder request = PrewriteRequest.newBuilder();
        // For short lists, the type checks of protobuf's addAll cost more than the elements.
        keys.forEach(request::addMutations);
        liveOwners.forEach(request::addLookedInto);
        transaction.schemaVersions().forEach(request::addPlanned);

        transaction.guards().forEach(request::addGuards);
        if (transaction.owner() != null) {
            request.setOwner(transaction.owner());
        }
        return request.setPrimary(primary)
                .setStartTs(transaction.startTs())
                .setHolderTs(transaction.holderTs())
                .setTtlMs(ttlMs())
                .setMinCommitTs(transaction.minCommitTs())
                .setWaitMs(lockWaitMs())
                .setTransactionSize(transaction.buffer().size())
                .setMakesRoom(transaction.freesSpace());
    }

    /** A Store that waits for a lock must respond before this client's request timeout. */
    private long lockWaitMs() {
        long leftMs = (locksUntilNs - client.nowNs()) / 1_000_000L;
        return Math.max(
                0, Math.min(leftMs, Math.min(LOCK_WAIT_MS, client.settings().requestTimeoutMs() / 2)));
    }

    /** Whether the wait for these locks has timed out. Only its owner releases a lock in a leader's memory. */
    private boolean isWaitOver(List<KeyError> locks) {
        if (locks.stream().noneMatch(error -> error.getLocked().getInMemory())) {
            return isPastDeadline();
        }
        extendDeadline();
        return client.nowNs() - locksUntilNs >= 0 || givesUp.getAsBoolean();
    }

    /** The time to live of a lock counts from the start of the transaction, which may be long ago. */
    long ttlMs() {
        long ageMs = (client.nowNs() - transaction.startedNs()) / 1_000_000L;
        return Math.max(ageMs + client.settings().lockTtlMs(isLarge), minTtlMs);
    }

    /** Prewrites all keys. Completes when no request is in progress, also after a failure. The runs may be null. */
    CompletableFuture<Void> lockAll(CommitBatcher batcher, Protocol protocol, TwoPhaseRuns.Phase runs) {
        return batcher.send(
                true,
                null,
                this::deadlineNs,
                (target, untilNs) -> lock(
                        target, protocol, new RetryBackoff(client.environment().random())),
                runs);
    }

    /** Sends one prewrite, and completes with the keys that must be grouped by Region again. */
    private CompletableFuture<List<Mutation>> lock(Target target, Protocol protocol, RetryBackoff backoff) {
        PrewriteRequest.Builder prewrite = request(target.keys());
        protocol.prepare(prewrite, target.keys());
        RegionRequest.Builder request =
                RegionRequest.newBuilder().setPrewrite(prewrite).setSpansRegions(target.spansRegions());
        return client.router()
                .call(target.route(), request, deadlineNs, this::extendDeadline)
                .thenCompose(result -> {
                    if (result.maybeExecuted()) {
                        maybeExecuted = true;
                    }
                    if (result.failure() != null) {
                        return CompletableFuture.failedFuture(result.failure());
                    }
                    List<Mutation> left = target.keysLeft(result);
                    if (result.regroup()) {
                        return CompletableFuture.completedFuture(left);
                    }
                    PrewriteResponse response = result.response().getPrewrite();
                    if (response.getOnePhaseCommitTs() > 0) {
                        // An earlier attempt in one phase has committed the transaction, or another client has found
                        // all locks of an async commit.
                        committedTs = response.getOnePhaseCommitTs();
                        return CompletableFuture.completedFuture(List.of());
                    }
                    if (response.getErrorsCount() > 0 && !target.spansRegions()) {
                        return awaitLocks(response, backoff).thenCompose(free -> lock(target, protocol, backoff));
                    }
                    List<Mutation> locked = left.isEmpty()
                            ? target.keys()
                            : target.keys().stream()
                                    .filter(key -> !left.contains(key))
                                    .toList();
                    if (!locked.isEmpty()) {
                        protocol.locked(locked, response);
                        extendDeadline();
                    }
                    return response.getErrorsCount() == 0
                            ? CompletableFuture.completedFuture(left)
                            : awaitLocks(response, backoff).thenApply(free -> left);
                });
    }

    /**
     * Handles keys that could not be locked. Completes when the prewrite can be repeated, or fails if the transaction
     * cannot commit.
     */
    CompletableFuture<Void> awaitLocks(PrewriteResponse response, RetryBackoff backoff) {
        List<KeyError> locks = response.getErrorsList();
        for (KeyError error : locks) {
            if (!error.hasLocked()) {
                return CompletableFuture.failedFuture(CommitErrors.rejection(error));
            }
        }
        if (isWaitOver(locks)) {
            return CompletableFuture.failedFuture(
                    LockErrors.timeout(locks.get(0).getLocked()));
        }
        return checkOwners(locks)
                .thenCompose(wait -> wait
                        ? client.later(backoff.nextNs(), () -> CompletableFuture.<Void>completedFuture(null))
                        : CompletableFuture.<Void>completedFuture(null));
    }

    /**
     * Checks the status of the lock owners.
     *
     * @return whether an owner is alive, so that the client must wait
     */
    private CompletableFuture<Boolean> checkOwners(List<KeyError> locks) {
        // One request resolves many locks of a large transaction. A request for each would keep the Store busy with
        // their scans.
        Set<Long> owners = new TreeSet<>();
        List<CompletableFuture<LockResolver.Verdict>> verdicts = new ArrayList<>();
        for (KeyError error : locks) {
            LockInfo lock = error.getLocked();
            if (owners.add(lock.getStartTs()) || lock.getAsyncCommit() || locks.size() <= FEW_LOCKS) {
                verdicts.add(checkOwner(lock));
            }
        }
        return CompletableFuture.allOf(verdicts.toArray(new CompletableFuture<?>[0]))
                .thenApply(done -> verdicts.stream().anyMatch(v -> v.join() == LockResolver.Verdict.WAIT));
    }

    /**
     * Checks one lock owner. The next prewrite names the owner if it is alive. The Store then waits for it and detects
     * deadlocks.
     */
    private CompletableFuture<LockResolver.Verdict> checkOwner(LockInfo lock) {
        return resolver.resolve(lock, 0, deadlineNs).thenApply(verdict -> {
            if (verdict == LockResolver.Verdict.WAIT) {
                liveOwners.add(lock.getStartTs());
            }
            return verdict;
        });
    }
}
