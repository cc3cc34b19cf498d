package org.flotilladb.postgres.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A message of a client, whose fields are read in their order. A field that exceeds the message is an error. Used by one thread. */
public final class ClientMessage {
    private final char type;
    private final ByteBuffer body;

    public ClientMessage(char type, byte[] body) {
        this.type = type;
        this.body = ByteBuffer.wrap(body);
    }

    public char type() {
        return type;
    }

    public int sizeBytes() {
        return body.capacity();
    }

    public int int8() throws PgException {
        return with(1).get() & 0xff;
    }

    /** Without a sign. */
    public int int16() throws PgException {
        return with(2).getShort() & 0xffff;
    }

    public int int32() throws PgException {
        return with(4).getInt();
    }

    /** Reads the number of the following fields, each of which has at least this size. */
    public int count(int fieldBytes) throws PgException {
        int count = int16();
        with(count * fieldBytes);
        return count;
    }

    /** Reads a length and its bytes. Returns null for SQL's NULL. */
    public byte @Nullable [] value() throws PgException {
        int sizeBytes = int32();
        if (sizeBytes == -1) {
            return null;
        }
        with(sizeBytes);
        byte[] value = new byte[sizeBytes];
        body.get(value);
        return value;
    }

    /** Reads a string that ends with a zero byte. */
    public String string() throws PgException {
        int start = body.position();
        while (int8() != 0) {
            // Finds the end.
        }
        return utf8(body.array(), start, body.position() - start - 1);
    }

    public void end() throws PgException {
        if (body.hasRemaining()) {
            throw malformed();
        }
    }

    /** Refuses invalid bytes, which the constructor of String would replace. */
    public static String utf8(byte[] bytes, int start, int length) throws PgException {
        String text = new String(bytes, start, length, UTF_8);
        if (text.indexOf(0xFFFD) >= 0) {
            byte[] again = text.getBytes(UTF_8);
            if (!Arrays.equals(again, 0, again.length, bytes, start, start + length)) {
                throw new PgException("22021", "a string is not valid UTF-8: set the client's encoding to UTF8");
            }
        }
        return text;
    }

    private ByteBuffer with(int sizeBytes) throws PgException {
        if (sizeBytes < 0 || body.remaining() < sizeBytes) {
            throw malformed();
        }
        return body;
    }

    private static PgException malformed() {
        return new PgException(
                "08P01", "a message or value does not fit its length: use a client for PostgreSQL's protocol 3");
    }
}
