package org.flotilladb.server.cli.transfer.types;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Reads hexadecimal digits as bytes, and throws an IllegalArgumentException for anything else. Used by one thread at a time. */
final class HexInput extends InputStream {
    private static final int MAX_PART_BYTES = 1 << 15;

    private final InputStream digits;

    HexInput(InputStream digits) {
        this.digits = digits;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        byte[] text = digits.readNBytes(2 * Math.min(length, MAX_PART_BYTES));
        byte[] part = HexFormat.of().parseHex(new String(text, StandardCharsets.US_ASCII));
        System.arraycopy(part, 0, bytes, offset, part.length);
        return part.length == 0 && length > 0 ? -1 : part.length;
    }
}
