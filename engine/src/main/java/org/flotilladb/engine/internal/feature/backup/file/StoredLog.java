package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import org.flotilladb.engine.backup.LogCoverage;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/** The files of the log in a place, by their names. See "The log of changes" in docs/internals/backup-format.md. Used by one thread. */
public final class StoredLog {
    private final BackupPlace place;
    private final List<PlacedFile> backups;
    private final List<Folder> folders = new ArrayList<>();
    private final Map<Folder, List<LogFile>> listed = new HashMap<>();

    private record Folder(String name, long identity, String day) {}

    /**
     * The changes that follow a backup without a gap, up to the next backup.
     *
     * @param files the oldest first
     * @param missing null unless they end because a file is gone
     * @param hasMore whether the database has later files
     */
    public record Stretch(List<LogFile> files, DamagedBackupException missing, boolean hasMore) {}

    public StoredLog(BackupPlace place) throws IOException {
        this.place = place;
        List<String> names = place.list();
        this.backups = BackupDirectory.members(place, names);
        for (String name : names) {
            Matcher parts = LogFile.FOLDER.matcher(name);
            if (parts.matches()) {
                folders.add(new Folder(name, HexFormat.fromHexDigitsToLong(parts.group(1)), parts.group(2)));
            }
        }
    }

    public boolean isEmpty() {
        return folders.isEmpty();
    }

    private List<LogFile> files(Folder folder) throws IOException {
        if (!listed.containsKey(folder)) {
            List<String> names = place.below(folder.name).list();
            listed.put(
                    folder,
                    names.stream()
                            .map(name -> LogFile.of(folder.identity, name))
                            .filter(Objects::nonNull)
                            .toList());
        }
        return listed.get(folder);
    }

    /**
     * Goes back from the newest file, each time to the one that ends where it begins. So the result leaves out the files of a writer that
     * was replaced, and never mixes those of two copies of a database.
     */
    private List<LogFile> newestFirst(BackupFile.Header backup) throws IOException {
        NavigableMap<Long, LogFile> byEnd = new TreeMap<>();
        for (Folder folder : folders) {
            if (folder.identity == backup.lineage().identity()
                    && folder.day.compareTo(LogFile.day(backup.timestamp())) >= 0) {
                files(folder).stream()
                        .filter(file -> file.upToTs() > Math.max(backup.timestamp(), file.afterTs()))
                        .forEach(file -> byEnd.put(file.upToTs(), file));
            }
        }
        List<LogFile> path = new ArrayList<>();
        for (var entry = byEnd.lastEntry();
                entry != null;
                entry = byEnd.floorEntry(entry.getValue().afterTs())) {
            path.add(entry.getValue());
        }
        return path;
    }

    public Stretch after(BackupFile backup) throws IOException {
        List<LogFile> path = backup.header().timestamp() == 0 ? List.of() : newestFirst(backup.header());
        int next = backups.indexOf(backup.path()) + 1;
        // The name of a backup has only its second.
        long nextMs = next > 0 && next < backups.size()
                ? 1000 * BackupDirectory.timeSeconds(backups.get(next))
                : Long.MAX_VALUE;
        List<LogFile> files = new ArrayList<>();
        long reachedTs = backup.header().timestamp();
        long reachedMs = backup.header().timeMs();
        for (int i = path.size() - 1; i >= 0 && reachedMs - 1000 < nextMs; i--) {
            LogFile file = path.get(i);
            if (file.afterTs() > reachedTs) {
                // A log that has ended begins again with a first file. An old backup may have no log left.
                boolean isMissing = !file.isFirst() && (!files.isEmpty() || file.timeMs() < nextMs);
                return new Stretch(files, isMissing ? missing(file, reachedMs) : null, true);
            }
            files.add(file);
            reachedTs = file.upToTs();
            reachedMs = file.timeMs();
        }
        return new Stretch(files, null, files.size() < path.size());
    }

    private DamagedBackupException missing(LogFile following, long reachedMs) {
        String end = HexFormat.of().toHexDigits(following.afterTs()) + LogFile.mark(following.position());
        return new DamagedBackupException(
                        following.in(place),
                        "follows a file that is missing, whose name has _" + end + ". So the log ends at "
                                + Instant.ofEpochMilli(reachedMs))
                .ofLog();
    }

    /** By the location of each readable backup. Empty if the place has no log. */
    public Map<String, LogCoverage> coverage() throws IOException {
        Map<String, LogCoverage> all = new HashMap<>();
        Instant next = null;
        for (int i = backups.size() - 1; i >= 0 && !isEmpty(); i--) {
            try {
                BackupFile backup = BackupFile.read(backups.get(i));
                Stretch log = after(backup);
                List<LogFile> files = log.files();
                Instant until = Instant.ofEpochMilli(
                        files.isEmpty()
                                ? backup.header().timeMs()
                                : files.get(files.size() - 1).timeMs());
                all.put(
                        backup.path().toString(),
                        new LogCoverage(
                                files.size(),
                                next != null && until.isAfter(next) ? next : until,
                                next != null && until.isBefore(next) ? next : null,
                                log.missing() == null ? "" : log.missing().getMessage()));
                next = backup.info().time();
            } catch (DamagedBackupException e) {
                // The line of the backup reports it.
            }
        }
        return all;
    }

    /** Deletes the files that end before a backup, and not before a time. */
    void deleteBefore(BackupFile.Header oldest, long sinceMs) throws IOException {
        // Without the first file of this log, that of an earlier schedule would seem to lack a file.
        boolean keepsFirst = BackupDirectory.timeSeconds(backups.get(0)) < sinceMs / 1000;
        for (Folder folder : folders) {
            int order = folder.day.compareTo(LogFile.day(oldest.timestamp()));
            if (order > 0) {
                continue;
            }
            BackupPlace below = place.below(folder.name);
            // The timestamps of another identity, and the clock of another node, may each be wrong.
            for (LogFile file : files(folder)) {
                if (file.upToTs() <= oldest.timestamp()
                        && file.timeMs() <= oldest.timeMs()
                        && file.timeMs() >= sinceMs
                        && !(keepsFirst && file.isFirst())) {
                    below.delete(file.name());
                }
            }
            if (order < 0) {
                place.deleteIfEmpty(folder.name);
            }
        }
    }
}
