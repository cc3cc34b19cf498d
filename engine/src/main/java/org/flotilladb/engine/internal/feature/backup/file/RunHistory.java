package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.feature.backup.file.BackupSeries.Backup;
import org.flotilladb.engine.internal.feature.backup.file.RunMark.Kind;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/**
 * The runs of a place as one listing shows them, and the rule that says which of them is the database. See "Runs" in
 * docs/internals/backup-format.md. Used by one thread.
 */
public final class RunHistory {
    private static final int MAX_TEXT_BYTES = 5000;

    private final BackupPlace place;
    private final boolean hasOwnerFile;
    private final BackupSeries backups;
    private final StoredLog log;
    private final List<RunMark> marks = new ArrayList<>();
    private final Map<Long, RunMark> origins = new HashMap<>();

    public RunHistory(BackupPlace place) throws IOException {
        this(place, "");
    }

    /** @param logAfter only the files of the log with a higher name are seen. A day has thousands, and its writer knows them */
    public RunHistory(BackupPlace place, String logAfter) throws IOException {
        List<String> names = place.list();
        this.place = place;
        this.hasOwnerFile = names.contains(BackupPlace.OWNER_FILE);
        this.backups = new BackupSeries(BackupDirectory.members(place, names));
        this.log = new StoredLog(place, names, logAfter);
        names.stream()
                .map(RunMark::of)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparingLong(RunMark::number).thenComparing(RunMark::name))
                .forEach(this::note);
    }

    private void note(RunMark mark) {
        marks.add(mark);
        if (mark.forkTs() != 0) {
            origins.putIfAbsent(mark.run(), mark);
        }
    }

    public BackupPlace place() {
        return place;
    }

    public BackupSeries backups() {
        return backups;
    }

    public StoredLog log() {
        return log;
    }

    List<RunMark> marks() {
        return marks;
    }

    /** The mark that names the parent of a run, or null. */
    RunMark origin(long run) {
        return origins.get(run);
    }

    /** Also counts backups that were deleted after a mark had seen them. */
    long lastNumber() {
        return Math.max(markedNumber(), backups.last() == null ? 0 : BackupDirectory.number(backups.last()));
    }

    long markedNumber() {
        return marks.stream().mapToLong(RunMark::afterBackup).max().orElse(0);
    }

    /** The newest readable backup of a run, or null. */
    public Backup lastBackup(long run) throws IOException {
        return backupOf(run, each -> each.file() != null);
    }

    Backup backupOf(long run, Predicate<Backup> fits) throws IOException {
        long afterNumber = origin(run) == null ? 0 : origin(run).afterBackup();
        return backups.newest(afterNumber, each -> each.run() == run && fits.test(each));
    }

    /** The newest stored state of a run. */
    record RunEnd(long timestamp, long timeMs, boolean isOrderly) {}

    RunEnd end(long run) throws IOException {
        LogFile file = log.last(run);
        Backup backup = lastBackup(run);
        if (file != null && (backup == null || backup.timestamp() <= file.upToTs())) {
            return new RunEnd(file.upToTs(), file.timeMs(), file.isLast());
        }
        RunMark start = Objects.requireNonNullElse(origin(run), RunMark.of(Kind.FOLLOWS, run, 0, 0));
        return backup != null
                ? new RunEnd(backup.timestamp(), backup.timeMs(), false)
                : new RunEnd(start.startTs(), start.timeMs(), false);
    }

    /** A run and then its ancestors, each with the timestamp up to which it belongs to the state. */
    Map<Long, Long> line(long run, long upToTs) {
        Map<Long, Long> line = new LinkedHashMap<>(Map.of(run, upToTs));
        for (RunMark mark = origin(run);
                mark != null && !line.containsKey(mark.parent());
                mark = origin(mark.parent())) {
            line.put(mark.parent(), mark.forkTs());
        }
        return line;
    }

    /** The runs that may write, the newest first: all since the last choice of an administrator. */
    public Set<Long> writers() throws IOException {
        Set<Long> runs = new LinkedHashSet<>();
        List<Long> parents = new ArrayList<>();
        for (int i = marks.size() - 1; i >= 0; i--) {
            RunMark mark = marks.get(i);
            if (mark.kind() == Kind.FOLLOWS || mark.kind() == Kind.CHOSEN) {
                runs.add(mark.run());
                parents.add(mark.parent());
            }
            if (mark.kind() == Kind.CHOSEN) {
                return runs;
            }
        }
        runs.addAll(parents);
        Backup newest = runs.isEmpty() ? backups.newest(0, each -> each.file() != null) : null;
        return newest == null ? runs : Set.of(newest.run());
    }

    /** The writers that keep a run from being the database: those with commits that its state lacks. */
    public List<Long> rivals(long run) throws IOException {
        Map<Long, Long> line = line(run, Long.MAX_VALUE);
        List<Long> rivals = new ArrayList<>();
        for (long other : writers()) {
            if (line.containsKey(other)
                    ? other != run
                            && hasCommitsAfter(other, line.get(other))
                            && HistoryRule.SUCCESSOR_BEGINS_AT_THE_END.holds()
                    : hasOwnState(other) && HistoryRule.NO_COMMIT_IS_LEFT_OUT.holds()) {
                rivals.add(other);
            }
        }
        return rivals;
    }

    private boolean hasOwnState(long run) throws IOException {
        return marks.stream().anyMatch(mark -> mark.run() == run && mark.kind() == Kind.CHOSEN)
                || hasCommitsAfter(run, 0);
    }

    /** Only the log shows that a time had no commits. So a backup counts until the log has passed it, and so does a new log. */
    private boolean hasCommitsAfter(long run, long afterTs) throws IOException {
        long endTs = end(run).timestamp;
        if (endTs <= afterTs) {
            return false;
        }
        Backup backup = lastBackup(run);
        return (backup != null && backup.timestamp() == endTs)
                || log.path(run, afterTs, Long.MAX_VALUE).stream()
                        .anyMatch(file -> file.isFirst() || file.content() == LogFile.Content.COMMITS);
    }

    /** Whether the database is another run, which has all stored commits of this one and more. */
    public boolean isOvertaken(long run) throws IOException {
        return !rivals(run).isEmpty() && findDatabase() != null;
    }

    /** Whether the database of the place was dropped, and no other has followed it. */
    public boolean isDropped() throws IOException {
        RunMark last = marks.isEmpty() ? null : marks.get(marks.size() - 1);
        return last != null && last.kind() == Kind.DROPPED && isNewest(last.run(), end(last.run()).timestamp);
    }

    /** The timestamp of the newest stored state of a run. */
    public long endTs(long run) throws IOException {
        return end(run).timestamp;
    }

    /** The newest run without rivals. Throws if there is none. */
    long database() throws IOException {
        Long run = findDatabase();
        if (run == null) {
            throw BackupDirectory.refused(describeRivalry(writers().iterator().next()));
        }
        return run;
    }

    private Long findDatabase() throws IOException {
        for (long run : writers()) {
            if (rivals(run).isEmpty()) {
                return run;
            }
        }
        return null;
    }

    /** Returns an empty text if the run has no rivals. */
    public String describeRivalry(long run) throws IOException {
        List<String> candidates = new ArrayList<>();
        for (long each : Stream.concat(Stream.of(run), rivals(run).stream()).toList()) {
            candidates.add("run " + Long.toHexString(each) + " (until " + Instant.ofEpochMilli(end(each).timeMs) + ")");
        }
        return candidates.size() == 1
                ? ""
                : "The history in " + place + " has forked into " + String.join(" and ", candidates)
                        + ", so one may lack commits of another. Choose with " + takeOverCall(place)
                        + " in the right database, or with ./flotilla restore LOCATION --choose RUN. No file is deleted until then.";
    }

    public static String takeOverCall(BackupPlace place) {
        return "CALL FLOTILLA_TAKE_OVER_BACKUPS('" + place.toString().replace("'", "''") + "')";
    }

    /** Whether a state is the very end of the database, so that a run from there is its successor. */
    public boolean isNewest(long run, long timestamp) throws IOException {
        return writers().contains(run)
                && end(run).timestamp == timestamp
                && rivals(run).isEmpty()
                && database() == run;
    }

    /** Whether a state is one to which an administrator has gone back, without anything after it. */
    public boolean isChosenStart(long run, long timestamp) {
        return origin(run) != null
                && origin(run).kind() == Kind.CHOSEN
                && origin(run).startTs() == timestamp;
    }

    /** The ends of the writers that have neither an end mark nor a successor, and so may still be running. */
    public Map<Long, Long> openEnds() throws IOException {
        Map<Long, Long> open = new HashMap<>();
        for (long run : writers()) {
            RunEnd end = end(run);
            if (!end.isOrderly) {
                open.put(run, end.timestamp);
            }
        }
        origins.values()
                .forEach(mark ->
                        open.computeIfPresent(mark.parent(), (run, endTs) -> endTs > mark.forkTs() ? endTs : null));
        return open;
    }

    /** The place to which a run has moved its schedule after its last file here, or an empty text. */
    String movedTo(long run) throws IOException {
        RunMark last = marks.stream()
                .filter(mark -> mark.run() == run && mark.kind() != Kind.DROPPED)
                .reduce((earlier, later) -> later)
                .orElse(null);
        return last != null && last.kind() == Kind.MOVED && last.startTs() >= end(run).timestamp
                ? read(last.name())
                : "";
    }

    /** The place to which the database has moved, or an empty text. */
    public String movedTo() throws IOException {
        Long run = findDatabase();
        return run == null ? "" : movedTo(run);
    }

    /** Durable on return. A repetition after a crash adds nothing. */
    public void add(RunMark wanted, String text) throws IOException {
        if (marks.stream().noneMatch(mark -> mark.numbered(0, 0).equals(wanted))) {
            RunMark mark = wanted.numbered(
                    marks.isEmpty() ? 1 : marks.get(marks.size() - 1).number() + 1, lastNumber());
            write(mark.name(), text);
            note(mark);
        }
    }

    public boolean hasVanished() {
        return backups.last() == null && !hasOwnerFile;
    }

    public void markAsUsed() throws IOException {
        if (!hasOwnerFile) {
            write(BackupPlace.OWNER_FILE, "A schedule of Flotilla writes its backups here.");
        }
    }

    /** Whether commit eea2778a has handed the place to a run that has not written there yet. */
    public boolean wasHandedTo(long run) throws IOException {
        String handOver = String.format(
                "database %016x follows backup %016x",
                run, backups.newest().header().id());
        return hasOwnerFile && marks.isEmpty() && read(BackupPlace.OWNER_FILE).equals(handOver);
    }

    private String read(String name) throws IOException {
        return new String(new PlacedFile(place, name).readAtMost(MAX_TEXT_BYTES), StandardCharsets.UTF_8).strip();
    }

    private void write(String name, String text) throws IOException {
        try (BackupPlace.NewFile file = place.create(name)) {
            file.content().write((text + "\n").getBytes(StandardCharsets.UTF_8));
            file.publish();
        }
    }
}
