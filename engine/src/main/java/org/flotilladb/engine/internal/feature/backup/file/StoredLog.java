package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;

/** The files of the log in a place, by their names. See "The log of changes" in docs/internals/backup-format.md. Used by one thread. */
public final class StoredLog {
    private final BackupPlace place;
    private final String afterName;

    /** The folders of each run, by their day. */
    private final Map<Long, NavigableMap<String, String>> folders = new HashMap<>();

    private final Map<String, List<LogFile>> listed = new HashMap<>();

    StoredLog(BackupPlace place, List<String> names, String afterName) {
        this.place = place;
        this.afterName = afterName;
        for (String name : names) {
            Matcher parts = LogFile.FOLDER.matcher(name);
            if (parts.matches()) {
                folders.computeIfAbsent(HexFormat.fromHexDigitsToLong(parts.group(1)), run -> new TreeMap<>())
                        .put(parts.group(2), name);
            }
        }
    }

    Set<Long> runs() {
        return folders.keySet();
    }

    private NavigableMap<String, String> folders(long run) {
        return folders.getOrDefault(run, Collections.emptyNavigableMap());
    }

    private List<LogFile> files(long run, String folder) throws IOException {
        if (!listed.containsKey(folder)) {
            Stream<LogFile> files = place.below(folder).listAfter(afterName).stream()
                    .map(name -> LogFile.of(run, name))
                    .filter(file -> file != null && file.upToTs() > file.afterTs());
            listed.put(
                    folder,
                    files.sorted(Comparator.comparingLong(LogFile::upToTs)).toList());
        }
        return listed.get(folder);
    }

    /** Null if the run has no file. */
    LogFile last(long run) throws IOException {
        for (String folder : folders(run).descendingMap().values()) {
            List<LogFile> files = files(run, folder);
            if (!files.isEmpty()) {
                return files.get(files.size() - 1);
            }
        }
        return null;
    }

    /**
     * Returns the files for an interval, the oldest first. It goes back from the file that ends there, or else from the newest, each time
     * to the one that ends where it begins. So the result leaves out the file of a writer that was replaced. It may have gaps.
     */
    public List<LogFile> path(long run, long afterTs, long upToTs) throws IOException {
        NavigableMap<Long, LogFile> byEnd = new TreeMap<>();
        for (String folder :
                afterTs < upToTs ? folders(run).tailMap(LogFile.day(afterTs)).values() : List.<String>of()) {
            files(run, folder).forEach(file -> byEnd.put(file.upToTs(), file));
        }
        Deque<LogFile> path = new ArrayDeque<>();
        var entry = byEnd.containsKey(upToTs) ? byEnd.floorEntry(upToTs) : byEnd.lastEntry();
        for (;
                entry != null && entry.getKey() > afterTs;
                entry = byEnd.floorEntry(entry.getValue().afterTs())) {
            path.addFirst(entry.getValue());
        }
        return path.stream().filter(file -> file.afterTs() < upToTs).toList();
    }

    /** Deletes the oldest file first, because locked files become free in that order. */
    void deleteUpTo(long run, long upToTs, Predicate<LogFile> isSpared) throws IOException {
        for (String folder : folders(run).values()) {
            for (LogFile file : files(run, folder)) {
                if (file.upToTs() > upToTs) {
                    return;
                } else if (!isSpared.test(file)) {
                    place.below(folder).delete(file.name());
                }
            }
            // The writer may be using the folder of its day.
            if (upToTs == Long.MAX_VALUE
                    || folders(run).headMap(LogFile.day(upToTs)).containsValue(folder)) {
                place.deleteIfEmpty(folder);
            }
        }
    }
}
