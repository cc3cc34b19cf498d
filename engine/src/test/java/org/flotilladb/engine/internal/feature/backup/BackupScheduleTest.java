package org.flotilladb.engine.internal.feature.backup;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.factory.BackgroundWork;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.s3.FakeBucket;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.keyspace.KeySpace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Scheduled backups on clocks that the test moves, and the restore of a new database. */
class BackupScheduleTest {
    private static final long HOUR_MS = 3_600_000;
    private static final String STATE = "SELECT STATE FROM FLOTILLA_BACKUP_STATUS()";

    private final SqlFixture source = new SqlFixture();
    private final SqlFixture target = new SqlFixture();
    private final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis() + HOUR_MS);
    private final AtomicLong nowNs = new AtomicLong();
    private final List<BackupScheduler> schedulers = new ArrayList<>();
    private SqlSession session;
    private Path backups;

    @BeforeEach
    void open(@TempDir Path folder) throws SQLException {
        backups = folder.resolve("backups");
        session = source.session();
        run(session, "CREATE TABLE T(ID INT PRIMARY KEY) AS VALUES 1");
        schedule(3);
    }

    @AfterEach
    void close() {
        schedulers.forEach(BackupScheduler::close);
        source.close();
        target.close();
    }

    private void schedule(int keep) throws SQLException {
        run(session, "CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1h', " + keep + ")");
    }

    private BackupScheduler process() {
        KeySpace keySpace = source.cluster.process();
        BackupScheduler scheduler = new BackupScheduler(() -> keySpace, clock(nowNs::get));
        schedulers.add(scheduler);
        return scheduler;
    }

    private BackupClock clock(LongSupplier nanoTime) {
        return new BackupClock(nowMs::get, nanoTime, nowNs::addAndGet);
    }

    private static RestoreSource from(String location, boolean isRequired) {
        return new RestoreSource(location, RestoreSource.Mode.EITHER, isRequired);
    }

    private boolean restoreIfMissing(String location, boolean isRequired, RestoreTarget into) throws SQLException {
        return new FirstRestore(from(location, isRequired), into, clock(nowNs::get)).run();
    }

    private String start(String location, boolean isRequired, RestoreTarget into) throws SQLException {
        return StartedDatabase.start(from(location, isRequired), into, clock(nowNs::get));
    }

    private List<Integer> numbers() throws IOException {
        try (Stream<Path> files = Files.list(backups)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".backup"))
                    .map(name -> Integer.valueOf(name.substring(0, 6)))
                    .sorted()
                    .toList();
        }
    }

    private RestoreTarget newDatabase() {
        return new RestoreTarget(target.cluster.process(), "main", SqlFixture.USER, "secret", false);
    }

    /** Runs an action once, before the first commit while a backup has its temporary file. */
    private void duringBackup(Runnable action) {
        AtomicBoolean hasRun = new AtomicBoolean();
        Thread test = Thread.currentThread();
        source.cluster.beforeEachCommit(() -> {
            String[] names = backups.toFile().list((directory, name) -> name.endsWith(".partial"));
            if (Thread.currentThread() == test && names != null && names.length > 0 && !hasRun.getAndSet(true)) {
                action.run();
            }
        });
    }

    @Test
    void processesTakeOneBackupInEachIntervalAndKeepTheNewest() throws Exception {
        List<BackupScheduler> processes = List.of(process(), process());
        check(session, STATE, "NONE");
        for (int half = 0; half < 10; half++) {
            // Each instance of an application sets the schedule at its start.
            schedule(3);
            processes.get(half / 2 % 2).poll();
            processes.forEach(BackupScheduler::poll);
            nowMs.addAndGet(HOUR_MS / 2);
        }
        assertEquals(List.of(3, 4, 5), numbers());
        check(session, STATE, "DONE");

        run(session, "CALL FLOTILLA_UNSCHEDULE_BACKUP()");
        processes.forEach(BackupScheduler::poll);
        assertEquals(List.of(3, 4, 5), numbers());
        check(session, STATE, "");
    }

    @Test
    void scheduleKeepsTheParentsOfAnIncrementalBackup() throws Exception {
        schedule(2);
        BackupScheduler process = process();
        process.poll();
        run(session, "CALL FLOTILLA_BACKUP('" + backups + "')");
        nowMs.addAndGet(HOUR_MS);
        process.poll();
        assertEquals(List.of(1, 2, 3), numbers());
        nowMs.addAndGet(HOUR_MS);
        process.poll();
        assertEquals(List.of(3, 4), numbers());
    }

    @Test
    void scheduleDeletesNoBackupsFromBeforeItsStart() throws Exception {
        BackupScheduler process = process();
        nowMs.addAndGet(-3 * HOUR_MS);
        process.poll();
        nowMs.addAndGet(3 * HOUR_MS);
        for (int hour = 0; hour < 4; hour++) {
            process.poll();
            nowMs.addAndGet(HOUR_MS);
        }
        assertEquals(List.of(1, 3, 4, 5), numbers());
    }

    @Test
    void secondProcessWaitsForARunningBackup() throws Exception {
        BackupScheduler second = process();
        duringBackup(second::poll);
        process().poll();
        assertEquals(List.of(1), numbers());
        check(session, "SELECT STATE FROM FLOTILLA.JOBS", "DONE");
    }

    @Test
    void secondProcessTakesOverFromOneThatHangs() throws Exception {
        BackupScheduler second = process();
        duringBackup(() -> {
            second.poll();
            nowNs.addAndGet(JobRegistry.LEASE_NS);
            second.poll();
        });
        assertThrows(RuntimeException.class, process()::poll);
        assertEquals(List.of(1), numbers());
        check(session, STATE, "DONE");
    }

    @Test
    void failureIsShownAndRepeatedBeforeTheNextInterval() throws Exception {
        Files.writeString(backups, "no directory");
        BackupScheduler process = process();
        process.poll();
        process.poll();
        check(session, "SELECT STATE, MESSAGE LIKE '%is no directory%' FROM FLOTILLA_BACKUP_STATUS()", "FAILED,TRUE");
        check(session, "SELECT STATE FROM FLOTILLA.JOBS", "");
        Files.delete(backups);
        nowMs.addAndGet(5000);
        process.poll();
        check(session, STATE, "DONE");
    }

    @Test
    void scheduleDeletesNoBackupsOfAnotherDatabase() throws Exception {
        process().poll();
        run(session, "CALL FLOTILLA_UNSCHEDULE_BACKUP()");
        RestoreTarget other = new RestoreTarget(source.cluster.process(), "other", SqlFixture.USER, "secret", false);
        assertTrue(restoreIfMissing(backups.toString(), false, other));
        try (SqlDatabase database = SqlDatabases.open(other.keySpace(), "other", Map.of());
                SqlSession copy = database.connect(SqlFixture.USER, "secret".toCharArray(), Map.of())) {
            check(copy, STATE, "");
            run(copy, "CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1h', 1)");
        }
        process().poll();
        check(session, "SELECT DATABASE_NAME, STATE FROM FLOTILLA_BACKUP_STATUS()", "main,FAILED;other,FAILED");
        assertEquals(List.of(1), numbers());
    }

    @Test
    void databaseWithoutBackupsFailsBesideOneWithBackupsOnceItHasData() throws Exception {
        BackupScheduler process = process();
        process.poll();
        try (SqlDatabase database = SqlDatabases.open(source.cluster.process(), "shop", Map.of());
                SqlSession shop = database.connect(SqlFixture.USER, "secret".toCharArray(), Map.of())) {
            check(session, STATE, "DONE");
            run(shop, "CREATE TABLE ORDERS(ID INT)");
            check(session, "SELECT DATABASE_NAME, STATE FROM FLOTILLA_BACKUP_STATUS()", "main,DONE;shop,FAILED");
            checkFailure(shop, "has no backups");
        }
        process.watch();
        assertEquals(1, process.failingCount());
        assertEquals(1, BackgroundWork.of(source.cluster.process()).failedSchedules());
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "users have no numbers")
    void backupOfRootGetsTheOwnerOfThePlace() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root may give a file away");
        process().poll();
        UserPrincipal service =
                backups.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("65534");
        Files.setOwner(backups.resolve(".flotilla-owner"), service);
        run(session, "CALL FLOTILLA_BACKUP('" + backups + "')");
        assertEquals(
                service,
                Files.getOwner(Path.of(StoredBackups.list(backups.toString()).get(1))));
    }

    private static void checkFailure(SqlSession of, String part) throws SQLException {
        String status = SqlFixture.query(of, "SELECT STATE, MESSAGE FROM FLOTILLA_BACKUP_STATUS()");
        assertTrue(status.startsWith("FAILED") && status.contains(part), status);
    }

    private void pollLater(BackupScheduler process) {
        nowMs.addAndGet(HOUR_MS / 12);
        process.poll();
    }

    @Test
    void placeIsHandedOverOnceByItsCommand() throws Exception {
        BackupScheduler process = process();
        process.poll();
        SqlSession other = target.session();
        String backup = "CALL FLOTILLA_BACKUP('" + backups + "', TRUE)";
        String takeOver = "CALL FLOTILLA_TAKE_OVER_BACKUPS('" + backups + "')";
        assertTrue(fails(other, backup).getMessage().contains(takeOver));
        run(other, takeOver, backup);
        pollLater(process);
        checkFailure(session, "belongs to another database");
        run(session, takeOver);
        process.poll();
        check(session, STATE, "DONE");
        assertEquals("55000", fails(other, backup).getSQLState());
        assertEquals(List.of(1, 2, 3), numbers());
    }

    @Test
    void originalThatGoesOnStaysTheDatabaseUntilItsSuccessorStoresToo() throws Exception {
        BackupScheduler process = process();
        process.poll();
        duringBackup(() -> assertDoesNotThrow(() -> restoreIfMissing(backups.toString(), true, newDatabase())));
        nowMs.addAndGet(HOUR_MS);
        process.poll();
        check(session, STATE, "DONE");
        KeySpace keys = target.cluster.process();
        try (BackupScheduler successor = new BackupScheduler(() -> keys, clock(nowNs::get))) {
            successor.poll();
        }
        pollLater(process);
        checkFailure(session, "has forked");
        checkFailure(target.session(), "has forked");
        assertEquals(List.of(1, 2, 3), numbers());
    }

    @Test
    void earlierStateOfTheOwnerHidesNoLaterBackup() throws Exception {
        BackupScheduler process = process();
        process.poll();
        AutonomousTransactions keys = new AutonomousTransactions(source.cluster.process());
        byte[] earlier = keys.read(reader -> reader.get(CatalogKeys.identity(1)));
        run(session, "CALL FLOTILLA_BACKUP('" + backups + "')");
        keys.run(transaction -> {
            transaction.put(CatalogKeys.identity(1), earlier);
            return 0;
        });
        pollLater(process);
        checkFailure(session, "has forked");
        run(session, "CALL FLOTILLA_TAKE_OVER_BACKUPS('" + backups + "')");
        process.poll();
        check(session, STATE, "DONE");
    }

    @Test
    void vanishedPlaceIsReportedAndNotCreatedAgain() throws Exception {
        BackupScheduler process = process();
        process.poll();
        Path away = Files.move(backups, backups.resolveSibling("away"));
        pollLater(process);
        checkFailure(session, "have vanished");
        assertEquals(1, BackgroundWork.of(source.cluster.process()).failedSchedules());
        nowMs.addAndGet(HOUR_MS);
        process.poll();
        assertFalse(Files.exists(backups));
        Files.move(away, backups);
        pollLater(process);
        check(session, STATE, "DONE");
        Files.delete(Path.of(StoredBackups.list(backups.toString()).get(1)));
        pollLater(process);
        checkFailure(session, "was removed");
        pollLater(process);
        assertEquals(List.of(1, 2), numbers());
    }

    @Test
    void protectedClusterWritesOnlyToTheAllowedPlaces() throws Exception {
        source.cluster.protect();
        assertEquals(
                "42501", assertThrows(SQLException.class, () -> schedule(2)).getSQLState());
        List<String> allowed =
                new ArrayList<>(List.of(backups.resolveSibling("back").toString()));
        KeySpace keys = source.cluster.process();
        BackupScheduler process = new BackupScheduler(
                new ScheduleHost() {
                    @Override
                    public KeySpace keySpace() {
                        return keys;
                    }

                    @Override
                    public List<String> allowedPlaces() {
                        return allowed;
                    }
                },
                clock(nowNs::get));
        schedulers.add(process);
        process.poll();
        checkFailure(session, "BACKUP_PLACES");
        allowed.add(backups.getParent().toString());
        pollLater(process);
        check(session, STATE, "DONE");
        assertEquals("", process.checkPlace(1, nowMs.get()));
        assertTrue(process.checkPlace(1, nowMs.get() + HOUR_MS).contains("same shared directory"));
    }

    @Test
    void cutOffBackupIsReported() throws Exception {
        BackupScheduler process = process();
        process.poll();
        Files.writeString(Path.of(StoredBackups.list(backups.toString()).get(0)), "FLOTILLA");
        pollLater(process);
        checkFailure(session, "is damaged");
    }

    @Test
    void restoreFromAMovedPlaceDoesNotCreateTheFormerOne() throws Exception {
        process().poll();
        restoreIfMissing(Files.move(backups, backups.resolveSibling("moved")).toString(), true, newDatabase());
        KeySpace keys = target.cluster.process();
        try (BackupScheduler restored = new BackupScheduler(() -> keys, clock(nowNs::get))) {
            restored.poll();
        }
        checkFailure(target.session(), "have vanished");
        assertFalse(Files.exists(backups));
        assertTrue(start(backups.resolveSibling("moved").toString(), true, newDatabase())
                .contains("but RESTORE_FROM names"));
    }

    @Test
    void databaseThatAClientHasCreatedFirstIsNotTakenForRestored() throws Exception {
        run(target.session(), "CREATE TABLE MAILS(N INT)");
        assertNull(start(backups.toString(), true, newDatabase()));
        process().poll();
        SQLException e = assertThrows(SQLException.class, () -> start(backups.toString(), false, newDatabase()));
        assertTrue(e.getMessage().contains("began empty"), e.getMessage());
    }

    private void checkNoStart(Path from, boolean isRequired, String part) throws SQLException {
        SQLException e =
                assertThrows(SQLException.class, () -> restoreIfMissing(from.toString(), isRequired, newDatabase()));
        assertTrue(e.getMessage().contains(part), e.getMessage());
        assertEquals(0, target.cluster.liveKeys());
    }

    @Test
    void onlyAnUnusedPlaceBeginsAnEmptyDatabase() throws Exception {
        checkNoStart(backups, false, "does not exist. Mount its volume");
        checkNoStart(Files.createDirectory(backups), true, "there is no backup");
        checkNoStart(backups.resolve("shop.backup"), false, "does not exist");
        process().poll();
        checkNoStart(backups.getParent(), false, "is not empty (backups)");
        Files.delete(Path.of(StoredBackups.list(backups.toString()).get(0)));
        checkNoStart(backups, false, "is not empty (.flotilla-owner)");
        Files.move(backups.resolve(".flotilla-owner"), backups.resolve("lost+found"));
        assertFalse(restoreIfMissing(backups.toString(), false, newDatabase()));
        check(target.session(), "SHOW TABLES", "");
    }

    @Test
    void databaseThatAToolHasCreatedDoesNotHideAMissingPlace() throws Exception {
        target.session();
        RestoreSource home = new RestoreSource(backups + "/", RestoreSource.Mode.HOME, false);
        SQLException e =
                assertThrows(SQLException.class, () -> StartedDatabase.start(home, newDatabase(), clock(nowNs::get)));
        assertTrue(e.getMessage().contains("does not exist"), e.getMessage());
        check(target.session(), STATE, "");
    }

    @Test
    void placeIsNotRestoredBesideItsOwner() throws Exception {
        process().poll();
        RestoreSource home = new RestoreSource(backups + "/", RestoreSource.Mode.HOME, false);
        RestoreTarget second = new RestoreTarget(source.cluster.process(), "shop", SqlFixture.USER, "secret", false);
        SQLException e = assertThrows(SQLException.class, () -> StartedDatabase.start(home, second, clock(nowNs::get)));
        assertTrue(e.getMessage().contains("--backups main=" + backups), e.getMessage());
    }

    @Test
    void changeOfTheRetentionKeepsTheLogAndTheBackups() throws Exception {
        source.cluster.withHistory(1);
        run(session, "CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1h', 3, '5s')");
        BackupScheduler process = process();
        process.poll();
        schedule(31);
        check(
                session,
                "SELECT STATE, SCHEDULE LIKE '%keeping 31, and its changes every 5 s' FROM FLOTILLA_BACKUP_STATUS()",
                "DONE,TRUE");

        Files.move(backups, backups.resolveSibling("away"));
        schedule(32);
        process.poll();
        checkFailure(session, "have vanished");
        assertFalse(Files.exists(backups));
    }

    @Test
    void scheduleOfAChosenStateDeletesNoBackupThatALaterOneHasKept() throws Exception {
        source.cluster.withHistory(1);
        target.cluster.withHistory(1 << 20);
        schedule(1);
        BackupScheduler process = process();
        process.poll();
        RestorePoint early = RestorePoint.newest(new RunHistory(BackupPaths.place(backups.toString())));
        schedule(31);
        for (int hour = 0; hour < 2; hour++) {
            nowMs.addAndGet(HOUR_MS);
            process.poll();
        }
        early.choose(DatabaseIdentity.draw(), nowMs.addAndGet(HOUR_MS));
        restoreIfMissing(backups.toString(), true, newDatabase());
        KeySpace keys = target.cluster.process();
        try (BackupScheduler successor = new BackupScheduler(() -> keys, clock(nowNs::get))) {
            for (int hour = 0; hour < 2; hour++) {
                nowMs.addAndGet(HOUR_MS);
                successor.poll();
            }
        }
        assertEquals(List.of(1, 2, 3, 5), numbers());
    }

    @Test
    void settingBackupsGivesEachScheduleALog() throws Exception {
        String hasLog =
                "SELECT SCHEDULE LIKE 'every 3600 s%keeping 3, and its changes every 10 s' FROM FLOTILLA_BACKUP_STATUS()";
        check(session, hasLog, "FALSE");
        StartedDatabase.start(
                new RestoreSource(backups + "/", RestoreSource.Mode.HOME, false),
                new RestoreTarget(source.cluster.process(), "main", SqlFixture.USER, "secret", false),
                clock(nowNs::get));
        check(session, hasLog, "TRUE");
        run(session, "CALL FLOTILLA_UNSCHEDULE_BACKUP()");
        schedule(3);
        check(session, hasLog, "TRUE");
    }

    private void checkCostsEverything(boolean expected) throws SQLException {
        check(
                session,
                "SELECT UNSAVED_SECONDS IS NULL, MESSAGE LIKE '%would cost everything%' FROM FLOTILLA_BACKUP_STATUS()",
                expected ? "TRUE,TRUE" : "FALSE,FALSE");
        assertEquals(expected, BackgroundWork.of(source.cluster.process()).backupLogLagMs() == Long.MAX_VALUE);
    }

    @Test
    void totalLossCostsEverythingWhileNoRestoreWouldWork() throws Exception {
        checkCostsEverything(true);
        BackupScheduler process = process();
        process.poll();
        checkCostsEverything(false);
        Path away = Files.move(backups, backups.resolveSibling("away"));
        pollLater(process);
        checkCostsEverything(true);
        Files.move(away, backups);

        duringBackup(() -> {
            throw new IllegalStateException("no room");
        });
        nowMs.addAndGet(HOUR_MS);
        process.poll();
        checkFailure(session, "no room");
        checkCostsEverything(false);
        Files.writeString(Path.of(StoredBackups.list(backups.toString()).get(0)), "FLOTILLA");
        for (int check = 0; check < 2; check++) {
            nowMs.addAndGet(10_000);
            process.poll();
            checkCostsEverything(true);
        }
        pollLater(process);
        checkCostsEverything(false);
    }

    @Test
    void wrongSchedulesAreExplained() {
        for (String arguments : List.of(
                "'d', 'hourly', 1",
                "'d', '0s', 1",
                "'d', NULL, 1",
                "'d', '1h', 0",
                "'', '1h', 1",
                "'gs://b/a', '1h', 1",
                "'s3:/bucket', '1h', 1")) {
            String message = fails(session, "CALL FLOTILLA_SCHEDULE_BACKUP(" + arguments + ")")
                    .getMessage();
            assertTrue(message.matches("(?s).*(is no interval|must be from 1|is empty|cannot use).*"), message);
        }
    }

    @Test
    void newDatabaseIsFilledOnceAndContinuesTheSchedule() throws Exception {
        process().poll();

        assertTrue(restoreIfMissing(backups.toString(), false, newDatabase()));
        SqlSession restored = target.session();
        run(restored, "INSERT INTO T VALUES 2");
        assertTrue(restoreIfMissing(backups.toString(), false, newDatabase()));
        check(restored, "SELECT SUM(ID) FROM T", "3");
        check(restored, STATE, "DONE");
    }

    @Test
    void processThatPausesDuringItsRestoreAcceptsThatOfAnother() throws Exception {
        process().poll();
        AtomicLong commits = new AtomicLong();
        target.cluster.beforeEachCommit(() -> {
            // The lease, the record of the restore, and then the keys.
            if (commits.incrementAndGet() == 3) {
                FirstRestore second = new FirstRestore(
                        from(backups.toString(), false),
                        newDatabase(),
                        clock(() -> nowNs.addAndGet(JobRegistry.LEASE_NS)));
                assertDoesNotThrow(() -> {
                    assertTrue(second.run());
                    run(target.session(), "INSERT INTO T VALUES 2");
                });
            }
        });
        assertTrue(new FirstRestore(from(backups.toString(), false), newDatabase(), clock(() -> 0)).run());
        check(target.session(), "SELECT SUM(ID) FROM T", "3");
    }

    @Test
    void damagedBackupCreatesNoEmptyDatabase() throws Exception {
        process().poll();
        Files.write(Path.of(StoredBackups.list(backups.toString()).get(0)), new byte[] {1});
        SQLException e =
                assertThrows(SQLException.class, () -> restoreIfMissing(backups.toString(), false, newDatabase()));
        assertTrue(e.getMessage().contains("is no backup"), e.getMessage());
    }

    @Test
    void copyHasNoSchedule() throws Exception {
        process().poll();
        List<String> notes = new ArrayList<>();
        BackupListener listener = new BackupListener() {
            @Override
            public void progress(String phase, long doneKeys, long totalKeys, long doneBytes) {}

            @Override
            public void note(String message) {
                notes.add(message);
            }
        };
        StoredBackups.verify(backups.toString(), null, listener).restore(newDatabase(), 1, listener);
        check(target.session(), STATE, "");
        assertTrue(notes.get(0).contains("has no schedule"), notes.toString());
    }

    @Test
    void refusedDeletionIsAWarningAndIsRepeatedWithoutABackup() throws Exception {
        try (FakeBucket bucket = new FakeBucket().useInThisProcess()) {
            bucket.inject("DELETE", 1, FakeBucket.error(403, "AccessDenied"));
            run(session, "CALL FLOTILLA_SCHEDULE_BACKUP('" + bucket.location("shop") + "', '1h', 1)");
            BackupScheduler process = process();
            process.poll();
            nowMs.addAndGet(HOUR_MS);
            process.poll();
            String status =
                    "SELECT STATE, MESSAGE LIKE '%/000002-%WARNING%AccessDenied%' FROM FLOTILLA_BACKUP_STATUS()";
            check(session, status, "DONE,TRUE");
            List<String> both = StoredBackups.list(bucket.location("shop"));
            pollLater(process);
            check(session, status, "DONE,FALSE");
            assertEquals(both.subList(1, 2), StoredBackups.list(bucket.location("shop")));
        }
    }

    @Test
    void errorOfTheJvmFailsTheScheduleWithItsCause() throws SQLException {
        duringBackup(() -> {
            throw new NoClassDefFoundError("gone");
        });
        process().poll();
        checkFailure(session, "NoClassDefFoundError: gone");
    }

    @Test
    void logThatOutgrowsTheDatabaseCausesABackup() throws Exception {
        source.cluster.withHistory(1);
        run(session, "CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1h', 3, '10s')");
        BackupScheduler process = process();
        process.poll();
        process.pollLogs(false);
        new AutonomousTransactions(source.cluster.process()).run(transaction -> {
            LogState log = LogState.find(transaction, 1);
            log.withSize(log.sizeBytes() + (64 << 20)).store(transaction, 1);
            return 0;
        });
        process.poll();
        process.poll();
        assertEquals(List.of(1, 2), numbers());
    }

    @Test
    @Timeout(60)
    void restoreRenewsItsLeaseDuringASlowStep() throws Exception {
        process().poll();
        Thread test = Thread.currentThread();
        AtomicLong commits = new AtomicLong();
        CompletableFuture<String> renewer = new CompletableFuture<>();
        target.cluster.beforeEachCommit(() -> {
            if (Thread.currentThread() != test) {
                renewer.complete(Thread.currentThread().getName());
            } else if (commits.incrementAndGet() == 2) {
                assertEquals("flotilla-restore-lease", renewer.join());
            }
        });
        assertTrue(restoreIfMissing(backups.toString(), true, newDatabase()));
    }
}
