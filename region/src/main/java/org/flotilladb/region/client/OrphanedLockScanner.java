package org.flotilladb.region.client;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.ListLocksRequest;
import org.flotilladb.proto.ListLocksResponse;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.lock.AsyncCommitCheck;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Finds orphaned locks for the consistency check, without resolving them: the next transaction that reads their keys
 * does this. Thread-safe.
 */
public final class OrphanedLockScanner {
    /** The state of the lock's transaction. */
    public enum End {
        COMMITTED,
        ROLLED_BACK,
        /** The transaction is undecided, and its client has sent no heartbeat within the time to live of its locks. */
        SILENT
    }

    /** An orphaned lock; {@code ageMs} counts from the start of its transaction. */
    public record Left(LockInfo lock, long ageMs, End end) {}

    /**
     * A page of orphaned locks.
     *
     * @param next the start of the next page, or null after the last one
     */
    public record Page(List<Left> locks, byte[] next) {}

    private final RegionClient client;
    private final LockResolver resolver;

    public OrphanedLockScanner(TransactionClient client) {
        this.client = client.regionClient();
        this.resolver = client.resolver();
    }

    /**
     * Orphaned locks in {@code [start, end)}, in key order.
     *
     * @param minAgeMs the minimum age of their transactions
     */
    public CompletableFuture<Page> page(byte[] start, byte[] end, long minAgeMs) {
        long deadlineNs = client.router().deadlineNs();
        return client.placement().timestamp().thenCompose(now -> {
            long nowMs = now >>> LockResolver.TIMESTAMP_LOGICAL_BITS;
            RegionRequest.Builder request = RegionRequest.newBuilder()
                    .setListLocks(ListLocksRequest.newBuilder()
                            .setStart(ByteString.copyFrom(start))
                            .setEnd(ByteString.copyFrom(end))
                            .setMaxStartTs(Math.max(0, nowMs - minAgeMs) << LockResolver.TIMESTAMP_LOGICAL_BITS));
            return client.callKey(start, request, deadlineNs)
                    .thenCompose(response -> checkOwners(response.getListLocks(), nowMs, deadlineNs));
        });
    }

    /** Reads the status of each transaction from its primary, without a side effect on the transaction. */
    private CompletableFuture<Page> checkOwners(ListLocksResponse found, long nowMs, long deadlineNs) {
        TreeMap<Long, CompletableFuture<CheckStatusResponse>> owners = new TreeMap<>();
        for (LockInfo lock : found.getLocksList()) {
            owners.computeIfAbsent(lock.getStartTs(), startTs -> owner(lock, deadlineNs));
        }
        byte[] next =
                found.getResumeKey().isEmpty() ? null : found.getResumeKey().toByteArray();
        return CompletableFuture.allOf(owners.values().toArray(new CompletableFuture<?>[0]))
                .thenApply(done -> {
                    List<Left> left = new ArrayList<>();
                    for (LockInfo lock : found.getLocksList()) {
                        long startMs = lock.getStartTs() >>> LockResolver.TIMESTAMP_LOGICAL_BITS;
                        End end = end(owners.get(lock.getStartTs()).join(), nowMs - startMs);
                        if (end != null) {
                            left.add(new Left(lock, nowMs - startMs, end));
                        }
                    }
                    return new Page(left, next);
                });
    }

    /**
     * The status of the lock's owner; null if it is unavailable because all of the owner's locks have been resolved.
     */
    private CompletableFuture<CheckStatusResponse> owner(LockInfo lock, long deadlineNs) {
        return resolver.status(lock.getPrimary(), lock.getStartTs(), 0, 0, false, deadlineNs)
                .thenCompose(primary -> primary.getAsyncCommit()
                        ? checkSecondaries(lock.getStartTs(), primary, deadlineNs)
                        : CompletableFuture.completedFuture(primary))
                .exceptionally(failure -> {
                    ClientException why = ClientException.of(failure);
                    if (why.kind() == FailureKind.TOO_OLD) {
                        return null;
                    }
                    throw why;
                });
    }

    /** The outcome of an async commit. While a key has no lock, the primary shows whether the client is alive. */
    private CompletableFuture<CheckStatusResponse> checkSecondaries(
            long startTs, CheckStatusResponse primary, long deadlineNs) {
        return AsyncCommitCheck.run(
                        primary.getSecondariesList(),
                        primary.getMinCommitTs(),
                        key -> resolver.status(key, startTs, 0, 0, false, deadlineNs))
                .thenApply(status -> status.getState() == CheckStatusResponse.State.NOT_FOUND ? primary : status);
    }

    /** Null if the client is alive or the lock no longer exists. */
    private static End end(CheckStatusResponse owner, long ageMs) {
        if (owner == null) {
            return null;
        }
        return switch (owner.getState()) {
            case COMMITTED -> End.COMMITTED;
            case ROLLED_BACK -> End.ROLLED_BACK;
            case ALIVE -> owner.getTtlMs() < ageMs ? End.SILENT : null;
            // The primary was not locked, or not yet.
            case NOT_FOUND, UNRECOGNIZED -> End.SILENT;
        };
    }
}
