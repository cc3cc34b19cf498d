package org.flotilladb.engine.factory;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.LogCoverage;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.BackupClock;
import org.flotilladb.engine.internal.feature.backup.BackupErrors;
import org.flotilladb.engine.internal.feature.backup.BackupPaths;
import org.flotilladb.engine.internal.feature.backup.BackupRestore;
import org.flotilladb.engine.internal.feature.backup.BackupScheduler;
import org.flotilladb.engine.internal.feature.backup.ClusterPlace;
import org.flotilladb.engine.internal.feature.backup.DatabaseIdentity;
import org.flotilladb.engine.internal.feature.backup.StagedDatabase;
import org.flotilladb.engine.internal.feature.backup.StartedDatabase;
import org.flotilladb.engine.internal.feature.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.Timeline;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeySpace;

/** Finds, verifies and restores backups, and starts their schedules. The driver, the nodes and the command line call it. Safe for many threads. */
public final class StoredBackups {
    private StoredBackups() {}

    /** Returns the backups of a directory, the oldest first; or the given file. */
    public static List<String> list(String source) throws SQLException {
        BackupLocation location = BackupPaths.locate(source);
        return BackupErrors.converted(location, () -> BackupDirectory.select(location)).stream()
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

    /** Returns what the log has after each readable backup of a directory, by the location of the backup. */
    public static Map<String, List<LogCoverage>> coverage(String source) throws SQLException {
        BackupLocation location = BackupPaths.locate(source);
        return location.isFile()
                ? Map.of()
                : BackupErrors.converted(location, () -> new Timeline(new RunHistory(location.place())).coverage());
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
                location,
                () -> BackupRestore.verify(
                        RestorePoint.at(location, notAfter, System.currentTimeMillis()), BackupClock.SYSTEM, listener));
    }

    /** Whether a text has the form of a result of {@code FLOTILLA_POSITION()}, or of a run, which stands for its end. */
    public static boolean isPosition(String text) {
        return Moments.isPosition(text) || isRun(text);
    }

    private static boolean isRun(String text) {
        return text.matches("[89a-f][0-9a-f]{15}");
    }

    private static RestorePoint atPosition(BackupLocation location, String text) throws IOException {
        RunHistory history = new RunHistory(location.place());
        return isRun(text)
                ? RestorePoint.endOf(history, HexFormat.fromHexDigitsToLong(text))
                : new Timeline(history).at(text);
    }

    /** Makes a run of a place, or its state at a time or position, the one that the next start restores. Returns its description. */
    public static String choose(String place, String moment, BackupListener listener) throws SQLException {
        BackupLocation location = BackupLocation.of(BackupPaths.place(place));
        return BackupErrors.converted(location, () -> {
            long nowMs = System.currentTimeMillis();
            RestorePoint point =
                    isPosition(moment) ? atPosition(location, moment) : RestorePoint.at(location, time(moment), nowMs);
            try (VerifiedBackup verified = BackupRestore.verify(point, BackupClock.SYSTEM, listener)) {
                point.choose(isRun(moment) ? point.run() : DatabaseIdentity.draw(), System.currentTimeMillis());
                return verified.describe();
            }
        });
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
                location, () -> BackupRestore.verify(atPosition(location, position), BackupClock.SYSTEM, listener));
    }

    /**
     * Restores the newest state unless the database exists, or waits while another process does so. Then sets or ends its schedule.
     *
     * @return a warning, which is also logged; or null
     */
    public static String start(RestoreSource source, RestoreTarget target) throws SQLException {
        return StartedDatabase.start(source, target, BackupClock.SYSTEM);
    }

    /** Called by the process that has opened a directory, before {@link #start}. */
    public static void reopen(KeySpace keySpace) throws SQLException {
        BackupErrors.converted(null, () -> {
            StartedDatabase.reopen(keySpace, BackupClock.SYSTEM);
            return null;
        });
    }

    /** Like {@link #start}, for all databases of a cluster. Reports those that the sources name, and those that it has restored. */
    public static void startCluster(Map<String, RestoreSource> sources, KeySpace keySpace, Consumer<String> started)
            throws SQLException {
        new ClusterPlace(sources, BackupClock.SYSTEM).start(keySpace, started);
    }

    /** The databases that an empty cluster would restore beside the named ones. One of the sources must cover the cluster. */
    public static Set<String> savedDatabases(Map<String, RestoreSource> sources) throws SQLException {
        return new ClusterPlace(sources, BackupClock.SYSTEM).saved();
    }

    /** The key that a connection inserts to create a database. A restore writes it without an insert. The empty name gives the prefix. */
    public static byte[] creationKey(String database) {
        return CatalogKeys.databaseByName(database);
    }

    /** Starts to take the scheduled backups. */
    public static BackupSchedules followSchedules(ScheduleHost host) {
        return new BackupScheduler(host, BackupClock.SYSTEM).start();
    }

    /** Removes the keys of a restore that has not finished. Returns false if there is none. */
    public static boolean discardRestore(RestoreTarget target) throws SQLException {
        return BackupErrors.converted(null, () -> StagedDatabase.discardAny(target));
    }
}
