package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.util.HexFormat;

/** Reads a stream of bytes as hexadecimal digits. */
final class HexReader extends Reader {
    private static final int CHUNK_BYTES = 4096;

    private final InputStream bytes;
    private String digits = "";
    private int position;

    HexReader(InputStream bytes) {
        this.bytes = bytes;
    }

    @Override
    public int read(char[] buffer, int offset, int length) throws IOException {
        if (position == digits.length()) {
            digits = HexFormat.of().formatHex(bytes.readNBytes(CHUNK_BYTES));
            position = 0;
        }
        int count = Math.min(length, digits.length() - position);
        digits.getChars(position, position + count, buffer, offset);
        position += count;
        return digits.isEmpty() ? -1 : count;
    }

    @Override
    public void close() throws IOException {
        bytes.close();
    }
}
