package org.flotilladb.engine.factory;

import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.internal.backup.BackupErrors;
import org.flotilladb.engine.internal.backup.BackupPaths;
import org.flotilladb.engine.internal.backup.BackupRestore;
import org.flotilladb.engine.internal.backup.BackupScheduler;
import org.flotilladb.engine.internal.backup.FirstRestore;
import org.flotilladb.engine.internal.backup.StagedDatabase;
import org.flotilladb.engine.internal.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.backup.file.BackupFile;
import org.flotilladb.engine.keyspace.KeySpace;

/** Finds, verifies and restores backups, and starts their schedules. The driver, the nodes and the command line call it. Safe for many threads. */
public final class StoredBackups {
    private StoredBackups() {}

    /** Returns the backups of a directory, the oldest first; or the given file. */
    public static List<Path> list(Path source) throws SQLException {
        return BackupErrors.converted(source, () -> BackupDirectory.select(source, null));
    }

    /** Returns the absolute path for a setting. It may begin with {@code ~/}. */
    public static Path path(String text) throws SQLException {
        return BackupPaths.absolute(text);
    }

    /** Reads only the beginning and the end of a file. */
    public static BackupInfo describe(Path file) throws SQLException {
        return BackupErrors.converted(file, () -> BackupFile.read(file).info());
    }

    /**
     * Reads a backup completely, with the earlier backups that it needs.
     *
     * @param source a file, or a directory whose newest backup is used
     * @param notAfter later backups are ignored; may be null
     */
    public static VerifiedBackup verify(Path source, Instant notAfter, BackupListener listener) throws SQLException {
        return BackupErrors.converted(source, () -> {
            List<Path> files = BackupDirectory.select(source, notAfter);
            return BackupRestore.verify(files.get(files.size() - 1), listener);
        });
    }

    /**
     * Restores the newest backup unless the database exists. Waits while another process does so.
     *
     * @return false if there is neither the database nor a backup
     */
    public static boolean restoreIfMissing(Path source, RestoreTarget target) throws SQLException {
        return new FirstRestore(source, target, System::nanoTime).run();
    }

    /**
     * Starts to take the scheduled backups.
     *
     * @param turn returns the same key space whenever this process should take them, and null at other times
     */
    public static BackupSchedules followSchedules(Supplier<KeySpace> turn) {
        return new BackupScheduler(turn, System::currentTimeMillis, System::nanoTime).start();
    }

    /** Removes the keys of a restore that has not finished. Returns false if there is none. */
    public static boolean discardRestore(RestoreTarget target) throws SQLException {
        return BackupErrors.converted(null, () -> StagedDatabase.discardAny(target));
    }
}
