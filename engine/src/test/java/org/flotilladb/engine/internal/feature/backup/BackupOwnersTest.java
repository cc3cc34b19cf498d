package org.flotilladb.engine.internal.feature.backup;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.internal.feature.backup.s3.FakeBucket;
import org.flotilladb.engine.keyspace.KeySpace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Databases with one name start, write, end and are copied in a random order, on one place. A model says what each restore must return. */
class BackupOwnersTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261231L);
    private static final int STEPS = 60 * Integer.getInteger("flotilla.runs", 1);
    private static final long HOUR_MS = 3_600_000;
    private static final int KEEP = 3;
    private static final String CONTENT = "SELECT V FROM T";

    private final Random random = new Random(SEED);
    private final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis() + HOUR_MS);
    private final List<Application> running = new ArrayList<>();
    private final List<String> story = new ArrayList<>();

    /** The content of the owner when each file appeared. Each write stores a new number. */
    private final Map<String, String> contentByFile = new HashMap<>();

    private Application owner;
    private String place;
    private long spanMs;
    private int writes;

    @TempDir
    private Path folder;

    private final class Application {
        final SqlFixture disks = new SqlFixture();
        final SqlSession session;
        BackupScheduler scheduler;

        /** @param source null for an empty database */
        Application(String source) throws SQLException {
            running.add(this);
            if (source != null) {
                assertTrue(StoredBackups.restoreIfMissing(
                        source,
                        false,
                        new RestoreTarget(disks.cluster.process(), "main", SqlFixture.USER, "secret", false)));
            }
            session = disks.session();
            if (source == null) {
                run(session, "CREATE TABLE T AS SELECT " + ++writes + " V");
            }
            start();
        }

        void start() throws SQLException {
            KeySpace keySpace = disks.cluster.process();
            scheduler = new BackupScheduler(() -> keySpace, nowMs::get, () -> 0);
            run(session, "CALL FLOTILLA_SCHEDULE_BACKUP('" + place + "', '1h', " + KEEP + ")");
        }

        void loseDirectories() {
            running.remove(this);
            scheduler.close();
            disks.close();
        }
    }

    @AfterEach
    void close() {
        List.copyOf(running).forEach(Application::loseDirectories);
    }

    @Test
    void restoreFromADirectoryReturnsTheLineOfItsOwner() {
        live(folder.resolve("backups").toString(), STEPS);
    }

    @Test
    @Tag("heavy")
    void restoreFromABucketReturnsTheLineOfItsOwner() throws IOException {
        try (FakeBucket bucket = new FakeBucket().useInThisProcess()) {
            bucket.inject("PUT", 1, FakeBucket.LOST_RESPONSE);
            live(bucket.location("shop"), STEPS / 5);
        }
    }

    private void live(String location, int steps) {
        place = location;
        assertDoesNotThrow(
                () -> {
                    owner = new Application(null);
                    letTimePass();
                    for (int step = 0; step < steps; step++) {
                        act();
                        letTimePass();
                    }
                    restore();
                },
                () -> "seed " + SEED + " " + story);
    }

    private void act() throws Exception {
        int kind = running.isEmpty() ? 0 : running.size() > 3 ? 7 + random.nextInt(3) : random.nextInt(10);
        Application any = running.isEmpty() ? null : running.get(random.nextInt(running.size()));
        story.add(List.of("restore", "restore", "copy", "older", "empty", "kill", "wait", "loss", "end", "end")
                        .get(kind)
                + (kind >= 5 && any == owner ? " of owner" : ""));
        switch (kind) {
            case 0, 1 -> restore();
            case 2 -> {
                PlacedFile newest = BackupPaths.locate(newest()).file();
                Path copy = Files.createTempDirectory(folder, "copy");
                Files.write(copy.resolve(newest.name()), newest.readAtMost(Integer.MAX_VALUE));
                check(new Application(copy.toString()).session, CONTENT, contentByFile.get(newest()));
            }
            case 3 -> {
                String oldest = StoredBackups.list(place).get(0);
                if (!oldest.equals(newest())) {
                    check(new Application(oldest).session, CONTENT, contentByFile.get(oldest));
                }
            }
            case 4 -> assertFalse(contentByFile.containsValue(query(new Application(null).session, CONTENT)));
            case 5 -> {
                any.scheduler.close();
                any.start();
            }
            case 6 -> nowMs.addAndGet(random.nextInt(30) * HOUR_MS);
            case 7 -> any.loseDirectories();
            default -> endInOrder(any);
        }
    }

    private void restore() throws SQLException {
        owner = new Application(place);
        check(owner.session, CONTENT, contentByFile.get(newest()));
    }

    private void endInOrder(Application ending) throws SQLException {
        run(ending.session, "UPDATE T SET V = " + ++writes);
        assertTrue(ending.scheduler.prepareLast());
        assertEquals(ending == owner, ending.scheduler.takeLast(false).isEmpty());
        noteFilesOf(ending);
        ending.loseDirectories();
        if (ending == owner) {
            restore();
            check(owner.session, CONTENT, "" + writes);
        }
    }

    private void letTimePass() throws SQLException {
        nowMs.addAndGet(60_000L * (1 + random.nextInt(25)));
        Collections.shuffle(running, random);
        for (Application each : running) {
            run(each.session, "UPDATE T SET V = " + ++writes);
            each.scheduler.poll();
            noteFilesOf(each);
            check(each.session, "SELECT STATE FROM FLOTILLA_BACKUP_STATUS()", each == owner ? "DONE" : "FAILED");
            assertEquals(each == owner ? 0 : 1, each.scheduler.failingCount());
        }
    }

    private void noteFilesOf(Application writer) throws SQLException {
        List<String> files = StoredBackups.list(place);
        String newest = files.get(files.size() - 1);
        if (!contentByFile.containsKey(newest)) {
            assertSame(owner, writer);
            contentByFile.put(newest, query(writer.session, CONTENT));
            long beforeMs = spanMs;
            spanMs = nowMs.get() - StoredBackups.describe(files.get(0)).time().toEpochMilli();
            assertTrue(spanMs >= Math.min(beforeMs, (KEEP - 1) * HOUR_MS) && files.size() <= 2 * KEEP, files::toString);
        }
    }

    private String newest() throws SQLException {
        List<String> files = StoredBackups.list(place);
        return files.get(files.size() - 1);
    }
}
