package org.flotilladb.region.placement;

import java.util.Collections;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.LeaseLimits;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.RenewLeaseRequest;
import org.flotilladb.region.runtime.Clock;

/**
 * What a PD member knows of the processes with row locks: when it has last heard each one, whether its connection is open, and
 * which of its transactions are. Each member keeps this table, so that a new leader can tell a silent process from one that has
 * ended. Nothing is stored. Only the event loop uses it.
 */
public final class ProcessLeases {
    /** A process without a connection counts as ended after this time. A living one connects again within a second. */
    private static final long RECONNECT_NS = 1_250_000_000L;

    /** More time between two ticks is a pause of this node, in which it could not have heard a process. */
    private static final long MAX_TICK_NS = 200_000_000L;

    /** Further processes have no lease, so their locks end with their time to live. */
    private static final int MAX_PROCESSES = 100_000;

    private static final class ProcessLease {
        final RenewLeaseRequest renewal;
        final BooleanSupplier isConnected;
        long silentNs;
        long disconnectedNs;

        ProcessLease(RenewLeaseRequest renewal, BooleanSupplier isConnected) {
            this.renewal = renewal;
            this.isConnected = isConnected;
        }
    }

    private final Clock clock;
    private final TreeMap<Long, ProcessLease> leases = new TreeMap<>();
    private long tickedNs;

    ProcessLeases(Clock clock) {
        this.clock = clock;
        this.tickedNs = clock.nanoTime();
    }

    /** @param isConnected whether the connection on which the request has arrived is still open */
    void renew(RenewLeaseRequest request, BooleanSupplier isConnected) {
        ProcessLease known = leases.get(request.getProcess());
        boolean isTaken =
                known == null ? leases.size() < MAX_PROCESSES : known.renewal.getNumber() < request.getNumber();
        if (isTaken && request.getProcess() != 0 && request.getTransactionsCount() <= LeaseLimits.MAX_TRANSACTIONS) {
            leases.put(request.getProcess(), new ProcessLease(request, isConnected));
        }
    }

    /** Ends the leases of the processes that have been silent or disconnected for too long. */
    void tick(long maxSilentNs) {
        long nowNs = clock.nanoTime();
        long listenedNs = Math.min(nowNs - tickedNs, MAX_TICK_NS);
        tickedNs = nowNs;
        leases.values().removeIf(lease -> {
            lease.silentNs += listenedNs;
            lease.disconnectedNs += lease.isConnected.getAsBoolean() ? 0 : listenedNs;
            return lease.silentNs > maxSilentNs || lease.disconnectedNs > RECONNECT_NS;
        });
    }

    /** Whether the process has its lease, and has not reported the end of the transaction. */
    boolean mayBeOpen(long startTs, LockOwner owner) {
        ProcessLease lease = leases.get(owner.getProcess());
        if (lease == null) {
            return false;
        }
        int position = Collections.binarySearch(lease.renewal.getTransactionsList(), startTs);
        boolean isBeyondList = -position - 1 == LeaseLimits.MAX_TRANSACTIONS;
        return position >= 0 || isBeyondList || lease.renewal.getNumber() <= owner.getRenewal();
    }
}
