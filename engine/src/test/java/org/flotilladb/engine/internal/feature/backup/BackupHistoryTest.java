package org.flotilladb.engine.internal.feature.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.internal.feature.backup.file.HistoryRule;
import org.flotilladb.engine.internal.feature.backup.s3.FakeBucket;
import org.flotilladb.engine.memory.MemoryCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plays the stories of {@link OperatorStory} and {@link SettingsStory}. */
class BackupHistoryTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int STORIES = Integer.getInteger("flotilla.runs", 1);

    @TempDir
    private Path folder;

    private void liveInDirectory(long firstSeed, int stories) throws IOException {
        for (long seed = firstSeed; seed < firstSeed + stories; seed++) {
            Path root = folder.resolve("story" + seed);
            Files.createDirectories(root.resolve("first"));
            Files.createDirectories(root.resolve("unused"));
            new OperatorStory(seed, root.toString(), refuses -> {}).live(3);
        }
    }

    @Test
    @Tag("heavy")
    void eachPromisedSecondRestoresToItsState() throws IOException {
        liveInDirectory(SEED, STORIES);
    }

    private void changeSettings(long firstSeed, int stories) {
        for (long seed = firstSeed; seed < firstSeed + stories; seed++) {
            for (SettingsStory.Kind kind : SettingsStory.Kind.values()) {
                new SettingsStory(seed, kind, folder.resolve(kind.name() + seed)).live(3);
            }
        }
    }

    @Test
    @Tag("heavy")
    void statusIsFailedUnlessAStartWithoutDataHasThePromisedCommits() {
        changeSettings(SEED, STORIES);
    }

    @Test
    @Tag("buckets")
    void lockedBucketKeepsTheSameHistory() throws IOException {
        try (FakeBucket bucket = new FakeBucket().useInThisProcess()) {
            bucket.pageEntries = 1000;
            new OperatorStory(SEED, bucket.location("shop"), refuses -> {
                        bucket.heal();
                        bucket.inject("DELETE", refuses ? Integer.MAX_VALUE : 0, FakeBucket.error(403, "AccessDenied"));
                    })
                    .live(3);
            List<String> uploads = bucket.requests().stream()
                    .filter(request -> request.startsWith("PUT"))
                    .toList();
            assertEquals(uploads.size(), Set.copyOf(uploads).size(), "a file was replaced");
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("bugs")
    void storiesFailWithout(HistoryRule rule) {
        HistoryRule.OFF.set(rule);
        try {
            System.out.println(rule + ": "
                    + assertThrows(AssertionError.class, () -> {
                                for (int seed = 1; seed <= 25; seed++) {
                                    changeSettings(seed, 1);
                                    liveInDirectory(seed, 1);
                                }
                            })
                            .getMessage());
        } finally {
            HistoryRule.OFF.remove();
        }
    }

    @Test
    void olderDirectoryForksAlsoIfThePlaceHasANewPath() throws Exception {
        OperatedDatabase original = running(new MemoryCluster().withHistory(1), "old");
        MemoryCluster snapshot = original.disks.copy();
        original.write(1, 1);
        original.scheduler.pollLogs(true);
        Files.move(folder.resolve("old"), folder.resolve("new"));
        String status = running(snapshot, "new").status().message();
        assertTrue(status.contains("has forked"), status);
    }

    @Test
    void formerPlaceServesStartsUntilTheNewOneHasABackup() throws Exception {
        OperatedDatabase original = running(new MemoryCluster().withHistory(1), "old");
        original.write(1, 7);
        original.scheduler.pollLogs(true);
        Files.createFile(folder.resolve("new"));
        assertTrue(running(original.disks, "new").status().hasFailed());
        assertEquals(
                List.of(7L), running(new MemoryCluster().withHistory(2), "old").content());
    }

    /** The clock is fake, and an upload takes no time. So this leaves 5 of the promised 15 s for the upload. */
    @Test
    void lossOfAllDisksCostsAtMostTheTenSecondsOfTheLog() throws SQLException {
        long firstMs = System.currentTimeMillis();
        AtomicLong nowMs = new AtomicLong(firstMs);
        BackupClock clock = new BackupClock(nowMs::get, () -> (nowMs.get() - firstMs) * 1_000_000, ns -> {});
        String place = folder.toString();
        OperatedDatabase original =
                new OperatedDatabase(new MemoryCluster().withHistory(1), clock).start(place, RestoreSource.Mode.HOME);
        original.write(1, 1);
        original.scheduler.poll();
        BackupLog log = original.newLog();
        long dueMs = firstMs;
        for (int second = 2; second <= 45; second++) {
            original.disks.advance(1000, nowMs.addAndGet(1000));
            original.write(1, second);
            if (nowMs.get() >= dueMs) {
                dueMs = nowMs.get() + log.follow(false);
            }
            List<Long> restored = new OperatedDatabase(new MemoryCluster().withHistory(second), clock)
                    .start(place, RestoreSource.Mode.COPY)
                    .content();
            assertTrue(second - restored.get(0) <= 10, "a loss at second " + second + " leaves second " + restored);
        }
    }

    private OperatedDatabase running(MemoryCluster disks, String place) throws SQLException {
        folder.resolve(place).toFile().mkdir();
        OperatedDatabase database = new OperatedDatabase(disks, BackupClock.SYSTEM)
                .start(folder.resolve(place).toString(), RestoreSource.Mode.HOME);
        database.scheduler.poll();
        return database;
    }
}
