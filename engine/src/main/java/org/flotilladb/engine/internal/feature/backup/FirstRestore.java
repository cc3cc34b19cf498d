package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.flotilladb.base.threads.Latch;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.feature.backup.file.DamagedBackupException;
import org.flotilladb.engine.internal.feature.backup.file.HistoryRule;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.job.Lease;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills a database that does not exist yet from a backup. Of the processes that start together, the one with a lease restores, and the
 * others wait. The lease only saves work: {@link StagedDatabase} publishes no database over another one with data. Used by one thread.
 */
public final class FirstRestore implements BackupListener {
    private static final Logger LOG = LoggerFactory.getLogger(FirstRestore.class);
    private static final long POLL_NS = 200_000_000L;
    private static final long RENEW_NS = 1_000_000_000L;
    private static final int MAX_ATTEMPTS = 3;

    private enum Turn {
        EXISTS,
        OWN,
        OTHER
    }

    private final RestoreSource start;
    private final String source;
    private final byte[] record;
    private final RestoreTarget target;
    private final AutonomousTransactions transactions;
    private final BackupClock clock;

    /** Guarded by this. */
    private final Lease lease;

    private volatile boolean hasLostTurn;

    /** Null unless the place was surveyed before the first attempt. */
    private Succession.Survey survey;

    public FirstRestore(RestoreSource start, RestoreTarget target, BackupClock clock) {
        this.start = start;
        this.source = start.location();
        this.record = CatalogKeys.restore(target.database());
        this.target = target;
        this.transactions = new AutonomousTransactions(target.keySpace());
        this.clock = clock;
        this.lease = new Lease(
                CatalogKeys.restoreLease(target.database()),
                ThreadLocalRandom.current().nextLong(),
                JobRegistry.LEASE_NS,
                clock.nanoTime());
    }

    /** Lets the restores of a cluster wait for their originals at the same time. */
    FirstRestore after(Succession.Survey earlier) {
        survey = earlier;
        return this;
    }

    /** Returns when the database exists. Returns false if this call has created it empty, because the place is unused. */
    public boolean run() throws SQLException {
        for (int attempt = 1; BackupErrors.converted(source, this::awaitTurn) == Turn.OWN; attempt++) {
            Latch ended = new Latch();
            try {
                hasLostTurn = false;
                Workers.loop("flotilla-restore-lease", () -> renewUntil(ended));
                return restoreNewest();
            } catch (SQLException e) {
                // After a long pause of this process, another one has replaced its restore.
                if (attempt == MAX_ATTEMPTS
                        || (!(e instanceof Succession.OutdatedException)
                                && BackupErrors.converted(source, this::claim) == Turn.OWN)) {
                    throw e;
                }
            } finally {
                survey = null;
                ended.release();
                release();
            }
        }
        return true;
    }

    /** One request to a bucket, or the derivation of a key, may take longer than the lease. */
    private void renewUntil(Latch ended) {
        try {
            while (!ended.await(RENEW_NS, TimeUnit.NANOSECONDS)) {
                renew(ended);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void renew(Latch ended) {
        try {
            hasLostTurn = !ended.isReleased() && claim() != Turn.OWN;
        } catch (KeySpaceException e) {
            // The restore meets the same failure if it lasts.
        }
    }

    /** The wait ends when the other process has finished, or has stopped renewing its lease. */
    private Turn awaitTurn() {
        Turn turn = claim();
        if (turn == Turn.OTHER) {
            LOG.info("Waiting for another process, which restores the database {}", target.database());
        }
        for (; turn == Turn.OTHER; turn = claim()) {
            clock.pause(POLL_NS);
        }
        return turn;
    }

    private synchronized Turn claim() {
        Turn[] turn = new Turn[1];
        StagedDatabase.commit(target, transaction -> {
            boolean exists = transaction.get(CatalogKeys.databaseByName(target.database())) != null;
            turn[0] = exists ? Turn.EXISTS : lease.acquire(transaction) ? Turn.OWN : Turn.OTHER;
            if (turn[0] == Turn.OWN && transaction.get(record) == null) {
                transaction.put(record, StoredNumber.toBytes(0));
            }
            return 0;
        });
        return turn[0];
    }

    private boolean restoreNewest() throws SQLException {
        BackupRestore backup = BackupErrors.converted(source, this::verifyNewest);
        if (backup == null) {
            BackupErrors.converted(source, this::createEmpty);
            return false;
        }
        try (backup) {
            backup.restore(
                    target, DatabaseBackups.DEFAULT_THREADS, this, new BackupRestore.Start(start, survey), false);
        }
        LOG.warn("Restored the new database {} from {}", target.database(), backup.describe());
        return true;
    }

    /** Returns null if the database may begin empty. */
    private BackupRestore verifyNewest() throws IOException, SQLException {
        BackupLocation location = BackupPaths.locate(source);
        if (location.isFile()) {
            try {
                return BackupRestore.verify(RestorePoint.at(location, null, 0), clock, this);
            } catch (NoSuchFileException e) {
                throw notCreated("the file " + location
                        + " does not exist. Correct RESTORE_FROM, or end it with / if it names a new directory.");
            }
        }
        RunHistory history = new RunHistory(location.place());
        if (history.backups().last() != null) {
            try {
                return BackupRestore.verify(choose(history), clock, this);
            } catch (DamagedBackupException e) {
                throw BackupErrors.damaged(
                        e, "To start from an earlier state: ./flotilla restore " + location + " --choose TIME");
            }
        }
        requireExisting(location.place(), target.database());
        if (!BackupDirectory.isUnused(location.place())) {
            throw notCreated(
                    location + " has no complete backup with a number, but is not empty ("
                            + location.place().list().stream().sorted().limit(3).collect(Collectors.joining(", "))
                            + "). If one of these is a backup or has the backups, add its name to the setting. A new database needs an empty location.");
        }
        if (start.isRequired()) {
            throw notCreated("there is no backup in " + location
                    + ". Check the location and its volume. For a new database, start without RESTORE_REQUIRED.");
        }
        return null;
    }

    /** Only an empty place shows that there is nothing to restore. */
    static void requireExisting(BackupPlace place, String database) {
        if (place.isMissing()) {
            throw BackupErrors.refused(
                    "The database " + database + " has no data, and its backup location " + place
                            + " does not exist. Mount its volume, or correct the path. For a new database, create that directory.");
        }
    }

    /** Returns the state that a start restores from a place with backups, or throws its refusal. The schedule checks its place with this. */
    static RestorePoint choose(RunHistory history) throws IOException {
        RestorePoint newest = RestorePoint.newest(history);
        if (!newest.note().isEmpty() && HistoryRule.MOVED_PLACE_IS_REFUSED.holds()) {
            throw BackupErrors.refused(
                    newest.note() + " Start with that location. To go on without them: ./flotilla restore "
                            + history.place() + " --choose " + Long.toHexString(newest.run()));
        }
        return newest;
    }

    private KeySpaceException notCreated(String reason) {
        return BackupErrors.refused("The database " + target.database() + " cannot be restored: " + reason);
    }

    /** A connection cannot do this, because the nodes reject its insert of the name. */
    private synchronized long createEmpty() {
        byte[] name = CatalogKeys.databaseByName(target.database());
        return StagedDatabase.commit(target, transaction -> {
            if (transaction.get(name) == null) {
                if (StoredNumber.of(transaction.get(record)) != 0 || !lease.acquire(transaction)) {
                    // Another attempt may have found a backup.
                    throw DatabaseDirectory.unfinishedRestore(target.database());
                }
                transaction.put(name, StoredNumber.toBytes(DatabaseDirectory.takeNumberOfEmpty(transaction)));
                transaction.delete(record);
            }
            return 0;
        });
    }

    private synchronized void release() {
        try {
            transactions.run(transaction -> {
                if (lease.acquire(transaction) && StoredNumber.of(transaction.get(record)) == 0) {
                    transaction.delete(record);
                }
                lease.release(transaction);
                return 0;
            });
        } catch (KeySpaceException e) {
            // The lease ends without renewals.
        }
    }

    @Override
    public void progress(String phase, long doneKeys, long totalKeys, long doneBytes) {
        if (hasLostTurn) {
            throw BackupErrors.refused("Another process has taken over the restore of " + target.database() + ".");
        }
    }

    @Override
    public void note(String message) {
        LOG.warn("{}", message);
    }
}
