package org.flotilladb.engine.internal.feature.backup;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.internal.job.JobSchedule;

/** Changes the few values of a backup that would make the restored database act by itself. Used by one thread. */
final class RestoredValues {
    private static final PortableKeys PORTABLE = new PortableKeys(1);
    private static final byte[] JOBS = PORTABLE.toPortable(CatalogKeys.jobs(1));
    private static final byte[] SCHEDULE = PORTABLE.toPortable(CatalogKeys.backupSchedule(1));
    private static final byte[] SCHEDULES = PORTABLE.toPortable(CatalogKeys.schedule(1, ""));

    private final boolean keepsSchedule;
    private final List<String> notes = new ArrayList<>();
    private BackupSchedule schedule;

    /** @param keepsSchedule false for a copy, whose backups would displace those of the original */
    RestoredValues(boolean keepsSchedule) {
        this.keepsSchedule = keepsSchedule;
    }

    /** Returns the value to store for a portable key, or null to omit the key. */
    byte[] of(byte[] key, byte[] value) {
        if (!keepsSchedule && Arrays.equals(key, SCHEDULE)) {
            notes.add("The restored database has no schedule for backups. The original had one: set it again with"
                    + " FLOTILLA_SCHEDULE_BACKUP, unless the original still writes to that directory.");
            return null;
        }
        if (Arrays.equals(key, SCHEDULE)) {
            schedule = BackupSchedule.of(value);
        }
        JobSchedule statement = PortableKeys.startsWith(key, SCHEDULES) ? JobSchedule.of(value) : null;
        if (statement != null) {
            notes.add("The schedule '" + statement.name() + "' continues in the restored database: " + statement.sql());
        }
        JobRecord job = PortableKeys.startsWith(key, JOBS) ? JobRecord.of(value) : null;
        if (job != null && !job.hasEnded() && job.is(JobKind.BATCHES)) {
            // The restore may be meant to undo this very statement.
            notes.add("This statement had run only in part at the time of the backup, and is cancelled: "
                    + job.description());
            return job.ended(JobRecord.State.CANCELLED, "").toBytes();
        }
        if (job == null || job.hasEnded() || !job.is(JobKind.SCHEMA_CHANGE)) {
            return value;
        }
        // No client has seen its result. The first process that opens the database removes what it has written.
        notes.add("This schema change was unfinished during the backup, and is undone: " + job.description());
        return job.cancelling().toBytes();
    }

    /** The schedule that the restored database has, or null. */
    BackupSchedule schedule() {
        return schedule;
    }

    /** Describes each change. */
    List<String> notes() {
        return notes;
    }
}
