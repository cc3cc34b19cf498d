package org.flotilladb.engine.internal.feature.backup.file;

import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A file that begins a run, chooses it, or says that it has left the place. The name has all fields, so one listing shows the descent of
 * all runs. Immutable.
 *
 * @param number orders the marks of a place
 * @param forkTs the state of the parent at which the run begins; 0 if the mark names no parent
 * @param startTs the moment of the mark, in the timestamps of the run itself
 * @param afterBackup the highest number of a backup at that moment
 */
public record RunMark(
        long number, Kind kind, long run, long parent, long forkTs, long startTs, long timeMs, long afterBackup) {

    public enum Kind {
        /** The run competes with its parent, unless it begins at the parent's very end. */
        FOLLOWS,
        /** An administrator has made the run the database, so all earlier runs are abandoned. */
        CHOSEN,
        /** The schedule of the run has another place, which the content names. */
        MOVED,
        /** The database of the run was dropped, so an empty start of its cluster leaves it out. */
        DROPPED
    }

    private static final Pattern NAME =
            Pattern.compile("run-\\d{6,18}-(follows|chosen|moved|dropped)(-[0-9a-f]{1,16}){6}");

    /** Returns null for the name of any other file. */
    public static RunMark of(String name) {
        if (!NAME.matcher(name).matches()) {
            return null;
        }
        String[] parts = name.split("-", -1);
        long[] fields = Stream.of(parts)
                .skip(3)
                .mapToLong(HexFormat::fromHexDigitsToLong)
                .toArray();
        Kind kind = Kind.valueOf(parts[2].toUpperCase(Locale.ROOT));
        return new RunMark(
                Long.parseLong(parts[1]), kind, fields[0], fields[1], fields[2], fields[3], fields[4], fields[5]);
    }

    /** A mark that has no place yet, and no parent. */
    public static RunMark of(Kind kind, long run, long startTs, long timeMs) {
        return new RunMark(0, kind, run, 0, 0, startTs, timeMs, 0);
    }

    public RunMark from(long parentRun, long parentTs) {
        return new RunMark(number, kind, run, parentRun, parentTs, startTs, timeMs, afterBackup);
    }

    RunMark numbered(long inPlace, long lastBackup) {
        return new RunMark(inPlace, kind, run, parent, forkTs, startTs, timeMs, lastBackup);
    }

    public String name() {
        return String.format(Locale.ROOT, "run-%06d-%s", number, kind.name().toLowerCase(Locale.ROOT))
                + String.format("-%x-%x-%x-%x-%x-%x", run, parent, forkTs, startTs, timeMs, afterBackup);
    }
}
