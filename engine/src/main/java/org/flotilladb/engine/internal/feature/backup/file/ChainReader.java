package org.flotilladb.engine.internal.feature.backup.file;

import java.io.Closeable;
import java.io.IOException;

/**
 * Merges the files of a chain into the keys that the database had at the newest backup. When {@link #next} has returned false, every byte
 * of these files was checked. Used by one thread.
 */
public final class ChainReader implements Closeable {
    private final BackupChain chain;
    private final Passphrase passphrase;
    private final EntryMerge entries;
    private final ContentChecksum content = new ContentChecksum();

    public ChainReader(BackupChain chain, Passphrase passphrase) {
        this.passphrase = passphrase;
        this.chain = chain;
        this.entries = new EntryMerge(chain.files(), passphrase, file -> 0);
    }

    /** Moves to the next key. Returns false at the end. */
    public boolean next() throws IOException {
        while (entries.next()) {
            if (entries.value() != null) {
                content.add(entries.key(), entries.value());
                return true;
            }
        }
        checkContent();
        return false;
    }

    private void checkContent() throws IOException {
        if (chain.isEmpty()) {
            return;
        }
        BackupFile.Trailer expected = chain.newest().trailer();
        BlockCipher cipher = passphrase.cipher(chain.newest());
        int checksum = cipher == null ? content.value() : cipher.hide(content.value());
        if (content.keys() != expected.keys() || checksum != expected.contentChecksum()) {
            throw new DamagedBackupException(chain.newest().path(), "is damaged: the checksum of its keys is wrong");
        }
    }

    public byte[] key() {
        return entries.key();
    }

    public byte[] value() {
        return entries.value();
    }

    @Override
    public void close() throws IOException {
        entries.close();
    }
}
