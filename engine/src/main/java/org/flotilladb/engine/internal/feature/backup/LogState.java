package org.flotilladb.engine.internal.feature.backup;

import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.feature.backup.file.LogFile;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * How far the log of a schedule has come. It exists from the backup or the restore at which the log begins.
 *
 * @param upToTs the end of the last file, or the timestamp of that backup
 * @param lastName of the last file; empty before the first one
 * @param savedMs the place has all commits up to this time of the wall clock
 * @param error of the last attempt, or an empty text
 * @param sizeBytes of the files since the last backup
 */
record LogState(
        long identity, boolean isEncrypted, long upToTs, String lastName, long savedMs, String error, long sizeBytes) {
    private static final int FORMAT = 1;

    static LogState beginningAt(BackupInfo backup, long identity) {
        return new LogState(
                identity,
                backup.isEncrypted(),
                backup.timestamp(),
                "",
                backup.time().toEpochMilli(),
                "",
                0);
    }

    /** The first file of a run follows its mark, and no backup. */
    static LogState ofNewRun(long run, boolean isEncrypted, long startTs, long savedMs, long sizeBytes) {
        return new LogState(run, isEncrypted, startTs, "-", savedMs, "", sizeBytes);
    }

    LogState continued(long nextTs, String name, long timeMs) {
        return new LogState(identity, isEncrypted, nextTs, name, timeMs, "", sizeBytes);
    }

    LogState withSize(long bytes) {
        return new LogState(identity, isEncrypted, upToTs, lastName, savedMs, error, bytes);
    }

    LogState failed(String message) {
        return new LogState(identity, isEncrypted, upToTs, lastName, savedMs, message, sizeBytes);
    }

    /** Also on a full disk, where the log holds the history. */
    void store(KeyTransaction transaction, long database) {
        store(transaction, CatalogKeys.backupLogState(database));
    }

    void store(KeyTransaction transaction, byte[] key) {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.number(identity);
        out.number(isEncrypted ? 1 : 0);
        out.number(upToTs);
        out.text(lastName);
        out.number(savedMs);
        out.text(error);
        out.number(sizeBytes);
        transaction.makesRoom();
        transaction.put(key, out.toBytes());
    }

    /** Returns null if no log runs. */
    static LogState find(KeyTransaction reader, long database) {
        return of(reader.get(CatalogKeys.backupLogState(database)));
    }

    /** A new path may lead to the same files, and only the former log shows whether the directory is behind them. */
    static LogState findRunningOrFormer(KeyTransaction reader, long database) {
        LogState running = find(reader, database);
        return running != null ? running : findFormer(reader, database);
    }

    /** Returns null unless the schedule has had a log, and has no backup since its place has changed. */
    static LogState findFormer(KeyTransaction reader, long database) {
        return of(reader.get(CatalogKeys.formerLogState(database)));
    }

    boolean hasEndMark() {
        LogFile last = LogFile.of(identity, lastName);
        return last != null && last.isLast();
    }

    private static LogState of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() != FORMAT
                ? null
                : new LogState(
                        in.number(),
                        in.number() != 0,
                        in.number(),
                        in.text(),
                        in.number(),
                        in.text(),
                        in.position() < stored.length ? in.number() : 0);
    }
}
