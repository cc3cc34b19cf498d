package org.flotilladb.engine.internal.feature.backup;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.BackupSeries;
import org.flotilladb.engine.internal.feature.backup.file.EntryWriter;
import org.flotilladb.engine.internal.feature.backup.file.Lineage;
import org.flotilladb.engine.internal.feature.backup.file.LogFile;
import org.flotilladb.engine.internal.feature.backup.file.LogFile.Content;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.Seal;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeyHistory.KeyVersion;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Writes the next file of a log. The versions arrive in key order, so a file of any size needs no sorting. Used by one thread. */
final class LogAppend implements Closeable {
    private static final int MAX_HELD_BYTES = 1 << 20;

    private final BackupSource source;
    private final KeySpace keySpace;
    private final BackupKeys keys;
    private final Passphrase passphrase;
    private final RunHistory history;
    private final boolean isLast;
    private final Moments now;
    private final long timeMs;

    /** The name of the file says whether it has commits of users. The versions before the first of them wait here. */
    private final List<KeyVersion> held = new ArrayList<>();

    private long heldBytes;
    private LogState before;
    private Seal seal;

    /** All three are null until the file is needed. */
    private LogFile name;

    private BackupPlace.NewFile file;
    private EntryWriter out;

    /** The file ends at the moment of this call. */
    LogAppend(BackupSource source, Passphrase passphrase, RunHistory history, boolean isLast) {
        this.source = source;
        this.keySpace = source.transactions().keySpace();
        this.keys = new BackupKeys(source.id());
        this.passphrase = passphrase;
        this.history = history;
        this.isLast = isLast;
        this.now = new Moments(keySpace.history(), source.id());
        this.timeMs = source.nowMs().getAsLong();
    }

    /** Returns how many of these files, from the first on, have the same changes as the history of the database. */
    static int countOwn(BackupSource source, BackupPlace place, List<LogFile> files) throws IOException {
        BackupKeys keys = new BackupKeys(source.id());
        Passphrase passphrase = files.isEmpty() ? Passphrase.NONE : Passphrase.ofProcess();
        int count = 0;
        try {
            for (LogFile file : files) {
                KeyHistory own = source.transactions().keySpace().history();
                if (file.upToTs() > own.now()) {
                    break;
                }
                long[] sum = {0};
                own.changes(
                        CatalogKeys.all(source.id()),
                        file.afterTs(),
                        file.upToTs(),
                        false,
                        page -> page.stream()
                                .filter(version -> keys.isLogged(version.key(), version.value()))
                                .forEach(version -> sum[0] +=
                                        LogFile.fingerprint(keys.portable(version.key()), version.commitTs())));
                if (sum[0] != file.fingerprint(place, passphrase)) {
                    break;
                }
                count++;
            }
        } catch (KeySpaceException e) {
            if (e.kind() != FailureKind.NO_HISTORY) {
                throw e;
            }
        }
        return count;
    }

    /**
     * Returns the new state of the log. Throws NO_HISTORY if it cannot continue.
     *
     * @param silentMs without changes, no file is written until this time has passed since the last one
     */
    LogState run(LogState recorded, long silentMs, BooleanSupplier isCancelled) throws IOException {
        if (history.backups().newest() == null) {
            throw BackupErrors.refused(
                    "There is no backup in " + history.place() + " that the changes could follow: check its volume.");
        }
        seal = passphrase.sealAfter(history.backups().newest());
        source.requirePassphrase();
        if ((seal != null) != recorded.isEncrypted()) {
            throw new KeySpaceException(FailureKind.NO_HISTORY, "The database has another encryption than its log.");
        }
        before = recorded;
        for (LogFile unrecorded : history.log().path(recorded.identity(), recorded.upToTs(), Long.MAX_VALUE)) {
            before = unrecorded.upToTs() < now.nowTs()
                    ? before.continued(unrecorded.upToTs(), unrecorded.name(), timeMs)
                    : before;
        }
        checkLastFile();
        keySpace.history()
                .changes(CatalogKeys.all(source.id()), before.upToTs(), now.nowTs(), false, null, (page, next) -> {
                    if (isCancelled.getAsBoolean()) {
                        throw new KeySpaceException(FailureKind.CANCELLED, "The process shuts down.");
                    }
                    add(page);
                    return true;
                });
        if (out == null && held.isEmpty() && KeyHistory.timeMs(now.nowTs() - before.upToTs()) < silentMs) {
            return before.continued(before.upToTs(), before.lastName(), timeMs);
        }
        writeHeld(held.isEmpty() ? Content.EMPTY : Content.IDLE);
        out.finish();
        file.publish();
        long sizeBytes = name.content() == Content.EMPTY
                ? 0
                : name.in(history.place()).place().sizeBytes(name.name());
        return before.continued(name.upToTs(), name.name(), timeMs).withSize(before.sizeBytes() + sizeBytes);
    }

    private void add(List<KeyVersion> page) throws IOException {
        for (KeyVersion version : page) {
            if (keys.isLogged(version.key(), version.value())) {
                held.add(version);
                heldBytes += version.key().length + (version.value() == null ? 0L : version.value().length);
                if (heldBytes > MAX_HELD_BYTES || keys.isOfUser(version.key())) {
                    writeHeld(Content.COMMITS);
                }
            }
        }
    }

    private void writeHeld(Content content) throws IOException {
        if (out == null) {
            name = new LogFile(
                    before.identity(),
                    timeMs,
                    before.upToTs(),
                    now.position(now.nowTs()),
                    before.lastName().isEmpty(),
                    content,
                    isLast);
            file = name.in(history.place()).place().create(name.name());
            var header =
                    BackupFile.Header.ofLog(name, source.startName(), new Lineage(before.identity(), 0, "", 0), seal);
            out = new EntryWriter(file.content(), header, passphrase, Runnable::run);
        }
        for (KeyVersion version : held) {
            byte[] key = version.key();
            byte[] value = version.value();
            boolean dropsRange = value != null && keys.marksDroppedRange(key, value);
            boolean isAbsent = value == null || dropsRange || keys.isUnrestorableJob(key, value);
            out.write(keys.portable(key), isAbsent ? null : value, version.commitTs(), dropsRange);
        }
        held.clear();
    }

    private void checkLastFile() throws IOException {
        LogFile last = LogFile.of(before.identity(), before.lastName());
        try {
            if (last != null) {
                last.in(history.place()).place().sizeBytes(last.name());
            }
        } catch (NoSuchFileException e) {
            // Retention may have deleted a file that ends before the newest backup, also since the listing.
            RunHistory fresh = new RunHistory(history.place());
            BackupSeries.Backup newest = fresh.lastBackup(before.identity());
            if (fresh.hasVanished()) {
                throw e;
            } else if (fresh.isOvertaken(before.identity())) {
                // The successor has deleted the file. A new log would begin with a backup, which counts as a commit.
                return;
            } else if (newest == null || newest.timestamp() < before.upToTs()) {
                throw new KeySpaceException(
                        FailureKind.NO_HISTORY, "The file " + last.in(history.place()) + " is missing.");
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
