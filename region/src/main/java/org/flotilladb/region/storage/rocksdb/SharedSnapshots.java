package org.flotilladb.region.storage.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import org.flotilladb.region.runtime.KvStore.Family;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.Snapshot;

/**
 * Lets all readers between two writes use one snapshot of RocksDB. To take and release one costs several native calls and
 * the mutex of the database, which is more than a read from memory. One thread writes, and any thread reads.
 */
final class SharedSnapshots {
    /** Between frequent writes a snapshot serves few seeks, and a {@link ReusedIterator} would not repay its buffer. */
    private static final int SEEKS_BEFORE_REUSE = 16;

    private static final int MAX_IDLE_THREADS = 16;

    private final RocksDB db;
    private final Supplier<ReadOptions> newOptions;
    private final Supplier<Object> periodWithoutLocks;
    private final AtomicReference<Shared> current = new AtomicReference<>();

    /** Odd during a write. One reader may see that write already, so a later one must not receive an older snapshot. */
    private final AtomicLong changes = new AtomicLong();

    /** What all readers get during a change in several steps; otherwise null. Guarded by this. */
    private Shared beforeSteps;

    /** Whether the native database is closed. This also frees snapshots that were not released in time. */
    private volatile boolean freed;

    final class Shared {
        private final long takenAt = changes.get();
        private final Object periodBefore = periodWithoutLocks.get();
        final Snapshot snapshot = db.getSnapshot();

        @SuppressWarnings("ReferenceEquality")
        final boolean hasNoLocks = periodBefore != null && periodBefore == periodWithoutLocks.get();

        final ReadOptions options = newOptions.get().setSnapshot(snapshot);
        private final AtomicInteger users = new AtomicInteger(1);

        /** By family and thread, so that readers do not contend. Null before the first one. */
        private volatile AtomicReferenceArray<ReusedIterator> idle;

        /** Threads may lose each other's increments. */
        private int seeks;

        /** Counts a seek, and returns whether it should {@link #borrow} its iterator. */
        boolean seeksOften() {
            return seeks >= SEEKS_BEFORE_REUSE || ++seeks >= SEEKS_BEFORE_REUSE;
        }

        ReusedIterator borrow(Family family, ColumnFamilyHandle handle) {
            ReusedIterator taken = idle().getAndSet(slotOf(family), null);
            return taken != null ? taken : new ReusedIterator(db, handle, options);
        }

        /** Must come before {@link #release}. */
        void giveBack(Family family, ReusedIterator iterator) {
            if (!idle().compareAndSet(slotOf(family), null, iterator)) {
                iterator.close();
            }
        }

        private AtomicReferenceArray<ReusedIterator> idle() {
            if (idle == null) {
                synchronized (this) {
                    idle = idle != null ? idle : new AtomicReferenceArray<>(Family.values().length * MAX_IDLE_THREADS);
                }
            }
            return idle;
        }

        private static int slotOf(Family family) {
            return family.ordinal() * MAX_IDLE_THREADS
                    + (int) (Thread.currentThread().threadId() % MAX_IDLE_THREADS);
        }

        private boolean retain() {
            for (int now = users.get(); now > 0; now = users.get()) {
                if (users.compareAndSet(now, now + 1)) {
                    return true;
                }
            }
            return false;
        }

        /** Must be called once for each {@link #acquire}. */
        void release() {
            if (users.decrementAndGet() == 0) {
                options.close();
                if (!freed) {
                    closeSeekers();
                    db.releaseSnapshot(snapshot);
                }
            }
        }

        private void closeSeekers() {
            for (int slot = 0; idle != null && slot < idle.length(); slot++) {
                ReusedIterator seeker = idle.get(slot);
                if (seeker != null) {
                    seeker.close();
                }
            }
        }
    }

    /** @param periodWithoutLocks see {@link EmptyFamily#period} */
    SharedSnapshots(RocksDB db, Supplier<ReadOptions> newOptions, Supplier<Object> periodWithoutLocks) {
        this.periodWithoutLocks = periodWithoutLocks;
        this.db = db;
        this.newOptions = newOptions;
    }

    Shared acquire() {
        Shared known = current.get();
        if (known != null && known.takenAt == changes.get() && known.retain()) {
            return known;
        }
        Shared taken;
        synchronized (this) {
            if (beforeSteps != null && beforeSteps.retain()) {
                return beforeSteps;
            }
            taken = new Shared();
        }
        if (taken.takenAt % 2 == 0 && taken.retain()) {
            replace(taken);
            if (taken.takenAt != changes.get()) {
                // The writer may have missed it, and an old snapshot delays compactions.
                replace(null);
            }
        }
        return taken;
    }

    private void replace(Shared next) {
        Shared before = current.getAndSet(next);
        if (before != null) {
            before.release();
        }
    }

    boolean keepsIterators() {
        Shared known = current.get();
        return known != null && known.seeks >= SEEKS_BEFORE_REUSE;
    }

    /** The next reader takes a new snapshot. */
    void drop() {
        replace(null);
    }

    void beginChange() {
        changes.incrementAndGet();
        replace(null);
    }

    /** After {@link #beginChange}: hides the steps of this change until its end. */
    synchronized void beginSteps() {
        beforeSteps = new Shared();
    }

    /** Only the writer changes the field, so it may read it without the monitor. */
    void endChange() {
        Shared before = beforeSteps;
        if (before != null) {
            synchronized (this) {
                beforeSteps = null;
            }
            before.release();
        }
        changes.incrementAndGet();
    }

    /** Must be called before the database is closed. */
    void close() {
        replace(null);
        freed = true;
    }
}
