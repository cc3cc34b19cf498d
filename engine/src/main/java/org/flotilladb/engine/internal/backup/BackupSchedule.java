package org.flotilladb.engine.internal.backup;

import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;

/**
 * The setting of a database that asks for backups.
 *
 * @param directory absolute
 * @param keep the number of backups that remain
 * @param sinceMs when the database has chosen this directory. Older files may be all that is left of a lost database with the same name
 */
record BackupSchedule(String directory, long intervalSeconds, int keep, long sinceMs) {
    private static final int FORMAT = 1;

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.text(directory);
        out.number(intervalSeconds);
        out.number(keep);
        out.number(sinceMs);
        return out.toBytes();
    }

    /** Returns null for a missing record, and for one in the format of a newer release. */
    static BackupSchedule of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() != FORMAT
                ? null
                : new BackupSchedule(in.text(), in.number(), (int) in.number(), in.number());
    }

    /** Returns this schedule as the successor of another one, which may be null. */
    BackupSchedule after(BackupSchedule before) {
        return before != null && before.directory.equals(directory)
                ? new BackupSchedule(directory, intervalSeconds, keep, before.sinceMs)
                : this;
    }

    String describe() {
        return "every " + intervalSeconds + " s to " + directory + ", keeping " + keep;
    }
}
