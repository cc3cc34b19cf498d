package org.flotilladb.region.placement;

import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.store.mvcc.TimestampFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allocates strictly increasing timestamps, up to the bound that the group has committed. Thread-safe.
 *
 * <p>The time in timestamps follows the wall clock, but its rate is between half and twice the rate of the monotonic
 * clock. So if the wall clock jumps back, locks still expire, and if it jumps ahead, locks do not all expire
 * immediately. The time of a new leader starts at its wall clock or at the bound of its predecessor, whichever is
 * later. A large distance would take too long to close, so it stays as an offset.
 */
public final class TimestampOracle {
    /** How far the committed bound is ahead of the clock, in milliseconds. */
    static final long AHEAD_MS = 3000;

    private static final Logger LOG = LoggerFactory.getLogger(TimestampOracle.class);
    private static final long NS_IN_MS = 1_000_000L;
    /** Limits the difference to the wall clock (30 years), so that computations do not overflow. */
    private static final long MAX_AWAY_MS = 1_000_000_000_000L;
    /**
     * A new leader starts at most this far after the committed bound (one day). If its clock is wrong, a larger step
     * would let all locks expire, and garbage collection could remove versions that are still in use. After a long
     * downtime, the rest of the distance becomes the offset.
     */
    static final long MAX_SKIP_MS = 86_400_000L;
    /**
     * The year 2500. A correct wall clock never shows a later time, and the timestamp format has enough space above it.
     */
    private static final long LATEST_WALL_MS = 16_725_225_600_000L;

    /** While the timestamps are behind, a time names a later state, which may contain the error that a user wants to undo. */
    private static final long MAX_BEHIND_MS = 1000;

    /** A new leader is a few seconds ahead. A time then names an earlier state. */
    private static final long MAX_EARLY_MS = 10_000;

    private final Clock clock;
    private final LeaseClock leases;
    private final Runnable extend;
    private long last;
    private long bound;
    private volatile Lease lease = Lease.NONE;
    private boolean extensionWanted;
    /** The time in timestamps when this peer became the leader. */
    private long baseMs;
    /** The progress of that time since then, and the last reading of the monotonic clock. */
    private long sinceNs;

    private long readNs;

    /** The time in timestamps follows the wall clock at this distance. */
    private long offsetMs;

    /** @param extend requests a higher bound; called on any thread */
    TimestampOracle(Clock clock, LeaseClock leases, Runnable extend) {
        this.clock = clock;
        this.leases = leases;
        this.extend = extend;
    }

    /**
     * Allocates {@code count} timestamps and returns the first one. Returns -1 if this peer has no valid lease or has
     * reached the bound.
     */
    public long tryAllocate(int count) {
        long first;
        boolean ask = false;
        Lease held;
        synchronized (this) {
            // Uses the lease of the term that allocates: another term may have begun when the lease is checked.
            held = lease;
            if (held == Lease.NONE) {
                return -1;
            }
            first = Math.max(last + 1, TimestampFormat.of(nowMs(), 0));
            if (first + count > bound) {
                first = -1;
                ask = !extensionWanted;
            } else {
                last = first + count - 1;
                ask = !extensionWanted && bound - last < TimestampFormat.of(AHEAD_MS / 2, 0);
            }
            extensionWanted |= ask;
        }
        if (ask) {
            extend.run();
        }
        // The order is essential: allocate, read the clock, check the lease, respond.
        return leases.holds(held) ? first : -1;
    }

    /** The next bound to commit. */
    synchronized long nextBound() {
        return Math.max(Math.max(last, bound), TimestampFormat.of(nowMs(), 0)) + TimestampFormat.of(AHEAD_MS, 0);
    }

    /** Advances the time by the progress of the monotonic clock since the last call. */
    private long nowMs() {
        long readNow = clock.nanoTime();
        long elapsedNs = Math.max(0, readNow - readNs);
        readNs = readNow;
        long wallMs = Math.max(-MAX_AWAY_MS, Math.min(MAX_AWAY_MS, clock.wallMs() - baseMs + offsetMs));
        sinceNs = Math.max(sinceNs + elapsedNs / 2, Math.min(wallMs * NS_IN_MS, sinceNs + 2 * elapsedNs));
        return baseMs + sinceNs / NS_IN_MS;
    }

    /** Accepts a large distance from the wall clock as the offset, and returns the offset. */
    synchronized long align() {
        long aheadMs = Math.max(-MAX_AWAY_MS, Math.min(MAX_AWAY_MS, nowMs() - clock.wallMs()));
        if (Math.abs(aheadMs - offsetMs) > MAX_EARLY_MS) {
            offsetMs = Math.abs(aheadMs) > MAX_EARLY_MS ? aheadMs : 0;
        }
        return offsetMs;
    }

    /** Whether the time in timestamps is that of the wall clock with its offset, so that a user can name a past state by its time. */
    synchronized boolean followsClock() {
        long behindMs = clock.wallMs() + offsetMs - nowMs();
        return behindMs <= MAX_BEHIND_MS && behindMs >= -MAX_EARLY_MS;
    }

    /** The current time as a timestamp. It is not allocated. */
    synchronized long now() {
        return TimestampFormat.of(nowMs(), 0);
    }

    /** A timestamp at or above all that were allocated. */
    synchronized long last() {
        return last;
    }

    /** Called when a new bound is committed and applied. */
    synchronized void committed(long newBound) {
        bound = Math.max(bound, newBound);
        extensionWanted = false;
    }

    /**
     * Called when this peer is the leader and has applied an entry of its term. Its timestamps start above all bounds
     * of its predecessors.
     *
     * @param isAlone whether the group has no other member, as in a database that is closed for days. No other clock could be right
     */
    synchronized void lead(long committedBound, boolean isAlone, long committedOffsetMs) {
        last = Math.max(last, committedBound);
        long promisedMs = TimestampFormat.physicalMs(last);
        // A committed bound never decreases. So a wrong wall clock must not use up the range of the timestamp format.
        long latestMs =
                promisedMs == 0 || isAlone ? LATEST_WALL_MS : Math.min(LATEST_WALL_MS, promisedMs + MAX_SKIP_MS);
        long wallMs = clock.wallMs();
        if (wallMs > latestMs) {
            LOG.warn(
                    "The clock of this node is {} days ahead of the last timestamp. Timestamps continue {} days after it."
                            + " Correct the clock, unless the cluster was stopped for this time",
                    (wallMs - promisedMs) / MAX_SKIP_MS,
                    (latestMs - promisedMs) / MAX_SKIP_MS);
        }
        baseMs = Math.max(Math.min(wallMs, latestMs), promisedMs + 1);
        offsetMs = committedOffsetMs;
        if (offsetMs > 0 && promisedMs - MAX_EARLY_MS > wallMs) {
            // With the same offset, the times before a restart or an election stay usable.
            baseMs = Math.max(baseMs, Math.min(wallMs + offsetMs, promisedMs + MAX_SKIP_MS));
        }
        sinceNs = 0;
        readNs = clock.nanoTime();
        extensionWanted = false;
    }

    void lease(Lease now) {
        lease = now;
    }
}
