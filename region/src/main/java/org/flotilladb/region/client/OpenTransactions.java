package org.flotilladb.region.client;

import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.proto.AnnounceRequest;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.routing.PlacementClient;

/**
 * The open transactions of one client. Once a second it reports the oldest start timestamp to the Placement Driver, so
 * that MVCC garbage collection keeps the versions these transactions read. A client without open transactions sends
 * nothing. Thread-safe.
 */
final class OpenTransactions {
    private static final long REPORT_INTERVAL_NS = 1_000_000_000L;
    private static final int STRIPES = 16;

    private final PlacementClient placement;
    private final ClientEnvironment environment;
    private final long clientId;
    private volatile String name = "";

    /** Start timestamps in several sets, each guarded by itself, to reduce contention. */
    private final TreeSet<?>[] stripes = new TreeSet<?>[STRIPES];

    /** The transactions that may have a start timestamp and are not registered yet. */
    private final AtomicInteger requesting = new AtomicInteger();

    /** Whether a report is scheduled or in progress. */
    private final AtomicBoolean reporting = new AtomicBoolean();

    /** The oldest start timestamp in the last report. Only one report runs at a time. */
    private volatile long reportedTs;

    OpenTransactions(PlacementClient placement, ClientEnvironment environment) {
        this.placement = placement;
        this.environment = environment;
        this.clientId = environment.random().fork("client id").nextLong();
        for (int i = 0; i < STRIPES; i++) {
            stripes[i] = new TreeSet<Long>();
        }
    }

    /** Sets the client name that administrators see with the oldest transaction. */
    void named(String other) {
        name = other;
    }

    @SuppressWarnings("unchecked")
    private TreeSet<Long> stripe(long startTs) {
        return (TreeSet<Long>) stripes[(int) ((startTs >>> 18 ^ startTs) % STRIPES)];
    }

    /** Called before a transaction requests its start timestamp. {@link #requestEnds} must follow after {@link #begins}. */
    void requestBegins() {
        requesting.incrementAndGet();
    }

    void requestEnds() {
        requesting.decrementAndGet();
    }

    /** See {@link TransactionClient#oldestReadTs}. */
    long oldestReadTs() {
        // In this order: a transaction is counted until it is registered.
        if (requesting.get() > 0) {
            return 0;
        }
        long oldest = oldest();
        return oldest == 0 ? Long.MAX_VALUE : oldest;
    }

    void begins(long startTs) {
        TreeSet<Long> stripe = stripe(startTs);
        synchronized (stripe) {
            stripe.add(startTs);
        }
        scheduleReport();
    }

    void ends(long startTs) {
        TreeSet<Long> stripe = stripe(startTs);
        synchronized (stripe) {
            stripe.remove(startTs);
        }
    }

    private void scheduleReport() {
        if (!reporting.get() && reporting.compareAndSet(false, true)) {
            environment.scheduler().schedule(REPORT_INTERVAL_NS, this::report);
        }
    }

    private void report() {
        long oldest = oldest();
        if (oldest == reportedTs && oldest == 0) {
            reporting.set(false);
            if (oldest() != 0) {
                // A transaction started in the meantime and relied on this report.
                scheduleReport();
            }
            return;
        }
        reportedTs = oldest;
        placement
                .call(PlacementRequest.newBuilder()
                        .setAnnounce(AnnounceRequest.newBuilder()
                                .setClientId(clientId)
                                .setClient(name)
                                .setOldestStartTs(oldest))
                        .build())
                .whenComplete(
                        (response, failure) -> environment.scheduler().schedule(REPORT_INTERVAL_NS, this::report));
    }

    /** The oldest start timestamp, or 0 without open transactions. */
    private long oldest() {
        long oldest = 0;
        for (int i = 0; i < STRIPES; i++) {
            TreeSet<Long> stripe = stripe(i);
            synchronized (stripe) {
                if (!stripe.isEmpty()) {
                    oldest = oldest == 0 ? stripe.first() : Math.min(oldest, stripe.first());
                }
            }
        }
        return oldest;
    }
}
