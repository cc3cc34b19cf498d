package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.zip.Deflater;
import org.flotilladb.base.threads.Waits;

/** Cuts a stream of bytes into blocks, compresses them in parallel, and writes them in their order. Used by one thread. */
final class BlockWriter {
    static final int BLOCK_BYTES = 1 << 18;

    /** Deflate enlarges random bytes by less than 0.1 %, and encryption adds 16 bytes. */
    static final int MAX_STORED_BYTES = BLOCK_BYTES + BLOCK_BYTES / 64;

    private static final int MAX_PENDING_BLOCKS = 16;

    private final OutputStream out;
    private final long id;
    private final Executor compressors;
    /** Null without encryption. */
    private final BlockCipher cipher;

    private final ArrayDeque<FutureTask<byte[]>> pending = new ArrayDeque<>();
    private byte[] block = new byte[BLOCK_BYTES];
    private int size;
    private long blocks;

    BlockWriter(OutputStream out, long id, BlockCipher cipher, Executor compressors) {
        this.cipher = cipher;
        this.out = out;
        this.id = id;
        this.compressors = compressors;
    }

    /** Writes a non-negative number in groups of seven bits, the lowest first. */
    void writeNumber(int number) throws IOException {
        int rest = number;
        do {
            if (size == BLOCK_BYTES) {
                endBlock(false);
            }
            block[size++] = (byte) (rest < 0x80 ? rest : rest | 0x80);
            rest >>>= 7;
        } while (rest != 0);
    }

    /** Writes the bytes from this position to the end of the array. */
    void write(byte[] bytes, int from) throws IOException {
        for (int at = from; at < bytes.length; ) {
            if (size == BLOCK_BYTES) {
                endBlock(false);
            }
            int count = Math.min(bytes.length - at, BLOCK_BYTES - size);
            System.arraycopy(bytes, at, block, size, count);
            size += count;
            at += count;
        }
    }

    /** Writes all remaining blocks. Returns the number of blocks in the file. */
    long finish() throws IOException {
        if (size > 0 || cipher != null) {
            endBlock(true);
        }
        while (!pending.isEmpty()) {
            out.write(awaitOldest());
        }
        return blocks;
    }

    private void endBlock(boolean isLast) throws IOException {
        byte[] full = block;
        int length = size;
        long index = blocks++;
        FutureTask<byte[]> compressed = new FutureTask<>(() -> compress(full, length, index, isLast));
        compressors.execute(compressed);
        pending.add(compressed);
        block = new byte[BLOCK_BYTES];
        size = 0;
        while (!pending.isEmpty() && (pending.element().isDone() || pending.size() == MAX_PENDING_BLOCKS)) {
            out.write(awaitOldest());
        }
    }

    private byte[] awaitOldest() throws IOException {
        try {
            return Waits.result(pending.remove());
        } catch (ExecutionException e) {
            throw new IOException("a block cannot be compressed: " + e.getCause(), e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the thread was interrupted");
        }
    }

    private byte[] compress(byte[] bytes, int length, long index, boolean isLast) {
        ByteBuffer stored = ByteBuffer.allocate(MAX_STORED_BYTES + 2 * Integer.BYTES);
        Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
        try {
            deflater.setInput(bytes, 0, length);
            deflater.finish();
            int count = 0;
            while (!deflater.finished() && count < MAX_STORED_BYTES) {
                count += deflater.deflate(stored.array(), Integer.BYTES + count, MAX_STORED_BYTES - count);
            }
            if (!deflater.finished()) {
                throw new IllegalStateException(length + " bytes need more than " + count + " after compression");
            }
            if (cipher != null) {
                count = cipher.encrypt(stored.array(), Integer.BYTES, count, index, isLast);
            }
            stored.putInt(count).position(Integer.BYTES + count);
            return BackupFile.withChecksum(stored, id, index);
        } finally {
            deflater.end();
        }
    }
}
