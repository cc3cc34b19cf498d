package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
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
        boolean isEmpty = history.backups().newest() == null;
        boolean hasGrant = BackupPaths.isSame(own.granted(), history.place());
        boolean isChosen = isEmpty ? !mayWrite(own, history) : hasGrant && !isOfNeighbor(history);
        if (!isEmpty && (isChosen || mayWrite(own, history))) {
            own = forkIfBehind(own, history, isScheduled || isChosen);
        }
        if (!isEmpty && BackupPaths.isSame(own.claim().place(), history.place())) {
            useClaim(own, history, isChosen);
        }
        if (isChosen || (!mayWrite(own, history) && history.wasHandedTo(own.id()))) {
            history.add(source.mark(Kind.CHOSEN, own.id()), source.name());
            LOG.info("Took over the backups in {} for the database {}", history.place(), source.name());
        }
        if (hasGrant) {
            // Otherwise two databases could take the place from one another for ever.
            change((transaction, now) -> now.withRights(now.claim(), ""));
        }
        // Another thread may have begun the run since the listing.
        if (!mayWrite(own, history)
                && !mayWrite(own, new RunHistory(history.place()))
                && HistoryRule.ONLY_WRITERS_WRITE.holds()) {
            String name = history.backups().newest().header().database();
            throw refusal(
                    history,
                    name.equals(source.name())
                            ? "it belongs to another database with this name, the run "
                                    + Long.toHexString(
                                            history.writers().iterator().next())
                            : "it has the backups of the database " + name + ", not of " + source.name());
        } else if (!isScheduled
                && history.writers().contains(own.id())
                && !history.rivals(own.id()).isEmpty()) {
            throw BackupErrors.refused(history.describeRivalry(own.id()));
        }
        return own.lineage();
    }

    private boolean mayWrite(DatabaseIdentity own, RunHistory history) throws IOException {
        Set<Long> writers = history.writers();
        return writers.isEmpty()
                || writers.contains(own.id())
                || (own.predatesIdentities()
                        && writers.equals(Set.of(0L))
                        && history.backups().newest().header().database().equals(source.name()));
    }

    private void useClaim(DatabaseIdentity own, RunHistory history, boolean isChosen) throws IOException {
        Claim claim = own.claim();
        RunMark mark = claim.mark();
        BackupFile.Header newest = history.backups().newest().header();
        if (mark == null && newest.id() == own.lineage().originId()) {
            long parent = newest.lineage().identity();
            BackupSeries.Backup origin = history.lastBackup(parent);
            mark = origin == null ? null : source.mark(Kind.FOLLOWS, own.id()).from(parent, origin.timestamp());
        }
        boolean succeeds = mark != null && claim.replacedRun() == 0 && history.isNewest(mark.parent(), mark.forkTs());
        if (succeeds
                || (claim.replacedRun() != 0 && (isChosen || history.writers().contains(claim.replacedRun())))) {
            history.add(mark, source.name());
        }
        change((transaction, now) -> {
            if (succeeds) {
                transaction.delete(CatalogKeys.schedulesPaused(source.id()));
            }
            return now.claim().equals(claim) ? now.withRights(Claim.NONE, now.granted()) : now;
        });
    }

    /** Begins a new run if the place has files of this one with commits that the database lacks. */
    private DatabaseIdentity forkIfBehind(DatabaseIdentity own, RunHistory history, boolean mayFork)
            throws IOException {
        LogState log = transactions.read(reader -> LogState.findRunningOrFormer(reader, source.id()));
        boolean hasLog = log != null && log.identity() == own.id();
        List<LogFile> later = hasLog ? history.log().path(own.id(), log.upToTs(), Long.MAX_VALUE) : List.of();
        int shared = LogAppend.countOwn(source, history.place(), later);
        BackupSeries.Backup backup = history.lastBackup(own.id());
        boolean isBehind = shared < later.size()
                || (backup != null
                        && backup.file().header().lineage().serial()
                                > own.lineage().serial());
        if (isBehind && (isFrozen || !mayFork)) {
            throw refusal(history, "a copy of this database's directory, or a later state of it, has written there");
        } else if (!HistoryRule.OLDER_DIRECTORY_FORKS.holds()
                || !(isBehind || (mayFork && shared > MAX_UNRECORDED_FILES))) {
            return own;
        }
        // Without a log, no stored state is known to be one of this directory.
        long forkTs = shared > 0 ? later.get(shared - 1).upToTs() : hasLog ? log.upToTs() : 1;
        return change((transaction, now) -> {
            LogState state = LogState.find(transaction, source.id());
            if (now.id() != own.id() || (!isBehind && !Objects.equals(state, log))) {
                return now;
            }
            DatabaseIdentity twin = now.ofTwin();
            if (hasLog && state != null) {
                LogState.ofNewRun(twin.id(), log.isEncrypted(), forkTs, log.savedMs(), log.sizeBytes())
                        .store(transaction, source.id());
            }
            RunMark mark = RunMark.of(
                            Kind.FOLLOWS, twin.id(), forkTs, source.nowMs().getAsLong())
                    .from(own.id(), forkTs);
            return twin.withRights(new Claim(history.place().toString(), mark, own.id()), now.granted());
        });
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
                + ": " + reason + ". Choose another place." + (isOfNeighbor(history) ? "" : takeOver));
    }
}
