package org.flotilladb.engine.internal.feature.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.memory.MemoryCluster;

/**
 * An operator changes databases, directories and settings, and makes mistakes that add up. After each step, a real start without data
 * checks the promise: unless the status of a database is FAILED, it comes back with all commits that are older than 15 s. With that status it
 * comes back with all but the unsaved commits, unless the status says that a loss would cost everything. Without a mistake, no status may be FAILED.
 */
final class SettingsStory {
    private static final long PROMISED_MS = 15_000;

    /** The status needs one check of the place to notice what others have done there. */
    private static final long TICK_MS = 5000;

    enum Kind {
        /** A {@code file:} database with BACKUPS. */
        DIRECTORY,
        /** Servers with {@code --backups PLACE}. */
        CLUSTER
    }

    private enum Step {
        RESTART,
        LOSS_OF_DISKS,
        NEW_PLACE,
        ROLLBACK,
        COPY,
        OLD_DIRECTORY,
        /** Only for a directory, like the next three. */
        RENAME,
        REPLACE_BY_RESTORE,
        GUEST,
        TOOL_FIRST,
        /** Only for a cluster, like the next one. */
        NEW_DATABASE,
        DROP,
        /** This and all later steps are mistakes. */
        CLONE,
        UNUSABLE_PLACE,
        ONLY_MAIN,
        UNSCHEDULE,
        SCHEDULE_ELSEWHERE,
        HANG,
        UNMOUNT,
        DAMAGE;

        boolean isMistake() {
            return compareTo(CLONE) >= 0;
        }

        boolean suits(Kind kind) {
            return kind == Kind.CLUSTER
                    ? !Set.of(RENAME, REPLACE_BY_RESTORE, GUEST, TOOL_FIRST).contains(this)
                    : !Set.of(NEW_DATABASE, DROP, ONLY_MAIN).contains(this);
        }
    }

    /**
     * @param directory the last part of the path of a {@code file:} database
     * @param coversCluster false for {@code --backups main=PLACE}
     */
    private record Settings(Path place, Mode mode, String directory, boolean coversCluster) {
        Settings at(Path other) {
            return new Settings(other, mode, directory, true);
        }

        Map<String, RestoreSource> sources() {
            return Map.of(DatabaseDirectory.MAIN, new RestoreSource(place + "/", mode, false, coversCluster));
        }

        Settings asCopy() {
            return new Settings(place, Mode.COPY, directory, coversCluster);
        }
    }

    private interface Launch {
        OperatedDatabase on(BackupClock clock) throws SQLException;
    }

    private record Site(OperatedDatabase process, Settings settings) {}

    private final Random random;
    private final Kind kind;
    private final Path root;
    private final List<String> played = new ArrayList<>();
    private final List<Site> running = new ArrayList<>();
    private final List<Path> usedPlaces = new ArrayList<>();
    private final Map<Long, Long> committedMs = new HashMap<>();
    private long nowMs = Instant.parse("2027-01-31T23:58:00Z").toEpochMilli();
    private final BackupClock clock = new BackupClock(() -> nowMs, () -> nowMs * 1_000_000, ns -> tick());
    private long names;
    private boolean hasMistake;
    private Site production;

    SettingsStory(long seed, Kind kind, Path root) {
        this.random = new Random(seed);
        this.kind = kind;
        this.root = root;
        played.add(kind + " with seed " + seed);
    }

    /** Each round has each step once. */
    void live(int rounds) {
        try {
            production = start(newDisks(), new Settings(newPlace(), Mode.HOME, "shop", true));
            production.process.create();
            settle();
            for (int round = 0; round < rounds; round++) {
                List<Step> deck = new ArrayList<>(List.of(Step.values()));
                deck.removeIf(step -> !step.suits(kind));
                Collections.shuffle(deck, random);
                for (Step step : deck) {
                    play(step);
                    if (hasMistake && random.nextInt(3) > 0) {
                        repair();
                    }
                }
            }
        } catch (Exception | AssertionError e) {
            throw new AssertionError(played + ": " + e.getMessage(), e);
        } finally {
            List.copyOf(running).forEach(this::kill);
        }
    }

    private void play(Step step) throws Exception {
        played.add(step.name());
        hasMistake |= step.isMistake();
        commit(production);
        Settings settings = production.settings;
        switch (step) {
            case RESTART -> restart(settings);
            case LOSS_OF_DISKS -> loseDisks();
            case NEW_PLACE -> restart(settings.at(newPlace()));
            case ROLLBACK -> restart(settings.at(anyOf(usedPlaces)));
            case COPY -> runCopy();
            case OLD_DIRECTORY -> queryOldDirectory();
            case RENAME -> restart(new Settings(settings.place, Mode.HOME, "store" + ++names, true));
            case REPLACE_BY_RESTORE -> replaceByRestore();
            case GUEST -> visit(random.nextBoolean() ? settings.asCopy() : settings.at(root.resolve("guest")));
            case TOOL_FIRST -> startBehindTool();
            case NEW_DATABASE ->
                production.process.named(anyOf(List.of("shop", "Shop", "a/b"))).create();
            case DROP -> drop();
            case CLONE -> start(production.process.disks.copy(), settings);
            case UNUSABLE_PLACE -> startWithUnusablePlace();
            case ONLY_MAIN -> restart(new Settings(settings.place, Mode.HOME, settings.directory, false));
            case UNSCHEDULE -> anyOf(production.process.all()).unschedule();
            case SCHEDULE_ELSEWHERE ->
                anyOf(production.process.all())
                        .schedule(root.resolve("own" + ++names).toString(), 3, 10);
            case HANG -> hang();
            case UNMOUNT -> unmount();
            case DAMAGE -> damage();
        }
        settle();
    }

    /** Ends all other sites, and starts production with a new place. */
    private void repair() throws Exception {
        played.add("repair");
        List.copyOf(running).stream().filter(site -> site != production).forEach(this::kill);
        usedPlaces.clear();
        for (OperatedDatabase each : production.process.all()) {
            each.unschedule();
        }
        restart(production.settings.at(newPlace()));
        hasMistake = false;
        settle();
    }

    // ---- processes and time

    private <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private Path newPlace() throws IOException {
        Path place = Files.createDirectories(root.resolve("place" + ++names));
        usedPlaces.add(place);
        return place;
    }

    private MemoryCluster newDisks() {
        return new MemoryCluster().withHistory(++names << 20);
    }

    /** Like the driver, which names a new database after its directory. */
    private OperatedDatabase open(MemoryCluster disks, Settings settings, BackupClock its, boolean isGuest) {
        String name = new DatabaseDirectory(disks.process())
                .names().stream().findFirst().orElse(settings.directory);
        String path = root.resolve(settings.directory).toString();
        OperatedDatabase process =
                new OperatedDatabase(disks.process().inDirectory(path, isGuest), name, its, Optional.empty());
        if (!isGuest) {
            StartedDatabase.reopen(process.keys, its);
        }
        return process;
    }

    private OperatedDatabase launch(MemoryCluster disks, Settings settings, BackupClock its) throws SQLException {
        if (kind == Kind.DIRECTORY) {
            return open(disks, settings, its, false).start(settings.place.toString(), settings.mode);
        }
        Map<String, RestoreSource> sources = settings.sources();
        OperatedDatabase process =
                new OperatedDatabase(disks.process(), DatabaseDirectory.MAIN, its, Optional.of(sources));
        new ClusterPlace(sources, its).start(process.keys, name -> {});
        return process;
    }

    private OperatedDatabase launchAlone(String name, Settings settings, BackupClock its) throws SQLException {
        OperatedDatabase process = new OperatedDatabase(newDisks(), its).named(name);
        RestoreSource source = new ClusterPlace(settings.sources(), its).sourceOf(name);
        return source == null ? process : process.start(source.location(), source.mode());
    }

    private Site start(MemoryCluster disks, Settings settings) throws SQLException {
        Site site = new Site(launch(disks, settings, clock), settings);
        running.add(site);
        return site;
    }

    private void kill(Site site) {
        site.process.scheduler.close();
        running.remove(site);
        pass(1000);
    }

    private void end(Site site) {
        if (kind == Kind.DIRECTORY) {
            site.process.scheduler.pollLogs(true);
        } else {
            site.process.scheduler.pollLogs(false);
            assertTrue(site.process.scheduler.endLogs().isEmpty() || hasMistake);
        }
        kill(site);
    }

    private void pass(long durationMs) {
        nowMs += durationMs;
        running.forEach(each -> each.process.disks.advance(durationMs, 0));
    }

    private void tick() {
        pass(TICK_MS);
        for (Site each : running) {
            BackupScheduler scheduler = each.process.scheduler;
            List<Runnable> threads = new ArrayList<>(List.of(scheduler::poll, () -> scheduler.pollLogs(false)));
            Collections.shuffle(threads, random);
            threads.forEach(Runnable::run);
            scheduler.watch();
        }
    }

    /** Rows are only added, so a state has a commit if it has its row. */
    private void commit(Site site) {
        for (OperatedDatabase each : site.process.all()) {
            long value = committedMs.size() + 1;
            each.write(value, value);
            committedMs.put(value, nowMs);
        }
    }

    private void settle() throws Exception {
        running.stream().filter(site -> random.nextBoolean()).forEach(this::commit);
        tick();
        tick();
        audit();
    }

    // ---- steps

    private void restart(Settings settings) throws SQLException {
        if (random.nextBoolean()) {
            end(production);
        } else {
            kill(production);
        }
        production = start(production.process.disks, settings);
    }

    private static Map<String, List<Long>> contents(OperatedDatabase process) {
        Map<String, List<Long>> all = new HashMap<>();
        process.all().forEach(each -> all.put(each.keys.directory().isEmpty() ? each.name : "", each.content()));
        return all;
    }

    private void loseDisks() throws SQLException {
        if (hasMistake) {
            // The audit tries the loss after each step.
            return;
        }
        Map<String, List<Long>> before = contents(production.process);
        end(production);
        production = start(newDisks(), production.settings);
        assertEquals(before, contents(production.process), "an orderly end stores all commits");
    }

    /** Follows the steps that a restore into another directory prints. Production may return under its former name. */
    private void replaceByRestore() throws Exception {
        if (hasMistake) {
            return;
        }
        Settings former = production.settings;
        String place = former.place.toString();
        RunHistory history = new RunHistory(BackupPaths.place(place));
        boolean hasFormerName = history.backups().newest().header().database().equals(former.directory);
        Settings heir = new Settings(former.place, Mode.HOME, "restored" + ++names, true);
        end(production);
        OperatedDatabase restored = open(newDisks(), heir, clock, false);
        restored.restore(RestorePoint.newest(new RunHistory(BackupPaths.place(place))), false);
        restored.takeOver(place);
        production = start(restored.disks, heir);
        settle();
        if (random.nextBoolean() && hasFormerName) {
            Map<String, List<Long>> before = contents(production.process);
            end(production);
            production = start(newDisks(), former);
            assertEquals(before, contents(production.process), "the original's name restores the heir");
        }
    }

    private void runCopy() throws Exception {
        boolean isClone = hasMistake || random.nextBoolean();
        Site copy = start(isClone ? production.process.disks.copy() : newDisks(), production.settings.asCopy());
        commit(copy);
        settle();
        end(copy);
    }

    /** Production moves to new disks, and a tool without settings opens the former ones. */
    private void queryOldDirectory() throws Exception {
        Site old = production;
        loseDisks();
        if (old == production) {
            return;
        }
        commit(production);
        settle();
        OperatedDatabase tool = kind == Kind.DIRECTORY
                ? open(old.process.disks, old.settings, clock, false)
                : new OperatedDatabase(old.process.disks, clock);
        for (int i = 0; i < 2; i++) {
            tool.disks.advance(TICK_MS, 0);
            tool.scheduler.poll();
            tool.scheduler.pollLogs(i == 1);
            tick();
        }
        tool.scheduler.close();
    }

    private void visit(Settings settings) throws SQLException {
        open(production.process.disks, settings, clock, true).start(settings.place.toString(), settings.mode);
    }

    /** A tool without settings has opened the directory, and runs the schedule. The application is its guest. */
    private void startBehindTool() throws IOException, SQLException {
        end(production);
        Settings settings = production.settings;
        if (random.nextInt(3) == 0) {
            played.add("with a new place");
            hasMistake = true;
            settings = settings.at(newPlace());
        }
        production = new Site(open(production.process.disks, settings, clock, false), settings);
        running.add(production);
        visit(settings);
    }

    private void drop() {
        List<OperatedDatabase> all = production.process.all();
        all.stream()
                .filter(each -> !each.name.equals(DatabaseDirectory.MAIN))
                .findFirst()
                .ifPresent(each -> new DatabaseDirectory(each.keys).drop(each.name));
    }

    private void startWithUnusablePlace() throws Exception {
        Settings former = production.settings;
        boolean hadWorked = production.process.all().stream().noneMatch(OperatedDatabase::hasFailed);
        restart(former.at(Files.createFile(root.resolve("file" + ++names))));
        commit(production);
        settle();
        settle();
        if (hadWorked && running.size() == 1) {
            checkRestore(production.process.all(), former, "a place is left only when the next one has a backup");
        }
        if (random.nextBoolean()) {
            restart(former);
        }
    }

    private void hang() throws Exception {
        pass(PROMISED_MS + 1000);
        running.forEach(site -> site.process.scheduler.watch());
        audit();
    }

    private void unmount() throws Exception {
        Path place = production.settings.place;
        if (Files.isDirectory(place)) {
            Path away = Files.move(place, root.resolve("away" + ++names));
            settle();
            if (random.nextBoolean() && Files.notExists(place)) {
                Files.move(away, place);
            }
        }
    }

    private void damage() throws IOException {
        // The names of files are random, and a seed must repeat its story.
        boolean deletes = random.nextBoolean();
        Optional<Path> newest = files().stream()
                .filter(file -> file.startsWith(production.settings.place)
                        && file.toString().endsWith(".changes"))
                .filter(file -> !file.toString().contains("_empty"))
                .max(Comparator.comparing(file -> file.getFileName().toString()));
        if (newest.isPresent() && deletes) {
            Files.delete(newest.get());
        } else if (newest.isPresent()) {
            Files.writeString(newest.get(), "cut off");
        }
    }

    // ---- the promise

    private void audit() throws Exception {
        for (Site site : running) {
            if (site.settings.mode == Mode.COPY) {
                continue;
            }
            List<OperatedDatabase> all = site.process.all();
            List<OperatedDatabase> trusted =
                    all.stream().filter(each -> !each.hasFailed()).toList();
            assertEquals(all.size() - trusted.size(), site.process.scheduler.failingCount(), "the health");
            for (OperatedDatabase each : all) {
                assertFalse(
                        !hasMistake && each.hasFailed(),
                        () -> each.name + ": " + each.status().message());
            }
            checkRestore(trusted, site.settings, "the status is not FAILED");
            for (OperatedDatabase each : all) {
                if (each.hasFailed() && each.status().isRestorable()) {
                    checkRestore(
                            List.of(each),
                            site.settings,
                            "the status says " + each.status(),
                            each.status().unsavedMs());
                }
            }
        }
    }

    private void checkRestore(List<OperatedDatabase> databases, Settings settings, String reason) throws Exception {
        checkRestore(databases, settings, reason, PROMISED_MS);
    }

    private void checkRestore(List<OperatedDatabase> databases, Settings settings, String reason, long unsavedMs)
            throws Exception {
        if (databases.isEmpty()) {
            return;
        }
        Map<String, List<Long>> restored = new HashMap<>();
        try {
            if (kind == Kind.DIRECTORY
                    || databases.size() == databases.get(0).all().size()) {
                restored.putAll(startWithoutData(its -> launch(newDisks(), settings, its)));
            } else {
                // The FAILED database may stop the start of its cluster, until the operator has dealt with it.
                for (OperatedDatabase each : databases) {
                    restored.putAll(startWithoutData(its -> launchAlone(each.name, settings, its)));
                }
            }
        } catch (SQLException e) {
            throw new AssertionError(reason + ", but the start fails: " + e.getMessage(), e);
        }
        for (OperatedDatabase each : databases) {
            List<Long> lost = each.content();
            lost.removeAll(restored.getOrDefault(kind == Kind.CLUSTER ? each.name : "", List.of()));
            lost.removeIf(value -> committedMs.get(value) >= nowMs - unsavedMs);
            assertEquals(List.of(), lost, reason + ", but " + each.name + " has lost commits");
        }
        assertTrue(hasMistake || restored.size() == databases.size(), "a dropped database has returned");
    }

    /** All sites are silent meanwhile, as after their loss. A start only adds files, so deleting those undoes it. */
    private Map<String, List<Long>> startWithoutData(Launch launch) throws IOException, SQLException {
        Set<Path> before = new HashSet<>(files());
        long[] waitedNs = {0};
        try {
            return contents(launch.on(new BackupClock(() -> nowMs, () -> waitedNs[0], ns -> waitedNs[0] += ns)));
        } finally {
            for (Path file : files()) {
                if (!before.contains(file)) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Each folder follows its files. */
    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(Files.createDirectories(root))) {
            return all.sorted(Comparator.reverseOrder()).toList();
        }
    }
}
