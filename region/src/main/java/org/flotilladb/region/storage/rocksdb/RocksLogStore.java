package org.flotilladb.region.storage.rocksdb;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.raft.HardState;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.StorageException;
import org.rocksdb.Cache;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.Env;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Stores all Raft logs in a separate RocksDB database. A key is the group (8 bytes), the kind and the index (8 bytes).
 *
 * <p>The database reuses the files of its write-ahead log, because a synced write to allocated space is much faster
 * than one that extends a file. Therefore its recovery ends at the first record that does not belong to the present use
 * of a file (point-in-time recovery). {@link SyncedLogPosition} detects if this recovery has lost acknowledged entries.
 */
public final class RocksLogStore implements LogStore {
    private static final byte HARD_STATE = 'h';
    private static final byte TRUNCATED = 't';
    private static final byte ENTRY = 'e';
    private static final int ENTRY_HEADER_BYTES = 9;
    /** The amount of log before the first file can be reused. Until then, each synced write takes twice as long. */
    private static final long WRITE_BUFFER_BYTES = 16L << 20;

    private static final long CACHE_BYTES = 2L << 20;

    /** The memory outside the heap: a write buffer that fills, one that is written to a file, and the cache. */
    public static final long MEMORY_BYTES = 2 * WRITE_BUFFER_BYTES + CACHE_BYTES;

    /** Entries are rarely read from this database, and most are deleted before they would be compacted. */
    private static final int MERGED_FILES = 8;

    static {
        NativeLibrary.load();
    }

    private final String where;
    /** Null if the files are in memory, where RocksDB refuses a sync. */
    private final Path files;

    private final Cache cache = DataMemory.newCache(CACHE_BYTES);
    private final Options options;
    private final RocksDB db;
    private final WriteOptions synced = new WriteOptions().setSync(true);
    private final WriteOptions unsynced = new WriteOptions();
    /** A compaction that does not block others. */
    private final CompactRangeOptions beside = new CompactRangeOptions().setExclusiveManualCompaction(false);

    /** The minimum amount of data that is worth a compaction. */
    private final long minDeadBytes;
    /** The amount of data for one step of the compaction, because the calling thread also has other work. */
    private final long partBytes;
    /** The last key of the part that was compacted last, or null if all parts are compacted. */
    private volatile byte[] mergedUpTo;

    private final AtomicLong syncs = new AtomicLong();
    private final AtomicLong durableSequence = new AtomicLong();
    private final SyncedLogPosition mark;
    private final CloseGuard users;

    /** The last index of each group that was written since the start. Only the event loop uses it. */
    private final TreeMap<Long, Long> lastIndexes = new TreeMap<>();

    /**
     * Opens or creates the logs.
     *
     * @throws StorageException of the kind REFUSED if acknowledged entries are missing
     */
    public RocksLogStore(Path directory) {
        this(directory, null);
    }

    /** Uses RocksDB's environment in memory; null for the file system. */
    public RocksLogStore(Path directory, Env env) {
        this(directory, env, WRITE_BUFFER_BYTES);
    }

    RocksLogStore(Path directory, Env env, long writeBufferBytes) {
        this(directory, env, writeBufferBytes, false);
    }

    /**
     * Opens logs with missing acknowledged entries, after an administrator has accepted the loss. The first synced
     * write records the new end; until then, {@link #RocksLogStore} still rejects them.
     *
     * @throws StorageException of the kind REFUSED if nothing is missing
     */
    public static RocksLogStore openLost(Path directory) {
        return new RocksLogStore(directory, null, WRITE_BUFFER_BYTES, true);
    }

    private RocksLogStore(Path directory, Env env, long writeBufferBytes, boolean acceptsLoss) {
        where = env == null ? directory.toString() : RocksInMemory.name(directory);
        files = env == null ? directory : null;
        users = new CloseGuard("log", where);
        minDeadBytes = 4 * writeBufferBytes;
        partBytes = 8 * writeBufferBytes;
        options = new Options()
                .setCreateIfMissing(true)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(3)
                .setRecycleLogFileNum(4)
                .setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery)
                .setTableFormatConfig(DataMemory.tablesIn(cache))
                .setWriteBufferSize(writeBufferBytes)
                .setMaxTotalWalSize(2 * writeBufferBytes)
                .setLevel0FileNumCompactionTrigger(MERGED_FILES)
                .setMaxBackgroundJobs(2)
                .setBytesPerSync(RocksKvStore.BYTES_PER_SYNC)
                .setMaxFileOpeningThreads(new OpenFiles(directory).openingThreads())
                .setAvoidFlushDuringShutdown(true)
                .setCompressionType(CompressionType.NO_COMPRESSION)
                // Most entries are deleted before they get there, and those of a load are compressed already.
                .setBottommostCompressionType(CompressionType.LZ4_COMPRESSION);
        if (env != null) {
            options.setEnv(env);
        }
        try {
            db = RocksDB.open(options, where);
        } catch (RocksDBException e) {
            closeOptions();
            throw RocksErrors.of("open", where, e);
        }
        try {
            durableSequence.set(db.getLatestSequenceNumber());
            mark = env == null ? SyncedLogPosition.open(directory, db.getLatestSequenceNumber(), acceptsLoss) : null;
        } catch (RuntimeException | Error e) {
            db.close();
            closeOptions();
            throw e;
        }
    }

    private static byte[] key(long groupId, byte kind) {
        return ByteBuffer.allocate(9).putLong(groupId).put(kind).array();
    }

    private static byte[] entryKey(long groupId, long index) {
        return ByteBuffer.allocate(17)
                .putLong(groupId)
                .put(ENTRY)
                .putLong(index)
                .array();
    }

    @Override
    public List<Long> groups() {
        List<Long> groups = new ArrayList<>();
        int slot = users.enter();
        try (RocksIterator iterator = db.newIterator()) {
            iterator.seekToFirst();
            while (iterator.isValid()) {
                long group = ByteBuffer.wrap(iterator.key()).getLong();
                groups.add(group);
                if (group == -1L) {
                    break;
                }
                iterator.seek(ByteBuffer.allocate(8).putLong(group + 1).array());
            }
            iterator.status();
        } catch (RocksDBException e) {
            throw RocksErrors.of("read", where, e);
        } finally {
            users.exit(slot);
        }
        return groups;
    }

    @Override
    public GroupState load(long groupId) {
        int slot = users.enter();
        try (RocksIterator iterator = db.newIterator()) {
            byte[] hard = db.get(key(groupId, HARD_STATE));
            byte[] cut = db.get(key(groupId, TRUNCATED));
            long truncatedIndex = cut == null ? 0 : ByteBuffer.wrap(cut).getLong(0);
            long truncatedTerm = cut == null ? 0 : ByteBuffer.wrap(cut).getLong(8);
            long last = truncatedIndex;
            iterator.seekForPrev(entryKey(groupId, -1L));
            boolean any = iterator.isValid() && isEntryOf(groupId, iterator.key());
            if (any) {
                last = Math.max(last, ByteBuffer.wrap(iterator.key()).getLong(9));
            }
            iterator.status();
            if (hard == null && cut == null && !any) {
                return null;
            }
            HardState state = new HardState(0, 0, 0);
            if (hard != null) {
                ByteBuffer buffer = ByteBuffer.wrap(hard);
                // Older records have no vote promise.
                state = new HardState(
                        buffer.getLong(),
                        buffer.getLong(),
                        buffer.getLong(),
                        buffer.hasRemaining() ? buffer.getLong() : 0);
            }
            return new GroupState(state, truncatedIndex + 1, last, truncatedIndex, truncatedTerm);
        } catch (RocksDBException e) {
            throw RocksErrors.of("read", where, e);
        } finally {
            users.exit(slot);
        }
    }

    private static boolean isEntryOf(long groupId, byte[] key) {
        return key.length == 17 && ByteBuffer.wrap(key).getLong() == groupId && key[8] == ENTRY;
    }

    @Override
    public List<Entry> entries(long groupId, long low, long highExclusive, long maxSizeBytes) {
        List<Entry> result = new ArrayList<>();
        long size = 0;
        int slot = users.enter();
        try (RocksIterator iterator = db.newIterator()) {
            iterator.seek(entryKey(groupId, low));
            for (long index = low; index < highExclusive; index++, iterator.next()) {
                if (!iterator.isValid()
                        || !isEntryOf(groupId, iterator.key())
                        || ByteBuffer.wrap(iterator.key()).getLong(9) != index) {
                    iterator.status();
                    throw new StorageException(
                            StorageException.Kind.CORRUPT,
                            where + ": entry " + index + " of group " + groupId + " is missing");
                }
                byte[] value = iterator.value();
                size += value.length;
                if (!result.isEmpty() && size > maxSizeBytes) {
                    break;
                }
                ByteBuffer buffer = ByteBuffer.wrap(value);
                EntryType type = EntryType.fromCode(buffer.get());
                long term = buffer.getLong();
                byte[] data = new byte[value.length - ENTRY_HEADER_BYTES];
                buffer.get(data);
                result.add(new Entry(type, term, index, data));
            }
        } catch (RocksDBException e) {
            throw RocksErrors.of("read", where, e);
        } finally {
            users.exit(slot);
        }
        return result;
    }

    @Override
    public long sizeBytes(long groupId, long low, long highExclusive) {
        int slot = users.enter();
        try (Slice from = new Slice(entryKey(groupId, low));
                Slice to = new Slice(entryKey(groupId, highExclusive))) {
            return db.getApproximateSizes(List.of(new Range(from, to)), SizeApproximationFlag.INCLUDE_FILES)[0];
        } finally {
            users.exit(slot);
        }
    }

    @Override
    public LogBatch batch() {
        return new Batch();
    }

    @Override
    public void write(LogBatch batch, boolean sync) {
        int slot = users.enter();
        try (WriteBatch writes = MallocArenas.newBatch(((Batch) batch).entriesBytes)) {
            for (Change change : ((Batch) batch).changes) {
                change.addTo(writes);
            }
            db.write(sync ? synced : unsynced, writes);
            if (sync) {
                synced(db.getLatestSequenceNumber());
            }
        } catch (RocksDBException e) {
            throw RocksErrors.of("write", where, e);
        } finally {
            users.exit(slot);
        }
    }

    @Override
    public void sync() {
        int slot = users.enter();
        try {
            // Read first: the fsync need not cover the batches that are written while it runs.
            long sequence = db.getLatestSequenceNumber();
            if (files != null) {
                db.syncWal();
            }
            synced(sequence);
        } catch (RocksDBException e) {
            throw RocksErrors.of("write", where, e);
        } finally {
            users.exit(slot);
        }
    }

    private void synced(long sequence) {
        if (mark != null) {
            mark.raise(sequence);
        }
        durableSequence.accumulateAndGet(sequence, Math::max);
        syncs.incrementAndGet();
    }

    @Override
    public long durablePosition() {
        return durableSequence.get();
    }

    /**
     * Frees the space of truncated entries. A truncation writes tombstones, and RocksDB removes the entries only when
     * it compacts their files, which never happens in an idle database. This method compacts all files, part by part,
     * when a large share of their data is deleted.
     */
    @Override
    public boolean giveRoomBack() {
        return compactPart(minDeadBytes);
    }

    @Override
    public boolean giveAllRoomBack() {
        return compactPart(minDeadBytes / 16);
    }

    private boolean compactPart(long deadBytes) {
        int slot = users.enter();
        try {
            byte[] from = mergedUpTo;
            if (from == null && !isWorthMerging(deadBytes)) {
                return false;
            }
            byte[] end = RocksCompactor.endOfPart(db.getLiveFilesMetaData(), from, partBytes);
            db.compactRange(db.getDefaultColumnFamily(), from, end, beside);
            mergedUpTo = end;
            return end != null;
        } catch (RocksDBException e) {
            throw RocksErrors.of("compact", where, e);
        } finally {
            users.exit(slot);
        }
    }

    private boolean isWorthMerging(long deadBytes) throws RocksDBException {
        long filesBytes = db.getLongProperty("rocksdb.total-sst-files-size");
        if (filesBytes < deadBytes) {
            return false;
        }
        long liveBytes = liveBytes();
        // RocksDB would reject all writes after a flush without space.
        long neededBytes = RocksCompactor.SPARE_BYTES
                + db.getLongProperty("rocksdb.cur-size-all-mem-tables")
                + Math.min(liveBytes, partBytes);
        return filesBytes - liveBytes >= Math.max(deadBytes, filesBytes / 4)
                && (files == null || files.toFile().getUsableSpace() >= neededBytes);
    }

    private long liveBytes() {
        long live = 0;
        for (long group : groups()) {
            GroupState state = load(group);
            live += state == null ? 0 : sizeBytes(group, state.firstIndex(), state.lastIndex() + 1);
        }
        return live;
    }

    @Override
    public long syncCount() {
        return syncs.get();
    }

    @Override
    public synchronized void close() {
        if (beside.isOwningHandle()) {
            // Otherwise closing the database would wait for the compaction.
            beside.setCanceled(true);
        }
        // After an Error, the next call continues.
        if (!users.close() && !db.isOwningHandle()) {
            return;
        }
        if (mark != null) {
            mark.close();
        }
        db.close();
        closeOptions();
    }

    private void closeOptions() {
        synced.close();
        unsynced.close();
        beside.close();
        options.close();
        cache.close();
    }

    private long lastIndex(long groupId) {
        Long last = lastIndexes.get(groupId);
        if (last != null) {
            return last;
        }
        GroupState state = load(groupId);
        return state == null ? 0 : state.lastIndex();
    }

    /** One change, which is added to the RocksDB batch when it is written. */
    private interface Change {
        void addTo(WriteBatch writes) throws RocksDBException;
    }

    private final class Batch implements LogBatch {
        private final List<Change> changes = new ArrayList<>();
        private long entriesBytes;

        @Override
        public void append(long groupId, List<Entry> entries) {
            if (entries.isEmpty()) {
                return;
            }
            List<Entry> copy = List.copyOf(entries);
            for (Entry entry : copy) {
                entriesBytes += entry.data().length;
            }
            changes.add(writes -> {
                for (Entry entry : copy) {
                    byte[] value = ByteBuffer.allocate(ENTRY_HEADER_BYTES + entry.data().length)
                            .put((byte) entry.type().code())
                            .putLong(entry.term())
                            .put(entry.data())
                            .array();
                    writes.put(entryKey(groupId, entry.index()), value);
                }
                long next = copy.get(copy.size() - 1).index() + 1;
                long last = lastIndex(groupId);
                if (last >= next) {
                    writes.deleteRange(entryKey(groupId, next), entryKey(groupId, last + 1));
                }
                lastIndexes.put(groupId, next - 1);
            });
        }

        @Override
        public void setHardState(long groupId, HardState hardState) {
            byte[] value = ByteBuffer.allocate(32)
                    .putLong(hardState.term())
                    .putLong(hardState.vote())
                    .putLong(hardState.commit())
                    .putLong(hardState.promiseNs())
                    .array();
            changes.add(writes -> writes.put(key(groupId, HARD_STATE), value));
        }

        @Override
        public void truncate(long groupId, long index, long term) {
            byte[] value = ByteBuffer.allocate(16).putLong(index).putLong(term).array();
            changes.add(writes -> {
                writes.put(key(groupId, TRUNCATED), value);
                writes.deleteRange(entryKey(groupId, 0), entryKey(groupId, index + 1));
            });
        }

        @Override
        public void beginAfter(long groupId, long index, long term) {
            byte[] value = ByteBuffer.allocate(16).putLong(index).putLong(term).array();
            changes.add(writes -> {
                writes.put(key(groupId, TRUNCATED), value);
                writes.deleteRange(entryKey(groupId, 0), entryKey(groupId, -1L));
                lastIndexes.put(groupId, index);
            });
        }

        @Override
        public void delete(long groupId) {
            changes.add(writes -> {
                writes.deleteRange(
                        ByteBuffer.allocate(8).putLong(groupId).array(),
                        ByteBuffer.allocate(8).putLong(groupId + 1).array());
                lastIndexes.remove(groupId);
            });
        }

        @Override
        public boolean isEmpty() {
            return changes.isEmpty();
        }
    }
}
