package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.sequence.SequenceBlock;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;

/**
 * The mirrors of one database in this process. All sessions use the shared one, unless a DDL statement needs a private one. A mirror
 * of a later version is a retired one that has been renewed, or else a new one. Safe for many threads.
 */
public final class DatabaseMirrors {
    /** Short statements end within this time. */
    private static final long DRAIN_MS = 5;

    private static final long MAX_PATIENCE_MS = 250;
    private static final long MAX_CLOSE_MS = 5000;

    private final FlotillaDatabase database;
    private final SpareMirrors spares = new SpareMirrors();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition loaded = lock.newCondition();

    /** The sequence values that retired mirrors have not used. The next mirror continues with them. */
    private final Map<Integer, SequenceBlock> unusedValues = new TreeMap<>();

    private volatile CatalogMirror shared;
    private volatile boolean closed;

    /** The highest version of the catalog that a login or a DDL statement has read. */
    private final AtomicLong expected = new AtomicLong();

    /** Whether a thread loads the successor of the shared mirror. It does not hold the lock. */
    private boolean isLoading;

    /** A trigger may open a connection while it loads. */
    private volatile Thread loader;

    /** How long to wait for statements to leave a mirror: half of what the last new one took. */
    private volatile long patienceMs;

    DatabaseMirrors(FlotillaDatabase database) {
        this.database = database;
    }

    /** Keeps the shared mirror from being renewed while a session connects to it. */
    public record Visit(CatalogMirror mirror, DdlGate gate) implements AutoCloseable {
        @Override
        public void close() {
            gate.endVisit();
        }
    }

    /** Returns the shared mirror, which may be retired, or null if no session has needed one so far. */
    CatalogMirror known() {
        return shared;
    }

    public boolean isClosed() {
        return closed;
    }

    /**
     * Like {@link #shared(SessionUser)}. The caller must not have passed a gate, or that mirror cannot be renewed.
     *
     * @param waits false to get null in place of a wait for the whole catalog, which then loads in the background
     */
    public Visit visit(SessionUser user, boolean waits) throws SQLException {
        while (true) {
            CatalogMirror newest = shared(user, waits);
            if (newest == null) {
                return null;
            }
            DdlGate gate = newest.gate();
            if (gate.visit()) {
                if (!newest.isPrivate()) {
                    return new Visit(newest, gate);
                }
                gate.endVisit();
            }
        }
    }

    /** Returns the shared mirror. Replaces it first if it is retired. */
    public CatalogMirror shared(SessionUser user) throws SQLException {
        return shared(user, true);
    }

    private CatalogMirror shared(SessionUser user, boolean waits) throws SQLException {
        long began = CatalogMirror.now();
        CatalogMirror known = shared;
        if (known != null && known.closedByH2()) {
            known.retire();
        }
        if (known != null && !known.retired()) {
            return known;
        }
        lock.lock();
        try {
            for (boolean hasAwaited = false; !isNewEnough(began); ) {
                if (shared == null) {
                    shared = timed(() -> database.openFirstMirror(user));
                    database.statistics().opened(shared);
                } else if (isLoading && loader != Thread.currentThread()) {
                    if (!waits) {
                        return null;
                    }
                    awaitLoad();
                    hasAwaited = true;
                } else {
                    database.adoptLateRecord(shared);
                    if (!renewShared(DRAIN_MS, patienceMs)) {
                        load(user, waits && (hasAwaited || !shared.isRenewable()));
                    }
                }
            }
            return shared;
        } finally {
            lock.unlock();
        }
    }

    /** The statement that has kept a mirror may end before the load does. */
    private void awaitLoad() throws SQLException {
        try {
            if (!loaded.await(DRAIN_MS, TimeUnit.MILLISECONDS) && isLoading && shared != null && shared.retired()) {
                renewShared(0, 0);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw DbException.get(ErrorCode.STATEMENT_WAS_CANCELED).getSQLException();
        }
    }

    /** A mirror that was read after the call began serves it, also if a migration has gone on since. */
    private boolean isNewEnough(long began) throws SQLException {
        if (closed) {
            throw new SQLException(
                    "The database " + database.name() + " has been closed: open another connection.",
                    "08003",
                    ErrorCode.DATABASE_IS_CLOSED);
        }
        CatalogMirror known = shared;
        return known != null
                && (!known.retired()
                        || (known.isOpenedAfter(began)
                                && !known.gate().isClosed()
                                && known.catalogVersion().isSound()));
    }

    /** Prefers the shared mirror itself, so that a process usually has only one. */
    private boolean renewShared(long drainMs, long waitMs) throws SQLException {
        CatalogMirror known = shared;
        boolean isRenewable = known.isRenewable();
        CatalogMirror taken = isRenewable && known.tryEnd(drainMs) ? known : spares.take(isRenewable ? 0 : waitMs);
        if (taken == null && isRenewable) {
            taken = known.tryEnd(waitMs) ? known : spares.take(0);
        }
        if (taken == null) {
            return false;
        }
        unusedValues.putAll(known.sequences().takeUnused());
        if (!renew(taken)) {
            return false;
        }
        share(taken);
        return true;
    }

    private boolean renew(CatalogMirror taken) throws SQLException {
        boolean isRenewed = false;
        try {
            isRenewed = taken.renew();
            return isRenewed;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.surfaced(SqlErrorConverter.convert(e).getSQLException());
        } catch (DbException e) {
            throw SqlErrorConverter.surfaced(e.getSQLException());
        } finally {
            if (!isRenewed && taken != shared) {
                spares.add(taken);
            }
        }
    }

    private void load(SessionUser user, boolean isOnThisThread) throws SQLException {
        if (isOnThisThread) {
            isLoading = true;
            lock.unlock();
            try {
                loadShared(user);
            } finally {
                lock.lock();
            }
        } else {
            // After an error, a statement that has waited loads the catalog itself, and reports it.
            var unused = Workers.onOwnThread("flotilla-catalog", () -> loadShared(user));
            isLoading = true;
        }
    }

    private Void loadShared(SessionUser user) throws SQLException {
        CatalogMirror newest = null;
        try {
            loader = Thread.currentThread();
            newest = timed(() -> database.openMirror(user));
        } finally {
            lock.lock();
            try {
                isLoading = false;
                loader = null;
                loaded.signalAll();
                if (newest != null && !closed && shared.retired() && shared.version() <= newest.version()) {
                    share(newest);
                } else if (newest != null) {
                    discard(newest);
                }
            } finally {
                lock.unlock();
            }
        }
        return null;
    }

    private interface Opener {
        CatalogMirror open() throws SQLException;
    }

    private CatalogMirror timed(Opener opener) throws SQLException {
        long beganNs = System.nanoTime();
        CatalogMirror opened = opener.open();
        patienceMs = Math.min(MAX_PATIENCE_MS, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs) / 2);
        return opened;
    }

    /** Gives a mirror what belongs to all sessions of this process and is not in the catalog, and makes it the shared one. */
    private void share(CatalogMirror next) throws SQLException {
        CatalogMirror known = shared;
        boolean isReady = false;
        try {
            unusedValues.putAll(known.sequences().takeUnused());
            if (!unusedValues.isEmpty()) {
                next.sequences().load(unusedValues);
                unusedValues.clear();
            }
            known.localSettings().applyTo(next);
            if (next != known) {
                known.temporaries().copyTo(next);
            }
            isReady = true;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } finally {
            if (!isReady && next != known) {
                discard(next);
            }
        }
        next.open();
        shared = next;
        // Its load may have begun before that version was read.
        next.catalogVersion().outdateBefore(expected.get());
        if (next != known) {
            known.catalogVersion().outdate();
            spares.add(known);
        }
    }

    private void discard(CatalogMirror unshared) {
        unshared.sequences().returnAll();
        unshared.retire();
        spares.add(unshared);
    }

    /** Retires the shared mirror unless it has this version of the catalog, and so each one that is still loading. */
    public void expect(long version) {
        expected.accumulateAndGet(version, Math::max);
        CatalogMirror known = shared;
        if (known != null) {
            known.catalogVersion().outdateBefore(version);
        }
    }

    /** Opens a mirror for one DDL statement. Other sessions do not use it before it is {@link #publish published}. */
    public CatalogMirror openPrivate(SessionUser user) throws SQLException {
        DatabaseSettings.Local settings;
        try (Visit visit = visit(user, true)) {
            settings = visit.mirror.localSettings();
        }
        CatalogMirror own = spares.take(patienceMs);
        if (own == null || !renew(own)) {
            own = timed(() -> database.openMirror(user));
        }
        settings.applyTo(own);
        own.setPrivate(true);
        own.open();
        return own;
    }

    /** Lets a job or a private mirror continue the sequences where the sessions of this process have stopped, and not after their blocks. */
    public void returnUnusedValues() {
        lock.lock();
        try {
            CatalogMirror known = shared;
            if (known != null && !known.closedByH2() && !known.isPinned()) {
                known.retire();
                known.sequences().returnUnusedValues();
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Called after a DDL statement on this mirror. If the statement has changed the catalog, its private mirror becomes
     * the shared one, and the other sessions of this process move to it at their next transaction. Otherwise the
     * private mirror is retired. Does nothing for the shared mirror.
     */
    public void publish(CatalogMirror own) {
        if (!own.isPrivate()) {
            return;
        }
        lock.lock();
        try {
            CatalogMirror known = shared;
            boolean isNewer = known != null && known.version() < own.version();
            if (isNewer) {
                known.catalogVersion().outdate();
            }
            own.setPrivate(false);
            // Global temporary tables can only move to a mirror on which no statement runs.
            if (isNewer
                    && !own.retired()
                    && !known.closedByH2()
                    && !known.temporaries().hasTables()) {
                share(own);
            } else {
                discard(own);
            }
        } catch (SQLException | DbException e) {
            // The next session replaces the shared mirror, and continues with the unused values.
        } finally {
            lock.unlock();
        }
    }

    /** Called when a retired mirror has lost its last session. */
    void releaseUnwanted() {
        spares.releaseUnwanted();
    }

    /** Returns the last shared mirror, which the caller closes. Null if there was none. */
    CatalogMirror close() {
        CatalogMirror last = null;
        lock.lock();
        try {
            closed = true;
            last = shared;
            shared = null;
            if (isLoading && loader != Thread.currentThread()) {
                var unused = loaded.await(MAX_CLOSE_MS, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            lock.unlock();
        }
        spares.close();
        return last;
    }
}
