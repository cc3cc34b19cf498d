package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.SqlTokens.Token;
import org.h2.engine.Mode;

/**
 * Corrects the rows of one table in a script of H2 1. That version numbers the labels of an ENUM from 0, and writes values for generated and
 * invisible columns. Immutable after its construction.
 */
final class LegacyTable {
    private final List<String> names = new ArrayList<>();
    private final BitSet enums = new BitSet();
    private final BitSet generated = new BitSet();
    private boolean hasInvisible;

    /** A part of a text between commas or parentheses. */
    private record Item(int column, int start, int end) {}

    /** @param enumTypes ENUM and its domains, in upper case */
    LegacyTable(String definition, Set<String> enumTypes) {
        for (Item item : items(SqlScanner.code(definition), 0)) {
            String text = definition.substring(item.start, item.end);
            List<Token> tokens = SqlTokens.of(text, Mode.getRegular());
            if (tokens.size() > 1) {
                enums.set(names.size(), enumTypes.contains(tokens.get(1).text()));
                generated.set(names.size(), SqlTokens.indexOutsideParentheses(tokens, "AS", 2) >= 0);
                hasInvisible |= SqlTokens.indexOutsideParentheses(tokens, "INVISIBLE", 2) >= 0;
                names.add(text.substring(0, tokens.get(1).start()).strip());
            }
        }
    }

    /** @param head the tokens at the start of the statement */
    String corrected(String insert, List<Token> head) {
        if (enums.isEmpty() && generated.isEmpty() && !hasInvisible) {
            return insert;
        }
        String code = SqlScanner.code(insert);
        int afterName = head.get(3).is(".") ? 5 : 3;
        // A list of columns has all of them, in their order.
        int rows = head.get(afterName).is("(")
                ? code.indexOf(')', head.get(afterName).start()) + 1
                : head.get(afterName).start();
        StringBuilder out = new StringBuilder(
                        insert.substring(0, head.get(afterName).start()))
                .append('(')
                .append(String.join(", ", names))
                .append(") ");
        int copied = rows;
        for (Item item : items(code, rows)) {
            boolean isOrdinal = enums.get(item.column)
                    && code.substring(item.start, item.end).matches("\\s*\\d+\\s*");
            if (generated.get(item.column) || isOrdinal) {
                out.append(insert, copied, generated.get(item.column) ? item.start : item.end)
                        .append(generated.get(item.column) ? "DEFAULT" : " + 1");
                copied = item.end;
            }
        }
        return out.append(insert, copied, insert.length()).toString();
    }

    /** Returns the items of each outermost pair of parentheses. */
    private static List<Item> items(String code, int from) {
        List<Item> items = new ArrayList<>();
        int depth = 0;
        int column = 0;
        int start = from;
        for (int i = from; i < code.length(); i++) {
            char c = code.charAt(i);
            if (depth == 1 && (c == ',' || c == ')')) {
                items.add(new Item(column, start, i));
                column = c == ',' ? column + 1 : 0;
            }
            if ((depth == 1 && c == ',') || (depth == 0 && c == '(')) {
                start = i + 1;
            }
            depth += c == '(' || c == '[' ? 1 : c == ')' || c == ']' ? -1 : 0;
        }
        return items;
    }
}
