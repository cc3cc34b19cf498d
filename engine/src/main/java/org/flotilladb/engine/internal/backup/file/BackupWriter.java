package org.flotilladb.engine.internal.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.concurrent.Executor;

/**
 * Writes the file of one backup. It receives all keys of the database, and stores their difference from the parent backup. Used by one
 * thread.
 */
public final class BackupWriter implements Closeable {
    /** The parent may have a dropped table of any size, and the caller must remain responsive. */
    private static final int DELETIONS_IN_A_CALL = 4096;

    private final BackupFile.Header header;
    private final OutputStream out;
    private final BlockWriter blocks;
    /** Null without encryption. */
    private final BlockCipher cipher;

    private final ChainReader parent;
    private final ContentChecksum content = new ContentChecksum();
    private boolean hasStarted;
    private boolean parentHasKey;
    private byte[] lastKey = {};
    private long entries;

    /** @param parent the chain that the header names */
    public BackupWriter(
            OutputStream out, BackupFile.Header header, BackupChain parent, Passphrase passphrase, Executor compressors)
            throws IOException {
        this.header = header;
        this.cipher = passphrase.cipher(header);
        this.out = out;
        this.blocks = new BlockWriter(out, header.id(), cipher, compressors);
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
            write(key, value);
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
        long blockCount = blocks.finish();
        int checksum = cipher == null ? content.value() : cipher.hide(content.value());
        out.write(new BackupFile.Trailer(content.keys(), entries, blockCount, checksum).toBytes(header.id()));
        return true;
    }

    /** @param end null for the end of the key space */
    private boolean deleteBelow(byte[] end) throws IOException {
        if (!hasStarted) {
            hasStarted = true;
            out.write(header.toBytes());
            parentHasKey = parent.next();
        }
        for (int count = 0; parentHasKey && (end == null || Arrays.compareUnsigned(parent.key(), end) < 0); count++) {
            if (count == DELETIONS_IN_A_CALL) {
                return false;
            }
            write(parent.key(), null);
            parentHasKey = parent.next();
        }
        return true;
    }

    /** @param value null for a deletion */
    private void write(byte[] key, byte[] value) throws IOException {
        if (Arrays.compareUnsigned(lastKey, key) >= 0) {
            throw new IllegalStateException("key " + entries + " of a backup is not above its predecessor");
        }
        int sharedBytes = Arrays.mismatch(lastKey, key);
        blocks.writeNumber(sharedBytes);
        blocks.writeNumber(key.length - sharedBytes);
        blocks.writeNumber(value == null ? 0 : value.length + 1);
        blocks.write(key, sharedBytes);
        if (value != null) {
            blocks.write(value, 0);
        }
        lastKey = key;
        entries++;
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
