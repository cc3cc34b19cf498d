package org.flotilladb.postgres.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;

/** Reads the statements of a client's text. Stateless. */
public final class ClientText {
    /** A token with its text, and its places in the lists of the rewriting. */
    static final int TOKEN_BYTES = 160;

    /** As at a node. H2 parses by recursion. */
    private static final int MAX_DEPTH = 500;

    private ClientText() {}

    /** Splits a text at its semicolons, and omits empty statements. */
    public static List<TokenList> split(String sql, NameRules rules, MemoryAccount memory) throws PgException {
        // The tokens would end where an open comment begins, and a DELETE could lose its WHERE.
        Optional<String> problem = SqlScanner.unclosed(sql, 1);
        if (problem.isPresent()) {
            throw new PgException("42601", "syntax error: " + problem.get());
        }
        List<TokenList> statements = new ArrayList<>();
        List<SqlToken> tokens = new ArrayList<>();
        for (SqlToken token : TokenList.read(sql, rules.hasBrackets())) {
            memory.borrow(TOKEN_BYTES + 2L * token.text().length());
            SqlToken last = SqlToken.at(tokens, tokens.size() - 1);
            if (token.is(";")) {
                add(tokens, statements);
                tokens = new ArrayList<>();
            } else if (last.end() == token.start()
                    && last.is("E")
                    && token.text().startsWith("'")) {
                tokens.set(tokens.size() - 1, TokenList.added(SqlToken.Kind.STRING, unescaped(token.text())));
            } else {
                tokens.add(token);
            }
        }
        add(tokens, statements);
        return statements;
    }

    private static void add(List<SqlToken> tokens, List<TokenList> statements) throws PgException {
        int depth = TokenList.depth(tokens);
        if (depth < 0) {
            throw new PgException("42601", "syntax error: the parentheses of the statement do not match");
        } else if (depth > MAX_DEPTH) {
            throw new PgException("54001", "the statement nests more than " + MAX_DEPTH + " parentheses: simplify it");
        } else if (!tokens.isEmpty()) {
            statements.add(new TokenList(tokens));
        }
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
        return plain.toString();
    }
}
