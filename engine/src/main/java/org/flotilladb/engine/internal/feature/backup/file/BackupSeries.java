package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeyHistory;

/** The backups of a place, each with its run and timestamp. It reads their headers only when they are needed. Used by one thread. */
public final class BackupSeries {
    private final List<PlacedFile> members;
    private final Map<Integer, Backup> known = new HashMap<>();

    /**
     * A damaged file has no run and timestamp, nor has one of format 1 or 2. It counts as a later state of the run before it.
     *
     * @param file null if it is damaged
     */
    public record Backup(PlacedFile path, BackupFile file, long run, long timestamp, long timeMs) {
        /** Whether a log can follow it. */
        boolean isExact() {
            return file != null && file.header().timestamp() != 0;
        }

        long number() {
            return BackupDirectory.number(path);
        }
    }

    BackupSeries(List<PlacedFile> members) {
        this.members = members;
    }

    /** The oldest first. */
    public List<PlacedFile> members() {
        return members;
    }

    /** The backup with the highest name, also if it is damaged; or null. */
    public PlacedFile last() {
        return members.isEmpty() ? null : members.get(members.size() - 1);
    }

    /** The newest backup whose header and trailer are intact, or null. */
    public BackupFile newest() throws IOException {
        Backup found = newest(0, each -> each.file != null);
        return found == null ? null : found.file;
    }

    /** Returns null if no backup with a higher number fits. */
    Backup newest(long afterNumber, Predicate<Backup> fits) throws IOException {
        for (int i = members.size() - 1; i >= 0 && BackupDirectory.number(members.get(i)) > afterNumber; i--) {
            if (fits.test(get(i))) {
                return get(i);
            }
        }
        return null;
    }

    Backup get(int index) throws IOException {
        Backup own = read(index);
        for (int i = index - 1; i >= 0 && !own.isExact(); i--) {
            Backup before = read(i);
            if (before.isExact()) {
                long laterTs = Math.max(index - i, KeyHistory.lastOf(own.timeMs - before.timeMs));
                return new Backup(own.path, own.file, before.run, before.timestamp + laterTs, own.timeMs);
            }
        }
        return own;
    }

    private Backup read(int index) throws IOException {
        if (!known.containsKey(index)) {
            PlacedFile path = members.get(index);
            long number = BackupDirectory.number(path);
            try {
                BackupFile file = BackupFile.read(path);
                BackupFile.Header header = file.header();
                long timestamp = header.timestamp() == 0 ? number : header.timestamp();
                known.put(index, new Backup(path, file, header.lineage().identity(), timestamp, header.timeMs()));
            } catch (DamagedBackupException | NoSuchFileException e) {
                // A restore that needs the file reads it again, and reports the error.
                known.put(index, new Backup(path, null, 0, number, 1000 * BackupDirectory.timeSeconds(path)));
            }
        }
        return known.get(index);
    }
}
