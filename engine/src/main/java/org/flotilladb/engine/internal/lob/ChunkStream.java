package org.flotilladb.engine.internal.lob;

import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.Cleaner;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.Unreachable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Reads the chunks of a LOB, one at a time. The stream keeps a transaction open until its end or {@link #close}. Until
 * then the chunks exist, even if the row is deleted. Not thread-safe.
 */
final class ChunkStream extends InputStream {
    private final Supplier<KeyTransaction> begin;
    private final byte[] lob;
    private final long sizeBytes;
    private final Reader reader = new Reader();
    private final Cleaner.Cleanable cleanable;
    private long position;
    private byte[] chunk;
    private long chunkNumber = -1;
    private boolean closed;

    /**
     * The transaction of the stream, in a separate object so that it can be ended after an unclosed stream is garbage
     * collected.
     */
    private static final class Reader implements Runnable {
        private KeyTransaction transaction;

        @Override
        public synchronized void run() {
            KeyTransaction ending = transaction;
            transaction = null;
            if (ending != null) {
                ending.rollback();
            }
        }
    }

    ChunkStream(Supplier<KeyTransaction> begin, byte[] lob, long sizeBytes) {
        this.begin = begin;
        this.lob = lob;
        this.sizeBytes = sizeBytes;
        this.cleanable = Unreachable.register(this, reader);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (closed) {
            throw new IOException("The stream is closed.");
        }
        if (length == 0) {
            return 0;
        }
        if (position >= sizeBytes) {
            reader.run();
            return -1;
        }
        load(position / LobStorage.CHUNK_BYTES);
        int at = (int) (position % LobStorage.CHUNK_BYTES);
        int count = Math.min(length, chunk.length - at);
        System.arraycopy(chunk, at, bytes, offset, count);
        position += count;
        return count;
    }

    private void load(long number) throws IOException {
        if (number == chunkNumber) {
            return;
        }
        chunk = null;
        chunkNumber = -1;
        byte[] found;
        try {
            found = fetch(LobKeys.chunk(lob, number));
        } catch (KeySpaceException e) {
            throw new IOException("The LOB cannot be read: " + e.getMessage(), e);
        }
        long expected = Math.min(LobStorage.CHUNK_BYTES, sizeBytes - number * LobStorage.CHUNK_BYTES);
        if (found == null || found.length != expected) {
            throw new IOException(
                    "The LOB no longer exists: its row was deleted or overwritten after it was selected. Read a LOB"
                            + " before the end of the transaction that has selected it.");
        }
        chunk = found;
        chunkNumber = number;
    }

    private byte[] fetch(byte[] key) {
        synchronized (reader) {
            if (reader.transaction == null) {
                reader.transaction = begin.get();
            }
            try {
                return reader.transaction.get(key);
            } catch (KeySpaceException e) {
                reader.run();
                if (e.kind() != FailureKind.CONFLICT) {
                    throw e;
                }
            }
            // The timestamp is older than the safe point. Chunks never change, so a newer timestamp returns the same
            // bytes.
            reader.transaction = begin.get();
            return reader.transaction.get(key);
        }
    }

    @Override
    public long skip(long count) {
        long skipped = Math.max(0, Math.min(count, sizeBytes - position));
        position += skipped;
        return skipped;
    }

    @Override
    public int available() {
        return chunk == null || position / LobStorage.CHUNK_BYTES != chunkNumber
                ? 0
                : chunk.length - (int) (position % LobStorage.CHUNK_BYTES);
    }

    @Override
    public void close() {
        closed = true;
        chunk = null;
        chunkNumber = -1;
        cleanable.clean();
    }
}
