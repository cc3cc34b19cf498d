package org.flotilladb.engine.internal.feature.backup;

import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.RunMark;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * The database that a backup copies. A backup reads only keys, so it needs no mirror of the catalog.
 *
 * @param past reads the state of {@code pastTs}; null for a backup of the present
 */
record BackupSource(
        AutonomousTransactions transactions,
        long id,
        String name,
        JobRegistry jobs,
        LongSupplier nowMs,
        AutonomousTransactions past,
        long pastTs) {

    static BackupSource of(KeySpace keySpace, long id, String name, BackupClock clock) {
        AutonomousTransactions transactions = new AutonomousTransactions(keySpace);
        return new BackupSource(
                transactions, id, name, new JobRegistry(transactions, id, clock.nanoTime()), clock.nowMs(), null, 0);
    }

    static BackupSource of(FlotillaDatabase database) {
        FlotillaDatabase present = database.present();
        return new BackupSource(
                present.transactions(),
                present.id(),
                present.name(),
                present.jobs(),
                System::currentTimeMillis,
                database == present ? null : database.transactions(),
                database.pastTs());
    }

    AutonomousTransactions content() {
        return past == null ? transactions : past;
    }

    long contentTimeMs() {
        return past == null
                ? nowMs.getAsLong()
                : transactions.keySpace().history().limits().wallMs(pastTs);
    }

    PlaceOwnership ownership(boolean isFrozen) {
        return new PlaceOwnership(this, isFrozen);
    }

    /** Null if there is none. */
    BackupSchedule schedule() {
        return BackupSchedule.of(transactions.read(reader -> reader.get(CatalogKeys.backupSchedule(id))));
    }

    /** False once the database is dropped or replaced. */
    boolean exists(KeyTransaction reader) {
        return id != 0 && StoredNumber.of(reader.get(CatalogKeys.databaseByName(name))) == id;
    }

    BackupIntent intent() {
        return transactions.read(reader -> BackupIntent.find(reader, id));
    }

    void changeIntent(UnaryOperator<BackupIntent> change) {
        transactions.run(transaction -> {
            if (exists(transaction)) {
                BackupIntent.change(transaction, id, change);
            }
            return 0;
        });
    }

    /** Whether this is a {@code file:} database, which is named after its directory. */
    boolean isDirectory() {
        return !transactions.keySpace().directory().isEmpty();
    }

    /** The name that a start without data would give the database. */
    String ownName() {
        String directory = isDirectory() ? intent().directoryName() : "";
        return directory.isEmpty() ? name : directory;
    }

    /** The name in the files, by which a start without data recognizes them. */
    String startName() {
        OriginalName original = isDirectory() ? originalName() : null;
        return original != null && original.isInherited() ? original.name() : ownName();
    }

    /** Null if there is none. */
    OriginalName originalName() {
        return transactions.read(reader -> OriginalName.find(reader, id));
    }

    /** Throws if this process would write plain files for a schedule that was encrypted. */
    void requirePassphrase() {
        if (!Passphrase.isGiven() && intent().isEncrypted()) {
            throw BackupErrors.refused("The schedule of the database " + name + " is encrypted, but the process "
                    + ProcessHandle.current().pid() + " has no passphrase: set " + Passphrase.VARIABLE
                    + " for each process that opens the database. For backups without encryption,"
                    + " CALL FLOTILLA_UNSCHEDULE_BACKUP(), and then set a schedule for another location.");
        }
    }

    /** A mark for this moment. */
    RunMark mark(RunMark.Kind kind, long run) {
        return transactions.read(reader -> {
            reader.start();
            return RunMark.of(kind, run, reader.startTs(), nowMs.getAsLong());
        });
    }
}
