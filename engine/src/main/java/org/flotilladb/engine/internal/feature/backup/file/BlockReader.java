package org.flotilladb.engine.internal.feature.backup.file;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/** Reads the bytes that a {@link BlockWriter} has written. It checks each block before it returns a byte of it. Used by one thread. */
final class BlockReader implements Closeable {
    private final BackupFile file;
    private final DataInputStream in;
    /** Null without encryption. */
    private final BlockCipher cipher;

    private final byte[] block = new byte[BlockWriter.BLOCK_BYTES];
    private long offset;
    private long blocks;
    private int size;
    private int at;

    BlockReader(BackupFile file, BlockCipher cipher) throws IOException {
        this.cipher = cipher;
        this.file = file;
        this.offset = file.blocksOffset();
        this.in = new DataInputStream(
                offset == file.blocksEnd()
                        ? InputStream.nullInputStream()
                        : file.path().place().read(file.path().name(), offset, file.blocksEnd() - offset));
    }

    boolean hasMore() throws IOException {
        while (at == size && offset < file.blocksEnd()) {
            readBlock();
        }
        if (at == size && (blocks != file.trailer().blocks() || (cipher != null && blocks == 0))) {
            throw damaged();
        }
        return at < size;
    }

    int readNumber() throws IOException {
        long number = 0;
        for (int shift = 0; shift < Integer.SIZE && hasMore(); shift += 7) {
            byte next = block[at++];
            number |= (long) (next & 0x7f) << shift;
            if (next >= 0 && number <= Integer.MAX_VALUE) {
                return (int) number;
            }
        }
        throw damaged();
    }

    /** @param target null skips the bytes */
    void read(byte[] target, int from, int length) throws IOException {
        for (int done = 0; done < length; ) {
            if (!hasMore()) {
                throw damaged();
            }
            int count = Math.min(length - done, size - at);
            if (target != null) {
                System.arraycopy(block, at, target, from + done, count);
            }
            at += count;
            done += count;
        }
    }

    private void readBlock() throws IOException {
        if (offset + Integer.BYTES > file.blocksEnd()) {
            throw damaged();
        }
        int count = in.readInt();
        int length = count + 2 * Integer.BYTES;
        if (count < 0 || count > BlockWriter.MAX_STORED_BYTES || offset + length > file.blocksEnd()) {
            throw damaged();
        }
        byte[] stored = ByteBuffer.allocate(length).putInt(count).array();
        in.readFully(stored, Integer.BYTES, length - Integer.BYTES);
        if (!BackupFile.hasChecksum(stored, length, file.header().id(), blocks)) {
            throw damaged();
        }
        Inflater inflater = new Inflater(true);
        try {
            if (cipher != null) {
                count = cipher.decrypt(stored, Integer.BYTES, count, blocks, offset + length == file.blocksEnd());
            }
            // Without a zlib header, the inflater needs one byte after its input.
            inflater.setInput(stored, Integer.BYTES, count + 1);
            size = inflater.inflate(block);
        } catch (DataFormatException | GeneralSecurityException e) {
            throw damaged();
        } finally {
            inflater.end();
        }
        at = 0;
        offset += length;
        blocks++;
    }

    DamagedBackupException damaged() {
        return new DamagedBackupException(file.path(), "is damaged in the block at byte " + offset);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
