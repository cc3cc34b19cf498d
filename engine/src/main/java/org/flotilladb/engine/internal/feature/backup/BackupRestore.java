package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Locale;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.BackupChain;
import org.flotilladb.engine.internal.feature.backup.file.FoldedLog;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.internal.feature.backup.file.StateReader;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Verifies a backup, and restores it. The restore checks the files again, because they may have changed in between. Used by one thread. */
public final class BackupRestore implements VerifiedBackup {
    private static final int LOG_THREADS = 8;

    private final RestorePoint point;
    private final BackupChain chain;
    private final Passphrase passphrase;
    private final FoldedLog log;
    private final CatalogSummary catalog = new CatalogSummary();

    private final RestoredValues values = new RestoredValues();
    private final BackupClock clock;

    private BackupRestore(RestorePoint point, BackupClock clock, BackupListener listener) {
        this.clock = clock;
        this.point = point;
        this.chain = point.chain();
        this.passphrase = info().isEncrypted() || !point.log().isEmpty() ? Passphrase.ofProcess() : Passphrase.NONE;
        this.log = new FoldedLog(point, passphrase, listener);
    }

    /** Reads a backup, the earlier backups that it needs, and the log up to the point. */
    public static BackupRestore verify(RestorePoint point, BackupClock clock, BackupListener listener)
            throws IOException {
        BackupRestore restore = new BackupRestore(point, clock, listener);
        try {
            restore.read(listener);
        } catch (IOException | RuntimeException e) {
            restore.close();
            throw e;
        }
        if (!point.note().isEmpty()) {
            listener.note(point.note());
        }
        return restore;
    }

    private void read(BackupListener listener) throws IOException {
        try (Workers workers = new Workers("flotilla-restore-log", LOG_THREADS)) {
            log.read(workers);
        }
        byte[] catalogRows = new PortableKeys(1).toPortable(CatalogKeys.catalogRows(1));
        try (StateReader keys = new StateReader(chain, passphrase, log, "Verifying", listener)) {
            while (keys.next()) {
                if (KeyBytes.startsWith(keys.key(), catalogRows)) {
                    catalog.add(keys.value());
                }
                values.add(keys.key(), keys.value());
            }
        }
    }

    @Override
    public String describe() {
        int files = point.log().size();
        String changes = String.format(
                Locale.ROOT,
                ", and its changes up to %s from %,d %s",
                Instant.ofEpochMilli(point.timeMs()),
                files,
                files == 1 ? "file" : "files");
        return info().file() + ": " + info().summary() + (files == 0 ? "" : changes);
    }

    @Override
    public void close() {
        log.close();
    }

    @Override
    public BackupInfo info() {
        return chain.newest().info();
    }

    @Override
    public void restore(RestoreTarget target, int threads, BackupListener listener) throws SQLException {
        restore(target, threads, listener, null, false);
    }

    @Override
    public void replace(RestoreTarget target, int threads, BackupListener listener) throws SQLException {
        restore(target, threads, listener, null, true);
    }

    /** @param survey may be null */
    record Start(RestoreSource source, Succession.Survey survey) {}

    /** @param start null unless the restore is that of a starting database */
    void restore(RestoreTarget target, int threads, BackupListener listener, Start start, boolean replaces)
            throws SQLException {
        BackupErrors.converted(chain.newest().path(), () -> {
            checkAdministrator(target);
            Succession succession = new Succession(
                    point,
                    values,
                    target,
                    start == null ? null : start.source.mode(),
                    start == null ? null : start.survey,
                    clock,
                    listener);
            StagedDatabase staged = StagedDatabase.begin(target, replaces ? succession.replaceable() : 0);
            try {
                load(staged, threads, listener);
                succession.publish(
                        staged,
                        start != null && BackupPaths.isSame(start.source.location(), point.place()),
                        log.fetchedBytes());
            } catch (IOException | SQLException | RuntimeException e) {
                discard(staged, e);
                throw e;
            }
            return null;
        });
        catalog.missingClasses().forEach(missing -> listener.note(missing.message()));
    }

    private void checkAdministrator(RestoreTarget target) {
        if (target.administersCluster() && !catalog.hasAdministrator(target.user())) {
            throw BackupErrors.refused("The users of the backup would replace the administrators of the cluster, and "
                    + target.user() + " is no administrator in the backup: restore it under another name than "
                    + target.database() + ", or as one of its administrators.");
        }
    }

    private void load(StagedDatabase staged, int threads, BackupListener listener) throws IOException, SQLException {
        try (StateReader keys = new StateReader(chain, passphrase, log, "Restoring", listener)) {
            staged.load(keys, threads);
        }
    }

    private static void discard(StagedDatabase staged, Exception failure) {
        try {
            staged.discard();
        } catch (KeySpaceException e) {
            // The next restore removes the keys.
            failure.addSuppressed(e);
        }
    }
}
