package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeyHistory;

/**
 * A state that a restore can create: a backup, and a part of the log that follows it. Immutable.
 *
 * @param log the oldest file first
 * @param upToTs the later changes in the last file do not belong to it
 * @param omitsChanges whether the log has later changes of the database
 * @param note tells a user that the state is earlier than expected; otherwise empty
 */
public record RestorePoint(
        BackupChain chain, List<LogFile> log, long upToTs, long timeMs, boolean omitsChanges, String note) {

    /** Chooses the newest state up to a time, which may be null. */
    public static RestorePoint at(BackupLocation source, Instant notAfter) throws IOException {
        List<PlacedFile> backups = BackupDirectory.select(source, notAfter);
        BackupChain chain = BackupChain.endingWith(backups.get(backups.size() - 1));
        if (source.isFile()) {
            BackupFile.Header header = chain.newest().header();
            boolean hasLog = hasLog(chain.newest());
            String note = hasLog && notAfter != null ? "Name the directory instead of the file to use its log." : "";
            return new RestorePoint(chain, List.of(), header.timestamp(), header.timeMs(), hasLog, note);
        }
        StoredLog log = new StoredLog(source.place());
        long wantedMs = notAfter == null ? Long.MAX_VALUE : notAfter.toEpochMilli();
        if (!log.isEmpty() && chain.newest().header().timeMs() > wantedMs && backups.size() > 1) {
            // The backup is of the same second, and may have the error that the user wants to undo.
            chain = BackupChain.endingWith(backups.get(backups.size() - 2));
        }
        return atTime(chain, log.after(chain.newest()), wantedMs);
    }

    private static boolean hasLog(BackupFile backup) {
        try {
            if (!BackupDirectory.isMemberName(backup.path().name())) {
                return false;
            }
            StoredLog.Stretch log = new StoredLog(backup.path().place()).after(backup);
            return log.hasMore() || !log.files().isEmpty();
        } catch (IOException e) {
            // The right to read one file includes no listing.
            return true;
        }
    }

    private static RestorePoint atTime(BackupChain chain, StoredLog.Stretch log, long wantedMs) throws IOException {
        List<LogFile> files = log.files();
        long reachedTs = chain.newest().header().timestamp();
        long reachedMs = chain.newest().header().timeMs();
        for (int i = 0; i < files.size(); i++) {
            LogFile file = files.get(i);
            if (file.timeMs() >= wantedMs) {
                // After a long stop, the time in timestamps is behind the clock. The larger distance errs towards the
                // past.
                long behindMs = Math.max(
                        reachedMs - KeyHistory.timeMs(reachedTs), file.timeMs() - KeyHistory.timeMs(file.upToTs()));
                long upToTs = Math.max(reachedTs, Math.min(file.upToTs(), KeyHistory.lastOf(wantedMs - behindMs)));
                return new RestorePoint(
                        chain, files.subList(0, i + 1), upToTs, Math.max(wantedMs, reachedMs), true, "");
            }
            reachedTs = file.upToTs();
            reachedMs = file.timeMs();
        }
        if (log.missing() != null && reachedMs < wantedMs) {
            throw log.missing();
        }
        boolean isShort = log.hasMore() || (!files.isEmpty() && wantedMs != Long.MAX_VALUE);
        String note = isShort && reachedMs < wantedMs
                ? "The log of this backup ends at " + Instant.ofEpochMilli(reachedMs)
                        + ", so later commits are not restored."
                : "";
        return new RestorePoint(chain, files, reachedTs, reachedMs, log.hasMore(), note);
    }

    /** Chooses the state at a result of {@code FLOTILLA_POSITION()}. */
    public static RestorePoint atPosition(BackupLocation source, String position) throws IOException {
        long wantedTs = LogFile.timestamp(position);
        String mark = LogFile.mark(position);
        List<PlacedFile> backups = BackupDirectory.select(source, null);
        StoredLog stored = new StoredLog(source.place());
        for (int i = backups.size() - 1; i >= 0 && !stored.isEmpty(); i--) {
            BackupFile backup = BackupFile.read(backups.get(i));
            if (backup.header().timestamp() > wantedTs) {
                continue;
            }
            StoredLog.Stretch log = stored.after(backup);
            for (int count = 1; count <= log.files().size(); count++) {
                LogFile file = log.files().get(count - 1);
                if (file.upToTs() >= wantedTs && file.position().endsWith(mark)) {
                    long timeMs = file.timeMs() - (KeyHistory.timeMs(file.upToTs()) - KeyHistory.timeMs(wantedTs));
                    return new RestorePoint(
                            BackupChain.endingWith(backup.path()),
                            log.files().subList(0, count),
                            wantedTs,
                            timeMs,
                            true,
                            "");
                }
            }
            if (log.missing() != null) {
                throw log.missing();
            }
            break;
        }
        throw BackupDirectory.refused("The log in " + source + " does not have the position " + position
                + ". It may be too new, or of another database: --list shows the covered times.");
    }
}
