package org.flotilladb.region.client;

import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongUnaryOperator;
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

    /** The number of readers of each past timestamp. Guarded by itself. */
    private final TreeMap<Long, Integer> pinned = new TreeMap<>();

    private volatile boolean keepsAllVersions;

    /** The transactions that may have a start timestamp and are not registered yet. */
    private final AtomicInteger requesting = new AtomicInteger();

    /** Identifies the reports that are scheduled or in progress; null without any. */
    private final AtomicReference<Object> reports = new AtomicReference<>();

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

    /**
     * Requests a timestamp for a transaction, which counts as open in the meantime.
     *
     * @param register calls {@link #begins} if the timestamp starts the transaction, and returns the result
     */
    CompletableFuture<Long> request(LongUnaryOperator register) {
        requesting.incrementAndGet();
        CompletableFuture<Long> registered = placement.timestamp().thenApply(register::applyAsLong);
        var unused = registered.whenComplete((ts, failure) -> requesting.decrementAndGet());
        return registered;
    }

    /** Like {@link #request}, but returns -1 if the timestamp needs a wait. */
    long tryRequest(LongUnaryOperator register) {
        requesting.incrementAndGet();
        try {
            long ts = placement.tryTimestamp();
            return ts <= 0 ? -1 : register.applyAsLong(ts);
        } finally {
            requesting.decrementAndGet();
        }
    }

    /** See {@link TransactionClient#oldestReadTs}. */
    long oldestReadTs() {
        // In this order: a transaction is counted until it is registered.
        if (keepsAllVersions || requesting.get() > 0) {
            return 0;
        }
        long oldest = oldestTransaction();
        return oldest == 0 ? Long.MAX_VALUE : oldest;
    }

    void keepAllVersions() {
        keepsAllVersions = true;
    }

    /** Adds or removes one reader of a past timestamp. Several may have the same one. */
    void pin(long timestamp, int added) {
        synchronized (pinned) {
            pinned.merge(timestamp, added, (count, more) -> count + more == 0 ? null : count + more);
        }
        scheduleReport();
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
        Object series = reports.get() == null ? new Object() : null;
        if (series != null && reports.compareAndSet(null, series)) {
            scheduleNext(series);
        }
    }

    private void scheduleNext(Object series) {
        environment.scheduler().schedule(REPORT_INTERVAL_NS, () -> report(series));
    }

    /** Replaces the series of reports. */
    void resume() {
        reports.set(null);
        scheduleReport();
    }

    private void report(Object series) {
        if (reports.get() != series) {
            return;
        }
        long oldest = oldest();
        if (oldest == reportedTs && oldest == 0) {
            reports.compareAndSet(series, null);
            if (oldest() != 0) {
                // A transaction started in the meantime and relied on this report.
                scheduleReport();
            }
            return;
        }
        var unused = announce(oldest).whenComplete((response, failure) -> scheduleNext(series));
    }

    /** Reports at once that no transaction is open. Otherwise the last report of a closed client counts until it expires. */
    void withdraw() {
        if (reportedTs != 0) {
            var unused = announce(0);
        }
    }

    private CompletableFuture<?> announce(long oldest) {
        reportedTs = oldest;
        return placement.call(PlacementRequest.newBuilder()
                .setAnnounce(AnnounceRequest.newBuilder()
                        .setClientId(clientId)
                        .setClient(name)
                        .setOldestStartTs(oldest))
                .build());
    }

    /** The oldest timestamp that is in use, or 0. */
    private long oldest() {
        long oldest = oldestTransaction();
        synchronized (pinned) {
            return pinned.isEmpty() || (oldest != 0 && oldest < pinned.firstKey()) ? oldest : pinned.firstKey();
        }
    }

    /** The oldest start timestamp, or 0 without open transactions. */
    private long oldestTransaction() {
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
