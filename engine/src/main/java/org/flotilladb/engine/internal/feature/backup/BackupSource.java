package org.flotilladb.engine.internal.feature.backup;

import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeyHistory;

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
        AutonomousTransactions past,
        long pastTs) {

    BackupSource(AutonomousTransactions transactions, long id, String name, JobRegistry jobs) {
        this(transactions, id, name, jobs, null, 0);
    }

    static BackupSource of(FlotillaDatabase database) {
        FlotillaDatabase present = database.present();
        return new BackupSource(
                present.transactions(),
                present.id(),
                present.name(),
                present.jobs(),
                database == present ? null : database.transactions(),
                database.pastTs());
    }

    AutonomousTransactions content() {
        return past == null ? transactions : past;
    }

    long contentTimeMs() {
        return past == null ? System.currentTimeMillis() : KeyHistory.timeMs(pastTs);
    }

    PlaceOwnership ownership(boolean isFrozen) {
        return new PlaceOwnership(transactions, id, name, isFrozen);
    }
}
