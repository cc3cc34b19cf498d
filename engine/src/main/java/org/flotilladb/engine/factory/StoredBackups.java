package org.flotilladb.engine.factory;

import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.LogCoverage;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.BackupErrors;
import org.flotilladb.engine.internal.feature.backup.BackupPaths;
import org.flotilladb.engine.internal.feature.backup.BackupRestore;
import org.flotilladb.engine.internal.feature.backup.BackupScheduler;
import org.flotilladb.engine.internal.feature.backup.FirstRestore;
import org.flotilladb.engine.internal.feature.backup.StagedDatabase;
import org.flotilladb.engine.internal.feature.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.StoredLog;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/** Finds, verifies and restores backups, and starts their schedules. The driver, the nodes and the command line call it. Safe for many threads. */
public final class StoredBackups {
    private StoredBackups() {}

    /** Returns the backups of a directory, the oldest first; or the given file. */
    public static List<String> list(String source) throws SQLException {
        BackupLocation location = BackupPaths.locate(source);
        return BackupErrors.converted(location, () -> BackupDirectory.select(location, null)).stream()
                .map(PlacedFile::toString)
                .toList();
    }

    /** Checks the form of a location, and returns it as an absolute one. It may begin with {@code ~/}. */
    public static String absolute(String location) throws SQLException {
        return BackupPaths.place(location).toString();
    }

    /** Reads only the beginning and the end of a file. */
    public static BackupInfo describe(String file) throws SQLException {
        return BackupErrors.converted(
                file, () -> BackupFile.read(BackupPaths.locate(file).file()).info());
    }

    /** Returns what the log has after each readable backup of a directory, by the location of the backup. Empty if there is no log. */
    public static Map<String, LogCoverage> coverage(String source) throws SQLException {
        BackupLocation location = BackupPaths.locate(source);
        return location.isFile()
                ? Map.of()
                : BackupErrors.converted(location, () -> new StoredLog(location.place()).coverage());
    }

    /**
     * Reads a backup completely, with the earlier backups that it needs, and with the changes that follow it in a directory.
     *
     * @param source a file, or a directory whose newest state is used
     * @param notAfter later backups and changes are ignored; may be null
     */
    public static VerifiedBackup verify(String source, Instant notAfter, BackupListener listener) throws SQLException {
        BackupLocation location = BackupPaths.locate(source);
        return BackupErrors.converted(
                location, () -> BackupRestore.verify(RestorePoint.at(location, notAfter), listener));
    }

    /** Whether a text has the form of a result of {@code FLOTILLA_POSITION()}. */
    public static boolean isPosition(String text) {
        return Moments.isPosition(text);
    }

    /** Reads a time, by default in the zone of this process, or an age. */
    public static Instant time(String text) throws SQLException {
        return Instant.ofEpochMilli(Moments.timeMs(text, ZoneId.systemDefault(), System.currentTimeMillis()));
    }

    /** Like {@link #verify}, for the state at a position that the log has. */
    public static VerifiedBackup verifyPosition(String source, String position, BackupListener listener)
            throws SQLException {
        BackupLocation location = BackupPaths.locate(source);
        return BackupErrors.converted(
                location, () -> BackupRestore.verify(RestorePoint.atPosition(location, position), listener));
    }

    /**
     * Restores the newest backup unless the database exists. Waits while another process does so.
     *
     * @param isRequired whether to fail if the place is unused
     * @return false if the database was created empty, because the place is unused
     */
    public static boolean restoreIfMissing(String source, boolean isRequired, RestoreTarget target)
            throws SQLException {
        return new FirstRestore(source, isRequired, target, System::nanoTime).run();
    }

    /** Returns a warning if an existing database has missed its restore, or null. Throws instead if the restore is required. */
    public static String checkRestored(String source, boolean isRequired, RestoreTarget target) throws SQLException {
        return new FirstRestore(source, isRequired, target, System::nanoTime).checkNotMissed();
    }

    /** The key that a connection inserts to create a database. A restore writes it without an insert. */
    public static byte[] creationKey(String database) {
        return CatalogKeys.databaseByName(database);
    }

    /** Starts to take the scheduled backups. */
    public static BackupSchedules followSchedules(ScheduleHost host) {
        return new BackupScheduler(host, System::currentTimeMillis, System::nanoTime).start();
    }

    /** Removes the keys of a restore that has not finished. Returns false if there is none. */
    public static boolean discardRestore(RestoreTarget target) throws SQLException {
        return BackupErrors.converted(null, () -> StagedDatabase.discardAny(target));
    }
}
