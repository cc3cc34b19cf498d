package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;

/** Streams a text line by line: it ends with each line, until {@link #nextLine} is called. Used by one thread at a time. */
final class LineReader extends Reader {
    private final Reader text;
    private final char[] buffer = new char[1 << 14];
    private final StringBuilder start = new StringBuilder();
    private int position;
    private int limit;
    private boolean isInLine;

    LineReader(Reader text) {
        this.text = text;
    }

    private boolean hasText() throws IOException {
        if (position == limit) {
            position = 0;
            limit = Math.max(0, text.read(buffer));
        }
        return limit > 0;
    }

    /** Moves from the end of a line to the next one. Returns false at the end of the text. */
    boolean nextLine() throws IOException {
        if (isInLine && hasText() && buffer[position++] == '\r' && hasText() && buffer[position] == '\n') {
            position++;
        }
        isInLine = true;
        start.setLength(0);
        return hasText();
    }

    /** Moves to the end of the line, and returns the line. Of a very long one it returns the start. */
    String finishLine() throws IOException {
        skip(Long.MAX_VALUE);
        return start.toString();
    }

    @Override
    public int read(char[] chars, int offset, int length) throws IOException {
        int end = hasText() ? Math.min(limit, position + length) : position;
        int first = position;
        while (position < end && buffer[position] != '\n' && buffer[position] != '\r') {
            position++;
        }
        int count = position - first;
        System.arraycopy(buffer, first, chars, offset, count);
        start.append(buffer, first, Math.min(count, SourceRow.MAX_HEAP_CHARS - start.length()));
        return count == 0 && length > 0 ? -1 : count;
    }

    /** Leaves the text open for its further lines. */
    @Override
    public void close() {}
}
