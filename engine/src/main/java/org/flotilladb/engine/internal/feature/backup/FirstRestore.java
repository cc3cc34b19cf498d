package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.BackupDirectory;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.DamagedBackupException;
import org.flotilladb.engine.internal.feature.backup.file.PlaceSurvey;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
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

    private final String source;
    private final boolean isRequired;
    private final byte[] record;
    private final RestoreTarget target;
    private final AutonomousTransactions transactions;
    private final LongSupplier nanoTime;
    private final Lease lease;
    private long renewedNs;

    /**
     * @param source a place, or the file of a backup
     * @param isRequired whether an unused place is an error
     */
    public FirstRestore(String source, boolean isRequired, RestoreTarget target, LongSupplier nanoTime) {
        this.source = source;
        this.isRequired = isRequired;
        this.record = CatalogKeys.restore(target.database());
        this.target = target;
        this.transactions = new AutonomousTransactions(target.keySpace());
        this.nanoTime = nanoTime;
        this.lease = new Lease(
                CatalogKeys.restoreLease(target.database()),
                ThreadLocalRandom.current().nextLong(),
                JobRegistry.LEASE_NS,
                nanoTime);
    }

    /** Returns when the database exists. Returns false if this call has created it empty, because the place is unused. */
    public boolean run() throws SQLException {
        for (int attempt = 1; BackupErrors.converted(source, this::awaitTurn) == Turn.OWN; attempt++) {
            try {
                return restoreNewest();
            } catch (SQLException e) {
                // After a long pause of this process, another one has replaced its restore.
                if (attempt == MAX_ATTEMPTS || BackupErrors.converted(source, this::claim) == Turn.OWN) {
                    throw e;
                }
            } finally {
                release();
            }
        }
        return true;
    }

    /**
     * For a database that exists: a client may have created it before any node knew of its restore.
     *
     * @return a warning if the database began empty and has taken no backup, although the source has one; otherwise null
     */
    public String checkNotMissed() throws SQLException {
        DatabaseIdentity identity = BackupErrors.converted(
                source,
                () -> transactions.read(reader -> DatabaseIdentity.of(reader.get(CatalogKeys.identity(
                        StoredNumber.of(reader.get(CatalogKeys.databaseByName(target.database()))))))));
        if (identity.predatesIdentities()
                || identity.lineage().serial() > 0
                || !identity.lineage().originName().isEmpty()) {
            return null;
        }
        try {
            return BackupErrors.converted(source, () -> {
                BackupLocation location = BackupPaths.locate(source);
                BackupFile newest = location.isFile()
                        ? BackupFile.read(location.file())
                        : PlaceSurvey.of(location.place()).newest();
                if (newest == null || newest.header().lineage().identity() == identity.id()) {
                    return null;
                }
                throw notCreated("it exists, but began empty and lacks the data of " + newest.path()
                        + ". Drop it or remove its directory, and connect again. To keep it, remove RESTORE_FROM.");
            });
        } catch (SQLException e) {
            if (isRequired) {
                throw e;
            }
            return e.getMessage();
        }
    }

    /** The wait ends when the other process has finished, or has stopped renewing its lease. */
    private Turn awaitTurn() {
        Turn turn = claim();
        if (turn == Turn.OTHER) {
            LOG.info("Waiting for another process, which restores the database {}", target.database());
        }
        for (; turn == Turn.OTHER; turn = claim()) {
            LockSupport.parkNanos(POLL_NS);
            if (Thread.currentThread().isInterrupted()) {
                throw new KeySpaceException(
                        FailureKind.CANCELLED, "The wait for the restore of the database was interrupted.");
            }
        }
        return turn;
    }

    private Turn claim() {
        renewedNs = nanoTime.getAsLong();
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
            backup.restore(target, DatabaseBackups.DEFAULT_THREADS, this, true);
        }
        LOG.warn("Restored the new database {} from {}", target.database(), backup.describe());
        return true;
    }

    /** Returns null if the database may begin empty. */
    private BackupRestore verifyNewest() throws IOException, SQLException {
        BackupLocation location = BackupPaths.locate(source);
        if (location.isFile()) {
            try {
                return BackupRestore.verify(RestorePoint.at(location, null), this);
            } catch (NoSuchFileException e) {
                throw notCreated("the file " + location
                        + " does not exist. Correct RESTORE_FROM, or end it with / if it names a new directory.");
            }
        }
        if (!BackupDirectory.members(location.place()).isEmpty()) {
            try {
                return BackupRestore.verify(RestorePoint.at(location, null), this);
            } catch (DamagedBackupException e) {
                throw BackupErrors.damaged(
                        e,
                        e.isOfLog()
                                ? "To start without the later commits, move this file and the later ones of the log out of "
                                        + location + "."
                                : "To start from an earlier backup, move the newest file out of " + location + ".");
            }
        }
        if (!BackupDirectory.isUnused(location.place())) {
            throw notCreated(
                    location + " has no complete backup with a number, but is not empty ("
                            + location.place().list().stream().sorted().limit(3).collect(Collectors.joining(", "))
                            + "). If one of these is a backup or has the backups, add it to RESTORE_FROM. A new database needs an empty place.");
        }
        if (isRequired) {
            throw notCreated("there is no backup in " + location
                    + ". Check RESTORE_FROM and its volume. For a new database, start without RESTORE_REQUIRED.");
        }
        return null;
    }

    private KeySpaceException notCreated(String reason) {
        return BackupErrors.refused("The database " + target.database() + " cannot be restored: " + reason);
    }

    /** A connection cannot do this, because the nodes reject its insert of the name. */
    private long createEmpty() {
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

    private void release() {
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
        if (nanoTime.getAsLong() - renewedNs >= RENEW_NS && claim() != Turn.OWN) {
            throw BackupErrors.refused("Another process has taken over the restore of " + target.database() + ".");
        }
    }

    @Override
    public void note(String message) {
        LOG.warn("{}", message);
    }
}
