package org.flotilladb.region.client.commit;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.AsyncCommitLimits;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.CommitRequest;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RollbackRequest;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.lock.AsyncCommitCheck;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Commits a transaction over several Regions with one round of prewrites. The transaction is committed when all keys have
 * their locks, at the highest min_commit_ts of these locks. docs/internals/transactions.md has the safety argument.
 *
 * <p>An instance runs once, on the threads that receive its responses.
 */
final class AsyncCommit implements Prewriter.Protocol {
    private final RegionClient client;
    private final LockResolver resolver;
    private final LongConsumer onCommit;
    private final CommitBatcher batcher;
    private final Prewriter prewriter;
    private final ByteString primary;
    private final long startTs;
    private final List<ByteString> secondaries = new ArrayList<>();
    /** The keys whose locks no response has confirmed. Guarded by this. */
    private final TreeSet<ByteString> unconfirmed = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    /** The highest min_commit_ts of the confirmed locks. Guarded by this. */
    private long minCommitTs;
    /** Whether other requests may wait for the locks. */
    private volatile boolean isAwaited;

    AsyncCommit(
            RegionClient client,
            LockResolver resolver,
            LongConsumer onCommit,
            CommitBatcher batcher,
            Prewriter prewriter) {
        this.client = client;
        this.resolver = resolver;
        this.onCommit = onCommit;
        this.batcher = batcher;
        this.prewriter = prewriter;
        this.primary = prewriter.primary();
        this.startTs = prewriter.startTs();
        for (Mutation mutation : batcher.whole()) {
            unconfirmed.add(mutation.getKey());
            boolean isOmitted = client.environment().failPoints().hit("async-locked-key-unlisted")
                    && !WriteBuffer.writes(mutation.getKind());
            if (!mutation.getKey().equals(primary) && !isOmitted) {
                secondaries.add(mutation.getKey());
            }
        }
    }

    /** @param whole all mutations of the transaction, or null if they do not fit one request */
    static boolean isPossible(RegionClient client, CommitInput transaction, List<Mutation> whole) {
        return whole != null
                && client.settings().asyncCommit()
                && transaction.reads().isEmpty()
                && !transaction.freesSpace()
                && !transaction.buffer().changesCatalog()
                && AsyncCommitLimits.allow(whole);
    }

    /** Completes with the outcome. The requests that remove the locks follow. */
    CompletableFuture<Void> run() {
        PrimaryHeartbeats heartbeats = new PrimaryHeartbeats(client, prewriter);
        heartbeats.start();
        batcher.spanRegions(true);
        return prewriter
                .lockAll(batcher, this, null)
                .handle((done, failure) -> {
                    heartbeats.stop();
                    if (prewriter.committedTs() > 0) {
                        return committed(prewriter.committedTs());
                    }
                    return failure == null ? committed(minCommitTs()) : failed(ClientException.of(failure));
                })
                .thenCompose(next -> next);
    }

    @Override
    public void prepare(PrewriteRequest.Builder request, List<Mutation> keys) {
        request.setAsyncCommit(true);
        if (hasPrimary(keys)) {
            request.addAllSecondaries(secondaries);
        }
    }

    @Override
    public synchronized void locked(List<Mutation> keys, PrewriteResponse response) {
        long lockedMinCommitTs = response.getMinCommitTs();
        isAwaited |= response.getHasWaiters();
        keys.forEach(mutation -> unconfirmed.remove(mutation.getKey()));
        boolean lastOnly = client.environment().failPoints().hit("async-commit-ts-of-one-region");
        minCommitTs = lastOnly ? lockedMinCommitTs : Math.max(minCommitTs, lockedMinCommitTs);
    }

    private boolean hasPrimary(List<Mutation> keys) {
        for (Mutation key : keys) {
            if (key.getKey().equals(primary)) {
                return true;
            }
        }
        return false;
    }

    private synchronized long minCommitTs() {
        return minCommitTs;
    }

    private synchronized List<ByteString> unconfirmed() {
        return List.copyOf(unconfirmed);
    }

    /**
     * Unless they are deferred, the commits leave before the caller continues. So its next request for one of these keys
     * arrives after them, and waits for the latch in the Store.
     */
    private CompletableFuture<Void> committed(long commitTs) {
        onCommit.accept(commitTs);
        resolver.noteEnd(startTs, commitTs);
        if (isAwaited) {
            sendCommits(commitTs);
        } else {
            List<ByteString> keys =
                    batcher.whole().stream().map(Mutation::getKey).toList();
            resolver.deferred().add(startTs, keys, () -> sendCommits(commitTs));
        }
        return CompletableFuture.completedFuture(null);
    }

    private void sendCommits(long commitTs) {
        batcher.sendToEachRegion(null, null, keys -> {
            CommitRequest.Builder commit = CommitRequest.newBuilder()
                    .setStartTs(startTs)
                    .setCommitTs(commitTs)
                    .setWithPrimary(hasPrimary(keys));
            keys.forEach(mutation -> commit.addKeys(mutation.getKey()));
            return RegionRequest.newBuilder().setCommit(commit);
        });
    }

    private CompletableFuture<Void> failed(ClientException why) {
        // Only an internal error can end a prewrite without the result of its request.
        boolean certain = !prewriter.maybeExecuted() && why.kind() != FailureKind.INTERNAL;
        if (certain || client.environment().failPoints().hit("async-unknown-rolled-back")) {
            // A key has no lock, and no request for it is left.
            return rolledBack(why);
        }
        if (why.kind() == FailureKind.CLOSED) {
            return CompletableFuture.failedFuture(CommitErrors.unknownOutcome(why));
        }
        long untilNs = client.router().deadlineNs();
        return AsyncCommitCheck.run(
                        unconfirmed(), minCommitTs(), key -> resolver.status(key, startTs, 0, 0, true, untilNs))
                .handle((status, failure) -> {
                    if (failure == null && status.getState() == CheckStatusResponse.State.COMMITTED) {
                        return committed(status.getCommitTs());
                    }
                    if (failure == null && status.getState() == CheckStatusResponse.State.ROLLED_BACK) {
                        return rolledBack(CommitErrors.rolledBack(why));
                    }
                    // The locks stay: all keys may have them.
                    return CompletableFuture.<Void>failedFuture(
                            CommitErrors.unknownOutcome(failure == null ? why : ClientException.of(failure)));
                })
                .thenCompose(next -> next);
    }

    private CompletableFuture<Void> rolledBack(ClientException why) {
        resolver.noteEnd(startTs, 0);
        batcher.spanRegions(false);
        batcher.sendToEachRegion(null, null, keys -> {
            RollbackRequest.Builder rollback =
                    RollbackRequest.newBuilder().setStartTs(startTs).setAsyncCommit(true);
            keys.forEach(mutation -> rollback.addKeys(mutation.getKey()));
            return RegionRequest.newBuilder().setRollback(rollback);
        });
        return CompletableFuture.failedFuture(why);
    }
}
