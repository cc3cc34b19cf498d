package org.flotilladb.engine.internal.feature.backup.file;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.DirectoryPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files of backups return the keys that were written, or are rejected. */
class BackupFilesTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261225L);
    private static final String WITH_SEED = "seed " + SEED;

    private final Random random = new Random(SEED);
    private final TreeMap<String, byte[]> keys = new TreeMap<>();
    private long timeMs;
    private Passphrase passphrase = Passphrase.NONE;

    @TempDir
    private Path folder;

    private void put(int count, int maxValueBytes) {
        for (int i = 0; i < count; i++) {
            byte[] value = new byte[random.nextInt(maxValueBytes + 1)];
            random.nextBytes(value);
            keys.put("k" + random.nextInt(20_000), value);
        }
    }

    /** Each backup is a minute after the previous one. */
    private Path backup() throws IOException {
        timeMs += 60_000;
        RunHistory before = new RunHistory(place().place());
        BackupChain parent = before.backups().last() == null
                ? BackupChain.EMPTY
                : BackupChain.endingWith(before.backups().last());
        BackupFile.Header header =
                header(parent, passphrase.sealAfter(before.backups().newest()));
        try (PendingBackup pending = new PendingBackup(place(), before, header);
                BackupWriter writer =
                        new BackupWriter(pending.begin(), header, parent, passphrase, Runnable::run, (_, _) -> {})) {
            for (Map.Entry<String, byte[]> each : keys.entrySet()) {
                while (!writer.tryAdd(each.getKey().getBytes(StandardCharsets.UTF_8), each.getValue())) {
                    // More deletions follow.
                }
            }
            while (!writer.tryFinish()) {
                // More deletions follow.
            }
            return folder.resolve(pending.publish().path().name());
        }
    }

    private BackupFile.Header header(BackupChain parent, Seal seal) {
        return BackupFile.Header.after(parent, "main", timeMs, 0, new Lineage(7, 1, "", 0), seal);
    }

    private BackupLocation place() {
        return BackupLocation.of(new DirectoryPlace(folder));
    }

    private PlacedFile placed(Path file) {
        return new PlacedFile(place().place(), file.getFileName().toString());
    }

    private TreeMap<String, byte[]> read(Path file) throws IOException {
        TreeMap<String, byte[]> found = new TreeMap<>();
        try (ChainReader reader = new ChainReader(BackupChain.endingWith(placed(file)), passphrase)) {
            while (reader.next()) {
                found.put(new String(reader.key(), StandardCharsets.UTF_8), reader.value());
            }
        }
        return found;
    }

    @Test
    @Tag("heavy")
    void encryptedChainNeedsItsPassphraseAndShowsNoValue() throws IOException {
        passphrase = Passphrase.of("caf\u00e9");
        put(600, 2000);
        // Deflate stores random bytes as they are.
        byte[] secret = new byte[100_000];
        random.nextBytes(secret);
        keys.put("secret", secret);
        Path full = backup();
        backup();
        put(10, 10);
        Path newest = backup();
        String part = new String(secret, 50_000, 16, StandardCharsets.ISO_8859_1);
        assertFalse(Files.readString(full, StandardCharsets.ISO_8859_1).contains(part));

        passphrase = Passphrase.of("cafe\u0301");
        TreeMap<String, byte[]> found = read(newest);
        assertEquals(keys.keySet(), found.keySet());
        assertArrayEquals(secret, found.get("secret"));

        passphrase = Passphrase.of("cafe");
        assertTrue(assertThrows(KeySpaceException.class, () -> read(newest))
                .getMessage()
                .contains("another passphrase"));
        assertThrows(KeySpaceException.class, this::backup);
    }

    @Test
    @Tag("heavy")
    void encryptedBackupRejectsChangesWithCorrectChecksums() throws IOException {
        passphrase = Passphrase.of("secret");
        put(600, 2000);
        Path path = backup();
        BackupFile file = BackupFile.read(placed(path));
        byte[] bytes = Files.readAllBytes(path);
        int start = (int) file.blocksOffset();
        int blockBytes = ByteBuffer.wrap(bytes).getInt(start) + 2 * Integer.BYTES;
        long id = file.header().id();

        ByteBuffer block = ByteBuffer.allocate(blockBytes).put(bytes, start, blockBytes - Integer.BYTES);
        block.put(100, (byte) ~block.get(100));
        Files.write(
                path,
                ByteBuffer.wrap(bytes.clone())
                        .put(start, BackupFile.withChecksum(block, id, 0))
                        .array());
        assertThrows(DamagedBackupException.class, () -> read(path));

        Files.write(path, Arrays.copyOf(bytes, start + blockBytes));
        Files.write(path, new BackupFile.Trailer(0, 0, 1, 0).toBytes(id), StandardOpenOption.APPEND);
        assertTrue(assertThrows(DamagedBackupException.class, () -> read(path))
                .getMessage()
                .contains("in the block at byte " + start));
    }

    @Test
    void backupBeginsInNewDirectoryOnWindows() throws IOException {
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows());
                BackupPlace.NewFile file = new DirectoryPlace(windows.getPath("C:\\backups")).create("a")) {
            file.publish();
            assertTrue(Files.exists(windows.getPath("C:\\backups\\a")));
        }
    }

    @Test
    void chainReturnsTheKeysOfEachBackup() throws IOException {
        List<TreeMap<String, byte[]>> expected = new ArrayList<>();
        List<Path> files = new ArrayList<>();
        put(15_000, 40);
        for (int round = 0; round < 8; round++) {
            expected.add(new TreeMap<>(keys));
            files.add(backup());
            keys.keySet().removeIf(key -> random.nextInt(20) == 0);
            if (round == 4) {
                keys.clear();
            }
            put(round == 4 ? 0 : 500, 40);
            put(round % 2, 3 * BlockWriter.BLOCK_BYTES);
        }
        for (int i = 0; i < files.size(); i++) {
            TreeMap<String, byte[]> found = read(files.get(i));
            assertEquals(expected.get(i).keySet(), found.keySet(), WITH_SEED);
            expected.get(i).forEach((key, value) -> assertArrayEquals(value, found.get(key), WITH_SEED));
        }
    }

    private void assertRejected(Path damaged, byte[] bytes, Path newest, String what) throws IOException {
        Files.write(damaged, bytes);
        assertThrows(DamagedBackupException.class, () -> read(newest), what + ", " + WITH_SEED);
    }

    private void assertDamageIsRejected(Path damaged, byte[] intact, int at, Path newest) throws IOException {
        byte[] flipped = intact.clone();
        flipped[at] = (byte) (flipped[at] ^ (1 << random.nextInt(8)));
        assertRejected(damaged, flipped, newest, "bit flipped in byte " + at);
        assertRejected(damaged, Arrays.copyOf(intact, at), newest, "cut off at byte " + at);
    }

    @Test
    void damageAtEveryByteOfASmallChainIsRejected() throws IOException {
        put(5, 10);
        Path full = backup();
        keys.pollFirstEntry();
        Path incremental = backup();
        for (Path file : List.of(full, incremental)) {
            byte[] intact = Files.readAllBytes(file);
            for (int at = 0; at < intact.length; at++) {
                assertDamageIsRejected(file, intact, at, incremental);
            }
            assertRejected(file, Arrays.copyOf(intact, intact.length + 1), incremental, "one more byte");
            Files.write(file, intact);
        }
        assertEquals(keys.keySet(), read(incremental).keySet());
    }

    @Test
    void damageInAnyBlockIsRejectedAlsoIfItsKeysWereDeleted() throws IOException {
        put(70, 20_000);
        Path full = backup();
        keys.clear();
        Path incremental = backup();
        assertTrue(BackupFile.read(placed(full)).trailer().blocks() > 1, WITH_SEED);
        byte[] intact = Files.readAllBytes(full);
        for (int i = 0; i < 20; i++) {
            assertDamageIsRejected(full, intact, random.nextInt(intact.length), incremental);
        }
    }

    @Test
    void incrementalBackupNeedsItsOwnParent() throws IOException {
        Path full = backup();
        Path second = backup();
        Path third = backup();
        Files.copy(full, second, StandardCopyOption.REPLACE_EXISTING);
        String replaced =
                assertThrows(DamagedBackupException.class, () -> read(third)).getMessage();
        assertTrue(replaced.endsWith(second.getFileName() + ", which was replaced."), replaced);
        Files.delete(second);
        String missing =
                assertThrows(DamagedBackupException.class, () -> read(third)).getMessage();
        assertTrue(missing.endsWith("which is not in its directory."), missing);
    }

    @Test
    void timeSelectsTheBackupsUpToIt() throws IOException {
        List<PlacedFile> files = List.of(placed(backup()), placed(backup()), placed(backup()));
        assertEquals(files, BackupDirectory.select(place()));
        assertEquals(files.get(1), backupAt(120));
        assertEquals(files.get(0), backupAt(119));
        assertThrows(KeySpaceException.class, () -> backupAt(59));
    }

    private PlacedFile backupAt(long seconds) throws IOException {
        return RestorePoint.at(place(), Instant.ofEpochSecond(seconds), timeMs)
                .chain()
                .newest()
                .path();
    }

    @Test
    void concurrentBackupLosesItsFile() throws IOException {
        try (PendingBackup first =
                new PendingBackup(place(), new RunHistory(place().place()), header(BackupChain.EMPTY, null))) {
            first.begin();
            assertEquals(List.of(placed(backup()).name()), place().place().list());
            assertThrows(KeySpaceException.class, first::publish);
        }
    }
}
