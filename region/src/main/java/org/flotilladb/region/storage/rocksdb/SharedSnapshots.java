package org.flotilladb.region.storage.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.Snapshot;

/**
 * Lets all readers between two writes use one snapshot of RocksDB. To take and release one costs several native calls and
 * the mutex of the database, which is more than a read from memory. One thread writes, and any thread reads.
 */
final class SharedSnapshots {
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
                    db.releaseSnapshot(snapshot);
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
