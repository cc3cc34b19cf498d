package org.flotilladb.engine.internal.feature.backup;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Map;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.job.ScheduleInterval;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.session.SqlFunctions;
import org.h2.engine.SessionLocal;
import org.h2.tools.SimpleResultSet;

/** The SQL functions that set and show the schedule of backups. Their changes are not a part of the transaction. */
public final class ScheduleFunctions {
    private static final int MAX_KEEP = 10_000;

    /** Leaders list the changed keys for a minute after a read. With longer pauses, each read would scan the database. */
    private static final int MAX_LOG_SECONDS = 30;

    private ScheduleFunctions() {}

    /** {@code CALL FLOTILLA_SCHEDULE_BACKUP(directory, '1h', 24)} keeps the log that the database has. The same call again changes nothing. */
    public static String schedule(Connection connection, String directory, String interval, Integer keep)
            throws SQLException {
        return schedule(connection, directory, interval, keep, null);
    }

    /** {@code CALL FLOTILLA_SCHEDULE_BACKUP(directory, '1d', 7, '10s')} also stores the changes. */
    public static String schedule(
            Connection connection, String directory, String interval, Integer keep, String logInterval)
            throws SQLException {
        FlotillaDatabase database = administered(connection);
        BackupPlace place = BackupPaths.place(directory);
        long intervalSeconds = ScheduleInterval.seconds(interval);
        if (keep == null || keep < 1 || keep > MAX_KEEP) {
            throw SqlErrorConverter.invalid(
                    "The number of backups to keep must be from 1 to " + MAX_KEEP + ", it is " + keep + ".");
        }
        long logSeconds = logInterval == null ? 0 : ScheduleInterval.seconds(logInterval);
        if (logSeconds > MAX_LOG_SECONDS) {
            throw SqlErrorConverter.invalid("The interval of the changes must be from 1s to " + MAX_LOG_SECONDS
                    + "s, it is " + logInterval + ".");
        }
        BackupSchedule schedule =
                new BackupSchedule(place.toString(), intervalSeconds, keep, System.currentTimeMillis(), logSeconds);
        BackupErrors.converted(place, () -> {
            AllowedPlaces.check(database.keySpace(), place, () -> AllowedPlaces.ofAnyNode(database.keySpace()));
            return null;
        });
        BackupSource source = BackupSource.of(database);
        BackupSchedule before = source.schedule();
        boolean isContinuous = source.intent().asksForLog();
        BackupSchedule[] stored = {schedule};
        ScheduleChange.store(source, now -> {
            BackupSchedule next = schedule.orLogEvery(now == null ? 0 : now.logSeconds());
            stored[0] = (isContinuous ? next.continuous() : next).after(now);
            return stored[0];
        });
        boolean moves = before != null && !before.directory().equals(schedule.directory());
        return "The database " + database.name() + " is backed up " + stored[0].describe() + "."
                + (moves ? " Change BACKUPS or RESTORE_FROM, too, if it names " + before.directory() + "." : "");
    }

    /** {@code CALL FLOTILLA_UNSCHEDULE_BACKUP()}. */
    public static String unschedule(Connection connection) throws SQLException {
        FlotillaDatabase database = administered(connection);
        ScheduleChange.store(BackupSource.of(database), before -> null);
        return "The database " + database.name() + " has no schedule for backups. Its backups remain.";
    }

    /** {@code CALL FLOTILLA_TAKE_OVER_BACKUPS(place)}. */
    public static String takeOver(Connection connection, String location) throws SQLException {
        FlotillaDatabase database = administered(connection);
        BackupPlace place = BackupPaths.place(location);
        BackupErrors.converted(place, () -> {
            BackupSource.of(database).ownership(false).grant(place);
            return null;
        });
        // The schedule gets a new start time, so it deletes no backup of the former owner.
        ScheduleChange.store(
                BackupSource.of(database),
                before -> before != null && before.directory().equals(place.toString())
                        ? before.since(Math.max(System.currentTimeMillis(), before.sinceMs() + 1))
                        : before);
        BackupSchedule schedule = BackupSource.of(database).schedule();
        return "The database " + database.name() + " takes over " + place
                + " with its next backup there. The earlier backups remain."
                + (schedule != null && schedule.writesTo(place.toString())
                        ? ""
                        : " It has no schedule for that location yet: open it with BACKUPS=" + place + ".");
    }

    private static FlotillaDatabase administered(Connection connection) throws SQLException {
        SessionLocal session = H2Sessions.of(connection);
        return BackupErrors.converted(null, () -> {
            BatchThread.checkAdmin(session);
            return CatalogMirror.of(session).owner();
        });
    }

    /**
     * {@code SELECT * FROM FLOTILLA_BACKUP_STATUS()}. The administrators of the oldest database also see the other databases, because the
     * command {@code status} opens that one.
     */
    public static ResultSet status(Connection connection) throws SQLException {
        SimpleResultSet result = SqlFunctions.newResult(connection);
        result.addColumn("DATABASE_NAME", Types.VARCHAR, 256, 0);
        result.addColumn("SCHEDULE", Types.VARCHAR, 5000, 0);
        result.addColumn("STATE", Types.VARCHAR, 10, 0);
        result.addColumn("AGE_SECONDS", Types.BIGINT, 19, 0);
        result.addColumn("MESSAGE", Types.VARCHAR, 5000, 0);
        result.addColumn("UNSAVED_SECONDS", Types.BIGINT, 19, 0);
        if (SqlFunctions.wantsColumnsOnly(connection)) {
            return result;
        }
        FlotillaDatabase own = administered(connection);
        return BackupErrors.converted(null, () -> {
            Map<Long, String> names = new DatabaseDirectory(own.keySpace()).namesByNumber();
            boolean seesAll = own.keySpace().isProtected()
                    ? own.name().equals(DatabaseDirectory.MAIN)
                    : names.keySet().stream().allMatch(id -> id >= own.id());
            // The nodes of a protected cluster may refuse the keys of other databases.
            Map<Long, String> compared =
                    seesAll || !own.keySpace().isProtected() || own.keySpace().servesSessions()
                            ? names
                            : Map.of(own.id(), own.name());
            own.transactions()
                    .read(reader -> ScheduleStatus.ofAll(reader, compared.keySet(), System.currentTimeMillis()))
                    .forEach((id, status) -> {
                        if (seesAll || id == own.id()) {
                            addRow(result, names.get(id), status);
                        }
                    });
            return result;
        });
    }

    private static void addRow(SimpleResultSet result, String name, ScheduleStatus status) {
        result.addRow(
                name,
                status.hasSchedule() ? status.schedule() : "none",
                status.hasFailed() ? "FAILED" : status.hasBackup() ? "DONE" : "NONE",
                status.hasBackup() ? status.ageMs() / 1000 : null,
                status.message(),
                status.isRestorable() ? status.unsavedMs() / 1000 : null);
    }
}
