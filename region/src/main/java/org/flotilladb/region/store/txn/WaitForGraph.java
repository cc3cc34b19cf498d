package org.flotilladb.region.store.txn;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.flotilladb.proto.Deadlock;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.KeyWait;
import org.flotilladb.proto.ListWaitsResponse;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.LockWait;
import org.flotilladb.proto.LockWaitsRequest;
import org.flotilladb.proto.LockWaitsResponse;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;

/**
 * The wait-for graph of the transactions in all Regions that this Store leads. It finds a deadlock cycle within the
 * Store immediately. The Placement Driver's leader finds cycles across Stores: it receives the waits of all Stores
 * while there are any. The youngest transaction of a cycle gets the error. Used by the loop alone.
 */
public final class WaitForGraph {
    /** The oldest waits are reported first. The others follow when these have ended. */
    private static final int MAX_REPORTED = 4096;

    private static final int MAX_WAITS = 100_000;
    private static final int MAX_STEPS = 10_000;

    /** One command that waits for the lock of one other transaction. */
    static final class Wait {
        private final long id;
        private final long waiter;
        private final long holder;
        private final LockWaitQueue queue;
        private final PendingCommand command;

        private Wait(long id, long waiter, long holder, LockWaitQueue queue, PendingCommand command) {
            this.id = id;
            this.waiter = waiter;
            this.holder = holder;
            this.queue = queue;
            this.command = command;
        }

        private long presentHolder() {
            return queue.holder(command, holder);
        }

        /** Whether the lock has changed hands. The id stands for the wait for one holder. */
        private boolean isOutdated() {
            return presentHolder() != holder;
        }
    }

    /** Sends the waits to the Placement Driver's leader. The response arrives in the loop, or never. */
    public interface Detector {
        void report(LockWaitsRequest.Builder waits, Consumer<LockWaitsResponse> answer);
    }

    private final Detector detector;
    private final StoreCounters counters;
    private final FailPoints failPoints;
    private final TreeMap<Long, Wait> active = new TreeMap<>();
    private final TreeMap<Long, List<Wait>> byWaiter = new TreeMap<>();
    private long lastId;
    private boolean reportedSome;
    private LockWaitsResponse lastResponse = LockWaitsResponse.getDefaultInstance();

    /** @param lastId a random number: the ids above it must not repeat those of an earlier incarnation of the Store */
    public WaitForGraph(Detector detector, StoreCounters counters, FailPoints failPoints, long lastId) {
        this.detector = detector;
        this.counters = counters;
        this.failPoints = failPoints;
        this.lastId = lastId;
    }

    /**
     * Adds a wait when a command starts to wait for the lock of another transaction. If this closes a deadlock cycle,
     * the youngest transaction gets an error. That may be the new one.
     */
    void begin(LockWaitQueue queue, PendingCommand command, long waiterStartTs, long holderStartTs) {
        if (active.size() >= MAX_WAITS) {
            return;
        }
        // The command was woken, and waits for the same transaction again. This continues the old wait.
        Wait before = command.wait;
        boolean continues = before != null && before.holder == holderStartTs;
        long id = continues ? before.id : ++lastId;
        if (before == null) {
            counters.count(StoreCounter.LOCK_WAITS);
        }
        Wait wait = new Wait(id, waiterStartTs, holderStartTs, queue, command);
        command.wait = wait;
        active.put(wait.id, wait);
        byWaiter.computeIfAbsent(waiterStartTs, start -> new ArrayList<>()).add(wait);
        counters.set(StoreCounter.WAITING, byWaiter.size());
        List<Wait> cycle = cycle(wait);
        if (!cycle.isEmpty() && cycle.stream().allMatch(WaitForGraph::isCertain)) {
            Wait youngest = cycle.stream()
                    .reduce((one, other) -> one.waiter > other.waiter ? one : other)
                    .orElseThrow();
            List<Long> starts = cycle.stream().map(each -> each.waiter).toList();
            reportDeadlock(youngest, Deadlock.newBuilder().addAllStartTs(starts).build());
        }
    }

    /** The oldest waits for keys with these prefixes. */
    public ListWaitsResponse list(List<ByteString> prefixes) {
        return ListWaitsResponse.newBuilder()
                .addAllWaits(active.values().stream()
                        .map(wait -> KeyWait.newBuilder()
                                .setKey(ByteString.copyFrom(wait.command.waitKey))
                                .setWaiterStartTs(wait.waiter)
                                .setHolderStartTs(wait.presentHolder())
                                .build())
                        .filter(wait -> prefixes.stream().anyMatch(wait.getKey()::startsWith))
                        .limit(MAX_REPORTED)
                        .toList())
                .build();
    }

    boolean isWaiting(long startTs) {
        return byWaiter.containsKey(startTs);
    }

    /** Removes the wait of a command that has left its queue. */
    void end(PendingCommand command) {
        Wait wait = command.wait;
        if (wait == null || failPoints.hit("lock-wait-kept") || active.remove(wait.id) == null) {
            return;
        }
        List<Wait> same = byWaiter.get(wait.waiter);
        same.remove(wait);
        if (same.isEmpty()) {
            byWaiter.remove(wait.waiter);
        }
        counters.set(StoreCounter.WAITING, byWaiter.size());
    }

    /** Whether the wait certainly exists. Without a lease, another leader may have granted the lock already. */
    private static boolean isCertain(Wait wait) {
        return wait.queue.leader().serving() && wait.queue.leader().leaseHolds();
    }

    /** The waits of a deadlock cycle that contains this one, or an empty list. */
    private List<Wait> cycle(Wait first) {
        TreeMap<Long, Wait> cameBy = new TreeMap<>();
        cameBy.put(first.holder, first);
        ArrayDeque<Wait> next = new ArrayDeque<>(List.of(first));
        for (int steps = 0; !next.isEmpty() && steps < MAX_STEPS; steps++) {
            for (Wait wait : byWaiter.getOrDefault(next.poll().presentHolder(), List.of())) {
                if (wait.presentHolder() == first.waiter) {
                    List<Wait> cycle = new ArrayList<>(List.of(first));
                    for (Wait at = wait; at != first; at = cameBy.get(at.waiter)) {
                        cycle.add(1, at);
                    }
                    return cycle;
                }
                if (cameBy.putIfAbsent(wait.presentHolder(), wait) == null) {
                    next.add(wait);
                }
            }
        }
        return List.of();
    }

    private void reportDeadlock(Wait wait, Deadlock deadlock) {
        if (!wait.queue.remove(wait.command)) {
            return;
        }
        counters.count(StoreCounter.DEADLOCKS);
        KeyError error = KeyError.newBuilder()
                .setDeadlock(deadlock.toBuilder().setKey(ByteString.copyFrom(wait.command.waitKey)))
                .build();
        wait.command.answer.accept(
                wait.command.request.hasPrewrite()
                        ? RegionResponse.newBuilder()
                                .setPrewrite(PrewriteResponse.newBuilder().addErrors(error))
                                .build()
                        : RegionResponse.newBuilder()
                                .setLockKeys(LockKeysResponse.newBuilder()
                                        .setDeadlock(true)
                                        .addErrors(error))
                                .build());
    }

    // ---- cycles across Stores --------------------------------------------------------------------------------------

    /** Reports the waits to the Placement Driver's leader, and once more after the last one has ended. */
    public void tick() {
        if (active.isEmpty() && !reportedSome) {
            return;
        }
        LockWaitsRequest.Builder request =
                LockWaitsRequest.newBuilder().setTerm(lastResponse.getTerm()).setMoment(lastResponse.getMoment());
        for (Wait wait : active.values()) {
            if (wait.isOutdated()) {
                continue;
            }
            if (isCertain(wait)) {
                request.addWaits(LockWait.newBuilder()
                        .setId(wait.id)
                        .setWaiterStartTs(wait.waiter)
                        .setHolderStartTs(wait.holder));
            } else {
                // The leader of a hibernated group has no lease. The next heartbeats renew it.
                wait.queue.leader().wake();
            }
            if (request.getWaitsCount() == MAX_REPORTED) {
                break;
            }
        }
        reportedSome = request.getWaitsCount() > 0;
        detector.report(request, this::receive);
    }

    /** Handles the deadlocks that the Placement Driver's leader has found. */
    public void receive(LockWaitsResponse answer) {
        boolean newer = answer.getTerm() > lastResponse.getTerm()
                || (answer.getTerm() == lastResponse.getTerm() && answer.getMoment() > lastResponse.getMoment());
        if (newer) {
            lastResponse = answer.toBuilder().clearDeadlocks().build();
        }
        for (Deadlock deadlock : answer.getDeadlocksList()) {
            Wait wait = active.get(deadlock.getWaitId());
            if (wait != null && !wait.isOutdated()) {
                reportDeadlock(wait, deadlock);
            }
        }
    }
}
