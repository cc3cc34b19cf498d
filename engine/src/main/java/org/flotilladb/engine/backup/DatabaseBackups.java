package org.flotilladb.engine.backup;

import java.sql.SQLException;

/** Takes backups of the database of a session, whose user must be an administrator. Used by the thread of the session. */
public interface DatabaseBackups {

    /** One thread reads, and a few others are sufficient to compress its output. */
    int DEFAULT_THREADS = 4;

    /**
     * Writes the committed data of one moment, while other clients continue. The backup is durable on return. After a failure, the
     * earlier backups are unchanged.
     *
     * @param target a directory, which receives another file each time; or the name of one file, which has an extension
     * @param full whether to store all keys, also if the directory has an earlier backup
     * @param threads the number of threads that compress
     */
    BackupInfo take(String target, boolean full, int threads, BackupListener listener) throws SQLException;
}
