package org.flotilladb.region.client.lock;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.CheckStatusRequest;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.JudgeLocksRequest;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.OverdueLocks;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ResolveLockRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.FailPoints;

/**
 * Resolves the locks of other transactions. It reads the status of the owner from the owner's primary key, or from
 * all keys of an async commit, and then commits or rolls back the lock. The reads, commits and lock requests of all transactions share one instance.
 * Thread-safe.
 */
public final class LockResolver {
    /** How to proceed after a lock. */
    public enum Verdict {
        /** The lock is resolved: retry immediately. */
        GONE,
        /** The owner will commit above the reader's timestamp: ignore the lock. */
        BYPASS,
        /** The owner is alive: retry after a pause. */
        WAIT
    }

    public static final int TIMESTAMP_LOGICAL_BITS = 18;
    /** The maximum number of ended transactions in the cache. */
    private static final int MAX_ENDED = 2048;

    /** The empty list of transactions to ignore. */
    public static final long[] NO_STARTS = new long[0];

    private final RegionClient client;
    private final DeferredCommit deferred;

    /** Commit timestamps of ended transactions by start timestamp; 0 for a rollback. Guarded by itself. */
    private final Map<Long, Long> ended = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Long> eldest) {
            return size() > MAX_ENDED;
        }
    };

    public LockResolver(RegionClient client) {
        this.client = client;
        this.deferred = new DeferredCommit(client.environment());
    }

    /** The locks of this client that a later request removes. */
    public DeferredCommit deferred() {
        return deferred;
    }

    /**
     * Resolves a lock.
     *
     * @param readTs the reader's timestamp, above which the owner's commit timestamp is pushed; 0 for a writer
     */
    public CompletableFuture<Verdict> resolve(LockInfo lock, long readTs, long deadlineNs) {
        return resolveFromStatus(lock, readTs, deadlineNs)
                .handle((verdict, failure) -> {
                    if (failure != null && ClientException.of(failure).kind() == FailureKind.TOO_OLD) {
                        // The status of such an old transaction is unavailable, because all of its locks have been
                        // resolved.
                        return CompletableFuture.completedFuture(Verdict.GONE);
                    }
                    return failure == null
                            ? CompletableFuture.completedFuture(verdict)
                            : CompletableFuture.<Verdict>failedFuture(failure);
                })
                .thenCompose(next -> next);
    }

    private CompletableFuture<Verdict> resolveFromStatus(LockInfo lock, long readTs, long deadlineNs) {
        if (lock.getInMemory()) {
            return CompletableFuture.completedFuture(Verdict.WAIT);
        }
        if (readTs > 0 && client.environment().failPoints().hit("locks-unseen")) {
            return CompletableFuture.completedFuture(Verdict.BYPASS);
        }
        if (deferred.sendIfOwner(lock.getStartTs())) {
            return CompletableFuture.completedFuture(Verdict.GONE);
        }
        Long commitTs = knownEnd(lock.getStartTs());
        if (commitTs != null) {
            // This transaction has left several locks: resolves all of its locks in the Region. An async commit has too
            // few to justify the scan.
            return readTs > 0 && commitTs > readTs
                    ? CompletableFuture.completedFuture(Verdict.BYPASS)
                    : resolveLocks(lock, commitTs, lock.getAsyncCommit(), deadlineNs);
        }
        return client.placement()
                .timestamp()
                .thenCompose(now -> expiryTs(lock, now))
                .thenCompose(now -> checkPrimary(lock, readTs, now, deadlineNs)
                        .thenCompose(status -> status.getAsyncCommit()
                                ? resolveAsyncCommit(lock, readTs, now, status, deadlineNs)
                                : handleStatus(lock, readTs, status, deadlineNs)));
    }

    /** The timestamp at which the ttl of a lock is judged; 0 if it does not count, because its process still has a lease. */
    private CompletableFuture<Long> expiryTs(LockInfo lock, long nowTs) {
        if (!lock.hasOwner() || !isExpired(lock.getStartTs(), lock.getTtlMs(), nowTs)) {
            return CompletableFuture.completedFuture(lock.hasOwner() ? 0 : nowTs);
        }
        JudgeLocksRequest.Builder question = JudgeLocksRequest.newBuilder()
                .addOverdue(
                        OverdueLocks.newBuilder().setStartTs(lock.getStartTs()).setOwner(lock.getOwner()));
        return client.placement()
                .call(PlacementRequest.newBuilder().setJudgeLocks(question).build())
                .thenApply(response -> response.getJudgeLocks().getEndedCount() > 0 ? nowTs : 0);
    }

    /**
     * Handles a lock that a read at a timestamp has met.
     *
     * @param bypass start timestamps of the transactions whose locks the read ignores, ascending
     * @return the same list, possibly with the owner of this lock; completes when the read can be retried
     */
    public CompletableFuture<long[]> resolveForRead(
            LockInfo lock, long readTs, long[] bypass, long deadlineNs, RetryBackoff backoff) {
        if (client.nowNs() > deadlineNs) {
            return CompletableFuture.failedFuture(new ClientException(
                    FailureKind.UNAVAILABLE,
                    "a lock of transaction " + lock.getStartTs() + " could not be resolved in time"));
        }
        return resolve(lock, readTs, deadlineNs).thenCompose(verdict -> switch (verdict) {
            case GONE -> CompletableFuture.completedFuture(bypass);
            case BYPASS -> {
                long[] more = Arrays.copyOf(bypass, bypass.length + 1);
                more[bypass.length] = lock.getStartTs();
                Arrays.sort(more);
                yield CompletableFuture.completedFuture(more);
            }
            case WAIT -> client.later(backoff.nextNs(), () -> CompletableFuture.completedFuture(bypass));
        });
    }

    /** The context of a read that ignores the locks of these transactions, see {@link #resolveForRead}. */
    public static Context.Builder context(long[] bypass) {
        Context.Builder context = Context.newBuilder();
        for (long start : bypass) {
            context.addBypassStarts(start);
        }
        return context;
    }

    private CompletableFuture<CheckStatusResponse> checkPrimary(
            LockInfo lock, long readTs, long nowTs, long deadlineNs) {
        boolean expired = isExpired(lock.getStartTs(), lock.getTtlMs(), nowTs);
        return status(lock.getPrimary(), lock.getStartTs(), readTs, nowTs, expired, deadlineNs);
    }

    private static boolean isExpired(long startTs, long ttlMs, long nowTs) {
        return (startTs >>> TIMESTAMP_LOGICAL_BITS) + ttlMs < nowTs >>> TIMESTAMP_LOGICAL_BITS;
    }

    /** Resolves a lock of an async commit whose primary is still locked. */
    private CompletableFuture<Verdict> resolveAsyncCommit(
            LockInfo lock, long readTs, long nowTs, CheckStatusResponse primary, long deadlineNs) {
        if (readTs > 0 && primary.getMinCommitTs() > readTs) {
            return CompletableFuture.completedFuture(Verdict.BYPASS);
        }
        FailPoints bugs = client.environment().failPoints();
        // Heartbeats extend only the lock of the primary.
        boolean expired = isExpired(lock.getStartTs(), primary.getTtlMs(), nowTs);
        if (expired && bugs.hit("async-expired-is-rollback")) {
            return rollBackUnchecked(lock, deadlineNs);
        }
        long callerTs = bugs.hit("async-missing-not-pushed") ? 0 : readTs;
        List<ByteString> keys = bugs.hit("async-secondaries-unchecked") ? List.of() : primary.getSecondariesList();
        return AsyncCommitCheck.run(
                        keys,
                        primary.getMinCommitTs(),
                        key -> status(key, lock.getStartTs(), callerTs, 0, expired, deadlineNs))
                .thenCompose(status -> switch (status.getState()) {
                    case COMMITTED, ROLLED_BACK -> resolveWithPrimary(lock, readTs, status, deadlineNs);
                    case ALIVE, NOT_FOUND, UNRECOGNIZED ->
                        bugs.hit("async-missing-is-rollback")
                                ? rollBackUnchecked(lock, deadlineNs)
                                : CompletableFuture.completedFuture(
                                        status.getPushed() || callerTs != readTs ? Verdict.BYPASS : Verdict.WAIT);
                });
    }

    /** For seeded bugs only. */
    private CompletableFuture<Verdict> rollBackUnchecked(LockInfo lock, long deadlineNs) {
        CheckStatusResponse status = CheckStatusResponse.newBuilder()
                .setState(CheckStatusResponse.State.ROLLED_BACK)
                .build();
        return resolveWithPrimary(lock, 0, status, deadlineNs);
    }

    /** Resolves the primary, too: then one request shows the outcome. */
    private CompletableFuture<Verdict> resolveWithPrimary(
            LockInfo lock, long readTs, CheckStatusResponse status, long deadlineNs) {
        if (!lock.getKey().equals(lock.getPrimary())) {
            // No caller waits for this request. If it fails, the next transaction checks the keys again.
            resolveLocks(lock.toBuilder().setKey(lock.getPrimary()).build(), status.getCommitTs(), true, deadlineNs);
        }
        return handleStatus(lock, readTs, status, deadlineNs);
    }

    /**
     * Reads the status of a transaction from its primary, or from any key of an async commit. Fails if the Region does
     * not respond in time.
     */
    public CompletableFuture<CheckStatusResponse> status(
            ByteString primary, long startTs, long callerTs, long nowTs, boolean rollbackIfMissing, long deadlineNs) {
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setCheckStatus(CheckStatusRequest.newBuilder()
                        .setPrimary(primary)
                        .setStartTs(startTs)
                        .setCallerTs(callerTs)
                        .setCurrentTs(nowTs)
                        .setRollbackIfMissing(rollbackIfMissing));
        return client.callKey(primary.toByteArray(), request, deadlineNs).thenApply(RegionResponse::getCheckStatus);
    }

    private CompletableFuture<Verdict> handleStatus(
            LockInfo lock, long readTs, CheckStatusResponse status, long deadlineNs) {
        return switch (status.getState()) {
            case COMMITTED -> {
                noteEnd(lock.getStartTs(), status.getCommitTs());
                yield readTs > 0 && status.getCommitTs() > readTs
                        ? CompletableFuture.completedFuture(Verdict.BYPASS)
                        : resolveLocks(lock, status.getCommitTs(), true, deadlineNs);
            }
            case ROLLED_BACK -> {
                noteEnd(lock.getStartTs(), 0);
                yield resolveLocks(lock, 0, true, deadlineNs);
            }
            case ALIVE ->
                CompletableFuture.completedFuture(
                        readTs > 0 && status.getMinCommitTs() > readTs ? Verdict.BYPASS : Verdict.WAIT);
            case NOT_FOUND, UNRECOGNIZED ->
                client.environment().failPoints().hit("missing-primary-is-rollback")
                        ? resolveLocks(lock, 0, true, deadlineNs)
                        : CompletableFuture.completedFuture(status.getPushed() ? Verdict.BYPASS : Verdict.WAIT);
        };
    }

    /**
     * Commits or rolls back locks of an ended transaction.
     *
     * @param alone only this lock; otherwise all locks of its transaction in the Region, up to the limit of one request
     */
    private CompletableFuture<Verdict> resolveLocks(LockInfo lock, long commitTs, boolean alone, long deadlineNs) {
        ResolveLockRequest.Builder resolve = ResolveLockRequest.newBuilder()
                .setStartTs(lock.getStartTs())
                .setCommitTs(commitTs)
                .setAsyncCommit(lock.getAsyncCommit());
        if (alone) {
            resolve.addKeys(lock.getKey());
        } else {
            resolve.setFrom(lock.getKey());
        }
        RegionRequest.Builder request = RegionRequest.newBuilder().setResolveLock(resolve);
        return client.callKey(lock.getKey().toByteArray(), request, deadlineNs).thenApply(response -> Verdict.GONE);
    }

    private Long knownEnd(long startTs) {
        synchronized (ended) {
            return ended.get(startTs);
        }
    }

    /**
     * Notes the outcome of a transaction, so that its locks need no status check.
     *
     * @param commitTs 0 for a rollback
     */
    public void noteEnd(long startTs, long commitTs) {
        synchronized (ended) {
            ended.put(startTs, commitTs);
        }
    }
}
