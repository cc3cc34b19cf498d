package org.flotilladb.engine.internal.backup;

import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.job.JobRegistry;

/** The database that a backup copies. A backup reads only keys, so it needs no mirror of the catalog. */
record BackupSource(AutonomousTransactions transactions, long id, String name, JobRegistry jobs) {}
