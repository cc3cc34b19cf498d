package org.flotilladb.engine.internal.feature.backup;

import java.util.function.LongSupplier;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.RunMark;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpace;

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

    /** A mark for this moment. */
    RunMark mark(RunMark.Kind kind, long run) {
        return transactions.read(reader -> {
            reader.start();
            return RunMark.of(kind, run, reader.startTs(), nowMs.getAsLong());
        });
    }
}
