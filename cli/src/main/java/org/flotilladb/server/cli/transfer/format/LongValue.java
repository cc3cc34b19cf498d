package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import org.flotilladb.base.TemporaryFile;

/**
 * A value that its row does not keep on the heap. Immutable, and readable as long as it is reachable.
 *
 * @param file has the value in UTF-8, from {@code startByte} to before {@code endByte}. Null if the reader of the rows keeps no such values
 * @param hash that of the value as a string
 */
public record LongValue(TemporaryFile file, long startByte, long endByte, long lengthChars, int hash) {
    public long sizeBytes() {
        return endByte - startByte;
    }

    /** Omits the first characters, which must be ASCII. */
    public LongValue after(int count) {
        return new LongValue(file, startByte + count, endByte, lengthChars - count, hash);
    }

    public Reader text() {
        return new InputStreamReader(bytes(), StandardCharsets.UTF_8);
    }

    public InputStream bytes() {
        return new InputStream() {
            private long position = startByte;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int count = (int) Math.min(length, endByte - position);
                if (count == 0) {
                    return length == 0 ? 0 : -1;
                }
                position += file.read(position, bytes, offset, count);
                return count;
            }
        };
    }
}
