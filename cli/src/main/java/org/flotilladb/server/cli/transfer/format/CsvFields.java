package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;
import java.io.Writer;

/**
 * Splits CSV into fields, as RFC 4180 defines them. It also accepts any line end, blanks around quotes, and quotes within a field that has none
 * around it. It streams each field, because a field may exceed the heap. Used by one thread at a time.
 */
final class CsvFields {
    /** What a field was like. */
    enum Form {
        /** No quotes. */
        PLAIN,
        /** No quotes around it, but some within. */
        STRAY_QUOTE,
        QUOTED,
        /** The text ends within its quotes. */
        UNCLOSED,
        /** Its closing quote is followed by text. */
        MALFORMED
    }

    private final Reader text;
    private final char separator;
    /** -1 if quotes are ordinary characters. */
    private final int quote;

    private final char[] buffer = new char[1 << 14];
    private int position;
    private int limit;
    private long line = 1;

    CsvFields(Reader text, char separator, boolean hasQuotes) {
        this.text = text;
        this.separator = separator;
        this.quote = hasQuotes ? '"' : -1;
    }

    /** The line of the next character. */
    long line() {
        return line;
    }

    boolean hasEnded() throws IOException {
        return peek() < 0;
    }

    /** Returns the next character without consuming it, or -1. */
    private int peek() throws IOException {
        if (position == limit) {
            position = 0;
            limit = Math.max(0, text.read(buffer));
        }
        return limit == 0 ? -1 : buffer[position];
    }

    private boolean accept(int c) throws IOException {
        boolean isNext = c >= 0 && peek() == c;
        position += isNext ? 1 : 0;
        return isNext;
    }

    private boolean isAtBlank() throws IOException {
        return peek() >= 0 && peek() != separator && CsvText.isBlank(buffer[position]);
    }

    private boolean isAtEndOfField() throws IOException {
        int c = peek();
        return c < 0 || c == separator || c == '\n' || c == '\r';
    }

    /**
     * Reads the usual field in one step: it has no quote, and ends within the buffer. Otherwise it reads nothing, and returns null.
     *
     * @param maxChars of the field
     */
    String readPlain(long maxChars) {
        int end = endOfPart(separator);
        if (end == limit || buffer[end] == quote || end - position > maxChars) {
            return null;
        }
        String value = new String(buffer, position, end - position);
        position = end;
        return value;
    }

    /** Returns the position of the next stop, quote or line end, or the end of the buffer. */
    private int endOfPart(int stop) {
        char[] chars = buffer;
        // Digits and letters pass with one comparison.
        int highest = Math.max(stop, '"');
        for (int at = position, end = limit; at < end; at++) {
            char c = chars[at];
            if (c <= highest && (c == stop || c == quote || c == '\n' || c == '\r')) {
                return at;
            }
        }
        return limit;
    }

    /** Reads up to the separator or the end of the row. */
    Form readField(RowBuffer value) throws IOException {
        while (isAtBlank()) {
            value.write(buffer, position++, 1);
        }
        if (accept(quote)) {
            value.discardValue();
            return readQuoted(value);
        }
        Form form = Form.PLAIN;
        for (copyUntil(separator, value); accept(quote); copyUntil(separator, value)) {
            value.write(quote);
            form = Form.STRAY_QUOTE;
        }
        return form;
    }

    private Form readQuoted(Writer value) throws IOException {
        while (true) {
            copyUntil(quote, value);
            if (hasEnded()) {
                return Form.UNCLOSED;
            }
            char c = buffer[position++];
            if (c == quote && !accept(quote)) {
                break;
            }
            value.write(c);
            line += c == '\n' || (c == '\r' && peek() != '\n') ? 1 : 0;
        }
        while (isAtBlank()) {
            position++;
        }
        return isAtEndOfField() ? Form.QUOTED : Form.MALFORMED;
    }

    /** Also stops at a quote, a line end and the end of the text. */
    private void copyUntil(int stop, Writer value) throws IOException {
        while (!hasEnded()) {
            int start = position;
            position = endOfPart(stop);
            value.write(buffer, start, position - start);
            if (position < limit) {
                return;
            }
        }
    }

    /** Reads what follows a field, and returns whether the row has another one. */
    boolean readSeparator() throws IOException {
        if (accept(separator)) {
            return true;
        }
        accept('\r');
        accept('\n');
        line++;
        return false;
    }
}
