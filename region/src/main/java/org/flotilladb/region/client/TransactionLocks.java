package org.flotilladb.region.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.LockGrant;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.UnlockKeysRequest;
import org.flotilladb.region.client.LockAttempt.Kind;
import org.flotilladb.region.client.buffer.InsertLocks;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.client.routing.RequestRouter;

/**
 * The locks that one transaction has in the memory of Region leaders. This class starts their requests, keeps them alive, and releases them.
 *
 * <ul>
 * <li>The transaction waits for at most one {@link LockAttempt}. Any other call of its caller cancels this wait, for example when a
 *     statement is cancelled.
 * <li>A lock that is granted after that, or after the end of the transaction, is released and never added to the buffer.
 * <li>A leader may lose locks. The heartbeats request them again, and the commit fails if another transaction has written the key.
 * </ul>
 *
 * <p>The transaction's monitor guards all state.
 */
final class TransactionLocks {
    static final int MAX_INSERT_LOCKS = 100_000;

    private static final int MAX_REQUEST_KEYS = 4096;

    private final Transaction transaction;
    private final RegionClient client;
    private final LockHeartbeater keeper;
    private final WriteBuffer buffer;
    private final ClaimedRows claims;
    /** Keys whose locks were requested, whether or not they were granted; without the keys of {@link InsertLocks}. */
    private final TreeSet<byte[]> requested = new TreeSet<>(Arrays::compareUnsigned);

    /** Null until the client sends heartbeats for these locks. */
    private byte[] primary;
    /** The request that the caller waits for, or null. */
    private volatile LockAttempt pending;

    /** Null before the first request. */
    private volatile LockOwner owner;

    /** Whether the transaction was large at its last heartbeat. */
    private volatile boolean isLarge;

    private int largeBeats;

    /** Whether {@link #releaseAll} has run. A transaction is over when its commit begins, but needs its locks until that ends. */
    private boolean areReleased;

    /** See {@link Transaction#abandon}. */
    private volatile boolean isAbandoned;

    private boolean hasLockForUpdate;

    TransactionLocks(Transaction transaction, WriteBuffer buffer) {
        this.transaction = transaction;
        this.buffer = buffer;
        this.client = transaction.client().regionClient();
        this.keeper = transaction.client().keeper();
        this.claims = new ClaimedRows(transaction, this, buffer);
    }

    ClaimedRows claims() {
        return claims;
    }

    /**
     * @param ifPresent whether a key without a row stays unlocked; requires {@link #readsNewest}
     * @param guardingThread null unless the lock is one of FOR UPDATE
     */
    CompletableFuture<LockedRow> lock(byte[] key, long waitMs, boolean ifPresent, Object guardingThread) {
        hasLockForUpdate |= guardingThread != null;
        try {
            LockedRow claimed = claims.use(key, guardingThread);
            if (claimed != null) {
                return CompletableFuture.completedFuture(claimed);
            }
        } catch (ClientException tooLarge) {
            return CompletableFuture.failedFuture(tooLarge);
        }
        return attempt(ifPresent ? Kind.ROW_IF_PRESENT : Kind.ROW, List.of(key), waitMs, guardingThread)
                .thenApply(found -> new LockedRow(found.existing().get(key), found.foundNewer()));
    }

    /** See {@link Transaction#lockUnchanged}. */
    CompletableFuture<Void> lockUnchanged(List<byte[]> keys) {
        TreeSet<byte[]> missing = new TreeSet<>(Arrays::compareUnsigned);
        keys.stream().filter(key -> !buffer.holds(key)).forEach(missing::add);
        if (missing.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return attempt(Kind.UNCHANGED, List.copyOf(missing), 0, null)
                .<Void>thenApply(found -> null)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        ClientException.of(failure).kind() == FailureKind.LOCK_TIMEOUT
                                ? LockAttempt.contended()
                                : failure));
    }

    /** Whether a lock may return a row that is newer than the timestamp of its request. */
    boolean readsNewest() {
        return transaction.readCommitted();
    }

    /** See {@link Transaction#lockNew}. */
    CompletableFuture<InsertLockResult> lockNew(List<byte[]> keys, long waitMs) {
        if (!hasRoomFor(keys)) {
            return transaction.getAllCommitted(keys).thenApply(values -> InsertLockResult.of(keys, values));
        }
        // The read timestamp of the statement is sufficient: the leader reports a newer version of a key.
        return attempt(Kind.NEW, keys, waitMs, null).thenApply(found -> {
            // The existing rows join the read set of a serializable transaction.
            found.existing().keySet().forEach(transaction::addReadKey);
            return found;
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

    // ---- the wait for an attempt -----------------------------------------------------------------------------------

    private CompletableFuture<InsertLockResult> attempt(
            Kind kind, List<byte[]> keys, long waitMs, Object guardingThread) {
        cancelWait();
        LockAttempt attempt = new LockAttempt(transaction, this, buffer, kind, keys, waitMs, guardingThread);
        pending = attempt;
        return attempt.run().thenApply(done -> attempt.found());
    }

    boolean awaits(LockAttempt attempt) {
        return pending == attempt;
    }

    /** Returns false if the wait for this attempt has ended before. */
    boolean endWait(LockAttempt attempt) {
        synchronized (transaction) {
            if (pending != attempt) {
                return false;
            }
            pending = null;
            return true;
        }
    }

    /** Cancels the wait of the caller, if any. The lock is released if the leader grants it later. */
    void cancelWait() {
        LockAttempt left = pending;
        if (left != null && endWait(left)) {
            release(left.lastPart());
        }
    }

    /** Notes keys before their request is sent. Requires the transaction's monitor. */
    void requests(List<byte[]> keys, boolean areNew) {
        startHeartbeats(keys.get(0));
        if (!areNew) {
            requested.addAll(keys);
        }
    }

    LockKeysRequest.Builder newRequest() {
        return LockKeysRequest.newBuilder()
                .setOwner(owner)
                .setPrimary(ProtoBytes.wrap(primary))
                .setStartTs(transaction.startTs())
                .setRenewedTs(transaction.timestamps().renewedTs())
                .setTtlMs(client.settings().lockTtlMs(isLarge));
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
    void release(List<byte[]> keys) {
        List<byte[]> unneeded = new ArrayList<>();
        synchronized (transaction) {
            LockAttempt now = pending;
            for (byte[] key : keys) {
                boolean isAwaited = now != null && now.requests(key) && !transaction.isOver();
                if (areReleased || (!buffer.holds(key) && !isAwaited)) {
                    unneeded.add(key);
                }
            }
        }
        if (!unneeded.isEmpty()) {
            var unused = unlock(unneeded, true);
        }
    }

    /** Requires the monitor of the transaction, whose statement has ended. */
    boolean hasLockForUpdate() {
        return hasLockForUpdate;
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
            var unused = unlock(keys, true);
        }
    }

    /**
     * Releases all locks at the end of the transaction. A successful commit has already released the locks of its keys.
     */
    CompletableFuture<Void> releaseAll(boolean committed) {
        List<byte[]> keys;
        synchronized (transaction) {
            areReleased = true;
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
        return keys.isEmpty() ? CompletableFuture.completedFuture(null) : unlock(keys, false);
    }

    /**
     * Releases locks in the memory of leaders. A lock that the request does not reach becomes overdue.
     *
     * @param onlyTheseKeys whether to release only these keys; otherwise all locks of the transaction in their Regions
     */
    CompletableFuture<Void> unlock(List<byte[]> keys, boolean onlyTheseKeys) {
        long startTs = transaction.startTs();
        return toRegions(
                keys,
                client.router().deadlineNs(),
                group -> {
                    UnlockKeysRequest.Builder request =
                            UnlockKeysRequest.newBuilder().setStartTs(startTs).setRevokes(isAbandoned);
                    if (onlyTheseKeys) {
                        group.forEach(key -> request.addKeys(ProtoBytes.wrap(key)));
                    }
                    return RegionRequest.newBuilder().setUnlockKeys(request);
                },
                response -> {});
    }
}
