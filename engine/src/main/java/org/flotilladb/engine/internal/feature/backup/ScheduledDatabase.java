package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.feature.backup.file.BackupRetention;
import org.flotilladb.engine.internal.feature.backup.file.PlaceSurvey;
import org.flotilladb.engine.internal.feature.backup.file.StoredLog;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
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

    /** A day of the log has thousands of files to list. */
    private static final long CHECK_LOG_MS = 300_000;

    /** Held during a backup, for which {@link #close} does not wait. */
    private final Object following = new Object();

    private final BackupSource source;
    private final ScheduleHost host;
    private final LongSupplier nowMs;
    private final byte[] stateKey;
    private volatile boolean closed;
    private volatile boolean isFailing;
    private long checkedMs;
    private long logCheckedMs;

    /** Null while the schedule has none. */
    private volatile BackupLog log;

    ScheduledDatabase(BackupSource source, ScheduleHost host, LongSupplier nowMs) {
        this.host = host;
        this.source = source;
        this.nowMs = nowMs;
        this.stateKey = CatalogKeys.backupScheduleState(source.id());
    }

    private ScheduleState state(KeyTransaction transaction) {
        return ScheduleState.of(transaction.get(stateKey));
    }

    boolean isFailing() {
        BackupLog running = log;
        return isFailing || (running != null && running.isFailing());
    }

    /** Starts or ends the thread of the log. */
    synchronized void runLog(boolean isWanted) {
        if (isWanted && !closed && log == null) {
            log = new BackupLog(source, host, nowMs);
            log.start();
        } else if (!isWanted && log != null) {
            log.close();
            log = null;
        }
    }

    /** Also takes the backup at which the log begins, because a short program may never reach it. */
    void storeChanges(BackupSchedule schedule) {
        BackupLog running = log;
        if (running != null) {
            if (lacksLog(schedule)) {
                follow(schedule);
            }
            running.follow();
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
        isFailing = state.hasFailed();
        long checkEveryMs = BackupPaths.isBucket(schedule.directory()) ? CHECK_BUCKET_MS : CHECK_DIRECTORY_MS;
        if (state.isDue(schedule, nowMs.getAsLong()) || (state.failedMs() == 0 && lacksLog(schedule))) {
            backUp(schedule, state);
        } else if (state.failedMs() == 0 && Math.abs(nowMs.getAsLong() - checkedMs) >= checkEveryMs) {
            recordCheck(state, checkPlace(schedule, state));
            checkedMs = nowMs.getAsLong();
        }
    }

    private ScheduleState checkPlace(BackupSchedule schedule, ScheduleState state) {
        try {
            PlaceSurvey survey =
                    BackupErrors.converted(schedule.directory(), () -> requirePlace(schedule, state, false));
            boolean hasBackup = survey.newest() != null
                    && survey.newest().path().equals(survey.last())
                    && BackupDirectory.reaches(survey.members(), state.backupMs());
            String loss = hasBackup
                    ? checkLog(schedule, survey)
                    : "The last backup is damaged, or was removed from " + schedule.directory() + ".";
            return loss.isEmpty()
                    ? state.checked(host.checkAtOtherNodes(source.id(), state.backupMs()))
                    : state.failed(nowMs.getAsLong(), loss + " The next backup follows within five minutes.");
        } catch (SQLException e) {
            return state.checked(e.getMessage());
        }
    }

    /** Returns an empty text unless a file is missing in the log of the newest backup. */
    private String checkLog(BackupSchedule schedule, PlaceSurvey survey) throws SQLException {
        if (!schedule.hasLog() || Math.abs(nowMs.getAsLong() - logCheckedMs) < CHECK_LOG_MS) {
            return "";
        }
        StoredLog.Stretch stored = BackupErrors.converted(
                schedule.directory(), () -> new StoredLog(survey.place()).after(survey.newest()));
        if (stored.missing() != null) {
            // The next check repeats the report if another process has changed the state in between.
            return stored.missing().getMessage();
        }
        logCheckedMs = nowMs.getAsLong();
        return "";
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
        report(after);
    }

    private void report(ScheduleState state) {
        isFailing = state.hasFailed();
        if (isFailing) {
            LOG.error("The scheduled backup of the database {} has failed: {}", source.name(), state.message());
        }
    }

    private PlaceSurvey requirePlace(BackupSchedule schedule, ScheduleState state, boolean isFrozen)
            throws IOException, SQLException {
        BackupPlace place = schedule.place();
        AllowedPlaces.check(host.keySpace(), place, host::allowedPlaces);
        PlaceSurvey survey = source.ownership(isFrozen).require(place);
        if (state.backupMs() != 0 && survey.members().isEmpty() && !survey.hasOwnerFile()) {
            throw BackupErrors.refused("The backups in " + place
                    + " have vanished, or this node does not share the place with the one that"
                    + " wrote them. Mount it again, or set a schedule for another place. To use it as it is: "
                    + PlaceOwnership.takeOverCall(place));
        }
        return survey;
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
            BackupInfo backup = write(schedule, before, job);
            after = after.succeeded(backup);
            newLog = schedule.hasLog()
                    ? LogState.beginningAt(
                            backup, source.ownership(false).identity().id())
                    : null;
            tidy(schedule, false);
            after = after.checked(host.checkAtOtherNodes(source.id(), after.backupMs()));
        } catch (SQLException | RuntimeException e) {
            if (closed) {
                // The job has no owner then, so the next process begins again at once.
                return;
            }
            after = after.failed(nowMs.getAsLong(), e instanceof SQLException ? e.getMessage() : e.toString());
        }
        report(after);
        end(job, after, newLog);
    }

    /** @param job null if the key space is frozen */
    private BackupInfo write(BackupSchedule schedule, ScheduleState state, LeasedJob job) throws SQLException {
        BackupPlace place = BackupErrors.converted(
                        schedule.directory(), () -> requirePlace(schedule, state, job == null))
                .place();
        BackupInfo info = new BackupJob(source, 0, (phase, doneKeys, totalKeys, doneBytes) -> {})
                .runScheduled(job, place, nowMs, DatabaseBackups.DEFAULT_THREADS);
        LOG.info("Wrote {}: {}", info.file(), info.summary());
        return info;
    }

    /** Marks the place as that of a schedule, and deletes old backups. */
    private void tidy(BackupSchedule schedule, boolean isFrozen) throws SQLException {
        BackupErrors.converted(schedule.directory(), () -> {
            PlaceSurvey survey = source.ownership(isFrozen).require(schedule.place());
            if (!survey.hasOwnerFile() && survey.newest() != null) {
                survey.handTo(survey.owner());
            }
            BackupRetention retention =
                    new BackupRetention(schedule.keep(), schedule.intervalSeconds(), schedule.sinceMs());
            retention.deleteOld(survey.place());
            // A process that ends has no time for thousands of files.
            if (!isFrozen) {
                retention.deleteOldLog(survey.place());
            }
            return null;
        });
    }

    void prepareLast() {
        source.ownership(false).identity();
    }

    Optional<BackupSchedules.LastFailure> takeLast(BackupSchedule schedule, boolean acceptsVanished) {
        ScheduleState state = source.transactions().read(this::state);
        try {
            if (acceptsVanished && state.hasFailed()) {
                LOG.error(
                        "Trying the last backup in {} despite its failure. Check that the next start restores from there: {}",
                        schedule.directory(),
                        state.message());
            }
            write(schedule, acceptsVanished ? ScheduleState.NEW : state, null);
        } catch (SQLException e) {
            boolean isRefused = FailureKind.REFUSED.sqlState().equals(e.getSQLState())
                    || e.getErrorCode() == ErrorCode.ACCESS_DENIED_TO_CLASS_1;
            return Optional.of(new BackupSchedules.LastFailure(e.getMessage(), state.backupMs() != 0 && !isRefused));
        }
        try {
            tidy(schedule, true);
        } catch (SQLException e) {
            LOG.warn("Old backups of the database {} remain: {}", source.name(), e.getMessage());
        }
        return Optional.empty();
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
                if (newLog != null && LogState.find(transaction, source.id()) == null) {
                    newLog.store(transaction, source.id());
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
        runLog(false);
        source.jobs().close();
    }
}
