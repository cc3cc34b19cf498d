package org.flotilladb.engine.internal.feature.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.catalog.DroppedSchedule;
import org.flotilladb.engine.internal.feature.backup.s3.FakeBucket;
import org.flotilladb.engine.memory.MemoryCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The folders of servers with {@code --backups PLACE}. {@link SettingsStory} has their ordinary life. */
class ClusterPlaceTest {
    @TempDir
    private Path folder;

    private long nowMs = System.currentTimeMillis();
    private final BackupClock clock =
            new BackupClock(() -> nowMs, () -> nowMs * 1_000_000, ns -> nowMs += ns / 1_000_000);

    private OperatedDatabase start(MemoryCluster disks, String place) throws SQLException {
        String location =
                BackupPaths.isBucket(place) ? place : folder.resolve(place).toString();
        Map<String, RestoreSource> sources =
                Map.of(DatabaseDirectory.MAIN, new RestoreSource(location + "/", RestoreSource.Mode.HOME, false, true));
        OperatedDatabase main =
                new OperatedDatabase(disks.process(), DatabaseDirectory.MAIN, clock, Optional.of(sources));
        new ClusterPlace(sources, clock).start(main.keys, name -> {});
        return work(main);
    }

    private OperatedDatabase startEmpty(String place) throws SQLException {
        if (!BackupPaths.isBucket(place)) {
            folder.resolve(place).toFile().mkdir();
        }
        return start(new MemoryCluster().withHistory(nowMs), place);
    }

    private OperatedDatabase work(OperatedDatabase process) {
        for (int round = 0; round < 2; round++) {
            nowMs += 5000;
            process.disks.advance(0, nowMs);
            process.scheduler.poll();
            process.scheduler.pollLogs(false);
        }
        return process;
    }

    private static List<String> names(OperatedDatabase process) {
        return new DatabaseDirectory(process.keys).names();
    }

    @Test
    void emptyClusterRestoresDatabasesWithAnyName() throws SQLException {
        OperatedDatabase main = startEmpty("place");
        List<String> others = List.of("../up", "SHOP", "shop", "x".repeat(300), "x".repeat(301), "\u00e9t\u00e9");
        others.forEach(name -> main.named(name).create().write(1, others.indexOf(name) + 1));
        work(main);
        OperatedDatabase restored = startEmpty("place");
        others.forEach(name ->
                assertEquals(main.named(name).content(), restored.named(name).content(), name));
        assertEquals(List.of("place"), List.of(folder.toFile().list()));
    }

    @Test
    void bucketHasTheSameFolders() throws Exception {
        try (FakeBucket bucket = new FakeBucket().useInThisProcess()) {
            String place = bucket.location("cluster");
            OperatedDatabase main = startEmpty(place);
            main.named("Shop").create().write(1, 7);
            work(main);
            assertEquals(List.of(7L), startEmpty(place).named("Shop").content());
        }
    }

    @Test
    void restoreOfAnotherDatabaseFromThePlaceItselfNamesItsFolder() throws SQLException {
        work(startEmpty("place").named("shop").create());
        OperatedDatabase staging = new OperatedDatabase(new MemoryCluster(), clock).named("shop");
        String refusal = assertThrows(
                        SQLException.class,
                        () -> staging.start(folder.resolve("place").toString(), RestoreSource.Mode.COPY))
                .getMessage();
        assertTrue(refusal.contains(folder.resolve("place/database-shop").toString()), refusal);
    }

    @Test
    void folderThatWouldStopAStartFailsTheStatusOfMain() throws Exception {
        OperatedDatabase main = startEmpty("place");
        Path stray = Files.createDirectory(folder.resolve("place/database-old"));
        Files.writeString(stray.resolve(".flotilla-owner"), "");
        assertTrue(work(main).hasFailed());
        assertTrue(main.status().message().contains(stray.toString()), main.status()::message);
        String refusal =
                assertThrows(SQLException.class, () -> startEmpty("place")).getMessage();
        assertTrue(refusal.contains("move the folder away"), refusal);
        Files.move(stray, folder.resolve("away"));
        assertFalse(work(main).hasFailed());
    }

    @Test
    void databaseThatWasDroppedBeforeARollbackStaysDropped() throws SQLException {
        OperatedDatabase main = startEmpty("first");
        work(main.named("shop").create());
        main = start(main.disks, "second");
        new DatabaseDirectory(main.keys).drop("shop");
        main = start(work(main).disks, "first");
        assertFalse(main.hasFailed());
        assertEquals(List.of("main"), names(startEmpty("first")));
    }

    @Test
    void leaderThatNeverSawADatabaseMarksItsDrop() throws SQLException {
        OperatedDatabase main = work(startEmpty("place").named("shop").create());
        new DatabaseDirectory(main.keys).drop("shop");
        start(main.disks, "place");
        assertEquals(List.of(), new AutonomousTransactions(main.keys).read(DroppedSchedule::all));
        assertEquals(List.of("main"), names(startEmpty("place")));
    }

    @Test
    void stopDirectlyAfterADropMarksIt() throws SQLException {
        OperatedDatabase main = work(startEmpty("place").named("shop").create());
        new DatabaseDirectory(main.keys).drop("shop");
        main.scheduler.close();
        assertEquals(List.of(), main.scheduler.endLogs());
        assertEquals(List.of("main"), names(startEmpty("place")));
    }

    @Test
    void dropIsMarkedWhenItsPlaceReturns() throws Exception {
        OperatedDatabase main = work(startEmpty("place").named("shop").create());
        Path shop = folder.resolve("place/database-shop");
        Files.move(shop, folder.resolve("away"));
        Files.writeString(shop, "no folder");
        new DatabaseDirectory(main.keys).drop("shop");
        work(main);
        Files.delete(shop);
        Files.move(folder.resolve("away"), shop);
        nowMs += ScheduleState.MAX_RETRY_MS;
        work(main);
        assertEquals(List.of("main"), names(startEmpty("place")));
    }
}
