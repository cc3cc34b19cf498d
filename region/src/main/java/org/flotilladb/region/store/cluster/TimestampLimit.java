package org.flotilladb.region.store.cluster;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.store.mvcc.TimestampFormat;

/**
 * Rejects requests with timestamps that the Placement Driver cannot have allocated yet. A read at such a timestamp
 * would force all later commits of its Region above it, where reads of other transactions would not see them.
 *
 * <p>If a timestamp may be valid, the limit requests a fresh one from the Placement Driver, and the client retries.
 * While the Placement Driver does not respond, the limit assumes that time has passed at the maximum rate. Used by the
 * loop only, except for {@link #isKnownToAllow}.
 */
public final class TimestampLimit {
    private static final long MS = 1_000_000L;
    /** A new leader of the Placement Driver starts this far above the timestamps of the previous one. */
    private static final long AHEAD_MS = 5000;
    /** The time in timestamps advances at most this many times faster than a monotonic clock. */
    private static final long FASTER = 2;
    /** A known timestamp older than this is refreshed in the background. */
    private static final long STALE_NS = 1000 * MS;
    /** Time is assumed to advance for this long without a request to the Placement Driver. */
    private static final long UNCONFIRMED_NS = 10_000 * MS;
    /** After this time without a response the request is repeated. */
    private static final long TIMEOUT_NS = 2000 * MS;

    private final Clock clock;
    private final Consumer<LongConsumer> ask;
    private volatile long knownMs;
    private volatile long knownAtNs;
    private boolean asked;
    private long askedAtNs;
    /** The time since which requests have had no response. */
    private long unansweredSinceNs;

    /** @param ask requests a fresh timestamp, which arrives in the loop, or never */
    TimestampLimit(Clock clock, Consumer<LongConsumer> ask) {
        this.clock = clock;
        this.ask = ask;
    }

    /** Records a timestamp that the Placement Driver has allocated. */
    void known(long timestamp) {
        knownMs = Math.max(knownMs, TimestampFormat.physicalMs(timestamp));
        knownAtNs = clock.nanoTime();
        asked = false;
    }

    /**
     * Whether the request may be processed; if not, the client must retry soon. Before the first known timestamp all
     * requests pass, because no Region serves requests yet.
     */
    public boolean allows(RegionRequest request) {
        if (knownMs == 0) {
            return true;
        }
        long nowNs = clock.nanoTime();
        long elapsedNs = nowNs - knownAtNs;
        if (elapsedNs > STALE_NS) {
            refresh(nowNs);
        }
        long newest = newest(request);
        // Timestamps above 2^63 are never allocated.
        if (newest >= 0 && isWithin(newest, Math.min(elapsedNs, UNCONFIRMED_NS))) {
            return true;
        }
        refresh(nowNs);
        boolean isUnresponsive = asked && nowNs - unansweredSinceNs > TIMEOUT_NS;
        return newest >= 0 && isWithin(newest, isUnresponsive ? nowNs - knownAtNs : 0);
    }

    /** Whether the request is allowed even if no time has passed since the last known timestamp. Any thread. */
    public boolean isKnownToAllow(RegionRequest request) {
        long newest = newest(request);
        // Only the loop can refresh an old timestamp.
        return newest >= 0 && isWithin(newest, 0) && clock.nanoTime() - knownAtNs <= STALE_NS;
    }

    private boolean isWithin(long timestamp, long elapsedNs) {
        return TimestampFormat.physicalMs(timestamp) <= knownMs + AHEAD_MS + FASTER * elapsedNs / MS;
    }

    private void refresh(long nowNs) {
        if (asked && nowNs - askedAtNs < TIMEOUT_NS) {
            return;
        }
        if (!asked) {
            unansweredSinceNs = nowNs;
        }
        asked = true;
        askedAtNs = nowNs;
        ask.accept(this::known);
    }

    /** The newest timestamp in a request; negative when it contains one above 2^63. */
    private static long newest(RegionRequest request) {
        return switch (request.getCommandCase()) {
            case GET -> request.getGet().getReadTs();
            case BATCH_GET -> request.getBatchGet().getReadTs();
            case SCAN -> request.getScan().getReadTs();
            case CHANGES -> request.getChanges().getReadTs();
            case PREWRITE ->
                newer(
                        newest(request.getPrewrite().getMutationsList()),
                        newer(
                                request.getPrewrite().getStartTs(),
                                newer(
                                        request.getPrewrite().getMinCommitTs(),
                                        request.getPrewrite().getCheckTs())));
            case COMMIT ->
                newer(request.getCommit().getStartTs(), request.getCommit().getCommitTs());
            case COMPACT_STORE -> request.getCompactStore().getTimestamp();
            case ROLLBACK -> request.getRollback().getStartTs();
            case CHECK_STATUS ->
                newer(
                        request.getCheckStatus().getStartTs(),
                        newer(
                                request.getCheckStatus().getCallerTs(),
                                request.getCheckStatus().getCurrentTs()));
            case RESOLVE_LOCK ->
                newer(
                        request.getResolveLock().getStartTs(),
                        request.getResolveLock().getCommitTs());
            case LOCK_KEYS ->
                newer(request.getLockKeys().getStartTs(), request.getLockKeys().getForUpdateTs());
            case UNLOCK_KEYS -> request.getUnlockKeys().getStartTs();
            case HEARTBEAT -> request.getHeartbeat().getStartTs();
            case VALIDATE ->
                newer(request.getValidate().getStartTs(), request.getValidate().getCommitTs());
            case RAISE_FENCE -> request.getRaiseFence().getFence().getTimestamp();
            default -> 0;
        };
    }

    private static long newest(List<Mutation> mutations) {
        long newest = 0;
        for (Mutation mutation : mutations) {
            newest = newer(newest, mutation.getForUpdateTs());
        }
        return newest;
    }

    private static long newer(long a, long b) {
        return Long.compareUnsigned(a, b) >= 0 ? a : b;
    }
}
