package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/**
 * Deletes old backups, without shortening the time that a schedule covers. See docs/internals/backup-format.md.
 *
 * @param sinceMs earlier backups are never deleted
 */
public record BackupRetention(int keep, long intervalSeconds, long sinceMs) {

    public void deleteOld(BackupPlace place) throws IOException {
        List<PlacedFile> all = ofSchedule(place);
        Set<PlacedFile> steps = newestSteps(all);
        int firstKept = Math.max(0, all.size() - keep);
        while (firstKept > 0 && !BackupDirectory.isFull(all.get(firstKept))) {
            firstKept--;
        }
        // The newest first, so that an interruption leaves no incremental backup without its parent.
        for (int i = firstKept - 1; i >= 0; i--) {
            if (!steps.contains(all.get(i))) {
                place.delete(all.get(i).name());
            }
        }
    }

    /** Deletes the files of the log that precede the oldest backup. */
    public void deleteOldLog(BackupPlace place) throws IOException {
        StoredLog log = new StoredLog(place);
        for (PlacedFile oldest : log.isEmpty() ? List.<PlacedFile>of() : ofSchedule(place)) {
            try {
                log.deleteBefore(BackupFile.read(oldest).header(), sinceMs);
                return;
            } catch (DamagedBackupException e) {
                // No log is of use without its backup.
            }
        }
    }

    private List<PlacedFile> ofSchedule(BackupPlace place) throws IOException {
        return BackupDirectory.members(place).stream()
                .filter(member -> BackupDirectory.timeSeconds(member) >= sinceMs / 1000)
                .toList();
    }

    private Set<PlacedFile> newestSteps(List<PlacedFile> all) {
        List<PlacedFile> steps = new ArrayList<>();
        long stepSeconds = 0;
        for (PlacedFile member : all) {
            long timeSeconds = BackupDirectory.timeSeconds(member);
            // A time far in the future comes from a wrong clock, and must not prevent further steps.
            if (BackupDirectory.isFull(member)
                    && (steps.isEmpty() || Math.abs(timeSeconds - stepSeconds) >= intervalSeconds)) {
                steps.add(member);
                stepSeconds = timeSeconds;
            }
        }
        return Set.copyOf(steps.subList(Math.max(0, steps.size() - keep), steps.size()));
    }
}
