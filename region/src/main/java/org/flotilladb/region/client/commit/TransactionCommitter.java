package org.flotilladb.region.client.commit;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.CommitRequest;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RollbackRequest;
import org.flotilladb.proto.WriteConflict;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.DeferredCommit;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.client.routing.RequestRouter.Result;

/**
 * Commits one transaction.
 *
 * <ul>
 * <li>If all keys are in one Region, one request and one log entry commit the transaction.
 * <li>A few keys in several Regions are committed by their prewrites, see {@link AsyncCommit}.
 * <li>A bulk commit prewrites the other Regions, and then commits the Region of the primary in one phase.
 * <li>Otherwise the client prewrites all keys in parallel, requests the commit timestamp, and commits the primary. Then
 * the transaction is committed, and the client commits the other keys.
 * </ul>
 *
 * <p>If an attempt in one or two phases has an unknown outcome, only the record of the primary key determines the result.
 *
 * <p>An instance runs once. Its steps follow one another, on the thread that receives the last response of each step.
 */
public final class TransactionCommitter {
    /**
     * The maximum number of validations, each at a higher commit timestamp, before a serializable transaction fails.
     */
    private static final int MAX_VALIDATIONS = 20;

    private final RegionClient client;
    private final LockResolver resolver;
    private final CommitCounters counters;
    private final CommitInput transaction;
    private final long startTs;
    /** All mutations if they fit one request; otherwise null. */
    private final List<Mutation> whole;

    private final ByteString primary;
    private final boolean isBulk;
    private final ReadSetValidator validator;
    private final CommitBatcher batcher;
    private final Prewriter prewriter;
    private final PrimaryHeartbeats heartbeats;

    /** Null unless the commit has several parts. */
    private final TwoPhaseRuns runs;
    /** The highest key for which a prewrite was sent in two phases; null for none. Guarded by this. */
    private ByteString prewrittenUpTo;

    private boolean maybeExecuted;
    private boolean mayHaveLocks;
    private final RetryBackoff pushBackoff;
    private int validations;
    private volatile long committedTs;

    /** @param lockWaitMs how long to wait for rows that other transactions have locked but not written */
    public TransactionCommitter(
            RegionClient client,
            LockResolver resolver,
            CommitCounters counters,
            CommitInput transaction,
            long lockWaitMs,
            BooleanSupplier givesUp) {
        this.client = client;
        this.resolver = resolver;
        this.counters = counters;
        this.transaction = transaction;
        this.startTs = transaction.startTs();
        this.batcher = new CommitBatcher(client, transaction.buffer());
        this.whole = batcher.whole();
        ByteString bulkPrimary = batcher.bulkPrimary();
        this.isBulk = bulkPrimary != null;
        this.prewriter = new Prewriter(client, resolver, transaction, bulkPrimary, lockWaitMs, givesUp);
        this.heartbeats = new PrimaryHeartbeats(client, prewriter);
        this.runs = whole == null ? new TwoPhaseRuns(client, prewriter) : null;
        this.primary = prewriter.primary();
        this.pushBackoff = new RetryBackoff(client.environment().random());
        this.validator = new ReadSetValidator(client, resolver, readsToValidate(), startTs);
    }

    private List<ReadRange> readsToValidate() {
        return client.environment().failPoints().hit("validation-skipped") ? List.of() : transaction.reads();
    }

    /** 0 unless the transaction is known to be committed. */
    public long committedTs() {
        return committedTs;
    }

    /** -1 unless the commit has several parts. An estimate, because the buffer may count a key several times. Any thread. */
    public int percentDone() {
        return batcher.percentDone();
    }

    public long sentKeys() {
        return batcher.sentKeys();
    }

    private void committedAsync(long commitTs) {
        committedTs = commitTs;
        counters.countAsync();
    }

    /** Lets the locks of this commit expire, because it may never go on. Any thread. */
    public void stopHeartbeats() {
        heartbeats.stop();
    }

    public CompletableFuture<Void> run() {
        DeferredCommit deferred = resolver.deferred();
        if (whole == null) {
            deferred.send();
            return twoPhases();
        }
        return client.group(whole, mutation -> mutation.getKey().toByteArray(), prewriter.deadlineNs())
                .handle((groups, failure) -> {
                    if (failure != null) {
                        // An earlier attempt may have committed before the Regions changed.
                        return fail(ClientException.of(failure));
                    }
                    Route route = groups.keySet().iterator().next();
                    if (groups.size() > 1 || !validator.within(route)) {
                        return deferred.sendWith(() -> severalRegions(groups));
                    }
                    RetryBackoff backoff = new RetryBackoff(client.environment().random());
                    return deferred.sendWith(() -> onePhase(route, whole, transaction.minCommitTs(), backoff));
                })
                .thenCompose(next -> next);
    }

    private CompletableFuture<Void> severalRegions(Map<Route, List<Mutation>> groups) {
        // An attempt in one phase that is still on its way could write locks of another kind, or commit all keys.
        if (maybeExecuted || transaction.late() != null) {
            return twoPhases();
        }
        if (AsyncCommit.isPossible(client, transaction, whole)) {
            return new AsyncCommit(client, resolver, this::committedAsync, batcher, prewriter).run();
        }
        return isBulk && validator.isEmpty() ? bulk(groups) : twoPhases();
    }

    // ---- one phase -------------------------------------------------------------------------------------------------

    private CompletableFuture<Void> onePhase(Route route, List<Mutation> keys, long minCommitTs, RetryBackoff backoff) {
        PrewriteRequest.Builder prewrite =
                prewriter.request(keys).setOnePhase(true).setMinCommitTs(minCommitTs);
        validator.reads().forEach(prewrite::addReads);
        RegionRequest.Builder request = RegionRequest.newBuilder().setPrewrite(prewrite);
        if (transaction.late() != null) {
            request.setLate(transaction.late());
        }
        var call = client.router().call(route, request, prewriter.deadlineNs(), prewriter::extendDeadline);
        return call.thenCompose(result -> {
            maybeExecuted |= result.maybeExecuted();
            if (result.failure() != null) {
                return fail(result.failure());
            }
            if (result.regroup()) {
                return prewriter.isPastDeadline() ? fail(deadlineExceeded()) : mayHaveLocks ? afterRegroup() : run();
            }
            if (transaction.late() != null) {
                client.placement().received(result.response().getLate());
            }
            PrewriteResponse response = result.response().getPrewrite();
            if (response.getOnePhaseCommitTs() > 0) {
                if (mayHaveLocks) {
                    return finished(response.getOnePhaseCommitTs());
                }
                committedTs = response.getOnePhaseCommitTs();
                counters.countOnePhase();
                return CompletableFuture.completedFuture(null);
            }
            if (hasRun() && response.getErrorsList().stream().anyMatch(error -> !error.hasLocked())) {
                // The caller writes the keys in the usual way, which tells whether one of them is in conflict.
                return fail(new ClientException(FailureKind.UNCONFIRMED, "the leader has refused the sorted run"));
            }
            if (response.getErrorsCount() > 0) {
                return prewriter
                        .awaitLocks(response, backoff)
                        .handle((free, failure) -> failure == null
                                ? onePhase(route, keys, minCommitTs, backoff)
                                : fail(ClientException.of(failure)))
                        .thenCompose(next -> next);
            }
            // Either an earlier attempt in two phases has locked the keys, or the read set is too large to validate in
            // one phase.
            return twoPhases();
        });
    }

    private boolean hasRun() {
        return transaction.buffer().runStart() != null;
    }

    /** A load splits its Region again and again, and the next attempt of a run will probably fit the new one. */
    private CompletableFuture<Void> afterRegroup() {
        return hasRun()
                ? fail(new ClientException(FailureKind.CONFLICT, "the Region of the sorted run has changed"))
                : twoPhases();
    }

    private ClientException deadlineExceeded() {
        return new ClientException(
                FailureKind.UNAVAILABLE,
                "the commit timed out after " + client.settings().operationTimeoutMs() / 1000.0 + " s");
    }

    /** The keys in the Region of the primary get no locks, which saves two of the three writes for each of them. */
    private CompletableFuture<Void> bulk(Map<Route, List<Mutation>> groups) {
        // A split or merge during the grouping leaves a stale route, whose range does not tell which keys it has got.
        Route last = groups.keySet().stream()
                .filter(route ->
                        groups.get(route).stream().map(Mutation::getKey).anyMatch(primary::equals))
                .findFirst()
                .orElseThrow();
        List<Mutation> others = new ArrayList<>();
        groups.forEach((route, keys) -> others.addAll(route.equals(last) ? List.of() : keys));
        mayHaveLocks = true;
        batcher.select(others);
        prewriter.outlastTransfer(batcher.wholeBytes());
        RetryBackoff backoff = new RetryBackoff(client.environment().random());
        return prewriter
                .lockAll(batcher, this::notePrewrite, null)
                // The leader of the primary does not know the reads that the other Regions have served before these
                // locks.
                .thenCompose(locked -> client.environment().failPoints().hit("bulk-without-timestamp")
                        ? CompletableFuture.completedFuture(transaction.minCommitTs())
                        : client.placement().timestamp())
                .handle((ts, failure) -> failure == null
                        ? onePhase(last, groups.get(last), ts, backoff)
                        : fail(ClientException.of(failure)))
                .thenCompose(next -> next);
    }

    // ---- two phases ------------------------------------------------------------------------------------------------

    private CompletableFuture<Void> twoPhases() {
        if (transaction.late() != null || hasRun()) {
            return fail(new ClientException(FailureKind.UNCONFIRMED, "the commit needs two phases"));
        }
        mayHaveLocks = true;
        batcher.select(whole);
        heartbeats.start();
        return prewriter
                .lockAll(batcher, this::notePrewrite, runs == null ? null : runs.first(this::notePrewrite))
                .handle((done, failure) -> failure)
                .thenCompose(failure -> {
                    if (prewriter.committedTs() > 0) {
                        return finished(prewriter.committedTs());
                    }
                    return failure != null ? fail(ClientException.of(failure)) : commitPrimary();
                });
    }

    private synchronized void notePrewrite(PrewriteRequest.Builder request, List<Mutation> keys) {
        ByteString last = keys.get(keys.size() - 1).getKey();
        if (prewrittenUpTo == null || CommitBatcher.isAbove(last, prewrittenUpTo)) {
            prewrittenUpTo = last;
        }
    }

    private CompletableFuture<Void> commitPrimary() {
        return client.placement()
                .timestamp()
                .handle((ts, failure) -> failure == null ? validateAndCommit(ts) : fail(ClientException.of(failure)))
                .thenCompose(next -> next);
    }

    /** Validates the read set at the exact commit timestamp. Another commit timestamp needs another validation. */
    private CompletableFuture<Void> validateAndCommit(long commitTs) {
        if (validator.isEmpty()
                || (validations++ > 0 && client.environment().failPoints().hit("validated-once"))) {
            return commitPrimaryAt(commitTs);
        }
        return validator
                .validate(commitTs, prewriter.deadlineNs())
                .handle((done, failure) ->
                        failure == null ? commitPrimaryAt(commitTs) : fail(ClientException.of(failure)))
                .thenCompose(next -> next);
    }

    private CompletableFuture<Void> commitPrimaryAt(long commitTs) {
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setCommit(CommitRequest.newBuilder()
                        .addKeys(primary)
                        .setStartTs(startTs)
                        .setCommitTs(commitTs)
                        .addAllGuards(transaction.guards())
                        .setWithPrimary(true));
        if (client.environment().failPoints().hit("secondaries-before-primary")) {
            commitSecondaries(commitTs);
        }
        return callPrimary(request).thenCompose(result -> {
            if (result.failure() != null) {
                // The request may be in the Raft log. Only the record of the primary determines the outcome.
                maybeExecuted = true;
                return fail(result.failure());
            }
            KeyError error = result.response().getCommit().getError();
            if (!result.response().getCommit().hasError()) {
                return finished(commitTs);
            }
            if (error.getCommitTsTooLowMin() > 0) {
                return prewriter.isPastDeadline() ? fail(deadlineExceeded()) : retryCommit();
            }
            maybeExecuted |= result.maybeExecuted();
            return fail(CommitErrors.rejection(error));
        });
    }

    /** Retries with a higher commit timestamp, because other transactions have read past the locks of this one. */
    private CompletableFuture<Void> retryCommit() {
        if (validator.isEmpty()) {
            return commitPrimary();
        }
        // Two transactions may validate across the locks of each other and raise each other's commit timestamp.
        return validations < MAX_VALIDATIONS
                ? client.later(pushBackoff.nextNs(), this::commitPrimary)
                : fail(ReadSetValidator.readSetChanged(WriteConflict.getDefaultInstance()));
    }

    /** Sends a request to the current Region of the primary, and notes whether an attempt may have been executed. */
    private CompletableFuture<Result> callPrimary(RegionRequest.Builder request) {
        return client.cache()
                .locate(primary.toByteArray(), prewriter.deadlineNs())
                .thenCompose(route -> client.router().call(route, request, prewriter.deadlineNs()))
                .thenCompose(result -> {
                    maybeExecuted |= result.maybeExecuted();
                    if (result.regroup() && !prewriter.isPastDeadline()) {
                        return callPrimary(request);
                    }
                    return CompletableFuture.completedFuture(
                            result.regroup() ? new Result(null, maybeExecuted, deadlineExceeded()) : result);
                })
                .exceptionally(failure -> new Result(null, maybeExecuted, ClientException.of(failure)));
    }

    private CompletableFuture<Void> finished(long commitTs) {
        heartbeats.stop();
        committedTs = commitTs;
        counters.countTwoPhase();
        commitSecondaries(commitTs);
        // So the memory is free, and the next statement does not meet the locks of this transaction.
        return whole != null ? CompletableFuture.completedFuture(null) : batcher.awaitRemainingWhileAnswered();
    }

    /** Completes when no request of this commit is in progress, which may be after the outcome. */
    public CompletableFuture<Void> remaining() {
        return batcher.remaining();
    }

    /**
     * Commits the other keys. The transaction is committed at this point: a reader resolves any lock that these
     * requests do not reach.
     */
    private void commitSecondaries(long commitTs) {
        batcher.sendToEachRegion(null, runs == null ? null : runs.second(commitTs), keys -> {
            CommitRequest.Builder commit =
                    CommitRequest.newBuilder().setStartTs(startTs).setCommitTs(commitTs);
            for (Mutation mutation : keys) {
                if (!mutation.getKey().equals(primary)) {
                    commit.addKeys(mutation.getKey());
                }
            }
            return commit.getKeysCount() == 0
                    ? null
                    : RegionRequest.newBuilder().setCommit(commit);
        });
    }

    // ---- failure ---------------------------------------------------------------------------------------------------

    /** Fails the commit if the transaction is certainly not committed. Otherwise determines the outcome first. */
    private CompletableFuture<Void> fail(ClientException why) {
        heartbeats.stop();
        if (!maybeExecuted
                || client.environment().failPoints().hit("unknown-as-failed")
                || (why.kind() == FailureKind.CONFLICT
                        && client.environment().failPoints().hit("repeat-is-conflict"))) {
            if (mayHaveLocks) {
                rollBackLocks();
            }
            return CompletableFuture.failedFuture(why);
        }
        // A closed client cannot request the outcome.
        return why.kind() == FailureKind.CLOSED
                ? CompletableFuture.failedFuture(CommitErrors.unknownOutcome(why))
                : determineOutcome(client.router().deadlineNs(), why);
    }

    private void rollBackLocks() {
        ByteString last;
        synchronized (this) {
            last = prewrittenUpTo;
        }
        if (last == null) {
            return;
        }
        batcher.sendToEachRegion(last, null, keys -> {
            RollbackRequest.Builder rollback = RollbackRequest.newBuilder().setStartTs(startTs);
            keys.forEach(mutation -> rollback.addKeys(mutation.getKey()));
            return RegionRequest.newBuilder().setRollback(rollback);
        });
    }

    /** Reads the record of the primary, and writes a rollback record if there is none. The outcome is then final. */
    private CompletableFuture<Void> determineOutcome(long untilNs, ClientException why) {
        RegionRequest.Builder rollback = RegionRequest.newBuilder()
                .setRollback(RollbackRequest.newBuilder().addKeys(primary).setStartTs(startTs));
        return client.callKey(primary.toByteArray(), rollback, untilNs)
                .thenApply(RegionResponse::getRollback)
                .handle((response, failure) -> {
                    if (failure != null) {
                        return CompletableFuture.<Void>failedFuture(
                                CommitErrors.unknownOutcome(ClientException.of(failure)));
                    }
                    if (response.getCommittedTs() > 0) {
                        committedTs = response.getCommittedTs();
                        counters.countTwoPhase();
                        commitSecondaries(response.getCommittedTs());
                        return CompletableFuture.<Void>completedFuture(null);
                    }
                    if (mayHaveLocks) {
                        rollBackLocks();
                    }
                    return CompletableFuture.<Void>failedFuture(CommitErrors.rolledBack(why));
                })
                .thenCompose(next -> next);
    }
}
