package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;
import java.io.Writer;

/** Writes CSV that {@code import} reads back exactly. Values are streams, so that a LOB may exceed the heap. */
public final class CsvOutput {
    /** All separators that import detects, so that it cannot choose a wrong one. */
    private static final String NEEDS_QUOTES = ",;|\t\"\r\n";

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
            text(text, null);
        } else {
            value(text);
        }
    }

    /**
     * Writes a text in quotes.
     *
     * @param rest the characters after {@code start}, or null
     */
    public void text(String start, Reader rest) throws IOException {
        begin(true);
        out.write(guardsFormulas && CsvText.needsApostrophe(start) ? "\"'" : "\"");
        out.write(start.replace("\"", "\"\""));
        if (rest != null) {
            char[] buffer = new char[8192];
            for (int count = rest.read(buffer); count >= 0; count = rest.read(buffer)) {
                out.write(new String(buffer, 0, count).replace("\"", "\"\""));
            }
        }
        out.write('"');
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
