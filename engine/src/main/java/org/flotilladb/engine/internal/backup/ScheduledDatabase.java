package org.flotilladb.engine.internal.backup;

import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.function.LongSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.internal.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.guard.FeatureGuard;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the scheduled backups of one database. One transaction records a job and names it in the state of the schedule. While that job has
 * an owner, no other process begins one. One thread calls {@link #backUpIfDue}; another one may call {@link #close}.
 */
final class ScheduledDatabase {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledDatabase.class);

    private final BackupSource source;
    private final LongSupplier nowMs;
    private final byte[] stateKey;
    private volatile boolean closed;

    ScheduledDatabase(BackupSource source, LongSupplier nowMs) {
        this.source = source;
        this.nowMs = nowMs;
        this.stateKey = CatalogKeys.backupScheduleState(source.id());
    }

    private ScheduleState state(KeyTransaction transaction) {
        return ScheduleState.of(transaction.get(stateKey));
    }

    void backUpIfDue(BackupSchedule schedule) {
        ScheduleState state = source.transactions().read(this::state);
        if (!state.isDue(schedule, nowMs.getAsLong())) {
            return;
        }
        JobRecord last = state.job() == 0 ? null : source.jobs().find(state.job());
        LeasedJob job = last == null || last.hasEnded()
                ? begin(schedule, state)
                : source.jobs().tryTakeOver(last.id());
        if (job != null) {
            try (job) {
                run(schedule, job);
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

    private void run(BackupSchedule schedule, LeasedJob job) {
        Path directory = Path.of(schedule.directory());
        BackupInfo info = null;
        String failure = null;
        try {
            // The setting names a path on the machine of a node.
            new FeatureGuard(source.transactions().keySpace()).checkAllowed("A schedule for backups");
            info = new BackupJob(source, 0, (phase, doneKeys, totalKeys, doneBytes) -> {})
                    .runScheduled(job, directory, nowMs.getAsLong(), DatabaseBackups.DEFAULT_THREADS);
            BackupErrors.converted(
                    directory,
                    () -> BackupDirectory.keepNewest(
                            directory, schedule.keep(), Instant.ofEpochMilli(schedule.sinceMs())));
            LOG.info("Wrote {}: {}", info.file(), info.summary());
        } catch (SQLException | RuntimeException e) {
            if (closed) {
                // The job has no owner then, so the next process begins again at once.
                return;
            }
            failure = e instanceof SQLException ? e.getMessage() : e.toString();
            LOG.error("The scheduled backup of the database {} has failed: {}", source.name(), failure);
        }
        end(job, info, failure);
    }

    /** The state and the job change together. Otherwise another process could see an ended job whose backup is still due. */
    private void end(LeasedJob job, BackupInfo info, String failure) {
        source.transactions().run(transaction -> {
            transaction.makesRoom();
            ScheduleState state = state(transaction);
            if (state.job() == job.id()) {
                state = info == null ? state : state.succeeded(info);
                transaction.put(
                        stateKey, (failure == null ? state : state.failed(nowMs.getAsLong(), failure)).toBytes());
            }
            try {
                if (failure == null) {
                    job.finish(transaction);
                } else {
                    job.fail(transaction, failure, false);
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
        source.jobs().close();
    }
}
