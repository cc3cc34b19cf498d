package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.flotilladb.region.runtime.ChangeBatch;
import org.flotilladb.region.runtime.ChangeBatch.Change;
import org.flotilladb.region.runtime.DataCompactor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.StorageException;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.RocksObject;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.SstPartitionerFixedPrefixFactory;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the data in RocksDB, with a column family for each {@link org.flotilladb.region.runtime.KvStore.Family}. The
 * write-ahead log of this database is not synced. After a crash, the Store applies the missing entries of the Raft log
 * again, in their order and in all families.
 */
public final class RocksKvStore implements KvStore {
    private static final Logger LOG = LoggerFactory.getLogger(RocksKvStore.class);
    private static final Family[] FAMILIES = Family.values();
    private static final long MAX_WAL_BYTES = 128L << 20;
    private static final int WAL_SHARE_OF_DISK = 32;
    private static final long FIRST_LEVEL_BYTES = 64L << 20;
    private static final long LOCK_FILE_BYTES = 2L << 20;
    private static final int MAX_ENDED_RUNS = 32;
    private static final int LOCK_FILE_SECONDS = 300;

    /** Of a write buffer: about 10 bits for each lock of a full one. */
    private static final double LOCK_FILTER_SHARE = 0.01;

    /** Large files go to the disk in such steps. The fsync of a commit would otherwise wait behind a whole file. */
    static final long BYTES_PER_SYNC = 1 << 20;

    static {
        NativeLibrary.load();
    }

    private final String where;
    /** Null if the files are in memory, where RocksDB refuses a sync. */
    private final Path files;

    private final Cache cache;

    /** Below this usage, the cache takes further blocks without an eviction, also when the write buffers grow. */
    private final long roomyCacheBytes;

    private final RocksDB db;
    private final Opening opening;
    private final boolean compacts;
    private final ColumnFamilyHandle[] handles = new ColumnFamilyHandle[FAMILIES.length];
    private final ColumnFamilyOptions[] familyOptions = new ColumnFamilyOptions[FAMILIES.length];
    private final WriteOptions unsynced = new WriteOptions();
    private final ReadOptions plain = verifying();
    private final CloseGuard users;
    private final EmptyFamily locks;
    private final SharedSnapshots snapshots;
    /** Whether a read has found a damaged block. */
    private final AtomicBoolean damaged = new AtomicBoolean();

    private final SstStaging collections;
    private final RocksCompactor compactor;
    private final List<RocksObject> owned = new ArrayList<>();

    /** Opens or creates the database. */
    public RocksKvStore(Path directory, DataMemory memory) {
        this(directory, memory, null, true);
    }

    /** Uses RocksDB's environment in memory; null for the file system. */
    public RocksKvStore(Path directory, long cacheBytes, Env env) {
        this(directory, DataMemory.ofCache(cacheBytes), env, true);
    }

    /**
     * Opens a database with damaged files. Without compactions, only reads of the damaged rows fail, but the number of
     * small files grows.
     */
    static RocksKvStore withoutCompactions(Path directory, DataMemory memory) {
        return new RocksKvStore(directory, memory, null, false);
    }

    private RocksKvStore(Path directory, DataMemory memory, Env env, boolean compacts) {
        this.compacts = compacts;
        where = env == null ? directory.toString() : RocksInMemory.name(directory);
        files = env == null ? directory : null;
        users = new CloseGuard("data", where);
        OpenFiles openFiles = new OpenFiles(directory);
        collections = new SstStaging(directory.resolveSibling(directory.getFileName() + ".incoming"), env, openFiles);
        cache = own(DataMemory.newCache(memory.totalBytes()));
        roomyCacheBytes = memory.totalBytes() - memory.writeBufferBytes();
        DBOptions options = own(new DBOptions())
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(3)
                // A family with few writes would keep the log long after the rows in it have reached their files.
                .setMaxTotalWalSize(Math.min(maxWalBytes(files), 2 * memory.writeBufferBytes()))
                // Without stalls: an open cursor keeps its write buffers, so a writer could wait for its own cursor.
                .setWriteBufferManager(own(new WriteBufferManager(memory.writeBufferBytes(), cache, false)))
                .setMaxBackgroundJobs(2)
                .setMaxFileOpeningThreads(openFiles.openingThreads())
                .setMaxOpenFiles(openFiles.limit())
                .setBytesPerSync(BYTES_PER_SYNC)
                .setWalBytesPerSync(BYTES_PER_SYNC)
                .setAvoidFlushDuringShutdown(true);
        if (env != null) {
            options.setEnv(env);
        }
        BloomFilter bloom = own(new BloomFilter(10, false));
        List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
        descriptors.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, own(new ColumnFamilyOptions())));
        for (Family family : FAMILIES) {
            BlockBasedTableConfig table = DataMemory.tablesIn(cache)
                    // A reader does not know the timestamp with which the key of a version ends.
                    .setFilterPolicy(family == Family.WRITE ? null : bloom)
                    // A read of one row decompresses a block of each level. With 16 KB it takes twice as long.
                    // The filter answers most searches for a lock. A large commit reads its locks in their order.
                    .setBlockSize(family == Family.LOCK ? 32 << 10 : 4 << 10)
                    .setFormatVersion(5);
            ColumnFamilyOptions columns = own(fromProperties(family))
                    .setTableFormatConfig(table)
                    .setWriteBufferSize(writeBufferBytes(family))
                    // A lock exists for milliseconds. Its tombstone slows down every reader until it is compacted.
                    .setLevel0FileNumCompactionTrigger(family == Family.LOCK ? 1 : 4)
                    .setLevelCompactionDynamicLevelBytes(true)
                    .setDisableAutoCompactions(!compacts)
                    .setCompressionType(CompressionType.LZ4_COMPRESSION);
            if (family == Family.WRITE) {
                // Each flush of a load also has the record of its job, and so overlaps all earlier rows. They leave a
                // small first level soon, and move on without a merge, because its files end where the catalog ends.
                columns.setMaxBytesForLevelBase(FIRST_LEVEL_BYTES)
                        .setSstPartitionerFactory(own(new SstPartitionerFixedPrefixFactory(1)));
            }
            if (family == Family.LOCK) {
                // Each flush of a large commit reaches back to its primary, and so overlaps all earlier locks. A small
                // first level, few levels and small compactions keep it from being merged with them again and again.
                columns.setMaxBytesForLevelBase(LOCK_FILE_BYTES)
                        .setMaxBytesForLevelMultiplier(100)
                        .setTargetFileSizeBase(LOCK_FILE_BYTES)
                        .setMaxCompactionBytes(2 * LOCK_FILE_BYTES);
                // Each read of a row that is not in a block asks for its lock.
                columns.setMemtableWholeKeyFiltering(true).setMemtablePrefixBloomSizeRatio(LOCK_FILTER_SHARE);
            }
            familyOptions[family.ordinal()] = columns;
            descriptors.add(
                    new ColumnFamilyDescriptor(("flotilla-" + family).getBytes(StandardCharsets.US_ASCII), columns));
        }
        List<ColumnFamilyHandle> opened = new ArrayList<>();
        String previous = manifestName();
        try {
            db = RocksDB.open(options, where, descriptors, opened);
        } catch (RocksDBException e) {
            closeOptions();
            throw RocksErrors.of("open", where, e);
        }
        try {
            opened.get(0).close();
            opening = new Opening(previous, manifestName());
            for (int i = 0; i < FAMILIES.length; i++) {
                handles[i] = opened.get(i + 1);
            }
            locks = new EmptyFamily(db, handles[Family.LOCK.ordinal()]);
            snapshots = new SharedSnapshots(db, RocksKvStore::verifying, locks::period);
            compactor = new RocksCompactor(
                    db,
                    List.of(handles),
                    new RocksCompactor.Host(
                            users,
                            this::approximateSizeBytes,
                            () -> files == null
                                    ? Long.MAX_VALUE
                                    : files.toFile().getUsableSpace(),
                            () -> !compacts || damaged.get(),
                            e -> refused("compact", e)));
        } catch (Error e) {
            // Nothing could open the directory again.
            for (int i = 0; i < opened.size(); i++) {
                opened.get(i).close();
            }
            db.close();
            throw e;
        }
    }

    /** RocksDB begins a new manifest when it opens a database. Returns null if there is none. */
    private String manifestName() {
        try {
            return files == null ? "" : Files.readString(files.resolve("CURRENT"), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return null;
        }
    }

    @Override
    public boolean isUnrepaired() {
        return !compacts;
    }

    @Override
    public Opening opening() {
        return opening;
    }

    /** The Java API has no setters for these options. */
    private static ColumnFamilyOptions fromProperties(Family family) {
        Properties options = new Properties();
        // The keys of a commit ascend, so the search in the write buffer should start at the previous key.
        // Beside deleted ranges that needs the correction of RocksDB's pull request 12558.
        options.setProperty("memtable_insert_with_hint_prefix_extractor", "rocksdb.CappedPrefix.0");
        // RocksDB would write each ingested file of the last level again, only to clear its sequence number.
        if (family == Family.WRITE || family == Family.DEFAULT) {
            options.setProperty("bottommost_file_compaction_delay", String.valueOf(Integer.MAX_VALUE));
        } else if (family == Family.LOCK) {
            // The same compaction removes the deleted locks that a snapshot has kept.
            options.setProperty("bottommost_file_compaction_delay", String.valueOf(LOCK_FILE_SECONDS));
            // The files of committed runs keep their space until the deletions of their spans leave the write buffer.
            options.setProperty("memtable_max_range_deletions", String.valueOf(MAX_ENDED_RUNS));
        }
        return ColumnFamilyOptions.getColumnFamilyOptionsFromProps(options);
    }

    @Override
    public DataCompactor compactor() {
        return compactor;
    }

    /**
     * The rows of a flush take their space a second time until the write-ahead log ends. On a small disk that would use up
     * the reserve, which DROP and the compaction need.
     */
    private static long maxWalBytes(Path files) {
        long diskBytes = files == null
                ? 0
                : files.toAbsolutePath().resolveSibling("").toFile().getTotalSpace();
        return diskBytes == 0 ? MAX_WAL_BYTES : Math.min(MAX_WAL_BYTES, diskBytes / WAL_SHARE_OF_DISK);
    }

    private static long writeBufferBytes(Family family) {
        return switch (family) {
            case META -> 4 << 20;
            case LOCK -> 16 << 20;
            default -> 64 << 20;
        };
    }

    /**
     * RocksDB verifies the checksum of each block that it reads from the disk before it returns a row. This is the
     * default. It ensures that Raft snapshots do not contain damaged rows.
     */
    private static ReadOptions verifying() {
        return new ReadOptions().setVerifyChecksums(true);
    }

    private <T extends RocksObject> T own(T object) {
        owned.add(object);
        return object;
    }

    @Override
    public byte[] get(Family family, byte[] key) {
        return get(family, key, plain);
    }

    /** The Store cannot work without its own records, but it can work without some rows. */
    private StorageException unreadable(Family family, RocksDBException e) {
        if (RocksErrors.isCorruption(e)) {
            stopCompacting(e);
        }
        return family == Family.META ? RocksErrors.of("read", where, e) : RocksErrors.ofRows(where, e);
    }

    /**
     * A compaction that reads the damaged block would stop all writes. Files are not compacted until the database is
     * repaired.
     */
    private void stopCompacting(RocksDBException why) {
        if (files == null || !damaged.compareAndSet(false, true)) {
            return;
        }
        DatabaseRepair.noteDamage(files, why.getMessage());
        try {
            for (ColumnFamilyHandle handle : handles) {
                db.setOptions(
                        handle,
                        MutableColumnFamilyOptions.builder()
                                .setDisableAutoCompactions(true)
                                .build());
            }
        } catch (RocksDBException e) {
            LOG.warn("Cannot stop the compaction of the damaged files in {}: {}", where, e.getMessage());
        }
    }

    private byte[] get(Family family, byte[] key, ReadOptions options) {
        int slot = users.enter();
        try {
            return db.get(handles[family.ordinal()], options, key);
        } catch (RocksDBException e) {
            throw unreadable(family, e);
        } finally {
            users.exit(slot);
        }
    }

    @Override
    public Pair first(Family family, byte[] key, byte[] upper) {
        return firstOf(cursor(family, null, upper), key);
    }

    /** Closes the cursor. */
    private static Pair firstOf(KvCursor rows, byte[] key) {
        try (rows) {
            return rows.seek(key) ? new Pair(rows.key(), rows.value()) : null;
        }
    }

    @Override
    public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
        return newCursor(family, lower, upper, null, true);
    }

    @Override
    public KvCursor passing(Family family, byte[] lower, byte[] upper) {
        return newCursor(family, lower, upper, null, false);
    }

    @Override
    public KvSnapshot snapshot() {
        return new RocksSnapshot();
    }

    /** An iterator keeps the write buffers and files that RocksDB has replaced meanwhile. */
    @Override
    public void tick() {
        compactor.tick();
        int slot = users.enter();
        try {
            if (locks.tick() || snapshots.keepsIterators()) {
                snapshots.drop();
            }
        } finally {
            users.exit(slot);
        }
    }

    @Override
    public NativeMemory nativeMemory() {
        try {
            int slot = users.enter();
            try {
                long bufferBytes = db.getAggregatedLongProperty("rocksdb.size-all-mem-tables");
                return new NativeMemory(Math.max(0, cache.getUsage() - bufferBytes), bufferBytes);
            } finally {
                users.exit(slot);
            }
        } catch (RocksDBException | StorageException e) {
            // A node that has stopped still answers for its status.
            return NativeMemory.NONE;
        }
    }

    @Override
    public KvBatch batch() {
        return new ChangeBatch();
    }

    @Override
    public void write(KvBatch batch) {
        List<String> ingested = ((ChangeBatch) batch).collections();
        int slot = users.enter();
        try (WriteBatch writes = toWriteBatch(((ChangeBatch) batch).changes())) {
            snapshots.beginChange();
            try {
                if (!ingested.isEmpty()) {
                    // The files are durable at once, and must not outlast the batches before them.
                    db.syncWal();
                    snapshots.beginSteps();
                    ingested.forEach(this::ingestFamilies);
                }
                db.write(unsynced, writes);
            } finally {
                snapshots.endChange();
            }
            ingested.forEach(collections::drop);
        } catch (RocksDBException e) {
            throw refused("write", e);
        } finally {
            users.exit(slot);
        }
    }

    /**
     * After a compaction or flush has detected damage, RocksDB rejects all writes, and this would happen again after a
     * restart.
     */
    private StorageException refused(String action, RocksDBException e) {
        if (!RocksErrors.isCorruption(e) || files == null) {
            return RocksErrors.of(action, where, e);
        }
        DatabaseRepair.noteDamage(files, e.getMessage());
        return RocksErrors.ofDamagedFiles(action, where, e);
    }

    @Override
    public void sync() {
        if (files == null) {
            return;
        }
        int slot = users.enter();
        try {
            db.syncWal();
        } catch (RocksDBException e) {
            throw refused("sync", e);
        } finally {
            users.exit(slot);
        }
    }

    @Override
    public Collection collect(String name) {
        return collections.begin(name, this::fileOptions, this::flush);
    }

    @Override
    public byte[] fileOf(Family family, Consumer<BiConsumer<byte[], byte[]>> rows) {
        return collections.fileOf(family, this::fileOptions, rows);
    }

    @Override
    public void stage(String name, Map<Family, ByteBuffer> files) {
        collections.stage(name, files);
    }

    /** Returns a copy, which outlasts the database. */
    private Options fileOptions(Family family) {
        int slot = users.enter();
        try (DBOptions defaults = new DBOptions()) {
            return new Options(defaults, familyOptions[family.ordinal()]);
        } finally {
            users.exit(slot);
        }
    }

    /**
     * Flushes the memory to files. RocksDB does this itself before it ingests rows of an overlapping range, but then
     * all writers wait.
     */
    private void flush() {
        int slot = users.enter();
        try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
            db.flush(options, List.of(handles));
        } catch (RocksDBException e) {
            throw refused("write", e);
        } finally {
            users.exit(slot);
        }
    }

    @Override
    public void ingest(String name) {
        int slot = users.enter();
        snapshots.beginChange();
        try {
            ingestFamilies(name);
        } finally {
            snapshots.endChange();
            users.exit(slot);
        }
    }

    /** The large values come before their versions, for readers without a snapshot. */
    private void ingestFamilies(String name) {
        locks.beforePut();
        for (Family family : List.of(FAMILIES).reversed()) {
            collections.ingest(db, handles[family.ordinal()], name, family);
        }
    }

    @Override
    public void dropCollection(String name) {
        collections.drop(name);
    }

    @Override
    public List<String> collections() {
        return collections.names();
    }

    @Override
    public long approximateSizeBytes(byte[] start, byte[] end) {
        return approximateBytes(start, end, handle -> 1);
    }

    @Override
    public long approximateRowBytes(byte[] start, byte[] end) {
        return approximateBytes(start, end, this::compressionFactor);
    }

    /** The mean over all files of the family. */
    private double compressionFactor(ColumnFamilyHandle handle) {
        try {
            Map<String, String> sums = db.getMapProperty(handle, "rocksdb.aggregated-table-properties");
            ToLongFunction<String> sum = name -> Long.parseLong(sums.get(name));
            // RocksDB adds eight bytes to each key.
            long rowBytes = sum.applyAsLong("raw_key_size")
                    + sum.applyAsLong("raw_value_size")
                    - Long.BYTES * sum.applyAsLong("num_entries");
            return Math.max(1, (double) rowBytes / Math.max(1, sum.applyAsLong("data_size")));
        } catch (RocksDBException e) {
            // A damaged file has no properties. The reads of its rows report that.
            return 1;
        }
    }

    private long approximateBytes(byte[] start, byte[] end, ToDoubleFunction<ColumnFamilyHandle> factorOfFiles) {
        byte[] last = new byte[64];
        Arrays.fill(last, (byte) 0xff);
        long total = 0;
        int slot = users.enter();
        try (Slice from = new Slice(start == null ? new byte[0] : start);
                Slice to = new Slice(end == null || end.length == 0 ? last : end)) {
            List<Range> ranges = List.of(new Range(from, to));
            for (Family family : new Family[] {Family.WRITE, Family.DEFAULT}) {
                ColumnFamilyHandle handle = handles[family.ordinal()];
                long fileBytes = db.getApproximateSizes(handle, ranges, SizeApproximationFlag.INCLUDE_FILES)[0];
                total += fileBytes == 0 ? 0 : (long) (fileBytes * factorOfFiles.applyAsDouble(handle));
                total += db.getApproximateSizes(handle, ranges, SizeApproximationFlag.INCLUDE_MEMTABLES)[0];
            }
        } finally {
            users.exit(slot);
        }
        return total;
    }

    @Override
    public synchronized void close() {
        compactor.cancel();
        // After an Error, the next call continues.
        if (!users.close() && !db.isOwningHandle()) {
            return;
        }
        compactor.close();
        snapshots.close();
        for (ColumnFamilyHandle handle : handles) {
            handle.close();
        }
        db.close();
        closeOptions();
    }

    private void closeOptions() {
        unsynced.close();
        plain.close();
        for (int i = owned.size() - 1; i >= 0; i--) {
            owned.get(i).close();
        }
    }

    /** Counts as a native call until it is closed. */
    private final class RocksSnapshot implements KvSnapshot {
        private final int slot = users.hold();
        private final SharedSnapshots.Shared shared = snapshots.acquire();

        /** A second release would free the snapshot of other readers. */
        private final AtomicBoolean closed = new AtomicBoolean();

        private boolean isEmpty(Family family) {
            return family == Family.LOCK && shared.hasNoLocks;
        }

        @Override
        public byte[] get(Family family, byte[] key) {
            return isEmpty(family) ? null : RocksKvStore.this.get(family, key, shared.options);
        }

        @Override
        public Pair first(Family family, byte[] key, byte[] upper) {
            return firstOf(ascending(family, null, upper), key);
        }

        @Override
        public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
            return isEmpty(family) ? KvCursor.EMPTY : newCursor(family, lower, upper, shared.snapshot, true);
        }

        @Override
        public KvCursor passing(Family family, byte[] lower, byte[] upper) {
            return isEmpty(family) ? KvCursor.EMPTY : newCursor(family, lower, upper, shared.snapshot, false);
        }

        @Override
        public KvCursor ascending(Family family, byte[] lower, byte[] upper) {
            if (isEmpty(family) || !ReusedIterator.takes(upper) || !shared.seeksOften()) {
                return cursor(family, lower, upper);
            }
            int call = users.hold();
            ReusedIterator borrowed = shared.borrow(family, handles[family.ordinal()]);
            return new RocksCursor(borrowed.below(upper), lower, upper, e -> unreadable(family, e)) {
                @Override
                public void close() {
                    if (hasFailed) {
                        borrowed.close();
                    } else {
                        shared.giveBack(family, borrowed);
                    }
                    users.exit(call);
                }
            };
        }

        @Override
        public void close() {
            if (!closed.getAndSet(true)) {
                shared.release();
                users.exit(slot);
            }
        }
    }

    /** Opens a cursor with an iterator of its own. It counts as a native call until it is closed. */
    private KvCursor newCursor(Family family, byte[] lower, byte[] upper, Snapshot snapshot, boolean evicts) {
        int slot = users.hold();
        ReadOptions options = verifying();
        if (!evicts && cache.getUsage() >= roomyCacheBytes) {
            options.setFillCache(false);
        }
        if (snapshot != null) {
            options.setSnapshot(snapshot);
        }
        // Without this bound, a backward step from the first row would skip all tombstones before the range.
        Slice lowerSlice = lower == null ? null : new Slice(lower);
        if (lowerSlice != null) {
            options.setIterateLowerBound(lowerSlice);
        }
        Slice upperSlice = upper == null ? null : new Slice(upper);
        if (upperSlice != null) {
            options.setIterateUpperBound(upperSlice);
        }
        RocksIterator iterator = db.newIterator(handles[family.ordinal()], options);
        return new RocksCursor(iterator, lower, upper, e -> unreadable(family, e)) {
            @Override
            public void close() {
                iterator.close();
                options.close();
                if (lowerSlice != null) {
                    lowerSlice.close();
                }
                if (upperSlice != null) {
                    upperSlice.close();
                }
                users.exit(slot);
            }
        };
    }

    private WriteBatch toWriteBatch(List<Change> changes) throws RocksDBException {
        long sizeBytes = 0;
        for (Change change : changes) {
            sizeBytes += change.key().length + (change.value() == null ? 0 : change.value().length);
        }
        compactor.noteWritten(sizeBytes);
        WriteBatch batch = MallocArenas.newBatch(sizeBytes);
        for (Change change : changes) {
            ColumnFamilyHandle handle = handles[change.family().ordinal()];
            if (change.end() != null) {
                batch.deleteRange(handle, change.key(), change.end());
                if (change.family() == Family.WRITE) {
                    // Rows are deleted in all their families at once.
                    compactor.noteGarbage(change.key(), change.end(), approximateSizeBytes(change.key(), change.end()));
                }
            } else if (change.value() == null) {
                batch.delete(handle, change.key());
            } else {
                if (change.family() == Family.LOCK) {
                    locks.beforePut();
                }
                batch.put(handle, change.key(), change.value());
            }
        }
        return batch;
    }
}
