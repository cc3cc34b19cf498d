package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.flotilladb.engine.backup.LogCoverage;
import org.flotilladb.engine.internal.feature.backup.file.BackupSeries.Backup;
import org.flotilladb.engine.keyspace.KeyHistory;

/**
 * All states of a place in the order in which they were written, to find that of a time or a position. See "Times" in
 * docs/internals/backup-format.md. Used by one thread.
 */
public final class Timeline {
    /** Clocks that differ by less count as right, and a longer pause between two files as a stop. */
    private static final long TOLERANCE_MS = 120_000;

    private final RunHistory history;
    private final List<Point> points = new ArrayList<>();

    /** The start of a run, a backup, or the end of a file of the log. */
    private static final class Point {
        final long run;
        final long timestamp;
        final long timeMs;

        /** Null unless the point is a backup. */
        Backup backup;

        /** The previous point and the file with the states since then; or null. */
        Point before;

        LogFile file;

        /** Null unless the log ends here because a file is gone. */
        DamagedBackupException missing;

        Point(long run, long timestamp, long timeMs) {
            this.run = run;
            this.timestamp = timestamp;
            this.timeMs = timeMs;
        }

        boolean isStart() {
            return backup == null && file == null;
        }

        boolean covers(long wantedTs) {
            return wantedTs == timestamp || (before != null && before.timestamp <= wantedTs && wantedTs < timestamp);
        }

        /** The time in timestamps may differ from the clock. The larger distance errs towards the past. */
        long timestampAt(long wantedMs) {
            long behindMs = Math.max(
                    before.timeMs - KeyHistory.timeMs(before.timestamp), timeMs - KeyHistory.timeMs(timestamp));
            return Math.max(before.timestamp, Math.min(timestamp, KeyHistory.lastOf(wantedMs - behindMs)));
        }
    }

    public Timeline(RunHistory history) throws IOException {
        this.history = history;
        Map<Long, Deque<Point>> bases = new LinkedHashMap<>();
        for (int i = 0; i < history.backups().members().size(); i++) {
            Backup backup = history.backups().get(i);
            // Without a log, users choose among the seconds that the list shows.
            long timeMs = history.log().runs().isEmpty() ? backup.timeMs() / 1000 * 1000 : backup.timeMs();
            Point point = new Point(backup.run(), backup.timestamp(), timeMs);
            point.backup = backup;
            bases.computeIfAbsent(backup.run(), run -> new ArrayDeque<>()).add(point);
        }
        for (long run : bases.keySet()) {
            if (history.origin(run) == null) {
                addRun(run, bases.get(run));
            }
        }
        Map<Long, NavigableMap<Long, Long>> markNumbers = new HashMap<>();
        for (RunMark mark : history.marks()) {
            markNumbers
                    .computeIfAbsent(mark.run(), run -> new TreeMap<>(Map.of(0L, 0L)))
                    .put(mark.startTs(), mark.number());
            if (mark.equals(history.origin(mark.run()))) {
                Deque<Point> own = bases.getOrDefault(mark.run(), new ArrayDeque<>());
                if (points.stream().anyMatch(point -> point.run == mark.parent() && point.covers(mark.forkTs()))) {
                    own.addFirst(new Point(mark.run(), mark.startTs(), mark.timeMs()));
                }
                addRun(mark.run(), own);
            }
        }
        // A run that is chosen again continues behind those that it has displaced.
        points.sort(Comparator.comparingLong(point -> markNumbers.containsKey(point.run)
                ? markNumbers.get(point.run).floorEntry(point.timestamp).getValue()
                : 0));
    }

    /** Adds the points that need no log, and the files that follow one of them without a gap. */
    private void addRun(long run, Deque<Point> bases) throws IOException {
        Point reached = null;
        for (LogFile file : history.log().path(run, 0, Long.MAX_VALUE)) {
            while (!bases.isEmpty() && bases.peek().timestamp <= file.afterTs()) {
                reached = add(bases.remove(), null, null);
            }
            boolean hasBase = !bases.isEmpty() && bases.peek().timestamp <= file.upToTs();
            if (reached != null && reached.timestamp < file.afterTs()) {
                // A log that has ended begins again with a first file. An old backup may have no log left.
                boolean isMissing = !file.isFirst() && (reached.file != null || !hasBase);
                reached.missing = isMissing ? file.lacksPredecessor(history.place()) : null;
                reached = null;
            }
            while (!bases.isEmpty() && bases.peek().timestamp <= file.upToTs()) {
                Point base = bases.remove();
                reached = base.isStart() || base.backup.isExact() ? add(base, reached, file) : reached;
            }
            reached = reached == null ? null : add(new Point(run, file.upToTs(), file.timeMs()), reached, file);
        }
        points.addAll(bases);
    }

    private Point add(Point point, Point before, LogFile file) {
        point.before = before;
        point.file = before == null ? null : file;
        points.add(point);
        return point;
    }

    /** Takes the first moment at which a clock has shown the time, because a later one may have the error that the user wants to undo. */
    public RestorePoint at(long wantedMs, long nowMs) throws IOException {
        // If the newest file is from the future too, the clock of this process may be the wrong one.
        boolean endsInThePast = points.isEmpty() || points.get(points.size() - 1).timeMs <= nowMs + TOLERANCE_MS;
        long futureMs = endsInThePast && HistoryRule.FUTURE_IS_IGNORED.holds() ? nowMs + TOLERANCE_MS : Long.MAX_VALUE;
        Point best = null;
        for (Point point : points) {
            if (point.timeMs > wantedMs && point.timeMs <= futureMs) {
                break;
            } else if (point.timeMs <= futureMs
                    && (best == null || point.timeMs >= best.timeMs || !HistoryRule.TIME_NEVER_RUNS_BACKWARD.holds())) {
                best = point;
            }
        }
        Point from = best == null && !points.isEmpty() && points.get(0).timeMs / 1000 == wantedMs / 1000
                ? points.get(0)
                : best;
        Point other = points.stream()
                .filter(point -> point.before != null && point.before != from && point.before.timeMs <= wantedMs)
                .filter(point -> wantedMs < point.timeMs && point.timeMs - point.before.timeMs <= TOLERANCE_MS)
                .reduce((earlier, later) -> later)
                .orElse(null);
        String choice = other == null
                ? ""
                : " The clock of the run " + Long.toHexString(other.run)
                        + " has shown this time at another state: --at "
                        + other.file.positionOf(other.timestampAt(wantedMs)) + " restores that one.";
        if (from == null) {
            throw BackupDirectory.refused("All backups in " + history.place() + " were taken after "
                    + Instant.ofEpochMilli(wantedMs) + ". The oldest one is "
                    + history.backups().members().get(0).name() + "." + choice);
        }
        Point next = points.stream()
                .filter(point -> point.before == from && point.timeMs > wantedMs)
                .findAny()
                .orElse(null);
        if (next == null) {
            return inGap(from, wantedMs, choice);
        }
        long timestamp = next.timestampAt(wantedMs);
        if (other != null && history.line(other.run, Long.MAX_VALUE).getOrDefault(from.run, 0L) < timestamp) {
            throw BackupDirectory.refused("Two runs have a state of this time. For the run "
                    + Long.toHexString(from.run) + ", use --at " + next.file.positionOf(timestamp) + "." + choice);
        }
        String pause = next.timeMs - from.timeMs <= TOLERANCE_MS
                ? ""
                : "The log has no file between " + Instant.ofEpochMilli(from.timeMs) + " and "
                        + Instant.ofEpochMilli(next.timeMs)
                        + ". If a clock was wrong then, the state is an earlier one.";
        return RestorePoint.of(history, from.run, timestamp, wantedMs).noting(pause + choice);
    }

    private RestorePoint inGap(Point from, long wantedMs, String choice) throws IOException {
        if (from.missing != null && from.timeMs < wantedMs) {
            throw from.missing;
        }
        String note = history.log().runs().isEmpty() || from.timeMs >= wantedMs
                ? ""
                : "The log before this time ends at " + Instant.ofEpochMilli(from.timeMs)
                        + ", so later commits are not restored.";
        return RestorePoint.of(history, from.run, from.timestamp, from.timeMs).noting(note + choice);
    }

    /** Chooses the state at a result of {@code FLOTILLA_POSITION()}. */
    public RestorePoint at(String position) throws IOException {
        long wantedTs = LogFile.timestamp(position);
        Point found = null;
        for (Point point : points) {
            if (point.file == null
                    || !position.startsWith(point.file.positionOf(wantedTs))
                    || !point.covers(wantedTs)) {
                continue;
            }
            // Copies of a directory share their positions. The first file of an older one spans the time that it has
            // missed.
            if (found == null
                    || (found.run != point.run
                            && !point.before.isStart()
                            && history.line(history.database(), 0).containsKey(point.run))) {
                found = point;
            }
        }
        if (found == null) {
            String gap = points.stream()
                    .filter(point -> point.missing != null)
                    .map(point -> " " + point.missing.getMessage())
                    .findFirst()
                    .orElse("");
            throw BackupDirectory.refused("The log in " + history.place() + " does not have the position " + position
                    + ". It may be too new, or of another database: --list shows the covered times." + gap);
        }
        return RestorePoint.of(
                history, found.run, wantedTs, found.timeMs - KeyHistory.timeMs(found.timestamp - wantedTs));
    }

    /** What follows each backup, by its location: its own log, and the runs that have begun before the next backup. */
    public Map<String, List<LogCoverage>> coverage() {
        Map<String, List<LogCoverage>> all = new HashMap<>();
        List<LogCoverage> parts = new ArrayList<>();
        for (int first = 0, end = 1; first < points.size(); first = end++) {
            Point head = points.get(first);
            while (end < points.size() && points.get(end).backup == null && points.get(end).run == head.run) {
                end++;
            }
            Point last = points.get(end - 1);
            Point next = end < points.size() ? points.get(end) : null;
            boolean isJoined = next != null && next.before == last;
            boolean hasGap = next != null
                    && next.backup != null
                    && next.before == null
                    && !history.log().runs().isEmpty();
            parts = head.backup == null
                    ? parts
                    : all.computeIfAbsent(head.backup.path().toString(), path -> new ArrayList<>());
            parts.add(new LogCoverage(
                    head.backup == null ? describeStart(head) : "",
                    end - first - (isJoined ? 0 : 1),
                    Instant.ofEpochMilli((isJoined ? next : last).timeMs),
                    hasGap ? Instant.ofEpochMilli(next.timeMs) : null,
                    last.missing == null ? "" : last.missing.getMessage()));
        }
        return all;
    }

    private String describeStart(Point head) {
        return "run " + Long.toHexString(head.run) + " since " + Instant.ofEpochSecond(head.timeMs / 1000)
                + (head.isStart()
                        ? ", from a state of run "
                                + Long.toHexString(history.origin(head.run).parent())
                        : "");
    }
}
