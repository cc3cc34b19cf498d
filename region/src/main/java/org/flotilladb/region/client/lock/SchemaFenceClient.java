package org.flotilladb.region.client.lock;

import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.ListLocksRequest;
import org.flotilladb.proto.ListLocksResponse;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.RaiseFenceRequest;
import org.flotilladb.proto.RaiseFenceResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ConcurrentRequests;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.LockResolver.Verdict;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Raises a schema fence for a key prefix, in two steps:
 *
 * <ol>
 * <li>Each Region with keys of the prefix raises the fence. From then on it rejects writes that were planned earlier.
 * <li>The client waits for the transactions that had already started to commit there.
 * </ol>
 *
 * <p>Regions that are created by a later split inherit the fence. Each instance is used once.
 */
public final class SchemaFenceClient {
    private final RegionClient client;
    private final LockResolver resolver;
    private final byte[] prefix;
    /** The end of the prefix range; empty for the end of the key space. */
    private final byte[] end;

    private final long waitMs;
    private final RetryBackoff backoff;
    /** The locked key that prevented the fence in a Region; null if there is none so far. */
    private volatile byte[] lockedKey;

    private volatile boolean rejectsPlan;

    /** @param waitMs how long to wait for transactions that are committing */
    public SchemaFenceClient(RegionClient client, LockResolver resolver, byte[] prefix, long waitMs) {
        this.client = client;
        this.resolver = resolver;
        this.prefix = prefix;
        this.end = endOfPrefix(prefix);
        this.waitMs = waitMs;
        this.backoff = new RetryBackoff(client.environment().random());
    }

    private static byte[] endOfPrefix(byte[] prefix) {
        int last = prefix.length - 1;
        while (last >= 0 && prefix[last] == (byte) 0xff) {
            last--;
        }
        byte[] end = Arrays.copyOf(prefix, last + 1);
        if (last >= 0) {
            end[last]++;
        }
        return end;
    }

    public CompletableFuture<Void> run() {
        return run(RaiseFenceRequest.getDefaultInstance()).thenApply(raised -> null);
    }

    /**
     * Raises the fence, unless another transaction holds a lock and has not started to commit.
     *
     * @return the locked key, or null if all Regions raised the fence
     */
    public CompletableFuture<byte[]> runUnlessLocked() {
        return run(RaiseFenceRequest.newBuilder().setUnlessLocked(true).build());
    }

    /**
     * Like {@link #runUnlessLocked}, but heeds only transactions with locks of FOR UPDATE. It waits for them half of its time, because
     * new writers of the table wait meanwhile, usually with the same limit.
     */
    public CompletableFuture<byte[]> runUnlessGuarded() {
        return runAfterGuards(client.nowNs() + waitMs * 500_000L);
    }

    /**
     * Raises nothing, but checks a plan for the prefix that its transaction renews. Each fence that arrives later is above the renewal.
     *
     * @return whether no fence rejects the plan
     */
    public CompletableFuture<Boolean> renewPlan(long plannedTs, long renewedTs) {
        RaiseFenceRequest request = RaiseFenceRequest.newBuilder()
                .setRenewedPlanTs(plannedTs)
                .setFence(Fence.newBuilder().setPrefix(ProtoBytes.wrap(prefix)).setTimestamp(renewedTs))
                .build();
        return walk(from -> raise(from, request.toBuilder())).thenApply(done -> !rejectsPlan);
    }

    private CompletableFuture<byte[]> runAfterGuards(long untilNs) {
        return run(RaiseFenceRequest.newBuilder().setUnlessGuarded(true).build())
                .thenCompose(locked -> locked == null || client.nowNs() >= untilNs
                        ? CompletableFuture.completedFuture(locked)
                        : client.later(backoff.nextNs(), () -> runAfterGuards(untilNs)));
    }

    private CompletableFuture<byte[]> run(RaiseFenceRequest condition) {
        lockedKey = null;
        return client.placement().timestamp().thenCompose(timestamp -> {
            RaiseFenceRequest request = condition.toBuilder()
                    .setFence(Fence.newBuilder()
                            .setPrefix(ProtoBytes.wrap(prefix))
                            .setTimestamp(timestamp))
                    .build();
            // A fence in the Regions before that of a lock would fail its holder.
            CompletableFuture<Void> looked = request.getUnlessLocked() || request.getUnlessGuarded()
                    ? walk(from -> raise(from, request.toBuilder().setDryRun(true)))
                    : CompletableFuture.completedFuture(null);
            return looked.thenCompose(done -> walk(from -> raise(from, request.toBuilder())))
                    .thenCompose(raised -> {
                        long untilNs = client.nowNs() + waitMs * 1_000_000L;
                        return client.environment().failPoints().hit("fence-locks-unseen")
                                ? CompletableFuture.completedFuture(null)
                                : walk(from -> awaitLocks(from, timestamp, untilNs));
                    })
                    .thenApply(waited -> lockedKey);
        });
    }

    /**
     * Processes a Region from a key on, and returns the start of the next Region; empty for the end of the key space.
     */
    private interface Step {
        CompletableFuture<byte[]> from(byte[] key);
    }

    private CompletableFuture<Void> walk(Step step) {
        Iterator<Supplier<? extends CompletableFuture<?>>> steps = new Iterator<>() {
            private volatile byte[] next = prefix;

            @Override
            public boolean hasNext() {
                return lockedKey == null
                        && next.length > 0
                        && (end.length == 0 || Arrays.compareUnsigned(next, end) < 0);
            }

            @Override
            public Supplier<? extends CompletableFuture<?>> next() {
                return () -> step.from(next).thenAccept(key -> next = key);
            }
        };
        return ConcurrentRequests.run(() -> steps, 1);
    }

    private CompletableFuture<byte[]> raise(byte[] from, RaiseFenceRequest.Builder fence) {
        RegionRequest.Builder request = RegionRequest.newBuilder().setRaiseFence(fence);
        return client.callKey(from, request, client.router().deadlineNs()).thenApply(response -> {
            RaiseFenceResponse raised = response.getRaiseFence();
            if (raised.hasLocked()) {
                lockedKey = raised.getLocked().getKey().toByteArray();
            }
            if (raised.getRejectsPlan()) {
                rejectsPlan = true;
            }
            return raised.getNext().toByteArray();
        });
    }

    private CompletableFuture<byte[]> awaitLocks(byte[] from, long timestamp, long untilNs) {
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setListLocks(ListLocksRequest.newBuilder()
                        .setStart(ProtoBytes.wrap(from))
                        .setEnd(ProtoBytes.wrap(end))
                        .setMaxStartTs(timestamp));
        return client.callKey(from, request, client.router().deadlineNs()).thenCompose(response -> {
            ListLocksResponse found = response.getListLocks();
            return resolve(found.getLocksList()).thenCompose(liveLock -> {
                if (liveLock == null) {
                    return CompletableFuture.completedFuture(
                            found.getResumeKey().toByteArray());
                }
                return client.nowNs() > untilNs
                        ? CompletableFuture.failedFuture(LockErrors.timeout(liveLock))
                        : client.later(backoff.nextNs(), () -> CompletableFuture.completedFuture(from));
            });
        });
    }

    /** Resolves locks. Returns the lock of a live transaction, or null if there is none. */
    private CompletableFuture<LockInfo> resolve(List<LockInfo> locks) {
        LockInfo[] liveLock = new LockInfo[1];
        Iterator<LockInfo> all = locks.iterator();
        Iterator<Supplier<? extends CompletableFuture<?>>> steps = new Iterator<>() {
            @Override
            public boolean hasNext() {
                return liveLock[0] == null && all.hasNext();
            }

            @Override
            public Supplier<? extends CompletableFuture<?>> next() {
                LockInfo lock = all.next();
                return () -> resolver.resolve(lock, 0, client.router().deadlineNs())
                        .thenAccept(verdict -> liveLock[0] = verdict == Verdict.WAIT ? lock : liveLock[0]);
            }
        };
        return ConcurrentRequests.run(() -> steps, 1).thenApply(done -> liveLock[0]);
    }
}
