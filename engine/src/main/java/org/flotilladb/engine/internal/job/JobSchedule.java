package org.flotilladb.engine.internal.job;

import java.util.List;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * A statement that runs as a job at intervals, as the key space stores it. Immutable.
 *
 * @param name as in its key, which may include the schema
 * @param firstCheckpoint of each of its jobs
 * @param job the newest one; 0 before the first
 * @param startedMs when that job was started
 * @param last of the newest job that has recorded its end
 * @param isGlobal whether an earlier release has stored it, for which a name was the same in all schemas
 */
@SuppressWarnings("ArrayRecordComponent")
public record JobSchedule(
        String name,
        long intervalSeconds,
        String sql,
        String user,
        byte[] firstCheckpoint,
        long job,
        long startedMs,
        RunResult last,
        boolean isGlobal) {

    private static final int FORMAT = 1;

    /**
     * @param job 0 if none has ended, or if no process can run the next one
     * @param error empty unless the job has failed or cannot run
     */
    public record RunResult(long job, long endedMs, long rows, String error) {
        public static final RunResult NONE = new RunResult(0, 0, 0, "");
    }

    public JobSchedule started(long nextJob, long nowMs) {
        return new JobSchedule(name, intervalSeconds, sql, user, firstCheckpoint, nextJob, nowMs, last, isGlobal);
    }

    public JobSchedule ended(RunResult result) {
        return new JobSchedule(name, intervalSeconds, sql, user, firstCheckpoint, job, startedMs, result, isGlobal);
    }

    /** A start in the far future was recorded with a wrong clock, and delays nothing. */
    public long dueInMs(long nowMs) {
        long leftMs = startedMs + intervalSeconds * 1000 - nowMs;
        return leftMs > 2 * intervalSeconds * 1000 ? 0 : Math.max(0, leftMs);
    }

    public boolean hasFailed() {
        return !last.error.isEmpty();
    }

    public void store(KeyTransaction transaction, long database) {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.text(name);
        out.number(intervalSeconds);
        out.text(sql);
        out.text(user);
        out.block(firstCheckpoint);
        List.of(job, startedMs, last.job, last.endedMs, last.rows).forEach(out::number);
        out.text(last.error);
        if (!isGlobal) {
            out.write(1);
        }
        transaction.put(CatalogKeys.schedule(database, name), out.toBytes());
    }

    /** Returns null for a missing record, and for one in the format of a newer release. */
    public static JobSchedule of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        if (in == null || in.number() != FORMAT) {
            return null;
        }
        return new JobSchedule(
                in.text(),
                in.number(),
                in.text(),
                in.text(),
                in.block(),
                in.number(),
                in.number(),
                new RunResult(in.number(), in.number(), in.number(), in.text()),
                in.position() == stored.length);
    }

    /** Returns null if there is none. */
    public static JobSchedule find(KeyTransaction reader, long database, String name) {
        return of(reader.get(CatalogKeys.schedule(database, name)));
    }

    /** True in a copy of a database, until an administrator resumes its schedules. */
    public static boolean arePaused(KeyTransaction reader, long database) {
        return reader.get(CatalogKeys.schedulesPaused(database)) != null;
    }

    public static long failedCount(KeyTransaction reader, long database) {
        return all(reader, database).stream().filter(JobSchedule::hasFailed).count();
    }

    /** In the order of their names. */
    public static List<JobSchedule> all(KeyTransaction reader, long database) {
        return JobStore.records(reader, CatalogKeys.schedule(database, ""), JobSchedule::of);
    }
}
