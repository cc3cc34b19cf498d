package org.flotilladb.engine.internal.feature.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.ToLongFunction;

/** Finds the newest entry of each key in some files, which may be a deletion. Used by one thread. */
final class EntryMerge implements Closeable {
    private final List<BackupFile> files;
    private final Passphrase passphrase;
    private final ToLongFunction<BackupFile> upToTs;
    private final List<EntryReader> readers = new ArrayList<>();
    private final PriorityQueue<EntryReader> byKey = new PriorityQueue<>(EntryReader::compare);
    private byte[] key;
    private byte[] value;
    private long commitTs;
    private boolean dropsRange;

    /**
     * @param files the newest first
     * @param upToTs for each file of the log; its later entries are skipped
     */
    EntryMerge(List<BackupFile> files, Passphrase passphrase, ToLongFunction<BackupFile> upToTs) {
        this.files = files;
        this.passphrase = passphrase;
        this.upToTs = upToTs;
    }

    /** Returns false when it has read and checked all blocks. */
    boolean next() throws IOException {
        // The files are opened here, so that close() releases them after a failure.
        while (readers.size() < files.size()) {
            BackupFile file = files.get(readers.size());
            EntryReader reader =
                    new EntryReader(file, passphrase.cipher(file), readers.size(), upToTs.applyAsLong(file));
            readers.add(reader);
            advance(reader);
        }
        if (byKey.isEmpty()) {
            return false;
        }
        EntryReader newest = byKey.element();
        key = newest.key();
        value = newest.isDeletion() ? null : newest.readValue();
        commitTs = newest.commitTs();
        dropsRange = newest.dropsRange();
        while (!byKey.isEmpty() && replaces(byKey.element().key())) {
            advance(byKey.remove());
        }
        return true;
    }

    private void advance(EntryReader reader) throws IOException {
        if (reader.next()) {
            byKey.add(reader);
        }
    }

    /** Whether the current entry takes the place of one with this key. No key is written after its range was dropped. */
    boolean replaces(byte[] other) {
        return Arrays.equals(
                key, 0, key.length, other, 0, dropsRange ? Math.min(key.length, other.length) : other.length);
    }

    byte[] key() {
        return key;
    }

    /** Null for a deletion. */
    byte[] value() {
        return value;
    }

    void copyTo(EntryWriter out) throws IOException {
        out.write(key, value, commitTs, dropsRange);
    }

    @Override
    public void close() throws IOException {
        for (EntryReader reader : readers) {
            reader.close();
        }
    }
}
