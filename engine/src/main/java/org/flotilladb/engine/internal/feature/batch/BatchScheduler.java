package org.flotilladb.engine.internal.feature.batch;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.internal.alter.JobStatement;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.job.JobSchedule;
import org.flotilladb.engine.internal.job.JobSchedule.RunResult;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the scheduled jobs of one database when they are due, and continues the jobs in batches that have lost their owner. It polls
 * only while the database has schedules or such jobs. Thread-safe.
 */
public final class BatchScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(BatchScheduler.class);

    private static final long MIN_POLL_MS = 1000;

    /** Also the time after which this process notices a job that another one has started. */
    private static final long MAX_POLL_MS = 10_000;

    /** By then each process that can run a schedule has tried to. */
    private static final long MAX_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(MAX_POLL_MS + MIN_POLL_MS);

    private static final int MAX_UNSUITED = 1000;
    private static final String NOT_RUN = "No process that uses the database can run the schedule. ";

    private final FlotillaDatabase database;
    private final JobRegistry jobs;

    /** Why this process has left the jobs of statements to others. It tries again when the catalog has changed. */
    private final Map<JobStatement, String> unsuited = new ConcurrentHashMap<>();

    /** Since when the schedules that this process cannot run have been waiting for another one. Only for the poll. */
    private final Map<NextRun, Long> waitingSinceNs = new ConcurrentHashMap<>();

    private record NextRun(String schedule, long lastJob) {}

    /** Guarded by this. */
    private Workers.@Nullable Task nextPoll;

    public BatchScheduler(FlotillaDatabase database) {
        this.database = database;
        this.jobs = database.jobs();
    }

    /** Called when the catalog has a new version, as after each new schedule and each call of FLOTILLA_IN_BATCHES. */
    public void look() {
        unsuited.clear();
        try {
            if (readWork().isEmpty()) {
                return;
            }
        } catch (KeySpaceException e) {
            // The poll tries again.
        }
        pollAfter(MIN_POLL_MS);
    }

    private record OpenWork(List<JobRecord> jobs, List<JobSchedule> schedules, boolean isPaused) {
        boolean isEmpty() {
            return jobs.isEmpty() && schedules.isEmpty();
        }
    }

    private OpenWork readWork() {
        return database.transactions()
                .read(reader -> new OpenWork(
                        jobs.unfinished(reader, JobKind.BATCHES),
                        JobSchedule.all(reader, database.id()),
                        JobSchedule.arePaused(reader, database.id())));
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
        Set<NextRun> waiting = new HashSet<>();
        for (JobSchedule schedule : work.isPaused ? List.<JobSchedule>of() : work.schedules) {
            long dueInMs = schedule.dueInMs(System.currentTimeMillis());
            boolean hasJob = work.jobs.stream().anyMatch(job -> job.id() == schedule.job());
            BatchCheckpoint checkpoint = BatchCheckpoint.of(schedule.firstCheckpoint());
            String obstacle = checkpoint == null ? null : obstacle(checkpoint.statement());
            if (checkpoint != null && obstacle != null && (dueInMs == 0 || hasJob)) {
                waiting.add(new NextRun(schedule.name(), schedule.job()));
                reportIfLeft(schedule, checkpoint.statement(), hasJob, obstacle);
            } else if (checkpoint != null && dueInMs == 0 && !hasJob) {
                start(schedule, checkpoint);
            }
            delayMs = Math.min(delayMs, Math.max(MIN_POLL_MS, dueInMs));
        }
        waitingSinceNs.keySet().retainAll(waiting);
        return work.isEmpty() ? 0 : delayMs;
    }

    private void continueIfAbandoned(JobRecord record) {
        BatchCheckpoint checkpoint = BatchCheckpoint.of(record.checkpoint());
        if (checkpoint != null && obstacle(checkpoint.statement()) == null) {
            LeasedJob job = jobs.tryTakeOver(record.id());
            if (job != null) {
                run(job, checkpoint);
            }
        }
    }

    /** Returns why this process cannot run a statement, or null. */
    private @Nullable String obstacle(JobStatement statement) {
        CatalogMirror mirror = database.knownMirror();
        return mirror != null && !statement.fitsProcess(database, mirror.database())
                ? BatchJob.otherSettings(statement)
                : unsuited.get(statement);
    }

    /** Records a failure if no other process starts or continues the job of a schedule. The next end of a job replaces it. */
    private void reportIfLeft(JobSchedule seen, JobStatement statement, boolean hasJob, String obstacle) {
        long sinceNs = waitingSinceNs.computeIfAbsent(new NextRun(seen.name(), seen.job()), run -> System.nanoTime());
        String error = BatchJob.shortened(NOT_RUN + obstacle);
        // A process with the right settings knows the better reason.
        boolean isReported = seen.hasFailed()
                && seen.last().job() == 0
                && (seen.last().error().equals(error)
                        || !seen.last().error().equals(NOT_RUN + BatchJob.otherSettings(statement)));
        if (isReported || System.nanoTime() - sinceNs < MAX_WAIT_NS || (hasJob && !isAbandoned(seen.job()))) {
            return;
        }
        database.transactions().run(transaction -> {
            JobSchedule now = unchanged(transaction, seen);
            if (now != null && now.last().equals(seen.last())) {
                transaction.makesRoom();
                now.ended(new RunResult(0, System.currentTimeMillis(), 0, error))
                        .store(transaction, database.id());
            }
            return 0;
        });
        LOG.warn("The schedule '{}' of {} does not run. {}", seen.name(), database.name(), obstacle);
    }

    private boolean isAbandoned(long id) {
        LeasedJob job = jobs.tryTakeOver(id);
        if (job != null) {
            job.close();
        }
        return job != null;
    }

    /** Returns the stored schedule, or null if it has another statement or job by now. */
    private @Nullable JobSchedule unchanged(KeyTransaction transaction, JobSchedule seen) {
        JobSchedule now = JobSchedule.find(transaction, database.id(), seen.name());
        return now != null && now.job() == seen.job() && Arrays.equals(now.firstCheckpoint(), seen.firstCheckpoint())
                ? now
                : null;
    }

    /** The transaction writes the schedule, so one of several processes wins. */
    private void start(JobSchedule seen, BatchCheckpoint checkpoint) {
        long id = jobs.reserveId(JobKind.BATCHES);
        LeasedJob[] recorded = new LeasedJob[1];
        database.transactions().run(transaction -> {
            recorded[0] = null;
            JobSchedule now = unchanged(transaction, seen);
            if (now != null) {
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
                        unsuited.put(checkpoint.statement(), String.valueOf(failure.getMessage()));
                    }
                });
    }
}
