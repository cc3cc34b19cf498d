package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.Admission.Caller;
import org.flotilladb.engine.internal.feature.backup.Admission.PendingMark;
import org.flotilladb.engine.internal.feature.backup.Admission.Standing;
import org.flotilladb.engine.internal.feature.backup.Admission.Unrecorded;
import org.flotilladb.engine.internal.feature.backup.DatabaseIdentity.Claim;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.BackupSeries;
import org.flotilladb.engine.internal.feature.backup.file.HistoryRule;
import org.flotilladb.engine.internal.feature.backup.file.Lineage;
import org.flotilladb.engine.internal.feature.backup.file.LogFile;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.RunMark;
import org.flotilladb.engine.internal.feature.backup.file.RunMark.Kind;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whether a database may write to a place, and begins its run there. See "Runs" in docs/internals/backup-format.md. Thread-safe. */
final class PlaceOwnership {
    private static final Logger LOG = LoggerFactory.getLogger(PlaceOwnership.class);

    /** A crash and an end each leave one. More of them come from a copy of the directory, which may still be running. */
    private static final int MAX_UNRECORDED_FILES = 2;

    /** The marks of moves may form a circle. */
    private static final int MAX_MOVES = 8;

    private final BackupSource source;
    private final AutonomousTransactions transactions;
    private final byte[] key;
    private final boolean isFrozen;

    /** @param isFrozen whether the key space accepts no more writes, so that the identity cannot change */
    PlaceOwnership(BackupSource source, boolean isFrozen) {
        this.source = source;
        this.transactions = source.transactions();
        this.key = CatalogKeys.identity(source.id());
        this.isFrozen = isFrozen;
    }

    DatabaseIdentity identity() {
        return change((transaction, identity) -> identity);
    }

    /** The lineage for the next backup. */
    Lineage next() {
        return change((transaction, identity) -> identity.withNextSerial()).lineage();
    }

    /** The process that takes the next backup uses the right. This one may have no access to the place. */
    void grant(BackupPlace place) {
        change((transaction, identity) -> identity.withRights(identity.claim(), place.toString()));
    }

    DatabaseIdentity change(BiFunction<KeyTransaction, DatabaseIdentity, DatabaseIdentity> change) {
        if (isFrozen) {
            return DatabaseIdentity.of(transactions.read(reader -> reader.get(key)));
        }
        DatabaseIdentity[] result = new DatabaseIdentity[1];
        transactions.run(transaction -> {
            byte[] stored = transaction.get(key);
            result[0] = change.apply(
                    transaction,
                    DatabaseIdentity.of(stored).at(transactions.keySpace().directory()));
            if (!Arrays.equals(stored, result[0].toBytes())) {
                transaction.makesRoom();
                transaction.put(key, result[0].toBytes());
            }
            return 0;
        });
        return result[0];
    }

    /**
     * Returns the run as which the database may write to a place, or throws. The run's files in this listing are then all its own.
     *
     * @param isScheduled whether the database stores its commits also beside a rival. A person gets an error instead
     */
    Lineage require(RunHistory history, boolean isScheduled) throws IOException {
        // After the listing, so that a concurrent backup of this database does not look like that of a twin.
        DatabaseIdentity own = identity();
        Caller caller = isFrozen ? Caller.FROZEN : isScheduled ? Caller.SCHEDULE : Caller.PERSON;
        Standing standing = standing(own, history);
        Comparison files = standing == Standing.STRANGER ? Comparison.NOTHING : compare(own, history);
        RunMark mark = claimedMark(own, history);
        Admission admission = Admission.of(standing, files.unrecorded, judge(mark, own.claim(), history), caller);

        if (admission == Admission.REFUSE) {
            throw refusal(history, "a copy of this database's directory, or a later state of it, has written there");
        } else if (admission == Admission.FORK) {
            own = fork(own, history, files);
            mark = claimedMark(own, history);
            admission = Admission.of(standing, Unrecorded.FEW, judge(mark, own.claim(), history), caller);
        }
        if (admission.claims()) {
            history.add(mark, source.name());
        }
        if (admission.takesOver()) {
            if (!isFrozen && history.backups().newest() != null) {
                OriginalName.inherit(source, history.backups().newest().header().database());
            }
            history.add(source.mark(Kind.CHOSEN, own.id()), source.name());
            LOG.info("Took over the backups in {} for the database {}", history.place(), source.name());
        }
        spendRights(own, history, admission.claims());
        checkIsWriter(own, history, isScheduled);
        return own.lineage();
    }

    private Standing standing(DatabaseIdentity own, RunHistory history) throws IOException {
        boolean isWriter = mayWrite(own, history);
        boolean isInvited = history.backups().newest() == null
                ? !isWriter
                : (BackupPaths.isSame(own.granted(), history.place()) && !isOfNeighbor(history))
                        || (!isWriter && (history.wasHandedTo(own.id()) || isVacant(own, history)));
        return isInvited ? Standing.INVITED : isWriter ? Standing.WRITER : Standing.STRANGER;
    }

    /** Whether the schedule names a place whose database was dropped, or has moved on and become this one. */
    private boolean isVacant(DatabaseIdentity own, RunHistory history) throws IOException {
        BackupSchedule schedule = source.schedule();
        if (schedule == null || !BackupPaths.isSame(schedule.directory(), history.place())) {
            return false;
        }
        BackupSchedule former = transactions.read(reader -> BackupSchedule.findFormer(reader, source.id()));
        try {
            RunHistory later = history;
            for (int moves = 0; moves < MAX_MOVES; moves++) {
                if (later.isDropped()) {
                    return history.backups().newest().header().database().equals(source.name());
                }
                String next = later.movedTo();
                if (next.isEmpty()) {
                    break;
                }
                later = new RunHistory(BackupPaths.place(next));
                if (former != null
                        && former.writesTo(next)
                        && later.writers().contains(own.id())
                        && later.rivals(own.id()).isEmpty()) {
                    return true;
                }
            }
        } catch (IOException | SQLException e) {
            LOG.debug("Cannot follow the moves from {}", history.place(), e);
        }
        return false;
    }

    private boolean mayWrite(DatabaseIdentity own, RunHistory history) throws IOException {
        Set<Long> writers = history.writers();
        return writers.isEmpty()
                || writers.contains(own.id())
                || (own.predatesIdentities()
                        && writers.equals(Set.of(0L))
                        && history.backups().newest().header().database().equals(source.name()));
    }

    /**
     * @param log null if this run has none
     * @param agreedTs up to which the place has the history of this directory
     */
    private record Comparison(Unrecorded unrecorded, LogState log, long agreedTs) {
        static final Comparison NOTHING = new Comparison(Unrecorded.FEW, null, 0);
    }

    private Comparison compare(DatabaseIdentity own, RunHistory history) throws IOException {
        if (history.backups().newest() == null || !HistoryRule.OLDER_DIRECTORY_FORKS.holds()) {
            return Comparison.NOTHING;
        }
        LogState found = transactions.read(reader -> LogState.findRunningOrFormer(reader, source.id()));
        LogState log = found != null && found.identity() == own.id() ? found : null;
        List<LogFile> later = log == null ? List.of() : history.log().path(own.id(), log.upToTs(), Long.MAX_VALUE);
        int shared = LogAppend.countOwn(source, history.place(), later);
        BackupSeries.Backup backup = history.lastBackup(own.id());
        boolean isBehind = shared < later.size()
                || (backup != null
                        && backup.file().header().lineage().serial()
                                > own.lineage().serial());
        return new Comparison(
                isBehind ? Unrecorded.FOREIGN : shared > MAX_UNRECORDED_FILES ? Unrecorded.MANY : Unrecorded.FEW,
                log,
                // Without a log, no stored state is known to be one of this directory.
                shared > 0 ? later.get(shared - 1).upToTs() : log != null ? log.upToTs() : 1);
    }

    private static boolean hasClaim(DatabaseIdentity own, RunHistory history) throws IOException {
        return history.backups().newest() != null
                && BackupPaths.isSame(own.claim().place(), history.place());
    }

    /** Null if the run has none for this place. */
    private RunMark claimedMark(DatabaseIdentity own, RunHistory history) throws IOException {
        if (!hasClaim(own, history)) {
            return null;
        }
        BackupFile.Header newest = history.backups().newest().header();
        if (own.claim().mark() != null || newest.id() != own.lineage().originId()) {
            return own.claim().mark();
        }
        long parent = newest.lineage().identity();
        BackupSeries.Backup origin = history.lastBackup(parent);
        return origin == null ? null : source.mark(Kind.FOLLOWS, own.id()).from(parent, origin.timestamp());
    }

    private static PendingMark judge(RunMark mark, Claim claim, RunHistory history) throws IOException {
        if (mark == null) {
            return PendingMark.NONE;
        } else if (claim.replacedRun() == 0) {
            return history.isNewest(mark.parent(), mark.forkTs()) ? PendingMark.VALID : PendingMark.NONE;
        }
        return history.writers().contains(claim.replacedRun()) ? PendingMark.VALID : PendingMark.OF_ABANDONED_RUN;
    }

    /** Returns the new identity, unless another thread has changed the identity or the log since the comparison. */
    private DatabaseIdentity fork(DatabaseIdentity own, RunHistory history, Comparison files) {
        LogState log = files.log;
        long forkTs = files.agreedTs;
        return change((transaction, now) -> {
            LogState state = LogState.find(transaction, source.id());
            if (now.id() != own.id() || (files.unrecorded == Unrecorded.MANY && !Objects.equals(state, log))) {
                return now;
            }
            DatabaseIdentity twin = now.ofTwin();
            if (log != null && state != null) {
                LogState.ofNewRun(twin.id(), log.isEncrypted(), forkTs, log.savedMs(), log.sizeBytes())
                        .store(transaction, source.id());
            }
            RunMark mark = RunMark.of(
                            Kind.FOLLOWS, twin.id(), forkTs, source.nowMs().getAsLong())
                    .from(own.id(), forkTs);
            return twin.withRights(new Claim(history.place().toString(), mark, own.id()), now.granted());
        });
    }

    /** A claim and a grant count once. Otherwise two databases could take the place from one another for ever. */
    private void spendRights(DatabaseIdentity own, RunHistory history, boolean hasClaimed) throws IOException {
        boolean hasClaim = hasClaim(own, history);
        boolean hasGrant = BackupPaths.isSame(own.granted(), history.place());
        if (hasClaim || hasGrant) {
            change((transaction, now) -> {
                if (hasClaimed && own.claim().replacedRun() == 0) {
                    // The copy has become the successor.
                    transaction.delete(CatalogKeys.schedulesPaused(source.id()));
                }
                return now.withRights(
                        hasClaim && now.claim().equals(own.claim()) ? Claim.NONE : now.claim(),
                        hasGrant ? "" : now.granted());
            });
        }
    }

    private void checkIsWriter(DatabaseIdentity own, RunHistory history, boolean isScheduled) throws IOException {
        // Another thread may have begun the run since the listing.
        if (!mayWrite(own, history)
                && !mayWrite(own, new RunHistory(history.place()))
                && HistoryRule.ONLY_WRITERS_WRITE.holds()) {
            String name = history.backups().newest().header().database();
            throw refusal(
                    history,
                    name.equals(source.startName())
                            ? "it belongs to another database with this name, the run "
                                    + Long.toHexString(
                                            history.writers().iterator().next())
                            : "it has the backups of the database " + name + ", not of " + source.name());
        } else if (!isScheduled
                && history.writers().contains(own.id())
                && !history.rivals(own.id()).isEmpty()) {
            throw BackupErrors.refused(history.describeRivalry(own.id()));
        }
    }

    private boolean isOfNeighbor(RunHistory history) throws IOException {
        String other = history.backups().newest().header().database();
        return !other.equals(source.name())
                && new DatabaseDirectory(transactions.keySpace()).names().contains(other);
    }

    private KeySpaceException refusal(RunHistory history, String reason) throws IOException {
        String takeOver =
                " If the next restore should return this database instead: " + RunHistory.takeOverCall(history.place());
        return BackupErrors.refused("The database " + source.name() + " may not write backups to " + history.place()
                + ": " + reason + ". Choose another location." + (isOfNeighbor(history) ? "" : takeOver));
    }
}
