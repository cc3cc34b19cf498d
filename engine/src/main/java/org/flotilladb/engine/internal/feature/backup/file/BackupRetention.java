package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.flotilladb.engine.internal.feature.backup.file.BackupSeries.Backup;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/**
 * Deletes the files that no promised state needs. See "Retention" in docs/internals/backup-format.md.
 *
 * @param sinceMs the backups from before the schedule are never deleted
 */
public record BackupRetention(int keep, long intervalSeconds, long sinceMs) {

    /** Deletes what it can, and then throws the failure of the oldest file. */
    public void deleteOld(RunHistory history) throws IOException {
        List<PlacedFile> all = history.backups().members().stream()
                .dropWhile(member -> BackupDirectory.timeSeconds(member) < sinceMs / 1000)
                .toList();
        List<PlacedFile> steps = promisedSteps(all);
        if (steps.isEmpty()) {
            return;
        }
        long keptFrom = BackupDirectory.number(all.get(Math.max(0, all.size() - keep)));
        if (!history.log().runs().isEmpty()) {
            keptFrom = Math.min(keptFrom, BackupDirectory.number(steps.get(0)));
        }
        keptFrom = HistoryRule.RETENTION_KEEPS_BASES.holds() ? oldestBase(history, keptFrom) : keptFrom;
        IOException failure = null;
        boolean isParent = false;
        // The newest first, so that an interruption leaves no incremental backup without its parent.
        for (int i = all.size() - 1; i >= 0; i--) {
            PlacedFile member = all.get(i);
            boolean stays = isParent || BackupDirectory.number(member) >= keptFrom || steps.contains(member);
            try {
                if (!stays) {
                    history.place().delete(member.name());
                }
            } catch (IOException e) {
                failure = e;
                stays = true;
            }
            isParent = stays && !BackupDirectory.isFull(member);
        }
        int earlier = history.backups().members().size() - all.size();
        deleteUnreachable(new RunHistory(history.place()), earlier);
        if (failure != null) {
            throw failure;
        }
    }

    /** The newest full backups that are an interval apart, and certainly span {@code keep - 1} intervals. The oldest first. */
    private List<PlacedFile> promisedSteps(List<PlacedFile> all) {
        List<PlacedFile> steps = new ArrayList<>();
        List<Long> seconds = new ArrayList<>();
        for (PlacedFile member : all) {
            long time = BackupDirectory.timeSeconds(member);
            if (BackupDirectory.isFull(member)
                    && (steps.isEmpty() || Math.abs(time - seconds.get(steps.size() - 1)) >= intervalSeconds)) {
                steps.add(member);
                seconds.add(time);
            }
        }
        int first = Math.max(0, steps.size() - 1);
        for (int halves = 0; first > 0 && (halves < 2 * (keep - 1) || wasBehind(seconds, first)); first--) {
            // A late step follows a stop, or a clock that is ahead. A step back shows that a clock was wrong.
            long gapSeconds = seconds.get(first) - seconds.get(first - 1);
            boolean isPunctual = gapSeconds >= 0 && gapSeconds <= intervalSeconds + intervalSeconds / 10 + 2;
            halves += isPunctual || !HistoryRule.LATE_STEPS_COUNT_LESS.holds() ? 2 : gapSeconds > 0 ? 1 : -2;
        }
        return steps.subList(first, steps.size());
    }

    /** Without the earlier backups, nothing would show that the clock of this one was behind. */
    private static boolean wasBehind(List<Long> seconds, int index) {
        return seconds.subList(0, index).stream()
                .anyMatch(time -> time > seconds.get(index) && time <= seconds.get(seconds.size() - 1));
    }

    /** A run that has written since a backup may descend from an older one. Returns the lowest number of these. */
    private static long oldestBase(RunHistory history, long number) throws IOException {
        Set<Long> runs = new HashSet<>(Set.of(history.database()));
        history.marks().stream().filter(mark -> mark.afterBackup() >= number).forEach(mark -> runs.add(mark.run()));
        List<PlacedFile> members = history.backups().members();
        for (int i = members.size() - 1; i >= 0 && BackupDirectory.number(members.get(i)) >= number; i--) {
            runs.add(history.backups().get(i).run());
        }
        long oldest = number;
        for (long run : runs) {
            Map<Long, Long> line = history.line(run, Long.MAX_VALUE);
            Backup base = history.backups()
                    .newest(
                            0,
                            each -> each.file() != null
                                    && each.number() <= number
                                    && each.timestamp() <= line.getOrDefault(each.run(), 0L));
            oldest = base == null ? oldest : Math.min(oldest, base.number());
        }
        return oldest;
    }

    /**
     * Deletes the files of the log that follow no backup of the schedule, and the oldest marks whose runs have nothing left.
     *
     * @param earlier the number of backups from before the schedule
     */
    private void deleteUnreachable(RunHistory history, int earlier) throws IOException {
        List<PlacedFile> members = history.backups().members();
        long oldest = BackupDirectory.number(members.get(earlier));
        if (earlier > 0 && oldest == BackupDirectory.number(members.get(earlier - 1)) + 1) {
            // Until the schedule has deleted a backup, its span may begin with an earlier one.
            return;
        }
        Map<Long, Long> neededAfterTs = new HashMap<>();
        for (int i = earlier; i < members.size(); i++) {
            Backup backup = history.backups().get(i);
            neededAfterTs.putIfAbsent(backup.run(), backup.isExact() ? backup.timestamp() : 0);
        }
        history.marks().stream()
                .filter(mark -> mark.forkTs() != 0 && mark.afterBackup() >= oldest)
                .forEach(mark -> neededAfterTs.put(mark.run(), 0L));
        for (long run : history.log().runs()) {
            // Without the first file of this log, that of an earlier schedule would seem to lack a file.
            Predicate<LogFile> isSpared = file -> earlier > 0 && (file.timeMs() < sinceMs || file.isFirst());
            history.log().deleteUpTo(run, neededAfterTs.getOrDefault(run, Long.MAX_VALUE), isSpared);
        }
        for (RunMark mark : history.marks()) {
            if (earlier > 0 || mark.afterBackup() >= oldest || neededAfterTs.containsKey(mark.run())) {
                return;
            }
            history.place().delete(mark.name());
        }
    }
}
