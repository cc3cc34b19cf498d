package org.flotilladb.engine.internal.batch;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.job.JobSchedule;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.jspecify.annotations.Nullable;

/**
 * Starts the scheduled jobs of one database when they are due, and continues the jobs in batches that have lost their owner. It polls
 * only while the database has schedules or such jobs. Thread-safe.
 */
public final class BatchScheduler {
    private static final long MIN_POLL_MS = 1000;

    /** Also the time after which this process notices a job that another one has started. */
    private static final long MAX_POLL_MS = 10_000;

    private static final int MAX_UNSUITED = 1000;

    private final FlotillaDatabase database;
    private final JobRegistry jobs;

    /** The statements for which this process lacks the settings or classes. */
    private final Set<String> unsuited = ConcurrentHashMap.newKeySet();

    /** Guarded by this. */
    private @Nullable Future<?> nextPoll;

    public BatchScheduler(FlotillaDatabase database) {
        this.database = database;
        this.jobs = database.jobs();
    }

    /** Called when the catalog has a new version, as after each new schedule and each call of FLOTILLA_IN_BATCHES. */
    public void look() {
        try {
            if (readWork().isEmpty()) {
                return;
            }
        } catch (KeySpaceException e) {
            // The poll tries again.
        }
        pollAfter(MIN_POLL_MS);
    }

    private record OpenWork(List<JobRecord> jobs, List<JobSchedule> schedules) {
        boolean isEmpty() {
            return jobs.isEmpty() && schedules.isEmpty();
        }
    }

    private OpenWork readWork() {
        return database.transactions()
                .read(reader ->
                        new OpenWork(jobs.unfinished(reader, JobKind.BATCHES), JobSchedule.all(reader, database.id())));
    }

    /** An earlier poll that is already planned stays, or a series of DDL statements could delay it forever. */
    private synchronized void pollAfter(long delayMs) {
        nextPoll = jobs.runEarlier(nextPoll, delayMs, this::pollAndRepeat);
    }

    private void pollAndRepeat() {
        synchronized (this) {
            nextPoll = null;
        }
        long delayMs = MAX_POLL_MS;
        try {
            delayMs = poll();
        } catch (KeySpaceException e) {
            delayMs = e.kind() == FailureKind.CLOSED ? 0 : delayMs;
        } finally {
            if (delayMs > 0) {
                pollAfter(delayMs);
            }
        }
    }

    /** Returns the time until the next poll, or 0 if none is needed. */
    private long poll() {
        OpenWork work = readWork();
        work.jobs.forEach(this::continueIfAbandoned);
        long delayMs = work.jobs.isEmpty() ? MAX_POLL_MS : MIN_POLL_MS;
        for (JobSchedule schedule : work.schedules) {
            long dueInMs = schedule.dueInMs(System.currentTimeMillis());
            if (dueInMs == 0 && work.jobs.stream().noneMatch(job -> job.id() == schedule.job())) {
                start(schedule);
            }
            delayMs = Math.min(delayMs, Math.max(MIN_POLL_MS, dueInMs));
        }
        return work.isEmpty() ? 0 : delayMs;
    }

    private void continueIfAbandoned(JobRecord record) {
        BatchCheckpoint checkpoint = runnable(record.checkpoint());
        LeasedJob job = checkpoint == null ? null : jobs.tryTakeOver(record.id());
        if (checkpoint != null && job != null) {
            run(job, checkpoint);
        }
    }

    private @Nullable BatchCheckpoint runnable(byte[] stored) {
        BatchCheckpoint checkpoint = BatchCheckpoint.of(stored);
        return checkpoint == null || unsuited.contains(checkpoint.statement().sql()) ? null : checkpoint;
    }

    /** The transaction writes the schedule, so one of several processes wins. */
    private void start(JobSchedule seen) {
        BatchCheckpoint checkpoint = runnable(seen.firstCheckpoint());
        if (checkpoint == null) {
            return;
        }
        long id = jobs.reserveId(JobKind.BATCHES);
        LeasedJob[] recorded = new LeasedJob[1];
        database.transactions().run(transaction -> {
            recorded[0] = null;
            JobSchedule now = JobSchedule.find(transaction, database.id(), seen.name());
            if (now != null
                    && now.job() == seen.job()
                    && Arrays.equals(now.firstCheckpoint(), seen.firstCheckpoint())) {
                // Frequent runs would displace all other jobs from the history.
                jobs.purge(transaction, now.job());
                now.started(id, System.currentTimeMillis()).store(transaction, database.id());
                recorded[0] =
                        jobs.record(transaction, id, JobKind.BATCHES, now.sql(), now.user(), now.firstCheckpoint());
            }
            return 0;
        });
        if (recorded[0] != null) {
            run(jobs.own(recorded[0]), checkpoint);
        }
    }

    private void run(LeasedJob job, BatchCheckpoint checkpoint) {
        CompletableFuture<Long> unused = new BatchJob(database, job, checkpoint, false)
                .start()
                .whenComplete((rows, failure) -> {
                    if (failure instanceof BatchJob.UnsuitedException && unsuited.size() < MAX_UNSUITED) {
                        unsuited.add(checkpoint.statement().sql());
                    }
                });
    }
}
