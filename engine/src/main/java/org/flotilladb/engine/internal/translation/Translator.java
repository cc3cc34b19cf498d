package org.flotilladb.engine.internal.translation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rules to one text. A text that H2 accepts keeps its meaning, except for a few DDL statements that H2 would get wrong. The
 * caller has passed the gate of the mirror, and the guard has allowed the text. Stateless.
 */
public final class Translator {
    /** As at a node. Some rules read an operand once for each level around it. */
    private static final int MAX_DEPTH = 500;

    private Translator() {}

    /** Returns null if no rule applies to a text that H2 has rejected. */
    public static @Nullable Translation ofRejected(SessionLocal session, String sql) {
        return translate(session, sql, written -> {
            Refusals.check(session.getMode(), written);
            TokenList numbered = numbered(written);
            TokenList plain = DeleteUsing.rewrite(AdvisoryCalls.rewrite(
                    session,
                    JsonOperators.rewrite(session, ColumnDefinitions.rewrite(session, Spellings.rewrite(numbered)))));
            Translation special = Optional.ofNullable(IndexDefinitions.translate(session, plain))
                    .or(() -> Optional.ofNullable(IndexUpkeep.translate(session, plain)))
                    .orElseGet(() -> ChangeStatements.translate(session, plain));
            return special != null || plain == numbered ? special : Translation.of(plain, false, null);
        });
    }

    /** Returns null if H2 runs a DDL statement as the user means it. */
    public static @Nullable Translation ofDefinition(SessionLocal session, String sql) {
        Translation upkeep = translate(session, sql, written -> IndexUpkeep.translate(session, written));
        return upkeep != null
                ? upkeep
                : translate(session, sql, written -> isMisread(written) ? ofRejected(session, sql) : null);
    }

    /** H2 takes CONCURRENTLY for the name of an index, and the default of a {@code jsonb} or an array for a string. */
    private static boolean isMisread(TokenList in) {
        return in.has("INDEX", "CONCURRENTLY", "ON")
                || (in.has("JSONB") && in.has("DEFAULT"))
                || (in.is(in.size() - 3, "SET", "DEFAULT")
                        && in.at(in.size() - 1).text().matches("(?s)'[{\\[].*")
                        && !in.has("IF", "EXISTS"));
    }

    /** Returns the statements of a rejected text if each can run alone, and otherwise none. H2 numbers parameters through. */
    public static List<String> statements(SessionLocal session, String sql) {
        List<String> statements = new ArrayList<>();
        int start = 0;
        boolean isEmpty = true;
        for (SqlToken token : TokenList.read(sql + "\n;", session.getMode().squareBracketQuotedNames)) {
            if (token.kind() == SqlToken.Kind.PARAMETER) {
                return List.of();
            } else if (token.is(";") && !isEmpty) {
                statements.add(sql.substring(start, Math.min(token.start(), sql.length())));
            }
            isEmpty = token.is(";");
            start = isEmpty ? token.end() : start;
        }
        return statements.size() > 1
                        && isEmpty
                        && statements.stream().anyMatch(each -> ofRejected(session, each) != null)
                ? statements
                : List.of();
    }

    /**
     * Returns what H2 prepares for a script whose statements run one by one, or null if it can prepare the script itself.
     *
     * @param isRejected whether H2 has rejected any statement of it
     */
    public static @Nullable Translation ofScript(SessionLocal session, String first, boolean isRejected) {
        Translation translated = ofRejected(session, first);
        if (translated != null && translated.refusal() == null) {
            return translated;
        }
        return isRejected ? translate(session, first, written -> Translation.of(written, false, null)) : null;
    }

    private interface Rules {
        @Nullable
        Translation apply(TokenList written);
    }

    private static @Nullable Translation translate(SessionLocal session, String sql, Rules rules) {
        List<SqlToken> tokens = new ArrayList<>();
        TokenList.read(sql, session.getMode().squareBracketQuotedNames).forEach(tokens::add);
        while (SqlToken.at(tokens, tokens.size() - 1).is(";")) {
            tokens.removeLast();
        }
        int depth = TokenList.depth(tokens);
        // H2 reports these, and a rewriting must not close what the user has left open.
        if (depth < 0
                || depth > MAX_DEPTH
                || tokens.stream().anyMatch(token -> token.is(";"))
                || SqlScanner.unclosed(sql, 1).isPresent()) {
            return null;
        }
        try {
            return rules.apply(new TokenList(tokens));
        } catch (DbException e) {
            if (e.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED) {
                throw e;
            }
            return Translation.refused(e.getSQLException());
        }
    }

    /** Clauses move, so each parameter needs its number. H2 rejects a text that has both kinds. */
    private static TokenList numbered(TokenList in) {
        Rewrite out = new Rewrite(in);
        for (int i = 0, count = 0; i < in.size(); i++) {
            if (in.is(i, "?")) {
                out.replace(i, i + 1, "?" + ++count);
            } else if (in.at(i).kind() == SqlToken.Kind.PARAMETER) {
                return in;
            }
        }
        return out.result();
    }
}
