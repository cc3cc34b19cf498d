package org.flotilladb.region.store.read;

import java.util.List;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.ReadObstacle;
import org.flotilladb.region.runtime.StaleReads;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.replica.ReadState;
import org.flotilladb.region.store.replica.ReadState.Span;
import org.flotilladb.region.store.replica.ReadStates;
import org.flotilladb.region.store.txn.RegionReadCache;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a Store and the states of its replicas at one moment. A read is served if the rows are certain to be the
 * committed ones: the replica had a lease, no unapplied entry writes the keys, and they have no lock. Never waits.
 *
 * <p>The first keys are read without a storage snapshot while no entry is applied: most statements read one row, and a
 * storage snapshot costs as much as that read. Fail points are tested only where a read is refused. Not thread-safe.
 */
final class ReadMoment {
    private static final int KEYS_WITHOUT_SNAPSHOT = 4;
    private static final int MAX_SNAPSHOT_ATTEMPTS = 16;

    /**
     * Why a read was not served.
     *
     * @param state the replica for which the statement can wait
     * @param lockStartTs the transaction of the lock, or 0
     */
    record Refusal(ReadObstacle obstacle, @Nullable ReadState state, long lockStartTs) {
        /** This moment cannot serve the read, but a new one may. */
        static final Refusal PASSED = new Refusal(ReadObstacle.ROW_CHANGED, null, 0);
    }

    private final NewestReader store;
    private final List<ReadState> awaited;
    private final boolean steady;
    private final @Nullable StaleReads session;
    private final long changes;
    private ReadStates.View view;
    private @Nullable KvSnapshot snapshot;
    private LeaseClock.@Nullable Reading clock;
    private int keysRead;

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
    ReadMoment(
            NewestReader store,
            List<ReadState> awaited,
            boolean steady,
            boolean needsSnapshot,
            @Nullable StaleReads session) {
        this.store = store;
        this.awaited = awaited;
        this.steady = steady;
        this.session = session;
        changes = store.states.changes();
        view = store.states.view();
        if (needsSnapshot || store.data.isInMemory() || !store.states.areUnchangedSince(changes)) {
            takeSnapshotAndStates();
        }
    }

    /** The states are those of the moment of the storage snapshot if they are the same before and after it. */
    private void takeSnapshotAndStates() {
        for (int i = 0; i < MAX_SNAPSHOT_ATTEMPTS; i++) {
            KvSnapshot taken = store.data.snapshot();
            ReadStates.View after = store.states.view();
            if (after == view || store.failPoints.hit("states-before-snapshot")) {
                snapshot = taken;
                return;
            }
            if (store.failPoints.hit("states-after-snapshot")) {
                view = after;
                snapshot = taken;
                return;
            }
            taken.close();
            view = after;
        }
    }

    /** Why the last read was not served; null if all were. */
    @Nullable
    Refusal refusal() {
        return refusal;
    }

    void refuse(Refusal why) {
        refusal = why;
    }

    private void refuse(ReadObstacle obstacle, @Nullable ReadState state) {
        refusal = new Refusal(obstacle, state, 0);
    }

    // ---- leases ----------------------------------------------------------------------------------------------------

    /** The state of the Region that contains a key, or null if its replica serves no reads at this moment. */
    @Nullable
    ReadState enter(byte[] key) {
        return entered != null && entered.keys().contains(key) ? entered : enter(view.at(key), key);
    }

    private @Nullable ReadState enter(@Nullable ReadState state, byte[] key) {
        store.arrived(state, key);
        if (state == null) {
            refuse(store.hasPeer(key) ? ReadObstacle.RANGE_CHANGED : ReadObstacle.NO_REPLICA, null);
            return null;
        }
        boolean needsLease = !isStale || state != lagging;
        if (needsLease
                && !holds(state.lease())
                && (state.lease() == Lease.NONE || !store.failPoints.hit("replica-lease-kept"))) {
            store.missedLease();
            refuse(ReadObstacle.NO_LEASE, state);
            return null;
        }
        entered = state;
        return state;
    }

    /** The clock is read once, soon after the moment, so that a long statement does not outlast the leases. */
    private boolean holds(Lease lease) {
        if (lease == Lease.FOREVER) {
            return true;
        }
        if (clock == null) {
            clock = store.leases.read();
        }
        return store.leases.holds(lease, clock);
    }

    /** Serves the Region of a key without a lease, if its rows are recent enough. Must precede all reads. */
    boolean allowStale(byte[] key, StaleReads limits) {
        ReadState state = view.at(key);
        ReadState.Heard heard = state == null ? null : state.heard();
        isStale = state != null
                && heard != null
                && state.visibleIndex() >= heard.index()
                && heard.asOf().untilNs() >= limits.floorNs(state.region().getId())
                && holds(heard.asOf().longerBy(limits.maxAgeNs()));
        lagging = isStale ? state : null;
        return isStale;
    }

    // ---- unapplied entries -----------------------------------------------------------------------------------------

    /** The first part of a span, in the order of the scan, that unapplied entries allow to read; null for none. */
    private @Nullable Span admit(ReadState state, Span span, boolean reverse, boolean peeks) {
        if (state == lagging || state.isAllApplied()) {
            return span;
        }
        boolean hasAwaited = hasAwaited(state);
        boolean waitsFirst = steady && first == null && !peeks && !hasAwaited;
        Span unwritten = waitsFirst ? null : state.unwritten(span, reverse);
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
            refuse(ReadObstacle.NOT_APPLIED, state);
        }
        return unwritten;
    }

    private boolean hasAwaited(ReadState state) {
        return awaited.stream().anyMatch(state::hasApplied);
    }

    /** Adds a Region to those whose rows must be of one moment. Returns false if that is not possible. */
    private boolean join(ReadState state) {
        if (lagging != null && lagging != state && !store.failPoints.hit("lagging-region-joined")) {
            refusal = isStale ? Refusal.PASSED : new Refusal(ReadObstacle.NOT_APPLIED, lagging, 0);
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
        if (state == null || (!state.isAllApplied() && admit(state, Span.of(key), false, peeks) == null)) {
            return Read.NOT_SERVED;
        }
        try {
            Read read = read(state, key);
            if (read.locked() != null) {
                refusal = new Refusal(
                        ReadObstacle.ROW_LOCKED, state, read.locked().getStartTs());
                return Read.NOT_SERVED;
            }
            return read != Read.NOT_SERVED && (peeks || join(state)) ? read : Read.NOT_SERVED;
        } catch (StorageException e) {
            unreadable(state, e);
            return Read.NOT_SERVED;
        }
    }

    private Read read(ReadState state, byte[] key) {
        // The cache has the rows of this moment until rows change. After that only a storage snapshot has them.
        if (snapshot == null && keysRead++ >= KEYS_WITHOUT_SNAPSHOT && snapshot() == null) {
            return Read.NOT_SERVED;
        }
        RegionReadCache cache =
                snapshot == null || (!store.data.isInMemory() && store.states.areUnchangedSince(changes))
                        ? state.peer().readCache()
                        : null;
        Read read = cache == null ? null : cache.get(key, Long.MAX_VALUE);
        if (read != null && snapshot == null) {
            return hasPassed() ? Read.NOT_SERVED : read;
        }
        if (read != null && store.states.areUnchangedSince(changes)) {
            return read;
        }
        KvSnapshot rows = snapshot();
        read = rows == null ? Read.NOT_SERVED : MvccReader.get(rows, key, Long.MAX_VALUE);
        return read.locked() != null && store.failPoints.hit("newest-locks-unseen")
                ? MvccReader.get(
                        rows, key, Long.MAX_VALUE, new long[] {read.locked().getStartTs()})
                : read;
    }

    Page scan(Span span, boolean reverse, int limit, int maxBytes) {
        ReadState state = reverse ? enter(view.atEnd(span), span.start()) : enter(span.start());
        Span part = state == null ? null : admit(state, span.within(state.keys()), reverse, false);
        KvSnapshot rows = part == null ? null : snapshot();
        if (state == null || part == null || rows == null) {
            return Page.NOT_SERVED;
        }
        Page page;
        try {
            page = MvccReader.scan(
                    rows, part.start(), part.end(), reverse, limit, maxBytes, Long.MAX_VALUE, new long[0], false);
        } catch (StorageException e) {
            unreadable(state, e);
            return Page.NOT_SERVED;
        }
        if (page.locked() != null) {
            refusal = new Refusal(ReadObstacle.ROW_LOCKED, state, page.locked().getStartTs());
            return Page.NOT_SERVED;
        }
        if (!join(state)) {
            return Page.NOT_SERVED;
        }
        boolean continues = page.resumeKey() == null && (reverse ? part.startsAfter(span) : part.endsBefore(span));
        return continues ? new Page(page.rows(), reverse ? part.start() : part.end(), null) : page;
    }

    private void unreadable(ReadState state, StorageException why) {
        refuse(ReadObstacle.NO_REPLICA, null);
        store.unreadable(state, why);
    }

    /** The storage snapshot of this moment, or null if rows have changed before it was needed. */
    private @Nullable KvSnapshot snapshot() {
        if (snapshot == null) {
            snapshot = store.data.snapshot();
            if (hasPassed()) {
                close();
            }
        }
        return snapshot;
    }

    private boolean hasPassed() {
        if (store.states.areUnchangedSince(changes) || store.failPoints.hit("newest-rows-of-two-moments")) {
            return false;
        }
        refusal = Refusal.PASSED;
        return true;
    }

    // ---- the end ---------------------------------------------------------------------------------------------------

    /** Describes how a key is read, in front of the node's address. */
    String describe(byte[] key) {
        if (isStale) {
            return "versions that may be old, by the replica of ";
        }
        ReadState state = view.at(key);
        return state != null && state.leads()
                ? "the newest versions, by the leader "
                : "the newest versions, by the replica lease of ";
    }

    /** Counts a statement whose reads were all served at this moment. */
    void count() {
        ReadState state = first != null ? first : entered;
        if (isStale) {
            store.counters.staleRead();
        } else if (state != null) {
            store.counters.newestRead(state.leads(), hasSeveralRegions);
        }
    }

    void close() {
        if (snapshot != null) {
            snapshot.close();
            snapshot = null;
        }
    }
}
