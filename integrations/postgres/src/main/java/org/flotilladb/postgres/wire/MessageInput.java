package org.flotilladb.postgres.wire;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** Splits the bytes of a client into messages. It checks each length before it takes the memory. Used by one thread. */
public final class MessageInput {
    public static final int MAX_LOGIN_BYTES = 10_000;
    public static final int MAX_MESSAGE_BYTES = 16 << 20;

    /** The body, and the strings or values that are made of it. */
    private static final int COPIES = 3;

    private static final int HEADER_BYTES = 5;

    private final InputStream in;
    private final MemoryAccount memory;
    private final ByteBuffer buffer = ByteBuffer.allocate(16 << 10).limit(0);

    public MessageInput(InputStream in, MemoryAccount memory) {
        this.in = in;
        this.memory = memory;
    }

    /** Reads a message before the login, which has no type. */
    public ClientMessage readStartup() throws IOException, PgException {
        return body('\0', MAX_LOGIN_BYTES);
    }

    /** The memory of the message is borrowed from the account. Each error is fatal, because the next message cannot be found. */
    public ClientMessage read(int maxBytes) throws IOException, PgException {
        fill(1);
        return body((char) (buffer.get() & 0xff), maxBytes);
    }

    private ClientMessage body(char type, int maxBytes) throws IOException, PgException {
        fill(Integer.BYTES);
        long sizeBytes = Integer.toUnsignedLong(buffer.getInt()) - Integer.BYTES;
        if (sizeBytes < 0) {
            throw PgException.fatal(
                    "08P01", "a message has an invalid length: use a client for PostgreSQL's protocol 3");
        }
        if (sizeBytes > maxBytes) {
            throw PgException.fatal(
                    "54000",
                    "a message has " + sizeBytes + " bytes, and the limit is " + maxBytes + ": send less at a time");
        }
        try {
            memory.borrow(COPIES * sizeBytes);
        } catch (PgException e) {
            throw PgException.fatal("53200", String.valueOf(e.getMessage()));
        }
        byte[] body = new byte[(int) sizeBytes];
        int buffered = Math.min(body.length, buffer.remaining());
        buffer.get(body, 0, buffered);
        if (in.readNBytes(body, buffered, body.length - buffered) < body.length - buffered) {
            throw new EOFException();
        }
        return new ClientMessage(type, body);
    }

    public boolean hasBufferedBytes() {
        return buffer.hasRemaining();
    }

    /**
     * Whether Sync follows before any message that could run a statement. It waits for the next message only, because a client
     * expects no response before it has sent Sync or Flush.
     */
    public boolean isSyncNext() throws IOException {
        fill(1);
        long at = buffer.position();
        while (at + HEADER_BYTES <= buffer.limit() && (buffer.get((int) at) == 'C' || buffer.get((int) at) == 'H')) {
            at += 1 + Integer.toUnsignedLong(buffer.getInt((int) at + 1));
        }
        return at < buffer.limit() && buffer.get((int) at) == 'S';
    }

    private void fill(int sizeBytes) throws IOException {
        while (buffer.remaining() < sizeBytes) {
            buffer.compact();
            int count = in.read(buffer.array(), buffer.position(), buffer.remaining());
            buffer.position(buffer.position() + Math.max(0, count)).flip();
            if (count < 0) {
                throw new EOFException();
            }
        }
    }
}
