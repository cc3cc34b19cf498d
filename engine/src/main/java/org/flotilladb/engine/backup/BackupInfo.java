package org.flotilladb.engine.backup;

import java.time.Instant;
import java.util.Locale;

/**
 * Describes the file of one backup.
 *
 * @param lineage the identity of the database, and the backup from which it was restored; empty for earlier formats
 * @param time the moment whose data the backup contains, by the clock of the process that took it
 * @param timestamp of that moment in the database; 0 for earlier formats
 * @param keys the number of keys that the database had
 * @param changedKeys the number of keys and deletions in this file
 */
public record BackupInfo(
        String file,
        String database,
        String lineage,
        Instant time,
        long timestamp,
        boolean isIncremental,
        boolean isEncrypted,
        long keys,
        long changedKeys,
        long sizeBytes) {

    /** Returns the kind, the database, the time and the sizes for a message. */
    public String summary() {
        String changes = isIncremental ? String.format(Locale.ROOT, ", %,d changed", changedKeys) : "";
        return String.format(
                Locale.ROOT,
                "%s backup of %s at %s, %,d keys%s, %s",
                isIncremental ? "incremental" : "full",
                database,
                Instant.ofEpochSecond(time.getEpochSecond()),
                keys,
                changes,
                size(sizeBytes) + (isEncrypted ? ", encrypted" : ""));
    }

    /** Returns a size such as "1.5 MB". */
    public static String size(long bytes) {
        if (bytes < 1_000_000) {
            return String.format(Locale.ROOT, "%.1f kB", bytes / 1e3);
        }
        return bytes < 1_000_000_000
                ? String.format(Locale.ROOT, "%.1f MB", bytes / 1e6)
                : String.format(Locale.ROOT, "%.1f GB", bytes / 1e9);
    }
}
