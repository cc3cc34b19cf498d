package org.flotilladb.engine.internal.backup;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.function.LongSupplier;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.internal.backup.file.BackupChain;
import org.flotilladb.engine.internal.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.backup.file.BackupFile;
import org.flotilladb.engine.internal.backup.file.BackupWriter;
import org.flotilladb.engine.internal.backup.file.DamagedBackupException;
import org.flotilladb.engine.internal.backup.file.Passphrase;
import org.flotilladb.engine.internal.backup.file.PendingBackup;
import org.flotilladb.engine.internal.backup.file.Seal;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * Takes one backup, as a job of the kind BACKUP. An open transaction fixes the timestamp, and holds the safe point until the backup ends.
 * Used by one thread.
 */
final class BackupJob {
    private static final String PHASE = "Backing up";
    private static final int STEP_KEYS = 2048;
    private static final long STEP_BYTES = 1 << 20;

    private final BackupSource database;
    private final long estimatedKeys;
    private final BackupListener listener;
    private OwnedJob job;

    /** What a backup may build on. */
    private enum Kind {
        INCREMENTAL,
        FULL,
        /** A full backup, after which older files of the directory are deleted. */
        SCHEDULED
    }

    BackupJob(BackupSource database, long estimatedKeys, BackupListener listener) {
        this.database = database;
        this.estimatedKeys = estimatedKeys;
        this.listener = listener;
    }

    /** Writes a full backup. The caller ends the job. */
    BackupInfo runScheduled(OwnedJob owned, Path directory, long timeMs, int threads) throws SQLException {
        job = owned;
        try (WorkerThreads workers = new WorkerThreads("flotilla-backup", threads)) {
            return BackupErrors.converted(
                    directory, () -> write(directory, true, Kind.SCHEDULED, () -> timeMs, workers));
        }
    }

    BackupInfo run(String user, String target, boolean full, int threads) throws SQLException {
        Path path = BackupPaths.absolute(target);
        boolean isDirectory = isDirectory(target, path);
        try (WorkerThreads workers = new WorkerThreads("flotilla-backup", threads)) {
            String failure = "The backup has ended with an unexpected error.";
            try {
                BackupInfo info = BackupErrors.converted(path, () -> {
                    job = takeJob(database.jobs().of(user), "to " + path);
                    return write(
                            path, isDirectory, full ? Kind.FULL : Kind.INCREMENTAL, System::currentTimeMillis, workers);
                });
                failure = null;
                return info;
            } catch (SQLException e) {
                failure = e.getMessage();
                throw e;
            } finally {
                if (job != null) {
                    String message = failure;
                    workers.runUncancelled(() -> endJob(message));
                }
            }
        }
    }

    private static boolean isDirectory(String target, Path path) {
        if (Files.exists(path)) {
            return Files.isDirectory(path);
        }
        return target.endsWith("/")
                || target.endsWith(File.separator)
                || path.getFileName().toString().lastIndexOf('.') <= 0;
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

    private BackupInfo write(Path path, boolean isDirectory, Kind kind, LongSupplier timeMs, WorkerThreads workers)
            throws IOException {
        Passphrase passphrase = Passphrase.ofProcess();
        try (PendingBackup pending = new PendingBackup(path, isDirectory)) {
            Path previous = pending.claim();
            BackupFile readable = previous == null ? null : BackupDirectory.newestReadable(path);
            if (readable != null && kind != Kind.FULL) {
                checkSameDatabase(readable, kind);
            }
            Seal seal = passphrase.sealAfter(readable);
            WriterFactory writers = parent -> new BackupWriter(
                    pending.path(), database.name(), timeMs.getAsLong(), parent, passphrase, seal, workers);
            BackupFile.Header header;
            try {
                boolean hasParent = kind == Kind.INCREMENTAL && previous != null;
                header = write(writers, hasParent ? parent(previous, seal != null) : BackupChain.EMPTY);
            } catch (DamagedBackupException e) {
                listener.note(e.getMessage() + " Therefore this backup is a full one.");
                header = write(writers, BackupChain.EMPTY);
            }
            // Steps notice a cancellation with a delay. A checkpoint notices it immediately.
            job.save(new byte[0]);
            return pending.publish(header).info();
        }
    }

    private void checkSameDatabase(BackupFile previous, Kind kind) {
        String other = previous.header().database();
        if (!other.equals(database.name())) {
            throw BackupErrors.refused(
                    "The directory " + previous.path().getParent() + " has the backups of the database "
                            + other + ", not of " + database.name() + ": choose another directory"
                            + (kind == Kind.SCHEDULED ? "." : ", or take a full backup."));
        }
    }

    private BackupChain parent(Path previous, boolean encrypts) throws IOException {
        BackupChain chain = BackupChain.endingWith(previous);
        if (encrypts && !chain.newest().info().isEncrypted()) {
            listener.note("The earlier backups are not encrypted. Therefore this backup is a full one.");
            return BackupChain.EMPTY;
        }
        if (chain.files().size() < BackupChain.MAX_FILES) {
            return chain;
        }
        listener.note("The last full backup has " + (BackupChain.MAX_FILES - 1)
                + " incremental ones. Therefore this backup is a full one.");
        return BackupChain.EMPTY;
    }

    private interface WriterFactory {
        BackupWriter open(BackupChain parent) throws IOException;
    }

    private BackupFile.Header write(WriterFactory writers, BackupChain parent) throws IOException {
        return database.transactions().read(reader -> {
            reader.start();
            try (BackupWriter writer = writers.open(parent)) {
                copy(new DatabaseSnapshot(reader, database.id()), writer);
                return writer.header();
            }
        });
    }

    private void copy(KeyCursor keys, BackupWriter writer) throws IOException {
        boolean hasKey = keys.next();
        for (boolean isComplete = false; !isComplete; ) {
            // The estimate may be too low, and a running job must not show 100 %.
            job.progress(PHASE, writer.keys(), writer.keys() < estimatedKeys ? estimatedKeys : 0);
            listener.progress(PHASE, writer.keys(), estimatedKeys, writer.sizeBytes());
            try (OwnedJob.Step step = job.step()) {
                long endKeys = writer.keys() + STEP_KEYS;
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
