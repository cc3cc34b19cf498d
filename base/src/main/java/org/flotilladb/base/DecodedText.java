package org.flotilladb.base;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The text of a user's file. Its encoding is that of its byte order mark, else the one that the user has named, else UTF-8. Nothing is guessed, and
 * no character is replaced: reading throws {@link UndecodableException} instead. Used by one thread at a time.
 */
public final class DecodedText extends Reader {
    /** The mark of UTF-32LE begins with that of UTF-16LE. */
    private static final List<Charset> MARKED = List.of(
            StandardCharsets.UTF_8,
            StandardCharsets.UTF_32LE,
            StandardCharsets.UTF_32BE,
            StandardCharsets.UTF_16LE,
            StandardCharsets.UTF_16BE);

    /** Stands for invalid bytes, whose place the decoder's own exception would hide. Valid text has it only after the first half of a pair. */
    private static final char INVALID = '\udfff';

    private final Reader in;
    private final Charset charset;
    /** UTF-16 without a mark may be valid UTF-8, with zeros between its letters. So the first line must have none. */
    private boolean rejectsZero;

    private long line = 1;

    /** Of the last call. */
    private char last;

    /** Its message names the line and the encoding. The caller adds how to name another one. */
    public static final class UndecodableException extends IOException {
        private static final long serialVersionUID = 1L;

        private UndecodableException(long line, Charset charset) {
            super("line " + line + " is not in " + charset);
        }
    }

    /** Like {@link #of}, but ignores a byte order mark, as H2 does. */
    public DecodedText(InputStream bytes, @Nullable Charset named) {
        charset = Objects.requireNonNullElse(named, StandardCharsets.UTF_8);
        rejectsZero = named == null;
        in = new InputStreamReader(
                bytes,
                charset.newDecoder()
                        .onMalformedInput(CodingErrorAction.REPLACE)
                        .onUnmappableCharacter(CodingErrorAction.REPLACE)
                        .replaceWith(String.valueOf(INVALID)));
    }

    /** Skips the byte order mark. It waits for no further byte of a pipe than the mark needs. */
    public static DecodedText of(InputStream bytes, @Nullable Charset named) throws IOException {
        InputStream in = new BufferedInputStream(bytes);
        for (Charset marked : MARKED) {
            if (skips(in, "\ufeff".getBytes(marked))) {
                return new DecodedText(in, marked);
            }
        }
        return new DecodedText(in, named);
    }

    private static boolean skips(InputStream in, byte[] mark) throws IOException {
        in.mark(mark.length);
        for (byte each : mark) {
            if (in.read() != Byte.toUnsignedInt(each)) {
                in.reset();
                return false;
            }
        }
        return true;
    }

    public Charset charset() {
        return charset;
    }

    @Override
    public int read(char[] buffer, int offset, int length) throws IOException {
        int count = in.read(buffer, offset, length);
        for (int i = offset; i < offset + count; i++) {
            char c = buffer[i];
            if (c <= '\r' || c == INVALID) {
                check(c, i == offset ? last : buffer[i - 1]);
            }
        }
        last = count > 0 ? buffer[offset + count - 1] : last;
        return count;
    }

    private void check(char c, char previous) throws UndecodableException {
        if ((c == INVALID && !Character.isHighSurrogate(previous)) || (c == 0 && rejectsZero)) {
            throw new UndecodableException(line, charset);
        }
        if (c == '\r' || (c == '\n' && previous != '\r')) {
            line++;
            rejectsZero &= previous == 0;
        }
    }

    @Override
    public boolean ready() throws IOException {
        return in.ready();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
