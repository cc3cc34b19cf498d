package org.flotilladb.engine.backup;

import java.sql.SQLException;

/** A backup whose files were read completely and had the right checksums, with the changes that follow it. Used by one thread. */
public interface VerifiedBackup extends AutoCloseable {

    BackupInfo info();

    /** Names the file of the backup, and the time of the last change, for a message. */
    String describe();

    /** Frees the temporary files of the changes. */
    @Override
    void close();

    /**
     * Creates a database from the backup, or replaces an empty one. The database appears with the last commit, which is durable on return.
     *
     * @param threads the number of concurrent transactions
     */
    void restore(RestoreTarget target, int threads, BackupListener listener) throws SQLException;

    /** Like {@link #restore}, but also replaces a database with data that keeps its backups in the same place. Its schedule goes on. */
    void replace(RestoreTarget target, int threads, BackupListener listener) throws SQLException;
}
