package org.flotilladb.engine.backup;

import java.util.List;
import java.util.function.BooleanSupplier;

/** A thread that takes the scheduled backups of all databases in a key space. Thread-safe. */
public interface BackupSchedules extends AutoCloseable {

    /** The number of databases in the state FAILED, or 0 if it is not the turn of this process. Never blocks. */
    int failingCount();

    /** Whether a schedule had a log when this process last had the turn. Never blocks. */
    boolean knowsLog();

    /** Returns why this process does not see the backup that another one has written at this time, or an empty text. */
    String checkPlace(long database, long backupMs);

    /**
     * Stores the changes that the logs still lack, and waits 20 seconds at most.
     *
     * @param isLast whether no other process will go on
     * @return false if the cluster has failed, or the time is over. The status shows a failure of a place
     */
    boolean storeChanges(BooleanSupplier isLast);

    /** Writes what {@link #takeLast} needs. Returns false if no database has a schedule. */
    boolean prepareLast();

    /** @param mayPass whether the place has worked before, and has failed in a way that time may mend */
    record LastFailure(String message, boolean mayPass) {}

    /**
     * Ends the log of each database with a schedule, or else takes a backup, without writing a key. It also works after {@link #close}.
     *
     * @param acceptsVanished whether to create a place again that has vanished. That is better than no backup, if no other node sees the place
     */
    List<LastFailure> takeLast(boolean acceptsVanished);

    /** Like {@link #takeLast}, for nodes that keep their directories. It leaves out the schedules without a log. */
    List<LastFailure> endLogs();

    /** Ends the thread, and waits a few seconds for a running backup to stop. Another process then takes that backup again. */
    @Override
    void close();
}
