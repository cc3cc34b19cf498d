package org.flotilladb.engine.internal.feature.backup;

import java.util.Optional;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * What people and metrics see of the schedule of a database.
 *
 * @param ageMs since the last backup, or since the start of a schedule without one
 * @param unsavedMs the loss of all disks would cost the commits of this time
 */
public record ScheduleStatus(
        String schedule,
        boolean hasLog,
        boolean hasBackup,
        boolean hasFailed,
        String message,
        long ageMs,
        long unsavedMs) {

    /** Empty without a schedule. */
    public static Optional<ScheduleStatus> of(KeyTransaction reader, long database) {
        BackupSchedule schedule = BackupSchedule.of(reader.get(CatalogKeys.backupSchedule(database)));
        if (schedule == null) {
            return Optional.empty();
        }
        ScheduleState state = ScheduleState.of(reader.get(CatalogKeys.backupScheduleState(database)));
        LogState log = schedule.hasLog() ? LogState.find(reader, database) : null;
        boolean hasLogFailed = log != null && !log.error().isEmpty();
        long nowMs = System.currentTimeMillis();
        long backupMs = state.backupMs() != 0 ? state.backupMs() : schedule.sinceMs();
        return Optional.of(new ScheduleStatus(
                schedule.describe(),
                schedule.hasLog(),
                state.backupMs() != 0,
                state.hasFailed() || hasLogFailed,
                hasLogFailed && !state.hasFailed() ? "The changes are not stored. " + log.error() : state.message(),
                Math.max(0, nowMs - backupMs),
                Math.max(0, nowMs - (log == null ? backupMs : Math.max(state.backupMs(), log.savedMs())))));
    }
}
