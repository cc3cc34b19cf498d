package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.DatabaseIdentity.Claim;
import org.flotilladb.engine.internal.feature.backup.Inheritance.Descent;
import org.flotilladb.engine.internal.feature.backup.Inheritance.Destination;
import org.flotilladb.engine.internal.feature.backup.Inheritance.FirstMark;
import org.flotilladb.engine.internal.feature.backup.Inheritance.ScheduleChoice;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.DatabaseFolders;
import org.flotilladb.engine.internal.feature.backup.file.HistoryRule;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.RunMark;
import org.flotilladb.engine.internal.feature.backup.file.RunMark.Kind;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.job.JobSchedule;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Decides what a restored database is to its original, and publishes it as that. See "What a restored database becomes" in
 * docs/internals/backup-format.md. Used by one thread.
 */
final class Succession {
    private static final long POLL_NS = 2_000_000_000L;
    private static final long NO_LOG = -1;

    private final RestorePoint point;
    private final RestoreTarget target;
    private final RestoredValues values;
    private final BackupClock clock;
    private final BackupListener listener;
    private final Set<String> notes = new LinkedHashSet<>();

    /** Null for the command, which leaves the succession to the first backup of the new database. */
    private final Mode mode;

    /** The database with the name of the target, or null. */
    private final BackupSource former;

    /** From before the load; null if the new database cannot be the successor. */
    private final Survey survey;

    private final boolean hasSameName;

    /** The original has stored more since the restore has chosen its state, and has ended. */
    static final class OutdatedException extends SQLException {
        private static final long serialVersionUID = 1L;

        OutdatedException(BackupPlace place) {
            super(
                    "The newest state in " + place + " has changed during the restore: start again.",
                    FailureKind.REFUSED.sqlState());
        }
    }

    /**
     * What a place has shown at a moment. The wait for a silent original counts from there.
     *
     * @param openEnds the runs that had not ended, each with its end
     */
    record Survey(Map<Long, Long> openEnds, long takenNs) {
        static Survey of(RunHistory history, BackupClock clock) throws IOException {
            return new Survey(history.openEnds(), clock.nanoTime().getAsLong());
        }
    }

    /** @param earlier of this place; may be null */
    Succession(
            RestorePoint point,
            RestoredValues values,
            RestoreTarget target,
            Mode mode,
            Survey earlier,
            BackupClock clock,
            BackupListener listener)
            throws IOException {
        this.point = point;
        this.values = values;
        this.target = target;
        this.mode = mode;
        this.clock = clock;
        this.listener = listener;
        long number = new DatabaseDirectory(target.keySpace()).number(target.database());
        this.former = number == 0 ? null : BackupSource.of(target.keySpace(), number, target.database(), clock);
        this.hasSameName = point.isOf(target.database()) || values.isOfHeir(target.database());
        if (!hasSameName) {
            pointToFolders();
        }
        if (mode == Mode.HOME && !hasSameName) {
            throw BackupErrors.refused(point.place() + " has the backups of the database " + point.database()
                    + ", not of " + target.database()
                    + ". Use that name, choose another location, or start a staging copy with COPY=TRUE or --copy.");
        }
        this.survey = mode != Mode.COPY && point.isInHistory() && hasSameName ? survey(earlier) : null;
    }

    /** The place of a cluster itself has only the database main, which is rarely the one that is meant. */
    private void pointToFolders() throws IOException {
        List<String> folders;
        try {
            folders = point.place().list().stream()
                    .filter(DatabaseFolders::isFolder)
                    .sorted()
                    .toList();
        } catch (IOException e) {
            // The right to read one file includes no listing.
            return;
        }
        String here = point.place() + " has the backups of the database " + point.database();
        String own = DatabaseFolders.of(target.database());
        if (folders.contains(own)) {
            throw BackupErrors.refused(here + ". For those of " + target.database() + ", name "
                    + point.place().below(own) + ".");
        } else if (!folders.isEmpty()) {
            notes.add(here + ". The other databases are in its folders " + String.join(", ", folders) + ".");
        }
    }

    private Survey survey(Survey earlier) throws IOException {
        try {
            return earlier != null ? earlier : Survey.of(new RunHistory(point.place()), clock);
        } catch (IOException e) {
            if (mode == Mode.HOME || !point.log().isEmpty()) {
                throw e;
            }
            // The right to read one file includes no listing.
            return null;
        }
    }

    /** Returns the number of the database that a restore may replace with its data, because they are in this place. */
    long replaceable() throws IOException, SQLException {
        if (former == null) {
            throw BackupErrors.refused("There is no database " + target.database()
                    + " to replace: check the URL. If its directory is lost, use --choose.");
        } else if (!isOfThisPlace()) {
            throw BackupErrors.refused("The database " + target.database()
                    + " is not replaced, because its present state could not be restored again. It does not keep its backups in "
                    + point.place()
                    + ": check the location and the URL. If another run was chosen there, first run "
                    + RunHistory.takeOverCall(point.place()) + " in this database.");
        }
        return former.id();
    }

    private boolean isOfThisPlace() throws IOException {
        return former != null
                && point.isInHistory()
                && new RunHistory(point.place())
                        .writers()
                        .contains(former.ownership(true).identity().id());
    }

    /** Waits until the original has been silent long enough. Returns whether the restored state is still its newest one. */
    private boolean followsOriginal(boolean wasNewest) throws IOException, SQLException {
        long patienceNs = values.schedule() == null || !HistoryRule.PARENT_IS_SILENT.holds()
                ? 0
                : 1_000_000 * values.schedule().patienceMs();
        boolean hasTold = false;
        while (survey != null) {
            boolean hasWaited = clock.nanoTime().getAsLong() - survey.takenNs >= patienceNs;
            RunHistory history = new RunHistory(point.place());
            Map<Long, Long> open = history.openEnds();
            boolean isNewest = history.isNewest(point.run(), point.timestamp());
            boolean isSilent = survey.openEnds.entrySet().containsAll(open.entrySet());
            if (!isNewest && !wasNewest) {
                break;
            } else if (!isSilent && patienceNs > 0) {
                String runs = open.keySet().stream().map(Long::toHexString).collect(Collectors.joining(" or "));
                String writer = "Another database " + target.database() + " still writes to " + point.place()
                        + ", as the run " + runs + ".";
                if (mode == Mode.HOME) {
                    throw BackupErrors.refused(
                            writer + " Stop it first, or start a staging copy with COPY=TRUE or --copy.");
                }
                notes.add(writer + " So the restored one is a staging copy.");
                break;
            } else if (hasWaited || open.isEmpty()) {
                if (!isNewest) {
                    throw new OutdatedException(point.place());
                }
                return true;
            }
            if (mode != null && !hasTold) {
                // A start shows no progress.
                listener.note("The restore of " + target.database() + " waits up to " + patienceNs / 1_000_000_000L
                        + " s, to make sure that its original no longer writes to " + point.place() + ".");
                hasTold = true;
            }
            listener.progress("Checking that the original has ended", 0, 0, 0);
            clock.pause(POLL_NS);
        }
        return false;
    }

    /**
     * @param wasNewest whether a start has asked for the newest state of a place
     * @param logBytes the size of the changes since the backup
     */
    void publish(StagedDatabase staged, boolean wasNewest, long logBytes) throws IOException, SQLException {
        Descent descent =
                isOfThisPlace() ? Descent.GOES_BACK : followsOriginal(wasNewest) ? Descent.FOLLOWS : Descent.APART;
        BackupSchedule replaced = former == null ? null : former.schedule();
        Inheritance inheritance =
                Inheritance.of(mode, descent, hasSameName, destination(values.schedule()), destination(replaced));
        BackupSchedule schedule = switch (inheritance.schedule()) {
            case NONE -> null;
            case AT_THIS_PLACE -> scheduleAtThisPlace();
            case OF_ORIGINAL -> values.schedule();
            case OF_REPLACED -> replaced;
        };

        BackupSource restored = BackupSource.of(target.keySpace(), staged.number(), target.database(), clock);
        boolean continuesLog = inheritance.isHeir() && inheritance.writesHere() && canContinue(schedule);
        LogState formerLog =
                descent == Descent.GOES_BACK ? saveFormer(inheritance.writesHere(), staged.replacesData()) : null;
        if (inheritance.succeeds()) {
            SavedSettings.apply(restored, listener);
        }
        if (continuesLog) {
            beginHistory(restored);
        }
        commit(staged, restored, inheritance, schedule, continuesLog ? logBytes : NO_LOG);
        new DatabaseDirectory(target.keySpace()).removeKeys(target.database(), () -> {
            noteFailure("The last commits of the replaced database are not stored.", () -> endLog(formerLog));
        });
        if (inheritance.marksNow()) {
            noteFailure(
                    "The backup location does not know the new database yet.",
                    () -> restored.ownership(false).require(new RunHistory(point.place()), true));
        }
        noteSchedule(inheritance);
        notes.forEach(listener::note);
    }

    private Destination destination(BackupSchedule schedule) throws IOException {
        if (schedule == null) {
            return Destination.NOWHERE;
        }
        return point.isInHistory() && BackupPaths.isSame(schedule.directory(), point.place())
                ? Destination.HERE
                : Destination.ELSEWHERE;
    }

    private BackupSchedule scheduleAtThisPlace() {
        return values.schedule() == null
                ? BackupSchedule.byDefault(point.place(), clock.nowMs().getAsLong())
                : values.schedule().at(point.place());
    }

    /** A log cannot follow a backup of the formats that have no timestamp. */
    private boolean canContinue(BackupSchedule schedule) {
        return schedule.hasLog() && point.chain().newest().header().timestamp() != 0;
    }

    /** @param schedule may be null */
    private void commit(
            StagedDatabase staged,
            BackupSource restored,
            Inheritance inheritance,
            BackupSchedule schedule,
            long logBytes)
            throws IOException {
        long id = restored.id();
        BackupFile base = point.chain().newest();
        boolean wasChosen =
                inheritance.succeeds() && new RunHistory(point.place()).isChosenStart(point.run(), point.timestamp());
        if (wasChosen && schedule != null) {
            notes.add("The database has the schedule of the chosen state: " + schedule.describe()
                    + ". It deletes none of the existing backups.");
        }
        DatabaseIdentity identity = DatabaseIdentity.restoredFrom(base, target);
        Claim claim = claim(restored, identity.id(), inheritance.mark(), schedule);
        BackupIntent intent = (former == null ? BackupIntent.NONE : former.intent())
                .scheduledAt(clock.nowMs().getAsLong());
        boolean encrypts = intent.isEncrypted()
                || (inheritance.countsBackup() && base.info().isEncrypted());
        OriginalName original = originalName(restored);
        staged.publish(transaction -> {
            if (original != null) {
                original.store(transaction, id);
            } else if (OriginalName.find(transaction, id) != null) {
                transaction.delete(CatalogKeys.originalName(id));
            }
            BackupIntent.change(transaction, id, none -> intent.encrypted(encrypts));
            transaction.put(
                    CatalogKeys.identity(id), identity.withRights(claim, "").toBytes());
            transaction.delete(CatalogKeys.backupSchedule(id));
            if (schedule != null) {
                // A later schedule may have kept more backups than the chosen one.
                BackupSchedule next = wasChosen ? schedule.since(intent.scheduledMs()) : schedule;
                transaction.put(CatalogKeys.backupSchedule(id), next.toBytes());
            } else if (values.schedule() != null) {
                transaction.put(
                        CatalogKeys.originalSchedule(id), values.schedule().toBytes());
            }
            if (inheritance.countsBackup()) {
                transaction.put(
                        CatalogKeys.backupScheduleState(id),
                        ScheduleState.NEW.succeeded(base.info()).toBytes());
            }
            if (logBytes != NO_LOG) {
                RunMark mark = claim.mark();
                LogState.ofNewRun(mark.run(), base.info().isEncrypted(), mark.startTs(), mark.timeMs(), logBytes)
                        .store(transaction, id);
            }
            values.endJobs(transaction, id, inheritance.succeeds() && !wasChosen, notes);
            pauseOrNote(transaction, id, inheritance.isHeir());
        });
    }

    /** Null if the files of the new database will have its own name. */
    private OriginalName originalName(BackupSource restored) throws IOException {
        OriginalName replaced = former == null ? null : former.originalName();
        if (replaced != null || !restored.isDirectory() || point.isOf(target.database())) {
            return replaced;
        }
        return new OriginalName(point.database(), hasSameName ? target.database() : "");
    }

    private void noteSchedule(Inheritance inheritance) {
        BackupSchedule original = values.schedule();
        if (inheritance.schedule() == ScheduleChoice.NONE && original != null && mode != Mode.COPY) {
            notes.add(
                    "The restored database is a staging copy, and has no schedule for backups. If it should replace its original, stop that, "
                            + (inheritance.mark() == FirstMark.FOLLOWS
                                    ? ""
                                    : "run " + RunHistory.takeOverCall(point.place()) + " in this one, ")
                            + "and open this one with BACKUPS=" + point.place() + ".");
        } else if (inheritance.schedule() == ScheduleChoice.OF_ORIGINAL && !inheritance.marksNow()) {
            notes.add("The restored database has the schedule of its original, but is not its successor in "
                    + original.directory() + ". FLOTILLA_BACKUP_STATUS() shows whether it may write there.");
        }
    }

    private Claim claim(BackupSource restored, long run, FirstMark mark, BackupSchedule schedule) {
        long formerRun = former == null ? 0 : former.ownership(true).identity().id();
        String here = point.place().toString();
        return switch (mark) {
            case NONE -> Claim.NONE;
            case FOLLOWS -> new Claim(here, restored.mark(Kind.FOLLOWS, run).from(point.run(), point.timestamp()), 0);
            case CHOSEN ->
                new Claim(here, restored.mark(Kind.CHOSEN, run).from(point.run(), point.timestamp()), formerRun);
            case CHOSEN_ELSEWHERE -> new Claim(schedule.directory(), restored.mark(Kind.CHOSEN, run), formerRun);
        };
    }

    /** After a read of changes the leaders list the changed keys, so the first file of the log needs no scan. */
    private void beginHistory(BackupSource restored) {
        KeyHistory history = target.keySpace().history();
        long afterTs = history.now();
        history.hold(CatalogKeys.backupLogState(restored.id()), afterTs);
        history.changes(CatalogKeys.all(restored.id()), afterTs, history.now(), false, page -> {});
    }

    private void pauseOrNote(KeyTransaction transaction, long id, boolean continues) {
        for (JobSchedule each : JobSchedule.all(transaction, id)) {
            if (!continues) {
                transaction.put(CatalogKeys.schedulesPaused(id), StoredNumber.toBytes(1));
            }
            String fate = JobSchedule.arePaused(transaction, id)
                    ? "is paused until CALL FLOTILLA_RESUME_SCHEDULES()"
                    : "continues in the restored database";
            notes.add("The schedule '" + each.name() + "' " + fate + ": " + each.sql());
        }
    }

    /** Returns the log that will store the last commits of the replaced database. Without one, it takes a backup and returns null. */
    private LogState saveFormer(boolean writesHere, boolean hasData) throws IOException, SQLException {
        former.ownership(false).require(new RunHistory(point.place()), true);
        LogState log = writesHere ? former.transactions().read(reader -> LogState.find(reader, former.id())) : null;
        if (hasData && (log == null || !log.error().isEmpty())) {
            BackupInfo saved = new BackupJob(former, 0, listener)
                    .runScheduled(null, point.place(), DatabaseBackups.DEFAULT_THREADS);
            notes.add("The replaced database is in " + saved.file() + ", without the commits after its start.");
        }
        return log;
    }

    private LogState endLog(LogState log) throws IOException {
        if (log == null) {
            return null;
        }
        try (LogAppend append = new LogAppend(former, Passphrase.ofProcess(), new RunHistory(point.place()), true)) {
            return append.run(log, 0, () -> false);
        }
    }

    /** The new database is in use by now, so the restore has not failed. */
    private void noteFailure(String consequence, BackupErrors.Work<?> work) {
        try {
            BackupErrors.converted(point.place(), work);
        } catch (SQLException e) {
            notes.add(consequence + " " + e.getMessage());
        }
    }
}
