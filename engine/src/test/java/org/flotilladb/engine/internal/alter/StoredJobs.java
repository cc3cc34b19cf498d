package org.flotilladb.engine.internal.alter;

import java.util.List;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;

/** Reads the checkpoints of schema changes. */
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
}
