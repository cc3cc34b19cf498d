package org.flotilladb.region.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.flotilladb.proto.ConfirmGuardsRequest;
import org.flotilladb.proto.LockGrant;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.region.client.common.ConcurrentRequests;
import org.flotilladb.region.client.lock.LockGuards;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * The part of one transaction in the {@link LockGuards guards} of its process: its own locks of FOR UPDATE, and the guards that
 * its commit relies on. Thread-safe.
 */
final class TransactionGuard implements LockGuards.GuardLocks {
    private static final int MAX_REQUEST_KEYS = 1024;
    private static final int MAX_CONCURRENT_REQUESTS = 8;

    @SuppressWarnings("ArrayRecordComponent")
    private record GrantedKey(byte[] key, LockGrant grant) {}

    private final LockGuards process;
    private final long begunAt;
    private final RegionClient client;
    private final TransactionLocks locks;

    /** Guarded by this, like the next field. */
    private final List<GrantedKey> uncopied = new ArrayList<>(0);

    private long lockCount;

    /** Null before the first lock of FOR UPDATE. */
    private volatile LockGuards.Guard own;

    private volatile boolean isEndUnnoticed;

    /** Null unless other nodes run sessions of the same application. The caller's thread only. */
    private Supplier<CompletableFuture<List<Long>>> remote;

    TransactionGuard(LockGuards process, RegionClient client, TransactionLocks locks) {
        this.process = process;
        this.begunAt = process.moment();
        this.client = client;
        this.locks = locks;
    }

    /** Requires the monitor of the transaction, which must be open. */
    void locked(long startTs, byte[] key, LockGrant grant, Object thread) {
        synchronized (this) {
            uncopied.add(new GrantedKey(key, grant));
            lockCount++;
        }
        if (own == null) {
            own = process.add(startTs, begunAt, this);
        }
        own.locked(thread);
    }

    synchronized long lockCount() {
        return lockCount;
    }

    /** See {@link LockGuards.Guard#copy}. */
    CompletableFuture<?> copyNow() {
        LockGuards.Guard guard = own;
        return guard == null ? CompletableFuture.completedFuture(null) : guard.copy();
    }

    @Override
    public CompletableFuture<Boolean> copy() {
        List<GrantedKey> keys;
        synchronized (this) {
            keys = List.copyOf(uncopied);
        }
        AtomicBoolean areKept = new AtomicBoolean(true);
        List<Supplier<CompletableFuture<Void>>> requests = new ArrayList<>();
        for (int from = 0, to = 1; to <= keys.size(); to++) {
            LockGrant grant = keys.get(from).grant;
            if (to == keys.size()
                    || to - from == MAX_REQUEST_KEYS
                    || !keys.get(to).grant.equals(grant)) {
                List<byte[]> part =
                        keys.subList(from, to).stream().map(GrantedKey::key).toList();
                requests.add(() -> locks.copy(part, grant, () -> areKept.set(false)));
                from = to;
            }
        }
        return ConcurrentRequests.run(requests, MAX_CONCURRENT_REQUESTS).thenApply(done -> {
            synchronized (this) {
                uncopied.subList(0, keys.size()).clear();
            }
            return areKept.get();
        });
    }

    /** Lets the commit also depend on the guards of an application in another process. */
    void relyOn(Supplier<CompletableFuture<List<Long>>> guards) {
        remote = guards;
    }

    /** Called when the application commits the transaction. Returns the guards that the commit names: see {@link LockGuards#forCommit}. */
    CompletableFuture<List<Long>> endForCommit(Object thread) {
        CompletableFuture<List<Long>> local = process.forCommit(begunAt, own, thread);
        if (own != null) {
            own.end();
        }
        return remote == null
                ? local
                : local.thenCombine(
                        remote.get(),
                        (ours, others) -> others.isEmpty()
                                ? ours
                                : Stream.concat(ours.stream(), others.stream()).toList());
    }

    /** Called before a rollback that the application has not asked for. The guard then stays open and lost, until the result runs. */
    Runnable endsUnnoticed() {
        Runnable notice = () -> {
            if (own != null) {
                own.close(false);
            }
        };
        isEndUnnoticed = true;
        return notice;
    }

    /** Called after the outcome. A commit has named its own guard, so only a rollback must ask whether the locks had lasted. */
    void close(boolean isCommitted) {
        LockGuards.Guard guard = own;
        if (guard == null) {
            return;
        }
        if (isEndUnnoticed && !isCommitted) {
            guard.lose();
            locks.abandon();
            return;
        }
        if (!guard.end() || isCommitted || locks.isAbandoned()) {
            guard.close(true);
            return;
        }
        ConfirmGuardsRequest.Builder question =
                ConfirmGuardsRequest.newBuilder().addGuards(guard.startTs());
        var unused = client.placement()
                .call(PlacementRequest.newBuilder().setConfirmGuards(question).build())
                .whenComplete((response, failure) -> guard.close(
                        failure == null && response.getConfirmGuards().getRevokedCount() == 0));
    }
}
