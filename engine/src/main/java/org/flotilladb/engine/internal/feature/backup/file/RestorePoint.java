package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.feature.backup.file.BackupSeries.Backup;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/**
 * A state that a restore can create: a backup, and the parts of the logs that follow it. Immutable.
 *
 * @param log the oldest file first
 * @param line the run of the state and then its ancestors, each with the timestamp up to which its changes count
 * @param note tells a user that the state may not be the expected one; otherwise empty
 */
public record RestorePoint(BackupChain chain, List<LogFile> log, Map<Long, Long> line, long timeMs, String note) {

    /** Chooses the newest state up to a time, which may be null. */
    public static RestorePoint at(BackupLocation source, Instant notAfter, long nowMs) throws IOException {
        if (source.isFile()) {
            return ofFile(source.file(), notAfter);
        }
        RunHistory history = new RunHistory(source.place());
        if (history.backups().last() == null) {
            throw BackupDirectory.hasNoBackup(source);
        }
        return notAfter == null ? newest(history) : new Timeline(history).at(notAfter.toEpochMilli(), nowMs);
    }

    /** @param history has a backup */
    public static RestorePoint newest(RunHistory history) throws IOException {
        PlacedFile last = history.backups().last();
        if (history.backups().newest() == null || BackupDirectory.number(last) > history.markedNumber()) {
            // Throws for a damaged file, whose state may be the newest one.
            BackupFile.read(last);
        }
        long run = history.database();
        String moved = history.movedTo(run);
        return endOf(history, run)
                .noting(
                        moved.isEmpty()
                                ? ""
                                : "The database has moved its backups to " + moved + ", which has its later commits.");
    }

    private static RestorePoint ofFile(PlacedFile file, Instant notAfter) throws IOException {
        BackupChain chain = BackupChain.endingWith(file);
        BackupFile.Header header = chain.newest().header();
        if (notAfter != null && header.timeMs() / 1000 > notAfter.getEpochSecond()) {
            throw BackupDirectory.refused(
                    "The backup " + file + " was taken after " + notAfter + ": name an earlier one.");
        }
        boolean isMember = BackupDirectory.isMemberName(file.name());
        long timestamp = isMember && header.timestamp() == 0 ? BackupDirectory.number(file) : header.timestamp();
        String note = isMember && notAfter != null ? "Name the directory instead of the file to use its log." : "";
        return new RestorePoint(
                chain, List.of(), Map.of(header.lineage().identity(), timestamp), header.timeMs(), note);
    }

    public static RestorePoint endOf(RunHistory history, long run) throws IOException {
        RunHistory.RunEnd end = history.end(run);
        return of(history, run, end.timestamp(), end.timeMs());
    }

    /** Goes back through the ancestors of a run until one has a backup. */
    static RestorePoint of(RunHistory history, long run, long timestamp, long timeMs) throws IOException {
        Map<Long, Long> line = history.line(run, timestamp);
        List<LogFile> log = new ArrayList<>();
        for (long each : line.keySet()) {
            long upToTs = line.get(each);
            Backup base = history.backupOf(
                    each, backup -> backup.isExact() ? backup.timestamp() <= upToTs : backup.timestamp() == upToTs);
            RunMark origin = history.origin(each);
            long reachedTs = base != null ? base.timestamp() : origin != null ? origin.startTs() : upToTs;
            List<LogFile> files = history.log().path(each, reachedTs, upToTs);
            for (LogFile file : files) {
                if (file.afterTs() > reachedTs) {
                    throw file.lacksPredecessor(history.place());
                }
                reachedTs = file.upToTs();
            }
            log.addAll(0, files);
            if (reachedTs < upToTs) {
                break;
            } else if (base != null) {
                return new RestorePoint(BackupChain.endingWith(base.path()), log, line, timeMs, "");
            }
        }
        throw new DamagedBackupException("The run " + Long.toHexString(run) + " has no backup in " + history.place()
                        + ", and the state at which it began is not there.")
                .ofLog();
    }

    RestorePoint noting(String text) {
        return new RestorePoint(chain, log, line, timeMs, text.strip());
    }

    public long run() {
        return line.keySet().iterator().next();
    }

    public long timestamp() {
        return line.get(run());
    }

    public BackupPlace place() {
        return chain.newest().path().place();
    }

    /** Whether this is a state of the database with a name. Its directory may have been renamed since the backup. */
    public boolean isOf(String database) throws IOException {
        return chain.newest().header().database().equals(database) || database().equals(database);
    }

    /** The name in the newest file. */
    public String database() throws IOException {
        BackupFile newest = log.isEmpty()
                ? chain.newest()
                : BackupFile.read(log.get(log.size() - 1).in(place()));
        return newest.header().database();
    }

    /** Whether the backup belongs to the history of its place, and is not a file with a name of the user. */
    public boolean isInHistory() {
        return BackupDirectory.isMemberName(chain.newest().path().name());
    }

    /** The later entries of a file do not belong to the state. */
    long upToTs(BackupFile file) {
        long of = file.header().lineage().identity();
        return of != 0 && (of == run() || HistoryRule.PARENT_LOG_ENDS_AT_THE_FORK.holds())
                ? line.get(of)
                : Long.MAX_VALUE;
    }

    /**
     * Makes this state the database, and abandons all other runs.
     *
     * @param nextRun this one, which may then go on; or a new one that begins here
     */
    public void choose(long nextRun, long nowMs) throws IOException {
        RunMark mark = RunMark.of(RunMark.Kind.CHOSEN, nextRun, timestamp() + 1, nowMs);
        new RunHistory(place())
                .add(
                        nextRun == run() ? mark : mark.from(run(), timestamp()),
                        chain.newest().header().database());
    }
}
