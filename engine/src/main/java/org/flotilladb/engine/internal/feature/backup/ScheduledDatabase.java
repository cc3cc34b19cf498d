package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.BackupRetention;
import org.flotilladb.engine.internal.feature.backup.file.BackupSeries;
import org.flotilladb.engine.internal.feature.backup.file.DamagedBackupException;
import org.flotilladb.engine.internal.feature.backup.file.LogFile;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.RunMark;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.DirectoryPlace;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the scheduled backups of one database. One transaction records a job and names it in the state of the schedule. While that job has
 * an owner, no other process begins one. Thread-safe.
 */
final class ScheduledDatabase {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledDatabase.class);

    private static final long CHECK_DIRECTORY_MS = 5000;
    /** Providers charge for each request. */
    private static final long CHECK_BUCKET_MS = 30_000;

    private static final int CHECKED_FILES = 200;
    private static final int CHECKED_BUCKET_FILES = 3;

    /** A long history has thousands of files to list, so checks take at most this part of the time. */
    private static final int CHECK_TIME_DIVISOR = 20;

    /** A smaller log is restored so fast that it is no reason for a backup. */
    private static final long LARGE_LOG_BYTES = 64L << 20;

    /** Held during a backup, for which {@link #close} does not wait. */
    private final Object following = new Object();

    private final BackupSource source;
    private final ScheduleHost host;
    private final LongSupplier nowMs;
    private final BackupClock clock;
    private final byte[] stateKey;
    private volatile boolean closed;
    private long checkedMs;
    private long checkPauseMs;
    private long tidiedMs;
    private BackupSchedule checkedSchedule;
    private long formerTriedMs;
    private int nextFile;

    /** Up to which an overtaken run is known to have no commits. */
    private long quietTs;

    /** As which the database has last been admitted to its place, or 0.  */
    private volatile long lastRun;

    /** Null while the schedule has none. */
    private volatile BackupLog log;

    ScheduledDatabase(BackupSource source, ScheduleHost host, BackupClock clock) {
        this.host = host;
        this.source = source;
        this.nowMs = source.nowMs();
        this.clock = clock;
        this.stateKey = CatalogKeys.backupScheduleState(source.id());
    }

    private ScheduleState state(KeyTransaction transaction) {
        return ScheduleState.of(transaction.get(stateKey));
    }

    /** Starts or ends the log. */
    synchronized void runLog(boolean isWanted, boolean hasThread) {
        if (isWanted && !closed && log == null) {
            BackupLog next = new BackupLog(source, host);
            if (hasThread) {
                next.start();
            }
            log = next;
        } else if (!isWanted && log != null) {
            log.close();
            log = null;
        }
    }

    /** Also takes the backup at which the log begins, because a short program may never reach it. */
    void storeChanges(BackupSchedule schedule, boolean isLast) {
        BackupLog running = log;
        if (running == null) {
            return;
        }
        SavedSettings.save(source);
        // The first attempt may find that the log cannot continue.
        for (int attempt = 0; attempt == 0 || (attempt == 1 && lacksLog(schedule)); attempt++) {
            if (lacksLog(schedule)) {
                follow(schedule);
            }
            running.follow(isLast);
        }
    }

    /** A log begins at a full backup. */
    private boolean lacksLog(BackupSchedule schedule) {
        return schedule.hasLog() && source.transactions().read(reader -> LogState.find(reader, source.id())) == null;
    }

    /** Takes a backup or checks the place, if either is due. */
    void follow(BackupSchedule schedule) {
        synchronized (following) {
            backUpOrCheck(schedule);
        }
    }

    private void backUpOrCheck(BackupSchedule schedule) {
        ScheduleState state = source.transactions().read(this::state);
        boolean isCheckDue =
                !schedule.equals(checkedSchedule) || Math.abs(nowMs.getAsLong() - checkedMs) >= checkPauseMs;
        boolean isBackupDue =
                state.isDue(schedule, nowMs.getAsLong()) || (state.failedMs() == 0 && logNeedsBackup(schedule, state));
        if (!isCheckDue && (!isBackupDue || !state.problem().isEmpty())) {
            return;
        }
        SavedSettings.save(source);
        if (Passphrase.isGiven() || state.hasEncryptedBackup()) {
            source.changeIntent(intent -> intent.encrypted(true));
        }
        if (!schedule.equals(checkedSchedule) || Math.abs(nowMs.getAsLong() - tidiedMs) >= ScheduleState.MAX_RETRY_MS) {
            recordCheck(state, tidy(schedule, state, !state.warning().isEmpty(), false));
            state = source.transactions().read(this::state);
        }
        long beganNs = clock.nanoTime().getAsLong();
        ScheduleState checked = checkPlace(schedule, state, isBackupDue);
        long usualMs = BackupPaths.isBucket(schedule.directory()) && !checked.hasFailed()
                ? CHECK_BUCKET_MS
                : CHECK_DIRECTORY_MS;
        long tookMs = checked.hasFailed()
                ? 0
                : TimeUnit.NANOSECONDS.toMillis(clock.nanoTime().getAsLong() - beganNs);
        checkPauseMs = Math.min(ScheduleState.MAX_RETRY_MS, Math.max(usualMs, CHECK_TIME_DIVISOR * tookMs));
        checkedMs = nowMs.getAsLong();
        checkedSchedule = schedule;
        if (isBackupDue && checked.problem().isEmpty()) {
            backUp(schedule, state);
        } else {
            recordCheck(state, checked);
        }
        backUpToFormerPlace(schedule);
    }

    /** While a move fails, the former place gets the backups of a schedule without a log. {@link BackupLog} does the same for a log. */
    private void backUpToFormerPlace(BackupSchedule schedule) {
        BackupSchedule former = formerSchedule();
        if (former == null || (former.hasLog() && schedule.hasLog())) {
            return;
        }
        long intervalMs = 1000 * former.intervalSeconds();
        if (Math.abs(nowMs.getAsLong() - formerTriedMs) < Math.min(intervalMs, ScheduleState.MAX_RETRY_MS)) {
            return;
        }
        formerTriedMs = nowMs.getAsLong();
        try {
            BackupErrors.converted(former.directory(), () -> {
                BackupSeries.Backup last = requireFormerPlace(former)
                        .lastBackup(source.ownership(false).identity().id());
                if (last == null || Math.abs(nowMs.getAsLong() - last.timeMs()) >= intervalMs) {
                    write(former, null);
                    deleteOld(
                            former,
                            new RunHistory(former.place()),
                            source.ownership(false).identity().id());
                }
                return null;
            });
        } catch (SQLException e) {
            LOG.warn(
                    "The former backup location of the database {} gets no backup either: {}",
                    source.name(),
                    e.getMessage());
        }
    }

    private BackupSchedule formerSchedule() {
        return source.transactions().read(reader -> BackupSchedule.findFormer(reader, source.id()));
    }

    private RunHistory requireFormerPlace(BackupSchedule former) throws IOException, SQLException {
        AllowedPlaces.check(host.keySpace(), former.place(), host::allowedPlaces);
        RunHistory history = new RunHistory(former.place());
        if (history.backups().newest() == null) {
            throw BackupErrors.refused("There is no backup in " + former.directory() + ".");
        }
        source.ownership(true).require(history, false);
        return history;
    }

    /** A restore should not read more changes than the database has data. */
    private boolean logNeedsBackup(BackupSchedule schedule, ScheduleState state) {
        LogState stored = source.transactions().read(reader -> LogState.find(reader, source.id()));
        return schedule.hasLog()
                && (stored == null || stored.sizeBytes() > Math.max(LARGE_LOG_BYTES, state.sizeBytes()));
    }

    /** @param isBackupDue whether it only matters that the database may write */
    private ScheduleState checkPlace(BackupSchedule schedule, ScheduleState state, boolean isBackupDue) {
        try {
            return BackupErrors.converted(schedule.directory(), () -> {
                RunHistory history = requirePlace(schedule, state, false);
                if (isOutdated(schedule, history)) {
                    return state.checked(
                            "The history in " + history.place() + " has forked: another run has commits that this"
                                    + " database lacks, and a start without data restores that run. If this is an old directory,"
                                    + " close it. If it is the right one: " + RunHistory.takeOverCall(history.place()));
                }
                if (isBackupDue || (state.failedMs() != 0 && (state.isLost() || state.backupMs() == 0))) {
                    return state.checked("");
                }
                ScheduleState found = checkFiles(schedule, history, state);
                // Another finding must not delay the next attempt.
                return state.failedMs() != 0 && found.isLost()
                        ? state.checked("").lost()
                        : found;
            });
        } catch (SQLException | RuntimeException | Error e) {
            return state.checked(e instanceof SQLException ? e.getMessage() : e.toString());
        }
    }

    /** An overtaken run without commits takes no backup, because that would make it a rival of the database. */
    private boolean isOutdated(BackupSchedule schedule, RunHistory history) throws IOException {
        if (!history.isOvertaken(lastRun)) {
            return false;
        } else if (schedule.hasLog() && !lacksLog(schedule)) {
            // The next file shows any commit.
            return true;
        }
        try {
            KeyHistory own = host.keySpace().history();
            BackupKeys keys = new BackupKeys(source.id());
            long nowTs = own.now();
            boolean[] hasCommit = {false};
            own.changes(
                    CatalogKeys.all(source.id()),
                    Math.max(quietTs, history.endTs(lastRun)),
                    nowTs,
                    false,
                    page -> hasCommit[0] |= page.stream().anyMatch(version -> keys.isOfUser(version.key())));
            quietTs = hasCommit[0] ? quietTs : nowTs;
            return !hasCommit[0];
        } catch (KeySpaceException e) {
            if (e.kind() != FailureKind.NO_HISTORY && e.kind() != FailureKind.REFUSED) {
                throw e;
            }
            // In doubt, a fork is better than commits without a backup.
            return false;
        }
    }

    /** Checks that a start without data would restore this database, with the decision of that start. */
    private ScheduleState checkFiles(BackupSchedule schedule, RunHistory history, ScheduleState state)
            throws IOException {
        long own = source.ownership(false).identity().id();
        // The backups of commit 71d5b55e have no run.
        long run = history.writers().equals(Set.of(0L)) ? 0 : own;
        String rivalry = history.describeRivalry(run);
        BackupSeries backups = history.backups();
        String loss = "The last backup is damaged, or was removed from " + history.place() + ".";
        if (backups.newest() != null
                && backups.newest().path().equals(backups.last())
                && BackupDirectory.reaches(backups.members(), state.backupMs())) {
            try {
                RestorePoint point = RestorePoint.endOf(history, run);
                if (!rivalry.isEmpty()) {
                    return state.checked("This is the run " + Long.toHexString(run) + ". " + rivalry);
                }
                // Another run without rivals has the same commits.
                boolean isChosen = FirstRestore.choose(history).run() == run;
                checkSomeFiles(point);
                if (isChosen && !point.isOf(source.startName())) {
                    return state.withoutBackup();
                }
                String folders = ClusterPlace.of(host, clock).checkOtherFolders(source, schedule);
                return state.checked(
                        folders.isEmpty() ? host.checkAtOtherNodes(source.id(), state.backupMs()) : folders);
            } catch (DamagedBackupException e) {
                loss = e.getMessage();
            }
        }
        return state.failed(
                        nowMs.getAsLong(),
                        (rivalry + " " + loss + " The next backup follows within five minutes.").strip())
                .lost();
    }

    /** Reads the headers and trailers of the log in turns, because it has thousands of files. */
    private void checkSomeFiles(RestorePoint point) throws IOException {
        List<LogFile> files = point.log().stream()
                .filter(file -> file.content() != LogFile.Content.EMPTY)
                .toList();
        int count = point.place() instanceof DirectoryPlace ? CHECKED_FILES : CHECKED_BUCKET_FILES;
        for (int i = 0; i < Math.min(count, files.size()); i++) {
            nextFile = (nextFile + 1) % files.size();
            try {
                BackupFile.read(files.get(nextFile).in(point.place()));
            } catch (NoSuchFileException e) {
                // The next listing shows whether a restore needs it.
            }
        }
    }

    private void recordCheck(ScheduleState before, ScheduleState after) {
        if (after.equals(before) || closed) {
            return;
        }
        source.transactions().run(transaction -> {
            if (state(transaction).equals(before)) {
                transaction.makesRoom();
                transaction.put(stateKey, after.toBytes());
            }
            return 0;
        });
        if (!after.warning().isEmpty() && !after.warning().equals(before.warning())) {
            LOG.warn("The backups of the database {} have a warning: {}", source.name(), after.warning());
        }
        if (!before.hasFailed() || !after.hasFailed() || after.failedMs() != before.failedMs()) {
            report(after);
        }
    }

    private void report(ScheduleState state) {
        if (state.hasFailed()) {
            LOG.error("The scheduled backup of the database {} has failed: {}", source.name(), state.message());
        }
    }

    private RunHistory requirePlace(BackupSchedule schedule, ScheduleState state, boolean isFrozen)
            throws IOException, SQLException {
        BackupPlace place = schedule.place();
        AllowedPlaces.check(host.keySpace(), place, host::allowedPlaces);
        RunHistory history = new RunHistory(place);
        if (state.backupMs() != 0 && history.hasVanished()) {
            throw BackupErrors.refused("The backups in " + place
                    + " have vanished, or this node does not share the location with the one that"
                    + " wrote them. Mount it again, or set a schedule for another location. To use it as it is: "
                    + RunHistory.takeOverCall(place));
        }
        source.requirePassphrase();
        lastRun = source.ownership(isFrozen).require(history, true).identity();
        return history;
    }

    private void backUp(BackupSchedule schedule, ScheduleState state) {
        JobRecord last = state.job() == 0 ? null : source.jobs().find(state.job());
        LeasedJob job = last == null || last.hasEnded()
                ? begin(schedule, state)
                : source.jobs().tryTakeOver(last.id());
        if (job != null) {
            try (job) {
                run(schedule, state, job);
            }
        }
    }

    /** Returns null if another process was faster. */
    private LeasedJob begin(BackupSchedule schedule, ScheduleState seen) {
        long id = source.jobs().reserveId(JobKind.BACKUP);
        String description = "by schedule to " + schedule.directory();
        LeasedJob[] job = new LeasedJob[1];
        source.transactions().run(transaction -> {
            job[0] = null;
            if (state(transaction).equals(seen)) {
                transaction.makesRoom();
                transaction.put(stateKey, seen.begun(id).toBytes());
                job[0] = source.jobs().record(transaction, id, JobKind.BACKUP, description, "", new byte[0]);
            }
            return 0;
        });
        return job[0] == null ? null : source.jobs().own(job[0]);
    }

    private void run(BackupSchedule schedule, ScheduleState before, LeasedJob job) {
        ScheduleState after = before.begun(job.id());
        LogState newLog = null;
        try {
            if (lacksLog(schedule)) {
                KeyHistory history = host.keySpace().history();
                history.hold(CatalogKeys.backupLogState(source.id()), history.now());
            }
            BackupInfo backup = write(schedule, job);
            after = after.succeeded(backup);
            newLog = schedule.hasLog()
                    ? LogState.beginningAt(
                            backup, source.ownership(false).identity().id())
                    : null;
            after = checkPlace(schedule, after, false);
        } catch (SQLException | RuntimeException | Error e) {
            if (closed) {
                // The job has no owner then, so the next process begins again at once.
                return;
            }
            after = after.failed(nowMs.getAsLong(), e instanceof SQLException ? e.getMessage() : e.toString());
        }
        report(after);
        boolean hasMoved = after.failedMs() == 0 && formerSchedule() != null;
        end(job, after, newLog);
        if (hasMoved) {
            // The former place has the commits since the start of the backup, so the new one gets them before the mark.
            Optional.ofNullable(log).ifPresent(running -> running.follow(false));
            host.keySpace().releaseHolds(CatalogKeys.formerLogState(source.id()));
        }
        if (after.failedMs() == 0) {
            recordCheck(after, tidy(schedule, after, true, false));
        }
    }

    /** @param job null if the key space is frozen */
    private BackupInfo write(BackupSchedule schedule, LeasedJob job) throws SQLException {
        BackupInfo info = new BackupJob(source, 0, (phase, doneKeys, totalKeys, doneBytes) -> {})
                .runScheduled(job, schedule.place(), DatabaseBackups.DEFAULT_THREADS);
        LOG.info("Wrote {}: {}", info.file(), info.summary());
        return info;
    }

    /** Marks the former place, and deletes old files. Their failures are warnings, because another backup would not help. */
    private ScheduleState tidy(BackupSchedule schedule, ScheduleState state, boolean deletes, boolean isFrozen) {
        tidiedMs = nowMs.getAsLong();
        long run = source.ownership(isFrozen).identity().id();
        String former = state.formerPlace();
        String warning = "";
        try {
            // Until the new place has a backup, the former one has the newest state.
            if (!former.isEmpty()
                    && state.backupMs() != 0
                    && BackupErrors.converted(former, () -> markMoved(state.formerPlace(), schedule, run))) {
                former = "";
            }
        } catch (SQLException e) {
            warning = "A start from the former location would restore an old state. " + e.getMessage();
        }
        try {
            BackupErrors.converted(schedule.directory(), () -> {
                if (deletes) {
                    deleteOld(schedule, requirePlace(schedule, state, isFrozen), run);
                }
                return null;
            });
        } catch (SQLException e) {
            warning += " Old files are not deleted yet. " + e.getMessage();
        }
        return state.tidied(warning.strip(), former);
    }

    private static void deleteOld(BackupSchedule schedule, RunHistory history, long run) throws IOException {
        if (history.writers().contains(run) && history.rivals(run).isEmpty()) {
            new BackupRetention(schedule.keep(), schedule.intervalSeconds(), schedule.sinceMs()).deleteOld(history);
        }
    }

    /** Returns false while the former place has vanished, because it may return. */
    private boolean markMoved(String former, BackupSchedule schedule, long run) throws IOException, SQLException {
        BackupPlace place = BackupPaths.place(former);
        AllowedPlaces.check(host.keySpace(), place, host::allowedPlaces);
        RunHistory history = new RunHistory(place);
        if (history.writers().contains(run) && !place.isSameAs(schedule.place())) {
            history.add(source.mark(RunMark.Kind.MOVED, run), schedule.directory());
        }
        return !history.hasVanished();
    }

    void prepareLast() {
        // The serial number tells a directory from an older copy of it.
        source.ownership(false).next();
        SavedSettings.save(source);
    }

    Optional<BackupSchedules.LastFailure> takeLast(BackupSchedule schedule, boolean acceptsVanished) {
        ScheduleState state = source.transactions().read(this::state);
        ScheduleState after = state;
        try {
            if (acceptsVanished && state.hasFailed()) {
                LOG.error(
                        "Trying the last backup in {} despite its failure. Check that the next start restores from there: {}",
                        schedule.directory(),
                        state.message());
            }
            RunHistory history = BackupErrors.converted(
                    schedule.directory(),
                    () -> requirePlace(schedule, acceptsVanished ? ScheduleState.NEW : state, true));
            // After a failure the log may lack a file, or its backup.
            if (state.failedMs() != 0
                    || history.backups().last() == null
                    || !new BackupLog(source, host).endFrozen(false)) {
                after = state.succeeded(write(schedule, null));
            }
        } catch (SQLException e) {
            boolean isRefused = FailureKind.REFUSED.sqlState().equals(e.getSQLState())
                    || e.getErrorCode() == ErrorCode.ACCESS_DENIED_TO_CLASS_1;
            return Optional.of(new BackupSchedules.LastFailure(
                    e.getMessage() + endInFormerPlace(), state.backupMs() != 0 && !isRefused));
        }
        // A process that ends has no time for the thousands of files of a log.
        String warning = tidy(schedule, after, !schedule.hasLog(), true).warning();
        if (!warning.isEmpty()) {
            LOG.warn("The backups of the database {} have a warning: {}", source.name(), warning);
        }
        return Optional.empty();
    }

    /** Returns a sentence for the message of a last backup that has failed; empty unless the schedule is moving. */
    private String endInFormerPlace() {
        BackupSchedule former = formerSchedule();
        if (former == null) {
            return "";
        }
        try {
            BackupErrors.converted(former.directory(), () -> requireFormerPlace(former));
            if (!new BackupLog(source, host).endFrozen(true)) {
                write(former, null);
            }
            return " The former location " + former.directory() + " has all commits.";
        } catch (SQLException e) {
            return " The former location has failed, too. " + e.getMessage();
        }
    }

    /**
     * The state and the job change together. Otherwise another process could see an ended job whose backup is still due.
     *
     * @param newLog begins unless one runs; may be null
     */
    private void end(LeasedJob job, ScheduleState after, LogState newLog) {
        source.transactions().run(transaction -> {
            transaction.makesRoom();
            if (state(transaction).job() == job.id()) {
                transaction.put(stateKey, after.toBytes());
                if (after.failedMs() == 0) {
                    transaction.delete(CatalogKeys.formerLogState(source.id()));
                    transaction.delete(CatalogKeys.formerSchedule(source.id()));
                }
                if (newLog != null) {
                    Objects.requireNonNullElse(LogState.find(transaction, source.id()), newLog)
                            .withSize(0)
                            .store(transaction, source.id());
                }
            }
            try {
                if (after.failedMs() == 0) {
                    job.finish(transaction);
                } else {
                    job.fail(transaction, after.result(), false);
                }
            } catch (KeySpaceException e) {
                // The record of a cancelled job has ended already.
                if (e.kind() != FailureKind.CANCELLED) {
                    throw e;
                }
            }
            return 0;
        });
    }

    /** Ends a running backup. */
    void close() {
        closed = true;
        runLog(false, false);
        source.jobs().close();
    }
}
