package org.flotilladb.region.client;

import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.LeaseLimits;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.RenewLeaseRequest;
import org.flotilladb.proto.RenewLeaseResponse;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Tells the members of the Placement Driver that this process lives, and which of its transactions have row locks. Leaders ask
 * there before they release overdue locks. Thread-safe.
 */
final class ProcessLease {
    private static final long TIMEOUT_MS = 1000;

    /** A lock does not wait for the next round of heartbeats if the last renewal is older. */
    private static final long FRESH_NS = 1_000_000_000L;

    /** Without a response for this time, the members may be other nodes. */
    private static final long MEMBERS_NS = 10_000_000_000L;

    private record Members(List<String> addresses, long receivedNs) {}

    private final RegionClient client;
    private final Collection<Long> transactions;
    private final long process;

    /** Names the last renewal. Written under this object's monitor. */
    private volatile LockOwner owner;

    private volatile long renewedNs;
    private volatile Members members;

    /** @param transactions a thread-safe view of the starts of the transactions with row locks, ascending */
    ProcessLease(RegionClient client, Collection<Long> transactions) {
        this.client = client;
        this.transactions = transactions;
        this.process = client.environment().random().fork("process").nextLong() | 1;
        this.owner = LockOwner.newBuilder().setProcess(process).build();
    }

    /** What the locks of a transaction carry, after it has joined the transactions. */
    LockOwner owner() {
        return owner;
    }

    /** Called before a lock request, because the process may be paused as soon as it has the lock. */
    void renewIfOld() {
        if (owner.getRenewal() == 0 || client.nowNs() - renewedNs > FRESH_NS) {
            renew();
        }
    }

    void renew() {
        long nowNs = client.nowNs();
        RenewLeaseRequest.Builder renewal = RenewLeaseRequest.newBuilder().setProcess(process);
        synchronized (this) {
            renewedNs = nowNs;
            // In this order: a transaction that the list misses has a number that is not below that of the list.
            owner = owner.toBuilder().setRenewal(owner.getRenewal() + 1).build();
            renewal.setNumber(owner.getRenewal());
            for (Iterator<Long> open = transactions.iterator();
                    open.hasNext() && renewal.getTransactionsCount() < LeaseLimits.MAX_TRANSACTIONS; ) {
                renewal.addTransactions(open.next());
            }
        }
        Envelope request = Envelope.newBuilder()
                .setPlacementRequest(PlacementRequest.newBuilder().setRenewLease(renewal))
                .build();
        Members known = members;
        for (String address : known != null && nowNs - known.receivedNs < MEMBERS_NS
                ? known.addresses
                : client.placement().nodes()) {
            var unused = client.environment()
                    .transport()
                    .ask(address, request, TIMEOUT_MS)
                    .thenAccept(reply ->
                            learn(reply.response().getPlacementResponse().getRenewLease()));
        }
    }

    private void learn(RenewLeaseResponse response) {
        List<String> addresses = response.getMembersList().stream()
                .filter(address -> !address.isEmpty())
                .toList();
        if (!addresses.isEmpty()) {
            members = new Members(addresses, client.nowNs());
        }
    }
}
