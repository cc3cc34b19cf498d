package org.flotilladb.postgres.sql;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The tokens of one statement, without comments. Its parentheses and brackets are balanced. Immutable. */
public final class TokenList {
    /** A token with its text, and its places in the lists of the rewriting. */
    static final int TOKEN_BYTES = 160;

    /** As at a node. H2 parses by recursion. */
    private static final int MAX_DEPTH = 500;

    /** The position of tokens that the client has not written. */
    private static final int ADDED = Integer.MIN_VALUE / 2;

    private static final Set<String> PAIRS = Set.of("::", "<=", ">=", "<>", "!=", "||");

    private final List<SqlToken> tokens;

    /** For a parenthesis or bracket the index of its partner; for another token that of the enclosing opener, or -1. */
    private final int[] links;

    public TokenList(List<SqlToken> tokens) throws PgException {
        this.tokens = tokens;
        links = new int[tokens.size()];
        Deque<Integer> open = new ArrayDeque<>();
        for (int i = 0; i < links.length; i++) {
            if (isOpener(i)) {
                open.push(i);
                if (open.size() > MAX_DEPTH) {
                    throw new PgException(
                            "54001", "the statement nests more than " + MAX_DEPTH + " parentheses: simplify it");
                }
            } else if (is(i, ")") || is(i, "]")) {
                if (open.isEmpty()) {
                    throw unbalanced();
                }
                links[i] = open.pop();
                links[links[i]] = i;
            } else {
                links[i] = open.isEmpty() ? -1 : open.getFirst();
            }
        }
        if (!open.isEmpty()) {
            throw unbalanced();
        }
    }

    private static PgException unbalanced() {
        return new PgException("42601", "syntax error: the parentheses of the statement do not match");
    }

    /** Splits a text at its semicolons, and omits empty statements. */
    public static List<TokenList> split(String sql, NameRules rules, MemoryAccount memory) throws PgException {
        List<TokenList> statements = new ArrayList<>();
        List<SqlToken> tokens = new ArrayList<>();
        for (int at = 0; ; ) {
            SqlToken token = SqlToken.code(sql, at);
            memory.borrow(TOKEN_BYTES + 2L * token.text().length());
            at = token.end();
            SqlToken last = SqlToken.at(tokens, tokens.size() - 1);
            boolean touchesLast = last.end() == token.start();
            if (token.text().isEmpty() || token.is(";")) {
                if (!tokens.isEmpty()) {
                    statements.add(new TokenList(tokens));
                    tokens = new ArrayList<>();
                }
                if (token.text().isEmpty()) {
                    return statements;
                }
            } else if (rules.hasBrackets() && token.is("[") && sql.indexOf(']', at) >= 0) {
                at = sql.indexOf(']', at) + 1;
                memory.borrow(4L * (at - token.start()));
                tokens.add(name(sql.substring(token.end(), at - 1)));
            } else if (touchesLast && last.is("E") && token.text().startsWith("'")) {
                tokens.set(tokens.size() - 1, added(SqlToken.Kind.STRING, unescaped(token.text())));
            } else if (touchesLast && isPair(last, token)) {
                tokens.set(
                        tokens.size() - 1,
                        new SqlToken(SqlToken.Kind.SYMBOL, last.text() + token.text(), last.start()));
            } else {
                tokens.add(closed(token));
            }
        }
    }

    private static boolean isPair(SqlToken first, SqlToken second) {
        return first.text().length() == 1
                && second.text().length() == 1
                && PAIRS.contains(first.text() + second.text());
    }

    /** The rewriting must not close what the client has left open. */
    private static SqlToken closed(SqlToken token) throws PgException {
        if (token.kind() == SqlToken.Kind.STRING || token.kind() == SqlToken.Kind.QUOTED_NAME) {
            Optional<String> problem = SqlScanner.unclosed(token.text(), 1);
            if (problem.isPresent()) {
                throw new PgException(
                        "42601", "syntax error: " + PgException.quote(token.text()) + " lacks its closing quote");
            }
        }
        return token;
    }

    /** H2 would keep most escapes of {@code E'...'} as they are. An escaped quote would even end the string there. */
    private static String unescaped(String literal) throws PgException {
        StringBuilder plain = new StringBuilder();
        for (int i = 0; i < literal.length(); i++) {
            char c = literal.charAt(i);
            if (c == '\\') {
                int known = ++i < literal.length() ? "\\nrt".indexOf(literal.charAt(i)) : -1;
                if (known < 0) {
                    throw PgException.unsupported(
                            "this escape in E'...'", "use a parameter, or a string such as U&'\\00E4'");
                }
                c = "\\\n\r\t".charAt(known);
            }
            plain.append(c);
        }
        return closed(added(SqlToken.Kind.STRING, plain.toString())).text();
    }

    public static SqlToken added(SqlToken.Kind kind, String text) {
        return new SqlToken(kind, text, ADDED);
    }

    /** @param sql a text of the port, which has no operator of two characters */
    public static List<SqlToken> added(String sql) {
        return SqlToken.code(sql).stream()
                .map(token -> added(token.kind(), token.text()))
                .toList();
    }

    public static SqlToken name(String name) {
        return added(SqlToken.Kind.QUOTED_NAME, NameRules.quoted(name));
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

    /** Tokens that touch each other in the client's text do so again, and all others are separated. */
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
