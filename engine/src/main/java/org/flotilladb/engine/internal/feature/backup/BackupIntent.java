package org.flotilladb.engine.internal.feature.backup;

import java.util.function.UnaryOperator;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * What the operator has asked of the backups of a database, beside the schedule. The settings and the passphrase belong to one process, so
 * this record brings them to the others. No backup contains it.
 *
 * @param location where a start without data would look; empty if no setting names one
 * @param mode of that setting. Without one it is HOME if the servers restore other databases, and otherwise EITHER
 * @param directoryName under which a {@code file:} database was last started with such a setting, or an empty text
 * @param isEncrypted whether a process without a passphrase must not run the schedule
 * @param scheduledMs when the schedule was last set; 0 if that is unknown
 */
record BackupIntent(String location, Mode mode, String directoryName, boolean isEncrypted, long scheduledMs) {
    static final BackupIntent NONE = new BackupIntent("", Mode.EITHER, "", false, 0);
    private static final int FORMAT = 1;

    BackupIntent naming(String place, Mode wanted) {
        return new BackupIntent(place, wanted, directoryName, isEncrypted, scheduledMs);
    }

    /** BACKUPS and --backups promise continuous backups. */
    boolean asksForLog() {
        return mode == Mode.HOME && !location.isEmpty();
    }

    BackupIntent withoutSetting() {
        return naming("", Mode.EITHER);
    }

    BackupIntent inDirectory(String name) {
        return new BackupIntent(location, mode, name, isEncrypted, scheduledMs);
    }

    BackupIntent encrypted(boolean encrypts) {
        return new BackupIntent(location, mode, directoryName, encrypts, scheduledMs);
    }

    BackupIntent scheduledAt(long timeMs) {
        return new BackupIntent(location, mode, directoryName, isEncrypted, timeMs);
    }

    static BackupIntent find(KeyTransaction reader, long database) {
        byte[] stored = reader.get(CatalogKeys.backupIntent(database));
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() != FORMAT
                ? NONE
                : new BackupIntent(in.text(), Mode.valueOf(in.text()), in.text(), in.number() != 0, in.number());
    }

    /** Also on a full disk, where a database must still open. */
    static void change(KeyTransaction transaction, long database, UnaryOperator<BackupIntent> change) {
        BackupIntent before = find(transaction, database);
        BackupIntent after = change.apply(before);
        if (!after.equals(before)) {
            RowWriter out = new RowWriter();
            out.number(FORMAT);
            out.text(after.location);
            out.text(after.mode.name());
            out.text(after.directoryName);
            out.number(after.isEncrypted ? 1 : 0);
            out.number(after.scheduledMs);
            transaction.makesRoom();
            transaction.put(CatalogKeys.backupIntent(database), out.toBytes());
        }
    }
}
