package org.flotilladb.server.cli.shell.output;

import java.io.IOException;
import java.io.PrintStream;
import java.io.Writer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes the text of one result, and passes it on line by line. It throws {@link EndedException} when the user has
 * cancelled or the reader has left, so no format needs to check this. Used by one thread.
 */
final class LineOutput extends Writer {
    /** The width of a file or a pipe. */
    static final int UNLIMITED = 1 << 24;

    private static final int MAX_PENDING_CHARS = 8192;

    private final PrintStream out;
    private final BooleanSupplier cancelled;
    private final boolean isTerminal;
    private final boolean hasColors;
    private final int columns;
    private final StringBuilder pending = new StringBuilder();
    private boolean inLine;

    /** The rest of the result is not wanted. */
    static final class EndedException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    /** @param screen null if the stream is a file or a pipe */
    LineOutput(PrintStream out, @Nullable ShellScreen screen, BooleanSupplier cancelled) {
        this.out = out;
        this.cancelled = cancelled;
        this.isTerminal = screen != null;
        this.hasColors = screen != null && screen.hasColors();
        this.columns = screen == null ? UNLIMITED : screen.columns();
    }

    int columns() {
        return columns;
    }

    String bold(String text) {
        return hasColors ? "\033[1m" + text + "\033[0m" : text;
    }

    String faint(String text) {
        return hasColors ? "\033[2m" + text + "\033[0m" : text;
    }

    /** Writes a line that may have colors. The caller has escaped the text of users. */
    void styledLine(CharSequence line) throws IOException {
        pending.append(line).append('\n');
        flush();
    }

    void heading(String text) throws IOException {
        styledLine(bold(ScreenText.harmless(text)));
    }

    void line(String text) throws IOException {
        write(text + "\n");
    }

    @Override
    public void write(char[] chars, int offset, int length) throws IOException {
        if (isTerminal) {
            pending.append(ScreenText.harmless(new String(chars, offset, length)));
        } else {
            pending.append(chars, offset, length);
        }
        if (length > 0 && (chars[offset + length - 1] == '\n' || pending.length() >= MAX_PENDING_CHARS)) {
            flush();
        }
    }

    @Override
    public void flush() throws IOException {
        if (pending.isEmpty()) {
            return;
        }
        if (cancelled.getAsBoolean()) {
            throw new EndedException();
        }
        inLine = pending.charAt(pending.length() - 1) != '\n';
        out.append(pending);
        pending.setLength(0);
        // This also flushes the stream.
        if (out.checkError()) {
            throw new EndedException();
        }
    }

    /** Ends a line that an error or Ctrl-C has interrupted. The stream stays open. */
    @Override
    public void close() {
        if (inLine) {
            out.print('\n');
        }
    }
}
