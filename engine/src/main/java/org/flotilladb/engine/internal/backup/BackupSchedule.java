package org.flotilladb.engine.internal.backup;

import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;

/**
 * The setting of a database that asks for backups.
 *
 * @param directory absolute
 * @param keep the number of backups that remain
 */
record BackupSchedule(String directory, long intervalSeconds, int keep) {
    private static final int FORMAT = 1;

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.text(directory);
        out.number(intervalSeconds);
        out.number(keep);
        return out.toBytes();
    }

    /** Returns null for a missing record, and for one in the format of a newer release. */
    static BackupSchedule of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() != FORMAT
                ? null
                : new BackupSchedule(in.text(), in.number(), (int) in.number());
    }

    String describe() {
        return "every " + intervalSeconds + " s to " + directory + ", keeping " + keep;
    }
}
