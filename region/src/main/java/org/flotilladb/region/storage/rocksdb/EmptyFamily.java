package org.flotilladb.region.storage.rocksdb;

import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Finds out when a family has no keys, so that reads need not ask RocksDB. Used by the thread that writes, except for {@link #period}. */
final class EmptyFamily {
    /** So many deletion markers take a few milliseconds. */
    private static final long MAX_MARKERS = 20_000;

    /** Under a load with locks, the search would fail or soon be outdated. */
    private static final int QUIET_TICKS = 2;

    /** The keys may have been deleted since, or their markers compacted. */
    private static final int TICKS_BETWEEN_SEARCHES = 50;

    private final RocksDB db;
    private final ColumnFamilyHandle family;
    private long quietTicks;
    private volatile Object period;

    EmptyFamily(RocksDB db, ColumnFamilyHandle family) {
        this.db = db;
        this.family = family;
    }

    /** Identifies a time in which the family stays empty; null if it may have keys. Any thread. */
    Object period() {
        return period;
    }

    void beforePut() {
        quietTicks = 0;
        if (period != null) {
            period = null;
        }
    }

    /** Returns whether a period has begun. */
    boolean tick() {
        if (period != null || ++quietTicks % TICKS_BETWEEN_SEARCHES != QUIET_TICKS) {
            return false;
        }
        try (ReadOptions bounded = new ReadOptions().setMaxSkippableInternalKeys(MAX_MARKERS);
                RocksIterator keys = db.newIterator(family, bounded)) {
            keys.seekToFirst();
            keys.status();
            period = keys.isValid() ? null : new Object();
        } catch (RocksDBException e) {
            // There are too many markers. Damage is left to the reads, which know the Region.
        }
        return period != null;
    }
}
