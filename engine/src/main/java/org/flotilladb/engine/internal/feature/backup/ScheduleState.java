package org.flotilladb.engine.internal.feature.backup;

import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;

/**
 * What a schedule has done so far. The times are those of the clock of the process that has written them.
 *
 * @param job the job of the last attempt, or 0
 * @param backupMs the moment of the last complete backup, or 0
 * @param failedMs the end of the last attempt if it has failed, otherwise 0
 * @param result describes the last attempt that has ended
 * @param problem what the last check has found wrong with the place, or an empty text
 * @param sizeBytes of the last backup; 0 if it is unknown
 * @param warning about old files or the former place, or an empty text
 * @param formerPlace of the schedule, until it has a mark that names the new one; or an empty text
 * @param isLost whether a check has missed files that a restore needs, and no backup has followed
 */
record ScheduleState(
        long job,
        long backupMs,
        long failedMs,
        String result,
        String problem,
        long sizeBytes,
        String warning,
        String formerPlace,
        boolean isLost) {
    static final ScheduleState NEW = new ScheduleState(0, 0, 0, "", "", 0, "", "", false);

    private static final int FORMAT = 1;
    static final long MAX_RETRY_MS = 300_000;

    boolean isDue(BackupSchedule schedule, long nowMs) {
        long intervalMs = schedule.intervalSeconds() * 1000;
        // A time far in the future comes from a wrong clock, and must not stop the backups.
        return failedMs != 0
                ? Math.abs(nowMs - failedMs) >= Math.min(intervalMs, MAX_RETRY_MS)
                : backupMs == 0 || Math.abs(nowMs - backupMs) >= intervalMs;
    }

    ScheduleState begun(long nextJob) {
        return new ScheduleState(nextJob, backupMs, failedMs, result, problem, sizeBytes, warning, formerPlace, isLost);
    }

    ScheduleState succeeded(BackupInfo info) {
        return new ScheduleState(
                job,
                info.time().toEpochMilli(),
                0,
                info.file() + ": " + info.summary(),
                "",
                info.sizeBytes(),
                warning,
                formerPlace,
                false);
    }

    ScheduleState failed(long nowMs, String message) {
        return new ScheduleState(job, backupMs, nowMs, message, "", sizeBytes, warning, formerPlace, isLost);
    }

    ScheduleState lost() {
        return new ScheduleState(job, backupMs, failedMs, result, problem, sizeBytes, warning, formerPlace, true);
    }

    /** Ends the pause after a failed attempt. */
    ScheduleState retryingNow() {
        return failedMs == 0 ? this : failed(1, result).checked(problem);
    }

    ScheduleState checked(String found) {
        return new ScheduleState(job, backupMs, failedMs, result, found, sizeBytes, warning, formerPlace, isLost);
    }

    /** Makes a backup due, because a start would not accept the last one. */
    ScheduleState withoutBackup() {
        return new ScheduleState(job, 0, 0, "", "", sizeBytes, warning, formerPlace, isLost);
    }

    /** Earlier releases have recorded this only in the text. */
    boolean hasEncryptedBackup() {
        return result.endsWith(", encrypted");
    }

    ScheduleState tidied(String nextWarning, String unmarkedPlace) {
        return new ScheduleState(
                job, backupMs, failedMs, result, problem, sizeBytes, nextWarning, unmarkedPlace, isLost);
    }

    String message() {
        return (problem.isEmpty() ? result : problem) + (warning.isEmpty() ? "" : "; WARNING: " + warning);
    }

    boolean hasFailed() {
        return failedMs != 0 || !problem.isEmpty();
    }

    /** A backup that has failed leaves the earlier ones as they are. A check that has failed may mean that a start gets none of them. */
    boolean isRestorable() {
        return backupMs != 0 && problem.isEmpty() && !isLost;
    }

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.number(job);
        out.number(backupMs);
        out.number(failedMs);
        out.text(result);
        out.text(problem);
        out.number(sizeBytes);
        out.text(warning);
        out.text(formerPlace);
        out.number(isLost ? 1 : 0);
        return out.toBytes();
    }

    static ScheduleState of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() != FORMAT
                ? NEW
                : new ScheduleState(
                        in.number(),
                        in.number(),
                        in.number(),
                        in.text(),
                        in.position() < stored.length ? in.text() : "",
                        in.position() < stored.length ? in.number() : 0,
                        in.position() < stored.length ? in.text() : "",
                        in.position() < stored.length ? in.text() : "",
                        in.position() < stored.length && in.number() != 0);
    }
}
