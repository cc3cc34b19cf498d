package org.flotilladb.engine.backup;

import java.sql.SQLException;

/** A backup whose files were read completely and had the right checksums. Immutable. */
public interface VerifiedBackup {

    BackupInfo info();

    /**
     * Creates a database from the backup, or replaces an empty one. The database appears with the last commit, which is durable on return.
     *
     * @param threads the number of concurrent transactions
     */
    void restore(RestoreTarget target, int threads, BackupListener listener) throws SQLException;
}
