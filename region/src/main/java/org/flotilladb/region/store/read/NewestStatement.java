package org.flotilladb.region.store.read;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.runtime.StaleReads;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.read.NewestMoment.Refusal;
import org.flotilladb.region.store.replica.ReadState;
import org.jspecify.annotations.Nullable;

/**
 * Reads for one statement at one {@link NewestMoment}. If that refuses a read, the statement waits for the cause to end, and
 * moves to a new moment at which its earlier reads have the same results. The caller's thread does all reads. The
 * methods are synchronized because another thread may close the object during a read, when a connection or the process
 * ends.
 */
final class NewestStatement implements NewestRows {
    private static final int MAX_INDEX_WAITS = 6;
    /** Each entry of the Region ends a wait for a lock, also an entry for other keys. */
    private static final int MAX_LOCK_WAITS = 64;

    private final NewestReader store;
    private final boolean steady;
    private final @Nullable StaleReads session;
    private final ReadLog log = new ReadLog();
    private final List<ReadState> awaited = new ArrayList<>();
    private NewestMoment moment;
    /** Whether the last wait has succeeded; null unless the next read starts a new moment. */
    private @Nullable CompletableFuture<Boolean> wait;

    private @Nullable CompletableFuture<Boolean> lockTimeout;
    private int lockWaits;
    private boolean hasTriedStale;
    private boolean closed;

    NewestStatement(NewestReader store, byte[] key, boolean steady, @Nullable StaleReads session) {
        this.store = store;
        this.steady = steady;
        this.session = session;
        moment = new NewestMoment(store, awaited, steady, session);
        if (moment.enter(key) == null && mayBeStale(moment.refusal())) {
            move(true);
        }
    }

    @Override
    public Read get(byte[] key) {
        return read(key, false);
    }

    @Override
    public Read peek(byte[] key) {
        return read(key, true);
    }

    @Override
    public synchronized void prefetch(List<byte[]> keys) {
        moment.prefetch(keys);
    }

    private synchronized Read read(byte[] key, boolean peeks) {
        if (!serves()) {
            return Read.NOT_SERVED;
        }
        Read read = moment.get(key, peeks);
        if (read == Read.NOT_SERVED && movesAtOnce()) {
            read = moment.get(key, peeks);
        }
        if (read != Read.NOT_SERVED) {
            log.add(key, peeks, read);
        }
        return read;
    }

    @Override
    public synchronized Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes) {
        if (!serves()) {
            return Page.NOT_SERVED;
        }
        KeySpan span = KeySpan.of(start, end);
        Page page = moment.scan(span, reverse, limit, maxBytes);
        if (page == Page.NOT_SERVED && movesAtOnce()) {
            page = moment.scan(span, reverse, limit, maxBytes);
        }
        if (page != Page.NOT_SERVED) {
            log.add(span, reverse, page, maxBytes == LocalReads.ONLY_COUNT);
        }
        return page;
    }

    private boolean serves() {
        if (wait != null && !closed) {
            boolean hasSucceeded = wait.getNow(false);
            wait = null;
            if (hasSucceeded || mayBeStale(moment.refusal())) {
                move(!hasSucceeded);
            }
        }
        return !closed && moment.refusal() == null;
    }

    private boolean movesAtOnce() {
        if (moment.refusal() != Refusal.PASSED) {
            return false;
        }
        move(false);
        return moment.refusal() == null;
    }

    /**
     * Starts a new moment, which refuses all reads unless the earlier ones have the same results.
     *
     * @param isStale whether the replica that has refused the last read may serve old rows
     */
    private void move(boolean isStale) {
        Refusal before = moment.refusal();
        moment.close();
        moment = new NewestMoment(store, awaited, steady, session);
        hasTriedStale |= isStale;
        if (isStale && before != null) {
            if (!allowStale(before.state()) || !log.isSameAt(moment)) {
                moment.refuse(before);
            }
        } else if (!log.isSameAt(moment) && moment.refusal() == null && !store.failPoints.hit("moved-with-old-rows")) {
            moment.refuse(new Refusal(RemoteReadReason.ROW_CHANGED, null, 0));
        }
    }

    private boolean allowStale(@Nullable ReadState state) {
        return state != null
                && session != null
                && moment.allowStale(state.keys().start(), session);
    }

    private boolean mayBeStale(@Nullable Refusal why) {
        return why != null
                && (why.obstacle() == RemoteReadReason.NO_LEASE || why.obstacle() == RemoteReadReason.NOT_APPLIED)
                && session != null
                && session.maxAgeNs() > 0
                && !hasTriedStale;
    }

    @Override
    public synchronized @Nullable RemoteReadReason obstacle() {
        Refusal why = moment.refusal();
        return why != null ? why.obstacle() : closed ? RemoteReadReason.ROW_CHANGED : null;
    }

    @Override
    public synchronized CompletableFuture<Boolean> awaitRetry() {
        Refusal why = moment.refusal();
        ReadState state = why == null ? null : why.state();
        if (closed || why == null || state == null || log.isFull()) {
            return CompletableFuture.completedFuture(false);
        }
        if (why.obstacle() == RemoteReadReason.NOT_APPLIED && awaited.size() < MAX_INDEX_WAITS) {
            awaited.add(state);
            wait = state.peer().awaitVisible(state.awaitedIndex());
        } else if (why.obstacle() == RemoteReadReason.ROW_LOCKED
                && lockWaits++ < MAX_LOCK_WAITS
                && store.awaitsLock(state, why.lockStartTs())) {
            lockTimeout = lockTimeout == null ? store.lockTimeout() : lockTimeout;
            wait = store.awaitNextEntry(state, why.lockStartTs(), lockTimeout);
        } else {
            wait = CompletableFuture.completedFuture(false);
        }
        boolean mayBeStale = mayBeStale(why);
        return wait.thenApply(hasSucceeded -> hasSucceeded || mayBeStale);
    }

    @Override
    public synchronized @Nullable String describe(byte[] key) {
        return store.address == null ? null : moment.describe(key) + store.address;
    }

    @Override
    public synchronized void close() {
        if (!closed && moment.refusal() == null) {
            moment.count();
        }
        closed = true;
        moment.close();
    }
}
