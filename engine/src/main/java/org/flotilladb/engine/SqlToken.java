package org.flotilladb.engine;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A token of SQL, by the rules of {@link SqlScanner}. The text may be incomplete or wrong, as it is while a user types. This is the only
 * tokenizer for H2's dialect, and it needs only the JDK.
 *
 * @param start the index of its first character in the SQL
 */
public record SqlToken(Kind kind, String text, int start) {
    /** Stands for the tokens before the first and after the last one. */
    public static final SqlToken NONE = new SqlToken(Kind.SYMBOL, "", 0);

    private static final List<String> OPENERS = List.of("'", "\"", "`", "$$", "--", "//", "/*");

    /** What a token is. */
    public enum Kind {
        /** A keyword, or a name without quotes. */
        WORD,
        /** With its quotes, and with the prefix {@code U&} if it has Unicode escapes. */
        QUOTED_NAME,
        STRING,
        NUMBER,
        /** {@code ?} or {@code $}, and the digits of an index. */
        PARAMETER,
        COMMENT,
        /** Any other character. */
        SYMBOL
    }

    /** Returns the tokens without the comments. */
    public static List<SqlToken> code(String sql) {
        return stream(sql).filter(token -> token.kind != Kind.COMMENT).toList();
    }

    /** Returns the next token that is no comment. At the end of the text it is empty. */
    public static SqlToken code(String sql, int from) {
        SqlToken token = next(sql, from);
        while (token.kind == Kind.COMMENT) {
            token = next(sql, token.end());
        }
        return token;
    }

    /** Returns the first tokens that are no comments, padded with {@link #NONE}. The rest is not read. */
    public static List<SqlToken> head(String sql, int count) {
        return Stream.iterate(code(sql, 0), token -> code(sql, token.end()))
                .limit(count)
                .toList();
    }

    /** Returns the tokens and the comments. */
    public static Stream<SqlToken> stream(String sql) {
        return Stream.iterate(next(sql, 0), token -> !token.text.isEmpty(), token -> next(sql, token.end()));
    }

    /** Returns what a further letter would belong to, for example a literal that is still open. */
    public static Kind kindAfter(String sql) {
        return stream(sql + "x").reduce(NONE, (earlier, later) -> later).kind;
    }

    public static SqlToken at(List<SqlToken> tokens, int index) {
        return index >= 0 && index < tokens.size() ? tokens.get(index) : NONE;
    }

    private static SqlToken next(String sql, int from) {
        int start = from;
        while (start < sql.length() && (sql.charAt(start) <= ' ' || Character.isSpaceChar(sql.charAt(start)))) {
            start++;
        }
        if (start == sql.length()) {
            return new SqlToken(Kind.SYMBOL, "", start);
        }
        int quote = sql.regionMatches(true, start, "U&\"", 0, 3) ? start + 2 : start;
        for (String opener : OPENERS) {
            if (sql.startsWith(opener, quote)) {
                Kind kind = switch (opener) {
                    case "'", "$$" -> Kind.STRING;
                    case "\"", "`" -> Kind.QUOTED_NAME;
                    default -> Kind.COMMENT;
                };
                return new SqlToken(kind, sql.substring(start, closedAt(sql, quote, opener)), start);
            }
        }
        int first = sql.codePointAt(start);
        int end = start + Character.charCount(first);
        Kind kind = Kind.SYMBOL;
        if (first == '?' || first == '$') {
            kind = Kind.PARAMETER;
            while (isDigit(sql, end)) {
                end++;
            }
        } else if (isDigit(sql, first == '.' ? end : start)) {
            kind = Kind.NUMBER;
            end = SqlScanner.endOfNumber(sql, start);
        } else if (Character.isJavaIdentifierStart(first)) {
            kind = Kind.WORD;
            while (end < sql.length() && Character.isJavaIdentifierPart(sql.codePointAt(end))) {
                end += Character.charCount(sql.codePointAt(end));
            }
        }
        return new SqlToken(kind, sql.substring(start, end), start);
    }

    private static boolean isDigit(String sql, int at) {
        return at < sql.length() && sql.charAt(at) >= '0' && sql.charAt(at) <= '9';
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

    /** Whether it is a name whose Unicode escapes {@link #unquoted} does not decode. */
    public boolean hasEscapes() {
        return kind == Kind.QUOTED_NAME && text.startsWith("&", 1) && Character.isLetter(text.charAt(0));
    }

    /** Returns the text within single quotes, double quotes or backticks. The closing one may be missing. */
    public String unquoted() {
        if (kind != Kind.QUOTED_NAME && !text.startsWith("'")) {
            return text;
        }
        String quoted = hasEscapes() ? text.substring(2) : text;
        String quote = quoted.substring(0, 1);
        String inner = quoted.substring(1, quoted.length() - (quoted.length() > 1 && quoted.endsWith(quote) ? 1 : 0));
        return inner.replace(quote + quote, quote);
    }
}
