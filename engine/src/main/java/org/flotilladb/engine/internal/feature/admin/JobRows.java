package org.flotilladb.engine.internal.feature.admin;

import static org.flotilladb.engine.internal.feature.admin.ClusterTable.column;

import java.time.Instant;
import java.util.Iterator;
import org.flotilladb.engine.internal.job.JobProgress;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.h2.engine.SessionLocal;
import org.h2.table.Column;
import org.h2.util.JSR310Utils;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueInteger;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;

/** The columns and rows of {@code FLOTILLA.JOBS}. */
final class JobRows {

    /** Longer than a lease, because this compares the clocks of two machines. No decision depends on it. */
    private static final long INTERRUPTED_AFTER_MS = 2 * JobRegistry.LEASE_NS / 1_000_000;

    private JobRows() {}

    static Column[] columns() {
        return new Column[] {
            column("JOB_ID", TypeInfo.TYPE_BIGINT),
            column("KIND", TypeInfo.TYPE_VARCHAR),
            column("DESCRIPTION", TypeInfo.TYPE_VARCHAR),
            column("STATE", TypeInfo.TYPE_VARCHAR),
            column("PHASE", TypeInfo.TYPE_VARCHAR),
            column("PERCENT_DONE", TypeInfo.TYPE_INTEGER),
            column("REMAINING_MS", TypeInfo.TYPE_BIGINT),
            column("USER_NAME", TypeInfo.TYPE_VARCHAR),
            column("PROCESS_ID", TypeInfo.TYPE_BIGINT),
            column("STARTED", TypeInfo.TYPE_TIMESTAMP_TZ),
            column("ENDED", TypeInfo.TYPE_TIMESTAMP_TZ),
            column("ERROR", TypeInfo.TYPE_VARCHAR)
        };
    }

    static Iterator<Value[]> of(SessionLocal session) {
        return CatalogMirror.of(session).jobs().list().stream()
                .map(job -> row(job.record(), job.progress()))
                .iterator();
    }

    private static Value[] row(JobRecord job, JobProgress progress) {
        boolean isActive =
                progress != null && System.currentTimeMillis() - progress.reportedMs() < INTERRUPTED_AFTER_MS;
        boolean isInterrupted = job.state() == JobRecord.State.RUNNING && !isActive;
        return new Value[] {
            ValueBigint.get(job.id()),
            text(job.kind().replace('_', ' ')),
            text(job.description()),
            text(isInterrupted ? "INTERRUPTED" : job.state().name()),
            text(progress == null ? "" : progress.phase()),
            percent(job, progress),
            number(isActive ? progress.remainingMs() : 0),
            text(job.user()),
            number(isActive ? progress.process() : 0),
            time(job.startedMs()),
            time(job.endedMs()),
            text(job.error())
        };
    }

    private static Value percent(JobRecord job, JobProgress progress) {
        if (job.state() == JobRecord.State.DONE) {
            return ValueInteger.get(100);
        }
        return progress == null || progress.total() == 0
                ? ValueNull.INSTANCE
                : ValueInteger.get((int) (100.0 * progress.done() / progress.total()));
    }

    static Value text(String text) {
        return text.isEmpty() ? ValueNull.INSTANCE : ValueVarchar.get(text);
    }

    static Value number(long number) {
        return number == 0 ? ValueNull.INSTANCE : ValueBigint.get(number);
    }

    static Value time(long ms) {
        return ms == 0 ? ValueNull.INSTANCE : JSR310Utils.instantToValue(Instant.ofEpochMilli(ms));
    }
}
