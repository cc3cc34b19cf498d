package org.flotilladb.region.storage.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/**
 * Lets all readers between two writes use one snapshot of RocksDB. To take and release one costs several native calls and
 * the mutex of the database, which is more than a read from memory. One thread writes, and any thread reads.
 */
final class SharedSnapshots {
    /** Between frequent writes a snapshot serves few seeks, and a {@link VersionSeeker} would not repay its buffer. */
    private static final int SEEKS_BEFORE_REUSE = 16;

    private static final int MAX_IDLE_SEEKERS = 16;

    private final RocksDB db;
    private final Supplier<ReadOptions> newOptions;
    private final AtomicReference<Shared> current = new AtomicReference<>();

    /** Odd during a write. One reader may see that write already, so a later one must not receive an older snapshot. */
    private final AtomicLong changes = new AtomicLong();

    /** Whether the native database is closed. This also frees snapshots that were not released in time. */
    private volatile boolean freed;

    final class Shared {
        private final long takenAt = changes.get();
        final Snapshot snapshot = db.getSnapshot();
        final ReadOptions options = newOptions.get().setSnapshot(snapshot);
        private final AtomicInteger users = new AtomicInteger(1);

        /** By thread, so that readers do not contend. Those at odd positions use the filters. */
        private final AtomicReferenceArray<VersionSeeker> idle = new AtomicReferenceArray<>(MAX_IDLE_SEEKERS);

        /** Threads may lose each other's increments. */
        private int seeks;

        /** Counts a seek, and returns whether {@link #first} should do it. */
        boolean seeksOften() {
            return seeks >= SEEKS_BEFORE_REUSE || ++seeks >= SEEKS_BEFORE_REUSE;
        }

        /** @param versions the same family in each call */
        Pair first(ColumnFamilyHandle versions, byte[] key, byte[] upper) throws RocksDBException {
            int slot = (int) (Thread.currentThread().threadId() % MAX_IDLE_SEEKERS);
            VersionSeeker taken = idle.getAndSet(slot, null);
            VersionSeeker seeker = taken != null ? taken : new VersionSeeker(db, versions, options);
            boolean isKept = false;
            try {
                Pair found = seeker.first(key, upper);
                isKept = idle.compareAndSet(slot, null, seeker);
                return found;
            } finally {
                if (!isKept) {
                    seeker.close();
                }
            }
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
            for (int slot = 0; slot < MAX_IDLE_SEEKERS; slot++) {
                VersionSeeker seeker = idle.get(slot);
                if (seeker != null) {
                    seeker.close();
                }
            }
        }
    }

    SharedSnapshots(RocksDB db, Supplier<ReadOptions> newOptions) {
        this.db = db;
        this.newOptions = newOptions;
    }

    Shared acquire() {
        Shared known = current.get();
        if (known != null && known.takenAt == changes.get() && known.retain()) {
            return known;
        }
        Shared taken = new Shared();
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

    void endChange() {
        changes.incrementAndGet();
    }

    /** Must be called before the database is closed. */
    void close() {
        replace(null);
        freed = true;
    }
}
