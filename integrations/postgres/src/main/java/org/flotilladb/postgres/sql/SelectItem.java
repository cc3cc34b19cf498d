package org.flotilladb.postgres.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.h2.util.ParserUtil;

/**
 * An item of a select list, as indexes of tokens.
 *
 * @param expressionEnd where the alias or its AS begins; {@code end} without an alias
 */
record SelectItem(int start, int expressionEnd, int end) {
    private static final Set<String> ITEM_ENDS = Set.of(
            ",",
            "SELECT",
            "FROM",
            "WHERE",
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
            "INTERSECT",
            "MINUS");

    /** Words that are no keywords of H2, but before which a name continues an expression. */
    private static final Set<String> OPERATORS = Set.of("ILIKE", "REGEXP", "ZONE", "OVER", "ESCAPE", "COLLATE");

    private static final Set<String> OPERAND_ENDS = Set.of(")", "]", "END", "NULL", "TRUE", "FALSE");
    private static final Set<String> TYPE_ENDS = Set.of("PRECISION", "VARYING", "ZONE", "JSON", "LOCAL");

    /** @param select the index of the word SELECT */
    static List<SelectItem> listAt(TokenList tokens, int select) {
        int start = select + 1;
        if (tokens.is(start, "TOP") && !tokens.at(start + 1).isName() && !tokens.is(start + 1, ",")) {
            start = tokens.next(start + 1);
        }
        if (tokens.is(start, "DISTINCT", "ON")) {
            start = tokens.next(start + 2);
        } else if (tokens.is(start, "DISTINCT") || tokens.is(start, "ALL")) {
            start++;
        }
        List<SelectItem> items = new ArrayList<>();
        while (start < tokens.size()) {
            int end = tokens.find(start, ITEM_ENDS);
            while (end > start
                    && tokens.isIn(end, ITEM_ENDS)
                    && !tokens.is(end, ",")
                    && !tokens.is(end, "SELECT")
                    && continuesItem(tokens, end)) {
                end = tokens.find(end + 1, ITEM_ENDS);
            }
            items.add(new SelectItem(start, expressionEnd(tokens, start, end), end));
            if (!tokens.is(end, ",")) {
                break;
            }
            start = end + 1;
        }
        return items;
    }

    private static boolean continuesItem(TokenList tokens, int keyword) {
        return tokens.is(keyword - 1, "AS")
                || tokens.is(keyword - 1, "DISTINCT", "FROM")
                || tokens.is(keyword - 1, "WITHIN", "GROUP")
                || tokens.is(keyword - 1, "*", "EXCEPT");
    }

    private static int expressionEnd(TokenList tokens, int start, int end) {
        if (end - start < 2 || !tokens.at(end - 1).isName()) {
            return end;
        }
        if (tokens.is(end - 2, "AS")) {
            return Math.max(start, end - 2);
        }
        SqlToken before = tokens.at(end - 2);
        boolean endsOperand = tokens.isIn(end - 2, OPERAND_ENDS)
                || (before.kind() != SqlToken.Kind.SYMBOL && !isKeyword(before) && !tokens.isIn(end - 2, OPERATORS));
        return endsOperand && !isKeyword(tokens.at(end - 1)) && !tokens.isIn(end - 1, TYPE_ENDS) ? end - 1 : end;
    }

    static boolean isKeyword(SqlToken token) {
        return token.kind() == SqlToken.Kind.WORD && ParserUtil.isKeyword(token.text(), true);
    }

    boolean hasAlias() {
        return expressionEnd < end;
    }

    /** Whether it stands for any number of columns. */
    boolean isWildcard(TokenList tokens) {
        return tokens.is(end - 1, "*")
                || (end > start && tokens.is(end - 1, ")") && tokens.is(tokens.opener(end - 1) - 2, "*", "EXCEPT"));
    }
}
