package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.JobProgress;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.Causes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;

/**
 * Runs a DDL statement as a job, and waits for jobs. A database has one schema change at a time. One object serves all
 * attempts of one statement. Used by the thread of the session.
 */
public final class OnlineChanges {

    private static final long POLL_MS = 100;

    /** How long a cancelled statement waits for the end of its job. */
    private static final long MAX_UNDO_NS = 30_000_000_000L;

    private static final int MAX_DESCRIPTION_LENGTH = 1000;

    /** What the dry run of a statement has shown. */
    private enum Work {
        /** The statement does not suit a job, or is committed without one. */
        NO_JOB,
        /** The present rows may violate it. */
        CHECK_AND_JOB,

        JOB
    }

    private final FlotillaDatabase database;
    private final JobRegistry jobs;
    private long deadlineNs;
    /** The statement of the user if the job has several steps for it, which cannot run in another way. Otherwise null. */
    private String written;

    /** @param timeoutMs how long the statement waits for other jobs and DDL statements */
    public OnlineChanges(FlotillaDatabase database, long timeoutMs) {
        this.database = database;
        this.jobs = database.jobs();
        this.deadlineNs = System.nanoTime() + timeoutMs * 1_000_000L;
    }

    /**
     * Runs a statement as a job, and returns at its end. A new layout needs only the last step of a job.
     *
     * @return false if the statement needs no job, cannot be one, or has an error. Nothing was changed then
     */
    public boolean run(String sql, SessionLocal session) throws SQLException {
        try {
            return runJob(JobStatement.of(sql, database, session), session);
        } catch (SQLException | KeySpaceException e) {
            if (IncompleteKeysRead.hasCaused(e)) {
                return false;
            }
            throw e;
        }
    }

    /** Runs statements that must change the catalog together, or throws. At most one of them may copy the table. */
    public void runSteps(String ofUser, List<String> steps, SessionLocal session) throws SQLException {
        written = ofUser;
        if (!run(String.join(";\n", steps), session)) {
            throw SqlErrorConverter.unsupported(
                    "This index on a table with a column that depends on the session, or on a function that reads tables,",
                    "add a generated column, and index that");
        }
    }

    private boolean runJob(JobStatement statement, SessionLocal session) throws SQLException {
        boolean hasCheckedRows = false;
        while (true) {
            ChangeCheckpoint state = new ChangeCheckpoint(database.id(), statement);
            LeasedJob job = null;
            List<JobRecord> others;
            try (CatalogEdit edit =
                    new CatalogEdit(database, Math.max(1, (deadlineNs - System.nanoTime()) / 1_000_000L))) {
                CatalogMirror.of(session).state(session).joinApplication(edit.transaction());
                prepare(state, edit.transaction());
                Work work = plan(edit, state);
                if (work == Work.NO_JOB && (written == null || edit.isCommitted())) {
                    return edit.isCommitted();
                }
                others = jobs.unfinished(edit.transaction(), JobKind.SCHEMA_CHANGE);
                if (work == Work.NO_JOB && others.isEmpty()) {
                    return false;
                }
                if (others.isEmpty() && (hasCheckedRows || work == Work.JOB)) {
                    job = start(edit, state);
                }
            } catch (KeySpaceException e) {
                if (e.kind() != FailureKind.LOCK_TIMEOUT || System.nanoTime() - deadlineNs >= 0) {
                    throw e;
                }
                session.checkCanceled();
                continue;
            }
            if (job != null) {
                SchemaJob work = new SchemaJob(database, job);
                follow(job, work, session);
                work.passCurrentValues(session);
                return true;
            }
            if (others.isEmpty()) {
                checkRows(state, session);
                hasCheckedRows = true;
            } else {
                await(others.get(0).id(), session);
            }
        }
    }

    private void prepare(ChangeCheckpoint state, KeyTransaction reader) {
        state.newTable = reserveTable(database);
        state.idsAbove = new CatalogCopy(database.id(), reader).reserveIds();
    }

    /** Returns whether a statement succeeds in a dry run, and no present row is known to violate it. Changes nothing. */
    public boolean acceptsRows(String sql, SessionLocal session) throws SQLException {
        ChangeCheckpoint state = new ChangeCheckpoint(database.id(), JobStatement.of(sql, database, session));
        state.allowsMainColumn = false;
        try {
            checkRows(
                    database.transactions().read(reader -> {
                        prepare(state, reader);
                        return state;
                    }),
                    session);
            return true;
        } catch (SQLException e) {
            // H2 reports a cancellation only once.
            if (e.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED) {
                throw e;
            }
            return false;
        } catch (KeySpaceException e) {
            if (IncompleteKeysRead.hasCaused(e)) {
                return true;
            }
            throw e;
        }
    }

    /** Throws if a row violates the statement. Other DDL statements may run meanwhile, and the time does not count as a wait. */
    private void checkRows(ChangeCheckpoint state, SessionLocal session) throws SQLException {
        long startNs = System.nanoTime();
        Runnable checkCanceled = () -> checkCanceled(session);
        Runnable pause = jobs.pausesForReads(checkCanceled);
        database.transactions().read(snapshot -> {
            try (ChangePlan plan = ChangePlan.of(DryRun.forCheck(database, snapshot, state), state)) {
                if (plan.takesRowsOneByOne() && plan.canRejectRows()) {
                    new RowCheck(database, plan, snapshot, checkCanceled).run(rows -> {
                        Progress.tell(() -> "Checking rows: " + Progress.counted(rows, "row", "rows"));
                        pause.run();
                    });
                }
                return null;
            }
        });
        deadlineNs += System.nanoTime() - startNs;
    }

    static long reserveTable(FlotillaDatabase database) {
        return database.transactions().advance(CatalogKeys.nextTable(database.id()), 1, 1);
    }

    /** Completes the first checkpoint. */
    private Work plan(CatalogEdit edit, ChangeCheckpoint state) throws SQLException {
        try (ChangePlan plan = ChangePlan.of(database, edit.transaction(), state)) {
            if (!plan.suitsJob()) {
                // The catalog of a dry run lacks the change logs of other jobs.
                if (plan.changesOnlyLayout()
                        && jobs.unfinished(edit.transaction(), JobKind.SCHEMA_CHANGE)
                                .isEmpty()) {
                    commitLayout(edit, plan);
                }
                return Work.NO_JOB;
            }
            if (plan.dropsRowNumbers()) {
                return Work.NO_JOB;
            }
            if (plan.hasChangingDefault()) {
                state.mayKeepRows = false;
                return plan(edit, state);
            }
            if (!plan.keepsRowNumbers()) {
                // The primary key gets an index of its own instead.
                state.allowsMainColumn = false;
                return plan(edit, state);
            }
            state.sourceTable = plan.source() == null ? 0 : plan.source().number();
            state.layout = plan.layout();
            state.hiddenPrefixes = plan.hiddenPrefixes();
            state.highestIndex = plan.writesRows()
                    ? 0
                    : plan.newIndexes().stream().mapToLong(Index::getId).max().orElse(0);
            state.references = plan.references();
            state.parents = plan.parents();
            return plan.canRejectRows() ? Work.CHECK_AND_JOB : Work.JOB;
        } catch (SQLException e) {
            if (written != null) {
                throw e;
            }
            // The session runs the statement itself, and reports its error.
            return Work.NO_JOB;
        }
    }

    /** The session would wait for a moment without writers. A busy table has none, and each attempt would fail its open transactions. */
    private static void commitLayout(CatalogEdit edit, ChangePlan plan) {
        Set<Long> tables = plan.run().fencedTables();
        tables.retainAll(plan.before().keySet());
        edit.fence(tables);
        edit.adopt(plan.run(), plan.before(), plan.target().physicalId());
        edit.commit();
    }

    /** Commits the job. From then on, all writers of its tables fill the change logs. */
    private LeasedJob start(CatalogEdit edit, ChangeCheckpoint state) {
        long id = jobs.reserveId(JobKind.SCHEMA_CHANGE);
        edit.logChanges(state.loggedTables(), id);
        String sql = Objects.requireNonNullElse(written, state.statement.sql()).strip();
        String description = sql.substring(0, Math.min(sql.length(), MAX_DESCRIPTION_LENGTH));
        LeasedJob job = jobs.record(
                edit.transaction(), id, JobKind.SCHEMA_CHANGE, description, state.statement.user(), state.toBytes());
        try {
            edit.commit();
        } finally {
            // The commit may succeed without a response, and this process may lose the job and outlive its next owner.
            jobs.watchSchemaChanges();
        }
        return jobs.own(job);
    }

    /** Continues a job that this process has taken over. Returns at once. */
    public static void continueJob(FlotillaDatabase database, LeasedJob job) {
        CompletableFuture<SQLException> unused = runInBackground(database, job, new SchemaJob(database, job));
    }

    /** The job has its own thread, because the requests of a cancelled statement's thread fail. */
    private static CompletableFuture<SQLException> runInBackground(
            FlotillaDatabase database, LeasedJob job, SchemaJob work) {
        return job.runOnOwnThread("flotilla-job-", work::run).exceptionally(e -> {
            database.jobs().watchSchemaChanges();
            return DbException.convert(e).getSQLException();
        });
    }

    /** Reports the progress of the statement's job, and returns or throws at its end. */
    private void follow(LeasedJob job, SchemaJob work, SessionLocal session) throws SQLException {
        CompletableFuture<SQLException> end = runInBackground(database, job, work);
        try {
            while (!hasEnded(end, POLL_MS * 1_000_000L)) {
                checkCanceled(session);
                Progress.tell(() -> describe(job));
            }
        } catch (RuntimeException e) {
            job.cancel();
            if ((!hasEnded(end, MAX_UNDO_NS) || end.join() != null) && recordCancellation(job.id())) {
                throw e;
            }
            return;
        }
        if (end.join() != null) {
            awaitOutcome(job.id(), end.join(), session);
        }
    }

    /** Keeps other processes from completing a job that this one has not undone. Returns false if the job has succeeded. */
    private boolean recordCancellation(long id) {
        try {
            return Workers.onOwnThread("flotilla-cancel-job-" + id, () -> {
                        JobRecord before = jobs.cancelUnlessEnded(id);
                        boolean isDone = before != null && before.state() == JobRecord.State.DONE;
                        if (isDone) {
                            database.keySpace().raiseCatalogEpoch();
                        }
                        return !isDone;
                    })
                    .join();
        } catch (CompletionException e) {
            throw unknownOutcome(id, e.getCause());
        }
    }

    private static KeySpaceException unknownOutcome(long id, Throwable cause) {
        return new KeySpaceException(
                FailureKind.UNKNOWN_OUTCOME,
                "The statement runs as job " + id + ", whose outcome is unknown (" + cause.getMessage()
                        + "). Any process that has the database open continues the job: see FLOTILLA.JOBS.",
                cause);
    }

    private static boolean hasEnded(CompletableFuture<SQLException> end, long timeoutNs) {
        return Waits.hasEnded(end, TimeUnit.NANOSECONDS.toMillis(timeoutNs));
    }

    private static void checkCanceled(SessionLocal session) {
        session.checkCanceled();
        if (Thread.currentThread().isInterrupted()) {
            throw DbException.get(ErrorCode.STATEMENT_WAS_CANCELED);
        }
    }

    private static String describe(LeasedJob job) {
        JobProgress progress = job.progressNow();
        return "Job " + job.id() + ": " + progress.phase()
                + (progress.done() == 0 ? "" : ", " + Progress.counted(progress.done(), "row", "rows"))
                + (progress.remainingMs() == 0 ? "" : ", about " + (progress.remainingMs() + 999) / 1000 + " s left");
    }

    /** Only the record shows the outcome after an error: the last commit may have succeeded, or another process continues. */
    private void awaitOutcome(long id, SQLException failure, SessionLocal session) throws SQLException {
        JobRecord record;
        try {
            if (SqlErrorConverter.kind(failure) == FailureKind.CLOSED) {
                throw Causes.find(failure, KeySpaceException.class);
            }
            record = awaitEnd(id, session, () -> false);
            database.keySpace().raiseCatalogEpoch();
        } catch (KeySpaceException e) {
            throw unknownOutcome(id, e);
        }
        if (record == null || record.error().equals(failure.getMessage())) {
            throw failure;
        }
        switch (record.state()) {
            case CANCELLED -> throw new KeySpaceException(FailureKind.CANCELLED, "Job " + id + " was cancelled.");
            case FAILED ->
                throw new SQLException(record.error(), failure.getSQLState(), failure.getErrorCode(), failure);
            default -> {
                // The job has succeeded.
            }
        }
    }

    /** Waits for the job of another statement. Fails with LOCK_TIMEOUT. */
    public void await(long job, SessionLocal session) {
        if (System.nanoTime() - deadlineNs > 0) {
            throw DdlStatement.blockedBy(job);
        }
        awaitEnd(job, session, () -> System.nanoTime() - deadlineNs > 0);
    }

    /** Returns the record, or null if the history no longer has it. */
    private JobRecord awaitEnd(long job, SessionLocal session, BooleanSupplier isLate) {
        while (true) {
            JobRecord record = jobs.find(job);
            if (record == null || record.hasEnded()) {
                return record;
            }
            if (isLate.getAsBoolean()) {
                throw DdlStatement.blockedBy(job);
            }
            Progress.tell(() -> "Waiting for job " + job);
            LockSupport.parkNanos(POLL_MS * 1_000_000L);
            checkCanceled(session);
        }
    }

    /** Returns the prefixes of the keys that belong to unfinished jobs, and so far to no table or index. */
    public static List<byte[]> hiddenPrefixes(CatalogMirror mirror, KeyTransaction reader) {
        List<byte[]> prefixes = new ArrayList<>();
        for (JobRecord job : mirror.jobs().unfinished(reader, JobKind.SCHEMA_CHANGE)) {
            ChangeCheckpoint state = ChangeCheckpoint.of(mirror.databaseId(), job.checkpoint());
            if (state != null && state.phase != ChangeCheckpoint.Phase.VALIDATE) {
                prefixes.addAll(state.hiddenPrefixes);
                state.loggedTables()
                        .forEach(table ->
                                prefixes.add(state.changeLog(table, job.id()).prefix()));
            }
        }
        return prefixes;
    }
}
