package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.io.Writer;
import java.nio.CharBuffer;

/** Writes CSV that {@code import} reads back exactly. Values are streams, so that a LOB may exceed the heap. */
public final class CsvOutput {
    /** All separators that import detects, so that it cannot choose a wrong one. */
    private static final String NEEDS_QUOTES = ",;|\t\"\r\n";

    private static final int PART_CHARS = 1024;

    private final Writer out;
    private final char separator;
    private final boolean guardsFormulas;
    private int fields;
    private boolean hasValue;

    public CsvOutput(Writer out, char separator, boolean guardsFormulas) {
        this.out = out;
        this.separator = separator;
        this.guardsFormulas = guardsFormulas;
    }

    /** Writes a text of a user, or NULL. */
    public void text(String text) throws IOException {
        if (text != null && guardsFormulas && CsvText.needsApostrophe(text)) {
            text("", new StringReader(text));
        } else {
            value(text);
        }
    }

    /** Writes a text of any length in quotes, after a prefix that needs no escapes. */
    public void text(String prefix, Reader text) throws IOException {
        begin(true);
        CharBuffer part = CharBuffer.allocate(PART_CHARS).put(prefix);
        boolean hasMore = fill(part, text);
        out.write(guardsFormulas && CsvText.needsApostrophe(part.toString()) ? "\"'" : "\"");
        out.write(part.toString().replace("\"", "\"\""));
        while (hasMore) {
            hasMore = fill(part.clear(), text);
            out.write(part.toString().replace("\"", "\"\""));
        }
        out.write('"');
    }

    /** Leaves the buffer ready to be read, and returns false at the end of the text. */
    private static boolean fill(CharBuffer part, Reader text) throws IOException {
        int count = 0;
        while (count >= 0 && part.hasRemaining()) {
            count = text.read(part);
        }
        part.flip();
        return count >= 0;
    }

    /** Writes a value that cannot be a formula, such as a negative number, or NULL. */
    public void value(String text) throws IOException {
        begin(text != null);
        if (text != null) {
            out.write(needsQuotes(text) ? '"' + text.replace("\"", "\"\"") + '"' : text);
        }
    }

    private boolean needsQuotes(String text) {
        if (text.isEmpty()
                || text.equals(CsvText.NULL)
                || CsvText.isBlank(text.charAt(0))
                || CsvText.isBlank(text.charAt(text.length() - 1))) {
            return true;
        }
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == separator || NEEDS_QUOTES.indexOf(c) >= 0) {
                return true;
            }
        }
        return false;
    }

    private void begin(boolean isValue) throws IOException {
        if (fields++ > 0) {
            out.write(separator);
        }
        hasValue |= isValue;
    }

    public void endRow() throws IOException {
        out.write(hasValue ? "\n" : CsvText.NULL + "\n");
        fields = 0;
        hasValue = false;
    }
}
