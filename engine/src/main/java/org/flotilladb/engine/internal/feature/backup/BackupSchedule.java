package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * The setting of a database that asks for backups.
 *
 * @param directory absolute, or the location in a bucket
 * @param keep the number of intervals of which a backup remains
 * @param sinceMs when the database has chosen this directory. Older files may be all that is left of a lost database with the same name
 * @param logSeconds the interval at which the changes are stored; 0 without a log
 */
record BackupSchedule(String directory, long intervalSeconds, int keep, long sinceMs, long logSeconds) {
    /** Format 1 has the same fields. */
    private static final int FORMAT = 2;

    /** After this time without changes, the next turn of the log writes an empty file to show that its run lives. */
    static final long MAX_SILENCE_MS = 2500;

    private static final long DEFAULT_LOG_SECONDS = 10;
    private static final long UPLOAD_SECONDS = 5;

    /** That of the setting BACKUPS. Eight daily backups cover seven days. */
    static BackupSchedule byDefault(BackupPlace place, long nowMs) {
        return new BackupSchedule(place.toString(), 86_400, 8, nowMs, DEFAULT_LOG_SECONDS);
    }

    BackupSchedule at(BackupPlace place) {
        return new BackupSchedule(place.toString(), intervalSeconds, keep, sinceMs, logSeconds);
    }

    /** With the log of the setting BACKUPS, unless it has one. */
    BackupSchedule continuous() {
        return orLogEvery(DEFAULT_LOG_SECONDS);
    }

    BackupSchedule orLogEvery(long seconds) {
        return hasLog() ? this : new BackupSchedule(directory, intervalSeconds, keep, sinceMs, seconds);
    }

    /** A run that writes nothing for this time has missed two of its files, and counts as ended. */
    long patienceMs() {
        return hasLog() ? 2500 * Math.max(4, logSeconds) : 0;
    }

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.text(directory);
        out.number(intervalSeconds);
        out.number(keep);
        out.number(sinceMs);
        if (hasLog()) {
            out.number(logSeconds);
        }
        return out.toBytes();
    }

    /** Returns null for a missing record, and for one in the format of a newer release. */
    static BackupSchedule of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() > FORMAT
                ? null
                : new BackupSchedule(
                        in.text(),
                        in.number(),
                        (int) in.number(),
                        in.number(),
                        in.position() < stored.length ? in.number() : 0);
    }

    /** The schedule that still saves the commits, because the place of its successor has no backup yet; or null. */
    static BackupSchedule findFormer(KeyTransaction reader, long database) {
        BackupSchedule former = of(reader.get(CatalogKeys.formerSchedule(database)));
        // A stored key may have outlived its move.
        ScheduleState state =
                former == null ? null : ScheduleState.of(reader.get(CatalogKeys.backupScheduleState(database)));
        return state != null && state.backupMs() == 0 && state.formerPlace().equals(former.directory) ? former : null;
    }

    /** The status is FAILED once older commits than this are not saved. A full backup may take as long as its interval. */
    long promisedMs() {
        return hasLog()
                ? 1000 * (Math.max(DEFAULT_LOG_SECONDS, logSeconds) + UPLOAD_SECONDS)
                : 1000 * intervalSeconds + Math.max(1000 * intervalSeconds, ScheduleState.MAX_RETRY_MS);
    }

    /** Returns this schedule as the successor of another one, which may be null. */
    BackupSchedule after(BackupSchedule before) {
        return before != null && before.directory.equals(directory) ? since(before.sinceMs) : this;
    }

    BackupSchedule since(long timeMs) {
        return new BackupSchedule(directory, intervalSeconds, keep, timeMs, logSeconds);
    }

    boolean hasLog() {
        return logSeconds > 0;
    }

    /** Whether the log of another schedule, which may be null, goes on under this one. */
    boolean continuesLogOf(BackupSchedule before) {
        return hasLog() && before != null && before.directory.equals(directory) && before.sinceMs == sinceMs;
    }

    /** Whether the files of another schedule, which may be null, cover all that this one promises. */
    boolean adjusts(BackupSchedule before) {
        return before != null
                && before.directory.equals(directory)
                && before.sinceMs == sinceMs
                && before.hasLog() == hasLog();
    }

    /** Paths that differ may lead to the same directory. */
    boolean writesTo(String location) {
        try {
            return directory.equals(location) || BackupPaths.isSame(location, place());
        } catch (IOException | SQLException e) {
            // The check of the place reports this.
            return false;
        }
    }

    BackupPlace place() throws SQLException {
        return BackupPaths.place(directory);
    }

    String describe() {
        return "every " + intervalSeconds + " s to " + directory + ", keeping " + keep
                + (hasLog() ? ", and its changes every " + logSeconds + " s" : "");
    }
}
