package org.flotilladb.region.store.read;

import java.util.List;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.StaleReads;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.replica.ReadState;
import org.jspecify.annotations.Nullable;

/**
 * The rules for reads of the newest versions at one {@link ReadMoment}. A read is served if the rows are certain to be the
 * committed ones: the replica had a lease, no unapplied entry writes the keys, and they have no lock. Never waits.
 *
 * <p>Fail points are tested only where a read is refused. Not thread-safe.
 */
final class NewestMoment {
    /**
     * Why a read was not served.
     *
     * @param state the replica for which the statement can wait
     * @param lockStartTs the transaction of the lock, or 0
     */
    record Refusal(RemoteReadReason obstacle, @Nullable ReadState state, long lockStartTs) {
        /** This moment cannot serve the read, but a new one may. */
        static final Refusal PASSED = new Refusal(RemoteReadReason.ROW_CHANGED, null, 0);
    }

    private final NewestReader store;
    private final List<ReadState> awaited;
    private final boolean steady;
    private final @Nullable StaleReads session;
    private final ReadMoment moment;

    /** The Region of the last read. Its lease is checked. */
    private @Nullable ReadState entered;
    /** The first Region of which rows were read; a peek does not count. */
    private @Nullable ReadState first;

    private boolean hasSeveralRegions;
    /** The Region whose rows may be of an earlier moment. Then no other Region is read. */
    private @Nullable ReadState lagging;

    private boolean isStale;
    private @Nullable Refusal refusal;

    /**
     * @param awaited states with a lease from earlier moments of the statement
     * @param steady see {@link org.flotilladb.region.runtime.LocalNode#newest}
     */
    NewestMoment(NewestReader store, List<ReadState> awaited, boolean steady, @Nullable StaleReads session) {
        this.store = store;
        this.awaited = awaited;
        this.steady = steady;
        this.session = session;
        this.moment = ReadMoment.take(store.reader);
    }

    /** Why the last read was not served; null if all were. */
    @Nullable
    Refusal refusal() {
        return refusal;
    }

    void refuse(Refusal why) {
        refusal = why;
    }

    private void refuse(RemoteReadReason obstacle, @Nullable ReadState state) {
        refusal = new Refusal(obstacle, state, 0);
    }

    // ---- leases ----------------------------------------------------------------------------------------------------

    /** The state of the Region that contains a key, or null if its replica serves no reads at this moment. */
    @Nullable
    ReadState enter(byte[] key) {
        return entered != null && entered.keys().contains(key) ? entered : enter(moment.states.at(key), key);
    }

    private @Nullable ReadState enter(@Nullable ReadState state, byte[] key) {
        store.arrived(state, key);
        if (state == null) {
            refuse(store.hasPeer(key) ? RemoteReadReason.RANGE_CHANGED : RemoteReadReason.NO_REPLICA, null);
            return null;
        }
        boolean needsLease = !isStale || state != lagging;
        if (needsLease
                && !moment.holds(state.lease())
                && (state.lease() == Lease.NONE || !store.failPoints.hit("replica-lease-kept"))) {
            store.missedLease();
            refuse(RemoteReadReason.NO_LEASE, state);
            return null;
        }
        entered = state;
        return state;
    }

    /** Serves the Region of a key without a lease, if its rows are recent enough. Must precede all reads. */
    boolean allowStale(byte[] key, StaleReads limits) {
        ReadState state = moment.states.at(key);
        ReadState.Heard heard = state == null ? null : state.heard();
        isStale = state != null
                && heard != null
                && state.visibleIndex() >= heard.index()
                && heard.asOf().untilNs() >= limits.floorNs(state.region().getId())
                && moment.holds(heard.asOf().longerBy(limits.maxAgeNs()));
        lagging = isStale ? state : null;
        return isStale;
    }

    // ---- unapplied entries -----------------------------------------------------------------------------------------

    /** The first part of a span, in the order of the scan, that unapplied entries allow to read; null for none. */
    private @Nullable KeySpan admit(ReadState state, KeySpan span, boolean reverse, boolean peeks) {
        if (state == lagging || state.isAllApplied()) {
            return span;
        }
        boolean hasAwaited = hasAwaited(state);
        boolean waitsFirst = steady && first == null && !peeks && !hasAwaited;
        KeySpan unwritten = waitsFirst ? null : state.unwritten(span, reverse);
        if (unwritten == span) {
            return span;
        }
        if (hasAwaited && lagging == null && (first == null || (first == state && !hasSeveralRegions))) {
            // One Region is consistent at each index, and this one is recent enough. So a statement in one Region waits
            // once, however many writes follow.
            lagging = state;
            return span;
        }
        if (unwritten == null && store.failPoints.hit("unapplied-entries-unseen")) {
            return span;
        }
        if (unwritten == null) {
            refuse(RemoteReadReason.NOT_APPLIED, state);
        }
        return unwritten;
    }

    private boolean hasAwaited(ReadState state) {
        return awaited.stream().anyMatch(state::hasApplied);
    }

    /** Adds a Region to those whose rows must be of one moment. Returns false if that is not possible. */
    private boolean join(ReadState state) {
        if (lagging != null && lagging != state && !store.failPoints.hit("lagging-region-joined")) {
            refusal = isStale ? Refusal.PASSED : new Refusal(RemoteReadReason.NOT_APPLIED, lagging, 0);
            return false;
        }
        hasSeveralRegions |= first != null && first != state;
        first = first == null ? state : first;
        if (session != null && !isStale) {
            session.readsNewest(state.region().getId());
        }
        return true;
    }

    // ---- rows ------------------------------------------------------------------------------------------------------

    /** @param peeks whether the value may be of a later moment than the other results */
    Read get(byte[] key, boolean peeks) {
        ReadState state = enter(key);
        if (state == null || (!state.isAllApplied() && admit(state, KeySpan.of(key), false, peeks) == null)) {
            return Read.NOT_SERVED;
        }
        Read read = moment.get(state, key, Long.MAX_VALUE);
        if (read.locked() != null && store.failPoints.hit("newest-locks-unseen")) {
            read = moment.get(
                    state, key, Long.MAX_VALUE, new long[] {read.locked().getStartTs()});
        }
        return accepts(state, read == Read.NOT_SERVED, read.locked()) && (peeks || join(state))
                ? read
                : Read.NOT_SERVED;
    }

    void prefetch(List<byte[]> keys) {
        moment.prefetch(keys);
    }

    Page scan(KeySpan span, boolean reverse, int limit, int maxBytes) {
        ReadState state = reverse ? enter(moment.states.first(span, true), span.start()) : enter(span.start());
        KeySpan part = state == null ? null : admit(state, span.within(state.keys()), reverse, false);
        if (state == null || part == null) {
            return Page.NOT_SERVED;
        }
        Page page = moment.scan(state, part, span, reverse, limit, maxBytes, Long.MAX_VALUE);
        return accepts(state, page == Page.NOT_SERVED, page.locked()) && join(state) ? page : Page.NOT_SERVED;
    }

    private boolean accepts(ReadState state, boolean isDamaged, @Nullable LockInfo lock) {
        if (isDamaged) {
            refuse(RemoteReadReason.NO_REPLICA, null);
        } else if (lock != null) {
            refusal = new Refusal(RemoteReadReason.ROW_LOCKED, state, lock.getStartTs());
        }
        return !isDamaged && lock == null;
    }

    // ---- the end ---------------------------------------------------------------------------------------------------

    /** Describes how a key is read, in front of the node's address. */
    String describe(byte[] key) {
        if (isStale) {
            return "versions that may be old, by the replica of ";
        }
        ReadState state = moment.states.at(key);
        return state != null && state.leads()
                ? "the newest versions, by the leader "
                : "the newest versions, by the replica lease of ";
    }

    /** Counts a statement whose reads were all served at this moment. */
    void count() {
        ReadState state = first != null ? first : entered;
        if (isStale) {
            store.counters.count(StoreCounter.STALE_READS);
        } else if (state != null) {
            store.counters.count(
                    state.leads() ? StoreCounter.NEWEST_READS_AT_LEADERS : StoreCounter.NEWEST_READS_AT_REPLICAS);
            if (hasSeveralRegions) {
                store.counters.count(StoreCounter.NEWEST_READS_OF_SEVERAL_REGIONS);
            }
        }
    }

    void close() {
        moment.close();
    }
}
