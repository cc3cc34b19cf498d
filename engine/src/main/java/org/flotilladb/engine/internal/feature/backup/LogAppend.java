package org.flotilladb.engine.internal.feature.backup;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.EntryWriter;
import org.flotilladb.engine.internal.feature.backup.file.Lineage;
import org.flotilladb.engine.internal.feature.backup.file.LogFile;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.PlaceSurvey;
import org.flotilladb.engine.internal.feature.backup.file.Seal;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Writes the next file of a log. The versions arrive in key order, so a file of any size needs no sorting. Used by one thread. */
final class LogAppend implements Closeable {
    /** Without changes, an empty file shows this often that the log has covered the time. */
    private static final long MAX_SILENCE_MS = 60_000;

    private final BackupSource source;
    private final ScheduleHost host;
    private final Passphrase passphrase;
    private final BackupPlace place;
    private final LogState before;
    private final LogFile name;
    private final BackupKeys keys;

    /** Both are null until the file is needed. */
    private BackupPlace.NewFile file;

    private EntryWriter out;

    LogAppend(
            BackupSource source,
            ScheduleHost host,
            Passphrase passphrase,
            BackupPlace place,
            LogState before,
            Moments now,
            long timeMs) {
        this.source = source;
        this.host = host;
        this.passphrase = passphrase;
        this.place = place;
        this.before = before;
        this.name = new LogFile(
                before.identity(),
                timeMs,
                before.upToTs(),
                now.position(now.nowTs()),
                before.lastName().isEmpty());
        this.keys = new BackupKeys(source.id());
    }

    /** Returns the new state of the log. Throws NO_HISTORY if it cannot continue. */
    LogState run(BooleanSupplier isCancelled) throws IOException, SQLException {
        if (!before.error().isEmpty() || KeyHistory.timeMs(name.upToTs() - name.afterTs()) >= MAX_SILENCE_MS) {
            begin();
        }
        try {
            host.keySpace()
                    .history()
                    .changes(CatalogKeys.all(source.id()), name.afterTs(), name.upToTs(), false, page -> {
                        if (isCancelled.getAsBoolean()) {
                            throw new KeySpaceException(FailureKind.CANCELLED, "The process ends.");
                        }
                        add(page);
                    });
        } catch (FailedPage e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw (SQLException) e.getCause();
        }
        if (out == null) {
            return before.continued(before.upToTs(), before.lastName(), name.timeMs());
        }
        out.finish();
        file.publish();
        return before.continued(name.upToTs(), name.name(), name.timeMs());
    }

    private void add(List<KeyHistory.KeyVersion> page) {
        try {
            for (KeyHistory.KeyVersion version : page) {
                byte[] key = version.key();
                byte[] value = version.value();
                if (!keys.describesProcess(key)) {
                    begin();
                    boolean dropsRange = value != null && keys.marksDroppedRange(key, value);
                    boolean isAbsent = value == null || dropsRange || keys.isUnrestorableJob(key, value);
                    out.write(keys.portable(key), isAbsent ? null : value, version.commitTs(), dropsRange);
                }
            }
        } catch (IOException | SQLException e) {
            throw new FailedPage(e);
        }
    }

    /** Carries a checked exception out of the consumer of pages. */
    private static final class FailedPage extends RuntimeException {
        private static final long serialVersionUID = 1L;

        FailedPage(Exception cause) {
            super(cause);
        }
    }

    private void begin() throws IOException, SQLException {
        if (out != null) {
            return;
        }
        AllowedPlaces.check(host.keySpace(), place, host::allowedPlaces);
        PlaceOwnership ownership = source.ownership(false);
        PlaceSurvey survey = ownership.require(place);
        if (survey.newest() == null) {
            throw BackupErrors.refused(
                    "There is no backup in " + place + " that the changes could follow: check its volume.");
        }
        Lineage lineage = ownership.identity().lineage();
        Seal seal = passphrase.sealAfter(survey.newest());
        if (lineage.identity() != before.identity() || (seal != null) != before.isEncrypted()) {
            throw new KeySpaceException(
                    FailureKind.NO_HISTORY, "The database has another identity or encryption than its log.");
        }
        // Retention may have deleted a file that ends before the newest backup.
        if (survey.newest().header().timestamp() < before.upToTs()) {
            checkLastFile();
        }
        PlacedFile path = name.in(place);
        file = path.place().create(path.name());
        out = new EntryWriter(
                file.content(), BackupFile.Header.ofLog(name, source.name(), lineage, seal), passphrase, Runnable::run);
    }

    private void checkLastFile() throws IOException {
        LogFile last = LogFile.of(before.identity(), before.lastName());
        try {
            if (last != null) {
                last.in(place).place().sizeBytes(last.name());
            }
        } catch (NoSuchFileException e) {
            throw new KeySpaceException(FailureKind.NO_HISTORY, "The file " + last.in(place) + " is missing.");
        }
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
