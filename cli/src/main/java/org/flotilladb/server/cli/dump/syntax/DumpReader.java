package org.flotilladb.server.cli.dump.syntax;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.flotilladb.server.cli.dump.syntax.DumpToken.Kind;

/**
 * Reads the statements of a dump, and the rows of INSERT and COPY one at a time. Consumes the statements that only
 * control the session, and detects a dump that is cut off. Used by one thread.
 */
public final class DumpReader {
    /** A value is on the heap several times while it is decoded and written. */
    private static final int HEAP_FRACTION = 10;

    private static final int TOKEN_OVERHEAD_BYTES = 64;
    private static final int MAX_VARIABLES = 256;
    private static final Set<String> HARMLESS_COMMANDS = Set.of(
            "\\restrict",
            "\\unrestrict",
            "\\set",
            "\\unset",
            "\\echo",
            "\\pset",
            "\\timing",
            "\\-",
            ".dbconfig",
            ".echo",
            ".bail",
            ".print",
            ".mode",
            ".headers");

    private final DumpDialect dialect;
    private final DumpInput input;
    private final DumpTokenizer tokenizer;
    private final int maxRowBytes;
    /** The settings of the session in upper case, and MySQL's variables with their {@code @}. */
    private final Map<String, String> variables = new HashMap<>();

    private Rows rows = Rows.NONE;
    private boolean endsWithIgnore;
    private long number;
    private long rowLine;
    private long sizeBytes;
    private long transactionLine;
    private long lockLine;
    /** The arguments of the last {@code \connect}. */
    private String database = "";
    /** The database of the tables so far, or null. */
    private String filledDatabase;

    private enum Rows {
        NONE,
        VALUES,
        COPY
    }

    /**
     * A statement without its delimiter.
     *
     * @param number the position among the statements, which is the same in each reading
     * @param tokens all tokens, or those before the rows
     * @param hasRows whether {@link #nextRow} returns its rows
     */
    public record DumpStatement(long number, List<DumpToken> tokens, boolean hasRows) {
        public long line() {
            return tokens.get(0).line();
        }

        public TokenCursor cursor() {
            return new TokenCursor(tokens, line());
        }
    }

    public DumpReader(InputStream in, DumpDialect dialect) throws IOException {
        this(in, dialect, (int) Math.min(1 << 30, Runtime.getRuntime().maxMemory() / HEAP_FRACTION));
    }

    DumpReader(InputStream in, DumpDialect dialect, int maxRowBytes) throws IOException {
        this.dialect = dialect;
        this.maxRowBytes = maxRowBytes;
        input = new DumpInput(in, maxRowBytes);
        tokenizer = new DumpTokenizer(input, dialect);
        variables.putAll(Map.of("SQL_MODE", "", "CHARACTER_SET_CLIENT", "utf8", "TIME_ZONE", "UTC"));
    }

    void fixEncoding(Charset encoding) {
        input.fixEncoding(encoding);
    }

    /** Returns the next statement, or null at the end. Skips the remaining rows of the previous statement. */
    public DumpStatement next() throws IOException {
        while (rows != Rows.NONE) {
            nextRow();
        }
        while (true) {
            DumpToken first = tokenizer.next();
            if (first.kind() == Kind.END) {
                checkComplete(first.line());
                return null;
            }
            if (first.kind() == Kind.COMMAND) {
                command(first);
            } else if (first.kind() != Kind.DELIMITER) {
                DumpStatement statement = statement(first);
                if (!controlsSession(statement.cursor())) {
                    checkDatabase(statement);
                    return statement;
                }
            }
        }
    }

    /** Tables of two databases may have the same name, and one would replace the other. */
    private void checkDatabase(DumpStatement statement) {
        TokenCursor in = statement.cursor();
        if (statement.hasRows() || in.at("CREATE", "TABLE") || in.at("CREATE", "UNLOGGED")) {
            if (filledDatabase != null && !filledDatabase.equals(database)) {
                throw new DumpException(
                        statement.line(), "the dump has tables of several databases; dump each one with pg_dump");
            }
            filledDatabase = database;
        }
    }

    private void checkComplete(long line) {
        if (transactionLine > 0) {
            throw DumpException.cutOff(line, "the transaction of line " + transactionLine + " has no COMMIT");
        }
        if (lockLine > 0) {
            throw DumpException.cutOff(line, "LOCK TABLES of line " + lockLine + " has no UNLOCK TABLES");
        }
    }

    private void command(DumpToken command) {
        String[] words = command.text().split("\\s+", 3);
        if (words[0].equals("\\encoding") && words.length > 1) {
            input.encoding(words[1], dialect);
        } else if (words[0].equals("\\connect") || words[0].equals("\\c")) {
            database = command.text().substring(words[0].length()).strip();
        } else if (!HARMLESS_COMMANDS.contains(words[0])) {
            throw new DumpException(
                    command.line(),
                    "the client command " + words[0] + " is not supported; remove it, or replace it by statements");
        }
    }

    private DumpStatement statement(DumpToken first) throws IOException {
        List<DumpToken> tokens = new ArrayList<>();
        boolean inserts = first.is("INSERT") || first.is("REPLACE");
        boolean mayHaveBody = false;
        boolean inBody = false;
        int depth = 0;
        sizeBytes = 0;
        endsWithIgnore = false;
        for (DumpToken token = first; ; token = within(first.line())) {
            int count = tokens.size();
            if (token.kind() == Kind.DELIMITER) {
                // The body of a trigger or function, and the actions of a rule, contain semicolons.
                boolean bodyEnds = inBody
                        && tokens.get(count - 1).is("END")
                        && (tokens.get(count - 2).kind() == Kind.DELIMITER
                                || tokens.get(count - 2).is("ATOMIC"));
                if (bodyEnds || !(inBody || (mayHaveBody && depth > 0))) {
                    break;
                }
            } else if (inserts && depth == 0 && count > 1 && isValues(token, tokens.get(count - 1))) {
                rows = Rows.VALUES;
                break;
            }
            inserts &= !token.is("SELECT");
            mayHaveBody |= count <= 3 && first.is("CREATE") && hasBody(token);
            inBody |= mayHaveBody && token.is(dialect == DumpDialect.SQLITE ? "BEGIN" : "ATOMIC");
            depth += token.is("(") ? 1 : token.is(")") ? -1 : 0;
            tokens.add(token);
        }
        if (first.is("COPY")) {
            TokenCursor in = new TokenCursor(tokens, first.line());
            if (!in.skipPast("FROM", "STDIN")) {
                throw new DumpException(
                        first.line(), "only COPY ... FROM stdin is supported; import a file with 'flotilla import'");
            }
            CopyFormat format = CopyFormat.read(in);
            tokenizer.beginCopy(format);
            rows = Rows.COPY;
            if (format.hasHeader()) {
                copyRow();
            }
            return new DumpStatement(++number, tokens, true);
        }
        return new DumpStatement(++number, tokens, rows != Rows.NONE);
    }

    private boolean isValues(DumpToken token, DumpToken previous) {
        return (token.is("VALUES") && !previous.is("DEFAULT"))
                || (dialect == DumpDialect.MYSQL && token.is("VALUE") && !previous.is("INTO"));
    }

    private boolean hasBody(DumpToken token) {
        return switch (dialect) {
            case POSTGRESQL -> token.is("FUNCTION") || token.is("PROCEDURE") || token.is("RULE");
            case SQLITE -> token.is("TRIGGER");
            case MYSQL -> false;
        };
    }

    /** Reads a token of the statement or row that begins at the line. */
    private DumpToken within(long line) throws IOException {
        DumpToken token = tokenizer.next();
        if (token.kind() == Kind.END) {
            throw DumpException.cutOff(line, "its last statement has no semicolon");
        }
        count(
                token.value() == null
                        ? TOKEN_OVERHEAD_BYTES + token.text().length()
                        : token.value().sizeBytes(),
                line);
        return token;
    }

    private void count(long moreBytes, long line) {
        sizeBytes += moreBytes;
        if (sizeBytes > 2L * maxRowBytes) {
            throw input.tooLarge(line);
        }
    }

    /** Returns the next row of the current statement, or null after the last one. */
    public List<DumpValue> nextRow() throws IOException {
        sizeBytes = 0;
        return switch (rows) {
            case NONE -> null;
            case VALUES -> valuesRow();
            case COPY -> copyRow();
        };
    }

    /** The first line of the last row. */
    public long rowLine() {
        return rowLine;
    }

    /** Whether the rows of the current statement were followed by {@code ON CONFLICT DO NOTHING}. */
    public boolean endsWithIgnore() {
        return endsWithIgnore;
    }

    /** The time zone of timestamps without an offset. It is UTC unless the dump has set another one. */
    public String timeZone() {
        return variables.get("TIME_ZONE");
    }

    /** Whether 0 asks an AUTO_INCREMENT column for its next number. MySQL does so unless the dump has changed its mode. */
    public boolean numbersZero() {
        return dialect == DumpDialect.MYSQL
                && !variables.get("SQL_MODE").toUpperCase(Locale.ROOT).contains("NO_AUTO_VALUE_ON_ZERO");
    }

    /** The first schema of PostgreSQL's search path, or an empty text. */
    public String searchPath() {
        return variables.getOrDefault("SEARCH_PATH", "");
    }

    private List<DumpValue> copyRow() throws IOException {
        rowLine = input.line();
        if (tokenizer.acceptCopyEnd()) {
            rows = Rows.NONE;
            return null;
        }
        List<DumpValue> row = new ArrayList<>();
        do {
            DumpValue value = tokenizer.copyField();
            count(value.sizeBytes(), rowLine);
            row.add(value);
        } while (tokenizer.copySeparator());
        return row;
    }

    private List<DumpValue> valuesRow() throws IOException {
        DumpToken open = within(input.line());
        rowLine = open.line();
        if (!open.is("(")) {
            throw new TokenCursor(List.of(open), rowLine).unexpected("a row in parentheses");
        }
        List<DumpValue> row = new ArrayList<>();
        List<DumpToken> value = new ArrayList<>();
        for (int depth = 1; depth > 0; ) {
            DumpToken token = within(rowLine);
            depth += token.is("(") || token.is("[") ? 1 : token.is(")") || token.is("]") ? -1 : 0;
            boolean endsValue = depth == 0 || (depth == 1 && token.is(","));
            if (token.kind() == Kind.DELIMITER || (endsValue && value.isEmpty() && (depth > 0 || !row.isEmpty()))) {
                throw new TokenCursor(List.of(token), rowLine).unexpected("a value");
            }
            if (!endsValue) {
                value.add(token);
            } else if (!value.isEmpty()) {
                row.add(LiteralParser.parse(value, dialect));
                value.clear();
            }
        }
        DumpToken after = within(rowLine);
        if (!after.is(",")) {
            endOfValues(after);
        }
        return row;
    }

    private void endOfValues(DumpToken first) throws IOException {
        rows = Rows.NONE;
        List<DumpToken> tokens = new ArrayList<>();
        for (DumpToken token = first; token.kind() != Kind.DELIMITER; token = within(rowLine)) {
            tokens.add(token);
        }
        TokenCursor in = new TokenCursor(tokens, rowLine);
        endsWithIgnore = in.accept("ON", "CONFLICT") && in.skipPast("DO", "NOTHING");
        if (!tokens.isEmpty() && !(endsWithIgnore && in.atEnd())) {
            throw new DumpException(
                    first.line(), "\"" + in.excerpt() + "\" after the rows of an INSERT is not supported; remove it");
        }
    }

    private boolean controlsSession(TokenCursor in) {
        long line = in.line();
        switch (in.next().keyword()) {
            case "SET" -> in.items().forEach(this::set);
            case "BEGIN", "START" -> transactionLine = line;
            case "COMMIT", "END" -> transactionLine = 0;
            case "LOCK" -> lockLine = dialect == DumpDialect.MYSQL ? line : 0;
            case "UNLOCK" -> lockLine = 0;
            case "ROLLBACK" ->
                throw new DumpException(
                        line, "the dump contains ROLLBACK, so its program has probably failed; create the dump again");
            case "PRAGMA", "ANALYZE", "VACUUM", "RESET", "FLUSH", "SAVEPOINT", "RELEASE", "REINDEX" -> {}
            default -> {
                return false;
            }
        }
        return true;
    }

    private void set(TokenCursor in) {
        String name = in.accept("TIME", "ZONE") ? "TIME_ZONE" : variable(in);
        if (in.at("=") || in.at("TO") || in.at(":=")) {
            in.next();
        }
        String value = in.at("@") || in.at("@@")
                ? variables.get(variable(in))
                : in.next().text();
        name = switch (name) {
            case "NAMES", "CLIENT_ENCODING" -> "CHARACTER_SET_CLIENT";
            case "TIMEZONE" -> "TIME_ZONE";
            default -> name;
        };
        if (value == null || (variables.size() >= MAX_VARIABLES && !variables.containsKey(name))) {
            return;
        }
        variables.put(name, value);
        String upper = value.toUpperCase(Locale.ROOT);
        switch (name) {
            case "CHARACTER_SET_CLIENT" -> input.encoding(value, dialect);
            case "STANDARD_CONFORMING_STRINGS" -> tokenizer.backslashEscapes(upper.equals("OFF"));
            case "SQL_MODE" -> {
                tokenizer.backslashEscapes(!upper.contains("NO_BACKSLASH_ESCAPES"));
                tokenizer.ansiQuotes(upper.contains("ANSI"));
            }
            default -> {}
        }
    }

    private static String variable(TokenCursor in) {
        String prefix = in.accept("@") ? "@" : "";
        in.accept("@@");
        if (in.accept("SESSION") || in.accept("LOCAL")) {
            in.accept(".");
        }
        return prefix + in.next().text().toUpperCase(Locale.ROOT);
    }
}
