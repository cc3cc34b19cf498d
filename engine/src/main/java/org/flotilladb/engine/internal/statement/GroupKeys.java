package org.flotilladb.engine.internal.statement;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.h2.command.query.Select;
import org.h2.engine.Mode;
import org.h2.expression.Alias;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.result.SortOrder;

/**
 * Finds keys of GROUP BY that H2 has dropped. It takes a key for a column of the result if both would get the same name, and some modes
 * call each expression {@code ?column?}. So {@code SELECT a + 1 ... GROUP BY a + 1, b + 1} has too few groups. H2 does that while it parses,
 * and keeps no trace of the key, so only the text still has it. Used for one statement.
 */
final class GroupKeys {
    private static final Set<String> CLAUSES = Set.of(
            "SELECT",
            "FROM",
            "GROUP",
            "HAVING",
            "WINDOW",
            "QUALIFY",
            "ORDER",
            "LIMIT",
            "OFFSET",
            "FETCH",
            "UNION",
            "EXCEPT",
            "INTERSECT");

    /** Whether a key is an expression of the result that has no alias. */
    private boolean hasUnnamed;

    /** The keys that are expressions, and for which H2 has added a column. */
    private int added;

    void add(Select select) {
        int[] keys = H2Queries.groupColumns(select);
        SortOrder order = H2Queries.order(select);
        for (int key : keys == null ? new int[0] : keys) {
            Expression expression = select.getExpressions().get(key);
            if (!(expression instanceof Alias || expression instanceof ExpressionColumn)) {
                boolean isListed = key < select.getColumnCount()
                        || (order != null
                                && IntStream.of(order.getQueryColumnIndexes()).anyMatch(i -> i == key));
                hasUnnamed |= isListed;
                added += isListed ? 0 : 1;
            }
        }
    }

    boolean lackOneOf(String sql, Mode mode) {
        if (!hasUnnamed
                || mode.expressionNames == Mode.ExpressionNames.OPTIMIZED_SQL
                || mode.expressionNames == Mode.ExpressionNames.ORIGINAL_SQL) {
            return false;
        }
        List<SqlToken> tokens = new ArrayList<>();
        TokenList.read(sql, mode.squareBracketQuotedNames).forEach(tokens::add);
        TokenList in = new TokenList(tokens);
        return IntStream.range(0, in.size())
                        .filter(i -> in.is(i, "SELECT"))
                        .mapToLong(select -> unlistedKeys(in, select))
                        .sum()
                > added;
    }

    /** Counts the keys of a query that are expressions, and neither in its select list nor after ORDER BY. */
    private static long unlistedKeys(TokenList in, int select) {
        List<TokenList> listed = new ArrayList<>();
        List<TokenList> keys = new ArrayList<>();
        for (int at = select, end; at == select || (in.isIn(at, CLAUSES) && !in.is(at, "SELECT")); at = end) {
            end = in.find(at + 1, CLAUSES);
            if (at == select || in.is(at, "ORDER", "BY")) {
                listed.addAll(in.split(
                        Math.min(end, at + (at != select || in.is(at + 1, "DISTINCT") ? 2 : 1)), end, ","));
            } else if (in.is(at, "GROUP", "BY")) {
                in.split(at + 2, end, ",")
                        .forEach(key -> keys.addAll(
                                key.is(0, "(") && key.next(0) == key.size()
                                        ? key.split(1, key.size() - 1, ",")
                                        : List.of(key)));
            }
        }
        List<List<String>> known = listed.stream().map(GroupKeys::words).toList();
        return keys.stream()
                .map(GroupKeys::words)
                .filter(key -> key.size() > 1 && known.stream().noneMatch(item -> begins(item, key)))
                .count();
    }

    /** An alias or a direction may follow. */
    private static boolean begins(List<String> item, List<String> key) {
        return item.size() >= key.size()
                && item.subList(0, key.size()).equals(key)
                && item.stream()
                        .skip(key.size())
                        .allMatch(word -> !word.isEmpty() && Character.isLetter(word.charAt(0)));
    }

    /** Without parentheses, qualifiers, quotes and the numbers of parameters. */
    private static List<String> words(TokenList expression) {
        return IntStream.range(0, expression.size())
                .filter(i -> !expression.isIn(i, Set.of("(", ")", ".", ";")) && !expression.is(i + 1, "."))
                .mapToObj(expression::at)
                .map(token -> token.kind() == SqlToken.Kind.PARAMETER
                        ? "?"
                        : token.unquoted().toUpperCase(Locale.ROOT))
                .toList();
    }
}
