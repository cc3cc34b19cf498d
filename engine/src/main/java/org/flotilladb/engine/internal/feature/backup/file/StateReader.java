package org.flotilladb.engine.internal.feature.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import org.flotilladb.engine.backup.BackupListener;

/** Reads the keys of a backup with the changes that have followed it, in key order. Used by one thread. */
public final class StateReader implements Closeable {
    private final ChainReader backup;
    private final EntryMerge changes;
    private final ReadProgress progress;
    private boolean hasStarted;
    private boolean backupHasKey;
    private boolean changesHaveKey;
    private byte[] key;
    private byte[] value;

    public StateReader(BackupChain chain, Passphrase passphrase, FoldedLog log, String phase, BackupListener listener) {
        this.backup = new ChainReader(chain, passphrase);
        this.changes = new EntryMerge(log.runs(), Passphrase.NONE, file -> Long.MAX_VALUE);
        long changedKeys =
                log.runs().stream().mapToLong(run -> run.trailer().entries()).sum();
        this.progress = new ReadProgress(phase, chain.newest().trailer().keys() + changedKeys, listener);
    }

    /** Returns false when it has checked every byte of the backup. */
    public boolean next() throws IOException {
        if (!hasStarted) {
            hasStarted = true;
            progress.report();
            backupHasKey = backup.next();
            changesHaveKey = changes.next();
        }
        for (value = null; value == null && (backupHasKey || changesHaveKey); ) {
            if (!changesHaveKey || (backupHasKey && Arrays.compareUnsigned(backup.key(), changes.key()) < 0)) {
                key = backup.key();
                value = backup.value();
                advanceBackup();
            } else {
                key = changes.key();
                value = changes.value();
                while (backupHasKey && changes.replaces(backup.key())) {
                    advanceBackup();
                }
                progress.add(key, value);
                changesHaveKey = changes.next();
            }
        }
        return value != null;
    }

    private void advanceBackup() throws IOException {
        progress.add(backup.key(), backup.value());
        backupHasKey = backup.next();
    }

    public byte[] key() {
        return key;
    }

    public byte[] value() {
        return value;
    }

    @Override
    public void close() throws IOException {
        try (backup) {
            changes.close();
        }
    }
}
