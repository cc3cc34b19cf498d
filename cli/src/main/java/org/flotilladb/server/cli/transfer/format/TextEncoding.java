package org.flotilladb.server.cli.transfer.format;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;

/** Finds the encoding of a file, and checks all its bytes, so that no character is replaced. Stateless. */
public final class TextEncoding {
    public static final Charset WESTERN = Charset.forName("windows-1252");

    private static final int BUFFER_BYTES = 1 << 16;

    /** Western words rarely have so many adjacent letters outside ASCII. Words of other scripts mostly do. */
    private static final int FOREIGN_RUN_BYTES = 3;

    private TextEncoding() {}

    /** @param given the value of {@code --encoding}, or null */
    public static Charset of(SourceFile file, String given) throws IOException {
        Charset stated = given != null ? named(given) : file.markedEncoding();
        Charset first = stated != null ? stated : StandardCharsets.UTF_8;
        Flaw flaw = firstFlaw(file, first);
        if (flaw == null) {
            return first;
        }
        if (stated != null || flaw.followsNonAscii) {
            throw new CliException("line " + flaw.line + " has bytes that are not " + first
                    + "; correct this line, or name the encoding of the file with --encoding");
        }
        if (hasForeignWords(file) || firstFlaw(file, WESTERN) != null) {
            throw new CliException("line " + flaw.line + " is not UTF-8, and the file does not look like " + WESTERN
                    + "; name its encoding, for example --encoding windows-1251, GBK or Shift_JIS");
        }
        return WESTERN;
    }

    public static Charset named(String name) {
        try {
            return Charset.forName(name);
        } catch (IllegalArgumentException e) {
            throw new UsageException(
                    "there is no encoding '" + name + "'; examples are UTF-8, UTF-16, windows-1252 and Shift_JIS");
        }
    }

    private record Flaw(long line, boolean followsNonAscii) {}

    private static Flaw firstFlaw(SourceFile file, Charset charset) throws IOException {
        CharsetDecoder decoder = charset.newDecoder();
        ByteBuffer bytes = ByteBuffer.allocate(BUFFER_BYTES);
        CharBuffer chars = CharBuffer.allocate((int) Math.ceil(BUFFER_BYTES * decoder.maxCharsPerByte()));
        long validChars = 0;
        try (InputStream in = file.open()) {
            for (boolean isEnd = false; !isEnd; bytes.compact()) {
                int count = in.read(bytes.array(), bytes.position(), bytes.remaining());
                isEnd = count < 0;
                bytes.position(bytes.position() + Math.max(0, count)).flip();
                CoderResult result = decoder.decode(bytes, chars.clear(), isEnd);
                validChars += chars.position();
                if (result.isError()) {
                    return flawAfter(file, charset, validChars);
                }
            }
        }
        return null;
    }

    /** Counts lines in a second pass, which a valid file does not need. */
    private static Flaw flawAfter(SourceFile file, Charset charset, long validChars) throws IOException {
        long line = 1;
        boolean hasNonAscii = false;
        try (Reader in = new BufferedReader(new InputStreamReader(file.open(), charset))) {
            int previous = 0;
            for (long i = 0; i < validChars; i++) {
                int c = in.read();
                line += c == '\r' || (c == '\n' && previous != '\r') ? 1 : 0;
                hasNonAscii |= c > 127;
                previous = c;
            }
        }
        return new Flaw(line, hasNonAscii);
    }

    /** Also finds UTF-8 after the first flaw: its usual first bytes, followed by a continuation byte. */
    private static boolean hasForeignWords(SourceFile file) throws IOException {
        byte[] bytes = new byte[BUFFER_BYTES];
        int run = 0;
        int previous = 0;
        try (InputStream in = file.open()) {
            for (int count = in.read(bytes); count >= 0; count = in.read(bytes)) {
                for (int i = 0; i < count; i++) {
                    int b = bytes[i] & 0xff;
                    run = b < 128 ? 0 : b == previous ? run : run + 1;
                    if (run >= FOREIGN_RUN_BYTES || ((previous == 0xc2 || previous == 0xc3) && b >> 6 == 2)) {
                        return true;
                    }
                    previous = b;
                }
            }
        }
        return false;
    }
}
