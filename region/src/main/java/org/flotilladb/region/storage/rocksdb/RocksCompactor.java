package org.flotilladb.region.storage.rocksdb;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToLongBiFunction;
import org.flotilladb.region.runtime.DataCompactor;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.rocksdb.GarbageRanges.Garbage;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Compacts the ranges of {@link RocksKvStore} in which rows were deleted. RocksDB removes rows only when it merges their
 * files, and only later writes make it do that. An idle node and a full disk have none. For the same reason it
 * flushes the write buffers when the writes have paused, which frees their memory and the write-ahead log.
 */
final class RocksCompactor implements DataCompactor {
    /** The size of a file, and of one step. A step takes far more if a file with few rows spans many others. */
    private static final long PART_BYTES = 64L << 20;

    /** Free space that a compaction leaves to the logs. */
    static final long SPARE_BYTES = 8L << 20;

    /** The writes have paused if about ten seconds bring fewer bytes than this. */
    private static final long PAUSE_BYTES = 256L << 10;

    private static final int PAUSE_TICKS = 100;

    /** Smaller files would cause more compactions than their flush is worth. */
    private static final long MIN_FLUSH_BYTES = 8L << 20;

    private static final byte[] FIRST_KEY = {};

    /**
     * What the compactor needs from its store.
     *
     * @param storedBytes the size of the rows between two keys, deleted or not
     * @param usableBytes the free space of the disk
     * @param isDamaged whether a compaction could meet a damaged file, after which RocksDB rejects all writes
     */
    record Host(
            CloseGuard users,
            ToLongBiFunction<byte[], byte[]> storedBytes,
            LongSupplier usableBytes,
            BooleanSupplier isDamaged,
            Function<RocksDBException, StorageException> failed) {}

    /** @param last null for no bound */
    private record Part(ColumnFamilyHandle family, byte[] first, byte[] last) {}

    private final RocksDB db;
    private final List<ColumnFamilyHandle> families;
    private final Host host;
    private final CompactRangeOptions options = new CompactRangeOptions()
            .setExclusiveManualCompaction(false)
            .setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForceOptimized);
    private final GarbageRanges garbage = new GarbageRanges();
    private final ArrayDeque<Part> parts = new ArrayDeque<>();
    private volatile boolean hasNews;
    /** The sequence number at which garbage began to wait for older snapshots, or 0. */
    private long waitsSince;

    /** Only the writing thread uses these three. */
    private int ticks;

    private long recentBytes;
    private long bytesSincePause;
    private volatile boolean hasPaused;

    private boolean flushed = true;
    /** Of the ranges that were chosen since the last flush. */
    private long garbageBytes;

    RocksCompactor(RocksDB db, List<ColumnFamilyHandle> families, Host host) {
        this.db = db;
        this.families = families;
        this.host = host;
    }

    @Override
    public void noteGarbage(byte[] firstKey, byte[] lastKey, long sizeBytes) {
        boolean ascends = Arrays.compareUnsigned(firstKey, lastKey) <= 0;
        garbage.add(new Garbage(ascends ? firstKey : lastKey, ascends ? lastKey : firstKey, sizeBytes));
        hasNews = true;
    }

    void noteWritten(long sizeBytes) {
        recentBytes += sizeBytes;
        bytesSincePause += sizeBytes;
    }

    void tick() {
        if (++ticks % PAUSE_TICKS == 0) {
            if (recentBytes < PAUSE_BYTES && bytesSincePause >= MIN_FLUSH_BYTES) {
                bytesSincePause = 0;
                hasPaused = true;
            }
            recentBytes = 0;
        }
    }

    @Override
    public boolean hasGarbage() {
        return hasNews || hasPaused;
    }

    @Override
    public boolean plan(boolean all) {
        boolean wantsFlush = hasPaused;
        hasPaused = false;
        hasNews = false;
        if (host.isDamaged.getAsBoolean()) {
            return false;
        }
        int slot = host.users.enter();
        try {
            // A flush begins a new write-ahead log, which reserves its space before the old one ends.
            if (wantsFlush && host.usableBytes.getAsLong() >= 4 * PART_BYTES) {
                flushed = false;
            }
            if (!all && isHeldBySnapshot()) {
                hasNews = true;
                return false;
            }
            long marginBytes = Math.min(PART_BYTES, host.storedBytes.applyAsLong(null, null));
            List<Garbage> chosen = garbage.takeWorthwhile(host.storedBytes, marginBytes);
            garbageBytes += chosen.stream().mapToLong(Garbage::sizeBytes).sum();
            if (all) {
                parts.clear();
                chosen = List.of(new Garbage(FIRST_KEY, null, 0));
            }
            for (Garbage range : chosen) {
                families.forEach(family -> parts.add(new Part(family, range.first(), range.last())));
                flushed = false;
            }
            return hasWork();
        } catch (RocksDBException e) {
            throw host.failed.apply(e);
        } finally {
            host.users.exit(slot);
        }
    }

    private boolean hasWork() {
        return !flushed || !parts.isEmpty();
    }

    /** A compaction keeps the rows that an open snapshot can read. Later snapshots do not count, so that the wait ends. */
    private boolean isHeldBySnapshot() throws RocksDBException {
        long since = waitsSince == 0 ? db.getLatestSequenceNumber() : waitsSince;
        long oldest = db.getLongProperty("rocksdb.oldest-snapshot-sequence");
        waitsSince = oldest != 0 && oldest < since ? since : 0;
        return waitsSince != 0;
    }

    @Override
    public boolean compactPart() {
        if (!hasWork() || host.isDamaged.getAsBoolean()) {
            return false;
        }
        int slot = host.users.enter();
        try {
            if (!flushed) {
                flush();
                flushed = true;
                garbageBytes = 0;
                return hasWork();
            }
            Part part = parts.peek();
            byte[] name = part.family.getName();
            List<LiveFileMetaData> files = db.getLiveFilesMetaData().stream()
                    .filter(file -> Arrays.equals(file.columnFamilyName(), name))
                    .toList();
            byte[] end = endOfPart(files, part.first, PART_BYTES);
            boolean isLast = end == null || (part.last != null && Arrays.compareUnsigned(end, part.last) >= 0);
            db.compactRange(part.family, part.first.length == 0 ? null : part.first, isLast ? part.last : end, options);
            parts.remove();
            if (!isLast) {
                parts.push(new Part(part.family, end, part.last));
            }
            return !parts.isEmpty();
        } catch (RocksDBException e) {
            throw host.failed.apply(e);
        } finally {
            host.users.exit(slot);
        }
    }

    /** Writes the deletions to files. The write-ahead log, with the rows in it, ends only when all families are flushed. */
    private void flush() throws RocksDBException {
        // A flush leaves out the deleted rows.
        long liveBytes = Math.max(0, host.storedBytes.applyAsLong(null, null) - garbageBytes);
        long neededBytes =
                SPARE_BYTES + Math.min(liveBytes, db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables"));
        long usableBytes = host.usableBytes.getAsLong();
        if (usableBytes < neededBytes) {
            // RocksDB would reject all writes after a failed flush.
            hasNews = true;
            throw new StorageException(
                    StorageException.Kind.FULL,
                    "the compaction needs " + ((neededBytes >> 20) + 1)
                            + " MB of free space to begin, and the disk has " + (usableBytes >> 20)
                            + " MB: delete other files");
        }
        try (FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
            db.flush(flush, families);
        }
    }

    /** The last key of the files that contain the next bytes after a key (null: the first), or null if they have fewer. */
    static byte[] endOfPart(List<LiveFileMetaData> all, byte[] from, long partBytes) {
        List<LiveFileMetaData> files = all.stream()
                .filter(file -> from == null || Arrays.compareUnsigned(file.largestKey(), from) > 0)
                .sorted((a, b) -> Arrays.compareUnsigned(a.largestKey(), b.largestKey()))
                .toList();
        long bytes = 0;
        for (LiveFileMetaData file : files) {
            bytes += file.size();
            if (bytes >= partBytes) {
                return file.largestKey();
            }
        }
        return null;
    }

    /** Ends a running compaction, for which the closing of the database would wait. */
    void cancel() {
        if (options.isOwningHandle()) {
            options.setCanceled(true);
        }
    }

    void close() {
        options.close();
    }
}
