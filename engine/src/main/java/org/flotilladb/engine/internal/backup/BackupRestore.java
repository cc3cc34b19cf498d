package org.flotilladb.engine.internal.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import org.flotilladb.engine.BatchWriter;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.internal.backup.file.BackupChain;
import org.flotilladb.engine.internal.backup.file.ChainReader;
import org.flotilladb.engine.internal.backup.file.Passphrase;
import org.flotilladb.engine.internal.backup.file.PlaceSurvey;
import org.flotilladb.engine.internal.backup.place.BackupPlace;
import org.flotilladb.engine.internal.backup.place.PlacedFile;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Verifies a backup, and restores it. The restore checks the files again, because they may have changed in between. Immutable. */
public final class BackupRestore implements VerifiedBackup {
    private static final int REPORT_KEYS = 4096;
    private static final int LARGE_VALUE_BYTES = 1 << 16;

    private final BackupChain chain;
    private final Passphrase passphrase;
    private final CatalogSummary catalog;

    private BackupRestore(BackupChain chain, Passphrase passphrase, CatalogSummary catalog) {
        this.passphrase = passphrase;
        this.chain = chain;
        this.catalog = catalog;
    }

    /** Reads a backup and the earlier backups that it needs. */
    public static BackupRestore verify(PlacedFile file, BackupListener listener) throws IOException {
        BackupChain chain = BackupChain.endingWith(file);
        byte[] catalogRows = new PortableKeys(1).toPortable(CatalogKeys.catalogRows(1));
        Passphrase passphrase = chain.newest().info().isEncrypted() ? Passphrase.ofProcess() : Passphrase.NONE;
        CatalogSummary catalog = new CatalogSummary();
        try (ChainReader keys = new ChainReader(chain, passphrase)) {
            while (keys.next()) {
                if (PortableKeys.startsWith(keys.key(), catalogRows)) {
                    catalog.add(keys.value());
                }
                if (keys.keys() % REPORT_KEYS == 1 || keys.value().length >= LARGE_VALUE_BYTES) {
                    listener.progress(
                            "Verifying", keys.keys(), chain.newest().trailer().keys(), keys.sizeBytes());
                }
            }
        }
        return new BackupRestore(chain, passphrase, catalog);
    }

    @Override
    public BackupInfo info() {
        return chain.newest().info();
    }

    @Override
    public void restore(RestoreTarget target, int threads, BackupListener listener) throws SQLException {
        restore(target, threads, listener, false);
    }

    /** @param replacesOriginal whether the new database takes the place of the one that was backed up, instead of being a copy */
    void restore(RestoreTarget target, int threads, BackupListener listener, boolean replacesOriginal)
            throws SQLException {
        RestoredValues values =
                new RestoredValues(replacesOriginal && info().database().equals(target.database()));
        BackupErrors.converted(chain.newest().path(), () -> {
            checkAdministrator(target);
            StagedDatabase staged = StagedDatabase.begin(target);
            boolean continuesHere;
            try {
                load(staged, values, threads, listener);
                continuesHere = continuesAtSource(values.schedule());
                staged.publish(
                        DatabaseIdentity.restoredFrom(chain.newest(), target),
                        values.schedule() == null ? null : ScheduleState.restoredFrom(info(), continuesHere));
            } catch (IOException | SQLException | RuntimeException e) {
                discard(staged, e);
                throw e;
            }
            if (continuesHere) {
                takeOverSource(target, staged.number(), listener);
            } else if (values.schedule() != null) {
                listener.note(
                        "The restored database has the schedule of its original, but does not come from the newest backup in "
                                + values.schedule().directory()
                                + ". FLOTILLA_BACKUP_STATUS() shows whether it may write there.");
            }
            return null;
        });
        values.notes().forEach(listener::note);
        catalog.missingClasses().forEach(missing -> listener.note(missing.message()));
    }

    private boolean continuesAtSource(BackupSchedule schedule) throws IOException, SQLException {
        PlacedFile source = chain.newest().path();
        return schedule != null
                && schedule.place().isSameAs(source.place())
                && source.equals(PlaceSurvey.of(source.place()).last());
    }

    /** An original that still runs must stop before its next backup. After a failure, the schedule tries again. */
    private void takeOverSource(RestoreTarget target, long number, BackupListener listener) {
        BackupPlace place = chain.newest().path().place();
        PlaceOwnership ownership =
                new PlaceOwnership(new AutonomousTransactions(target.keySpace()), number, target.database(), false);
        try {
            BackupErrors.converted(place, () -> ownership.require(place));
        } catch (SQLException e) {
            listener.note(e.getMessage());
        }
    }

    private void checkAdministrator(RestoreTarget target) {
        if (target.administersCluster() && !catalog.hasAdministrator(target.user())) {
            throw BackupErrors.refused("The users of the backup would replace the administrators of the cluster, and "
                    + target.user() + " is no administrator in the backup: restore it under another name than "
                    + target.database() + ", or as one of its administrators.");
        }
    }

    private void load(StagedDatabase staged, RestoredValues values, int threads, BackupListener listener)
            throws IOException, SQLException {
        long totalKeys = chain.newest().trailer().keys();
        try (ChainReader keys = new ChainReader(chain, passphrase);
                BatchWriter<Map.Entry<byte[], byte[]>> writer = new BatchWriter<>(threads, staged::write)) {
            listener.progress("Restoring", 0, totalKeys, 0);
            while (keys.next()) {
                byte[] value = values.of(keys.key(), keys.value());
                if (value != null
                        && writer.add(Map.entry(keys.key(), value), 1, (long) keys.key().length + value.length)) {
                    listener.progress("Restoring", keys.keys(), totalKeys, keys.sizeBytes());
                }
            }
            writer.flush();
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
