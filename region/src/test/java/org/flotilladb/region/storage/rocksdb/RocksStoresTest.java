package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

/** Cases that need a real disk: killed processes, restored files, and directories with other files. */
class RocksStoresTest {
    private static final long GROUP = 3;
    private static final long SMALL_BUFFER_BYTES = 256 << 10;

    @TempDir
    Path directory;

    private static void append(RocksLogStore store, long index, boolean sync) {
        LogBatch batch = store.batch();
        batch.append(GROUP, List.of(new Entry(EntryType.NORMAL, 1, index, new byte[2000])));
        store.write(batch, sync);
    }

    private Path log() {
        return directory.resolve("log");
    }

    /** Runs in another process. It appends entries and prints each one after its fsync. */
    static final class Writer {
        public static void main(String[] arguments) {
            RocksLogStore store = new RocksLogStore(Path.of(arguments[0]), null, SMALL_BUFFER_BYTES);
            var state = store.load(GROUP);
            for (long index = state == null ? 1 : state.lastIndex() + 1; ; index++) {
                append(store, index, true);
                System.out.println(index);
            }
        }
    }

    @Test
    @Tag("process")
    void syncedEntriesInReusedFilesSurviveKill() throws Exception {
        long acknowledged = 0;
        for (int life = 1; life <= 3; life++) {
            Process process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-cp",
                            System.getProperty("java.class.path"),
                            Writer.class.getName(),
                            log().toString())
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try (BufferedReader lines =
                    new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
                long enough = acknowledged + 700;
                while (acknowledged < enough) {
                    String line = lines.readLine();
                    assertTrue(line != null, "the writing process has ended unexpectedly");
                    acknowledged = Long.parseLong(line);
                }
                process.destroyForcibly();
            }
            process.waitFor();
            RocksLogStore store = new RocksLogStore(log(), null, SMALL_BUFFER_BYTES);
            long last = store.load(GROUP).lastIndex();
            assertTrue(last >= acknowledged, "the log ends at " + last + ", acknowledged were " + acknowledged);
            assertEquals(last, store.entries(GROUP, 1, last + 1, Long.MAX_VALUE).size());
            store.close();
        }
    }

    @Test
    void passOverManyRowsLeavesTheCacheToOtherReads() {
        int cacheBytes = 8 << 20;
        try (RocksKvStore store = new RocksKvStore(directory.resolve("data"), DataMemory.of(cacheBytes))) {
            try (KvStore.Collection rows = store.collect("rows")) {
                for (int i = 10_000; i < 30_000; i++) {
                    rows.put(
                            KvStore.Family.WRITE,
                            ByteBuffer.allocate(4).putInt(i).array(),
                            new byte[1000]);
                }
                rows.finish();
            }
            store.ingest("rows");
            for (int i = 10_000; i < 30_000; i += 500) {
                try (KvStore.KvCursor page = store.passing(KvStore.Family.WRITE, null, null)) {
                    assertTrue(page.seek(ByteBuffer.allocate(4).putInt(i).array()));
                    for (int step = 1; step < 500; step++) {
                        assertTrue(page.next());
                    }
                }
            }
            long afterPass = store.nativeMemory().cacheBytes();
            store.forEach(KvStore.Family.WRITE, new byte[0], null, row -> {});
            assertTrue(afterPass < cacheBytes * 0.7, afterPass + " bytes");
            assertTrue(store.nativeMemory().cacheBytes() > cacheBytes * 0.9);
        }
    }

    /** A reused file gets the next number and keeps its inode. Otherwise each number would be a new file. */
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "files have no keys")
    void logFilesAreReused() throws IOException {
        RocksLogStore store = new RocksLogStore(log(), null, SMALL_BUFFER_BYTES);
        TreeMap<Object, TreeSet<String>> namesByFile = new TreeMap<>(Comparator.comparing(String::valueOf));
        for (long index = 1; index <= 1000; index++) {
            append(store, index, true);
            if (index % 10 == 0) {
                for (Path file : logFiles()) {
                    Object inode = Files.readAttributes(file, BasicFileAttributes.class)
                            .fileKey();
                    namesByFile
                            .computeIfAbsent(inode, i -> new TreeSet<>())
                            .add(file.getFileName().toString());
                }
            }
        }
        store.close();
        assertTrue(
                namesByFile.values().stream().anyMatch(names -> names.size() > 1),
                "no file was used again: " + namesByFile);
    }

    private List<Path> logFiles() throws IOException {
        try (Stream<Path> files = Files.list(log())) {
            return files.filter(file -> file.toString().endsWith(".log")).toList();
        }
    }

    private long tableBytes() throws IOException {
        long bytes = 0;
        try (Stream<Path> files = Files.list(log())) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".sst")).toList()) {
                bytes += Files.size(file);
            }
        }
        return bytes;
    }

    @Test
    void idleLogFreesSpaceOfTruncatedEntries() throws IOException {
        RocksLogStore store = new RocksLogStore(log(), null, SMALL_BUFFER_BYTES);
        SeededRandom random = new SeededRandom(1);
        byte[] data = new byte[20_000];
        for (long index = 1; index <= 200; index++) {
            for (int i = 0; i < data.length; i++) {
                data[i] = (byte) random.nextInt(256);
            }
            LogBatch batch = store.batch();
            batch.append(GROUP, List.of(new Entry(EntryType.NORMAL, 1, index, data.clone())));
            store.write(batch, true);
        }
        assertFalse(store.giveRoomBack());
        assertTrue(tableBytes() > 3_000_000, "remaining entries are kept");
        LogBatch batch = store.batch();
        batch.truncate(GROUP, 195, 1);
        store.write(batch, true);
        int parts = 1;
        while (store.giveRoomBack()) {
            parts++;
        }
        assertTrue(parts > 1, "all at once");
        store.close();
        // Unused files are deleted at the next start at the latest.
        store = new RocksLogStore(log(), null, SMALL_BUFFER_BYTES);
        assertTrue(tableBytes() < 300_000, "5 of 200 entries are left, and the files have " + tableBytes() + " bytes");
        assertEquals(5, store.entries(GROUP, 196, 201, Long.MAX_VALUE).size());
        store.close();
    }

    @Test
    void logWithMissingEntriesIsRejectedUntilLossIsAccepted() throws Exception {
        RocksLogStore store = new RocksLogStore(log());
        append(store, 1, true);
        store.close();
        Path copy = directory.resolve("copy");
        copy(log(), copy);
        store = new RocksLogStore(log());
        append(store, 2, true);
        store.close();
        delete(log());
        copy(copy, log());
        StorageException refused = assertThrows(StorageException.class, () -> new RocksLogStore(log()));
        assertEquals(StorageException.Kind.REFUSED, refused.kind());
        assertTrue(refused.getMessage().contains("acknowledged writes are lost"), refused.getMessage());
        store = RocksLogStore.openLost(log());
        assertEquals(1, store.load(GROUP).lastIndex());
        store.close();
        assertThrows(
                StorageException.class,
                () -> new RocksLogStore(log()),
                "without a write, the loss is not accepted yet");
        store = RocksLogStore.openLost(log());
        append(store, 2, true);
        store.close();
        new RocksLogStore(log()).close();
    }

    @Test
    void closedLogRejectsCalls() {
        RocksLogStore store = new RocksLogStore(log());
        append(store, 1, true);
        store.close();
        store.close();
        assertThrows(StorageException.class, () -> append(store, 2, true));
        assertThrows(StorageException.class, () -> store.load(GROUP));
        assertThrows(StorageException.class, () -> store.entries(GROUP, 1, 2, 1000));
        assertThrows(StorageException.class, store::groups);
    }

    @Test
    void unsyncedWriteDoesNotMoveSyncedPosition() {
        RocksLogStore store = new RocksLogStore(log());
        append(store, 1, true);
        long marked = mark(store);
        append(store, 2, false);
        assertEquals(marked, mark(store));
        append(store, 3, true);
        assertTrue(mark(store) > marked, "a synced write has not raised the mark");
        store.close();
        new RocksLogStore(log()).close();
    }

    private long mark(RocksLogStore store) {
        assertTrue(store.load(GROUP).lastIndex() > 0);
        try {
            return ByteBuffer.wrap(Files.readAllBytes(SyncedLogPosition.fileOf(log())))
                    .getLong(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void incompleteSyncedPositionIsIgnored() throws IOException {
        RocksLogStore store = new RocksLogStore(log());
        append(store, 1, true);
        store.close();
        Files.write(SyncedLogPosition.fileOf(log()), new byte[] {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12});
        store = new RocksLogStore(log());
        assertEquals(1, store.load(GROUP).lastIndex());
        store.close();
    }

    @Test
    void ingestionNeedsNoFlush() throws IOException {
        Path data = directory.resolve("data");
        try (RocksKvStore store = new RocksKvStore(data, DataMemory.ofCache(1 << 20))) {
            KvStore.KvBatch batch = store.batch();
            batch.put(KvStore.Family.WRITE, new byte[] {1}, new byte[100]);
            store.write(batch);
            assertEquals(0, tableFiles(data));
            try (KvStore.Collection rows = store.collect("rows")) {
                rows.put(KvStore.Family.WRITE, new byte[] {1}, new byte[] {7});
                rows.finish();
            }
            assertEquals(1, tableFiles(data));
            store.ingest("rows");
            assertArrayEquals(new byte[] {7}, store.get(KvStore.Family.WRITE, new byte[] {1}));
            assertEquals(2, tableFiles(data));
        }
    }

    private static long tableFiles(Path database) throws IOException {
        try (Stream<Path> files = Files.list(database)) {
            return files.filter(file -> file.toString().endsWith(".sst")).count();
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    private static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(folder);
    }

    @Test
    void logIsClosedIfSyncedPositionCannotBeOpened() throws IOException {
        new RocksLogStore(directory.resolve("log")).close();
        Path mark = SyncedLogPosition.fileOf(directory.resolve("log"));
        Files.delete(mark);
        Files.createDirectory(mark);
        assertThrows(StorageException.class, () -> new RocksLogStore(directory.resolve("log")));
        Files.delete(mark);
        new RocksLogStore(directory.resolve("log")).close();
    }

    // ---- the data directory ----------------------------------------------------------------------------------------

    private static void refuses(StorageException.Kind kind, String sentence, Path path) {
        StorageException refused = assertThrows(
                StorageException.class, () -> DataDirectory.open(path).close());
        assertEquals(kind, refused.kind());
        assertTrue(refused.getMessage().contains(sentence), refused.getMessage());
    }

    @Test
    void lockedDirectoryIsRejectedUntilRelease() {
        DataDirectory open = DataDirectory.open(directory.resolve("db"));
        refuses(StorageException.Kind.REFUSED, "is in use in this process", directory.resolve("db"));
        open.close();
        DataDirectory.open(directory.resolve("db")).close();
    }

    @Test
    void interruptedThreadWritesIdentityAndKeepsItsFlag() {
        try (DataDirectory open = DataDirectory.open(directory)) {
            Thread.currentThread().interrupt();
            try {
                open.setIdentity(1, 2);
            } finally {
                assertTrue(Thread.interrupted());
            }
        }
    }

    @Test
    void damageIsNotedAndSnapshotIsStagedOnWindows() throws IOException {
        NativeLibrary.load();
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows())) {
            Path data = Files.createDirectories(windows.getPath("C:\\shop\\data"));
            DatabaseRepair.noteDamage(data, "a test");
            assertTrue(DatabaseRepair.isNoted(data));
            SstStaging staging = new SstStaging(data.resolveSibling("data.incoming"), null, new OpenFiles(directory));
            try (KvStore.Collection empty = staging.begin("snapshot", family -> new Options(), () -> {})) {
                empty.finish();
            }
            assertEquals(List.of("snapshot"), staging.names());
        }
    }

    @Test
    void neededVersionOfRocksDbIsThatOfThePomAndTheManual() throws IOException {
        String jar = RocksDB.class.getResource("RocksDB.class").toString();
        assertTrue(jar.contains("rocksdbjni-" + NativeLibrary.VERSION + ".jar"), jar);
        Path manual = Path.of(System.getProperty("flotilla.root"), "docs", "embedding.md");
        assertTrue(Files.readString(manual).contains("<version>" + NativeLibrary.VERSION + "</version>"));
    }

    @Test
    void directoryWithOtherFilesIsRejectedAndUnchanged() throws IOException {
        for (String file : List.of("d.txt", "c.txt", "b.txt", "a.txt")) {
            Files.writeString(directory.resolve(file), "mine");
        }
        refuses(
                StorageException.Kind.REFUSED,
                "holds other files and no database (a.txt, b.txt, c.txt and 1 more): name an empty directory",
                directory);
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(4, files.count(), "no lock file is left");
        }
    }

    @Test
    void directoryWithSystemFilesIsAccepted() throws IOException {
        Files.createDirectory(directory.resolve("lost+found"));
        Files.writeString(directory.resolve(".hidden"), "");
        DataDirectory.open(directory).close();
        new RocksLogStore(directory.resolve("log")).close();
        Files.writeString(directory.resolve("notes.txt"), "next to the files of an interrupted first start");
        try (DataDirectory first = DataDirectory.open(directory)) {
            first.setIdentity(1, 2);
        }
        Files.delete(directory.resolve("LOCK"));
        DataDirectory.open(directory).close();
    }

    @Test
    void directoryWithNewerFormatIsRejected() throws IOException {
        Files.writeString(
                directory.resolve("FLOTILLA"),
                "format=" + (DataDirectory.FORMAT + 1) + "\ncluster=1\nstore=2\n",
                StandardCharsets.UTF_8);
        refuses(StorageException.Kind.REFUSED, "use a newer version", directory);
    }

    @Test
    void identityCannotBeChanged() {
        try (DataDirectory first = DataDirectory.open(directory)) {
            first.setIdentity(0xabcL, -5);
        }
        try (DataDirectory again = DataDirectory.open(directory)) {
            assertEquals(0xabcL, again.clusterId());
            assertEquals(-5, again.storeId());
            again.setIdentity(0xabcL, -5);
            StorageException refused = assertThrows(StorageException.class, () -> again.setIdentity(0xabcL, 6));
            assertTrue(refused.getMessage().contains("start this node with its own directory"), refused.getMessage());
        }
    }

    @Test
    void damagedIdentityIsReported() throws IOException {
        Files.writeString(directory.resolve("FLOTILLA"), "format=1\ncluster=zz\n", StandardCharsets.UTF_8);
        refuses(StorageException.Kind.CORRUPT, "is damaged", directory);
    }

    @Test
    void fileInsteadOfDirectoryIsRejected() throws IOException {
        Path file = directory.resolve("file");
        Files.writeString(file, "x", StandardCharsets.UTF_8);
        refuses(StorageException.Kind.REFUSED, "is a file, not a directory", file);
    }
}
