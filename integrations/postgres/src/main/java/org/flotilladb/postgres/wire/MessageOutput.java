package org.flotilladb.postgres.wire;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** Writes messages through a buffer of a fixed size, so a slow client slows down its result. Only {@link #stalledNs} is for other threads. */
public final class MessageOutput {
    private static final int MAX_ERROR_CHARS = 4000;

    private final OutputStream out;
    private final ByteBuffer buffer = ByteBuffer.allocate(32 << 10);
    private volatile long writeStartNs;
    private volatile boolean isWriting;

    public MessageOutput(OutputStream out) {
        this.out = out;
    }

    public void send(char type) throws IOException {
        header(type, 0);
    }

    public void send(char type, MessageBody body) throws IOException {
        byte[] bytes = body.toBytes();
        header(type, bytes.length);
        put(bytes);
    }

    /** @param values an element is null for SQL's NULL */
    public void row(byte[][] values) throws IOException, PgException {
        long sizeBytes = Short.BYTES;
        for (byte[] value : values) {
            sizeBytes += Integer.BYTES + (value == null ? 0L : value.length);
        }
        if (sizeBytes > 1 << 30) {
            throw new PgException("54000", "a row has more than 1 GB: select fewer columns");
        }
        header('D', (int) sizeBytes);
        room(Short.BYTES).putShort((short) values.length);
        for (byte[] value : values) {
            room(Integer.BYTES).putInt(value == null ? -1 : value.length);
            if (value != null) {
                put(value);
            }
        }
    }

    public void warning(String state, String message) throws IOException {
        send('N', report("WARNING", state, message).int8(0));
    }

    /** Sends the error at once. */
    public void error(PgException e) throws IOException {
        MessageBody report = report(e.isFatal() ? "FATAL" : "ERROR", e.getSQLState(), String.valueOf(e.getMessage()));
        if (PgException.STALE_PLAN.equals(e.getMessage())) {
            // pgjdbc recognizes the error by the routine that reports it in PostgreSQL.
            report.int8('R').string("RevalidateCachedQuery");
        }
        send('E', report.int8(0));
        flush();
    }

    private static MessageBody report(String severity, String state, String message) {
        return new MessageBody()
                .int8('S')
                .string(severity)
                .int8('V')
                .string(severity)
                .int8('C')
                .string(state)
                .int8('M')
                .string(message.substring(0, Math.min(message.length(), MAX_ERROR_CHARS)));
    }

    public void flush() throws IOException {
        writeStartNs = System.nanoTime();
        isWriting = true;
        try {
            out.write(buffer.array(), 0, buffer.position());
        } finally {
            isWriting = false;
            buffer.clear();
        }
    }

    /** How long the present write has waited for the client. */
    public long stalledNs() {
        return isWriting ? System.nanoTime() - writeStartNs : 0;
    }

    private void header(char type, int bodyBytes) throws IOException {
        room(1 + Integer.BYTES).put((byte) type).putInt(Integer.BYTES + bodyBytes);
    }

    private void put(byte[] bytes) throws IOException {
        for (int done = 0; done < bytes.length; ) {
            int count = Math.min(bytes.length - done, room(1).remaining());
            buffer.put(bytes, done, count);
            done += count;
        }
    }

    private ByteBuffer room(int sizeBytes) throws IOException {
        if (buffer.remaining() < sizeBytes) {
            flush();
        }
        return buffer;
    }
}
