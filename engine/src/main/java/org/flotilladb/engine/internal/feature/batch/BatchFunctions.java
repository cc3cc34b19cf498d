package org.flotilladb.engine.internal.feature.batch;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.alter.CatalogEdit;
import org.flotilladb.engine.internal.alter.JobStatement;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.batch.BatchCheckpoint.RowPosition;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.job.JobSchedule;
import org.flotilladb.engine.internal.job.JobSchedule.RunResult;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.job.ScheduleInterval;
import org.flotilladb.engine.internal.job.ScheduleName;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.command.dml.Call;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.jspecify.annotations.Nullable;

/** The SQL functions that run a statement in batches, once or by a schedule. Their changes are not a part of the transaction. */
public final class BatchFunctions {
    private static final int MAX_SCHEDULES = 50;
    private static final int MAX_NAME_LENGTH = 256;
    private static final int MAX_STATEMENT_LENGTH = 100_000;
    private static final long CATALOG_TIMEOUT_MS = 60_000;
    private static final long POLL_MS = 100;

    private final SessionLocal session;
    private final FlotillaDatabase database;

    private BatchFunctions(SessionLocal session) {
        this.session = session;
        this.database = CatalogMirror.of(session).owner();
    }

    private interface FunctionWork<T> {
        T run(BatchFunctions functions) throws SQLException;
    }

    /** Other statements may run again after an error, or call a function for each row. */
    private static <T> T called(Connection connection, FunctionWork<T> work) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        try {
            BatchThread.checkIsOther();
            RunningCommand running = RunningCommand.of(session);
            if (running == null || running.isNested() || !(running.statement() instanceof Call)) {
                throw SqlErrorConverter.invalid("This function needs a statement of its own: use CALL.");
            }
            return work.run(new BatchFunctions(session));
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    /** {@code CALL FLOTILLA_IN_BATCHES(statement)}. Returns the number of changed rows. */
    public static long inBatches(Connection connection, @Nullable String sql) throws SQLException {
        return called(connection, functions -> functions.inBatches(sql));
    }

    /** {@code CALL FLOTILLA_SCHEDULE(name, interval, statement)}. The same call again changes nothing. */
    public static String schedule(
            Connection connection, @Nullable String name, @Nullable String interval, @Nullable String sql)
            throws SQLException {
        return called(
                connection,
                functions -> functions.schedule(checkedName(name), ScheduleInterval.seconds(interval), sql));
    }

    /** {@code CALL FLOTILLA_UNSCHEDULE(name)}. The name may begin with a schema. Returns whether the schedule has existed. */
    public static boolean unschedule(Connection connection, @Nullable String name) throws SQLException {
        // With its schema, a name may exceed the limit.
        return called(
                connection,
                functions -> functions.unschedule(name == null || name.isEmpty() ? checkedName(name) : name));
    }

    /** {@code CALL FLOTILLA_RESUME_SCHEDULES()}, in a copy of a database. Returns whether they were paused. */
    public static boolean resume(Connection connection) throws SQLException {
        return called(connection, BatchFunctions::resumeAll);
    }

    private boolean resumeAll() {
        session.getUser().checkAdmin();
        boolean werePaused = arePaused();
        database.transactions().run(transaction -> {
            transaction.delete(CatalogKeys.schedulesPaused(database.id()));
            return 0;
        });
        database.jobs().lookForWork();
        return werePaused;
    }

    private boolean arePaused() {
        return database.transactions().read(reader -> JobSchedule.arePaused(reader, database.id()));
    }

    private static String checkedName(@Nullable String name) throws SQLException {
        if (name == null || name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw SqlErrorConverter.invalid(
                    "The name of a schedule must have 1 to " + MAX_NAME_LENGTH + " characters.");
        }
        return name;
    }

    /** Checks the statement in a session like that of its job, which has no temporary tables of this one. */
    private BatchCheckpoint checked(@Nullable String sql) throws SQLException {
        if (sql == null || sql.length() > MAX_STATEMENT_LENGTH) {
            throw SqlErrorConverter.invalid(
                    "A statement in batches must be a string of up to " + MAX_STATEMENT_LENGTH + " characters.");
        }
        JobStatement statement = JobStatement.of(sql.strip(), database, session);
        byte[] drops = CatalogKeys.userDrops(database.id(), statement.user());
        long userDrops = StoredNumber.of(database.transactions().read(reader -> reader.get(drops)));
        BatchCheckpoint checkpoint = new BatchCheckpoint(statement, userDrops, "", RowPosition.START);
        try (BatchSession trial = new BatchSession(database, checkpoint)) {
            trial.check();
        }
        return checkpoint;
    }

    // ---- once -------------------------------------------------------------------------------------------------------

    private long inBatches(@Nullable String sql) throws SQLException {
        if (CatalogMirror.of(session).state(session).hasWrites()) {
            throw new SQLException(
                    "The batches have transactions of their own, which would wait for the locks of this one: commit first.",
                    "25001");
        }
        BatchCheckpoint checkpoint = checked(sql);
        JobStatement statement = checkpoint.statement();
        long id = database.jobs().reserveId(JobKind.BATCHES);
        LeasedJob job;
        // With a new version of the catalog, the other processes notice the job, and can continue it.
        try (CatalogEdit edit = new CatalogEdit(database, CATALOG_TIMEOUT_MS)) {
            job = database.jobs()
                    .record(
                            edit.transaction(),
                            id,
                            JobKind.BATCHES,
                            statement.sql(),
                            statement.user(),
                            checkpoint.toBytes());
            edit.commit();
        } finally {
            // The commit may succeed without a response, and this process may lose the job and outlive its next owner.
            database.jobs().lookForWork();
        }
        BatchJob batches = new BatchJob(database, database.jobs().own(job), checkpoint, true);
        try {
            return await(job, batches);
        } catch (CompletionException e) {
            if (e.getCause() instanceof SQLException cause) {
                throw failed(id, batches, cause);
            }
            throw new SQLException(
                    "Job " + id + " was interrupted by " + e.getCause()
                            + ". It continues in the background: see FLOTILLA.JOBS.",
                    "08007",
                    e.getCause());
        }
    }

    /** A cancellation of the statement cancels the job. */
    private long await(LeasedJob job, BatchJob batches) {
        CompletableFuture<Long> end = batches.start();
        while (!Waits.hasEnded(end, POLL_MS)) {
            Progress.tell(() -> "Job " + job.id() + ": " + batches.changedRows() + " changed");
            try {
                session.checkCanceled();
            } catch (DbException cancelled) {
                job.cancel();
            }
            if (Thread.currentThread().isInterrupted()) {
                job.cancel();
            }
        }
        return end.join();
    }

    /**
     * The error has neither the cause nor the code of the job's error. The engine, or a framework, might take these for a reason to run the
     * statement again, and would change the rows of the earlier batches twice.
     */
    private static SQLException failed(long job, BatchJob batches, SQLException cause) {
        String state = String.valueOf(cause.getSQLState());
        return new SQLException(
                "Job " + job + " has stopped here after it had changed " + batches.changedRows()
                        + ". These changes stay, and FLOTILLA.JOBS shows whether another process continues it. "
                        + cause.getMessage(),
                state.startsWith("40") || state.startsWith("08") ? "HY000" : state);
    }

    // ---- by a schedule ----------------------------------------------------------------------------------------------

    private String schedule(String text, long intervalSeconds, @Nullable String sql) throws SQLException {
        BatchCheckpoint checked = checked(sql);
        JobStatement statement = checked.statement();
        ScheduleName name = ScheduleName.in(statement.schema(), text);
        // With a new version of the catalog, the other processes notice the schedule.
        try (CatalogEdit edit = new CatalogEdit(database, CATALOG_TIMEOUT_MS)) {
            KeyTransaction transaction = edit.transaction();
            List<JobSchedule> all = JobSchedule.all(transaction, database.id());
            String key = all.stream()
                    .filter(each -> BatchCheckpoint.nameOf(each).equals(name))
                    .map(JobSchedule::name)
                    .findFirst()
                    .orElse(name.keyAmong(all));
            JobSchedule before = locked(transaction, key);
            if (before == null && all.size() >= MAX_SCHEDULES) {
                throw SqlErrorConverter.invalid(
                        "The database has " + MAX_SCHEDULES
                                + " schedules: look at FLOTILLA.SCHEDULES, and remove one with CALL FLOTILLA_UNSCHEDULE(name).");
            }
            byte[] first = new BatchCheckpoint(statement, checked.userDrops(), key, RowPosition.START).toBytes();
            if (before == null
                    || before.intervalSeconds() != intervalSeconds
                    || !Arrays.equals(before.firstCheckpoint(), first)) {
                cancelJobOf(before);
                new JobSchedule(
                                key,
                                intervalSeconds,
                                statement.sql(),
                                statement.user(),
                                first,
                                0,
                                0,
                                RunResult.NONE,
                                false)
                        .store(transaction, database.id());
                edit.commit();
            }
        }
        database.jobs().lookForWork();
        return "The statement of '" + text + "' runs every " + intervalSeconds
                + (arePaused()
                        ? " s, but in this staging copy only after CALL FLOTILLA_RESUME_SCHEDULES()."
                        : " s. FLOTILLA.SCHEDULES shows its last result.");
    }

    private boolean unschedule(String text) {
        ScheduleName own = ScheduleName.in(session.getCurrentSchemaName(), text);
        try (CatalogEdit edit = new CatalogEdit(database, CATALOG_TIMEOUT_MS)) {
            KeyTransaction transaction = edit.transaction();
            List<JobSchedule> all = JobSchedule.all(transaction, database.id());
            JobSchedule before = Stream.<Predicate<JobSchedule>>of(
                            each -> BatchCheckpoint.nameOf(each).equals(own),
                            each -> BatchCheckpoint.nameOf(each).isWrittenAs(text),
                            each -> each.isGlobal() && each.name().equals(text))
                    .flatMap(meaning -> all.stream().filter(meaning))
                    .findFirst()
                    .map(found -> locked(transaction, found.name()))
                    .orElse(null);
            if (before != null) {
                cancelJobOf(before);
                transaction.makesRoom();
                transaction.delete(CatalogKeys.schedule(database.id(), before.name()));
                edit.commit();
            }
            return before != null;
        }
    }

    /** Only an administrator can change the schedule of another user. */
    private @Nullable JobSchedule locked(KeyTransaction transaction, String name) {
        JobSchedule schedule = JobSchedule.of(transaction.lock(CatalogKeys.schedule(database.id(), name)));
        if (schedule != null && !schedule.user().equals(session.getUser().getName())) {
            session.getUser().checkAdmin();
        }
        return schedule;
    }

    /** No batch of the former statement commits after this call. The lock of the schedule keeps a next job from starting. */
    private void cancelJobOf(@Nullable JobSchedule schedule) {
        if (schedule != null && schedule.job() != 0) {
            database.jobs().cancelUnlessEnded(schedule.job());
        }
    }
}
