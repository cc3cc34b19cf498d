package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.LeasedJob;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;

/** Reads the checkpoints of schema changes, and creates those of commit 537623e. */
public final class StoredJobs {

    private StoredJobs() {}

    /** Returns how many rows the running job has checked against its foreign keys; 0 in other phases. */
    public static long rowsWithParents(SqlDatabase process) {
        FlotillaDatabase database = (FlotillaDatabase) process;
        List<JobRecord> jobs = database.jobs().unfinished(JobKind.SCHEMA_CHANGE);
        ChangeCheckpoint state = jobs.isEmpty()
                ? null
                : ChangeCheckpoint.of(database.id(), jobs.get(0).checkpoint());
        return state != null && state.phase == ChangeCheckpoint.Phase.FIND_PARENTS ? state.rowsDone : 0;
    }

    /**
     * Runs a job that 537623e has left after the commit of its foreign key.
     *
     * @param name of the foreign key in the schema PUBLIC
     */
    public static void continueValidation(SqlDatabase process, String user, String name, long id) {
        FlotillaDatabase database = (FlotillaDatabase) process;
        ChangeCheckpoint state = checkpoint(database, user, "");
        state.phase = ChangeCheckpoint.Phase.VALIDATE;
        state.foreignKeys = List.of(new ChangeCheckpoint.ForeignKey("\"PUBLIC\".\"" + name + "\"", id));
        run(database, state);
    }

    /** Runs a job that 537623e has left after the copy. The statement adds a foreign key that needs no new index. */
    public static void continueCatchUp(SqlDatabase process, String user, String sql) throws SQLException {
        FlotillaDatabase database = (FlotillaDatabase) process;
        ChangeCheckpoint state = checkpoint(database, user, sql);
        state.phase = ChangeCheckpoint.Phase.CATCH_UP;
        state.foreignKeys = List.of(new ChangeCheckpoint.ForeignKey("unused", 0));
        try (ChangePlan plan = database.transactions().read(reader -> ChangePlan.of(database, reader, state))) {
            state.sourceTable = plan.source().number();
            state.layout = plan.layout();
        }
        run(database, state);
    }

    private static ChangeCheckpoint checkpoint(FlotillaDatabase database, String user, String sql) {
        ChangeCheckpoint state = new ChangeCheckpoint(
                database.id(),
                new JobStatement(
                        sql, user, Map.of(), "REGULAR", "LOW", "PUBLIC", List.of(), "UTC", null, false, false));
        state.newTable = OnlineChanges.reserveTable(database);
        return state;
    }

    private static void run(FlotillaDatabase database, ChangeCheckpoint state) {
        long id = database.jobs().reserveId(JobKind.SCHEMA_CHANGE);
        LeasedJob job;
        try (CatalogEdit edit = new CatalogEdit(database, 60_000)) {
            edit.logChanges(state.loggedTables(), id);
            job = database.jobs()
                    .record(edit.transaction(), id, JobKind.SCHEMA_CHANGE, "", state.statement.user(), state.toBytes());
            edit.commit();
        }
        new SchemaJob(database, database.jobs().own(job)).run();
    }
}
