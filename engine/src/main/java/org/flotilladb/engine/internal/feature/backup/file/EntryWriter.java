package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.Executor;

/** Writes the header, the entries in key order, and the trailer of one file. Used by one thread. */
public final class EntryWriter {
    private final BackupFile.Header header;
    private final OutputStream out;
    private final BlockWriter blocks;
    /** Null without encryption. */
    private final BlockCipher cipher;

    private byte[] lastKey = {};
    private long entries;

    public EntryWriter(OutputStream out, BackupFile.Header header, Passphrase passphrase, Executor compressors)
            throws IOException {
        this.header = header;
        this.out = out;
        this.cipher = passphrase.cipher(header);
        this.blocks = new BlockWriter(out, header.id(), cipher, compressors);
        out.write(header.toBytes());
    }

    /**
     * In a file of the log a key may repeat, with its newer versions first.
     *
     * @param value null for a deletion
     * @param commitTs only stored in a file of the log
     * @param dropsRange whether the deletion is that of all keys which begin with this one
     */
    public void write(byte[] key, byte[] value, long commitTs, boolean dropsRange) throws IOException {
        int order = Arrays.compareUnsigned(lastKey, key);
        if (order > 0 || (order == 0 && !header.isOfLog())) {
            throw new IllegalStateException("key " + entries + " of a backup is not above its predecessor");
        }
        int sharedBytes = order == 0 ? key.length : Arrays.mismatch(lastKey, key);
        blocks.writeNumber(sharedBytes);
        blocks.writeNumber(key.length - sharedBytes);
        blocks.writeNumber(value == null ? 0 : value.length + 1);
        blocks.write(key, sharedBytes);
        if (header.isOfLog()) {
            blocks.write(
                    ByteBuffer.allocate(Long.BYTES)
                            .putLong(dropsRange ? -commitTs : commitTs)
                            .array(),
                    0);
        }
        if (value != null) {
            blocks.write(value, 0);
        }
        lastKey = key;
        entries++;
    }

    /** Completes a file of the log. It has no checksum of the whole database. */
    public void finish() throws IOException {
        finish(new ContentChecksum());
    }

    void finish(ContentChecksum content) throws IOException {
        long blockCount = blocks.finish();
        int checksum = cipher == null ? content.value() : cipher.hide(content.value());
        out.write(new BackupFile.Trailer(content.keys(), entries, blockCount, checksum).toBytes(header.id()));
    }
}
