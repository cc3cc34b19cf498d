package org.flotilladb.engine.internal.feature.admin;

import static org.flotilladb.engine.internal.feature.admin.ClusterTable.column;

import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.JobSchedule;
import org.flotilladb.engine.internal.job.JobSchedule.RunResult;
import org.flotilladb.engine.internal.job.ScheduleName;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.h2.engine.SessionLocal;
import org.h2.engine.User;
import org.h2.table.Column;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueNull;

/** The columns and rows of {@code FLOTILLA.SCHEDULES}. Users see their own schedules, administrators all. */
final class ScheduleRows {

    private ScheduleRows() {}

    static Column[] columns() {
        return new Column[] {
            column("SCHEDULE_NAME", TypeInfo.TYPE_VARCHAR),
            column("INTERVAL_SECONDS", TypeInfo.TYPE_BIGINT),
            column("STATEMENT", TypeInfo.TYPE_VARCHAR),
            column("USER_NAME", TypeInfo.TYPE_VARCHAR),
            column("RUNNING_JOB", TypeInfo.TYPE_BIGINT),
            column("LAST_STATE", TypeInfo.TYPE_VARCHAR),
            column("LAST_ENDED", TypeInfo.TYPE_TIMESTAMP_TZ),
            column("LAST_ROWS", TypeInfo.TYPE_BIGINT),
            column("LAST_ERROR", TypeInfo.TYPE_VARCHAR),
            column("SCHEMA_NAME", TypeInfo.TYPE_VARCHAR)
        };
    }

    static Iterator<Value[]> of(SessionLocal session, Function<JobSchedule, ScheduleName> names) {
        FlotillaDatabase database = CatalogMirror.of(session).owner();
        User user = session.getUser();
        return database.transactions().read(reader -> {
            List<Long> running = database.jobs().unfinished(reader, JobKind.BATCHES).stream()
                    .map(JobRecord::id)
                    .toList();
            boolean isPaused = JobSchedule.arePaused(reader, database.id());
            return JobSchedule.all(reader, database.id()).stream()
                    .filter(schedule -> user.isAdmin() || schedule.user().equals(user.getName()))
                    .map(schedule -> row(schedule, names.apply(schedule), running.contains(schedule.job()), isPaused))
                    .iterator();
        });
    }

    private static Value[] row(JobSchedule schedule, ScheduleName name, boolean isRunning, boolean isPaused) {
        RunResult last = schedule.last();
        return new Value[] {
            JobRows.text(name.name()),
            ValueBigint.get(schedule.intervalSeconds()),
            JobRows.text(schedule.sql()),
            JobRows.text(schedule.user()),
            JobRows.number(isRunning ? schedule.job() : 0),
            JobRows.text(isPaused ? "PAUSED" : schedule.hasFailed() ? "FAILED" : last.job() == 0 ? "NONE" : "DONE"),
            JobRows.time(last.endedMs()),
            last.job() == 0 ? ValueNull.INSTANCE : ValueBigint.get(last.rows()),
            JobRows.text(last.error()),
            JobRows.text(name.schema())
        };
    }
}
