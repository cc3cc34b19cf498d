package org.flotilladb.engine.internal.backup;

import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;

/** The database that a backup copies. A backup reads only keys, so it needs no mirror of the catalog. */
record BackupSource(AutonomousTransactions transactions, long id, String name, JobRegistry jobs) {

    static BackupSource of(FlotillaDatabase database) {
        return new BackupSource(database.transactions(), database.id(), database.name(), database.jobs());
    }

    PlaceOwnership ownership(boolean isFrozen) {
        return new PlaceOwnership(transactions, id, name, isFrozen);
    }
}
