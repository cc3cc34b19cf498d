package org.flotilladb.server.cli.shell.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.server.cli.common.SqlNames;

/**
 * A token of SQL that may be incomplete or wrong, as it is while a user types.
 *
 * @param start the index of its first character in the SQL
 */
public record ShellToken(Kind kind, String text, int start) {
    /** Stands for the tokens before the first and after the last one. */
    public static final ShellToken NONE = new ShellToken(Kind.SYMBOL, "", 0);

    private static final List<String> OPENERS = List.of("'", "\"", "`", "$$", "--", "//", "/*");

    /** What a token is. */
    public enum Kind {
        /** A keyword, or a name without quotes. */
        WORD,
        QUOTED_NAME,
        STRING,
        NUMBER,
        COMMENT,
        /** Any other character. */
        SYMBOL
    }

    /** Returns the tokens without the comments. */
    public static List<ShellToken> code(String sql) {
        return stream(sql).filter(token -> token.kind != Kind.COMMENT).toList();
    }

    /** Returns the first tokens that are no comments, padded with {@link #NONE}. The rest is not read. */
    public static List<ShellToken> head(String sql, int count) {
        List<ShellToken> head = new ArrayList<>();
        for (ShellToken token = next(sql, 0); head.size() < count; token = next(sql, token.end())) {
            if (token.kind != Kind.COMMENT) {
                head.add(token);
            }
        }
        return head;
    }

    /** Returns the tokens and the comments. */
    public static Stream<ShellToken> stream(String sql) {
        return Stream.iterate(next(sql, 0), token -> !token.text.isEmpty(), token -> next(sql, token.end()));
    }

    /** Returns what a further letter would belong to, for example a literal that is still open. */
    public static Kind kindAfter(String sql) {
        return stream(sql + "x").reduce(NONE, (earlier, later) -> later).kind;
    }

    public static ShellToken at(List<ShellToken> tokens, int index) {
        return index >= 0 && index < tokens.size() ? tokens.get(index) : NONE;
    }

    private static ShellToken next(String sql, int from) {
        int start = from;
        while (start < sql.length() && (sql.charAt(start) <= ' ' || Character.isSpaceChar(sql.charAt(start)))) {
            start++;
        }
        if (start == sql.length()) {
            return new ShellToken(Kind.SYMBOL, "", start);
        }
        for (String opener : OPENERS) {
            if (sql.startsWith(opener, start)) {
                Kind kind = switch (opener) {
                    case "'", "$$" -> Kind.STRING;
                    case "\"", "`" -> Kind.QUOTED_NAME;
                    default -> Kind.COMMENT;
                };
                return new ShellToken(kind, sql.substring(start, closedAt(sql, start, opener)), start);
            }
        }
        int first = sql.codePointAt(start);
        Kind kind = Character.isDigit(first)
                ? Kind.NUMBER
                : Character.isJavaIdentifierStart(first) ? Kind.WORD : Kind.SYMBOL;
        int end = start + Character.charCount(first);
        while (kind != Kind.SYMBOL && end < sql.length() && Character.isJavaIdentifierPart(sql.codePointAt(end))) {
            end += Character.charCount(sql.codePointAt(end));
        }
        return new ShellToken(kind, sql.substring(start, end), start);
    }

    private static int closedAt(String sql, int start, String opener) {
        SqlScanner scanner = new SqlScanner();
        for (int i = start; i < sql.length(); i++) {
            boolean isClosed = scanner.accept(sql.charAt(i)) && i > start;
            if (isClosed && !(opener.length() == 1 && sql.startsWith(opener, i + 1))) {
                return i + 1;
            }
        }
        return sql.length();
    }

    public int end() {
        return start + text.length();
    }

    /** Whether it is this symbol, or this keyword in any letter case. */
    public boolean is(String word) {
        return text.equalsIgnoreCase(word);
    }

    /** Whether it is one of these symbols or keywords, which are in upper case. */
    public boolean isIn(Set<String> words) {
        return words.contains(upper());
    }

    public String upper() {
        return text.toUpperCase(Locale.ROOT);
    }

    public boolean isName() {
        return kind == Kind.WORD || kind == Kind.QUOTED_NAME;
    }

    /** Returns the name as the database stores it. */
    public String name(SqlNames names) {
        return text.startsWith("\"") ? unquoted() : names.folded(unquoted());
    }

    /** Returns the text within single quotes, double quotes or backticks. The closing one may be missing. */
    public String unquoted() {
        if (kind != Kind.QUOTED_NAME && !text.startsWith("'")) {
            return text;
        }
        String quote = text.substring(0, 1);
        String inner = text.substring(1, text.length() > 1 && text.endsWith(quote) ? text.length() - 1 : text.length());
        return inner.replace(quote + quote, quote);
    }
}
