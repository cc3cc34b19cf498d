package org.flotilladb.engine.internal.feature.backup;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.job.JobRecord;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * The few values of a backup that make a database act by itself. A restore loads them unchanged, and changes them in its last transaction,
 * so that the log of the new run has these changes. Used by one thread.
 */
final class RestoredValues {
    private static final PortableKeys PORTABLE = new PortableKeys(1);
    private static final byte[] JOBS = PORTABLE.toPortable(CatalogKeys.jobs(1));
    private static final byte[] SCHEDULE = PORTABLE.toPortable(CatalogKeys.backupSchedule(1));
    private static final byte[] ORIGINAL_NAME = PORTABLE.toPortable(CatalogKeys.originalName(1));

    private final List<JobRecord> unfinished = new ArrayList<>();
    private BackupSchedule schedule;
    private OriginalName originalName;

    /** @param key portable */
    void add(byte[] key, byte[] value) {
        schedule = Arrays.equals(key, SCHEDULE) ? BackupSchedule.of(value) : schedule;
        originalName = Arrays.equals(key, ORIGINAL_NAME) ? OriginalName.of(value) : originalName;
        JobRecord job = KeyBytes.startsWith(key, JOBS) ? JobRecord.of(value) : null;
        if (job != null && !job.hasEnded()) {
            unfinished.add(job);
        }
    }

    /** That of the original, or null. */
    BackupSchedule schedule() {
        return schedule;
    }

    /** Whether the state is that of a directory with this name, although its files have another one. */
    boolean isOfHeir(String database) {
        return originalName != null && originalName.heir().equals(database);
    }

    /** @param keepsBatches false for an earlier state, whose restore may be meant to undo such a statement */
    void endJobs(KeyTransaction transaction, long database, boolean keepsBatches, Collection<String> notes) {
        for (JobRecord job : unfinished) {
            byte[] key = CatalogKeys.job(database, job.id());
            if (job.is(JobKind.BATCHES) && !keepsBatches) {
                notes.add("This statement had run only in part at the time of the backup, and is cancelled: "
                        + job.description());
                transaction.put(key, job.ended(JobRecord.State.CANCELLED, "").toBytes());
            } else if (job.is(JobKind.SCHEMA_CHANGE)) {
                // No client has seen its result. The first process that opens the database removes what it has written.
                notes.add("This schema change was unfinished during the backup, and is undone: " + job.description());
                transaction.put(key, job.cancelling().toBytes());
            }
        }
    }
}
