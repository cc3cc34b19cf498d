package org.flotilladb.region.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.LockErrors;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.read.LateStatement;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.Scheduler.Cancellable;

/**
 * One call that locks keys. It requests them in parts, each from one Region, and repeats a request that may be lost. The first granted
 * request for a part completes the part. The first failed request fails the call.
 *
 * <p>A lock joins the write buffer only while {@link TransactionLocks} still awaits this attempt. Otherwise it is released.
 */
final class LockAttempt {
    /** The event loop of a Store processes no other request while it locks the keys of one. */
    static final int MAX_PART_KEYS = 1024;

    enum Kind {
        ROW,
        /** A key without a row stays unlocked. */
        ROW_IF_PRESENT,
        /** Fails unless all keys are free, and as the statement has read them. */
        UNCHANGED,
        /** The keys of inserts. Those that exist stay unlocked. */
        NEW
    }

    private final Transaction transaction;
    private final TransactionTimestamps timestamps;
    private final TransactionLocks locks;
    private final RegionClient client;
    private final WriteBuffer buffer;

    private final Kind kind;
    /** In ascending order. */
    private final List<byte[]> keys;

    private final boolean readsNewest;
    /** Null unless the lock is one of FOR UPDATE; then the thread that takes it. */
    private final Object guardingThread;

    private final long deadlineNs;
    private final RetryBackoff backoff;
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();

    /** Null unless the first request takes the timestamp of the statement. */
    private volatile LateStatement late;

    /** The start timestamp of the lock owner that was found alive, or 0. */
    private volatile long liveOwner;

    private volatile Cancellable resendTimer = () -> {};

    /** The newest values of the existing keys. The transaction's monitor guards this field and the fields below. */
    private final TreeMap<byte[], byte[]> values = new TreeMap<>(Arrays::compareUnsigned);

    private boolean foundNewer;
    /** The number of completed keys. */
    private int done;

    private List<byte[]> lastPart = List.of();
    private long firstTs;

    LockAttempt(
            Transaction transaction,
            TransactionLocks locks,
            WriteBuffer buffer,
            Kind kind,
            List<byte[]> keys,
            long waitMs,
            Object guardingThread) {
        this.transaction = transaction;
        this.timestamps = transaction.timestamps();
        this.locks = locks;
        this.client = transaction.client().regionClient();
        this.buffer = buffer;
        this.kind = kind;
        this.keys = keys;
        this.readsNewest = (kind == Kind.ROW || kind == Kind.ROW_IF_PRESENT) && locks.readsNewest();
        this.guardingThread = guardingThread;
        this.deadlineNs = client.nowNs() + waitMs * 1_000_000L;
        this.backoff = new RetryBackoff(client.environment().random());
    }

    /** The rows that the attempt has found, after it has succeeded. */
    InsertLockResult found() {
        return new InsertLockResult(values, foundNewer);
    }

    /** The part that was requested last. */
    List<byte[]> lastPart() {
        return lastPart;
    }

    boolean requests(byte[] key) {
        return Collections.binarySearch(keys, key, Arrays::compareUnsigned) >= 0;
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

    /** Requests the locks. Call this once. */
    CompletableFuture<Void> run() {
        LateStatement statement = timestamps.late();
        late = statement != null && transaction.startTs() != 0 && statement.isNearTimestamps(next()) ? statement : null;
        CompletableFuture<Long> forUpdateTs =
                late == null ? transaction.readTs() : CompletableFuture.completedFuture(LateTimestamps.PENDING);
        forUpdateTs
                .thenCompose(ts -> {
                    firstTs = ts;
                    return sendUntilResponse(ts);
                })
                .whenComplete((none, failure) -> finish(failure));
        return outcome;
    }

    private CompletableFuture<Void> sendUntilResponse(long forUpdateTs) {
        CompletableFuture<Void> response = send(forUpdateTs);
        if (!response.isDone()) {
            scheduleResend(forUpdateTs);
        }
        return response;
    }

    /**
     * Repeats a request at intervals, because it may have been lost. The leader keeps the place of the first request in
     * its queue.
     */
    private void scheduleResend(long forUpdateTs) {
        long pauseNs = client.settings().requestTimeoutMs() * 1_000_000L;
        resendTimer = client.environment().scheduler().schedule(pauseNs, () -> {
            long lateNs = client.nowNs() - deadlineNs;
            if (!isWanted()) {
                return;
            }
            if (lateNs > client.settings().operationTimeoutMs() * 1_000_000L) {
                finish(LockErrors.noResponse());
                locks.release(lastPart);
                return;
            }
            if (lateNs < 0) {
                send(forUpdateTs).whenComplete((none, failure) -> finish(failure));
            }
            scheduleResend(forUpdateTs);
        });
    }

    private boolean isWanted() {
        return locks.awaits(this) && !transaction.isOver();
    }

    private void finish(Throwable failure) {
        synchronized (transaction) {
            if (locks.endWait(this) && failure != null && kind == Kind.UNCHANGED) {
                buffer.unlock(keys);
            }
        }
        resendTimer.cancel();
        if (failure == null) {
            outcome.complete(null);
        } else {
            if ((kind == Kind.NEW || kind == Kind.UNCHANGED) && !outcome.isDone()) {
                locks.release(kind == Kind.NEW ? lastPart : keys);
            }
            outcome.completeExceptionally(failure);
        }
    }

    static <T> CompletableFuture<T> waitCancelled() {
        return CompletableFuture.failedFuture(
                new CancellationException("the wait for the lock was cancelled, because its statement has ended"));
    }

    private CompletableFuture<Void> send(long forUpdateTs) {
        byte[] next;
        long knownTs;
        synchronized (transaction) {
            next = next();
            // Another request may have brought the late timestamp meanwhile.
            knownTs = Math.max(forUpdateTs, firstTs);
        }
        return client.cache().locate(next).thenCompose(route -> send(knownTs, route));
    }

    private CompletableFuture<Void> send(long forUpdateTs, Route route) {
        long nowNs = client.nowNs();
        long waitMs = Math.max(0, (deadlineNs - nowNs) / 1_000_000L);
        List<byte[]> part;
        RegionRequest.Builder request = null;
        synchronized (transaction) {
            part = nextWithin(route);
            if (isWanted() && !part.isEmpty()) {
                request = request(part, forUpdateTs, waitMs);
            }
        }
        if (request == null) {
            if (isWanted()) {
                // Another request for the same part was granted, and the call continues from there.
                return new CompletableFuture<>();
            }
            locks.release(lastPart);
            return waitCancelled();
        }
        transaction.client().keeper().lease().renewIfOld();
        transaction.client().resolver().deferred().sendIfLocked(part);
        long requestTimeoutMs = client.settings().requestTimeoutMs();
        // The lock timeout limits the wait for another transaction, not the search for a leader.
        long routingDeadlineNs = client.router().deadlineNs() + waitMs * 1_000_000L;
        // A live leader responds earlier, at the latest to report a repeated request.
        long responseMs = Math.min(waitMs, 2 * requestTimeoutMs) + requestTimeoutMs;
        // At a new leader, the request of an ended wait would take locks and close deadlock cycles.
        return client.router()
                .callWhile(() -> isWanted(), route, request, routingDeadlineNs, responseMs)
                .thenCompose(result -> {
                    if (result.failure() != null) {
                        return CompletableFuture.failedFuture(result.failure());
                    }
                    if (result.regroup()) {
                        return client.regroup(routingDeadlineNs, () -> send(forUpdateTs));
                    }
                    RegionResponse response = result.response();
                    return onResponse(part, response.hasLate() ? confirm(response) : forUpdateTs, response);
                });
    }

    /** Returns the timestamp that the leader has taken for this request. */
    private long confirm(RegionResponse response) {
        client.placement().received(response.getLate());
        long timestamp = response.getLate().getTimestamp();
        synchronized (transaction) {
            if (isWanted()) {
                firstTs = timestamps.confirmed(late, timestamp);
                timestamps.noteReadTs(Math.max(timestamp, response.getLate().getSpare()));
            }
        }
        return timestamp;
    }

    private RegionRequest.Builder request(List<byte[]> part, long forUpdateTs, long waitMs) {
        locks.requests(part, kind == Kind.NEW);
        lastPart = part;
        timestamps.noteReadTs(forUpdateTs);
        LockKeysRequest.Builder lock = locks.newRequest()
                // The leader returns no rows above this timestamp, and a group needs none.
                .setForUpdateTs(kind == Kind.UNCHANGED ? 0 : forUpdateTs)
                .setWaitMs(waitMs)
                .setReadsNewest(readsNewest)
                .setIfPresent(kind == Kind.ROW_IF_PRESENT)
                .setForUpdate(guardingThread != null);
        transaction.plans().forEach(lock::addPlanned);
        part.forEach(key -> lock.addKeys(ProtoBytes.wrap(key)));
        if (liveOwner != 0) {
            lock.addLookedInto(liveOwner);
        }
        RegionRequest.Builder request = RegionRequest.newBuilder().setLockKeys(lock);
        return forUpdateTs == LateTimestamps.PENDING
                ? request.setLate(late.request(readsNewest ? part.get(0) : null))
                : request;
    }

    private CompletableFuture<Void> onResponse(List<byte[]> part, long forUpdateTs, RegionResponse received) {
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
                return resolveLock(forUpdateTs, error.getLocked());
            }
        }
        long lockTs = Math.max(forUpdateTs, response.getNewestCommitTs());
        boolean changedSince = lockTs > forUpdateTs && !readsNewest;
        if (changedSince && kind == Kind.UNCHANGED && isWanted()) {
            return CompletableFuture.failedFuture(contended());
        }
        boolean isLate = false;
        boolean isLast = false;
        List<byte[]> unneeded = null;
        synchronized (transaction) {
            if (isWanted() && !changedSince) {
                if (changesSnapshot(response)) {
                    return CompletableFuture.failedFuture(LockErrors.changed(part, response.getNewestCommitTs()));
                }
                isLate = isDone() || next() != part.get(0);
                if (!isLate) {
                    if (lockTs > Math.max(forUpdateTs, received.getLate().getSpare())) {
                        timestamps.noteNewestReads();
                    }
                    unneeded = noteLocks(part, lockTs, response);
                    if (guardingThread != null && response.hasGrant()) {
                        transaction.guarded(part.get(0), response.getGrant(), guardingThread);
                    }
                    done += part.size();
                    isLast = isDone();
                }
            }
        }
        if (isLate) {
            return new CompletableFuture<>();
        }
        if (unneeded != null) {
            if (!unneeded.isEmpty()) {
                var unused = locks.unlock(unneeded, true);
            }
            return isLast ? CompletableFuture.completedFuture(null) : send(forUpdateTs);
        }
        if (changedSince && isWanted()) {
            return client.placement().timestamp().thenCompose(ts -> send(ts));
        }
        locks.release(lastPart);
        return waitCancelled();
    }

    /**
     * Adds the granted locks of a part to the buffer. Requires the transaction's monitor.
     *
     * @return keys whose locks are not needed
     */
    private List<byte[]> noteLocks(List<byte[]> part, long forUpdateTs, LockKeysResponse response) {
        // The response lists the existing rows in the order of the keys.
        int row = 0;
        List<byte[]> existing = new ArrayList<>();
        for (byte[] key : part) {
            boolean exists = row < response.getRowsCount()
                    && response.getRows(row).getKey().equals(ProtoBytes.wrap(key));
            byte[] newest = exists ? response.getRows(row++).getValue().toByteArray() : null;
            if (kind == Kind.UNCHANGED) {
                buffer.lock(key, forUpdateTs);
            } else if (kind != Kind.NEW) {
                buffer.lock(key, forUpdateTs);
                WriteBuffer.Change own = buffer.get(key);
                newest = own != null && own.isWritten() ? own.value() : newest;
            } else if (!exists) {
                buffer.lockInserted(key, forUpdateTs, forUpdateTs > firstTs);
            } else if (!buffer.holds(key)) {
                existing.add(key);
            }
            if (newest != null) {
                values.put(key, newest);
                foundNewer |= forUpdateTs > firstTs;
            }
        }
        return existing;
    }

    /**
     * Whether a row was changed after the transaction's snapshot. A transaction that only locked the row and has ended
     * causes no conflict.
     */
    private boolean changesSnapshot(LockKeysResponse response) {
        long startTs = timestamps.snapshotTs();
        boolean onlyLocked = response.getUnchangedSince() > 0 && response.getUnchangedSince() <= startTs + 1;
        return !transaction.readCommitted() && response.getNewestCommitTs() > startTs && !onlyLocked;
    }

    /**
     * Resolves a lock in the store, also for a request that does not wait or has timed out: only a live owner may block
     * the key.
     */
    private CompletableFuture<Void> resolveLock(long forUpdateTs, LockInfo lock) {
        long checkUntilNs = deadlineNs + client.settings().requestTimeoutMs() * 1_000_000L;
        if (isPast(checkUntilNs)) {
            return CompletableFuture.failedFuture(LockErrors.timeout(lock));
        }
        return transaction
                .client()
                .resolver()
                .resolve(lock, 0, Math.min(checkUntilNs, client.router().deadlineNs()))
                .handle((verdict, failure) -> {
                    if (failure == null && verdict != LockResolver.Verdict.WAIT) {
                        return send(forUpdateTs);
                    }
                    if (isPast(deadlineNs)) {
                        return CompletableFuture.<Void>failedFuture(LockErrors.timeout(lock));
                    }
                    if (failure != null) {
                        return CompletableFuture.<Void>failedFuture(failure);
                    }
                    // The next request waits in the Store's queue, where deadlocks are detected.
                    liveOwner = lock.getStartTs();
                    return client.later(backoff.nextNs(), () -> send(forUpdateTs));
                })
                .thenCompose(again -> again);
    }

    private boolean isPast(long timeNs) {
        return client.nowNs() > timeNs;
    }

    static ClientException contended() {
        return new ClientException(
                FailureKind.UNCONFIRMED, "another transaction has locked or changed a row of the statement");
    }
}
