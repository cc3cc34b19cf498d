package org.flotilladb.engine.factory;

import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.internal.backup.BackupErrors;
import org.flotilladb.engine.internal.backup.BackupRestore;
import org.flotilladb.engine.internal.backup.StagedDatabase;
import org.flotilladb.engine.internal.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.backup.file.BackupFile;

/** Finds and verifies backups for a restore. The driver and the command line call it. Safe for many threads. */
public final class StoredBackups {
    private StoredBackups() {}

    /** Returns the backups of a directory, the oldest first; or the given file. */
    public static List<Path> list(Path source) throws SQLException {
        return BackupErrors.converted(source, () -> BackupDirectory.select(source, null));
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

    /** Removes the keys of a restore that has not finished. Returns false if there is none. */
    public static boolean discardRestore(RestoreTarget target) throws SQLException {
        return BackupErrors.converted(null, () -> StagedDatabase.discardAny(target));
    }
}
