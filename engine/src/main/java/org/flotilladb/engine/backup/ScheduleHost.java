package org.flotilladb.engine.backup;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.flotilladb.engine.keyspace.KeySpace;

/** The process that follows the schedules of backups. The defaults suit a key space that belongs to one process. Thread-safe. */
@FunctionalInterface
public interface ScheduleHost {
    /** The row of a node's status for each place that its operator has allowed. */
    String PLACE_ROW = "backup_place";

    /** Always the same one. */
    KeySpace keySpace();

    /** Whether this process should take the scheduled backups now. */
    default boolean hasTurn() {
        return true;
    }

    /** The places in and below which schedules may write, also if the key space is protected. */
    default Collection<String> allowedPlaces() {
        return List.of();
    }

    /** What the settings of this node say about each database. Empty for a directory, whose connections bring the settings. */
    default Optional<Map<String, RestoreSource>> sources() {
        return Optional.empty();
    }

    /** Whether {@link #sources} is complete. In an application, a later connection may add a database. */
    default boolean isServer() {
        return false;
    }

    /** Has the other voters call {@link BackupSchedules#checkPlace}. Returns what they have found, or an empty text. */
    default String checkAtOtherNodes(long database, long backupMs) {
        return "";
    }
}
