package org.flotilladb.engine.internal.feature.batch;

import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.alter.JobStatement;
import org.flotilladb.engine.internal.feature.batch.BatchCheckpoint.RowPosition;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.job.JobSchedule;
import org.flotilladb.engine.internal.job.JobSchedule.RunResult;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the batches of a job that this process owns, and records the end. It has its own thread. */
final class BatchJob {
    private static final Logger LOG = LoggerFactory.getLogger(BatchJob.class);

    /** How long one batch is tried again, for example while an open transaction holds one of its rows. */
    private static final long MAX_STALL_NS = 600_000_000_000L;

    private static final int MAX_ERROR_LENGTH = 2000;

    private static final Set<FailureKind> PASSING = EnumSet.of(
            FailureKind.CONFLICT,
            FailureKind.TOO_OLD,
            FailureKind.STALE_SCHEMA,
            FailureKind.LOCK_TIMEOUT,
            FailureKind.LOCK_LOST,
            FailureKind.UNAVAILABLE,
            FailureKind.UNKNOWN_OUTCOME);

    private static final Set<Integer> PASSING_CODES = Set.of(ErrorCode.LOCK_TIMEOUT_1, ErrorCode.DEADLOCK_1);

    /** Another process may have the class of a trigger or function. */
    private static final Set<Integer> MISSING_CLASS_CODES =
            Set.of(ErrorCode.CLASS_NOT_FOUND_1, ErrorCode.ERROR_CREATING_TRIGGER_OBJECT_3);

    /** This process has left the job to others, because it lacks the settings or classes for it. */
    static final class UnsuitedException extends SQLException {
        private static final long serialVersionUID = 1L;

        UnsuitedException(String reason) {
            super(reason, "55000");
        }
    }

    private final FlotillaDatabase database;
    private final LeasedJob job;
    private final BatchCheckpoint first;
    private final boolean isOfCaller;
    private volatile RowPosition position;

    /** @param isOfCaller whether a statement of this process waits for the result */
    BatchJob(FlotillaDatabase database, LeasedJob job, BatchCheckpoint checkpoint, boolean isOfCaller) {
        this.database = database;
        this.job = job;
        this.first = checkpoint;
        this.isOfCaller = isOfCaller;
        this.position = checkpoint.position();
    }

    /** Completes with the number of changed rows, or with an SQLException, when this process has stopped working on the job. */
    CompletableFuture<Long> start() {
        return BatchThread.start(job, this::run);
    }

    /** As far as this process knows. Any thread. */
    String changedRows() {
        return Progress.counted(position.changedRows(), "row", "rows");
    }

    static String otherSettings(JobStatement statement) {
        return "The statement needs a process with the settings " + statement.processSettings()
                + ". Give these to its URL, or repeat the call in one of its connections.";
    }

    /** After an Error the job is left to its next owner, which may be this process. */
    private long run() throws SQLException {
        SQLException failure = null;
        try {
            runBatches();
        } catch (SQLException | RuntimeException e) {
            failure = asSqlException(e);
        }
        return finish(failure);
    }

    private void runBatches() throws SQLException {
        long deadlineNs = System.nanoTime() + MAX_STALL_NS;
        for (int failures = 1; !position.isOver(); failures++) {
            try (BatchSession session = new BatchSession(database, first)) {
                if (!session.hasSameSettings()) {
                    throw new UnsuitedException(otherSettings(first.statement()));
                }
                job.interruptWith(session::cancel);
                while (!position.isOver()) {
                    try (LeasedJob.Step step = job.step()) {
                        position = session.commitNext(job);
                    }
                    deadlineNs = System.nanoTime() + MAX_STALL_NS;
                    failures = 1;
                }
            } catch (SQLException | KeySpaceException e) {
                job.checkRunning();
                if (!passes(asSqlException(e)) || System.nanoTime() - deadlineNs > 0) {
                    throw e;
                }
                ConflictBackoff.pause(failures);
            }
        }
    }

    private static boolean passes(SQLException e) {
        return PASSING.contains(SqlErrorConverter.kind(e)) || PASSING_CODES.contains(e.getErrorCode());
    }

    private static SQLException asSqlException(Exception e) {
        return e instanceof SQLException known
                ? known
                : (e instanceof KeySpaceException keys ? SqlErrorConverter.convert(keys) : DbException.convert(e))
                        .getSQLException();
    }

    private long finish(@Nullable SQLException failure) throws SQLException {
        SQLException outcome = failure;
        if (failure != null && !isOfCaller && MISSING_CLASS_CODES.contains(failure.getErrorCode())) {
            outcome = new UnsuitedException(String.valueOf(failure.getMessage()));
        }
        try {
            if (outcome instanceof UnsuitedException) {
                LOG.warn("This process leaves job {} to others: {}", job.id(), outcome.getMessage());
            } else if (outcome == null || !database.isClosed()) {
                recordEnd(outcome);
            }
        } catch (KeySpaceException e) {
            // The job has ended already, or has another owner. Without a response, the next owner records its end.
        } finally {
            job.close();
        }
        if (outcome != null) {
            throw outcome;
        }
        return position.changedRows();
    }

    static String shortened(String error) {
        return error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH));
    }

    private void recordEnd(@Nullable SQLException failure) {
        String error = failure == null ? "" : shortened("After " + changedRows() + ": " + failure.getMessage());
        boolean isCancelled = failure != null && job.isStopped();
        database.transactions().run(transaction -> {
            transaction.makesRoom();
            if (failure == null) {
                job.finish(transaction);
            } else {
                job.fail(transaction, error, isCancelled);
            }
            JobSchedule schedule = JobSchedule.find(transaction, database.id(), first.schedule());
            if (schedule != null && schedule.job() == job.id() && !isCancelled) {
                RunResult result = new RunResult(job.id(), System.currentTimeMillis(), position.changedRows(), error);
                schedule.ended(result).store(transaction, database.id());
            }
            return 0;
        });
        if (failure != null && !isCancelled && !isOfCaller) {
            LOG.warn("Job {} of {} has failed. {}", job.id(), database.name(), error);
        }
    }
}
