package org.flotilladb.region.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.LockGrant;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.UnlockKeysRequest;
import org.flotilladb.region.client.buffer.InsertLocks;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.LockErrors;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.read.LateStatement;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.client.routing.RequestRouter;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.Scheduler.Cancellable;

/**
 * The locks that one transaction has requested from Region leaders. The transaction waits for at most one request. Any
 * other call of its caller cancels this wait, for example when a statement is cancelled. A lock that is granted after
 * that, or after the end of the transaction, is released and never added to the buffer.
 *
 * <p>The transaction's monitor guards all state. It is never held while a request is sent.
 */
final class TransactionLocks {
    static final int MAX_INSERT_LOCKS = 100_000;

    private static final int MAX_REQUEST_KEYS = 4096;
    /** The event loop of a Store processes no other request while it locks the keys of one. */
    static final int MAX_PART_KEYS = 1024;

    private final Transaction transaction;
    private final RegionClient client;
    private final LockResolver resolver;
    private final LockHeartbeater keeper;
    private final WriteBuffer buffer;
    /** Keys whose locks were requested, whether or not they were granted; without the keys of {@link InsertLocks}. */
    private final TreeSet<byte[]> requested = new TreeSet<>(Arrays::compareUnsigned);

    /** Null until the client sends heartbeats for these locks. */
    private byte[] primary;
    /** The request that the caller waits for, or null. */
    private volatile Attempt pending;

    /** Null before the first request, and during the upgrade of a cluster. */
    private volatile LockOwner owner;

    /** Whether the transaction was large at its last heartbeat. */
    private volatile boolean isLarge;

    private int largeBeats;

    /** See {@link Transaction#abandon}. */
    private volatile boolean isAbandoned;

    /**
     * One call of {@link #lock} or {@link #lockNew}. It requests its keys in parts, each from one Region. The first
     * granted request for a part completes the part. The first failed request fails the call.
     */
    private static final class Attempt {
        /** In ascending order. */
        private final List<byte[]> keys;

        private final boolean inserts;
        private volatile boolean readsNewest;
        private volatile boolean ifPresent;

        /** Whether the call fails unless all keys are free, and as the statement has read them. */
        private volatile boolean ifUnchanged;

        /** Null unless the lock is one of FOR UPDATE; then the thread that takes it. */
        private volatile Object guardingThread;

        /** Null unless the first request takes the timestamp of the statement. */
        private volatile LateStatement late;

        private final long deadlineNs;
        private final RetryBackoff backoff;
        private final CompletableFuture<Void> result = new CompletableFuture<>();
        /** The newest values of the existing keys. The transaction's monitor guards this field and the fields below. */
        private final TreeMap<byte[], byte[]> values = new TreeMap<>(Arrays::compareUnsigned);

        private boolean foundNewer;
        /** The number of completed keys. */
        private int done;
        /** The part that was requested last. */
        private List<byte[]> lastPart = List.of();

        private long firstTs;
        /** The start timestamp of the lock owner that was found alive, or 0. */
        private volatile long liveOwner;

        private volatile Cancellable resendTimer = () -> {};

        private Attempt(List<byte[]> keys, boolean inserts, long deadlineNs, RetryBackoff backoff) {
            this.keys = keys;
            this.inserts = inserts;
            this.deadlineNs = deadlineNs;
            this.backoff = backoff;
        }

        private boolean isDone() {
            return done == keys.size();
        }

        private byte[] next() {
            return keys.get(Math.min(done, keys.size() - 1));
        }

        /** The next keys that belong to the Region. */
        private List<byte[]> nextWithin(Route route) {
            int end = done;
            while (end < keys.size() && end - done < MAX_PART_KEYS && route.contains(keys.get(end))) {
                end++;
            }
            return keys.subList(done, end);
        }

        private boolean requests(byte[] key) {
            return Collections.binarySearch(keys, key, Arrays::compareUnsigned) >= 0;
        }
    }

    TransactionLocks(Transaction transaction, WriteBuffer buffer) {
        this.transaction = transaction;
        this.buffer = buffer;
        this.client = transaction.client().regionClient();
        this.resolver = transaction.client().resolver();
        this.keeper = transaction.client().keeper();
    }

    /**
     * @param ifPresent whether a key without a row stays unlocked; requires {@link #readsNewest}
     * @param guardingThread null unless the lock is one of FOR UPDATE
     */
    CompletableFuture<LockedRow> lock(byte[] key, long waitMs, boolean ifPresent, Object guardingThread) {
        Attempt attempt = begin(List.of(key), false, waitMs);
        attempt.readsNewest = readsNewest();
        attempt.ifPresent = ifPresent;
        attempt.guardingThread = guardingThread;
        run(attempt);
        return attempt.result.thenApply(done -> new LockedRow(attempt.values.get(key), attempt.foundNewer));
    }

    /** See {@link Transaction#lockUnchanged}. */
    CompletableFuture<Void> lockUnchanged(List<byte[]> keys) {
        TreeSet<byte[]> missing = new TreeSet<>(Arrays::compareUnsigned);
        keys.stream().filter(key -> !buffer.holds(key)).forEach(missing::add);
        if (missing.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Attempt attempt = begin(List.copyOf(missing), false, 0);
        attempt.ifUnchanged = true;
        run(attempt);
        return attempt.result.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                ClientException.of(failure).kind() == FailureKind.LOCK_TIMEOUT ? contended() : failure));
    }

    private static ClientException contended() {
        return new ClientException(
                FailureKind.UNCONFIRMED, "another transaction has locked or changed a row of the statement");
    }

    /** Whether a lock may return a row that is newer than the timestamp of its request. */
    boolean readsNewest() {
        return transaction.readCommitted() && client.placement().clusterVersion() >= ClusterVersion.LOCKING_READS;
    }

    /** See {@link Transaction#lockNew}. */
    CompletableFuture<InsertLockResult> lockNew(List<byte[]> keys, long waitMs) {
        if (!hasRoomFor(keys)) {
            return transaction.getAllCommitted(keys).thenApply(values -> InsertLockResult.of(keys, values));
        }
        Attempt attempt = begin(keys, true, waitMs);
        // The read timestamp of the statement is sufficient: the leader reports a newer version of a key.
        run(attempt);
        return attempt.result.thenApply(done -> {
            // The existing rows join the read set of a serializable transaction.
            attempt.values.keySet().forEach(transaction::addReadKey);
            return new InsertLockResult(attempt.values, attempt.foundNewer);
        });
    }

    boolean hasRoomFor(List<byte[]> newKeys) {
        return buffer.insertLocks().size() + newKeys.size() <= MAX_INSERT_LOCKS
                && buffer.hasRoomForLocks(newKeys.size());
    }

    /** See {@link Transaction#lockNewLater}. */
    void leaveToHeartbeats(List<byte[]> newKeys) {
        synchronized (transaction) {
            startHeartbeats(newKeys.get(0));
            newKeys.forEach(key -> buffer.lockInserted(key, 0, false));
        }
        keeper.lease().renewIfOld();
    }

    private Attempt begin(List<byte[]> keys, boolean inserts, long waitMs) {
        cancelWait();
        Attempt attempt = new Attempt(
                keys,
                inserts,
                client.nowNs() + waitMs * 1_000_000L,
                new RetryBackoff(client.environment().random()));
        pending = attempt;
        return attempt;
    }

    private void run(Attempt attempt) {
        LateStatement late = transaction.late();
        attempt.late = late != null && late.isNearTimestamps(attempt.next()) ? late : null;
        CompletableFuture<Long> forUpdateTs =
                attempt.late == null ? transaction.readTs() : CompletableFuture.completedFuture(LateTimestamps.PENDING);
        forUpdateTs
                .thenCompose(ts -> {
                    attempt.firstTs = ts;
                    return sendUntilResponse(attempt, ts);
                })
                .whenComplete((done, failure) -> finish(attempt, failure));
    }

    private CompletableFuture<Void> sendUntilResponse(Attempt attempt, long forUpdateTs) {
        CompletableFuture<Void> response = send(attempt, forUpdateTs);
        if (!response.isDone()) {
            scheduleResend(attempt, forUpdateTs);
        }
        return response;
    }

    /**
     * Repeats a request at intervals, because it may have been lost. The leader keeps the place of the first request in
     * its queue.
     */
    private void scheduleResend(Attempt attempt, long forUpdateTs) {
        long pauseNs = client.settings().requestTimeoutMs() * 1_000_000L;
        attempt.resendTimer = client.environment().scheduler().schedule(pauseNs, () -> {
            long lateNs = client.nowNs() - attempt.deadlineNs;
            if (!isWanted(attempt)) {
                return;
            }
            if (lateNs > client.settings().operationTimeoutMs() * 1_000_000L) {
                finish(attempt, LockErrors.noResponse());
                release(attempt.lastPart);
                return;
            }
            if (lateNs < 0) {
                send(attempt, forUpdateTs).whenComplete((done, failure) -> finish(attempt, failure));
            }
            scheduleResend(attempt, forUpdateTs);
        });
    }

    private boolean isWanted(Attempt attempt) {
        return pending == attempt && !transaction.isOver();
    }

    private void finish(Attempt attempt, Throwable failure) {
        synchronized (transaction) {
            if (pending == attempt) {
                pending = null;
                if (failure != null && attempt.ifUnchanged) {
                    buffer.unlock(attempt.keys);
                }
            }
        }
        attempt.resendTimer.cancel();
        if (failure == null) {
            attempt.result.complete(null);
        } else {
            if ((attempt.inserts || attempt.ifUnchanged) && !attempt.result.isDone()) {
                release(attempt.inserts ? attempt.lastPart : attempt.keys);
            }
            attempt.result.completeExceptionally(failure);
        }
    }

    /** Cancels the wait of the caller, if any. The lock is released if the leader grants it later. */
    void cancelWait() {
        if (pending == null) {
            return;
        }
        Attempt left;
        synchronized (transaction) {
            left = pending;
            pending = null;
        }
        if (left != null) {
            release(left.lastPart);
        }
    }

    private static CompletableFuture<Void> waitCancelled() {
        return CompletableFuture.failedFuture(
                new CancellationException("the wait for the lock was cancelled, because its statement has ended"));
    }

    private CompletableFuture<Void> send(Attempt attempt, long forUpdateTs) {
        byte[] next;
        long knownTs;
        synchronized (transaction) {
            next = attempt.next();
            // Another request may have brought the late timestamp meanwhile.
            knownTs = Math.max(forUpdateTs, attempt.firstTs);
        }
        return client.cache().locate(next).thenCompose(route -> send(attempt, knownTs, route));
    }

    private CompletableFuture<Void> send(Attempt attempt, long forUpdateTs, Route route) {
        long nowNs = client.nowNs();
        long waitMs = Math.max(0, (attempt.deadlineNs - nowNs) / 1_000_000L);
        List<byte[]> part;
        RegionRequest.Builder request = null;
        synchronized (transaction) {
            part = attempt.nextWithin(route);
            if (isWanted(attempt) && !part.isEmpty()) {
                request = request(attempt, part, forUpdateTs, waitMs);
            }
        }
        if (request == null) {
            if (isWanted(attempt)) {
                // Another request for the same part was granted, and the call continues from there.
                return new CompletableFuture<>();
            }
            release(attempt.lastPart);
            return waitCancelled();
        }
        keeper.lease().renewIfOld();
        resolver.deferred().sendIfLocked(part);
        long requestTimeoutMs = client.settings().requestTimeoutMs();
        // The lock timeout limits the wait for another transaction, not the search for a leader.
        long deadlineNs = client.router().deadlineNs() + waitMs * 1_000_000L;
        // A live leader responds earlier, at the latest to report a repeated request.
        long responseMs = Math.min(waitMs, 2 * requestTimeoutMs) + requestTimeoutMs;
        // At a new leader, the request of an ended wait would take locks and close deadlock cycles.
        return client.router()
                .callWhile(() -> isWanted(attempt), route, request, deadlineNs, responseMs)
                .thenCompose(result -> {
                    if (result.failure() != null) {
                        return CompletableFuture.failedFuture(result.failure());
                    }
                    if (result.regroup()) {
                        return client.regroup(deadlineNs, () -> send(attempt, forUpdateTs));
                    }
                    RegionResponse response = result.response();
                    return onResponse(
                            attempt, part, response.hasLate() ? confirm(attempt, response) : forUpdateTs, response);
                });
    }

    /** Returns the timestamp that the leader has taken for this request. */
    private long confirm(Attempt attempt, RegionResponse response) {
        client.placement().received(response.getLate());
        long timestamp = response.getLate().getTimestamp();
        synchronized (transaction) {
            if (isWanted(attempt)) {
                attempt.firstTs = transaction.confirmed(attempt.late, timestamp);
                transaction.noteReadTs(Math.max(timestamp, response.getLate().getSpare()));
            }
        }
        return timestamp;
    }

    private RegionRequest.Builder request(Attempt attempt, List<byte[]> part, long forUpdateTs, long waitMs) {
        startHeartbeats(part.get(0));
        attempt.lastPart = part;
        if (!attempt.inserts) {
            requested.addAll(part);
        }
        transaction.noteReadTs(forUpdateTs);
        LockKeysRequest.Builder lock = newRequest()
                // The leader returns no rows above this timestamp, and a group needs none.
                .setForUpdateTs(attempt.ifUnchanged ? 0 : forUpdateTs)
                .setWaitMs(waitMs)
                .setReadsNewest(attempt.readsNewest)
                .setIfPresent(attempt.ifPresent)
                .setForUpdate(attempt.guardingThread != null && owner != null);
        transaction.plans().forEach(lock::addPlanned);
        part.forEach(key -> lock.addKeys(ProtoBytes.wrap(key)));
        if (attempt.liveOwner != 0) {
            lock.addLookedInto(attempt.liveOwner);
        }
        RegionRequest.Builder request = RegionRequest.newBuilder().setLockKeys(lock);
        return forUpdateTs == LateTimestamps.PENDING
                ? request.setLate(attempt.late.request(attempt.readsNewest ? part.get(0) : null))
                : request;
    }

    private LockKeysRequest.Builder newRequest() {
        LockKeysRequest.Builder request = LockKeysRequest.newBuilder();
        if (owner != null) {
            request.setOwner(owner);
        }
        return request.setPrimary(ProtoBytes.wrap(primary))
                .setStartTs(transaction.startTs())
                .setTtlMs(client.settings().lockTtlMs(isLarge));
    }

    private CompletableFuture<Void> onResponse(
            Attempt attempt, List<byte[]> part, long forUpdateTs, RegionResponse received) {
        LockKeysResponse response = received.getLockKeys();
        if (response.getAskedAgain()) {
            // The repeated request receives the result.
            return new CompletableFuture<>();
        }
        if (response.getAbsent()) {
            return CompletableFuture.completedFuture(null);
        }
        if (response.getTimedOut()) {
            return CompletableFuture.failedFuture(LockErrors.timeout(response.getHolder()));
        }
        for (KeyError error : response.getErrorsList()) {
            if (error.hasDeadlock()) {
                return CompletableFuture.failedFuture(LockErrors.deadlock(error.getDeadlock()));
            }
            if (!error.getAborted().isEmpty()) {
                return CompletableFuture.failedFuture(new ClientException(
                        FailureKind.CONFLICT,
                        "The transaction was aborted, run it again: " + error.getAborted() + "."));
            }
            if (!error.getRefused().isEmpty()) {
                return CompletableFuture.failedFuture(
                        new ClientException(FailureKind.STALE_SCHEMA, error.getRefused()));
            }
            if (error.hasLocked()) {
                return resolveLock(attempt, forUpdateTs, error.getLocked());
            }
        }
        long lockTs = Math.max(forUpdateTs, response.getNewestCommitTs());
        boolean changedSince = lockTs > forUpdateTs && !attempt.readsNewest;
        if (changedSince && attempt.ifUnchanged && isWanted(attempt)) {
            return CompletableFuture.failedFuture(contended());
        }
        boolean isLate = false;
        boolean isDone = false;
        List<byte[]> unneeded = null;
        synchronized (transaction) {
            if (isWanted(attempt) && !changedSince) {
                if (changesSnapshot(response)) {
                    return CompletableFuture.failedFuture(LockErrors.changed(part, response.getNewestCommitTs()));
                }
                isLate = attempt.isDone() || attempt.next() != part.get(0);
                if (!isLate) {
                    if (lockTs > Math.max(forUpdateTs, received.getLate().getSpare())) {
                        transaction.noteNewestReads();
                    }
                    unneeded = noteLocks(attempt, part, lockTs, response);
                    if (attempt.guardingThread != null && response.hasGrant()) {
                        transaction.guarded(part.get(0), response.getGrant(), attempt.guardingThread);
                    }
                    attempt.done += part.size();
                    isDone = attempt.isDone();
                }
            }
        }
        if (isLate) {
            return new CompletableFuture<>();
        }
        if (unneeded != null) {
            if (!unneeded.isEmpty()) {
                unlock(unneeded, true);
            }
            return isDone ? CompletableFuture.completedFuture(null) : send(attempt, forUpdateTs);
        }
        if (changedSince && isWanted(attempt)) {
            return client.placement().timestamp().thenCompose(ts -> send(attempt, ts));
        }
        release(attempt.lastPart);
        return waitCancelled();
    }

    /**
     * Adds the granted locks of a part to the buffer. Requires the transaction's monitor.
     *
     * @return keys whose locks are not needed
     */
    private List<byte[]> noteLocks(Attempt attempt, List<byte[]> part, long forUpdateTs, LockKeysResponse response) {
        // The response lists the existing rows in the order of the keys.
        int row = 0;
        List<byte[]> existing = new ArrayList<>();
        for (byte[] key : part) {
            boolean exists = row < response.getRowsCount()
                    && response.getRows(row).getKey().equals(ProtoBytes.wrap(key));
            byte[] newest = exists ? response.getRows(row++).getValue().toByteArray() : null;
            if (attempt.ifUnchanged) {
                buffer.lock(key, forUpdateTs);
            } else if (!attempt.inserts) {
                buffer.lock(key, forUpdateTs);
                WriteBuffer.Change own = buffer.get(key);
                newest = own != null && own.isWritten() ? own.value() : newest;
            } else if (!exists) {
                buffer.lockInserted(key, forUpdateTs, forUpdateTs > attempt.firstTs);
            } else if (!buffer.holds(key)) {
                existing.add(key);
            }
            if (newest != null) {
                attempt.values.put(key, newest);
                attempt.foundNewer |= forUpdateTs > attempt.firstTs;
            }
        }
        return existing;
    }

    /**
     * Whether a row was changed after the transaction's snapshot. A transaction that only locked the row and has ended
     * causes no conflict.
     */
    private boolean changesSnapshot(LockKeysResponse response) {
        long startTs = transaction.snapshotTs();
        boolean onlyLocked = response.getUnchangedSince() > 0 && response.getUnchangedSince() <= startTs + 1;
        return !transaction.readCommitted() && response.getNewestCommitTs() > startTs && !onlyLocked;
    }

    /**
     * Resolves a lock in the store, also for a request that does not wait or has timed out: only a live owner may block
     * the key.
     */
    private CompletableFuture<Void> resolveLock(Attempt attempt, long forUpdateTs, LockInfo lock) {
        long checkUntilNs = attempt.deadlineNs + client.settings().requestTimeoutMs() * 1_000_000L;
        if (isPast(checkUntilNs)) {
            return CompletableFuture.failedFuture(LockErrors.timeout(lock));
        }
        return resolver.resolve(lock, 0, Math.min(checkUntilNs, client.router().deadlineNs()))
                .handle((verdict, failure) -> {
                    if (failure == null && verdict != LockResolver.Verdict.WAIT) {
                        return send(attempt, forUpdateTs);
                    }
                    if (isPast(attempt.deadlineNs)) {
                        return CompletableFuture.<Void>failedFuture(LockErrors.timeout(lock));
                    }
                    if (failure != null) {
                        return CompletableFuture.<Void>failedFuture(failure);
                    }
                    // The next request waits in the Store's queue, where deadlocks are detected.
                    attempt.liveOwner = lock.getStartTs();
                    return client.later(attempt.backoff.nextNs(), () -> send(attempt, forUpdateTs));
                })
                .thenCompose(next -> next);
    }

    private boolean isPast(long deadlineNs) {
        return client.nowNs() > deadlineNs;
    }

    // ---- while the transaction is open -----------------------------------------------------------------------------

    /** Requires the transaction's monitor. */
    private void startHeartbeats(byte[] firstKey) {
        if (primary == null) {
            primary = firstKey;
            keeper.keep(transaction.startTs(), this);
            owner = keeper.lease().owner();
        }
    }

    LockOwner owner() {
        return owner;
    }

    /** Has locks copied to the log that one leader has granted. */
    CompletableFuture<Void> copy(List<byte[]> keys, LockGrant grant, Runnable onLoss) {
        List<Fence> plans;
        synchronized (transaction) {
            plans = transaction.plans();
        }
        return toRegions(
                keys,
                client.router().deadlineNs(),
                group -> {
                    LockKeysRequest.Builder guard = newRequest().setKeep(true).setGuard(grant);
                    group.forEach(key -> guard.addKeys(ProtoBytes.wrap(key)));
                    plans.stream()
                            .filter(plan ->
                                    guard.getKeysList().stream().anyMatch(key -> key.startsWith(plan.getPrefix())))
                            .forEach(guard::addPlanned);
                    return RegionRequest.newBuilder().setLockKeys(guard);
                },
                response -> {
                    if (response.getLockKeys().getErrorsCount() > 0) {
                        onLoss.run();
                    }
                });
    }

    /** Sends a request to the Region of each key, and follows the keys through splits and merges. */
    private CompletableFuture<Void> toRegions(
            List<byte[]> keys,
            long deadlineNs,
            Function<List<byte[]>, RegionRequest.Builder> request,
            Consumer<RegionResponse> onResponse) {
        return client.group(keys, key -> key, deadlineNs).thenCompose(groups -> {
            List<CompletableFuture<Void>> calls = new ArrayList<>();
            groups.forEach((route, group) -> calls.add(client.router()
                    .call(route, request.apply(group), deadlineNs)
                    .thenCompose(result -> {
                        if (result.response() != null) {
                            onResponse.accept(result.response());
                            return CompletableFuture.completedFuture(null);
                        }
                        return result.regroup()
                                ? client.regroup(deadlineNs, () -> toRegions(group, deadlineNs, request, onResponse))
                                : CompletableFuture.failedFuture(result.failure());
                    })));
            return CompletableFuture.allOf(calls.toArray(new CompletableFuture<?>[0]));
        });
    }

    /**
     * Extends the time to live of all locks. Requests locks again that a former leader has lost, unless another
     * transaction holds them now.
     */
    void sendHeartbeats() {
        List<byte[]> held;
        synchronized (transaction) {
            boolean wasLarge = isLarge;
            isLarge = buffer.isLarge();
            if (wasLarge && isLarge && ++largeBeats % ClientSettings.LARGE_TTL_FACTOR != 0) {
                return;
            }
            held = buffer.lockedKeys();
        }
        client.group(held, key -> key, client.router().deadlineNs())
                .thenAccept(groups -> groups.forEach((route, keys) -> heartbeat(route, List.of())
                        .thenAccept(result -> {
                            if (result.response() != null
                                    && result.response().getLockKeys().getHeld() < keys.size()) {
                                relock(route, keys);
                            }
                        })));
    }

    private CompletableFuture<RequestRouter.Result> heartbeat(Route route, List<byte[]> keys) {
        LockKeysRequest.Builder keep = newRequest().setKeep(true);
        keys.forEach(key -> keep.addKeys(ProtoBytes.wrap(key)));
        long deadlineNs = client.nowNs() + client.settings().lockTtlMs() * 1_000_000L;
        return client.router().call(route, RegionRequest.newBuilder().setLockKeys(keep), deadlineNs);
    }

    private void relock(Route route, List<byte[]> keys) {
        for (int i = 0; i < keys.size() && !transaction.isOver(); i += MAX_REQUEST_KEYS) {
            List<byte[]> some = keys.subList(i, Math.min(keys.size(), i + MAX_REQUEST_KEYS));
            // The transaction may have ended, or undone an insert, since the keys were listed.
            heartbeat(route, some).thenAccept(result -> release(some));
        }
    }

    // ---- the end ---------------------------------------------------------------------------------------------------

    /**
     * Releases keys, except those that an earlier statement holds or a later one waits for.
     */
    private void release(List<byte[]> keys) {
        List<byte[]> unneeded = new ArrayList<>();
        synchronized (transaction) {
            Attempt now = pending;
            for (byte[] key : keys) {
                boolean isNeeded = buffer.holds(key) || (now != null && now.requests(key));
                if (!isNeeded || transaction.isOver()) {
                    unneeded.add(key);
                }
            }
        }
        if (!unneeded.isEmpty()) {
            unlock(unneeded, true);
        }
    }

    boolean isAbandoned() {
        return isAbandoned;
    }

    void abandon() {
        isAbandoned = true;
    }

    /** Releases the locks of undone inserts. */
    void releaseInserted(List<byte[]> keys) {
        if (!keys.isEmpty()) {
            synchronized (transaction) {
                buffer.releaseInserted(keys);
            }
            unlock(keys, true);
        }
    }

    /**
     * Releases all locks at the end of the transaction. A successful commit has already released the locks of its keys.
     */
    void releaseAll(boolean committed) {
        List<byte[]> keys;
        synchronized (transaction) {
            if (primary != null) {
                keeper.ends(transaction.startTs());
            }
            if (committed) {
                // The files of the buffer may be closed. To release a key again does no harm.
                requested.removeIf(key -> buffer.holds(key) || (!buffer.isSpilled() && buffer.get(key) != null));
            }
            keys = new ArrayList<>(requested);
            if (!committed) {
                keys.addAll(buffer.insertLocks().list());
            }
        }
        if (!keys.isEmpty()) {
            unlock(keys, false);
        }
    }

    /**
     * Releases locks in the memory of leaders. A lock that the request does not reach becomes overdue.
     *
     * @param onlyTheseKeys whether to release only these keys; otherwise all locks of the transaction in their Regions
     */
    private void unlock(List<byte[]> keys, boolean onlyTheseKeys) {
        long startTs = transaction.startTs();
        var unused = toRegions(
                keys,
                client.router().deadlineNs(),
                group -> {
                    UnlockKeysRequest.Builder request =
                            UnlockKeysRequest.newBuilder().setStartTs(startTs).setRevokes(isAbandoned && owner != null);
                    if (onlyTheseKeys) {
                        group.forEach(key -> request.addKeys(ProtoBytes.wrap(key)));
                    }
                    return RegionRequest.newBuilder().setUnlockKeys(request);
                },
                response -> {});
    }
}
