package org.flotilladb.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The tokens of a statement or a part of it, without comments, for code that rewrites it. Its parentheses and brackets are balanced. Immutable. */
public final class TokenList {
    /** The position of tokens that the user has not written. */
    private static final int ADDED = Integer.MIN_VALUE / 2;

    /** A longer one comes before its beginning. */
    private static final List<String> OPERATORS =
            List.of("::", "<=", ">=", "<>", "!=", "||", "->>", "->", "#>>", "#>", "@>", "<@");

    private final List<SqlToken> tokens;
    /** For a parenthesis or bracket the index of its partner; for another token that of the enclosing opener, or -1. */
    private final int[] links;

    /** @param tokens their {@link #depth} is not negative */
    public TokenList(List<SqlToken> tokens) {
        this.tokens = tokens;
        links = new int[tokens.size()];
        Deque<Integer> open = new ArrayDeque<>();
        for (int i = 0; i < links.length; i++) {
            if (isOpener(i)) {
                open.push(i);
            } else if (is(i, ")") || is(i, "]")) {
                links[i] = open.pop();
                links[links[i]] = i;
            } else {
                links[i] = open.isEmpty() ? -1 : open.getFirst();
            }
        }
    }

    /** Returns how deeply the parentheses and brackets nest, or -1 if they are not balanced. */
    public static int depth(List<SqlToken> tokens) {
        int depth = 0;
        int deepest = 0;
        for (int i = 0; i < tokens.size() && depth >= 0; i++) {
            SqlToken token = tokens.get(i);
            depth += token.is("(") || token.is("[") ? 1 : token.is(")") || token.is("]") ? -1 : 0;
            deepest = Math.max(deepest, depth);
        }
        return depth == 0 ? deepest : -1;
    }

    /**
     * Reads tokens as they are needed. An operator such as {@code ::} is one token.
     *
     * @param hasBrackets whether brackets quote a name, as in the mode MSSQLServer
     */
    public static Iterable<SqlToken> read(String sql, boolean hasBrackets) {
        return () -> Stream.iterate(
                        next(sql, 0, hasBrackets),
                        token -> !token.text().isEmpty(),
                        token -> next(sql, token.end(), hasBrackets))
                .map(token -> token.kind() == SqlToken.Kind.QUOTED_NAME
                                && token.text().startsWith("[")
                        ? name(token.text().substring(1, token.text().length() - 1))
                        : token)
                .iterator();
    }

    private static SqlToken next(String sql, int from, boolean hasBrackets) {
        SqlToken token = SqlToken.code(sql, from);
        int start = token.start();
        int end = hasBrackets && token.is("[") ? sql.indexOf(']', start) : -1;
        if (end > start + 1) {
            return new SqlToken(SqlToken.Kind.QUOTED_NAME, sql.substring(start, end + 1), start);
        }
        for (int i = 0; token.kind() == SqlToken.Kind.SYMBOL && i < OPERATORS.size(); i++) {
            if (sql.startsWith(OPERATORS.get(i), start)) {
                return new SqlToken(SqlToken.Kind.SYMBOL, OPERATORS.get(i), start);
            }
        }
        return token;
    }

    public static SqlToken added(SqlToken.Kind kind, String text) {
        return new SqlToken(kind, text, ADDED);
    }

    public static List<SqlToken> added(String sql) {
        List<SqlToken> tokens = new ArrayList<>();
        SqlToken last = SqlToken.NONE;
        for (SqlToken token : read(sql, false)) {
            // A prefix such as U& must stay at its string.
            boolean hasPrefix = last.end() == token.start()
                    && (token.is("&") || (token.kind() == SqlToken.Kind.STRING && (last.isName() || last.is("&"))));
            tokens.add(added(
                    token.kind(),
                    (hasPrefix && !tokens.isEmpty() ? tokens.removeLast().text() : "") + token.text()));
            last = token;
        }
        return tokens;
    }

    public static SqlToken name(String name) {
        return added(SqlToken.Kind.QUOTED_NAME, '"' + name.replace("\"", "\"\"") + '"');
    }

    public int size() {
        return tokens.size();
    }

    /** Returns an empty token for an index outside the list. */
    public SqlToken at(int index) {
        return SqlToken.at(tokens, index);
    }

    public List<SqlToken> range(int start, int end) {
        return Collections.unmodifiableList(tokens.subList(start, end));
    }

    public TokenList part(int start, int end) {
        return new TokenList(range(start, end));
    }

    /** Splits the tokens between two indexes at a symbol or word of their level. */
    public List<TokenList> split(int start, int end, String separator) {
        List<TokenList> parts = new ArrayList<>();
        for (int from = start; from <= end; ) {
            int to = Math.min(end, find(from, Set.of(separator)));
            parts.add(part(from, to));
            from = to + 1;
        }
        return parts;
    }

    public List<SqlToken> copy() {
        return new ArrayList<>(tokens);
    }

    /** Whether these words or symbols begin at the index. */
    public boolean is(int index, String... words) {
        for (int i = 0; i < words.length; i++) {
            if (!at(index + i).is(words[i])) {
                return false;
            }
        }
        return true;
    }

    public boolean isIn(int index, Set<String> words) {
        SqlToken token = at(index);
        return (token.kind() == SqlToken.Kind.WORD || token.kind() == SqlToken.Kind.SYMBOL) && token.isIn(words);
    }

    /** Whether these words or symbols follow each other anywhere. */
    public boolean has(String... words) {
        return IntStream.range(0, size()).anyMatch(i -> is(i, words));
    }

    private boolean isOpener(int index) {
        return is(index, "(") || is(index, "[");
    }

    /** The index after this token, or after all that it opens. */
    public int next(int index) {
        return (isOpener(index) ? links[index] : index) + 1;
    }

    /** For a closing parenthesis its partner. For a token that is none, the parenthesis around it, or -1. */
    public int opener(int index) {
        return links[index];
    }

    /** Returns the index of the first of these words on the same level, or that of the end of the level. */
    public int find(int start, Set<String> words) {
        int at = start;
        while (at < size() && !isIn(at, words) && !is(at, ")") && !is(at, "]")) {
            at = next(at);
        }
        return at;
    }

    /** The first index of a qualified name that ends at this index. */
    public int nameStart(int last) {
        int first = last;
        while (is(first - 1, ".") && at(first - 2).isName()) {
            first -= 2;
        }
        return first;
    }

    /** The index after a qualified name that begins at this index. */
    public int nameEnd(int first) {
        int end = Math.min(first + 1, size());
        while (is(end, ".") && at(end + 1).isName()) {
            end += 2;
        }
        return end;
    }

    /** The value of a string without a prefix such as {@code X} or {@code U&}, which no other string continues. Else null. */
    public @Nullable String string(int index) {
        SqlToken token = at(index);
        SqlToken before = at(index - 1);
        boolean hasPrefix = before.end() == token.start() && (before.is("X") || before.is("N") || before.is("&"));
        if (token.kind() != SqlToken.Kind.STRING
                || hasPrefix
                || before.kind() == SqlToken.Kind.STRING
                || at(index + 1).kind() == SqlToken.Kind.STRING) {
            return null;
        }
        return token.text().startsWith("$$")
                ? token.text().substring(2, token.text().length() - 2)
                : token.unquoted();
    }

    public String text() {
        return text(tokens);
    }

    /** Tokens that touch each other in the user's text do so again, and all others are separated. */
    public static String text(List<SqlToken> tokens) {
        StringBuilder text = new StringBuilder();
        SqlToken previous = SqlToken.NONE;
        for (SqlToken token : tokens) {
            text.append(text.isEmpty() || previous.end() == token.start() ? "" : " ")
                    .append(token.text());
            previous = token;
        }
        return text.toString();
    }
}
