package org.flotilladb.server.cli.dump.syntax;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import org.flotilladb.server.cli.common.EncodingOption;

/**
 * Reads the bytes of a dump, counts its lines, and collects the bytes of one token. A dump cannot be read as characters:
 * MySQL writes binary values unchanged into strings. Used by one thread.
 */
final class DumpInput {
    private static final int BUFFER_BYTES = 64 * 1024;
    private static final Charset WINDOWS_1252 = Charset.forName("windows-1252");

    private final InputStream in;
    private final int maxTokenBytes;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private long line = 1;
    private byte[] token = new byte[256];
    private int tokenLength;
    private long tokenLine;
    private Charset charset = StandardCharsets.UTF_8;
    /** The name of the encoding if only its ASCII characters can be read, otherwise null. */
    private String unsupported;

    private boolean hasFixedEncoding;

    DumpInput(InputStream in, int maxTokenBytes) throws IOException {
        this.in = in;
        this.maxTokenBytes = maxTokenBytes;
        if (peek(0) == 0xEF && peek(1) == 0xBB && peek(2) == 0xBF) {
            skip(3);
        }
    }

    long line() {
        return line;
    }

    /** Returns a byte after the current position, or -1 beyond the end. */
    int peek(int offset) throws IOException {
        if (position + offset >= limit) {
            System.arraycopy(buffer, position, buffer, 0, limit - position);
            limit -= position;
            position = 0;
            limit += in.readNBytes(buffer, limit, buffer.length - limit);
            if (offset >= limit) {
                return -1;
            }
        }
        return buffer[position + offset] & 0xFF;
    }

    int read() throws IOException {
        int c = peek(0);
        if (c >= 0) {
            position++;
            line += c == '\n' ? 1 : 0;
        }
        return c;
    }

    void skip(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            read();
        }
    }

    /** Whether the next bytes are those of the text, which has one character for each byte. */
    boolean startsWith(String text) throws IOException {
        for (int i = 0; i < text.length(); i++) {
            if (peek(i) != text.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    boolean accept(String text) throws IOException {
        boolean found = startsWith(text);
        skip(found ? text.length() : 0);
        return found;
    }

    /** Reads up to {@code maxDigits} digits and returns their value, or -1 if there is none. */
    int readDigits(int radix, int maxDigits) throws IOException {
        int value = -1;
        for (int i = 0; i < maxDigits && Character.digit(peek(0), radix) >= 0; i++) {
            value = Math.max(value, 0) * radix + Character.digit(read(), radix);
        }
        return value;
    }

    void beginToken() {
        tokenLength = 0;
        tokenLine = line;
        if (token.length > BUFFER_BYTES) {
            token = new byte[BUFFER_BYTES];
        }
    }

    void append(int c) {
        if (unsupported != null && (c & 0x80) != 0) {
            throw new DumpException(
                    line, "the encoding " + unsupported + " of the dump is not known; " + EncodingOption.ADVICE);
        }
        if (tokenLength >= maxTokenBytes) {
            throw tooLarge(tokenLine);
        }
        if (tokenLength == token.length) {
            token = Arrays.copyOf(token, (int) Math.min(maxTokenBytes, 2L * tokenLength));
        }
        token[tokenLength++] = (byte) c;
    }

    /** Appends buffered bytes, at most up to a backslash, a line break or one of two other bytes. The caller reads the next byte itself. */
    void appendPlain(int stop, int otherStop) {
        int room = unsupported == null ? Math.min(token.length, maxTokenBytes) - tokenLength : 0;
        int end = position + Math.min(limit - position, room);
        int at = position;
        for (; at < end; at++) {
            int c = buffer[at] & 0xFF;
            if (c == stop || c == otherStop || c == '\\' || c == '\n' || c == '\r') {
                break;
            }
        }
        System.arraycopy(buffer, position, token, tokenLength, at - position);
        tokenLength += at - position;
        position = at;
    }

    void append(String text) {
        if (!charset.newEncoder().canEncode(text)) {
            throw new DumpException(
                    line, "a Unicode escape has no character in " + charset + "; create the dump in UTF-8");
        }
        for (byte b : text.getBytes(charset)) {
            append(b);
        }
    }

    DumpException tooLarge(long at) {
        return new DumpException(
                at,
                "a value, row or definition is too large for this heap; check that its quotes are closed, or raise"
                        + " the heap with FLOTILLA_JAVA_OPTS=-Xmx...");
    }

    byte[] tokenBytes() {
        return Arrays.copyOf(token, tokenLength);
    }

    /** Returns the token with one character for each byte. */
    String tokenAscii() {
        return new String(token, 0, tokenLength, StandardCharsets.ISO_8859_1);
    }

    /** Returns the token as text, or null if it is invalid in the encoding of the dump. */
    String tokenText() {
        String text = new String(token, 0, tokenLength, charset);
        if (text.indexOf('\uFFFD') < 0) {
            return text;
        }
        if (charset.equals(WINDOWS_1252)) {
            // MySQL's latin1 has control characters for the five bytes that windows-1252 leaves undefined.
            char[] chars = text.toCharArray();
            for (int i = 0; i < chars.length; i++) {
                chars[i] = chars[i] == '\uFFFD' ? (char) (token[i] & 0xFF) : chars[i];
            }
            return new String(chars);
        }
        return Arrays.equals(text.getBytes(charset), tokenBytes()) ? text : null;
    }

    String requireTokenText() {
        String text = tokenText();
        if (text == null) {
            throw new DumpException(tokenLine, "the text is not in " + charset + "; " + EncodingOption.ADVICE);
        }
        return text;
    }

    void fixEncoding(Charset encoding) {
        charset = encoding;
        hasFixedEncoding = true;
    }

    /** Sets the encoding by its name in the dialect. */
    void encoding(String name, DumpDialect dialect) {
        if (hasFixedEncoding) {
            return;
        }
        String key = name.toLowerCase(Locale.ROOT).replaceAll("[-_]", "");
        String javaName = switch (key) {
            case "utf8", "utf8mb3", "utf8mb4", "unicode", "sqlascii", "ascii", "binary", "default" -> "UTF-8";
            case "latin1" -> dialect == DumpDialect.MYSQL ? "windows-1252" : "ISO-8859-1";
            case "latin2", "latin3", "latin4" -> "ISO-8859-" + key.substring(5);
            case "latin5" -> "ISO-8859-9";
            case "latin7" -> "ISO-8859-13";
            case "latin9" -> "ISO-8859-15";
            case "koi8r", "koi8u" -> "KOI8-" + key.substring(4);
            case "cp850", "cp852", "cp866" -> key;
            case "win866" -> "cp866";
            case "eucjp", "ujis" -> "EUC-JP";
            case "euckr" -> "EUC-KR";
            // In encodings such as Shift JIS and GBK, a byte of a character may equal a backslash.
            default -> key.matches("(win|cp)125\\d") ? "windows-" + key.substring(key.length() - 4) : "";
        };
        // mysqldump also names the encoding of the client that once created a view or a trigger, whose text is mostly
        // ASCII.
        unsupported = javaName.isEmpty() || !Charset.isSupported(javaName) ? name : null;
        charset = unsupported == null ? Charset.forName(javaName) : StandardCharsets.UTF_8;
    }
}
