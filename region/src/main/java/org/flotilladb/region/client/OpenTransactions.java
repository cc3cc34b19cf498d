package org.flotilladb.region.client;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongUnaryOperator;
import org.flotilladb.proto.AnnounceRequest;
import org.flotilladb.proto.AnnounceResponse;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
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

    /**
     * The transactions by the timestamps that they keep, in several maps to reduce contention. Each is guarded by itself. A renewed
     * transaction stays in its map, so that no search misses it.
     */
    private final TreeMap<?, ?>[] stripes = new TreeMap<?, ?>[STRIPES];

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
            stripes[i] = new TreeMap<Long, Transaction>();
        }
    }

    /** Sets the client name that administrators see with the oldest transaction. */
    void named(String other) {
        name = other;
    }

    @SuppressWarnings("unchecked")
    private TreeMap<Long, Transaction> stripe(long startTs) {
        return (TreeMap<Long, Transaction>) stripes[(int) ((startTs >>> 18 ^ startTs) % STRIPES)];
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

    void begins(long startTs, Transaction transaction) {
        TreeMap<Long, Transaction> stripe = stripe(startTs);
        synchronized (stripe) {
            stripe.put(startTs, transaction);
        }
        scheduleReport();
    }

    void moves(long startTs, long fromTs, long toTs) {
        TreeMap<Long, Transaction> stripe = stripe(startTs);
        synchronized (stripe) {
            stripe.put(toTs, stripe.remove(fromTs));
        }
    }

    void ends(long startTs, long keptTs) {
        TreeMap<Long, Transaction> stripe = stripe(startTs);
        synchronized (stripe) {
            stripe.remove(keptTs);
        }
    }

    /** Tells the transactions that keep the safe point from moving. */
    private void announced(AnnounceResponse response) {
        List<Transaction> old = new ArrayList<>();
        for (int i = 0; i < STRIPES; i++) {
            TreeMap<Long, Transaction> stripe = stripe(i);
            synchronized (stripe) {
                old.addAll(stripe.headMap(response.getWantedSafePoint(), true).values());
            }
        }
        old.forEach(each -> each.aging().holdsSafePoint(response.getRetentionMs()));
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
        var unused = announce(oldest)
                .thenAccept(response -> announced(response.getAnnounce()))
                .whenComplete((done, failure) -> scheduleNext(series));
    }

    /** Reports at once that no transaction is open. Otherwise the last report of a closed client counts until it expires. */
    void withdraw() {
        if (reportedTs != 0) {
            var unused = announce(0);
        }
    }

    private CompletableFuture<PlacementResponse> announce(long oldest) {
        reportedTs = oldest;
        return placement.call(PlacementRequest.newBuilder()
                .setAnnounce(AnnounceRequest.newBuilder()
                        .setClientId(clientId)
                        .setClient(holder(oldest))
                        .setOldestStartTs(oldest))
                .build());
    }

    private String holder(long keptTs) {
        for (int i = 0; i < STRIPES; i++) {
            TreeMap<Long, Transaction> stripe = stripe(i);
            synchronized (stripe) {
                Transaction found = stripe.get(keptTs);
                if (found != null && found.sessionId() != 0) {
                    return name + " (session " + found.sessionId() + ")";
                }
            }
        }
        return name;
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
            TreeMap<Long, Transaction> stripe = stripe(i);
            synchronized (stripe) {
                if (!stripe.isEmpty()) {
                    oldest = oldest == 0 ? stripe.firstKey() : Math.min(oldest, stripe.firstKey());
                }
            }
        }
        return oldest;
    }
}
