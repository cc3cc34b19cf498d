package org.flotilladb.region.placement;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.TimestampRequest;
import org.flotilladb.proto.TimestampResponse;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.runtime.Clock;

/**
 * Handles requests for timestamps. It extends the bound of the {@link TimestampOracle} in time, and queues requests
 * that exceed the bound. Only the event loop uses it, except for {@link #tryAllocate} and {@link #tryAnswer}.
 */
final class TimestampService {
    private static final int MAX_WAITING = 10_000;
    private static final int MAX_AT_ONCE = 1 << 16;

    private final LeaseClock leases;
    private final PlacementState state;
    private final PlacementLog log;
    private final BooleanSupplier mayPropose;
    private final TimestampOracle oracle;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private final SequenceRanges sequences = new SequenceRanges();
    private boolean extensionProposed;
    private Lease lease = Lease.NONE;

    private record Waiting(TimestampRequest request, Consumer<PlacementResponse> response) {}

    /**
     * @param mayPropose whether this peer is the leader and has applied an entry of its term
     * @param loop runs a task in the event loop; thread-safe
     */
    TimestampService(
            Clock clock,
            LeaseClock leases,
            PlacementState state,
            PlacementLog log,
            BooleanSupplier mayPropose,
            Consumer<Runnable> loop) {
        this.leases = leases;
        this.state = state;
        this.log = log;
        this.mayPropose = mayPropose;
        this.oracle = new TimestampOracle(clock, leases, () -> loop.accept(this::extendBound));
    }

    /**
     * Allocates a timestamp on the caller's thread. Returns -1 if the caller must send a request instead. Thread-safe.
     */
    long tryAllocate() {
        return oracle.tryAllocate(1);
    }

    /** Like {@link #tryAllocate}, for a request. Returns null if the loop must handle it. Thread-safe. */
    PlacementResponse tryAnswer(TimestampRequest request) {
        int count = limited(request);
        long first = oracle.tryAllocate(count);
        return first > 0 ? response(first, request) : null;
    }

    private static int limited(TimestampRequest request) {
        return Math.max(1, Math.min(request.getCount(), MAX_AT_ONCE));
    }

    /** The current time as a timestamp. */
    long now() {
        return oracle.now();
    }

    /** A timestamp at or above all start timestamps so far. */
    long last() {
        return oracle.last();
    }

    /** Starts a term of this leader, above the bound of its predecessors. */
    void lead(long committedBound) {
        extensionProposed = false;
        sequences.clear();
        oracle.lead(
                committedBound,
                state.members() != null && state.members().getPeersCount() == 1,
                state.history().getClockOffsetMs());
        extendBound();
    }

    /** Whether the leader's lease is valid, so that no other peer can be the leader. */
    boolean leaseHolds() {
        return leases.holds(lease);
    }

    /** Updates the lease. Timestamps are allocated only while it is valid. */
    void lease(Lease held) {
        lease = held;
        oracle.lease(held);
        completeWaiting();
    }

    /** Called when entries were applied. */
    void applied() {
        oracle.committed(state.timestampBound());
    }

    /** Called when this peer is no longer the leader, or stops. */
    void end(PlacementError why) {
        lease = Lease.NONE;
        oracle.lease(Lease.NONE);
        extensionProposed = false;
        List<Waiting> failed = List.copyOf(waiting);
        waiting.clear();
        failed.forEach(each -> PlacementErrors.refuse(each.response, why));
    }

    private void extendBound() {
        if (!mayPropose.getAsBoolean() || extensionProposed) {
            return;
        }
        extensionProposed = true;
        PlacementEntry.Builder entry = PlacementEntry.newBuilder().setTimestampBound(oracle.nextBound());
        long offsetMs = oracle.align();
        boolean isExact = oracle.followsClock() && offsetMs == state.history().getClockOffsetMs();
        if (!isExact) {
            entry.setClockWrongUntil(entry.getTimestampBound()).setClockOffsetMs(offsetMs);
        }
        log.propose(
                entry.build(),
                () -> {
                    extensionProposed = false;
                    completeWaiting();
                },
                error -> extensionProposed = false);
    }

    /** Allocates a range of timestamps. The response is sent immediately, or when the bound is extended. */
    void handle(TimestampRequest request, Consumer<PlacementResponse> response) {
        int count = limited(request);
        long first = oracle.tryAllocate(count);
        if (first > 0) {
            response.accept(response(first, request));
        } else if (waiting.size() >= MAX_WAITING) {
            PlacementErrors.refuse(response, PlacementErrors.notReady("too many requests wait for a timestamp"));
        } else if (!leases.holds(lease)) {
            PlacementErrors.refuse(
                    response,
                    PlacementErrors.notReady("the leader of the Placement Driver has no valid lease at the moment"));
        } else {
            waiting.add(new Waiting(request, response));
            extendBound();
        }
    }

    private PlacementResponse response(long first, TimestampRequest request) {
        TimestampResponse.Builder response = TimestampResponse.newBuilder()
                .setFirst(first)
                .setCount(limited(request))
                .setCatalogEpoch(state.catalogEpoch())
                .setStoresVersion(state.stores().version())
                .setClusterVersion(state.clusterVersion());
        if (request.hasSequence()) {
            response.setSequence(sequences.handle(request.getSequence(), first));
        }
        return PlacementResponse.newBuilder().setTimestamp(response).build();
    }

    private void completeWaiting() {
        while (!waiting.isEmpty()) {
            Waiting next = waiting.peek();
            long first = oracle.tryAllocate(limited(next.request));
            if (first <= 0) {
                return;
            }
            waiting.poll();
            next.response.accept(response(first, next.request));
        }
    }
}
