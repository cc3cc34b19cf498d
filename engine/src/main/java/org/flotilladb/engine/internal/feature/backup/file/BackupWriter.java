package org.flotilladb.engine.internal.feature.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/**
 * Writes the file of one backup. It receives all keys of the database, and stores their difference from the parent backup. Used by one
 * thread.
 */
public final class BackupWriter implements Closeable {
    /** The parent may have a dropped table of any size, and the caller must remain responsive. */
    private static final int DELETIONS_IN_A_CALL = 4096;

    private final EntryWriter entries;
    private final ChainReader parent;
    private final ContentChecksum content = new ContentChecksum();
    private final BiConsumer<byte[], byte[]> replaced;
    private boolean hasStarted;
    private boolean parentHasKey;

    /**
     * @param parent the chain that the header names
     * @param replaced receives each key of the parent that changes or is deleted, with its value there
     */
    public BackupWriter(
            OutputStream out,
            BackupFile.Header header,
            BackupChain parent,
            Passphrase passphrase,
            Executor compressors,
            BiConsumer<byte[], byte[]> replaced)
            throws IOException {
        this.entries = new EntryWriter(out, header, passphrase, compressors);
        this.replaced = replaced;
        this.parent = new ChainReader(parent, passphrase);
    }

    /**
     * Adds the next key in ascending order. Returns false if it has only written deletions of lower keys. The caller then repeats the call.
     */
    public boolean tryAdd(byte[] key, byte[] value) throws IOException {
        if (!deleteBelow(key)) {
            return false;
        }
        boolean existed = parentHasKey && Arrays.equals(parent.key(), key);
        if (!existed || !Arrays.equals(parent.value(), value)) {
            if (existed) {
                replaced.accept(key, parent.value());
            }
            entries.write(key, value, 0, false);
        }
        if (existed) {
            parentHasKey = parent.next();
        }
        content.add(key, value);
        return true;
    }

    /** Completes the file. Returns false like {@link #tryAdd}. */
    public boolean tryFinish() throws IOException {
        if (!deleteBelow(null)) {
            return false;
        }
        entries.finish(content);
        return true;
    }

    /** @param end null for the end of the key space */
    private boolean deleteBelow(byte[] end) throws IOException {
        if (!hasStarted) {
            hasStarted = true;
            parentHasKey = parent.next();
        }
        for (int count = 0; parentHasKey && (end == null || Arrays.compareUnsigned(parent.key(), end) < 0); count++) {
            if (count == DELETIONS_IN_A_CALL) {
                return false;
            }
            replaced.accept(parent.key(), parent.value());
            entries.write(parent.key(), null, 0, false);
            parentHasKey = parent.next();
        }
        return true;
    }

    /** The number of added keys. */
    public long keys() {
        return content.keys();
    }

    /** The size of the added keys and values. */
    public long sizeBytes() {
        return content.sizeBytes();
    }

    @Override
    public void close() throws IOException {
        parent.close();
    }
}
