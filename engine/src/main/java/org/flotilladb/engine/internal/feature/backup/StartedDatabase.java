package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.slf4j.LoggerFactory;

/** Applies BACKUPS, RESTORE_FROM and COPY to a database. A repetition changes nothing. Used by one thread. */
public final class StartedDatabase {
    private final RestoreSource start;
    private final BackupSource database;

    private StartedDatabase(RestoreSource start, BackupSource database) {
        this.start = start;
        this.database = database;
    }

    /** Returns a warning, or null. */
    public static String start(RestoreSource source, RestoreTarget target, BackupClock clock) throws SQLException {
        return start(source, target, clock, null);
    }

    /** @param survey may be null */
    static String start(RestoreSource source, RestoreTarget target, BackupClock clock, Succession.Survey survey)
            throws SQLException {
        BackupErrors.converted(source.location(), () -> checkIsNoSecond(source, target, clock));
        boolean isEmpty = !new FirstRestore(source, target, clock).after(survey).run();
        String warning = BackupErrors.converted(source.location(), () -> {
            long number = new DatabaseDirectory(target.keySpace()).number(target.database());
            StartedDatabase started =
                    new StartedDatabase(source, BackupSource.of(target.keySpace(), number, target.database(), clock));
            return started.apply(started.checkNotMissed());
        });
        if (warning == null && isEmpty) {
            warning = "The database " + target.database() + " is new and empty, because there is no backup in "
                    + BackupPaths.place(source.location()) + ".";
        }
        return logged(warning);
    }

    /** A directory that a restore has filled has its database under the directory's name. The place must not be restored beside it. */
    private static Void checkIsNoSecond(RestoreSource source, RestoreTarget target, BackupClock clock)
            throws IOException, SQLException {
        Map<Long, String> names = new DatabaseDirectory(target.keySpace()).namesByNumber();
        if (source.mode() != Mode.HOME || names.containsValue(target.database())) {
            return null;
        }
        BackupPlace place = BackupPaths.place(source.location());
        for (Map.Entry<Long, String> each : names.entrySet()) {
            BackupSource other = BackupSource.of(target.keySpace(), each.getKey(), each.getValue(), clock);
            BackupSchedule schedule = other.schedule();
            if ((schedule != null && schedule.writesTo(source.location()))
                    || BackupPaths.isSame(other.ownership(true).identity().granted(), place)) {
                throw BackupErrors.refused("The database " + target.database() + " is not created, because " + place
                        + " belongs to the database " + other.name() + " beside it. Start that one, with DATABASE="
                        + other.name() + " or --backups " + other.name() + "=" + place
                        + ", or choose another location.");
            }
        }
        return null;
    }

    /** Applies the source to a database that exists, whatever its place has. The schedule reports a place of another database. */
    static void adopt(RestoreSource source, BackupSource database) throws SQLException {
        logged(BackupErrors.converted(source.location(), () -> new StartedDatabase(source, database).apply(null)));
    }

    private static String logged(String warning) {
        if (warning != null) {
            // A connection pool discards the warnings of its connections.
            LoggerFactory.getLogger(StartedDatabase.class).warn("{}", warning);
        }
        return warning;
    }

    /** For the process that has opened a directory, before it applies its own settings. Those of the former process have ended with it. */
    public static void reopen(KeySpace keySpace, BackupClock clock) {
        Set<Long> databases = new DatabaseDirectory(keySpace).namesByNumber().keySet();
        new AutonomousTransactions(keySpace).run(transaction -> {
            for (long id : databases) {
                BackupIntent.change(transaction, id, BackupIntent::withoutSetting);
                LogState log = LogState.find(transaction, id);
                if (log != null && log.hasEndMark() && log.error().isEmpty()) {
                    // A closed database has no commits, so its log is not overdue.
                    log.continued(log.upToTs(), log.lastName(), clock.nowMs().getAsLong())
                            .store(transaction, id);
                }
            }
            return 0;
        });
    }

    /** Records where a start with this setting looks, in the words of the schedule if that writes there. */
    static BackupIntent naming(BackupIntent intent, RestoreSource source, BackupSchedule schedule) {
        String location = source.location().replaceFirst("(?<=.)/\\z", "");
        return intent.naming(
                schedule != null && schedule.writesTo(location) ? schedule.directory() : location, source.mode());
    }

    private String apply(String missed) throws IOException, SQLException {
        String warning = applyToSchedule(missed);
        KeySpace keySpace = database.transactions().keySpace();
        BackupSchedule schedule = database.schedule();
        boolean writesThere = schedule != null && schedule.writesTo(start.location());
        String directory = keySpace.directory().isEmpty()
                ? ""
                : Path.of(keySpace.directory()).getFileName().toString();
        database.changeIntent(before -> {
            BackupIntent intent = before.encrypted(before.isEncrypted() || (writesThere && Passphrase.isGiven()));
            return keySpace.isGuest() && !intent.location().isEmpty()
                    ? intent
                    : naming(intent, start, schedule).inDirectory(directory);
        });
        return warning;
    }

    private String applyToSchedule(String missed) throws IOException, SQLException {
        BackupPlace place = BackupPaths.place(start.location());
        BackupSchedule schedule = database.schedule();
        boolean writesThere = schedule != null && schedule.place().isSameAs(place);
        // With AUTO_SERVER, a tool in another working directory must not change the backups of the running application.
        boolean isGuest = database.transactions().keySpace().isGuest();
        if (isGuest && schedule != null && (!writesThere || start.mode() == Mode.COPY)) {
            return "The backups of " + database.name() + " still go to " + schedule.directory()
                    + ", because only the process that has opened the directory may change that.";
        } else if (followCopySetting(writesThere) && schedule != null) {
            return "The database " + database.name() + " is now a copy: its backups to " + schedule.directory()
                    + " have ended, and its scheduled statements are paused.";
        } else if (start.mode() == Mode.HOME && (!writesThere || !schedule.hasLog())) {
            long nowMs = database.nowMs().getAsLong();
            BackupSchedule original = BackupSchedule.of(
                    database.transactions().read(reader -> reader.get(CatalogKeys.originalSchedule(database.id()))));
            BackupSchedule first = original != null && original.writesTo(start.location())
                    ? original.at(place).since(nowMs).continuous()
                    : BackupSchedule.byDefault(place, nowMs);
            ScheduleChange.store(
                    database,
                    before -> before == null
                            ? first
                            : (writesThere
                                            ? before
                                            : before.at(place).since(nowMs).after(before))
                                    .continuous());
        }
        if (missed != null || schedule == null || start.mode() == Mode.COPY) {
            return missed;
        } else if (writesThere) {
            ScheduleStatus status = database.transactions()
                    .read(reader -> ScheduleStatus.ofAll(
                            reader, Set.of(database.id()), database.nowMs().getAsLong()))
                    .get(database.id());
            return status != null && status.hasError()
                    ? "The backups of " + database.name() + " have failed at their last attempt. " + status.message()
                    : null;
        }
        return start.mode() == Mode.HOME
                ? "The backups of " + database.name() + " move from " + schedule.directory() + " to " + place
                        + ", as BACKUPS says."
                : "The backups of " + database.name() + " go to " + schedule.directory() + ", but RESTORE_FROM names "
                        + place + ". A start without data would not find them.";
    }

    /** Returns whether the database has become a copy now. Its directory may be a clone of the original's, whatever place the URL names. */
    private boolean followCopySetting(boolean writesThere) throws SQLException {
        byte[] key = CatalogKeys.startedAsCopy(database.id());
        boolean wasCopy = database.transactions().read(reader -> reader.get(key)) != null;
        boolean becomesCopy = start.mode() == Mode.COPY && (writesThere || !wasCopy);
        if (becomesCopy) {
            ScheduleChange.store(database, before -> null);
            database.ownership(false).change((transaction, identity) -> {
                transaction.put(key, StoredNumber.toBytes(1));
                if (!wasCopy) {
                    transaction.put(CatalogKeys.schedulesPaused(database.id()), StoredNumber.toBytes(1));
                }
                return identity.ofTwin();
            });
        } else if (wasCopy && start.mode() != Mode.COPY) {
            database.transactions().run(transaction -> {
                transaction.delete(key);
                return 0;
            });
        }
        return becomesCopy;
    }

    /**
     * A client may have created the database before any node knew of its restore.
     *
     * @return a warning if the database began empty and has taken no backup, although the source has or may have one; otherwise null
     */
    private String checkNotMissed() throws SQLException {
        DatabaseIdentity identity = database.ownership(true).identity();
        if (identity.predatesIdentities()
                || identity.lineage().serial() > 0
                || !identity.lineage().originName().isEmpty()
                || !identity.granted().isEmpty()) {
            return null;
        }
        try {
            return BackupErrors.converted(start.location(), () -> {
                BackupLocation location = BackupPaths.locate(start.location());
                if (!location.isFile()
                        && !database.transactions().read(reader -> ScheduleStatus.hasData(reader, database.id()))) {
                    FirstRestore.requireExisting(location.place(), database.name());
                }
                BackupFile newest = location.isFile()
                        ? BackupFile.read(location.file())
                        : new RunHistory(location.place()).backups().newest();
                if (newest == null
                        || newest.header().lineage().identity()
                                == database.ownership(true).identity().id()) {
                    return null;
                }
                throw BackupErrors.refused(
                        "The database " + database.name()
                                + " cannot be restored: it exists, but began empty and lacks the data of "
                                + newest.path()
                                + ". Drop it or remove its directory, and connect again. To keep it, name another backup location or none.");
            });
        } catch (SQLException e) {
            if (start.isRequired() || (start.mode() != Mode.COPY && e.getCause() instanceof KeySpaceException)) {
                throw e;
            }
            return e.getMessage();
        }
    }
}
