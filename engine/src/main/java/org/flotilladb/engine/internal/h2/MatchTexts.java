package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.SqlText;
import org.flotilladb.engine.SqlToken;

/**
 * Cuts each LIKE and regular expression with its operands out of a statement, so that H2 can parse it alone. The tokens must tell, because
 * H2 already computes some matches while it parses the whole statement. Stateless.
 */
final class MatchTexts {
    private static final Set<String> OPERATORS = Set.of("LIKE", "ILIKE", "REGEXP", "~");
    private static final Set<String> FUNCTIONS = Set.of("REGEXP_LIKE", "REGEXP_REPLACE", "REGEXP_SUBSTR");
    private static final Set<String> OPENERS = Set.of("(", "[", "CASE");
    private static final Set<String> CLOSERS = Set.of(")", "]", "END");

    /** No operand contains these outside of brackets. The caller skips other words that precede an operand. */
    private static final Set<String> LIMITS = Set.of(
            ",", ";", "=", "<", ">", "AND", "OR", "SELECT", "FROM", "WHERE", "HAVING", "QUALIFY", "ON", "BY", "WHEN",
            "THEN", "ELSE", "VALUES", "CALL", "CHECK", "DEFAULT", "AS");

    /**
     * @param operator the position of the operator or function among the tokens
     * @param parameters for each of its parameters, the index in the statement
     */
    record Match(List<SqlToken> tokens, int operator, int depth, List<Integer> parameters) {
        /** Returns the text without its first tokens. Their parameters keep their numbers. */
        String text(int skipped) {
            StringBuilder text = new StringBuilder();
            int parameter = 0;
            for (int i = 0; i < tokens.size(); i++) {
                SqlToken token = tokens.get(i);
                boolean isParameter = token.kind() == SqlToken.Kind.PARAMETER;
                parameter += isParameter ? 1 : 0;
                if (i >= skipped) {
                    text.append(i > 0 && tokens.get(i - 1).end() < token.start() ? " " : "");
                    text.append(isParameter ? "?" + parameter + " " : token.text());
                }
            }
            return text.toString();
        }
    }

    private MatchTexts() {}

    /** Most statements need no tokens. */
    static boolean mayBeIn(String sql) {
        return SqlText.contains(sql, "LIKE") || SqlText.contains(sql, "REGEXP") || sql.indexOf('~') >= 0;
    }

    /** Returns the matches of a text without JDBC escapes. Each comes before those whose operands contain it. */
    static List<Match> of(String sql) {
        List<SqlToken> tokens = SqlToken.code(sql);
        int[] indexes = parameterIndexes(tokens);
        List<Match> matches = new ArrayList<>();
        int depth = 0;
        int lastEnd = 0;
        int lastDepth = -1;
        for (int i = 0; i < tokens.size(); i++) {
            SqlToken token = tokens.get(i);
            depth += nesting(token);
            boolean isFunction = token.isName()
                    && SqlToken.at(tokens, i + 1).is("(")
                    && FUNCTIONS.stream().anyMatch(token.unquoted()::equalsIgnoreCase);
            // The text of an earlier operator has the whole chain.
            if (isFunction || (token.isIn(OPERATORS) && (i >= lastEnd || depth != lastDepth))) {
                int from = isFunction ? i : limit(tokens, i, -1) + 1;
                int to = isFunction ? endOfCall(tokens, i + 1) : limit(tokens, i, 1);
                List<Integer> parameters = new ArrayList<>();
                for (int at = from; at < to; at++) {
                    if (tokens.get(at).kind() == SqlToken.Kind.PARAMETER) {
                        parameters.add(indexes[at]);
                    }
                }
                matches.add(
                        new Match(tokens.subList(from, to), i - from, 2 * depth + (isFunction ? 1 : 0), parameters));
                lastEnd = isFunction ? lastEnd : to;
                lastDepth = isFunction ? lastDepth : depth;
            }
        }
        matches.sort(Comparator.comparingInt(Match::depth).reversed());
        return matches;
    }

    private static int[] parameterIndexes(List<SqlToken> tokens) {
        int[] indexes = new int[tokens.size()];
        int count = 0;
        for (int i = 0; i < indexes.length; i++) {
            if (tokens.get(i).kind() == SqlToken.Kind.PARAMETER) {
                String digits = tokens.get(i).text().substring(1);
                // H2 rejects a longer number.
                indexes[i] = digits.isEmpty() || digits.length() > 9 ? count++ : Integer.parseInt(digits) - 1;
            }
        }
        return indexes;
    }

    private static int nesting(SqlToken token) {
        return token.isIn(OPENERS) ? 1 : token.isIn(CLOSERS) ? -1 : 0;
    }

    /** Returns the position of the nearest token in a direction that belongs to no operand. */
    private static int limit(List<SqlToken> tokens, int operator, int step) {
        int at = operator + step;
        for (int depth = 0; at >= 0 && at < tokens.size(); at += step) {
            depth += step * nesting(tokens.get(at));
            if (depth < 0 || (depth == 0 && tokens.get(at).isIn(LIMITS))) {
                break;
            }
        }
        return at;
    }

    private static int endOfCall(List<SqlToken> tokens, int opener) {
        int at = opener + 1;
        for (int depth = 1; depth > 0 && at < tokens.size(); at++) {
            depth += nesting(tokens.get(at));
        }
        return at;
    }
}
