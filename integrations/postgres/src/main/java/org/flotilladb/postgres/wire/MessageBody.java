package org.flotilladb.postgres.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import org.jspecify.annotations.Nullable;

/** Collects the fields of a message or of a binary value. */
public final class MessageBody {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    public MessageBody int8(int value) {
        bytes.write(value);
        return this;
    }

    public MessageBody int16(int value) {
        return int8(value >> 8).int8(value);
    }

    public MessageBody int32(int value) {
        return int16(value >> 16).int16(value);
    }

    /** A zero within the text would end the field early, so it is replaced. */
    public MessageBody string(String text) {
        bytes.writeBytes(text.replace('\0', '?').getBytes(UTF_8));
        return int8(0);
    }

    /** Adds a length and its bytes, or SQL's NULL. */
    public MessageBody value(byte @Nullable [] value) {
        if (value == null) {
            return int32(-1);
        }
        int32(value.length);
        bytes.writeBytes(value);
        return this;
    }

    public byte[] toBytes() {
        return bytes.toByteArray();
    }
}
