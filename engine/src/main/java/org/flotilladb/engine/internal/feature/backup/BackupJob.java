package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.concurrent.Executors;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.internal.feature.backup.file.BackupChain;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.BackupWriter;
import org.flotilladb.engine.internal.feature.backup.file.DamagedBackupException;
import org.flotilladb.engine.internal.feature.backup.file.Lineage;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.PendingBackup;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.Seal;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * Takes one backup, as a job of the kind BACKUP. An open transaction fixes the timestamp, and holds the safe point until the backup ends.
 * Used by one thread.
 */
final class BackupJob {
    private static final String PHASE = "Backing up";
    private static final int FIRST_STEP_KEYS = 2048;

    /** The throttle overlooks some reads of other clients in each step, so steps should be few. */
    private static final int MAX_STEP_KEYS = 16_384;

    private static final long STEP_BYTES = 1 << 20;

    private final BackupSource database;
    private final long estimatedKeys;
    private final BackupListener listener;
    /** Null for a last backup, which cannot write the record of a job. */
    private OwnedJob job;

    BackupJob(BackupSource database, long estimatedKeys, BackupListener listener) {
        this.database = database;
        this.estimatedKeys = estimatedKeys;
        this.listener = listener;
    }

    /** Writes a full backup. The caller ends the job, which is null if the key space is frozen. */
    BackupInfo runScheduled(OwnedJob owned, BackupPlace place, int threads) throws SQLException {
        job = owned;
        try (Workers workers = new Workers("flotilla-backup", threads)) {
            return BackupErrors.converted(place, () -> write(BackupLocation.of(place), true, true, workers));
        }
    }

    BackupInfo run(String user, String target, boolean full, int threads) throws SQLException {
        BackupLocation path = BackupPaths.locate(target);
        if (database.past() != null && !path.isFile()) {
            throw SqlErrorConverter.invalid("A backup of the past would be the newest one in " + path
                    + ", which a restore takes by default: write it to a file, such as before.backup.");
        }
        try (Workers workers = new Workers("flotilla-backup", threads)) {
            String failure = "The backup has ended with an unexpected error.";
            try {
                BackupInfo info = BackupErrors.converted(path, () -> {
                    job = takeJob(database.jobs().of(user), "to " + path);
                    return write(path, full, false, workers);
                });
                failure = null;
                return info;
            } catch (SQLException e) {
                failure = e.getMessage();
                throw e;
            } finally {
                if (job != null) {
                    String message = failure;
                    // On another thread the requests succeed, although the statement of this one was cancelled.
                    workers.call(Executors.callable(() -> endJob(message))).join();
                }
            }
        }
    }

    /** The versions that an interrupted backup has read may be gone, so its job starts again at a new timestamp. */
    private OwnedJob takeJob(DatabaseJobs jobs, String description) {
        if (database.jobs().unfinished(JobKind.BACKUP).stream()
                .anyMatch(other -> other.description().equals(description))) {
            listener.note(
                    "An earlier backup " + description + " has not ended. This one replaces it if it was interrupted.");
        }
        OwnedJob resumed = jobs.resume(JobKind.BACKUP, description);
        return resumed != null ? resumed : jobs.start(JobKind.BACKUP, description);
    }

    /** @param failure null after a success */
    private void endJob(String failure) {
        try (OwnedJob ending = job) {
            if (failure == null) {
                ending.finish();
            } else {
                ending.fail(failure);
            }
        } catch (KeySpaceException e) {
            // The published file is valid, also if the job was cancelled at the last moment or appears as interrupted.
        }
    }

    private BackupInfo write(BackupLocation target, boolean full, boolean isScheduled, Workers workers)
            throws IOException, SQLException {
        Passphrase passphrase = Passphrase.ofProcess();
        PlaceOwnership ownership = database.ownership(job == null);
        RunHistory before = target.isFile() ? null : new RunHistory(target.place());
        if (before != null) {
            ownership.require(before, isScheduled);
        }
        Seal seal =
                passphrase.sealAfter(before == null ? null : before.backups().newest());
        BackupSchedule schedule = before == null ? null : database.schedule();
        if (isScheduled || (schedule != null && BackupPaths.isSame(schedule.directory(), target.place()))) {
            database.requirePassphrase();
        }
        String name = database.startName();
        Lineage lineage = ownership.next();
        Attempt attempt = parent -> database.content().read(reader -> {
            reader.start();
            BackupFile.Header header =
                    BackupFile.Header.after(parent, name, database.contentTimeMs(), reader.startTs(), lineage, seal);
            DatabaseSnapshot keys = new DatabaseSnapshot(reader, database.id());
            try (PendingBackup pending = new PendingBackup(target, before, header);
                    BackupWriter writer = new BackupWriter(
                            pending.begin(), header, parent, passphrase, workers, keys.droppedColumns()::checkFormer)) {
                copy(keys, writer);
                if (job != null) {
                    // Steps notice a cancellation with a delay. A checkpoint notices it immediately.
                    job.save(new byte[0]);
                }
                if (before != null
                        && ownership
                                        .require(new RunHistory(target.place()), isScheduled)
                                        .identity()
                                != lineage.identity()) {
                    throw BackupErrors.refused("The database has begun a new run during this backup: take it again.");
                }
                BackupInfo info = pending.publish().info();
                if (isScheduled) {
                    before.markAsUsed();
                }
                return info;
            }
        });
        if (!full && before != null && before.backups().last() != null) {
            try {
                return attempt.writeAfter(parent(before.backups().last(), lineage, seal));
            } catch (DamagedBackupException | DroppedColumns.NeedsFullBackup e) {
                listener.note(e.getMessage() + " Therefore this backup is a full one.");
            }
        }
        return attempt.writeAfter(BackupChain.EMPTY);
    }

    private interface Attempt {
        BackupInfo writeAfter(BackupChain parent) throws IOException;
    }

    private BackupChain parent(PlacedFile previous, Lineage lineage, Seal seal) throws IOException {
        BackupChain chain = BackupChain.endingWith(previous);
        BackupFile.Header newest = chain.newest().header();
        if (newest.lineage().isKnown()
                && newest.lineage().identity() != lineage.identity()
                && newest.id() != lineage.originId()) {
            listener.note("This database has taken the backup location over. Therefore this backup is a full one.");
            return BackupChain.EMPTY;
        }
        if (seal != null
                && (newest.seal() == null || !Arrays.equals(newest.seal().salt(), seal.salt()))) {
            listener.note("The earlier backups are not encrypted with this key. Therefore this backup is a full one.");
            return BackupChain.EMPTY;
        }
        if (chain.files().size() < BackupChain.MAX_FILES) {
            return chain;
        }
        listener.note("The last full backup has " + (BackupChain.MAX_FILES - 1)
                + " incremental ones. Therefore this backup is a full one.");
        return BackupChain.EMPTY;
    }

    private void copy(KeyCursor keys, BackupWriter writer) throws IOException {
        boolean hasKey = keys.next();
        for (boolean isComplete = false; !isComplete; ) {
            if (job != null) {
                // The estimate may be too low, and a running job must not show 100 %.
                job.progress(PHASE, writer.keys(), writer.keys() < estimatedKeys ? estimatedKeys : 0);
            }
            listener.progress(PHASE, writer.keys(), estimatedKeys, writer.sizeBytes());
            try (OwnedJob.Step step = job == null ? null : job.step()) {
                long endKeys = writer.keys() + Math.min(MAX_STEP_KEYS, FIRST_STEP_KEYS + writer.keys() / 8);
                long endBytes = writer.sizeBytes() + STEP_BYTES;
                while (hasKey
                        && writer.keys() < endKeys
                        && writer.sizeBytes() < endBytes
                        && writer.tryAdd(keys.key(), keys.value())) {
                    hasKey = keys.next();
                }
                isComplete = !hasKey && writer.tryFinish();
            }
        }
    }
}
