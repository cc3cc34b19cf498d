package org.flotilladb.server.cli.shell;

import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.server.cli.common.CliException;

/**
 * Splits a script into statements and commands of the shell. Reads only to the end of the statement that it returns. So a program that writes to a
 * pipe receives the result of a statement before it sends the next one. Not safe for use by several threads.
 */
public final class StatementSplitter {
    /** Some editors write it at the start of a file. */
    private static final int BYTE_ORDER_MARK = 0xFEFF;

    private static final Set<String> STATEMENT_ENDS = Set.of("\\g", "\\gx", "\\G");

    private final Reader in;
    private final long maxChars;
    private boolean isTyped;
    private int line = 1;

    /** The character that is dropped if it comes next. */
    private int ignored = -1;

    /** The script has ended within a comment or a quote. */
    static final class UnclosedException extends CliException {
        private static final long serialVersionUID = 1L;

        UnclosedException(String message) {
            super(message);
        }
    }

    public StatementSplitter(Reader in) {
        this(in, SqlScanner.maxStatementChars());
    }

    StatementSplitter(Reader in, long maxChars) {
        this.in = in;
        this.maxChars = maxChars;
    }

    /**
     * At the prompt, any command may follow a statement without a semicolon. In a script only {@code \g} may, because such a
     * backslash may belong to a literal of another database.
     */
    static StatementSplitter ofTyped(Reader in) {
        StatementSplitter splitter = new StatementSplitter(in);
        splitter.isTyped = true;
        return splitter;
    }

    /**
     * A statement without its semicolon, or a command.
     *
     * @param sql before a command, the text that no semicolon has ended; mostly empty
     * @param line the number of the first line, from 1
     * @param command the text from a backslash or dot to the end of the line, or null
     */
    public record Statement(String sql, int line, String command) {}

    /** Whether typed text needs no further line: each statement in it has ended, and each quote and comment is closed. */
    public static boolean isComplete(String text) {
        // The mark becomes a statement of its own only if nothing before it is open.
        StatementSplitter splitter = ofTyped(new StringReader(text + "\n?"));
        try {
            Statement last = null;
            for (Statement next = splitter.next(); next != null; next = splitter.next()) {
                last = next;
            }
            return last != null && SqlScanner.code(last.sql).strip().equals("?");
        } catch (UnclosedException e) {
            return false;
        } catch (CliException e) {
            // The statement is too long, which its execution reports.
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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
            boolean hasCode = false;
            int backslashAt = -1;
            String command = null;
            while (true) {
                if (!in.ready() && !beforeWait.getAsBoolean()) {
                    return null;
                }
                c = read();
                if (c == BYTE_ORDER_MARK && !scanner.isOpen()) {
                    // Files that were joined with cat have one each.
                    continue;
                }
                boolean isCode = c >= 0 && scanner.accept((char) c);
                if (backslashAt >= 0 && endsLine(c)) {
                    if (STATEMENT_ENDS.contains(text.substring(backslashAt).strip())) {
                        command = text.substring(backslashAt);
                        text.setLength(backslashAt);
                        skipLineFeedAfter(c);
                        break;
                    }
                    backslashAt = -1;
                }
                if (c < 0 && scanner.isOpen()) {
                    throw new UnclosedException(
                            SqlScanner.unclosed(text.toString(), line).orElseThrow());
                }
                if (c < 0 || (isCode && c == ';')) {
                    break;
                }
                if (isCode && (c == '\\' || c == '.')) {
                    hasCode = hasCode || !SqlScanner.code(text.toString()).isBlank();
                    if (!hasCode || (isTyped && c == '\\')) {
                        command = (char) c + restOfLine();
                        break;
                    }
                    backslashAt = c == '\\' ? text.length() : -1;
                }
                if (text.length() == maxChars) {
                    throw new CliException("the statement in line "
                            + (line + SqlScanner.lineBreaks(leadingBlanks(text))) + " " + SqlScanner.TOO_LONG);
                }
                text.append((char) c);
            }
            String code = SqlScanner.code(text.toString());
            int start = code.length() - code.stripLeading().length();
            int startLine = line + SqlScanner.lineBreaks(text.substring(0, start));
            line += SqlScanner.lineBreaks(text) + (command == null ? 0 : 1);
            if (start < code.length() || command != null) {
                return new Statement(start < code.length() ? text.toString().strip() : "", startLine, command);
            }
        } while (c >= 0);
        return null;
    }

    private String restOfLine() throws IOException {
        StringBuilder text = new StringBuilder();
        int c = read();
        for (; !endsLine(c); c = read()) {
            if (text.length() == maxChars) {
                throw new CliException("the command in line " + line + " " + SqlScanner.TOO_LONG);
            }
            text.append((char) c);
        }
        skipLineFeedAfter(c);
        return text.toString();
    }

    private static boolean endsLine(int c) {
        return c < 0 || c == '\n' || c == '\r';
    }

    private void skipLineFeedAfter(int c) {
        ignored = c == '\r' ? '\n' : -1;
    }

    /** Returns the white space and the comments before a statement. */
    private static CharSequence leadingBlanks(StringBuilder text) {
        String code = SqlScanner.code(text.toString());
        return code.isBlank()
                ? ""
                : text.subSequence(0, code.length() - code.stripLeading().length());
    }

    private int read() throws IOException {
        int c = in.read();
        if (c >= 0 && c == ignored) {
            c = in.read();
        }
        ignored = -1;
        return c;
    }
}
