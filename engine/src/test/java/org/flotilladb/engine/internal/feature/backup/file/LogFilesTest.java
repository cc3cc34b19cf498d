package org.flotilladb.engine.internal.feature.backup.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.LogCoverage;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.DirectoryPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups with a log, beside a model of all states. A key changes each second, and a file has ten seconds. */
class LogFilesTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final BackupListener SILENT = (phase, doneKeys, totalKeys, doneBytes) -> {};
    private static final Lineage LINEAGE = new Lineage(7, 1, "", 0);

    /** So few that a short log is merged in several stages. */
    private static final int MERGED_FILES = 3;

    private record Version(String key, String value, long commitTs, boolean dropsRange) {}

    private final Random random = new Random(SEED);
    private final TreeMap<String, String> keys = new TreeMap<>();

    /** By the time of the wall clock. */
    private final TreeMap<Long, Map<String, String>> states = new TreeMap<>();

    private final List<Version> versions = new ArrayList<>();
    private final List<LogFile> files = new ArrayList<>();
    private long timeMs = Instant.parse("2027-01-31T23:59:00Z").toEpochMilli();
    private long timestampsBehindMs;
    private long loggedTs;
    private boolean isFirst = true;
    private int firstTable;
    private Passphrase passphrase = Passphrase.NONE;
    private Seal seal;
    private BackupPlace place;

    @BeforeEach
    void choosePlace(@TempDir Path folder) {
        place = new DirectoryPlace(folder);
    }

    private long nowTs() {
        return KeyHistory.lastOf(timeMs - timestampsBehindMs);
    }

    private static String position(long timestamp) {
        return HexFormat.of().toHexDigits(timestamp) + "-0000abcd";
    }

    private void change(int count) {
        for (int i = 0; i < count; i++) {
            timeMs += 1000;
            String key = "t" + (firstTable + random.nextInt(2)) + "/" + random.nextInt(12);
            String value = random.nextInt(4) == 0 ? null : "v" + timeMs;
            if (random.nextInt(40) == 0) {
                String table = "t" + firstTable++ + "/";
                keys.keySet().removeIf(each -> each.startsWith(table));
                versions.add(new Version(table, null, nowTs(), true));
            } else {
                keys.compute(key, (same, before) -> value);
                versions.add(new Version(key, value, nowTs(), false));
            }
            states.put(timeMs, Map.copyOf(keys));
        }
    }

    private void backUp() throws IOException {
        RunHistory before = new RunHistory(place);
        BackupFile.Header header = BackupFile.Header.after(BackupChain.EMPTY, "main", timeMs, nowTs(), LINEAGE, seal);
        try (PendingBackup pending = new PendingBackup(BackupLocation.of(place), before, header);
                BackupWriter writer = new BackupWriter(
                        pending.begin(), header, BackupChain.EMPTY, passphrase, Runnable::run, (_, _) -> {})) {
            for (Map.Entry<String, String> each : keys.entrySet()) {
                writer.tryAdd(each.getKey().getBytes(UTF_8), each.getValue().getBytes(UTF_8));
            }
            writer.tryFinish();
            pending.publish();
        }
        loggedTs = isFirst ? nowTs() : loggedTs;
    }

    /** Writes a file that the database does not record, like that of a leader which is being replaced. */
    private LogFile write() throws IOException {
        LogFile name = new LogFile(
                LINEAGE.identity(), timeMs, loggedTs, position(nowTs()), isFirst, LogFile.Content.COMMITS, false);
        try (BackupPlace.NewFile file = name.in(place).place().create(name.name())) {
            EntryWriter out = new EntryWriter(
                    file.content(), BackupFile.Header.ofLog(name, "main", LINEAGE, seal), passphrase, Runnable::run);
            versions.sort(Comparator.comparing(Version::key).thenComparing(each -> -each.commitTs));
            for (Version each : versions.stream()
                    .filter(version -> version.commitTs > loggedTs)
                    .toList()) {
                out.write(
                        each.key.getBytes(UTF_8),
                        each.value == null ? null : each.value.getBytes(UTF_8),
                        each.commitTs,
                        each.dropsRange);
            }
            out.finish();
            file.publish();
        }
        return name;
    }

    private void log(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            change(10);
            files.add(write());
            loggedTs = nowTs();
            isFirst = false;
        }
    }

    private void begin() throws IOException {
        change(30);
        isFirst = true;
        backUp();
    }

    private RestorePoint at(Long wantedMs) throws IOException {
        return RestorePoint.at(
                BackupLocation.of(place), wantedMs == null ? null : Instant.ofEpochMilli(wantedMs), timeMs);
    }

    private Map<String, String> read(RestorePoint point) throws IOException {
        Map<String, String> found = new TreeMap<>();
        try (FoldedLog log = new FoldedLog(point, passphrase, SILENT, MERGED_FILES)) {
            log.read(Runnable::run);
            try (StateReader reader = new StateReader(point.chain(), passphrase, log, "", SILENT)) {
                while (reader.next()) {
                    found.put(new String(reader.key(), UTF_8), new String(reader.value(), UTF_8));
                }
            }
        }
        return found;
    }

    private boolean isNewest(RestorePoint point) throws IOException {
        return new RunHistory(place).isNewest(point.run(), point.timestamp());
    }

    private Path path(int index) {
        return Path.of(files.get(index).in(place).toString());
    }

    private List<LogCoverage> coverage() throws IOException {
        return new TreeMap<>(new Timeline(new RunHistory(place)).coverage())
                .values().stream().flatMap(List::stream).toList();
    }

    @Test
    void eachTimeAndPositionHasItsState() throws IOException {
        begin();
        long firstMs = timeMs;
        log(3);
        change(4);
        write();
        backUp();
        log(35);

        assertEquals(keys, read(at(null)), "seed " + SEED);
        assertTrue(isNewest(at(null)));
        for (int i = 0; i < 8; i++) {
            long wantedMs = firstMs + random.nextInt(i < 4 ? 50_000 : (int) (timeMs - firstMs));
            Map<String, String> expected = states.floorEntry(wantedMs).getValue();
            assertEquals(expected, read(at(wantedMs)), "seed " + SEED);
            String position = position(KeyHistory.lastOf(wantedMs));
            assertEquals(expected, read(new Timeline(new RunHistory(place)).at(position)), "seed " + SEED);
        }
        assertTrue(coverage().stream()
                .allMatch(each -> each.gapUntil() == null && each.problem().isEmpty()));
    }

    @Test
    void wallClockChoosesTheStateWhileTimestampsAreDaysBehind() throws IOException {
        timestampsBehindMs = 3 * 86_400_000L;
        begin();
        log(2);
        assertEquals(states.get(timeMs - 4000), read(at(timeMs - 3500)));
    }

    @Test
    void missingFileIsNamedAndEarlierTimesRemain() throws IOException {
        begin();
        log(3);
        Files.delete(path(1));

        String message =
                assertThrows(DamagedBackupException.class, () -> at(null)).getMessage();
        assertTrue(message.contains(files.get(1).position()), message);
        assertEquals(message, coverage().get(0).problem());
        assertEquals(states.get(files.get(0).timeMs()), read(at(files.get(0).timeMs())));
        Files.delete(path(0));
        assertThrows(DamagedBackupException.class, () -> at(null));
    }

    @Test
    void missingFileJustBeforeTheNextBackupIsNamed() throws IOException {
        begin();
        log(2);
        change(3);
        backUp();
        log(1);
        Files.delete(path(1));

        String message = assertThrows(
                        DamagedBackupException.class, () -> at(files.get(1).timeMs()))
                .getMessage();
        assertTrue(message.contains(files.get(1).position()), message);
        assertEquals(keys, read(at(null)));
    }

    @Test
    void retentionLeavesTheLogOfAnEarlierScheduleWhole() throws IOException {
        begin();
        log(1);
        BackupRetention retention = new BackupRetention(1, 1, timeMs + 1000);
        begin();
        log(3);
        change(3);
        backUp();
        log(1);
        retention.deleteOld(new RunHistory(place));

        assertFalse(Files.exists(path(2)));
        assertEquals(
                List.of("", ""), coverage().stream().map(LogCoverage::problem).toList());
        assertEquals(states.get(files.get(0).timeMs()), read(at(files.get(0).timeMs() + 5000)));
    }

    @Test
    void damagedOrExchangedFileIsNamed() throws IOException {
        begin();
        log(2);
        byte[] intact = Files.readAllBytes(path(1));
        for (int at = 0; at < intact.length; at += 23) {
            byte[] damaged = intact.clone();
            damaged[at] ^= 1;
            Files.write(path(1), damaged);
            assertUnreadable(1);
        }
        Files.copy(path(0), path(1), StandardCopyOption.REPLACE_EXISTING);
        assertUnreadable(1);
        assertThrows(
                KeySpaceException.class,
                () -> BackupChain.endingWith(files.get(0).in(place)));
    }

    private void assertUnreadable(int index) {
        String message =
                assertThrows(DamagedBackupException.class, () -> read(at(null))).getMessage();
        assertTrue(message.contains(path(index).toString()), message);
    }

    @Test
    void encryptedBackupAcceptsOnlyEncryptedChanges() throws IOException {
        passphrase = Passphrase.of("harbor");
        seal = passphrase.nextSeal(null, 1);
        begin();
        log(1);
        assertEquals(keys, read(at(null)));
        seal = null;
        log(1);
        assertUnreadable(1);
    }

    @Test
    void timeInAGapGetsTheEndOfTheLogWithANote() throws IOException {
        begin();
        log(1);
        long endMs = timeMs;
        begin();
        log(1);

        assertEquals(states.get(endMs), read(at(endMs + 5000)));
        assertTrue(at(endMs + 5000).note().contains("ends at " + Instant.ofEpochMilli(endMs)));
        assertEquals(Instant.ofEpochMilli(endMs + 30_000), coverage().get(0).gapUntil());
        assertThrows(
                KeySpaceException.class,
                () -> new Timeline(new RunHistory(place)).at(position(KeyHistory.lastOf(endMs + 5000))));
    }

    @Test
    void positionOfAnotherDatabaseIsRefused() throws IOException {
        begin();
        log(1);
        String foreign = position(nowTs()).replace("-0000abcd", "-1111abcd");
        assertThrows(KeySpaceException.class, () -> new Timeline(new RunHistory(place)).at(foreign));
    }

    @Test
    void retentionDeletesTheLogBeforeTheOldestBackup() throws IOException {
        begin();
        log(5);
        change(3);
        backUp();
        log(2);
        BackupRetention retention = new BackupRetention(1, 1, 0);
        retention.deleteOld(new RunHistory(place));

        assertEquals(keys, read(at(null)));
        assertEquals(
                files.subList(5, 7),
                files.stream()
                        .filter(file -> Files.exists(Path.of(file.in(place).toString())))
                        .toList());
        assertFalse(Files.exists(path(0).getParent()), "the folder of the day before");
        PlacedFile backup = BackupDirectory.members(place).get(0);
        assertFalse(isNewest(RestorePoint.at(new BackupLocation(place, backup.name()), null, timeMs)));
    }
}
