package org.flotilladb.region.store.blocks;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.simulated.BlockComparison;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimKvStore;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.rocksdb.DataMemory;
import org.flotilladb.region.storage.rocksdb.RocksKvStore;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.mvcc.ReadConflictCheck;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The blocks return what is stored, stay within their memory, and spare the data store. */
class BlockStoreTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int STEPS = Integer.getInteger("flotilla.steps", 2000);
    private static final byte[] VALUE = new byte[100];

    /** The lookups and cursor steps in the family WRITE. */
    private int accesses;

    private final ArrayDeque<Runnable> builds = new ArrayDeque<>();

    /** Runs once, when the next cursor is closed. */
    private Runnable afterScan = () -> {};

    private boolean writesFail;
    private volatile long lastTs;
    private KvStore data;
    private BlockStore store;

    // ---- results ---------------------------------------------------------------------------------------------------

    @ParameterizedTest
    @CsvSource({"false, 1000000", "false, 8000", "true, 1000000"})
    void readsOfOldAndNewSnapshotsReturnTheStoredRows(boolean inMemory, long maxBytes) {
        runRandomly(SEED, inMemory, maxBytes, FailPoints.OFF);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "block-version-kept",
                "block-lock-unseen",
                "block-row-of-later-batch",
                "block-horizon-unseen",
                "block-added-without-history",
                "block-of-removed-range-kept",
                "deleted-run-kept",
                "filter-key-unseen"
            })
    void seededBugIsDetected(String bug) {
        // Some seeds miss a bug, so the campaign does not replace this one.
        AssertionError found =
                assertThrows(AssertionError.class, () -> runRandomly(1, false, 1_000_000, FailPoints.of(bug::equals)));
        assertTrue(found.getMessage().startsWith("the blocks differ"), found::getMessage);
    }

    @Test
    void sharedLocksThatCommitAtOneTimestampLeaveTheLastVersion() {
        open(false, new BlockMemory(1_000_000));
        write(0, 1, WriteRecord.put(1, VALUE));
        store.prefetch(key(0), KeySpan.ALL);
        long changedTs = lastTs;
        long commitTs = changedTs + 3;
        for (long startTs = changedTs + 1; startTs < commitTs; startTs++) {
            byte[] version = WriteRecord.lock(startTs, changedTs);
            KvBatch batch = store.batch();
            batch.put(Family.WRITE, MvccKeys.write(key(0), commitTs), version);
            store.write(batch);
            assertArrayEquals(version, store.newest(key(0)).value());
        }
    }

    private void runRandomly(long seed, boolean inMemory, long maxBytes, FailPoints bugs) {
        KvStore stored = inMemory ? new MemoryKvStore() : new SimKvStore(MemoryKvStore::new, new FaultCounts());
        store = new BlockStore(stored, compared(maxBytes), builds::add, bugs);
        Random random = new Random(seed);
        RowSnapshot[] open = {store.rows(), store.rows(), store.rows()};
        for (int step = 0; step < STEPS; step++) {
            writeRandomly(random, step);
            if (step % 3 == 0) {
                store.tick();
            }
            if (step % 290 == 0) {
                // A restart.
                store.close();
                store = new BlockStore(stored, compared(maxBytes), builds::add, bugs);
                Arrays.setAll(open, each -> store.rows());
            }
            compareFirstChange(stored, new Random(seed + step));
            // The first snapshot is new, and the last one is often old.
            for (int i = 0; i < open.length; i++) {
                open[i] = random.nextInt(1 + 6 * i * i) == 0 ? store.rows() : open[i];
            }
            readRandomly(open[random.nextInt(open.length)], random);
            store.newest(randomKey(random));
            runBuilds();
            assertTrue(store.blockBytes() <= maxBytes);
        }
    }

    private void compareFirstChange(KvStore stored, Random random) {
        byte[] start = randomKey(random);
        long readTs = Math.max(1, lastTs - random.nextInt(60));
        KeySpan rest = store.fromFirstChange(new KeySpan(start, null), readTs);
        if (rest == null || !Arrays.equals(start, rest.start())) {
            assertEquals(
                    ReadConflictCheck.Finding.SAME,
                    new ReadConflictCheck(stored, 0, Long.MAX_VALUE, MvccReader.NO_BYPASS, Integer.MAX_VALUE)
                            .look(start, rest == null ? new byte[0] : rest.start(), readTs),
                    "the blocks differ in their first change");
        }
    }

    @Test
    @Tag("heavy")
    void readersBesideTheWriterReturnTheStoredRows(@TempDir Path directory) {
        try (KvStore stored = new RocksKvStore(directory, DataMemory.ofCache(8 << 20))) {
            store = new BlockStore(stored, compared(40_000), ForkJoinPool.commonPool(), FailPoints.OFF);
            AtomicBoolean over = new AtomicBoolean();
            List<CompletableFuture<Void>> readers = IntStream.rangeClosed(1, 3)
                    .mapToObj(each -> CompletableFuture.runAsync(
                            () -> readUntil(over, new Random(SEED + each)), task -> new Thread(task).start()))
                    .toList();
            try {
                Random random = new Random(SEED);
                for (int step = 0; step < 4 * STEPS; step++) {
                    writeRandomly(random, step);
                    store.newest(randomKey(random));
                }
            } finally {
                over.set(true);
                readers.forEach(CompletableFuture::join);
            }
        }
    }

    private void readUntil(AtomicBoolean over, Random random) {
        while (!over.get()) {
            store.prefetch(randomKey(random), KeySpan.ALL);
            try (RowSnapshot rows = store.rows()) {
                for (int reads = random.nextInt(4); reads >= 0; reads--) {
                    readRandomly(rows, random);
                }
            }
        }
    }

    private static BlockSettings compared(long maxBytes) {
        return new BlockSettings(new BlockMemory(maxBytes), 4, 400, new BlockComparison(Assertions::fail));
    }

    /** Keys that are prefixes of each other, and that end with the lowest and the highest byte. */
    private static byte[] randomKey(Random random) {
        byte[] key = new byte[random.nextInt(20) == 0 ? random.nextInt(4) : 2];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (i == 1 ? random.nextInt(24) - 12 : random.nextInt(3) - 1);
        }
        return key;
    }

    private void readRandomly(RowSnapshot rows, Random random) {
        long readTs = random.nextBoolean() ? Long.MAX_VALUE : Math.max(1, lastTs - random.nextInt(60));
        long[] bypass = random.nextBoolean() ? new long[] {1} : MvccReader.NO_BYPASS;
        rows.get(randomKey(random), KeySpan.ALL, readTs, bypass);
        KeySpan span = random.nextInt(3) == 0 ? KeySpan.ALL : KeySpan.of(randomKey(random), randomKey(random));
        int limit = 1 + random.nextInt(random.nextBoolean() ? 3 : 100);
        Page page = rows.scan(span, KeySpan.ALL, random.nextBoolean(), limit, 1 + random.nextInt(3000), readTs, bypass);
        assertTrue(page.rows().size() <= limit);
        rows.scan(span, false, limit, LocalReads.ONLY_COUNT, readTs, bypass);
    }

    /** Phases with mostly new values alternate with phases with mostly deletions. */
    private void writeRandomly(Random random, int step) {
        if (random.nextInt(150) == 0) {
            replaceRange(random);
            return;
        }
        KvBatch batch = store.batch();
        for (int writes = random.nextInt(3); writes >= 0; writes--) {
            byte[] key = randomKey(random);
            int kind = random.nextInt(20);
            boolean isFirst = batch.isEmpty();
            if (kind == 0) {
                LockRecord lock = new LockRecord(MutationKind.DELETE, key, 1, 1000, 0, lastTs, null, null, null);
                batch.put(Family.LOCK, MvccKeys.prefix(key), lock.encode());
                continue;
            }
            batch.delete(Family.LOCK, MvccKeys.prefix(key));
            if (kind == 1) {
                long changedTs = MvccCommands.changedTs(store, key, MvccCommands.newest(store, key));
                // The store does not have the earlier versions of this batch.
                put(batch, key, isFirst ? WriteRecord.lock(1, changedTs) : WriteRecord.lock(1));
            } else if (kind == 2) {
                batch.put(Family.DEFAULT, MvccKeys.large(key, lastTs + 1), key(step));
                put(batch, key, WriteRecord.largePut(lastTs + 1));
            } else if (kind > 3) {
                boolean deletes = (kind == 4) == (step / 150 % 2 == 0);
                put(batch, key, deletes ? WriteRecord.delete(1) : WriteRecord.put(1, key(step)));
            }
        }
        store.write(batch);
    }

    /** Removes a range, or adds a row as a Raft snapshot does. */
    private void replaceRange(Random random) {
        byte[] key = randomKey(random);
        if (random.nextBoolean()) {
            KvBatch batch = store.batch();
            byte[] end = MvccKeys.prefix(KeySpan.of(key.length == 0 ? key : new byte[] {key[0], -1, -1})
                    .end());
            batch.deleteRange(Family.WRITE, MvccKeys.prefix(key), end);
            batch.deleteRange(Family.LOCK, MvccKeys.prefix(key), end);
            store.write(batch);
            return;
        }
        try (KvStore.Collection rows = store.collect("rows")) {
            rows.put(Family.WRITE, MvccKeys.write(key, nextTs()), WriteRecord.put(1, VALUE));
            rows.finish();
        }
        store.ingest("rows");
        store.dropCollection("rows");
    }

    @Test
    void failedWriteLeavesNothingInTheBlocks() {
        open(false, new BlockMemory(1 << 20));
        write(0, 10, WriteRecord.put(1, VALUE));
        assertEquals(10, scan(0, 10, false, 100));
        writesFail = true;
        assertThrows(StorageException.class, () -> write(0, 1, WriteRecord.delete(1)));
        writesFail = false;
        write(9, 10, WriteRecord.delete(1));
        assertArrayEquals(VALUE, get(0));
        assertNull(get(9));
    }

    // ---- costs -----------------------------------------------------------------------------------------------------

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rowsThatWereReadStayInMemoryWhenTheyChange(boolean reverse) {
        open(false, new BlockMemory(1 << 20));
        write(0, 1000, WriteRecord.put(1, VALUE));
        assertEquals(1000, scan(0, 2000, reverse, 128));
        write(500, 1500, WriteRecord.put(1, key(7)));
        write(0, 100, WriteRecord.delete(1));
        accesses = 0;
        assertEquals(1400, scan(0, 2000, !reverse, 128));
        assertArrayEquals(key(7), get(1200));
        assertNull(get(1700));
        assertNull(store.newest(key(1700)));
        assertEquals(0, accesses);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void pollOfAQueuePassesNoDeletedRows(boolean inMemory, boolean reverse) {
        // The deleted keys alone would not fit.
        open(inMemory, new BlockMemory(100 << 10));
        int jobs = 6000;
        write(0, jobs, WriteRecord.put(1, VALUE));
        for (int done = 0; done < jobs - 100; done += 50) {
            RowSnapshot before = store.rows();
            int first = reverse ? jobs - done - 50 : done;
            write(first, first + 50, WriteRecord.delete(1));
            accesses = 0;
            assertArrayEquals(key(reverse ? first - 1 : first + 50), poll(store.rows(), reverse));
            assertArrayEquals(key(reverse ? first + 49 : first), poll(before, reverse), "an overtaken poll");
            assertTrue(accesses < 2000, accesses + " accesses after " + done + " jobs");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void firstPollAfterARestartPassesFewDeletedRows(boolean reverse) {
        open(false, new BlockMemory(100 << 10));
        int jobs = 30_000;
        for (int done = 0; done < jobs; done += 500) {
            int first = reverse ? jobs - done - 499 : done + 1;
            write(first, first + 500, WriteRecord.put(1, VALUE));
            poll(store.rows(), reverse);
            store.tick();
            write(first, first + 500, WriteRecord.delete(1));
        }
        int next = reverse ? 0 : jobs + 1;
        write(next, next + 1, WriteRecord.put(1, VALUE));
        restart(new BlockMemory(100 << 10));
        accesses = 0;

        assertArrayEquals(key(next), poll(store.rows(), reverse));
        assertNull(store.fromFirstChange(KeySpan.of(key(0), key(jobs + 2)), lastTs));
        // Each job has two versions.
        assertTrue(accesses < jobs / 2, accesses + " accesses");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rowWithinARunOfDeletedRowsIsFoundAfterARestart(boolean failsFirst) {
        open(false, new BlockMemory(1 << 20));
        write(0, 5000, WriteRecord.delete(1));
        assertEquals(0, scan(0, 5000, false, 1));
        store.tick();
        writesFail = failsFirst;
        if (failsFirst) {
            assertThrows(StorageException.class, () -> write(100, 101, WriteRecord.put(1, VALUE)));
        }
        writesFail = false;
        write(100, 101, WriteRecord.put(1, VALUE));
        restart(new BlockMemory(1 << 20));

        assertEquals(1, scan(0, 5000, false, 1));
    }

    @Test
    void runsOutlastARestartButNotAReleaseThatIgnoresThem(@TempDir Path directory) {
        for (int opening = 1; opening <= 5; opening++) {
            try (KvStore files = new RocksKvStore(directory.resolve("data"), DataMemory.ofCache(1 << 20))) {
                data = counted(KvStore.class, files, false);
                if (opening == 4) {
                    KvStore.KvBatch batch = data.batch();
                    batch.put(Family.WRITE, MvccKeys.write(key(100), ++lastTs), WriteRecord.put(1, VALUE));
                    data.write(batch);
                    continue;
                }
                restart(new BlockMemory(1 << 20));
                if (opening == 1) {
                    write(0, 5000, WriteRecord.delete(1));
                }
                accesses = 0;
                assertEquals(opening == 5 ? 1 : 0, scan(0, 5000, false, 1));
                assertEquals(opening == 1 || opening == 5, accesses >= 5000, accesses + " accesses");
                store.tick();
                store.close();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletedRowsArePassedOnlyOnce(boolean inMemory) {
        open(inMemory, new BlockMemory(100 << 10));
        write(0, 17_000, WriteRecord.delete(1));
        write(17_000, 17_010, WriteRecord.put(1, VALUE));
        for (int polls = 0; polls < 4; polls++) {
            accesses = 0;
            assertArrayEquals(key(17_000), poll(store.rows(), false));
        }
        assertTrue(accesses < 200, accesses + " accesses");
    }

    @Test
    void countAddsUpWholeBlocks() {
        open(false, new BlockMemory(1 << 20));
        write(0, 3000, WriteRecord.put(1, VALUE));
        scan(0, 3000, false, 128);
        RowSnapshot before = store.rows();
        write(1000, 1100, WriteRecord.delete(1));
        KeySpan span = new KeySpan(key(10), key(2990));
        accesses = 0;
        assertEquals(2880, count(store.rows(), span));
        assertEquals(0, accesses);
        assertEquals(2980, count(before, span));
    }

    @Test
    void countEndsWithItsSpanInsideAndBetweenBlocks() {
        open(false, new BlockMemory(1 << 20));
        write(0, 3000, WriteRecord.put(1, VALUE));
        scan(0, 3000, false, 128);
        for (int end = 1; end <= 3000; end++) {
            assertEquals(end, count(store.rows(), new KeySpan(key(0), key(end))));
        }
    }

    /** Reads one page, whose limit is far below the rows of the span. */
    private static int count(RowSnapshot rows, KeySpan span) {
        return rows.scan(span, false, 500, LocalReads.ONLY_COUNT, Long.MAX_VALUE, MvccReader.NO_BYPASS)
                .rows()
                .size();
    }

    @Test
    void insertedKeysThatNoReadNeedsTakeNoMemory() {
        open(false, new BlockMemory(1 << 20));
        for (int number = 0; number < 10_000; number += 1000) {
            store.prefetch(key(number), KeySpan.ALL);
            write(number, number + 1, WriteRecord.put(1, VALUE));
        }
        assertEquals(0, store.blockBytes());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void blockTakesOnlyAPageOfTheLocksOfALargeCommit(boolean reverse) {
        open(false, new BlockMemory(1 << 24));
        KvBatch batch = store.batch();
        byte[] lock = new LockRecord(MutationKind.DELETE, key(0), 1, 1000, 0, 1, null, null, null).encode();
        IntStream.range(1, 20_000).forEach(each -> batch.put(Family.LOCK, MvccKeys.prefix(key(each)), lock));
        store.write(batch);

        store.rows().scan(KeySpan.ALL, reverse, 100, 1 << 20, Long.MAX_VALUE, MvccReader.NO_BYPASS);
        assertTrue(store.blockBytes() > 0 && store.blockBytes() < 100_000, () -> store.blockBytes() + " bytes");
    }

    @Test
    void storeInMemoryKeepsNoCopyOfRowsThatReplaceDeletedOnes() {
        open(true, new BlockMemory(1 << 24));
        write(0, 1000, WriteRecord.delete(1));
        assertEquals(0, scan(0, 20_000, false, 100));
        assertTrue(store.blockBytes() > 0);
        write(0, 20_000, WriteRecord.put(1, VALUE));
        assertTrue(store.blockBytes() < 2000 * VALUE.length, () -> store.blockBytes() + " bytes");
    }

    @Test
    void storeInMemoryKeepsNoCopyOfLiveRows() {
        open(true, new BlockMemory(1 << 20));
        write(0, 1000, WriteRecord.put(1, VALUE));
        assertEquals(1000, scan(0, 1000, false, 128));
        assertArrayEquals(VALUE, get(5));
        assertEquals(0, store.blockBytes());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 32, 2048})
    void largeScanDoesNotEvictRowsThatAreReadOften(int pageRows) {
        long maxBytes = 200 << 10;
        open(false, new BlockMemory(maxBytes));
        write(0, 10_000, WriteRecord.put(1, VALUE));
        for (int scans = 0; scans < 3; scans++) {
            scan(0, 500, false, 128);
            store.tick();
        }
        if (pageRows == 1) {
            IntStream.range(1000, 10_000).forEach(this::get);
        } else {
            assertEquals(9000, scan(1000, 10_000, false, pageRows));
        }
        assertTrue(store.blockBytes() <= maxBytes);
        accesses = 0;
        assertEquals(500, scan(0, 500, false, 128));
        assertEquals(0, accesses);
    }

    @Test
    void bulkScanLoadsNoBlocksAndUsesThoseThatExist() {
        open(false, new BlockMemory(1 << 20));
        write(0, 1000, WriteRecord.put(1, VALUE));
        scan(200, 400, false, 128);
        long before = store.blockBytes();
        accesses = 0;
        try (RowSnapshot rows = store.rows()) {
            Page page = rows.scan(KeySpan.ALL, false, 4096, LocalReads.BULK_BYTES, lastTs, MvccReader.NO_BYPASS);
            assertEquals(1000, page.rows().size());
        }
        assertEquals(before, store.blockBytes());
        assertTrue(accesses < 900, accesses + " accesses");
    }

    @Test
    void keyThatIsReadOftenIsLoadedWithoutRoom() {
        open(false, new BlockMemory(50 << 10));
        write(0, 2000, WriteRecord.put(1, VALUE));
        IntStream.range(0, 1000).forEach(number -> store.prefetch(key(number), KeySpan.ALL));
        IntStream.range(0, 4).forEach(each -> get(1500));
        accesses = 0;
        assertArrayEquals(VALUE, get(1500));
        assertEquals(0, accesses);
    }

    @ParameterizedTest
    @ValueSource(strings = {"get", "scan", "commit"})
    void fullCacheKeepsItsBlocksWhileOtherRowsAreUsedRarely(String use) {
        open(false, new BlockMemory(1 << 20));
        write(0, 12_000, WriteRecord.put(1, VALUE));
        IntStream.range(0, 9000).forEach(this::get);
        int before = cachedRows(9000);
        for (int number = 10_000; number < 12_000; number += 4) {
            switch (use) {
                case "get" -> assertArrayEquals(get(number), get(number));
                case "scan" -> assertEquals(2, scan(number, number + 2, false, 128));
                default -> {
                    store.prefetch(key(number), KeySpan.ALL);
                    accesses = 0;
                    store.newest(key(number));
                    assertEquals(0, accesses);
                    write(number, number + 1, WriteRecord.put(1, VALUE));
                }
            }
        }
        assertTrue(before > 7000 && cachedRows(9000) > before - 200, before + " rows, then " + cachedRows(9000));
    }

    /** Loads none. */
    private int cachedRows(int end) {
        accesses = 0;
        IntStream.range(0, end).forEach(number -> store.newest(key(number)));
        return end - accesses;
    }

    @Test
    void entriesOfAdjacentValuesShareTheirBlocks() {
        open(false, new BlockMemory(1 << 20));
        KvBatch batch = store.batch();
        IntStream.range(0, 1024).forEach(each -> put(batch, entry(each / 4, each % 4), WriteRecord.put(1, key(each))));
        store.write(batch);
        for (int value = 0; value < 256; value++) {
            // Passes all values, in another order.
            int next = value * 37 % 256;
            KeySpan span = new KeySpan(key(next), key(next + 1));
            Page page = store.rows().scan(span, KeySpan.ALL, false, 128, 1 << 20, lastTs, MvccReader.NO_BYPASS);
            assertArrayEquals(entry(next, 3), page.rows().get(3).key());
        }
        assertTrue(store.blockBytes() < 1024 * 50, store.blockBytes() + " bytes");
    }

    private static byte[] entry(int value, int row) {
        return ByteBuffer.allocate(6).put(key(value)).put((byte) row).array();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 240, 250, 1000})
    void rowsOfEachLengthOutlastManyChangesOfTheirBlock(int length) {
        store = new BlockStore(
                counted(KvStore.class, new MemoryKvStore(), false),
                new BlockSettings(new BlockMemory(1 << 24), 64, 32 << 10, new BlockComparison(Assertions::fail)),
                builds::add,
                FailPoints.OFF);
        Random random = new Random(SEED);
        for (int step = 0; step < 400; step++) {
            RowSnapshot before = store.rows();
            byte[] key = Arrays.copyOf(key(random.nextInt(100)), 5 + random.nextInt(2) * length);
            byte[] value = new byte[random.nextInt(16) + random.nextInt(2) * length];
            random.nextBytes(value);
            KvBatch batch = store.batch();
            put(batch, key, step % 5 == 4 ? WriteRecord.lock(1) : WriteRecord.put(1, value));
            store.write(batch);
            store.newest(key);
            read(step % 2 == 0 ? before : store.rows(), new KeySpan(key(0), key(100)), false, 128, 200);
        }
        assertTrue(store.blockBytes() > 0);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, false"})
    void onlyReaderOfAdjacentKeysGetsTheirNeighborsWithoutRoom(int step, boolean getsNeighbors) {
        open(false, new BlockMemory(1 << 20));
        write(0, 20_000, WriteRecord.put(1, VALUE));
        IntStream.range(8000, 20_000).forEach(number -> store.prefetch(key(number), KeySpan.ALL));
        IntStream.range(0, 10).forEach(each -> assertArrayEquals(VALUE, get(6400 + each * step)));
        accesses = 0;
        assertArrayEquals(VALUE, get(6440));
        assertEquals(getsNeighbors, accesses == 0);
    }

    @Test
    void idleBlocksMakeRoomForAnotherTable() {
        open(false, new BlockMemory(200 << 10));
        write(0, 4000, WriteRecord.put(1, VALUE));
        scan(0, 2000, false, 128);
        scan(0, 2000, false, 128);
        IntStream.range(0, 1000).forEach(each -> store.tick());
        for (int scans = 0; scans < 4; scans++) {
            accesses = 0;
            assertEquals(1000, scan(3000, 4000, false, 2048));
            store.tick();
        }
        assertEquals(0, accesses);
    }

    @Test
    void storesOfOneProcessShareTheirMemory() {
        BlockMemory heap = new BlockMemory(100 << 10);
        List<BlockStore> stores = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            open(false, heap);
            write(0, 1000, WriteRecord.put(1, VALUE));
            scan(0, 1000, false, 128);
            stores.add(store);
        }
        stores.forEach(BlockStore::tick);
        assertTrue(stores.stream().mapToLong(BlockStore::blockBytes).sum() <= 100 << 10);
        stores.get(0).close();
        scan(0, 1000, false, 128);
        assertEquals(0, stores.get(0).blockBytes());
        assertTrue(store.blockBytes() > 50 << 10);
    }

    // ---- bloom filters ---------------------------------------------------------------------------------------------

    @Test
    void missingKeysCostNoSeekAfterAWhile() {
        open(false, new BlockMemory(1 << 20));
        KvBatch batch = store.batch();
        IntStream.range(0, 20_000).forEach(each -> put(batch, key(1000 * each), WriteRecord.put(1, VALUE)));
        store.write(batch);
        // The number of accesses in the last round depends on the seed.
        Random random = new Random(1);
        for (int round = 0; round < 3; round++) {
            accesses = 0;
            for (int i = 0; i < 2000; i++) {
                int missing = 1000 * random.nextInt(20_000) + 500;
                assertNull(store.newest(key(missing)));
                assertNull(get(missing + 100));
                store.prefetch(key(missing + 200), KeySpan.ALL);
                runBuilds();
            }
        }
        assertTrue(accesses < 100, accesses + " accesses for 6,000 keys");
        IntStream.range(0, 20_000).forEach(each -> assertArrayEquals(VALUE, get(1000 * each)));
    }

    @Test
    void filterFindsKeysThatAreWrittenDuringAndAfterItsScan() {
        open(false, new BlockMemory(1 << 20));
        requestFilter();
        afterScan = () -> write(1, 2, WriteRecord.put(1, VALUE));
        runBuilds();
        write(1000, 1001, WriteRecord.put(1, VALUE));
        assertTrue(store.filterBytes() > 0);
        assertArrayEquals(VALUE, get(1));
        assertArrayEquals(VALUE, get(1000));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rowsOfARaftSnapshotAreFound(boolean duringScan) {
        open(false, new BlockMemory(1 << 20));
        try (KvStore.Collection rows = store.collect("rows")) {
            rows.put(Family.WRITE, MvccKeys.write(key(1), nextTs()), WriteRecord.put(1, VALUE));
            rows.finish();
        }
        requestFilter();
        afterScan = duringScan ? () -> store.ingest("rows") : afterScan;
        runBuilds();
        if (!duringScan) {
            store.ingest("rows");
        }
        assertArrayEquals(VALUE, get(1));
    }

    @Test
    void oldSnapshotFindsAKeyThatWasCollectedBeforeTheFilterWasBuilt() {
        open(false, new BlockMemory(1 << 20));
        write(1, 2, WriteRecord.put(1, VALUE));
        RowSnapshot before = store.rows();
        write(1, 2, WriteRecord.delete(1));
        KvBatch collection = store.batch();
        collection.delete(Family.WRITE, MvccKeys.write(key(1), lastTs - 2));
        collection.delete(Family.WRITE, MvccKeys.write(key(1), lastTs));
        store.write(collection);
        requestFilter();
        runBuilds();
        assertArrayEquals(
                VALUE,
                before.get(key(1), KeySpan.ALL, Long.MAX_VALUE, MvccReader.NO_BYPASS)
                        .value());
    }

    @Test
    void filtersStayWithinTheirMemoryAndIdleOnesMakeRoom() {
        open(false, new BlockMemory(40 << 10));
        write(0, 30_000, WriteRecord.put(1, VALUE));
        for (int number = 0; number < 30_000; number += 3) {
            store.newest(KeySpan.of(key(number)).end());
            runBuilds();
        }
        assertTrue(store.filterBytes() >= 10 << 10 && store.filterBytes() < 25 << 10, store.filterBytes() + " bytes");
        IntStream.range(0, 1200).forEach(each -> store.tick());
        assertEquals(0, store.filterBytes());
    }

    @Test
    void fullFilterIsDropped() {
        open(false, new BlockMemory(1 << 20));
        requestFilter();
        runBuilds();
        write(0, 2000, WriteRecord.put(1, VALUE));
        assertEquals(0, store.filterBytes());
    }

    private void requestFilter() {
        while (builds.isEmpty()) {
            assertNull(store.newest(key(-1)));
        }
    }

    private void runBuilds() {
        while (!builds.isEmpty()) {
            builds.remove().run();
        }
    }

    // ---- fixtures --------------------------------------------------------------------------------------------------

    private void open(boolean inMemory, BlockMemory heap) {
        data = counted(KvStore.class, new MemoryKvStore(), inMemory);
        restart(heap);
    }

    /** As after a crash: the old store is not closed. */
    private void restart(BlockMemory heap) {
        store = new BlockStore(data, BlockSettings.of(heap), builds::add, FailPoints.OFF);
    }

    private <T> T counted(Class<T> type, Object real, boolean inMemory) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            switch (method.getName()) {
                case "isInMemory":
                    return inMemory;
                case "first", "seek", "seekBefore", "next", "previous":
                    accesses++;
                    break;
                case "close":
                    Runnable task = afterScan;
                    afterScan = () -> {};
                    task.run();
                    break;
                case "write":
                    if (writesFail) {
                        throw new StorageException(StorageException.Kind.IO, "the disk has failed");
                    }
                    break;
                default:
            }
            Object result = method.invoke(real, args);
            return result instanceof KvSnapshot
                    ? counted(KvSnapshot.class, result, inMemory)
                    : result instanceof KvCursor && args[0] == Family.WRITE
                            ? counted(KvCursor.class, result, inMemory)
                            : result;
        }));
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(5).put((byte) 't').putInt(number).array();
    }

    private long nextTs() {
        long before = lastTs;
        lastTs = before + 2;
        return before + 2;
    }

    private void put(KvBatch batch, byte[] key, byte[] version) {
        batch.put(Family.WRITE, MvccKeys.write(key, nextTs()), version);
    }

    private void write(int from, int to, byte[] version) {
        KvBatch batch = store.batch();
        IntStream.range(from, to).forEach(each -> put(batch, key(each), version));
        store.write(batch);
    }

    private byte[] get(int number) {
        return store.rows()
                .get(key(number), KeySpan.ALL, lastTs, MvccReader.NO_BYPASS)
                .value();
    }

    private int scan(int from, int to, boolean reverse, int pageRows) {
        try (RowSnapshot rows = store.rows()) {
            return read(rows, new KeySpan(key(from), key(to)), reverse, pageRows, Integer.MAX_VALUE)
                    .size();
        }
    }

    private static byte[] poll(RowSnapshot rows, boolean reverse) {
        return read(rows, KeySpan.ALL, reverse, 1, 1).get(0).key();
    }

    private static List<Pair> read(RowSnapshot rows, KeySpan span, boolean reverse, int pageRows, int wanted) {
        List<Pair> found = new ArrayList<>();
        for (KeySpan rest = span; rest != null && found.size() < wanted; ) {
            Page page = rows.scan(rest, reverse, pageRows, 1 << 20, Long.MAX_VALUE, MvccReader.NO_BYPASS);
            found.addAll(page.rows());
            byte[] resume = page.resumeKey();
            rest = resume == null
                    ? null
                    : reverse ? new KeySpan(span.start(), resume) : new KeySpan(resume, span.end());
        }
        return found;
    }
}
