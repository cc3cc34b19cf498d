package org.flotilladb.server.cli.dump.syntax;

import static org.flotilladb.server.cli.dump.syntax.DumpDialect.MYSQL;
import static org.flotilladb.server.cli.dump.syntax.DumpDialect.POSTGRESQL;
import static org.flotilladb.server.cli.dump.syntax.DumpDialect.SQLITE;

import java.io.IOException;
import java.math.BigInteger;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.flotilladb.server.cli.dump.syntax.DumpToken.Kind;

/** Splits a dump into tokens by the rules of its dialect. Reads no further than the token. Used by one thread. */
final class DumpTokenizer {
    private static final int MAX_TAG_BYTES = 128;
    private static final int MAX_COMMENT_BYTES = 64;
    private static final int MAX_BITS = 64;
    /** MariaDB marks commands for its client program with this version, which no server has. */
    private static final int NO_SERVER_VERSION = 999_999;

    /** Longer operators come first. */
    private static final List<String> OPERATORS = List.of(
            "!~~*", "!~~", "~~*", "!~*", "->>", "<=>", "::", "~~", "!~", "~*", "->", "<>", "<=", ">=", "!=", "==", "||",
            "<<", ">>", "@@", ":=");

    private static final Set<String> INTRODUCERS =
            Set.of("_binary", "_utf8", "_utf8mb3", "_utf8mb4", "_latin1", "_ascii");

    private final DumpInput in;
    private final DumpDialect dialect;
    private String delimiter = ";";
    private boolean backslashEscapes;
    private boolean ansiQuotes;
    private boolean inConditionalComment;
    private boolean atStatementStart = true;
    /** The comment that must still come, because the dump began with the header of its program. */
    private String missingTrailer;

    private CopyFormat copy;
    private long line;

    DumpTokenizer(DumpInput in, DumpDialect dialect) {
        this.in = in;
        this.dialect = dialect;
        backslashEscapes = dialect == MYSQL;
    }

    void backslashEscapes(boolean on) {
        backslashEscapes = on;
    }

    void ansiQuotes(boolean on) {
        ansiQuotes = on;
    }

    DumpToken next() throws IOException {
        DumpToken token = null;
        while (token == null) {
            skipBlanksAndComments();
            line = in.line();
            in.beginToken();
            token = read();
        }
        atStatementStart = token.kind() == Kind.DELIMITER || token.kind() == Kind.COMMAND;
        return token;
    }

    /** Returns null after text that only changes how the dump is read. */
    private DumpToken read() throws IOException {
        int c = in.peek(0);
        if (c < 0) {
            return end();
        }
        if (in.accept(delimiter)) {
            return token(Kind.DELIMITER, ";");
        }
        if (atStatementStart && c == (dialect == SQLITE ? '.' : '\\')) {
            return token(Kind.COMMAND, restOfLine());
        }
        if (c == '\'' || (c == '"' && dialect == MYSQL && !ansiQuotes)) {
            quoted(in.read(), backslashEscapes);
            return string();
        }
        if (c == '"' || (c == '`' && dialect != POSTGRESQL) || (c == '[' && dialect == SQLITE)) {
            in.read();
            quoted(c == '[' ? ']' : c, false);
            return token(Kind.NAME, in.requireTokenText());
        }
        if (isDigit(c) || (c == '.' && isDigit(in.peek(1)))) {
            return number();
        }
        if (c == '$' && dialect == POSTGRESQL) {
            return dollarQuoted();
        }
        return isWordPart(c) ? word() : symbol(c);
    }

    private DumpToken end() {
        if (inConditionalComment) {
            throw DumpException.cutOff(line, "it ends within a comment");
        }
        if (missingTrailer != null) {
            throw DumpException.cutOff(line, "its last comment \"-- " + missingTrailer + "\" is missing");
        }
        return token(Kind.END, "");
    }

    private DumpToken symbol(int c) throws IOException {
        if (c != ',' && c != '(' && c != ')') {
            for (String operator : OPERATORS) {
                if (in.accept(operator)) {
                    return token(Kind.SYMBOL, operator);
                }
            }
        }
        return token(Kind.SYMBOL, String.valueOf((char) in.read()));
    }

    private DumpToken word() throws IOException {
        while (isWordPart(in.peek(0)) && !in.startsWith(delimiter)) {
            in.append(in.read());
        }
        String word = in.requireTokenText();
        if (word.length() == 1 && in.peek(0) == '\'' && "eEnNxXbB".contains(word)) {
            return prefixedString(Character.toUpperCase(word.charAt(0)));
        }
        if (dialect == MYSQL && atStatementStart && word.equalsIgnoreCase("DELIMITER")) {
            delimiter = restOfLine();
            if (!delimiter.matches("[!-~]{1,16}")) {
                throw new DumpException(line, "DELIMITER needs 1 to 16 ASCII characters without spaces");
            }
            return null;
        }
        // A string keeps its bytes, so the type of its column can decide instead of the introducer.
        boolean introduces = dialect == MYSQL && word.charAt(0) == '_' && INTRODUCERS.contains(word);
        return introduces ? null : token(Kind.WORD, word);
    }

    private DumpToken prefixedString(char prefix) throws IOException {
        in.beginToken();
        quoted(in.read(), prefix == 'E' || backslashEscapes);
        if (prefix == 'X') {
            return hexadecimal(in.tokenAscii());
        }
        return prefix == 'B' && dialect == MYSQL ? integer(in.tokenAscii(), 2) : string();
    }

    private DumpToken number() throws IOException {
        if (dialect != POSTGRESQL && in.peek(0) == '0' && (in.peek(1) == 'x' || in.peek(1) == 'b')) {
            in.read();
            int radix = in.read() == 'x' ? 16 : 2;
            while (Character.digit(in.peek(0), radix) >= 0) {
                in.append(in.read());
            }
            String digits = in.tokenAscii();
            return dialect == MYSQL && radix == 16
                    ? hexadecimal(digits.length() % 2 == 0 ? digits : "0" + digits)
                    : integer(digits, radix);
        }
        while (isDigit(in.peek(0)) || in.peek(0) == '.') {
            in.append(in.read());
        }
        if (in.peek(0) == 'e' || in.peek(0) == 'E') {
            int signs = in.peek(1) == '-' || in.peek(1) == '+' ? 1 : 0;
            if (isDigit(in.peek(1 + signs))) {
                for (int i = 0; i <= signs || isDigit(in.peek(0)); i++) {
                    in.append(in.read());
                }
            }
        }
        if (dialect == MYSQL && isWordPart(in.peek(0)) && !in.startsWith(delimiter)) {
            return word();
        }
        return literal(DumpValue.ofNumber(in.tokenAscii()));
    }

    private DumpToken integer(String digits, int radix) {
        if (digits.length() > MAX_BITS || !digits.chars().allMatch(c -> Character.digit(c, radix) >= 0)) {
            throw new DumpException(line, "a binary or hexadecimal number is invalid; correct the line");
        }
        return literal(DumpValue.ofNumber(new BigInteger("0" + digits, radix).toString()));
    }

    private DumpToken hexadecimal(String digits) {
        try {
            return literal(DumpValue.ofBytes(HexFormat.of().parseHex(digits)));
        } catch (IllegalArgumentException e) {
            throw new DumpException(line, "a hexadecimal string is invalid; correct the line");
        }
    }

    private DumpToken dollarQuoted() throws IOException {
        StringBuilder tag = new StringBuilder("$");
        while (tag.length() < MAX_TAG_BYTES && in.peek(tag.length()) != '$' && isWordPart(in.peek(tag.length()))) {
            tag.append((char) in.peek(tag.length()));
        }
        String quote = tag.append('$').toString();
        if (!in.accept(quote)) {
            return symbol('$');
        }
        while (!in.accept(quote)) {
            in.append(readWithin("quotes"));
        }
        return string();
    }

    private void quoted(int quote, boolean escapes) throws IOException {
        while (true) {
            in.appendPlain(quote, quote);
            int c = readWithin("quotes");
            if (c == quote) {
                if (quote == ']' || in.peek(0) != quote) {
                    return;
                }
                in.append(in.read());
            } else if (c != '\\' || !escapes) {
                in.append(c);
            } else if (dialect == MYSQL) {
                mysqlEscape();
            } else {
                postgresEscape(false);
            }
        }
    }

    private void mysqlEscape() throws IOException {
        int c = readWithin("quotes");
        if (c == '%' || c == '_') {
            in.append('\\');
        }
        int known = "0bnrtZ".indexOf(c);
        in.append(known < 0 ? c : "\0\b\n\r\t\032".charAt(known));
    }

    private void postgresEscape(boolean inCopy) throws IOException {
        int octal = in.readDigits(8, 3);
        if (octal >= 0) {
            in.append(octal);
            return;
        }
        int c = readWithin(inCopy ? "the rows of COPY" : "quotes");
        if (c == 'x' && Character.digit(in.peek(0), 16) >= 0) {
            in.append(in.readDigits(16, 2));
        } else if (!inCopy && (c == 'u' || c == 'U')) {
            int code = in.readDigits(16, c == 'u' ? 4 : 8);
            if (!Character.isValidCodePoint(code)) {
                throw new DumpException(line, "a Unicode escape is invalid; correct the line");
            }
            boolean pair = code <= 0xFFFF && Character.isHighSurrogate((char) code) && in.accept("\\u");
            in.append(Character.toString(code) + (pair ? String.valueOf((char) in.readDigits(16, 4)) : ""));
        } else {
            int known = (inCopy ? "bfnrtv" : "bfnrt").indexOf(c);
            in.append(known < 0 ? c : "\b\f\n\r\t\013".charAt(known));
        }
    }

    /** Skips the rest of the line of a COPY statement. */
    void beginCopy(CopyFormat format) throws IOException {
        copy = format;
        restOfLine();
    }

    /** Reads the line that ends the rows of COPY, if it comes next. */
    boolean acceptCopyEnd() throws IOException {
        line = in.line();
        int after = in.peek(2);
        return (after < 0 || after == '\n' || after == '\r') && in.accept("\\.");
    }

    /** Reads a field of COPY, without its separator. */
    DumpValue copyField() throws IOException {
        in.beginToken();
        if (isFieldEnd(in.peek(copy.nullText().length())) && in.accept(copy.nullText())) {
            return DumpValue.NULL;
        }
        while (!isFieldEnd(in.peek(0))) {
            int c = readWithin("the rows of COPY");
            if (c == copy.quote()) {
                csvQuoted();
            } else if (c == '\\' && !copy.isCsv()) {
                postgresEscape(true);
            } else {
                in.append(c);
            }
            in.appendPlain(copy.delimiter(), copy.quote());
        }
        return DumpValue.ofText(in.requireTokenText());
    }

    private void csvQuoted() throws IOException {
        while (true) {
            int c = readWithin("quotes");
            if (c == copy.escape() && (in.peek(0) == copy.quote() || in.peek(0) == copy.escape())) {
                in.append(in.read());
            } else if (c == copy.quote()) {
                return;
            } else {
                in.append(c);
            }
        }
    }

    /** Reads the separator after a field of COPY. Returns whether the row has another field. */
    boolean copySeparator() throws IOException {
        int c = in.read();
        if (c == '\r') {
            in.accept("\n");
        }
        return c == copy.delimiter();
    }

    private boolean isFieldEnd(int c) {
        return c == copy.delimiter() || c == '\n' || c == '\r';
    }

    private void skipBlanksAndComments() throws IOException {
        while (true) {
            int c = in.peek(0);
            if (c >= 0 && c <= ' ') {
                in.read();
            } else if (c == '#' && dialect == MYSQL) {
                lineComment();
            } else if (c == '-' && in.peek(1) == '-' && (dialect != MYSQL || atStatementStart || in.peek(2) <= ' ')) {
                lineComment();
            } else if (c == '/' && in.accept("/*")) {
                blockComment();
            } else if (inConditionalComment && in.accept("*/")) {
                inConditionalComment = false;
            } else {
                return;
            }
        }
    }

    private void lineComment() throws IOException {
        in.beginToken();
        long length = 0;
        for (int c = in.read(); c >= 0 && c != '\n'; c = in.read()) {
            if (length++ < MAX_COMMENT_BYTES) {
                in.append(c);
            }
        }
        String comment = in.tokenAscii().strip();
        if (missingTrailer != null && comment.startsWith("-- " + missingTrailer)) {
            missingTrailer = null;
        } else if (comment.equals("-- PostgreSQL database dump")) {
            missingTrailer = "PostgreSQL database dump complete";
        } else if (comment.toLowerCase(Locale.ROOT).matches("-- (mysql|mariadb) dump \\d.*")) {
            missingTrailer = "Dump completed";
        }
    }

    private void blockComment() throws IOException {
        line = in.line();
        if (dialect == MYSQL && (in.accept("!") || in.accept("M!")) && in.readDigits(10, 6) != NO_SERVER_VERSION) {
            inConditionalComment = true;
            return;
        }
        long depth = 1;
        while (depth > 0) {
            if (in.accept("*/")) {
                depth--;
            } else if (dialect == POSTGRESQL && in.accept("/*")) {
                depth++;
            } else {
                readWithin("a comment");
            }
        }
    }

    private String restOfLine() throws IOException {
        in.beginToken();
        for (int c = in.read(); c >= 0 && c != '\n'; c = in.read()) {
            in.append(c);
        }
        return in.tokenAscii().strip();
    }

    private int readWithin(String what) throws IOException {
        int c = in.read();
        if (c < 0) {
            throw DumpException.cutOff(line, "it ends within " + what);
        }
        return c;
    }

    private DumpToken string() {
        String text = dialect == MYSQL ? in.tokenText() : in.requireTokenText();
        return literal(DumpValue.ofText(text, dialect == MYSQL ? in.tokenBytes() : null));
    }

    private DumpToken literal(DumpValue value) {
        return new DumpToken(Kind.LITERAL, value.text() == null ? "" : value.text(), value, line);
    }

    private DumpToken token(Kind kind, String text) {
        return new DumpToken(kind, text, null, line);
    }

    private static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }

    private static boolean isWordPart(int c) {
        return c >= 0x80 || c == '_' || c == '$' || isDigit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    }
}
