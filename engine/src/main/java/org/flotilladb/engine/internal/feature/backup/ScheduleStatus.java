package org.flotilladb.engine.internal.feature.backup;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.HistoryRule;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Whether a start without data would restore the recent commits of a database. The SQL function, the health and the metrics all show this.
 * It is computed from keys and clocks, so it also fails if no process writes or checks anything. See "The status" in
 * docs/internals/backup-format.md.
 *
 * @param schedule empty without one
 * @param hasError whether an attempt or a check has failed. The writer has logged that
 * @param ageMs since the last backup, or since the start of a schedule without one
 * @param unsavedMs the loss of all disks would cost the commits of this time; {@link #EVERYTHING} if no restore would work
 */
public record ScheduleStatus(
        String schedule,
        boolean hasLog,
        boolean hasBackup,
        boolean hasFailed,
        boolean hasError,
        String message,
        long ageMs,
        long unsavedMs) {

    public static final long EVERYTHING = Long.MAX_VALUE;

    private static final String TOTAL_LOSS = "A total loss would cost everything. ";

    public boolean isRestorable() {
        return unsavedMs != EVERYTHING;
    }

    public boolean hasSchedule() {
        return !schedule.isEmpty();
    }

    /** By the number of the database, in the given order. It leaves out those that neither have a schedule nor need one. */
    public static Map<Long, ScheduleStatus> ofAll(KeyTransaction reader, Collection<Long> databases, long nowMs) {
        Map<Long, BackupSchedule> schedules = new HashMap<>();
        databases.forEach(id -> schedules.put(id, BackupSchedule.of(reader.get(CatalogKeys.backupSchedule(id)))));
        boolean anyHasBackups = schedules.values().stream().anyMatch(Objects::nonNull);
        Map<Long, ScheduleStatus> all = new LinkedHashMap<>();
        for (long id : databases) {
            BackupSchedule schedule = schedules.get(id);
            String lack = schedule == null ? whyScheduleIsNeeded(reader, id, anyHasBackups) : "";
            if (schedule != null) {
                all.put(id, of(reader, id, schedule, nowMs));
            } else if (!lack.isEmpty()) {
                all.put(id, new ScheduleStatus("", false, false, true, false, TOTAL_LOSS + lack, 0, EVERYTHING));
            }
        }
        return all;
    }

    private static String whyScheduleIsNeeded(KeyTransaction reader, long database, boolean othersHaveBackups) {
        BackupIntent intent = BackupIntent.find(reader, database);
        ScheduleState state = ScheduleState.of(reader.get(CatalogKeys.backupScheduleState(database)));
        boolean isExpected = !intent.location().isEmpty()
                && (intent.mode() == Mode.HOME
                        || (intent.mode() == Mode.EITHER && intent.location().equals(state.formerPlace())));
        if (!HistoryRule.STATUS_SEES_SETTINGS.holds()) {
            return "";
        } else if (isExpected) {
            return "The database has no schedule, so a start without data would not find its commits in "
                    + intent.location() + ". Set one with FLOTILLA_SCHEDULE_BACKUP, or remove the setting.";
        }
        return othersHaveBackups && reader.get(CatalogKeys.startedAsCopy(database)) == null && hasData(reader, database)
                ? "The database has no backups, although others have. Give it BACKUPS or FLOTILLA_SCHEDULE_BACKUP,"
                        + " or start the servers with --backups LOCATION."
                : "";
    }

    static boolean hasData(KeyTransaction reader, long database) {
        byte[] prefix = CatalogKeys.catalogRows(database);
        CatalogSummary catalog = new CatalogSummary();
        for (KeyCursor rows = reader.scan(prefix, KeyBytes.after(prefix), false, 0);
                catalog.isEmpty() && rows.next(); ) {
            catalog.add(rows.value());
        }
        return !catalog.isEmpty();
    }

    private static ScheduleStatus of(KeyTransaction reader, long database, BackupSchedule schedule, long nowMs) {
        ScheduleState state = ScheduleState.of(reader.get(CatalogKeys.backupScheduleState(database)));
        BackupIntent intent = BackupIntent.find(reader, database);
        LogState log = schedule.hasLog() ? LogState.find(reader, database) : null;
        long backupMs = state.backupMs() != 0 ? state.backupMs() : schedule.sinceMs();
        long savedMs = log == null ? backupMs : Math.max(state.backupMs(), log.savedMs());
        // The clock of this process may differ from that of the writer, so the timestamps must agree.
        long lateMs = log == null
                ? nowMs - Math.max(backupMs, intent.scheduledMs())
                : Math.min(
                        Math.abs(nowMs - log.savedMs()),
                        KeyHistory.timeMs(Math.max(0, reader.startTs() - log.upToTs())));
        String error = state.hasFailed()
                ? state.message()
                : log == null || log.error().isEmpty() ? "" : "The changes are not stored. " + log.error();
        String mismatch = mismatch(intent, schedule);
        boolean isRestorable = state.isRestorable() && mismatch.isEmpty();
        String failure = Stream.of(error, mismatch, lateness(schedule, log, lateMs))
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
        return new ScheduleStatus(
                schedule.describe(),
                schedule.hasLog(),
                state.backupMs() != 0,
                state.hasFailed() || !failure.isEmpty(),
                state.hasFailed() || !error.isEmpty(),
                ((isRestorable ? "" : TOTAL_LOSS)
                                + ((failure.isEmpty() ? state.message() : failure) + describeMove(reader, database))
                                        .strip())
                        .strip(),
                Math.max(0, nowMs - backupMs),
                isRestorable ? Math.max(0, nowMs - savedMs) : EVERYTHING);
    }

    private static String mismatch(BackupIntent intent, BackupSchedule schedule) {
        if (intent.mode() == Mode.COPY || !HistoryRule.STATUS_SEES_SETTINGS.holds()) {
            return "";
        } else if (intent.location().isEmpty()) {
            return intent.mode() == Mode.HOME
                    ? "A start without data would restore other databases, but not this one. Add --backups NAME="
                            + schedule.directory() + " to the servers."
                    : "";
        }
        return schedule.writesTo(intent.location())
                ? ""
                : "The backups go to " + schedule.directory() + ", but a start without data would look in "
                        + intent.location() + ". Name the same location in the schedule and in "
                        + (intent.mode() == Mode.HOME ? "BACKUPS or --backups NAME=LOCATION." : "RESTORE_FROM.");
    }

    private static String lateness(BackupSchedule schedule, LogState log, long lateMs) {
        if (lateMs <= schedule.promisedMs() || !HistoryRule.STATUS_SEES_LATE_LOG.holds()) {
            return "";
        }
        return "The commits of more than " + schedule.promisedMs() / 1000 + " s are not in " + schedule.directory()
                + (log == null
                        ? ", because a full backup is overdue. FLOTILLA.JOBS shows whether it is running."
                        : ", because the log is overdue. If this lasts, check the backup location, and the log of the node that leads.");
    }

    private static String describeMove(KeyTransaction reader, long database) {
        BackupSchedule former = BackupSchedule.findFormer(reader, database);
        if (former == null) {
            return "";
        }
        LogState log = LogState.findFormer(reader, database);
        return log == null || log.error().isEmpty()
                ? " Until this location has a backup, the schedule goes on in " + former.directory() + "."
                : " The former location " + former.directory() + " gets no changes. " + log.error();
    }
}
