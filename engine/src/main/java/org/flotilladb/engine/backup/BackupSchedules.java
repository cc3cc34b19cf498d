package org.flotilladb.engine.backup;

/** A thread that takes the scheduled backups of all databases in a key space. Thread-safe. */
public interface BackupSchedules extends AutoCloseable {
    /** Ends the thread, and waits a few seconds for a running backup to stop. Another process then takes that backup again. */
    @Override
    void close();
}
