package org.flotilladb.driver.csv;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.flotilladb.base.TextEncodings;

/**
 * Converts a text file to UTF-8. Its first bytes determine the encoding; the default is UTF-8. Invalid bytes cause
 * an error.
 */
final class Utf8Stream extends InputStream {
    private static final int BUFFER_BYTES = 1 << 16;

    private final InputStream file;
    private final String name;
    private final CharsetDecoder decoder;
    private final ByteBuffer encoded = ByteBuffer.allocate(BUFFER_BYTES);
    private final CharBuffer text = CharBuffer.allocate(BUFFER_BYTES);
    private ByteBuffer ready = ByteBuffer.allocate(0);
    /** The position in the file of the next byte for the decoder. */
    private long position;

    private boolean ended;

    private Utf8Stream(InputStream file, String name) throws IOException {
        this.file = file;
        this.name = name;
        encoded.limit(0);
        fill();
        decoder = TextEncodings.markedOrUtf8(Arrays.copyOf(encoded.array(), encoded.limit()))
                .newDecoder()
                .onMalformedInput(CodingErrorAction.REPORT)
                .onUnmappableCharacter(CodingErrorAction.REPORT);
    }

    /** @param separated whether the statement defines the separator; otherwise the first lines are checked */
    static InputStream open(InputStream file, String name, boolean separated) throws IOException {
        boolean opened = false;
        try {
            Utf8Stream stream = new Utf8Stream(file, name);
            stream.decode();
            if (!separated) {
                SeparatorCheck.check(
                        StandardCharsets.UTF_8.decode(stream.ready.duplicate()).toString(), name);
            }
            opened = true;
            return stream;
        } finally {
            if (!opened) {
                file.close();
            }
        }
    }

    /** Reads until the buffer is full or the file ends. */
    private void fill() throws IOException {
        encoded.compact();
        while (encoded.hasRemaining() && !ended) {
            int read = file.read(encoded.array(), encoded.position(), encoded.remaining());
            if (read < 0) {
                ended = true;
            } else {
                encoded.position(encoded.position() + read);
            }
        }
        encoded.flip();
    }

    /** Decodes the next part of the text. Returns false at the end of the file. */
    private boolean decode() throws IOException {
        while (!ready.hasRemaining()) {
            fill();
            if (!encoded.hasRemaining()) {
                return false;
            }
            text.clear();
            int before = encoded.position();
            CoderResult result = decoder.decode(encoded, text, ended);
            position += encoded.position() - before;
            if (result.isError()) {
                throw unreadable();
            }
            ready = StandardCharsets.UTF_8.encode(text.flip());
        }
        return true;
    }

    private CsvException unreadable() {
        return new CsvException(name + " is not text in " + decoder.charset() + ": byte 0x"
                + String.format("%02X", encoded.get(encoded.position())) + " at position " + position
                + " belongs to no character. Programs on Windows often write windows-1252; name the encoding: CSVREAD('"
                + name
                + "', NULL, 'charset=windows-1252').");
    }

    @Override
    public int read() throws IOException {
        return decode() ? ready.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!decode()) {
            return -1;
        }
        int count = Math.min(length, ready.remaining());
        ready.get(target, offset, count);
        return count;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
