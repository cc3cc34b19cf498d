package org.flotilladb.server.cli.shell;

import java.io.IOException;
import java.io.Reader;
import java.util.function.BooleanSupplier;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.server.cli.common.CliException;

/**
 * Splits a script into statements. Reads only to the end of the statement that it returns. So a program that writes to a
 * pipe receives the result of a statement before it sends the next one. Not safe for use by several threads.
 */
public final class StatementSplitter {
    /** Some editors write it at the start of a file. */
    private static final int BYTE_ORDER_MARK = 0xFEFF;

    private final Reader in;
    private final long maxChars;
    private int line = 1;
    private boolean first = true;

    public StatementSplitter(Reader in) {
        this(in, SqlScanner.maxStatementChars());
    }

    StatementSplitter(Reader in, long maxChars) {
        this.in = in;
        this.maxChars = maxChars;
    }

    /** A statement without its semicolon, and the number of its first line, from 1. */
    public record Statement(String sql, int line) {}

    /** Whether each statement in the text ends with {@code ;} and each quote and comment is closed. */
    public static boolean isComplete(String text) {
        SqlScanner scanner = new SqlScanner();
        text.chars().forEach(c -> scanner.accept((char) c));
        String code = SqlScanner.code(text);
        return !scanner.isOpen() && code.substring(code.lastIndexOf(';') + 1).isBlank();
    }

    /** Returns the next statement, or null at the end. Skips statements that contain only white space and comments. */
    public Statement next() throws IOException {
        return next(() -> true);
    }

    /**
     * Like {@link #next()}, for a caller that has postponed statements.
     *
     * @param beforeWait runs before each read that may wait for input. If it returns false, this method returns null
     */
    Statement next(BooleanSupplier beforeWait) throws IOException {
        int c;
        do {
            SqlScanner scanner = new SqlScanner();
            StringBuilder text = new StringBuilder();
            while (true) {
                if (!in.ready() && !beforeWait.getAsBoolean()) {
                    return null;
                }
                c = read();
                if (c < 0 || (scanner.accept((char) c) && c == ';')) {
                    break;
                }
                if (text.length() == maxChars) {
                    throw new CliException(
                            "the statement in line " + (line + lines(leadingBlanks(text))) + " " + SqlScanner.TOO_LONG);
                }
                text.append((char) c);
            }
            String code = SqlScanner.code(text.toString());
            int start = code.length() - code.stripLeading().length();
            int startLine = line + lines(text.substring(0, start));
            line += lines(text);
            if (start < code.length()) {
                return new Statement(text.toString().strip(), startLine);
            }
        } while (c >= 0);
        return null;
    }

    /** Returns the white space and the comments before a statement. */
    private static CharSequence leadingBlanks(StringBuilder text) {
        String code = SqlScanner.code(text.toString());
        return code.isBlank()
                ? ""
                : text.subSequence(0, code.length() - code.stripLeading().length());
    }

    private static int lines(CharSequence text) {
        return (int) text.chars().filter(c -> c == '\n').count();
    }

    private int read() throws IOException {
        int c = in.read();
        if (first && c == BYTE_ORDER_MARK) {
            c = in.read();
        }
        first = false;
        return c;
    }
}
