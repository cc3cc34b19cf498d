package org.flotilladb.region.group;

import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;

/**
 * Provides the time for the Raft groups of a node, and checks their leases.
 *
 * <p>Leases are measured on the monotonic clock. This clock stops while the machine is suspended, but the clocks of the
 * other nodes continue. Therefore each lease records the difference between wall time and monotonic time at its start.
 * The lease ends when this difference has grown by more than the clock rate error and the margin allow. Wall time can
 * only shorten a lease.
 *
 * <p>{@link #read} and {@link #holds} are thread-safe. Only the Store's event loop calls the other methods.
 */
public final class LeaseClock {
    private static final long MS = 1_000_000L;
    /** A valid lease started at most E ago, and two notes are at least E/256 apart. */
    private static final int NOTES = 512;

    private static final int MAX_READINGS = 3;

    private final Clock clock;
    private final FailPoints failPoints;
    private final double slowest;
    private final long spacingNs;
    private final long allowanceNs;
    private final long lengthNs;
    private final long confirmationNs;
    private final long quietNs;
    private final long[] notedNs = new long[NOTES];
    private final long[] notedAheadNs = new long[NOTES];
    private long notes;
    private long lastNs;
    private long lastAheadNs = Long.MIN_VALUE;
    private long leastAheadNs;
    /**
     * The total time by which the wall clock was set back. Without this correction, a later suspension could remain
     * undetected.
     */
    private volatile long setBackNs;

    private boolean jumped;

    /**
     * The right of a leader or a follower to serve reads alone for a limited time.
     *
     * @param untilNs the end on the monotonic clock
     * @param notedNs a moment at or before the start
     * @param wallAheadNs wall time minus monotonic time at that moment
     */
    public record Lease(long untilNs, long notedNs, long wallAheadNs) {
        /** No lease. */
        public static final Lease NONE = new Lease(Long.MIN_VALUE, 0, 0);

        /** The lease in a group with one member. */
        public static final Lease FOREVER = new Lease(Long.MAX_VALUE, 0, 0);

        /** A lease with the same start and a later end. */
        public Lease longerBy(long ns) {
            return new Lease(untilNs + ns, notedNs, wallAheadNs);
        }

        /** The lease that ends first. */
        public Lease min(Lease other) {
            return other.untilNs < untilNs ? other : this;
        }
    }

    public LeaseClock(Clock clock, GroupSettings settings, FailPoints failPoints) {
        this.clock = clock;
        this.failPoints = failPoints;
        double rho = settings.clockRateError();
        // A clock that runs slow by rho lags behind true time by this fraction of the elapsed time that it shows.
        slowest = rho / (1 - rho);
        spacingNs = settings.promiseNs() / (NOTES / 2);
        // A lease ends one margin early, so its check may be late by as much. This is reduced by two errors: a note may
        // be older than the start of its lease, and the wall clock has a resolution of one millisecond.
        allowanceNs = settings.marginNs() - MS - (long) Math.ceil(2 * rho * spacingNs);
        double shortened = settings.promiseNs() * (1 - rho) / (1 + rho);
        lengthNs = (long) shortened - settings.marginNs();
        confirmationNs = settings.promiseNs() * 2 / 5;
        quietNs = settings.promiseNs() + (long) Math.ceil(confirmationNs * (1 + rho) / (1 - rho));
    }

    /** How long a Store may rely on the confirmation of a guard, from its request. See docs/internals/transactions.md. */
    public long confirmationNs() {
        return confirmationNs;
    }

    /** After this time a confirmation has ended, and so has each lease that began while it was valid, on any clock. */
    public long quietNs() {
        return quietNs;
    }

    /** The monotonic time. Also records the difference between wall time and monotonic time. */
    public long nowNs() {
        long now;
        long ahead;
        long inDoubtNs;
        int readings = 0;
        do {
            now = clock.nanoTime();
            // The monotonic clock is read first, so that a suspension between the two reads is detected.
            ahead = aheadNs(now);
            // If the thread was paused between the reads, the difference is too large by at most this value.
            // It would look like a suspension.
            inDoubtNs = clock.nanoTime() - now;
        } while (inDoubtNs > MS && ++readings < MAX_READINGS);
        long backNs = leastAheadNs - ahead;
        if (lastAheadNs != Long.MIN_VALUE && backNs > 2 * MS + (long) ((now - lastNs) * slowest)) {
            setBackNs += backNs;
            ahead = leastAheadNs;
        }
        leastAheadNs = ahead - inDoubtNs;
        if (lastAheadNs != Long.MIN_VALUE && ahead - lastAheadNs > allowedNs(now - lastNs)) {
            jumped |= !failPoints.hit("suspension-unseen");
            // Messages with this exact time may have been sent before the suspension.
            note(now + 1, ahead);
        } else if (notes == 0 || now - notedNs[(int) ((notes - 1) % NOTES)] >= spacingNs) {
            note(now, ahead);
        }
        lastNs = now;
        lastAheadNs = ahead;
        return now;
    }

    private long aheadNs(long now) {
        return clock.wallMs() * MS - now + setBackNs;
    }

    private void note(long now, long ahead) {
        notedNs[(int) (notes % NOTES)] = now;
        notedAheadNs[(int) (notes % NOTES)] = ahead;
        notes++;
    }

    /** Whether wall time has jumped ahead since the last call, for example because the machine was suspended. */
    public boolean takeJump() {
        boolean result = jumped;
        jumped = false;
        return result;
    }

    /** The lease with this end. Groups receive their times from {@link #nowNs}, so there is a note for the start. */
    public Lease until(long untilNs) {
        if (untilNs == Long.MAX_VALUE) {
            return Lease.FOREVER;
        }
        if (untilNs == Long.MIN_VALUE) {
            return Lease.NONE;
        }
        return from(untilNs - lengthNs, untilNs);
    }

    /** A lease with this start and end. */
    public Lease from(long startNs, long untilNs) {
        int found = -1;
        for (long low = Math.max(0, notes - NOTES), high = notes - 1; low <= high; ) {
            long middle = (low + high) >>> 1;
            if (notedNs[(int) (middle % NOTES)] <= startNs) {
                found = (int) (middle % NOTES);
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        // A lease that started before the oldest note has ended long ago.
        return found < 0 ? Lease.NONE : new Lease(untilNs, notedNs[found], notedAheadNs[found]);
    }

    /** The two clocks at one moment. */
    public record Reading(long nowNs, long wallAheadNs) {}

    /** Reads both clocks. */
    public Reading read() {
        long now = clock.nanoTime();
        return new Reading(now, aheadNs(now));
    }

    /** Whether the lease is still valid. Reads both clocks. */
    public boolean holds(Lease lease) {
        return lease.untilNs == Long.MAX_VALUE || holds(lease, read());
    }

    /** Whether the lease was valid when the clocks were read. */
    public boolean holds(Lease lease, Reading at) {
        return lease.untilNs == Long.MAX_VALUE
                || (at.nowNs < lease.untilNs
                        && (at.wallAheadNs - lease.wallAheadNs <= allowedNs(at.nowNs - lease.notedNs)
                                || failPoints.hit("suspension-unseen")));
    }

    private long allowedNs(long elapsedNs) {
        return allowanceNs + (long) (elapsedNs * slowest);
    }
}
