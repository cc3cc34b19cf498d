package org.flotilladb.engine.internal.feature.backup;

import java.io.File;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.DatabaseFolders;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.RunMark;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.keyspace.KeySpace;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the options {@code --backups} to all databases of a cluster. With {@code --backups PLACE}, the database main has PLACE itself,
 * and each other one a folder there. See "The place of a cluster" in docs/internals/backup-format.md. Thread-safe.
 */
public final class ClusterPlace {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterPlace.class);

    private final Map<String, RestoreSource> named;
    private final BackupClock clock;

    /** Null if the sources cover only the databases that they name. */
    private final RestoreSource shared;

    public ClusterPlace(Map<String, RestoreSource> sources, BackupClock clock) {
        RestoreSource main = sources.get(DatabaseDirectory.MAIN);
        this.named = Map.copyOf(sources);
        this.clock = clock;
        this.shared = main != null && main.coversCluster() ? main : null;
    }

    static ClusterPlace of(ScheduleHost host, BackupClock clock) {
        return new ClusterPlace(host.sources().orElse(Map.of()), clock);
    }

    /** Null if a start would not restore the database. */
    RestoreSource sourceOf(String database) {
        return !isInFolder(database)
                ? named.get(database)
                : new RestoreSource(folder(DatabaseFolders.of(database)) + "/", shared.mode(), false);
    }

    private boolean isInFolder(String database) {
        return shared != null && !named.containsKey(database);
    }

    private BackupPlace folder(String name) {
        try {
            return BackupPaths.place(shared.location()).below(name);
        } catch (SQLException e) {
            throw BackupErrors.refused(e.getMessage());
        }
    }

    /** Whether a schedule writes to the folder of its database, in the place of any cluster. */
    static boolean hasFolder(BackupSchedule schedule, String database) {
        String folder = DatabaseFolders.of(database);
        return schedule.directory().endsWith("/" + folder)
                || schedule.directory().endsWith(File.separator + folder);
    }

    /** The databases that an empty cluster restores from the folders. */
    public Set<String> saved() throws SQLException {
        return survey().keySet();
    }

    private Map<String, Succession.Survey> survey() throws SQLException {
        Map<String, Succession.Survey> found = new TreeMap<>();
        for (String name : foldersExcept(named.keySet())) {
            BackupErrors.converted(folder(name), () -> {
                RunHistory history = new RunHistory(folder(name));
                return isLeftOut(history)
                        ? null
                        : found.put(databaseIn(history, name), Succession.Survey.of(history, clock));
            });
        }
        return found;
    }

    private Set<String> foldersExcept(Collection<String> databases) throws SQLException {
        Set<String> names =
                new TreeSet<>(BackupErrors.converted(shared.location(), BackupPaths.place(shared.location())::list));
        names.removeIf(name -> !DatabaseFolders.isFolder(name));
        databases.forEach(database -> names.remove(DatabaseFolders.of(database)));
        return names;
    }

    /** The first backup of a database may have been interrupted. */
    private static boolean isLeftOut(RunHistory history) throws IOException {
        return history.hasVanished() || history.isDropped();
    }

    /**
     * A folder without a database has no schedule that would check it, but it can stop an empty start. So the owner of the place does that.
     * Returns the reason of such a stop, or an empty text.
     */
    String checkOtherFolders(BackupSource owner, BackupSchedule schedule) {
        if (shared == null
                || !owner.name().equals(DatabaseDirectory.MAIN)
                || !schedule.writesTo(shared.location())
                || owner.transactions().read(reader -> reader.get(CatalogKeys.clusterRestore())) != null) {
            return "";
        }
        try {
            for (String name :
                    foldersExcept(new DatabaseDirectory(owner.transactions().keySpace()).names())) {
                BackupErrors.converted(folder(name), () -> checkFolder(owner, name));
            }
            return "";
        } catch (SQLException e) {
            return "A start without data would stop at a folder whose database does not exist. " + e.getMessage();
        }
    }

    private RunHistory checkFolder(BackupSource owner, String name) throws IOException {
        RunHistory history = new RunHistory(folder(name));
        if (!isLeftOut(history)) {
            String database = databaseIn(history, name);
            if (history.movedTo().isEmpty()) {
                FirstRestore.choose(history);
            } else {
                // The database was dropped while the cluster had another place.
                history.add(
                        owner.mark(
                                RunMark.Kind.DROPPED,
                                RestorePoint.newest(history).run()),
                        database);
            }
        }
        return history;
    }

    private static String databaseIn(RunHistory history, String folder) throws IOException {
        BackupFile newest = history.backups().newest();
        String database = newest == null ? "" : newest.header().database();
        if (newest == null || !DatabaseFolders.of(database).equals(folder)) {
            throw BackupErrors.refused("The cluster cannot be restored, because " + history.place()
                    + (newest == null
                            ? " has no readable backup. Bring its files back, or"
                            : " has the backups of the database " + database + ". Rename it to "
                                    + DatabaseFolders.of(database) + ", or")
                    + " move the folder away to start without it.");
        }
        return database;
    }

    /**
     * Restores the databases that are missing, and sets their schedules. All nodes may call it at once, and again after a failure.
     *
     * @param started receives each database that has a source of its own, or that was restored
     */
    public void start(KeySpace keySpace, Consumer<String> started) throws SQLException {
        Map<String, Succession.Survey> missing = shared != null && isRestoring(keySpace) ? survey() : Map.of();
        // Commands with HOST:PORT use the oldest database.
        for (String name : Stream.concat(named.keySet().stream(), missing.keySet().stream())
                .sorted(Comparator.comparing(each -> each.equals(DatabaseDirectory.MAIN) ? "" : each))
                .toList()) {
            StartedDatabase.start(
                    sourceOf(name), new RestoreTarget(keySpace, name, "", "", false), clock, missing.get(name));
            started.accept(name);
        }
        if (shared == null) {
            return;
        }
        for (Map.Entry<Long, String> each :
                new DatabaseDirectory(keySpace).namesByNumber().entrySet()) {
            BackupSource database = BackupSource.of(keySpace, each.getKey(), each.getValue(), clock);
            BackupSchedule schedule = database.schedule();
            // A place that an administrator has chosen stays. The status says that a start would not find it.
            if (isInFolder(database.name())
                    && (shared.mode() == Mode.COPY || schedule == null || hasFolder(schedule, database.name()))) {
                StartedDatabase.adopt(sourceOf(database.name()), database);
            }
        }
        new AutonomousTransactions(keySpace).run(transaction -> {
            if (transaction.get(CatalogKeys.clusterRestore()) != null) {
                transaction.delete(CatalogKeys.clusterRestore());
            }
            return 0;
        });
    }

    /** A cluster with data does not read the folders. So it starts while the place is unreachable, and gets no dropped database back. */
    private static boolean isRestoring(KeySpace keySpace) {
        return 0
                < new AutonomousTransactions(keySpace).run(transaction -> {
                    if (transaction.get(CatalogKeys.databaseByName(DatabaseDirectory.MAIN)) == null) {
                        transaction.put(CatalogKeys.clusterRestore(), StoredNumber.toBytes(1));
                    }
                    return StoredNumber.of(transaction.get(CatalogKeys.clusterRestore()));
                });
    }

    /** Gives a schedule to a database that has never had one. */
    void adoptIfNew(BackupSource database) {
        if (!isInFolder(database.name())
                || shared.mode() != Mode.HOME
                || database.transactions()
                        .read(reader -> reader.get(CatalogKeys.backupScheduleState(database.id())) != null
                                || reader.get(CatalogKeys.startedAsCopy(database.id())) != null)) {
            return;
        }
        BackupPlace place = folder(DatabaseFolders.of(database.name()));
        BackupSchedule wanted = BackupSchedule.byDefault(place, database.nowMs().getAsLong());
        ScheduleChange.commit(database, before -> before == null ? wanted : before);
        LOG.info("Scheduled the backups of the new database {} to {}", database.name(), place);
    }
}
