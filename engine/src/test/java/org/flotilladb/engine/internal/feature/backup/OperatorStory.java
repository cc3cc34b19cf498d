package org.flotilladb.engine.internal.feature.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.flotilladb.engine.backup.LogCoverage;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.FoldedLog;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.StateReader;
import org.flotilladb.engine.internal.feature.backup.file.Timeline;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.memory.MemoryCluster;

/**
 * An operator runs a database for weeks of simulated time, in episodes that a seed draws. After each of them, restores are compared with
 * a model: the content at each moment, and that of production.
 */
final class OperatorStory {
    private static final long DAY_MS = 86_400_000;
    private static final long INTERVAL_MS = 10_000;
    private static final long CHECK_MS = 30_000;
    private static final long LONGEST_FILE_MS = DAY_MS / 2 + 600_000;
    private static final int KEEP = 3;

    private enum Episode {
        END,
        KILL,
        OLDER_DIRECTORY,
        GOING_BACK,
        DRILL,
        STAGING,
        TWO_RUNS,
        MOVE,
        WRONG_CLOCK,
        DAYS,
        WEEKEND
    }

    /**
     * @param isCertain whether one run with a right clock has had this time
     */
    private record Moment(long timeMs, String position, List<Long> content, boolean isCertain) {}

    private final Random random;
    private final String root;
    private final Consumer<Boolean> refuseDeletions;
    private final List<String> told = new ArrayList<>();
    private final List<OperatedDatabase> running = new ArrayList<>();
    private final Set<OperatedDatabase> cutOff = new HashSet<>();
    private final List<Moment> moments = new ArrayList<>();
    private final Map<List<Long>, Long> firstSeenMs = new HashMap<>();

    /** The times that clocks which were ahead have shown, by the true time. */
    private final Map<Long, Long> shownAheadMs = new HashMap<>();

    private long nowMs = Instant.parse("2027-01-31T23:58:00Z").toEpochMilli();
    private long writes;
    private long origins;
    private int moves;
    private String place;
    private OperatedDatabase production;

    OperatorStory(long seed, String root, Consumer<Boolean> refuseDeletions) {
        this.random = new Random(seed);
        this.root = root;
        this.place = root + "/first";
        this.refuseDeletions = refuseDeletions;
        told.add("seed " + seed);
    }

    /** Each round has each episode once, but only some rounds leave the place. */
    void live(int rounds) {
        try {
            production = start(newDisks(), 0);
            production.schedule(place, KEEP, INTERVAL_MS / 1000);
            tick();
            for (int round = 0; round < rounds; round++) {
                List<Episode> deck = new ArrayList<>(List.of(Episode.values()));
                Collections.shuffle(deck, random);
                for (Episode episode : deck) {
                    if (episode != Episode.MOVE || round % 3 == 2) {
                        play(episode);
                    }
                }
            }
            refuseDeletions.accept(false);
            passDays(KEEP + 2);
            assertTrue(
                    new RunHistory(BackupPaths.place(place)).backups().members().size() <= 3 * KEEP,
                    "retention has stopped");
        } catch (Exception | AssertionError e) {
            throw new AssertionError(told + ": " + e.getMessage(), e);
        } finally {
            List.copyOf(running).forEach(this::kill);
        }
    }

    private void play(Episode episode) throws Exception {
        told.add(episode.name());
        refuseDeletions.accept(random.nextInt(3) == 0);
        work(production, true);
        switch (episode) {
            case END -> restart(0, 0);
            case KILL -> killProduction();
            case OLDER_DIRECTORY -> startOlderDirectory();
            case GOING_BACK -> goBack();
            case DRILL -> drill();
            case STAGING -> stage();
            case TWO_RUNS -> runTwo();
            case MOVE -> move();
            case WRONG_CLOCK -> startWithWrongClock();
            case DAYS -> passDays(1 + random.nextInt(3));
            case WEEKEND -> restart(0, 5 * DAY_MS / 2);
        }
        work(production, true);
        audit();
    }

    // ---- processes and time

    private MemoryCluster newDisks() {
        return new MemoryCluster().withHistory(++origins << 20);
    }

    private OperatedDatabase process(MemoryCluster disks, long clockErrorMs) {
        return new OperatedDatabase(disks, new BackupClock(() -> nowMs + clockErrorMs, () -> nowMs * 1_000_000, ns -> {
            tick();
            disks.advance(0, nowMs + clockErrorMs);
        }));
    }

    private OperatedDatabase start(MemoryCluster disks, long clockErrorMs) throws SQLException {
        return run(process(disks, clockErrorMs).start(place, Mode.HOME));
    }

    private OperatedDatabase run(OperatedDatabase database) {
        running.add(database);
        tick();
        return database;
    }

    private void kill(OperatedDatabase database) {
        database.scheduler.close();
        running.remove(database);
        pass(1000);
    }

    /** Like a file: database, or like ephemeral nodes, which cannot record their last file. */
    private void end(OperatedDatabase database) {
        if (random.nextBoolean()) {
            database.scheduler.pollLogs(true);
        } else {
            assertTrue(database.scheduler.prepareLast());
            assertEquals(List.of(), database.scheduler.takeLast(false));
        }
        kill(database);
    }

    private void pass(long durationMs) {
        nowMs += durationMs;
        running.forEach(each -> each.disks.advance(durationMs, 0));
    }

    private void tick() {
        pass(INTERVAL_MS);
        for (OperatedDatabase each : running) {
            if (!cutOff.contains(each)) {
                List<Runnable> threads =
                        new ArrayList<>(List.of(each.scheduler::poll, () -> each.scheduler.pollLogs(false)));
                Collections.shuffle(threads, random);
                threads.forEach(Runnable::run);
            }
        }
    }

    private void commit(OperatedDatabase database) {
        pass(1000);
        database.write(random.nextInt(6), 0);
        database.write(random.nextInt(6), ++writes);
        firstSeenMs.putIfAbsent(database.content(), nowMs);
        pass(1000);
    }

    private void work(OperatedDatabase database, boolean isCertain) {
        for (int i = 0; i < 2; i++) {
            commit(database);
            moments.add(new Moment(nowMs, database.position(), database.content(), isCertain));
        }
        tick();
    }

    // ---- episodes

    private void restart(long clockErrorMs, long stopMs) throws Exception {
        commit(production);
        List<Long> content = production.content();
        String lastBackup = history().backups().last().name();
        end(production);
        assertEquals(lastBackup, history().backups().last().name(), "an end takes no backup");
        pass(stopMs);
        production = start(random.nextBoolean() ? production.disks : newDisks(), clockErrorMs);
        assertEquals(content, production.content());
    }

    private void killProduction() throws SQLException {
        List<Long> saved = production.content();
        commit(production);
        MemoryCluster disks = production.disks;
        if (random.nextBoolean()) {
            // The process dies between the file and its record.
            disks = disks.copy();
            production.scheduler.pollLogs(false);
            saved = production.content();
        }
        boolean keepsDisks = random.nextBoolean();
        List<Long> expected = keepsDisks ? production.content() : saved;
        kill(production);
        production = start(keepsDisks ? disks : newDisks(), 0);
        assertEquals(expected, production.content());
    }

    private void startOlderDirectory() throws Exception {
        commit(production);
        MemoryCluster snapshot = production.disks.copy();
        work(production, true);
        end(production);
        // Timestamps that are ahead of the clock go on from the snapshot, so the two directories would share positions.
        snapshot.advance(0, KeyHistory.timeMs(production.disks.advance(0, 0)) + 1);
        OperatedDatabase older = start(snapshot, 0);
        work(older, true);
        assertTrue(older.status().hasFailed());
        decideBetween(production, older);
    }

    private void runTwo() throws Exception {
        cutOff.add(production);
        OperatedDatabase second = start(newDisks(), 0);
        cutOff.clear();
        tick();
        assertEquals(production.content(), contentOf(newest()), "a run without commits is no rival");
        if (random.nextBoolean()) {
            work(production, false);
            work(second, false);
        } else {
            work(second, false);
            pass(CHECK_MS);
            tick();
            assertTrue(production.hasFailed() && !second.hasFailed(), "a run without commits is overtaken");
            assertEquals(second.content(), contentOf(newest()));
            work(production, false);
        }
        pass(CHECK_MS);
        tick();
        for (OperatedDatabase rival : List.of(production, second)) {
            assertTrue(rival.hasFailed(), () -> rival.status().toString());
        }
        decideBetween(production, second);
    }

    private void decideBetween(OperatedDatabase first, OperatedDatabase second) throws Exception {
        String refusal = refusedStart(place);
        for (OperatedDatabase each : List.of(first, second)) {
            assertTrue(refusal.contains(Long.toHexString(each.run())), refusal);
            assertEquals(each.content(), contentOf(RestorePoint.endOf(history(), each.run())));
        }
        OperatedDatabase winner = random.nextBoolean() ? first : second;
        OperatedDatabase loser = winner == first ? second : first;
        if (running.contains(winner) && random.nextBoolean()) {
            winner.takeOver(place);
        } else {
            RestorePoint.endOf(history(), winner.run()).choose(winner.run(), nowMs);
        }
        pass(CHECK_MS);
        tick();
        production = running.contains(winner) ? winner : start(newDisks(), 0);
        assertEquals(winner.content(), production.content());
        if (running.contains(loser)) {
            checkWritesNothing(loser);
        }
    }

    private void checkWritesNothing(OperatedDatabase copy) {
        commit(copy);
        tick();
        assertTrue(copy.status().message().contains("may not write"), copy.status()::message);
        kill(copy);
    }

    private String refusedStart(String from) {
        return assertThrows(SQLException.class, () -> process(newDisks(), 0).start(from, Mode.HOME))
                .getMessage();
    }

    private void goBack() throws Exception {
        Moment wanted = moments.get(random.nextInt(Math.min(moments.size(), random.nextBoolean() ? 2 : 99)));
        RestorePoint point = new Timeline(history()).at(wanted.position);
        commit(production);
        moments.add(new Moment(nowMs, production.position(), production.content(), true));
        pass(1000);
        if (random.nextInt(3) > 0) {
            production.restore(point, true);
            tick();
        } else {
            end(production);
            point.choose(DatabaseIdentity.draw(), nowMs);
            production = start(newDisks(), 0);
        }
        assertEquals(wanted.content, production.content());
    }

    private void drill() throws Exception {
        OperatedDatabase copy = process(newDisks(), 0);
        if (random.nextBoolean()) {
            copy.restore(newest(), false);
        } else {
            copy.start(root + "/unused", Mode.EITHER);
        }
        copy.schedule(place, KEEP, 1);
        copy.scheduler.poll();
        checkWritesNothing(run(copy));
    }

    private void stage() throws Exception {
        String refusal = refusedStart(place);
        assertTrue(refusal.contains("still writes") && refusal.contains(Long.toHexString(production.run())), refusal);
        checkWritesNothing(run(process(newDisks(), 0).start(place, Mode.EITHER)));
        end(production);
        OperatedDatabase copy = process(random.nextBoolean() ? newDisks() : production.disks.copy(), 0)
                .start(place, Mode.COPY);
        // The URL of a clone may name a mirror of the place.
        OperatedDatabase clone = run(process(production.disks.copy(), 0).start(root + "/mirror", Mode.COPY));
        commit(clone);
        tick();
        kill(clone);
        assertEquals(production.content(), copy.content());
        copy.schedule(place, KEEP, 1);
        checkWritesNothing(run(copy));
        assertEquals(production.content(), contentOf(newest()));
        production = start(newDisks(), 0);
    }

    private void move() throws SQLException {
        String former = place;
        place = root + "/" + ++moves;
        production.schedule(place, KEEP, INTERVAL_MS / 1000);
        tick();
        assertTrue(refusedStart(former).contains(place));
        assertTrue(production.status().message().contains("would look in " + former));
        production.start(place, Mode.HOME);
        moments.clear();
    }

    private void startWithWrongClock() throws Exception {
        long errorMs = DAY_MS * List.of(-400, -3, -1, 3, 400).get(random.nextInt(5));
        told.add(errorMs / DAY_MS + " days");
        shownAheadMs.put(nowMs, nowMs + errorMs);
        restart(errorMs, 0);
        work(production, false);
        restart(0, 0);
    }

    private void passDays(int days) throws Exception {
        for (int half = 0; half < 2 * days; half++) {
            pass(DAY_MS / 2);
            work(production, true);
            audit();
        }
    }

    // ---- the model

    private RunHistory history() throws IOException, SQLException {
        return new RunHistory(BackupPaths.place(place));
    }

    private RestorePoint newest() throws IOException, SQLException {
        return at(null);
    }

    private RestorePoint at(Instant time) throws IOException, SQLException {
        return RestorePoint.at(BackupLocation.of(BackupPaths.place(place)), time, nowMs);
    }

    private static List<Long> contentOf(RestorePoint point) throws IOException {
        List<Long> values = new ArrayList<>();
        try (FoldedLog log = new FoldedLog(point, Passphrase.NONE, OperatedDatabase.SILENT)) {
            log.read(Runnable::run);
            try (StateReader keys = new StateReader(point.chain(), Passphrase.NONE, log, "", OperatedDatabase.SILENT)) {
                while (keys.next()) {
                    if (!CatalogKeys.isMetadata(keys.key())) {
                        values.add(StoredNumber.of(keys.value()));
                    }
                }
            }
        }
        return values;
    }

    private void audit() throws Exception {
        assertFalse(production.status().hasFailed(), production.status()::message);
        assertEquals(production.content(), contentOf(newest()));
        moments.removeIf(moment -> moment.timeMs < nowMs - (KEEP - 1) * DAY_MS + 600_000);
        Timeline timeline = new Timeline(history());
        assertEquals(
                List.of(),
                timeline.coverage().values().stream()
                        .flatMap(List::stream)
                        .map(LogCoverage::problem)
                        .filter(problem -> !problem.isEmpty())
                        .toList());
        for (int i = 0; i < moments.size(); i++) {
            Moment moment = moments.get(i);
            RestorePoint byPosition = timeline.at(moment.position);
            if (i == moments.size() - 4 || random.nextInt(moments.size()) == 0) {
                assertEquals(moment.content, contentOf(byPosition), moment::toString);
            }
            checkTime(timeline, moment, byPosition);
        }
    }

    private void checkTime(Timeline timeline, Moment moment, RestorePoint exact) throws IOException {
        // Once the time of a clock that was ahead has passed, nothing shows which of the clocks was wrong.
        boolean isCertain = moment.isCertain
                && shownAheadMs.entrySet().stream()
                        .noneMatch(shown -> shown.getKey() < moment.timeMs
                                && moment.timeMs < shown.getValue() + LONGEST_FILE_MS
                                && shown.getValue() < nowMs + 600_000);
        try {
            RestorePoint point = timeline.at(moment.timeMs, nowMs);
            if (point.run() != exact.run()
                    || KeyHistory.timeMs(point.timestamp()) != KeyHistory.timeMs(exact.timestamp())) {
                assertFalse(
                        isCertain || point.note().isEmpty(),
                        () -> moment + " has become " + point.line() + " " + point.note());
                assertTrue(
                        firstSeenMs.getOrDefault(contentOf(point), 0L) <= moment.timeMs,
                        () -> moment + " has become a later state");
            }
        } catch (KeySpaceException e) {
            assertFalse(isCertain, () -> moment + ": " + e.getMessage());
        }
    }
}
