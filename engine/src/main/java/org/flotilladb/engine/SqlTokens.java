package org.flotilladb.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.h2.engine.Mode;
import org.h2.message.DbException;
import org.h2.util.StringUtils;

/** The words, names and some symbols of statements, as H2 sees them in each mode and after it has removed JDBC escapes. Stateless. */
public final class SqlTokens {
    /** The kind of a token. */
    public enum Kind {
        /** A keyword, or a name without quotes. */
        WORD,
        QUOTED_NAME,
        SYMBOL
    }

    /**
     * @param text in upper case, because H2 ignores the case of functions and settings also in quoted names
     * @param start the position in the SQL text
     */
    public record Token(Kind kind, String text, int start) {
        public boolean is(String symbolOrWord) {
            return kind != Kind.QUOTED_NAME && text.equals(symbolOrWord);
        }

        public boolean isName() {
            return kind != Kind.SYMBOL;
        }
    }

    /** The symbols that the rules need. A script with many rows would have too many others. */
    private static final String SYMBOLS = "().;@";

    /** A letter that no function of H2 has in its name. */
    private static final char OTHER_LETTER = '\u01c2';

    private static final List<String> REMOVED_ESCAPES = List.of("fn", "oj", "params");

    private SqlTokens() {}

    /** @param mode the SQL compatibility mode, in which the names may have other forms */
    public static List<Token> of(String sql, Mode mode) {
        // The scanner does not know that # begins a name, and would take $$ after it for a quote.
        String text = mode.supportPoundSymbolForColumnNames ? sql.replace('#', OTHER_LETTER) : sql;
        List<Token> tokens = new ArrayList<>();
        String plain = withoutEscapes(mode.squareBracketQuotedNames ? withoutBrackets(text) : text);
        for (SqlToken each = SqlToken.code(plain, 0); !each.text().isEmpty(); each = SqlToken.code(plain, each.end())) {
            SqlToken token = each;
            if (token.hasEscapes()) {
                SqlToken word = SqlToken.code(plain, token.end());
                SqlToken escape = word.is("UESCAPE") ? SqlToken.code(plain, word.end()) : SqlToken.NONE;
                each = escape.kind() == SqlToken.Kind.STRING ? escape : token;
                tokens.add(new Token(Kind.QUOTED_NAME, upper(decoded(token, escape.unquoted())), token.start()));
            } else if (token.isName()) {
                Kind kind = token.kind() == SqlToken.Kind.WORD ? Kind.WORD : Kind.QUOTED_NAME;
                tokens.add(new Token(kind, upper(token.unquoted()), token.start()));
            } else if (token.kind() == SqlToken.Kind.PARAMETER
                    || (token.kind() == SqlToken.Kind.SYMBOL && SYMBOLS.contains(token.text()))) {
                tokens.add(new Token(Kind.SYMBOL, token.text().substring(0, 1), token.start()));
            }
        }
        return tokens;
    }

    private static String upper(String text) {
        return StringUtils.toUpperEnglish(text);
    }

    /** @param escape empty for a backslash */
    private static String decoded(SqlToken name, String escape) {
        try {
            return StringUtils.decodeUnicodeStringSQL(name.unquoted(), escape.isEmpty() ? '\\' : escape.codePointAt(0));
        } catch (DbException e) {
            // H2 reports the same error when it parses the statement.
            return name.unquoted();
        }
    }

    /** Splits tokens at the semicolons, and leaves out statements without tokens. */
    public static List<List<Token>> statements(List<Token> tokens) {
        List<List<Token>> statements = new ArrayList<>();
        int start = 0;
        for (int i = 0; i <= tokens.size(); i++) {
            if (i == tokens.size() || tokens.get(i).is(";")) {
                if (i > start) {
                    statements.add(tokens.subList(start, i));
                }
                start = i + 1;
            }
        }
        return statements;
    }

    /** For the driver, which sees a text before the session does, and does not know its mode. */
    public static List<List<Token>> statements(String sql) {
        return statements(of(sql, Mode.getRegular()));
    }

    /** Returns whether a statement begins with these words. */
    public static boolean begins(List<Token> statement, String... words) {
        return statement.size() >= words.length
                && IntStream.range(0, words.length)
                        .allMatch(i -> statement.get(i).is(words[i]));
    }

    /** Returns the index of a word, or -1. */
    public static int indexOutsideParentheses(List<Token> statement, String word, int from) {
        int depth = 0;
        for (int i = from; i < statement.size(); i++) {
            Token token = statement.get(i);
            depth += token.is("(") ? 1 : token.is(")") ? -1 : 0;
            if (depth == 0 && token.is(word)) {
                return i;
            }
        }
        return -1;
    }

    /** Replaces the brackets of names by double quotes. The scanner takes names in brackets for code. */
    private static String withoutBrackets(String sql) {
        SqlScanner scanner = new SqlScanner();
        StringBuilder result = new StringBuilder(sql);
        for (int i = 0; i < sql.length(); i++) {
            if (scanner.accept(sql.charAt(i)) && sql.charAt(i) == '[') {
                int end = sql.indexOf(']', i);
                if (end < 0) {
                    break;
                }
                result.replace(i, end + 1, '"' + sql.substring(i + 1, end).replace('"', '_') + '"');
                i = end;
            }
        }
        return result.toString();
    }

    /**
     * Replaces the keywords of JDBC escapes such as {@code {fn UPPER('x')}} by spaces. H2 does this before it reads
     * tokens, also if no space follows.
     */
    private static String withoutEscapes(String sql) {
        if (sql.indexOf('{') < 0) {
            return sql;
        }
        SqlScanner scanner = new SqlScanner();
        char[] text = sql.toCharArray();
        boolean afterBrace = false;
        for (int i = 0; i < text.length; i++) {
            if (afterBrace) {
                for (String escape : REMOVED_ESCAPES) {
                    if (sql.regionMatches(true, i, escape, 0, escape.length())) {
                        Arrays.fill(text, i, i + escape.length(), ' ');
                    }
                }
            }
            char c = sql.charAt(i);
            afterBrace = scanner.accept(text[i]) && (c == '{' || (afterBrace && Character.isSpaceChar(c)));
        }
        return new String(text);
    }
}
