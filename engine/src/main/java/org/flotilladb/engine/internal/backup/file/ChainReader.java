package org.flotilladb.engine.internal.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Merges the files of a chain into the keys that the database had at the newest backup. When {@link #next} has returned false, every byte
 * of these files was checked. Used by one thread.
 */
public final class ChainReader implements Closeable {
    private final BackupChain chain;
    private final Passphrase passphrase;
    private final List<EntryReader> readers = new ArrayList<>();
    private final PriorityQueue<EntryReader> byKey = new PriorityQueue<>(EntryReader::compare);
    private final ContentChecksum content = new ContentChecksum();
    private byte[] key;
    private byte[] value;

    public ChainReader(BackupChain chain, Passphrase passphrase) {
        this.passphrase = passphrase;
        this.chain = chain;
    }

    /** Moves to the next key. Returns false at the end. */
    public boolean next() throws IOException {
        // The files are opened here, so that close() releases them after a failure.
        while (readers.size() < chain.files().size()) {
            BackupFile file = chain.files().get(readers.size());
            EntryReader reader = new EntryReader(file, passphrase.cipher(file), readers.size());
            readers.add(reader);
            advance(reader);
        }
        while (!byKey.isEmpty()) {
            EntryReader newest = byKey.element();
            key = newest.key();
            value = newest.isDeletion() ? null : newest.readValue();
            while (!byKey.isEmpty() && Arrays.equals(byKey.element().key(), key)) {
                advance(byKey.remove());
            }
            if (value != null) {
                content.add(key, value);
                return true;
            }
        }
        checkContent();
        return false;
    }

    private void advance(EntryReader reader) throws IOException {
        if (reader.next()) {
            byKey.add(reader);
        }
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
        return key;
    }

    public byte[] value() {
        return value;
    }

    /** The number of keys so far. */
    public long keys() {
        return content.keys();
    }

    /** The size of the keys and values so far. */
    public long sizeBytes() {
        return content.sizeBytes();
    }

    @Override
    public void close() throws IOException {
        for (EntryReader reader : readers) {
            reader.close();
        }
    }
}
